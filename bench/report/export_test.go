package report

import (
	"encoding/csv"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/perf/benchfmt"

	"commitlab/bench/result/hist"
)

func TestExport_WithoutLogsHasDataOrFails(t *testing.T) {
	r := synthetic(1, threeStores[:2]...)
	r.Runs[0].DropLog()
	tables := analyze(t, r)
	for format, want := range map[string]error{"json": nil, "bench": nil, "svg": nil, "csv": errNoHistograms} {
		var b strings.Builder
		err := Export(&b, format, tables)
		hasData := strings.Contains(b.String(), r.Runs[0].Config)
		if !errors.Is(err, want) || err == nil && !hasData || err != nil && b.Len() > 0 {
			t.Errorf("%s: got %d bytes and the error %v, want %v", format, b.Len(), err, want)
		}
	}
	if _, err := WritePercentileTables(t.TempDir(), tables); !errors.Is(err, errNoHistograms) {
		t.Errorf("hgrm: got the error %v, want %v", err, errNoHistograms)
	}
}

func TestExport_CSVHasNoFormula(t *testing.T) {
	for name, want := range map[string]string{
		"=1+1": "'=1+1", "+a": "'+a", "-a": "'-a", "@a": "'@a", "\t=a": "'=a", "a;=b": "a;'=b", "a+b=c": "a+b=c",
	} {
		records, err := csv.NewReader(strings.NewReader(export(t, "csv", analyze(t, oneLoad(1, model{name, 4e5}))))).ReadAll()
		must(t, err)
		if got := records[1][0]; got != want {
			t.Errorf("%q became %q, want %q", name, got, want)
		}
	}
}

func TestExport_BenchKeepsANameThatEndsInANumber(t *testing.T) {
	text := export(t, "bench", analyze(t, synthetic(1, model{"rocketmq-4", 2e4})))
	if !strings.Contains(text, "HighestRate") {
		t.Fatalf("got no highest rate:\n%s", text)
	}
	for reader := benchfmt.NewReader(strings.NewReader(text), "bench"); reader.Scan(); {
		if r, ok := reader.Result().(*benchfmt.Result); ok {
			if _, parts := r.Name.Parts(); string(parts[0]) != "/config=rocketmq-4" {
				t.Errorf("benchstat reads %s as %q", r.Name, parts)
			}
		}
	}
}

func TestPercentileTable_HasThreeDigitsOfAShortLatency(t *testing.T) {
	values, path := new(hist.Dist), filepath.Join(t.TempDir(), "append.hgrm")
	values.Record(481, 99)
	values.Record(2e6, 1)
	must(t, writePercentileTable(path, values))
	if text := readFile(t, path); !regexp.MustCompile(`(?m)^ +0\.000481 +0\.50* +99 +2\.00$`).MatchString(text) {
		t.Errorf("want a median of 0.000481 ms:\n%s", text)
	}
}
