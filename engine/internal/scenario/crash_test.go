package scenario

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
)

// afterPowerCut simulates a power cut on s and opens the remaining files. It uses the least
// favorable checkpoint, which covers everything that is durable.
func afterPowerCut(t testing.TB, m *seam, s *Store, rng *rand.Rand) *Store {
	t.Helper()
	if rng != nil { // nothing may write to a mapping during the copy
		settled(t, s)
	}
	clone := filepath.Join(scratch(t), "clone")
	durableMs, durable := logOf(s).DurableMs(), logOf(s).Flushed()
	if err := m.CrashClone(dirOf(s), clone, rng); err != nil {
		t.Fatal(err)
	}
	file, c, err := storedir.Layout(clone).OpenCheckpoint()
	if err == nil {
		c.CommitLogMs = max(c.CommitLogMs, durableMs)
		c.Positions.LogDurable = max(c.Positions.LogDurable, durable)
		err = errors.Join(file.Save(c), file.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	again, err := Open(clone, small(Options{CommitLogFileBytes: s.Options().CommitLogFileBytes}))
	if err != nil {
		t.Fatalf("open after a power cut: %v", err)
	}
	t.Cleanup(func() { again.Close() })
	return again
}

// mustKeep checks that got is a prefix of put and has at least durable records.
func mustKeep(t testing.TB, got, put []stored, durable int) {
	t.Helper()
	if len(got) < durable {
		t.Fatalf("%d records left, %d were durable", len(got), durable)
	}
	if len(got) > len(put) || !slices.Equal(got, put[:len(got)]) {
		for i := range got {
			if i >= len(put) || got[i] != put[i] {
				t.Fatalf("record %d of %d is not what was put: %+v", i, len(got), got[i])
			}
		}
	}
}

// With FlushSync, every acknowledged message survives a power cut. Any other message is either
// intact or absent. The test mixes waiting and non-waiting puts, and the power cut keeps a random
// subset of the unsynced sectors, file lengths and file names.
func TestPowerCut_KeepsAcknowledgedMessages(t *testing.T) {
	t.Parallel()
	for _, path := range syncPaths {
		for _, crc := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s appendCRC=%v", path, crc), func(t *testing.T) {
				for seed := range uint64(cases(25)) {
					rng := rand.New(rand.NewPCG(seed, 5))
					m := newSeam(t)
					m.LoseNames = true
					s := openStore(t, scratch(t), m.options(Options{
						Flush:              FlushSync,
						SyncPath:           path,
						DisableAppendCRC:   !crc,
						FlushInterval:      never,
						CommitLogFileBytes: 8192,
						Populate:           "none",
					}))
					var all []stored
					durable := 0
					for i := range 5 + rng.IntN(40) {
						msg := unwaited("t", int32(rng.IntN(2)), text(body(i), rng.IntN(2000)))
						wait := rng.IntN(3) == 0
						if wait {
							msg.Properties = nil
						}
						if rng.IntN(2) == 0 { // long enough to fill whole sectors
							msg.Properties = append(msg.Properties, "KEYS\x01"+strings.Repeat("k", 1200)+"\x02"...)
						}
						r := asStored(msg, put(t, s, msg))
						if crc {
							r.properties = ""
						}
						all = append(all, r)
						if wait {
							durable = len(all)
						}
					}
					again := afterPowerCut(t, m, s, rng)
					got := scan(t, again)
					if crc {
						for i := range got {
							got[i].properties = ""
						}
					}
					mustKeep(t, got, all, durable)
					if t.Failed() {
						t.Fatalf("seed %d", seed)
					}
					again.Close()
					s.Close()
				}
			})
		}
	}
}

