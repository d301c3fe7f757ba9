package report

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// BenchmarkPage measures the generation of large HTML pages. A page with 100 configurations should
// take less than 3 MiB and 2 s. A page for a one-hour run with ten operations should take less than
// 5 s and 200 MiB of memory. Run each case separately, because the memory metric is cumulative:
//
//	go test ./bench/report -run '^$' -bench Page/cells=100
func BenchmarkPage(b *testing.B) {
	hundred := synthetic{name: "cells", blocks: 1, ticks: 1, perTick: 100, end: unended}
	for i := range 100 { // 25 loads with four configurations each
		hundred.cells = append(hundred.cells, syntheticCell{
			name: fmt.Sprintf("cell%d", i), label: fmt.Sprintf("configuration%d", i%4),
			service: tail(time.Microsecond, 0.1, time.Millisecond), load: fmt.Sprintf(`,"topics":%d`, i/4+1),
		})
	}
	hour := hundred
	hour.cells = hour.cells[:1]
	for _, c := range []struct {
		name              string
		study             synthetic
		ticks, operations int
	}{{"cells=100", hundred, 100, 1}, {"ticks=3600", hour, 3600, 10}} {
		b.Run(c.name, func(b *testing.B) {
			path := c.study.write(b)
			runs, err := filepath.Glob(filepath.Join(path, "runs", "*", "001"))
			if err != nil || len(runs) != len(c.study.cells) {
				b.Fatal(len(runs), err)
			}
			for _, run := range runs {
				stretch(b, run, c.ticks, c.operations)
			}
			b.ReportAllocs()
			for b.Loop() {
				r, err := Load(path)
				if err != nil {
					b.Fatal(err)
				}
				var page bytes.Buffer
				if err := r.HTML(&page); err != nil {
					b.Fatal(err)
				}
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				b.ReportMetric(float64(page.Len())/(1<<20), "MiB/page")
				b.ReportMetric(float64(m.Sys)/(1<<20), "MiB-memory")
			}
		})
	}
}

// unended leaves a run unfinished, so that its files have no checksums.
func unended(string, int, *result.End) bool { return false }

// stretch lengthens a run by copying its only interval for the given numbers of ticks and
// operations. Encoding a new histogram for each would take minutes.
func stretch(b *testing.B, run string, ticks, operations int) {
	b.Helper()
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	m, err := result.ReadManifest(run)
	must(err)
	m.DurationNs = int64(ticks) * m.TickNs
	text, err := json.Marshal(m)
	must(err)
	must(os.WriteFile(filepath.Join(run, result.ManifestFile), text, 0o666))

	log, err := os.ReadFile(filepath.Join(run, result.LatencyFile))
	must(err)
	f, err := os.Create(filepath.Join(run, result.LatencyFile))
	must(err)
	w := bufio.NewWriter(f)
	var intervals [][]string
	for line := range strings.Lines(string(log)) {
		if strings.HasPrefix(line, "Tag=") {
			intervals = append(intervals, strings.SplitN(line, ",", 3))
		} else {
			fmt.Fprint(w, line)
		}
	}
	var counters result.CountersLine
	line, err := os.ReadFile(filepath.Join(run, result.CountersFile))
	must(err)
	must(json.Unmarshal(line, &counters))
	var lines bytes.Buffer
	for tick := range ticks {
		for _, i := range intervals {
			start, err := strconv.ParseFloat(i[1], 64)
			must(err)
			for op := range operations {
				tag := i[0]
				if op > 0 {
					tag = strings.Replace(tag, "append", fmt.Sprintf("operation%d", op), 1)
				}
				fmt.Fprintf(w, "%s,%.3f,%s", tag, start+float64(tick)*0.1, i[2])
			}
		}
		c := counters
		c.Start, c.End, c.System = c.Start.Add(time.Duration(int64(tick)*m.TickNs)), c.End.Add(time.Duration(int64(tick)*m.TickNs)), syntheticSystem(tick%17)
		must(json.NewEncoder(&lines).Encode(c))
	}
	must(w.Flush())
	must(f.Close())
	must(os.WriteFile(filepath.Join(run, result.CountersFile), lines.Bytes(), 0o666))
}
