package report

import (
	"io"
	"slices"
	"strings"

	"commitlab/bench/result"
)

// A grid is a table, which can be printed as text, as Markdown or on the page.
type grid struct {
	Columns []column
	Rows    [][]cell

	repeatedColumns int // how many leading columns each part repeats if a wide grid is split
	gap             int // spaces between two columns
}

type column struct {
	Name string // a column without a name belongs to the previous one
	Left bool   // text is aligned to the left, and numbers to the right
}

// leftAligned is the prefix of a column name that makes newGrid align the column to the left. It is
// a control character, because a name from a file can start with any other.
const leftAligned = "\x00"

// unnamedColumn is the argument of newGrid for a left-aligned column without a heading.
const unnamedColumn = leftAligned

// newGrid returns a grid with the named columns. A column is aligned to the right unless its name
// has the prefix leftAligned.
func newGrid(names ...string) *grid {
	g := &grid{repeatedColumns: 1, gap: columnGap} // if the grid is split, every part has the first column
	for _, name := range names {
		name, left := strings.CutPrefix(name, leftAligned)
		g.Columns = append(g.Columns, column{name, left})
	}
	return g
}

// addRow appends a row and returns it. Missing cells at its end are empty.
func (g *grid) addRow(texts ...string) []cell {
	row := make([]cell, len(g.Columns))
	for i, text := range texts {
		row[i].Text = text
	}
	g.Rows = append(g.Rows, row)
	return row
}

// headingClass is the class of the first cell in a row that is a heading.
const headingClass = "heading"

// addHeading starts a group of rows. On a terminal, its text may extend over all columns.
func (g *grid) addHeading(text string) { g.addRow(text)[0].Class = headingClass }

func isHeading(row []cell) bool { return row[0].Class == headingClass }

// columnGap is the usual number of spaces between two columns.
const columnGap = 2

// Legend explains the marks and terms that appear in the cells.
func (g *grid) Legend() (terms []fact) {
	for _, c := range slices.Concat(g.Rows...) {
		terms = result.AppendNew(terms, c.Legend...)
	}
	return terms
}

// withHeader returns the names of the columns, followed by the rows.
func (g *grid) withHeader() [][]cell {
	header := make([]cell, len(g.Columns))
	for i, c := range g.Columns {
		header[i].Text = c.Name
	}
	return append([][]cell{header}, g.Rows...)
}

// lines is like withHeader, but all cells hold text, and a row whose cells have several lines becomes
// a row for each line.
func (g *grid) lines() (lines [][]cell) {
	for _, row := range g.withHeader() {
		first := len(lines)
		for column, c := range row {
			for i, text := range strings.Split(c.String(), "\n") {
				if first+i == len(lines) {
					lines = append(lines, make([]cell, len(row)))
				}
				lines[first+i][column] = cell{Text: text, Class: c.Class}
			}
		}
	}
	return lines
}

// folded returns a copy of g in which long texts continue on another line of their column. A verdict
// is broken before its interval.
func (g *grid) folded(cellWidth int) *grid {
	folded := &grid{repeatedColumns: g.repeatedColumns, gap: g.gap}
	for _, c := range g.Columns {
		c.Name = foldName(c.Name, cellWidth)
		folded.Columns = append(folded.Columns, c)
	}
	for _, row := range g.Rows {
		row = slices.Clone(row)
		for i, c := range row {
			if c.Interval() != "" && textWidth(c.String()) > cellWidth {
				lines := append([]string{c.Verdict()}, wrapLines(c.Interval(), cellWidth)...)
				row[i] = cell{Text: strings.Join(lines, "\n"), Class: c.Class}
			}
		}
		folded.Rows = append(folded.Rows, row)
	}
	return folded
}

// narrowestCell is the width up to which a text is never folded.
const narrowestCell = 14

// foldName puts each setting in a long name, as from --set or --disk, on a line of its own.
func foldName(name string, width int) string {
	if textWidth(name) <= narrowestCell {
		return name
	}
	lines := strings.Split(strings.NewReplacer("+", "\n+", ",", ",\n").Replace(name), "\n")
	for i, line := range lines {
		if textWidth(line) > width {
			key, value, isSetting := strings.Cut(line, "=")
			if lines[i] = Shorten(key, width); isSetting {
				lines[i] += "\n" + Shorten("="+value, width)
			}
		}
	}
	return strings.Join(lines, "\n")
}

