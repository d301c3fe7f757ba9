package host

import (
	"strings"
	"testing"
	"time"
)

// Goal: what spoils a run now is found, whatever the machine did before.
func TestWhatGoesOnNowIsFound(t *testing.T) {
	start := time.Now()
	reading := func(after time.Duration, change func(*Activity)) Activity {
		a := Activity{
			at: start.Add(after), swapped: 7, queued: time.Hour, thermalEvents: 3, mhz: 3000, waited: &Pressure{CPUSome: 5e9},
			processes: map[int]process{8: {"make", time.Hour}, 9: {"idle", time.Minute}},
		}
		change(&a)
		return a
	}
	before := reading(0, func(*Activity) {})
	for _, c := range []struct {
		name   string
		change func(a *Activity)
		want   string // in the only finding
	}{
		{"nothing", func(*Activity) {}, ""},
		{"busy process", func(a *Activity) { a.processes[8] = process{"make", time.Hour + time.Second} }, "use 0.5 CPUs now: make (8) 50 %"},
		{"new process", func(a *Activity) { a.processes[10] = process{"new", time.Hour} }, ""},
		{"swap", func(a *Activity) { a.swapped += 4 }, "4 pages are being swapped"},
		{"disk queue", func(a *Activity) { a.queued += 10 * time.Second }, "5 requests in its queue"},
		{"heat", func(a *Activity) { a.thermalEvents++ }, "temperature"},
		{"frequency", func(a *Activity) { a.mhz = 1200 }, "1200 of 3000 MHz"},
		{"pressure", func(a *Activity) { a.waited.CPUSome += 1e6 }, "wait for a CPU in 50 %"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := quiet()
			f.MaxMHz = 3000
			f.PSI = &Pressure{CPUSome: 94} // a compiler that has ended
			found := Check(f, reading(2*time.Second, c.change).Since(before))
			switch {
			case c.want == "" && len(found) > 0, c.want != "" && (len(found) != 1 || !strings.Contains(found[0].What, c.want)):
				t.Errorf("found %+v, want one with %q", found, c.want)
			}
		})
	}
}

// Goal: a quota that is used up comes after what is graver.
func TestThrottlingIsSortedIn(t *testing.T) {
	f := quiet()
	f.Dir.FileSystem = "tmpfs"
	found := Check(f, Recent{PSI: f.PSI, Throttled: 0.2})
	if len(found) != 2 || found[0].Severity != Problem || !strings.Contains(found[1].What, "stopped for 20 %") {
		t.Errorf("found %+v, want the tmpfs and then the quota", found)
	}
}