// Acknowledged messages also survive a power cut while many writers and all background services are
// running.
func TestPowerCut_UnderLoadKeepsAcknowledgedMessages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		for _, flush := range []FlushMode{FlushSync, FlushAsync} {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				m := newSeam(t)
				m.LoseNames = true
				o := m.options(Options{Flush: flush, SyncPath: path, FlushLeastPages: 1})
				s := openStore(t, scratch(t), o)
				var mu sync.Mutex
				acknowledged := make(map[int64]stored)
				stop := make(chan struct{})
				var writing sync.WaitGroup
				for w := range 4 {
					writing.Go(func() {
						for i := 0; ; i++ {
							select {
							case <-stop:
								return
							default:
							}
							msg := newMessage("t", int32(w), text(body(i), 200*(i%8)))
							p, err := s.Put(msg)
							if err != nil {
								t.Errorf("put: %v", err)
								return
							}
							mu.Lock()
							acknowledged[p.PhysicalOffset] = asStored(msg, p)
							mu.Unlock()
						}
					})
				}
				eventually(t, "20 files are durable", func() bool {
					return logOf(s).Flushed() >= 20*s.Options().CommitLogFileBytes
				})
				mu.Lock()
				want := make(map[int64]stored)
				flushed := logOf(s).Flushed()
				for offset, r := range acknowledged {
					if flush == FlushSync || offset+int64(r.size) <= flushed {
						want[offset] = r
					}
				}
				mu.Unlock()
				again := afterPowerCut(t, m, s, nil)
				close(stop)
				writing.Wait()
				for _, r := range scan(t, again) {
					if w, ok := want[r.offset]; ok && w != r {
						t.Errorf("got %+v, acknowledged %+v", r, w)
					}
					delete(want, r.offset)
				}
				if len(want) > 0 {
					t.Errorf("%d durable messages were lost", len(want))
				}
			})
		}
	}
}

// With FlushAsync, a power cut loses only messages put after the last sync, and the store opens
// whatever remains of them.
func TestPowerCut_LosesOnlyUnsyncedMessages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			for seed := range uint64(cases(25)) {
				rng := rand.New(rand.NewPCG(seed, 6))
				m := newSeam(t)
				m.LoseNames = true
				s := openStore(t, scratch(t), m.options(Options{
					SyncPath:           path,
					FlushInterval:      never,
					CommitInterval:     never,
					CommitLogFileBytes: 4096 + 1000*int64(rng.IntN(5)),
					TransientBuffers:   64,
					Populate:           "none",
				}))
				var all []stored
				durable := 0
				for i := range 10 + rng.IntN(40) {
					msg := newMessage("t", 0, text(body(i), rng.IntN(1800)))
					all = append(all, asStored(msg, put(t, s, msg)))
					if rng.IntN(12) == 0 {
						if err := s.Flush(); err != nil {
							t.Fatal(err)
						}
						durable = len(all)
					}
				}
				again := afterPowerCut(t, m, s, rng)
				mustKeep(t, scan(t, again), all, durable)
				// The recovered store must accept messages like a new one.
				if p := put(t, again, newMessage("t", 0, "next")); p.QueueOffset < int64(durable) {
					t.Fatalf("queue offset %d was assigned twice", p.QueueOffset)
				}
				again.Close()
				s.Close()
			}
		})
	}
}

// A power cut at any moment from creation to Close, or during recovery, loses no acknowledged
// message and leaves a directory that opens. The test repeats one script and cuts the power at the
// first, second, third and every later disk call. It then interrupts the recovery in the same way.
func TestPowerCut_IsSafeAtEveryDiskCall(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			cut := 0
			for reached := true; reached; {
				cut++
				reached = false
				// A simulated disk keeps its files open until the end of its test.
				t.Run(strconv.Itoa(cut), func(t *testing.T) { reached = powerCutAt(t, path, cut) })
			}
			if cut < 20 {
				t.Errorf("the script made %d calls only", cut)
			}
		})
	}
}

