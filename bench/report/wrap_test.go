package report

import (
	"strings"
	"testing"
)

func TestWrap_HandlesDeepIndentation(t *testing.T) {
	for indent := 70; indent < 90; indent++ {
		got := Wrap(strings.Repeat(" ", indent) + "^ a mark below\n")
		if strings.Join(strings.Fields(got), "") != "^amarkbelow" {
			t.Errorf("with %d spaces: got %q", indent, got)
		}
	}
}

func TestWrap_IndentsContinuationLines(t *testing.T) {
	words := strings.Repeat("word ", 16)
	for _, c := range []struct{ name, text, want string }{
		{"short", "a  b\n\nc", "a  b\n\nc"},
		{"prose", "  " + words + "end\n", "  " + words[:70] + "word\n    word end\n"},
		{"list", "  name   " + words + "end", "  name   " + words[:69] + "\n         word word end"},
		{"number and unit", words[:75] + "31 % more", words[:74] + "\n  31 % more"},
	} {
		if got := Wrap(c.text); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}
