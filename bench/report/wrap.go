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

func wrap(text string, width int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if columns(line) <= width {
			continue
		}
		start, indent := hangingIndent(line, width)
		lines[i] = line[:start] + strings.Join(wrapLines(line[start:], width-indent), "\n"+strings.Repeat(" ", indent))
	}
	return strings.Join(lines, "\n")
}

// hangingIndent returns the index of the byte at which the text to wrap starts, and the indentation
// of its continuation lines. That text is the last column, if it starts in the left half.
func hangingIndent(line string, width int) (start, indent int) {
	leading := len(line) - len(strings.TrimLeft(line, " "))
	if separator := strings.LastIndex(line, "  "); separator >= leading {
		start = separator + gap
		indent = columns(line[:start])
		if indent <= width/2 {
			return start, indent
		}
	}
	return leading, leading + 2
}

// wrapLines splits text at spaces into lines of at most width columns, unless a word is longer.
func wrapLines(text string, width int) []string {
	wrapped := wordwrap.WrapString(keepUnits(text), uint(max(width, 1)))
	return strings.Split(strings.ReplaceAll(wrapped, "\u00a0", " "), "\n")
}

// keepUnits joins each number to its unit with a no-break space.
func keepUnits(text string) string { return numberAndUnit.ReplaceAllString(text, "$1\u00a0$2") }

// numberAndUnit matches the space between a number and its unit, where a line must not break.
var numberAndUnit = regexp.MustCompile(`([0-9]) (%|(?:[nµm]?s|[KMGT]?i?B)\b)`)

// columns returns the width of s on a terminal.
func columns(s string) int { return utf8.RuneCountInString(s) }
