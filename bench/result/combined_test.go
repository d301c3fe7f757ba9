package result

import (
	"testing"
	"time"

	"commitlab/bench/result/hist"
)

func TestRead_CountsEachValueOnceWhereverALongLogEnds(t *testing.T) {
	d := create(t, testStudy())
	w, err := d.Record("a", "", 1)
	must(t, err)
	defer w.Close()
	values := new(hist.Dist)
	values.Record(1000, 1)
	var ends []int // of each interval in the log
	for i := range 12 {
		start := combineAfter + time.Duration(i-2)*time.Second
		in := Interval{Step: i / 7, Metric: Append, Start: start, End: start + time.Second, Values: values}
		period := Period{Step: in.Step, Start: in.Start, End: in.End, Intervals: []Interval{in}}
		must(t, w.Add(&Run{Config: "a", Block: 1}, period))
		ends = append(ends, w.bytesWritten)
	}
	for size := w.bytesWritten; size >= ends[0]; size -= 29 {
		if size < ends[len(ends)-1] {
			ends = ends[:len(ends)-1]
		}
		must(t, w.log.Truncate(int64(size)))
		r, err := Read(d.Path())
		must(t, err)
		for step, want := range []int{min(len(ends), 7), max(len(ends)-7, 0)} {
			if got := r.Runs[0].MergedDist(step, Append).Count(); got != int64(want) {
				t.Fatalf("%d bytes: step %d has %d values, want %d", size, step+1, got, want)
			}
		}
	}
}