// powerCutAt runs the script with the power off from the given disk call onward, and reports
// whether the script reached that call.
func powerCutAt(t *testing.T, path SyncPath, cut int) bool {
	t.Helper()
	m := newSeam(t)
	m.LoseNames = true
	off := m.powerOffAt(cut)
	o := m.options(Options{
		Flush:              FlushSync,
		SyncPath:           path,
		CommitLogFileBytes: 4096,
		FlushInterval:      never,
		TransientBuffers:   16,
		Populate:           "none",
	})
	dir := scratch(t)
	var all []stored
	durable := 0
	s, err := Open(dir, o)
	if err == nil {
		for i := range 18 {
			msg := unwaited("t", 0, text(body(i), 800+i*333%1500))
			wait := i%7 == 1 // several files fill up unsynced between waiting puts
			if wait {
				msg.Properties = nil
			}
			p, putErr := s.Put(msg)
			if putErr == nil || p.Size > 0 {
				all = append(all, asStored(msg, p))
			}
			if putErr == nil && wait {
				durable = len(all)
			}
		}
		if s.Close() == nil {
			durable = len(all)
		}
	}
	// In some cases, cut the power twice more, while the remaining files are opened and closed.
	powerCuts := 1
	if *long || cut%8 == 0 {
		powerCuts = 3
	}
	rng := rand.New(rand.NewPCG(uint64(cut), 7))
	for range powerCuts {
		m.SetRule(nil)
		clone := filepath.Join(scratch(t), "clone")
		if err := m.CrashClone(dir, clone, rng); err != nil {
			t.Fatal(err)
		}
		dir = clone
		m = newSeam(t) // existing file names count as durable
		o = m.options(o)
		m.powerOffAt(1 + rng.IntN(8))
		if s, err := Open(dir, o); err == nil {
			s.Close()
		}
	}
	m.SetRule(nil)
	last, err := Open(dir, o)
	if err != nil {
		t.Fatalf("power cut at call %d: open: %v", cut, err)
	}
	defer last.Close()
	mustKeep(t, scan(t, last), all, durable)
	if t.Failed() {
		t.Fatalf("power cut at call %d", cut)
	}
	return off.Load()
}

// childDir is the environment variable that passes a store directory to a child test process.
const childDir = "ENGINE_TEST_CHILD_DIR"

// Every message that a process acknowledged before it was killed is in the store. A child process
// puts from several goroutines and prints each acknowledged message.
func TestKill_KeepsAcknowledgedMessages(t *testing.T) {
	if dir := os.Getenv(childDir); dir != "" {
		putUntilKilled(dir, os.Getenv("ENGINE_TEST_CHILD_PATH"))
	}
	for _, path := range syncPaths {
		t.Run(string(path), func(t *testing.T) {
			dir := scratch(t)
			child := exec.Command(os.Args[0], "-test.run=^TestKill_KeepsAcknowledgedMessages$")
			child.Env = append(os.Environ(), childDir+"="+dir, "ENGINE_TEST_CHILD_PATH="+string(path))
			out, err := child.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := child.Start(); err != nil {
				t.Fatal(err)
			}
			acknowledged := make(map[int64]string)
			lines := bufio.NewScanner(out)
			for lines.Scan() {
				offset, body, ok := strings.Cut(lines.Text(), " ")
				n, err := strconv.ParseInt(offset, 10, 64)
				if !ok || err != nil {
					t.Fatalf("unexpected output from the child: %q", lines.Text())
				}
				acknowledged[n] = body
				if len(acknowledged) == 300 {
					child.Process.Kill() // lines still in the pipe are acknowledgements too
				}
			}
			if err := child.Wait(); err == nil {
				t.Fatal("the child exited before it was killed")
			}
			if len(acknowledged) < 300 {
				t.Fatalf("the child acknowledged only %d messages", len(acknowledged))
			}
			s := openStore(t, dir, small(Options{}))
			for offset, body := range acknowledged {
				if got := read(t, s, offset); got.body != body {
					t.Errorf("at %d: got %q, acknowledged %q", offset, got.body, body)
				}
			}
		})
	}
}

func putUntilKilled(dir, path string) {
	o := small(Options{Flush: FlushSync})
	o.SyncPath = SyncPath(path)
	s, err := Open(dir, o)
	if err != nil {
		fmt.Println("open:", err)
		os.Exit(2)
	}
	for w := range 4 {
		go func() {
			for i := 0; ; i++ {
				m := newMessage("t", int32(w), fmt.Sprintf("writer-%d-%s", w, strings.Repeat("x", i%3000)))
				p, err := s.Put(m)
				if err != nil {
					fmt.Println("put:", err)
					os.Exit(2)
				}
				os.Stdout.WriteString(fmt.Sprintf("%d %s\n", p.PhysicalOffset, m.Body))
			}
		}()
	}
	select {}
}
