package report

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// wide returns the lines of a text that have more than 80 columns.
func wide(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if columns(strings.TrimSuffix(line, "\n")) > 80 {
			lines = append(lines, line)
		}
	}
	return lines
}

func TestTextHasAtMost80Columns(t *testing.T) {
	s := quick(6)
	s.blocks, s.name = 7, "a-study-with-a-name-"+strings.Repeat("that-goes-on-", 6)
	s.steps, s.ticks, s.perTick = 2, 2, 20
	s.cells = append(s.cells, syntheticCell{
		name: "long", label: "tuned+populate=none+" + strings.Repeat("commitLogFileBytes=256MiB+", 5), options: `{"jvm":"` + strings.Repeat("-XX:+AlwaysPreTouch ", 12) + `"}`,
		service: always(2 * time.Millisecond), under: "held-readers=8/2s,page-writer=200MB/s,ballast=2GiB/locked,memory-limit=2GiB,fsync-storm=100/s",
	})
	var got strings.Builder
	if err := s.load(t).Text(&got, true); err != nil {
		t.Fatal(err)
	}
	for _, line := range wide(got.String()) {
		t.Errorf("%d columns: %s", columns(line), line)
	}
}

// The columns that have no room stand below the others, each once and each whole.
func TestTableWithoutRoomIsStacked(t *testing.T) {
	figure := strings.Repeat("1", 35)
	var b strings.Builder
	table{Title: "T", Columns: []string{"row", "first", "second", "third"}, Rows: []row{
		{Kind: value, Label: "a", Cells: []string{figure, "2", figure}}, {Kind: ratio, Label: "b", Cells: []string{"4", "5", "6"}},
	}}.text(&b, 80)
	blank := strings.Repeat(" ", 30)
	want := `
T
  row  ` + blank + `first  second
  a    ` + figure + `       2
    b  ` + blank + `    4       5

  row  ` + blank + `third
  a    ` + figure + `
    b  ` + blank + `    6
`
	if b.String() != want {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}

func TestFold(t *testing.T) {
	path := "/" + strings.Repeat("long/", 20)
	words := strings.Repeat("word ", 16)
	for _, c := range []struct{ name, text, want string }{
		{"short", "a  b\n\nc", "a  b\n\nc"},
		{"prose", "  " + words + "end\n", "  " + strings.Repeat("word ", 14) + "word\n    word end\n"},
		{"list", "  name   " + words, "  name   " + strings.TrimSpace(words[:70]) + "\n         word word"},
		{"figure", words + "31 %", strings.Repeat("word ", 15) + "word\n  31 %"},
		{"path", "see " + path + " now", "see\n  " + path + "\n  now"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := Fold(c.text); got != c.want {
				t.Errorf("got\n%s\nwant\n%s", got, c.want)
			}
		})
	}
}

func TestFoldedCommandIsReadBackByAShell(t *testing.T) {
	words := append([]string{"run", "--set", "a=b c", "it's", "", "$HOME", "5%"}, slices.Repeat([]string{"argument", "a word or two", "it isn't one"}, 9)...)
	folded := Fold("something is wrong; go on with: " + Quote(append([]string{"loadgen"}, words...)))
	_, command, _ := strings.Cut(folded, ": ")
	out, err := exec.Command("sh", "-c", "loadgen() { printf '%s|' \"$@\"; }; "+command).Output()
	if want := strings.Join(words, "|") + "|"; err != nil || string(out) != want || len(wide(folded)) > 0 {
		t.Errorf("%s printed %s, %v, want %s", folded, out, err, want)
	}
}

// The mark below an error far to the right in a study file made loadgen panic.
func TestDeepIndentationIsNoPanic(t *testing.T) {
	for indent := 70; indent < 90; indent++ {
		if got := Fold(strings.Repeat(" ", indent) + "^ a mark below\n"); strings.Join(strings.Fields(got), "") != "^amarkbelow" {
			t.Errorf("with %d spaces: got %q", indent, got)
		}
	}
}
