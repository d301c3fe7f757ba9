package retention

import (
	"errors"
	"strings"
	"testing"

	"commitlab/engine/fsutil"
)

var errNoDisk = errors.New("no such disk")

func noReserve() int64 { return 0 }

func TestDiskWatch_RejectsPutsOnlyAboveTheWarningLevel(t *testing.T) {
	disk := &fakeStore{}
	d := NewDiskWatch(Policy{
		DiskWarningPercent:       90,
		DiskCleanForciblyPercent: 85,
	}, disk.usage, noReserve, "/log")
	for i, c := range []struct {
		percent int
		err     error
		refuses bool
	}{
		{84, nil, false}, {86, nil, false}, {90, nil, false}, {91, nil, true}, {90, nil, false}, {91, nil, true},
		{0, errNoDisk, true}, // a failed measurement keeps the previous state
		{85, nil, false}, {90, nil, false},
		{0, errNoDisk, false},
		{100, nil, true}, {12, nil, false},
	} {
		disk.percent, disk.usageErr = c.percent, c.err
		err := d.Check()
		if !errors.Is(err, c.err) {
			t.Errorf("%d: step returned %v, want %v", i, err, c.err)
		}
		refusal := d.FullError()
		if (refusal != nil) != c.refuses || refusal != nil && !errors.Is(refusal, ErrDiskFull) {
			t.Errorf("%d: at %d %%: %v, want rejection %v", i, c.percent, refusal, c.refuses)
		}
	}
}

// In RocketMQ one missing log directory makes the minimum usage -1, so no disk ever counts as full.
// Here a disk that cannot be measured does not hide a full one, and the error reports the fullest
// disk that blocks puts.
func TestDiskWatch_ReportsTheFullestDisk(t *testing.T) {
	percents := make(map[string]int) // usage by path; -1 if it cannot be measured
	d := NewDiskWatch(Policy{DiskWarningPercent: 90, DiskCleanForciblyPercent: 85},
		func(path string) (fsutil.DiskUsage, error) {
			if percents[path] < 0 {
				return fsutil.DiskUsage{}, errNoDisk
			}
			free := uint64(1000 - 10*percents[path])
			return fsutil.DiskUsage{Total: 1000, Free: free, Available: free}, nil
		}, noReserve, "/log", "/queue")
	for i, c := range []struct {
		log, queue int
		named      string // text expected in the error; empty if puts are accepted
	}{
		{97, 91, "/log is 97 %"}, {97, 86, "/log is 97 %"}, {86, 95, "/queue is 95 %"}, {80, 95, "/queue is 95 %"},
		{96, 92, "/log is 96 %"},
		{92, 96, "/queue is 96 %"},
		{-1, 50, "/log is 92 %"},
		{-1, -1, "/log is 92 %"},
		{85, -1, ""},
		{89, 91, "/queue is 91 %"},
	} {
		percents["/log"], percents["/queue"] = c.log, c.queue
		if err := d.Check(); err != nil && !errors.Is(err, errNoDisk) {
			t.Fatal(err)
		}
		wantErr := c.named != ""
		if err := d.FullError(); (err != nil) != wantErr || err != nil && !strings.Contains(err.Error(), c.named) {
			t.Errorf("%d: with %d and %d %%: %v, want %q", i, c.log, c.queue, err, c.named)
		}
	}
}
