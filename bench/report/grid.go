package report

import (
	"io"
	"strings"
)

// A grid is a table of formatted cells, for the terminal or for the page.
type grid struct {
	Columns []column
	Rows    [][]cell
}

type column struct {
	Name string
	Left bool // text is aligned to the left, and numbers to the right
}

type cell struct {
	Text  string
	Class string // for the page's style sheet
}

// newGrid returns a grid with the named columns. The prefix "<" aligns a column to the left.
func newGrid(names ...string) *grid {
	g := new(grid)
	for _, name := range names {
		name, left := strings.CutPrefix(name, "<")
		g.Columns = append(g.Columns, column{name, left})
	}
	return g
}

// add appends a row and returns it. Missing cells at its end are empty.
func (g *grid) add(texts ...string) []cell {
	row := make([]cell, len(g.Columns))
	for i, text := range texts {
		row[i].Text = text
	}
	g.Rows = append(g.Rows, row)
	return row
}

// gap is the number of spaces between two columns.
const gap = 2

// layout returns the header followed by the rows, the width of each column, and the total width.
func (g *grid) layout() (rows [][]cell, widths []int, total int) {
	header := make([]cell, len(g.Columns))
	for i, c := range g.Columns {
		header[i].Text = c.Name
	}
	rows, widths = append([][]cell{header}, g.Rows...), make([]int, len(g.Columns))
	for i := range widths {
		for _, row := range rows {
			widths[i] = max(widths[i], columns(row[i].Text))
		}
		total += gap + widths[i]
	}
	return rows, widths, total - gap
}

// fits reports whether the terminal has room for every column.
func (g *grid) fits() bool {
	_, _, total := g.layout()
	return total <= maxColumns
}

// lines returns the header and the rows as aligned text. The first column is shortened if that
// makes them fit the terminal.
func (g *grid) lines() []string {
	const narrowest = 16
	rows, widths, total := g.layout()
	widths[0] = min(widths[0], max(widths[0]+maxColumns-total, narrowest))

	var lines []string
	for _, row := range rows {
		var texts []string
		for i, c := range row {
			text := Shorten(c.Text, widths[i])
			if padding := strings.Repeat(" ", widths[i]-columns(text)); g.Columns[i].Left {
				texts = append(texts, text+padding)
			} else {
				texts = append(texts, padding+text)
			}
		}
		lines = append(lines, strings.TrimRight(strings.Join(texts, strings.Repeat(" ", gap)), " "))
	}
	return lines
}

// Shorten replaces the middle of a text that is wider than width with an ellipsis.
func Shorten(text string, width int) string {
	r := []rune(text)
	if len(r) <= width {
		return text
	}
	return string(r[:width/2]) + "…" + string(r[len(r)-(width-1)/2:])
}

// Tabulate writes a title and a table whose first column is text and whose others are numbers.
func Tabulate(w io.Writer, title string, header []string, rows [][]string) error {
	g := newGrid(header...)
	g.Columns[0].Left = true
	for _, row := range rows {
		g.add(row...)
	}
	return writeSections(w, append([]string{title}, g.lines()...))
}
