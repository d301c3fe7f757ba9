package segment

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"commitlab/engine/mmap/mmaptest"
)

var stateNames = map[state]string{
	serving:       "serving",
	unlinkPending: "unlinkPending",
	unnamed:       "unnamed",
	unmapped:      "unmapped",
	closed:        "closed",
}

// In every state and under all conditions, the next teardown action is safe for readers, and a file
// without readers eventually reaches the closed state.
func TestTeardown_IsSafeAndTerminates(t *testing.T) {
	for s := serving; s <= closed; s++ {
		for bits := range 4 {
			by := conditions{unreferenced: bits&1 > 0, opened: bits&2 > 0}
			due, to := nextAction(s, by)
			at := fmt.Sprintf("%s, %+v: action %d to %s", stateNames[s], by, due, stateNames[to])
			if due == noAction && to != s || due != noAction && to <= s {
				t.Errorf("%s: a state is reached without an action, or again", at)
			}
			if (due == unmap || due == markClosed) && !by.unreferenced {
				t.Errorf("%s: readers hold the mapping", at)
			}
			if due == closeFile && !by.unreferenced && s != unmapped {
				t.Errorf("%s: readers hold the pages of the file", at)
			}
			waitsForReader := s == unnamed && !by.unreferenced
			waits := s == serving || s == closed || waitsForReader
			if waits != (due == noAction) {
				t.Errorf("%s: want an action: %v", at, !waits)
			}
			by.unreferenced = true
			for n := 0; s != serving && to != closed; n++ {
				if _, to = nextAction(to, by); n > int(closed) {
					t.Fatalf("%s: does not end", at)
				}
			}
		}
	}
}

// A real file follows the state diagram in the package comment, including when system calls fail.
// Each case is a script of calls and the expected state after each.
func TestTeardown_FollowsTheStateDiagram(t *testing.T) {
	for _, c := range []struct {
		name, script, states string
		// left is "log" if the file is still in the log directory at the end.
		left   string
		failed bool // the last Destroy returns an error
	}{
		{"no reader", "destroy destroy", "closed closed", "", false},
		{"the name cannot be removed", "fail:remove destroy destroy", "unlinkPending closed", "", false},
		{"the directory cannot be synced", "fail:syncdir destroy destroy", "closed closed", "", false},
		{
			"no name can be removed under a reader",
			"hold fail:remove destroy release destroy", "unlinkPending unlinkPending closed", "", false,
		},
		{"a reader", "hold destroy release", "unnamed closed", "", false},
		{"destroyed again under a reader", "hold destroy destroy release", "unnamed unnamed closed", "", false},
		{"unmap fails", "fail:unmap destroy destroy", "closed closed", "", true},
		{"close fails", "close destroy destroy", "closed closed", "", true},
		{"withdrawn", "withdraw destroy", "serving closed", "", false},
		{
			"withdrawn from a reader",
			"hold withdraw release withdraw destroy", "serving serving serving closed", "", false,
		},
		{
			"withdrawn and destroyed under a reader",
			"hold withdraw destroy destroy release", "serving unnamed unnamed closed", "", false,
		},
		{
			"withdrawn under a reader, then shutdown",
			"hold withdraw shutdown release", "serving unnamed closed", "log", false,
		},
		{"shutdown", "shutdown shutdown", "closed closed", "log", false},
		{"shutdown under a reader", "hold shutdown release", "unnamed closed", "log", false},
		{
			"shutdown under a reader, then destroyed",
			"hold shutdown destroy release", "unnamed unnamed closed", "", false,
		},
		{
			"shutdown after the name could not be removed",
			"fail:remove destroy shutdown", "unlinkPending closed", "log", true,
		},
		{
			"shutdown of a destroyed file under its reader",
			"hold destroy shutdown release", "unnamed unnamed closed", "", false,
		},
	} {
		for _, way := range []Destruction{DestroyBackground, DestroyBlocking} {
			t.Run(c.name+" "+string(way), func(t *testing.T) {
				d := newDestroying(t, way)
				dir := t.TempDir()
				f, err := Create(filepath.Join(dir, FileName(0)), 0, d.Options)
				if err != nil {
					t.Fatal(err)
				}
				appendBytes(t, f, 10, 1)
				var view View
				var states []string
				for call := range strings.FieldsSeq(c.script) {
					switch op, _ := strings.CutPrefix(call, "fail:"); call {
					case "destroy":
						_, err = f.Destroy()
					case "withdraw":
						if held := f.RejectReaders(); held != f.Held() {
							t.Errorf("held: %v", held)
						}
					case "shutdown":
						f.Shutdown()
					case "hold":
						view, err = f.View(0, 10)
					case "release":
						view.Release()
					case "close":
						err = f.descriptor.Load().Close()
					default:
						d.heap.Fail(errInjected, 1, mmaptest.Op(op))
					}
					d.run(t)
					if call == "destroy" || call == "withdraw" || call == "shutdown" || call == "release" {
						states = append(states, stateNames[f.teardown.state])
					} else if err != nil {
						t.Fatal(err)
					}
				}
				if got := strings.Join(states, " "); got != c.states {
					t.Errorf("states %q, want %q", got, c.states)
				}
				if (err != nil) != c.failed {
					t.Errorf("destroy: %v", err)
				}
				if f.teardown.state == closed && !strings.Contains(c.script, "fail:unmap") {
					if _, err := f.descriptor.Load().Stat(); err == nil {
						t.Error("the descriptor is open")
					}
					if mapped := count(d.heap, mmaptest.OpMap) - count(d.heap, mmaptest.OpUnmap); mapped != 0 {
						t.Errorf("%d mappings are left", mapped)
					}
				}
				if left := exists(f.Path()); left != (c.left == "log") {
					t.Errorf("the file is still in the log directory: %v", left)
				}
			})
		}
	}
}

