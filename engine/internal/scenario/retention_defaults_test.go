package scenario

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
)

func TestRead_InProgressStaysValidAfterItsFileIsDeleted(t *testing.T) {
	t.Parallel()
	for _, way := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		s, _ := storeForRetention(t, Options{Destroy: way}, 6)
		held, err := holdRecord(s, 0)
		noErrors(t, err)
		want := slices.Clone(held.Body)
		check := func(when string) {
			t.Helper()
			if !bytes.Equal(held.Body, want) {
				t.Errorf("%s, %s: the held message has changed", way, when)
			}
		}
		var deleted int64
		for day := range 4 {
			deleted += pass(t, s, at(4+day, 4))
		}
		check("days after the deletion")
		if deleted != 5 {
			t.Errorf("%s: %d files were deleted, want all but the last", way, deleted)
		}
		noErrors(t, s.Close())
		check("after Close")
		noErrors(t, openStore(t, dirOf(s), s.Options()).Close())
		check("after the next Open")
		held.Release()
	}
}

// A job is a program that opens a store for a moment at a time, on a simulated clock.
type job struct {
	t   *testing.T
	dir string
}

// newJob moves the clock to noon, far from the deletion hour.
func newJob(t *testing.T) job {
	time.Sleep(time.Until(at(1, 12)))
	return job{t, scratch(t)}
}

// run writes some log files, and returns the range of the log.
func (j job) run(files int64) (start, end int64) {
	s, err := Open(j.dir, small(Options{CommitLogFileBytes: 4 << 10}))
	if err != nil {
		j.t.Fatal(err)
	}
	for until := logOf(s).Appended() + files*4<<10; logOf(s).Appended() < until; {
		put(j.t, s, newMessage("t", 0, text("body", 1000)))
	}
	noErrors(j.t, s.Close())
	return logOf(s).MinOffset(), logOf(s).Appended()
}

func TestRetention_KeepsUpWithAProgramThatRunsBrieflyEachDay(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		j := newJob(t)
		ends := make(map[int]int64) // by day
		for day := range 9 {
			var start int64
			start, ends[day] = j.run(25) // more files than a pass deletes
			if start > ends[day-4] || start < ends[day-6] {
				t.Errorf("day %d: the log starts at %d, want %d to %d", day, start, ends[day-6], ends[day-4])
			}
			time.Sleep(23*hour + 50*time.Minute)
		}
	})
}

func TestRetention_DeletesForAProgramThatRunsBrieflyAndWritesNothing(t *testing.T) {
	skipIfShort(t)
	for _, every := range []time.Duration{25 * time.Minute, 24 * hour} {
		t.Run(fmt.Sprint(every), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := newJob(t)
				_, end := j.run(25)
				time.Sleep(96 * hour)
				for passed := time.Duration(0); passed < hour; passed += every {
					if start, _ := j.run(0); start != 0 {
						t.Errorf("the log starts at %d, although the clock was first seen only %v ago", start, passed)
					}
					time.Sleep(every)
				}
				if start, _ := j.run(0); end-start > 4<<10 {
					t.Errorf("the log covers [%d, %d), want only its last file", start, end)
				}
			})
		})
	}
}

// The records of a run with a wrong clock are no evidence for that clock.
func TestRetention_DistrustsTheClockAfterARestart(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		j := newJob(t)
		j.run(3)
		time.Sleep(20_000 * hour)
		for range 3 {
			if start, _ := j.run(2); start != 0 {
				t.Errorf("the log starts at %d", start)
			}
			time.Sleep(5 * time.Minute)
		}
	})
}

func TestRetention_IgnoresAClockMarkThatIsWrong(t *testing.T) {
	skipIfShort(t)
	for _, mark := range []string{`"2200-01-01T00:00:00Z"`, "null"} {
		synctest.Test(t, func(t *testing.T) {
			j := newJob(t)
			j.run(3)
			time.Sleep(96 * hour)
			noErrors(t, os.WriteFile(filepath.Join(j.dir, "config", "clockMark.json"), []byte(mark), 0o600))
			first, _ := j.run(0)
			time.Sleep(2 * hour)
			if second, _ := j.run(0); first != 0 || second == 0 {
				t.Errorf("mark %q: the log starts at %d, and two hours later at %d", mark, first, second)
			}
		})
	}
}

// A machine may boot with the same wrong time twice. The first time must then not confirm the second.
func TestRetention_ForgetsATimeThatWasCorrected(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CleanInterval: never})
	s := openStore(t, aged(t, o), o)
	stopService(s, "clean")
	if layoutOf(s).LoadClockMark().IsZero() {
		t.Fatal("Open has not saved the time that it distrusts")
	}
	pass(t, s, time.Now().Add(-95*hour))
	if mark := layoutOf(s).LoadClockMark(); !mark.IsZero() {
		t.Errorf("the time %v is still saved after the clock was set back", mark)
	}
}

// A machine without a battery starts in the year 2000, as the simulated clock does.
func TestRetention_ImpossibleStoreTimeIsNoAge(t *testing.T) {
	for _, wrongFiles := range []int{3, 40} {
		synctest.Test(t, func(t *testing.T) {
			k := keeper{t, newJob(t).dir, &fakeDisk{percent: 10}}
			write := func(files int) func(*Store) {
				return func(s *Store) {
					for range 3 * files {
						put(t, s, newMessage("t", 0, text("body", 1000)))
					}
				}
			}
			k.use(Options{}, write(wrongFiles))
			time.Sleep(time.Until(time.Date(2040, 1, 9, 12, 0, 0, 0, time.Local)))
			for _, files := range []int{0, 0, 2, 0, 0} {
				if k.use(Options{}, write(files)) {
					t.Fatalf("%d files: one was deleted within hours of the right time", wrongFiles)
				}
				time.Sleep(2 * hour)
			}

			time.Sleep(4 * day)
			k.use(Options{}, doNothing)
			time.Sleep(2 * hour) // until the downtime counts
			k.use(Options{}, func(s *Store) {
				if start := logOf(s).MinOffset(); start < int64(wrongFiles)*4<<10 {
					t.Errorf("%d files: after the retention time, the log starts at %d", wrongFiles, start)
				}
			})
		})
	}
}