// widths returns the width of each column on a terminal.
func (g *grid) widths() []int {
	widths := make([]int, len(g.Columns))
	for _, row := range slices.DeleteFunc(g.lines(), isHeading) {
		for i, c := range row {
			widths[i] = max(widths[i], textWidth(c.Text))
		}
	}
	return widths
}

// width returns the width of the whole grid on a terminal.
func (g *grid) width() int { return g.columnStart(len(g.Columns)) - g.gap }

// columnStart returns the number of characters before a column.
func (g *grid) columnStart(column int) (start int) {
	for _, w := range g.widths()[:column] {
		start += w + g.gap
	}
	return start
}

// columnGroups returns the indexes of the columns that must stay together, such as a value and its
// verdict. A column without a name joins the previous one. For example, the names "a", "b", ""
// give [[0] [1 2]].
func (g *grid) columnGroups() (groups [][]int) {
	for i, c := range g.Columns {
		if i == 0 || c.Name != "" {
			groups = append(groups, nil) // starts a new group
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], i)
	}
	return groups
}

// split divides the columns of a wide grid among several narrower grids. Each part repeats the
// leading columns, which identify the rows, and adds as many other columns as fit in width. It adds
// at least one group of columns, so a part can still be too wide.
func (g *grid) split(width int) (parts []*grid) {
	groups := g.columnGroups()
	leadingColumns := slices.Concat(groups[:g.repeatedColumns]...)
	partColumns := leadingColumns
	for _, group := range groups[g.repeatedColumns:] {
		hasOwnColumns := len(partColumns) > len(leadingColumns)
		extendedPart := g.selectColumns(slices.Concat(partColumns, group))
		if hasOwnColumns && extendedPart.width() > width {
			parts = append(parts, g.selectColumns(partColumns))
			partColumns = leadingColumns
		}
		partColumns = slices.Concat(partColumns, group)
	}
	return append(parts, g.selectColumns(partColumns))
}

// stacked returns a grid in which each verdict shares the cell of its value, which saves half of the
// columns.
func (g *grid) stacked() *grid {
	var valueColumns []int
	groups := g.columnGroups()
	for _, group := range groups {
		valueColumns = append(valueColumns, group[0])
	}
	stacked := g.selectColumns(valueColumns)
	for i, row := range g.Rows {
		for j, group := range groups {
			if verdict := row[group[len(group)-1]]; len(group) > 1 && verdict.Outcome != nil {
				c := &stacked.Rows[i][j]
				c.Outcome, c.Class, c.Legend = verdict.Outcome, verdict.Class, slices.Concat(c.Legend, verdict.Legend)
			}
		}
	}
	return stacked
}

// selectColumns returns a grid with the columns that have the given indexes.
func (g *grid) selectColumns(indexes []int) *grid {
	part := &grid{Rows: make([][]cell, len(g.Rows)), gap: g.gap}
	for _, i := range indexes {
		part.Columns = append(part.Columns, g.Columns[i])
		for j, row := range g.Rows {
			part.Rows[j] = append(part.Rows[j], row[i])
		}
	}
	return part
}

// Shorten replaces the middle of a text that is wider than width with an ellipsis.
func Shorten(text string, width int) string {
	runes := []rune(text)
	if len(runes) <= width {
		return text
	}
	headLength, tailLength := width/2, (width-1)/2 // one column remains for the ellipsis
	return string(runes[:headLength]) + "…" + string(runes[len(runes)-tailLength:])
}

// Tabulate writes a title and a table whose first column is text and whose others are numbers.
func Tabulate(w io.Writer, title string, header []string, rows [][]string) error {
	g := newGrid(header...)
	g.Columns[0].Left = true
	for _, row := range rows {
		g.addRow(row...)
	}
	return writeSections(w, append([]string{title}, Terminal{}.alignedLines(g)...))
}
