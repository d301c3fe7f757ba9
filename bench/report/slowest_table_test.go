package report

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestText_ListsSlowestOperationsWithRuns(t *testing.T) {
	r := two(2, always(time.Millisecond), always(time.Millisecond)).load(t)
	runs := r.Groups[0].Cells[1].Runs
	var lines string
	for _, ms := range []int{3, 9, 1, 7, 2, 8} {
		lines += fmt.Sprintf(`{"start_ns":1000000,"end_ns":%d000000,"own_ns":%d000,"cause":"preempted"}`+"\n", ms+1, ms)
	}
	if err := os.WriteFile(filepath.Join(runs[1].Dir, result.OutliersFile), []byte(lines), 0o666); err != nil {
		t.Fatal(err)
	}
	// Archived runs have no outlier file.
	if err := os.Remove(filepath.Join(runs[0].Dir, result.OutliersFile)); err != nil {
		t.Fatal(err)
	}
	_, got, _ := strings.Cut(text(t, r, true), "Slowest recorded operations")
	got = strings.Join(strings.Fields(got), " ")
	wantText(t, got, "cause b block 2 1.00 ms 9.00 ms 9.00 µs preempted b block 2 1.00 ms 8.00 ms", "2.00 µs preempted Conditions")
	if strings.Contains(text(t, r, false), "Slowest") {
		t.Error("the slowest operations are listed without the runs")
	}
}