// Neither Release nor the state queries wait for a teardown system call on another goroutine. The
// test blocks that goroutine in the observer callback until the reader is done.
func TestRelease_NeverWaitsForASystemCall(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	reached, goOn := make(chan struct{}), make(chan struct{})
	var once sync.Once
	observe := d.Reaper.opt.Observe
	d.Reaper.opt.Observe = func(s DestroyPhase) {
		if observe(s); s.Name == PhaseUnlink {
			once.Do(func() { close(reached); <-goOn })
		}
	}
	f := newFileAt(t, d.Options, 0)
	appendBytes(t, f, 10, 1)
	view, err := f.View(0, 10)
	if err != nil {
		t.Fatal(err)
	}
	var destroyer sync.WaitGroup
	destroyer.Go(func() {
		for range 2 {
			if _, err := f.Destroy(); err != nil {
				t.Error(err)
			}
			for n := 1; n > 0; {
				n, _ = d.Reaper.Step(time.Time{})
			}
		}
	})
	<-reached
	view.Release()
	if !f.Destroying() || f.AwaitsReaper() != !f.Held() {
		t.Errorf("destroying %v, held %v, waiting %v", f.Destroying(), f.Held(), f.AwaitsReaper())
	}
	close(goOn)
	destroyer.Wait()
	d.run(t)
	if gone, err := f.Destroy(); !gone || err != nil || f.teardown.state != closed {
		t.Errorf("gone %v, %v", gone, err)
	}
	if n := count(d.heap, mmaptest.OpUnmap); n != 1 || d.Reaper.FreedBytes() != f.Size() {
		t.Errorf("unmapped %d times, %d bytes freed, steps %v", n, d.Reaper.FreedBytes(), d.names())
	}
	if got := strings.Fields(d.names()); slices.Index(got, PhaseTotal) != len(got)-1 {
		t.Errorf("steps %v", got)
	}
}
