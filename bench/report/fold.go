package report

import (
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"
)

// lineWidth is how many columns a line of text has, at most.
const lineWidth = 80

// Fold breaks the lines of a text that have more than 80 columns. What is broken off
// stands below the line's last column, if two spaces or more set that apart and half of
// the width is left, and else two columns further in than the line. A command to be
// repeated, which a colon sets apart and which ends the line, can still be copied into a shell.
// An absolute path stays whole, however long it is.
func Fold(text string) string { return FoldTable(text, lineWidth/2) }

// FoldTable is Fold for a table whose last column may begin up to lastColumn characters in.
func FoldTable(text string, lastColumn int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		// A line stays whole if its indentation leaves no room, as that of a mark below an error.
		if head, hang := hanging(line, lastColumn); hang < lineWidth && columns(strings.TrimRight(line, "\n")) > lineWidth {
			end := line[len(strings.TrimRight(line, "\n")):]
			if at := command.FindStringIndex(line); at != nil {
				words := inQuotes.ReplaceAllStringFunc(line[at[0]+2:], func(s string) string { return strings.ReplaceAll(s, " ", unitSpace) })
				line = line[:at[0]+2] + strings.ReplaceAll(words, " ", commandSpace)
			}
			line = figure.ReplaceAllString(line, "$1"+unitSpace+"$2")
			folded := fold(strings.TrimSpace(line[head:]), lineWidth-columns(line[:head]), lineWidth-hang)
			line = line[:head] + strings.Join(folded, "\n"+strings.Repeat(" ", hang)) + end
		}
		b.WriteString(spaces.Replace(line))
	}
	return b.String()
}

// While a line is folded, other spaces stand between the words of a command, and within what
// stays together: a number with its unit, and what a command has in quotes.
const (
	commandSpace = "\u00a0"
	unitSpace    = "\u2007"
)

var (
	spaces  = strings.NewReplacer(commandSpace, " ", unitSpace, " ")
	command = regexp.MustCompile(`: loadgen (study|run|torture|store) `)
	figure  = regexp.MustCompile(`([0-9]) (%|[nµm]?s|[KMGT]?i?B)`)
)

// Folded is a writer for text. Each Write is of whole lines, which it folds.
type Folded struct{ io.Writer }

func (f Folded) Write(p []byte) (int, error) {
	_, err := io.WriteString(f.Writer, Fold(string(p)))
	return len(p), err
}

// hanging returns how many bytes of a line stay as they are, and the column in which the
// lines begin that are broken off it.
func hanging(line string, lastColumn int) (head, hang int) {
	indent := len(line) - len(strings.TrimLeft(line, " "))
	if gap := strings.LastIndex(line, "  "); gap >= indent && columns(line[:gap+2]) <= lastColumn {
		return gap + 2, columns(line[:gap+2])
	}
	return indent, indent + 2
}

// fold breaks text at spaces into a first line and others of these widths. A word that is
// longer than a line is broken behind a mark in it.
func fold(text string, first, others int) []string {
	lines := []string{""}
	width, joint := first, ""
	for text != "" {
		word, after := text, ""
		if i := strings.IndexAny(text, " "+commandSpace); i >= 0 {
			word = text[:i]
			_, size := utf8.DecodeRuneInString(text[i:])
			after = text[i : i+size]
		}
		text = text[len(word)+len(after):]
		room := width
		if after == commandSpace {
			room -= 2 // for a backslash
		}
		line := &lines[len(lines)-1]
		if *line != "" && columns(*line+joint+word) > room {
			if joint == commandSpace {
				*line += ` \`
			}
			lines = append(lines, "")
			line, width, joint = &lines[len(lines)-1], others, ""
		}
		for !strings.Contains(joint+after, commandSpace) && !filepath.IsAbs(word) && columns(word) > width {
			part := breakWord(word, width)
			*line, word = part, word[len(part):]
			lines = append(lines, "")
			line, width = &lines[len(lines)-1], others
		}
		*line += joint + word
		joint = after
	}
	return lines
}

// breakWord returns the beginning of a word that fits into a line.
func breakWord(word string, width int) string {
	part := string([]rune(word)[:width])
	for _, marks := range []string{",;+/", "=-_."} {
		if i := strings.LastIndexAny(part, marks); i > 0 {
			return part[:i+1]
		}
	}
	return part
}

// columns is how many columns a text takes.
func columns(s string) int { return utf8.RuneCountInString(s) }
