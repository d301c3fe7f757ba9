package report

import (
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"
)

// A Terminal says how the short answer is laid out.
type Terminal struct {
	Columns       int  // must be positive; only a single word, such as a path, can exceed it
	Color         bool // highlight the verdicts with ANSI escape sequences
	ShowIntervals bool // the confidence intervals of the ratios
	Markdown      bool // print Markdown for a pull request, in which only code blocks are wrapped
}

// TerminalOf returns the layout that suits w. A file or pipe gets no color, and the width in
// $COLUMNS or else 80 columns. $NO_COLOR turns color off on a terminal too. A terminal's own width
// overrides $COLUMNS.
func TerminalOf(w io.Writer) Terminal {
	out := Terminal{Columns: lineWidth}
	if width, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && width > 0 {
		out.Columns = width
	}
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return out
	}
	if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
		out.Columns = width
	}
	out.Color = os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	return out
}

// wrapSentences wraps sentences to the terminal's width. Each starts a new line; empty ones are
// skipped.
func (out Terminal) wrapSentences(sentences ...string) (lines []string) {
	if out.Markdown {
		return markdownParagraphs(sentences)
	}
	for _, s := range sentences {
		if s != "" {
			lines = append(lines, strings.Split(wrap(oneLine(s), out.Columns), "\n")...)
		}
	}
	return lines
}

// definitionLines returns a list of terms, with their meanings aligned in a second column. If the
// names would take more than a third of the width, each term is written as "name: meaning" instead.
func (out Terminal) definitionLines(terms []fact) (lines []string) {
	if out.Markdown {
		return markdownDefinitions(terms)
	}
	nameWidth := 0
	for _, f := range terms {
		nameWidth = max(nameWidth, textWidth(f.Name))
	}
	for _, f := range terms {
		if nameWidth+columnGap > out.Columns/3 {
			name := Shorten(f.Name, out.Columns-len(":"))
			lines = append(lines, out.wrapSentences(name+": "+f.Value)...)
			continue
		}
		line := pad(f.Name, nameWidth+columnGap, alignLeft) + oneLine(f.Value)
		lines = append(lines, strings.Split(wrap(line, out.Columns), "\n")...)
	}
	return lines
}

// tableLines returns the lines of a grid. Columns for which there is no room continue in further
// tables. If those are still too wide, their cells are folded. As a last resort, each row becomes a
// list.
func (out Terminal) tableLines(g *grid) []string {
	if out.Markdown || g.width() <= out.Columns {
		return out.alignedLines(g)
	}
	for cellWidth := out.Columns; cellWidth >= narrowestCell; cellWidth-- {
		parts := g.folded(cellWidth).split(out.Columns)
		if slices.ContainsFunc(parts, func(part *grid) bool { return part.width() > out.Columns }) {
			continue
		}
		var sections [][]string
		for _, part := range parts {
			sections = append(sections, out.alignedLines(part))
		}
		return joinSections(sections...)
	}
	return out.rowsAsLists(g)
}

// alignedLines returns the header and the rows of a grid, however wide they are.
func (out Terminal) alignedLines(g *grid) (lines []string) {
	if out.Markdown {
		return markdownTable(g)
	}
	widths := g.widths()
	for _, row := range g.lines() {
		if isHeading(row) {
			lines = append(lines, out.wrapSentences(row[0].Text)...)
			continue
		}
		var texts []string
		for i, c := range row {
			padded := pad(c.Text, widths[i], g.Columns[i].Left)
			texts = append(texts, out.highlight(padded, c))
		}
		line := strings.Join(texts, strings.Repeat(" ", g.gap))
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

// rowsAsLists lays out a grid for a terminal that is too narrow for a table. The first cell of each
// row becomes a heading. Below it, each value gets a line such as "tuned 34 µs 4.0× faster": the
// name of its column, the value, and any verdict from the next column.
func (out Terminal) rowsAsLists(g *grid) (lines []string) {
	nameWidth, valueWidth := g.listWidths()
	nameWidth = min(nameWidth, out.Columns/2)
	for _, row := range g.Rows {
		if isHeading(row) {
			lines = joinSections(lines, out.wrapSentences(row[0].Text+":"))
			continue
		}
		lines = append(lines, Shorten(strings.TrimSpace(row[0].Text), out.Columns))
		for _, group := range g.columnGroups()[1:] {
			valueColumn, verdictColumn := group[0], group[len(group)-1]
			if row[valueColumn].String() == "" {
				continue
			}
			name := Shorten(g.Columns[valueColumn].Name, max(nameWidth, 1)) // the ellipsis needs 1
			name = pad(name, nameWidth, alignLeft)
			value := pad(row[valueColumn].String(), valueWidth, g.Columns[valueColumn].Left)
			line := "  " + name + "  " + value
			if verdictColumn != valueColumn { // a group of one column has no verdict
				line += "  " + row[verdictColumn].String()
			}
			line = wrap(strings.TrimRight(line, " "), out.Columns)
			lines = append(lines, strings.Split(out.highlight(line, row[verdictColumn]), "\n")...)
		}
	}
	return lines
}

// listWidths returns the widths with which rowsAsLists aligns its lines: that of the longest column
// name, and that of the widest number. It skips the first column, which becomes the headings.
func (g *grid) listWidths() (nameWidth, numberWidth int) {
	for i := 1; i < len(g.Columns); i++ {
		nameWidth = max(nameWidth, textWidth(g.Columns[i].Name))
		if g.Columns[i].Left { // text; numbers are right-aligned
			continue
		}
		for _, row := range g.Rows {
			numberWidth = max(numberWidth, textWidth(row[i].String()))
		}
	}
	return nameWidth, numberWidth
}

// ansiColors holds the escape sequence for each class of cells that has a color.
var ansiColors = map[string]string{"better": "\x1b[32m", "worse": "\x1b[31m"}

// highlight colors the text of a cell within a line.
func (out Terminal) highlight(line string, c cell) string {
	const reset = "\x1b[0m"
	color := ansiColors[c.Class]
	if !out.Color || color == "" {
		return line
	}
	return strings.Replace(line, c.String(), color+c.String()+reset, 1)
}

// alignLeft is a value for the last argument of pad.
const alignLeft = true

// pad fills text with spaces up to a width, so that it is aligned to the left or to the right.
func pad(text string, width int, left bool) string {
	padding := strings.Repeat(" ", max(width-textWidth(text), 0))
	if left {
		return text + padding
	}
	return padding + text
}

// joinSections puts a blank line between the sections that are not empty.
func joinSections(sections ...[]string) (lines []string) {
	for _, section := range sections {
		if len(lines) > 0 && len(section) > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, section...)
	}
	return lines
}

func writeSections(w io.Writer, sections ...[]string) error {
	_, err := io.WriteString(w, strings.Join(joinSections(sections...), "\n")+"\n")
	return err
}
