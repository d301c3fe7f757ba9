package report

import (
	"strings"
	"testing"
)

var markdown = Terminal{Columns: lineWidth, Markdown: true}

func TestEscapeMarkdown_KeepsNamesText(t *testing.T) {
	for text, want := range map[string]string{
		"1.5× faster (p99), 5,000/s":   "1.5× faster (p99), 5,000/s",
		"a|b *c* _d_ ~e~ `f` $g$":      "a\\|b \\*c\\* \\_d\\_ \\~e\\~ \\`f\\` \\$g\\$",
		"<img src=x> &amp; ![a](b) \\": `\<img src=x\> \&amp; !\[a\](b) \\`,
		"@team #12 www.a.org :smile:":  "`@team` `#12` `www.a.org` `:smile:`",
		"@x a|https://a.org`":          "`@x` a\\|`https://a.org`\\`",
		"two\n\n# lines\x1b\u202e":     `two \# lines`,
		"- item":                       `\- item`,
		"12. item":                     `12\. item`,
		"    code":                     "code",
	} {
		if got := escapeMarkdown(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestMarkdown_HasEveryValueInATableOfEqualRows(t *testing.T) {
	stores := eightStores()
	stores[1].name = "a|b"
	tables := analyze(t, oneLoad(6, stores...))
	text := render(t, markdown.Text, tables)
	for line := range strings.Lines(text) {
		if bars := strings.Count(line, "|") - strings.Count(line, `\|`); bars != 0 && bars != 2*len(stores)+1 {
			t.Errorf("got %d bars in %s", bars, line)
		}
	}
	for _, row := range tables[0].Comparison.Rows {
		for _, v := range row.Cells {
			if !strings.Contains(text, "| "+formatDuration(v.Value)) {
				t.Fatalf("%v of %v is missing:\n%s", v.Value, row.Statistic, text)
			}
		}
	}
}

func TestMarkdown_ListsTheStallsOfATraceInATable(t *testing.T) {
	var b strings.Builder
	must(t, markdown.Stalls(&b, tracedRuns()))
	if _, table, _ := strings.Cut(b.String(), "### Longest stalls"); !strings.Contains(table, "| start | where | length | cause |") {
		t.Errorf("got no such table:\n%s", &b)
	}
}
