package report

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/mitchellh/go-wordwrap"
)

// lineWidth is the number of columns at which text is wrapped.
const lineWidth = 80

// Wrap wraps prose at 80 columns. Continuation lines are indented by two more spaces than their
// first line. In a list whose columns are separated by two or more spaces, they are aligned with
// the last column instead. Words, such as paths, are never split.
//
// Do not wrap text that is meant to be copied or searched, such as a command or an error.
func Wrap(text string) string { return wrap(text, lineWidth) }

// wrap is like Wrap, for any width.
func wrap(text string, width int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if textWidth(line) <= width {
			continue
		}
		startByte, indentWidth := hangingIndent(line, width)
		pieces := wrapLines(line[startByte:], width-indentWidth)
		lineBreak := "\n" + strings.Repeat(" ", indentWidth)
		lines[i] = line[:startByte] + strings.Join(pieces, lineBreak)
	}
	return strings.Join(lines, "\n")
}

// hangingIndent decides how to wrap a long line. line[:startByte] is kept unchanged, and the rest
// is wrapped with its continuation lines indented by indentWidth.
//
// Ordinary text continues two spaces deeper than it started. A line whose columns are separated by
// two spaces continues under its last column, if that starts in the left half of the width.
func hangingIndent(line string, width int) (startByte, indentWidth int) {
	leadingSpaces := len(line) - len(strings.TrimLeft(line, " "))
	lastGapByte := strings.LastIndex(line, "  ")
	hasColumns := lastGapByte >= leadingSpaces // the indentation does not count as a gap
	if hasColumns {
		startByte = lastGapByte + columnGap
		indentWidth = textWidth(line[:startByte])
		if indentWidth <= width/2 {
			return startByte, indentWidth
		}
	}
	return leadingSpaces, leadingSpaces + 2
}

// wrapLines splits text at spaces into lines of at most width columns, unless a word is longer.
// No-break spaces keep each number with its unit, and become ordinary spaces again afterwards.
func wrapLines(text string, width int) []string {
	wrapped := wordwrap.WrapString(bindUnitsToNumbers(text), uint(max(width, 1)))
	return strings.Split(strings.ReplaceAll(wrapped, "\u00a0", " "), "\n")
}

// bindUnitsToNumbers joins each number to its unit with a no-break space.
func bindUnitsToNumbers(text string) string {
	return numberAndUnit.ReplaceAllString(text, "$1\u00a0$2")
}

// numberAndUnit matches the space between a number and its unit, where a line must not break.
var numberAndUnit = regexp.MustCompile(`([0-9]) (%|(?:[nµm]?s|[KMGT]?i?B)\b)`)

// textWidth returns the width of s on a terminal.
func textWidth(s string) int { return utf8.RuneCountInString(s) }
