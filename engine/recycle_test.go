package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// recycling returns options for a store that recycles its log files.
func recycling(o Options) Options {
	o.Destroy = DestroyRecycle
	o.MaxLogBytes = 3 * o.CommitLogFileBytes
	o.DeleteFileInterval = time.Millisecond
	return o
}

// putUntilRecycled puts messages until every log file is a recycled one. It returns the bodies by
// offset.
func putUntilRecycled(t testing.TB, s *Store, next func(i int) string) (all map[int64]string) {
	t.Helper()
	all = make(map[int64]string)
	for i := 0; s.recycler.Used() < 6; i++ {
		if i == 20_000 {
			t.Fatalf("only %d files were recycled", s.recycler.Used())
		}
		m := newMessage("t", int32(i%2), next(i))
		all[put(t, s, m).PhysicalOffset] = string(m.Body)
		if i%20 == 0 {
			eventually(t, "cleaning keeps up", func() bool { return s.log.End()-s.log.Min() <= s.opt.MaxLogBytes+s.opt.CommitLogFileBytes })
		}
	}
	return all
}

// checkBodies checks that every record of s has the body that was put at its offset, and that the
// last record is at or after want.
func checkBodies(t testing.TB, s *Store, all map[int64]string, want int64) {
	t.Helper()
	last := int64(-1)
	for _, r := range scan(t, s) {
		if body, ok := all[r.offset]; !ok || body != r.body {
			t.Fatalf("at %d: got %.40q, want %.40q", r.offset, r.body, body)
		}
		last = r.offset
	}
	if last < want {
		t.Errorf("the last record is at %d, but the record at %d was durable", last, want)
	}
}

// hasStaleRecords reports whether records from a file's previous use follow the end of the log.
func hasStaleRecords(t testing.TB, s *Store) bool {
	t.Helper()
	states := s.log.FileStates()
	tail := states[len(states)-1]
	b, err := os.ReadFile(tail.Path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(b[s.log.Appended()-tail.Base:]), "xxxx")
}

// hasRecycleMarker reports whether the log has the marker file that makes RocketMQ reject it. The
// marker must not be empty, or RocketMQ 5 would delete it.
func hasRecycleMarker(dir string) bool {
	info, err := os.Stat(filepath.Join(storedir.Layout(dir).CommitLog(), segment.RecycleMarker))
	return err == nil && info.Size() > 0
}

// In apache/rocketmq#10017 old bytes in a reused file were replayed as records. All records in this
// test have the same size, so valid, aligned old records of the same queue follow the end of the
// log. After a kill or Close, the end of the log must not move.
func TestRecycle_NeverReplaysOldRecords(t *testing.T) {
	for _, path := range syncPaths {
		for _, flush := range []FlushMode{FlushAsync, FlushSync} {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				o := small(recycling(Options{CommitLogFileBytes: 16 << 10, SyncPath: path, Flush: flush}))
				s := openStore(t, scratch(t), o)
				all := putUntilRecycled(t, s, func(i int) string { return fmt.Sprintf("%08d %s", i, strings.Repeat("x", 300)) })
				for i := 0; ; i++ {
					dispatched(t, s)
					if hasStaleRecords(t, s) {
						break
					}
					if i == 200 {
						t.Fatal("no stale record follows the end of the log")
					}
					m := newMessage("t", 0, fmt.Sprintf("%08d %s", i, strings.Repeat("y", 300)))
					all[put(t, s, m).PhysicalOffset] = string(m.Body)
				}
				end := s.log.Appended()
				o.MaxLogBytes = 1 << 40 // no file may be deleted during the scan
				left := kill(t, s)
				if !hasRecycleMarker(left) {
					t.Error("RocketMQ would load the killed store, and replay its old records")
				}
				killed := openStore(t, left, o)
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				for _, name := range names(t, string(s.dir)) {
					if name == "recycle" {
						t.Error("the recycle directory was not removed")
					}
				}
				verified(t, s)
				for name, again := range map[string]*Store{"killed": killed, "closed": openStore(t, string(s.dir), o)} {
					if got := again.log.Appended(); got != end {
						t.Fatalf("%s: the log ends at %d, want %d", name, got, end)
					}
					checkBodies(t, again, all, 0)
					if hasStaleRecords(t, again) {
						t.Errorf("%s: stale records still follow the end of the log", name)
					}
					if err := again.Close(); err != nil {
						t.Fatal(err)
					}
					if hasRecycleMarker(string(again.dir)) {
						t.Errorf("%s: RocketMQ would reject the store after it was closed", name)
					}
					verified(t, again)
				}
			})
		}
	}
}

// A power cut in a recycled file never yields a record that mixes old and new bytes, whichever
// unsynced sectors survive. The test writes bodies and properties of many sizes over old ones.
func TestPowerCut_MixesNoOldBytesIntoARecycledFile(t *testing.T) {
	for _, path := range syncPaths {
		for _, flush := range []FlushMode{FlushSync, FlushAsync} {
			t.Run(string(flush)+" "+string(path), func(t *testing.T) {
				for seed := range uint64(cases(12)) {
					rng := rand.New(rand.NewPCG(seed, 7))
					m := newSeam()
					m.LoseNames = true
					s := openStore(t, scratch(t), m.options(recycling(Options{
						DisableDispatch: true,
						Flush:           flush, SyncPath: path, CommitLogFileBytes: 8192, FlushInterval: time.Millisecond, FlushLeastPages: 1, CommitInterval: time.Millisecond,
						Populate: "none",
					})))
					all := putUntilRecycled(t, s, func(i int) string { return text(body(i), rng.IntN(1500)) })
					if err := s.Flush(); err != nil {
						t.Fatal(err)
					}
					durable := s.log.Appended()
					for i := range 1 + rng.IntN(6) { // puts that do not wait for a sync
						msg := unwaited("t", int32(rng.IntN(2)), text(body(i), rng.IntN(900)))
						msg.Properties = append(msg.Properties, "KEYS\x01"+strings.Repeat("k", rng.IntN(1500))+"\x02"...)
						all[put(t, s, msg).PhysicalOffset] = string(msg.Body)
					}
					eventually(t, "no deleted file is still pending", func() bool { return s.reaper.Backlog() == 0 })
					again := afterPowerCut(t, m, s, rng)
					if got := again.log.Appended(); got < durable {
						t.Errorf("seed %d: the log ends at %d, durable was %d", seed, got, durable)
					}
					checkBodies(t, again, all, 0)
					for _, r := range scan(t, again) {
						if keys := strings.Trim(r.properties[strings.Index(r.properties, "KEYS")+1:], "k"); strings.Contains(r.properties, "KEYS") && strings.Contains(keys, "abcdef") {
							t.Errorf("seed %d: properties of the record at %d hold bytes of a body: %q", seed, r.offset, r.properties)
						}
					}
					if t.Failed() {
						t.FailNow()
					}
					again.Close()
					s.Close()
				}
			})
		}
	}
}

// A failed Open used to leave the recycle directory although it had recycled no file. The next Open
// then distrusted every record that was not known to be durable and had no full checksum, and
// truncated the log there. The test starts from a killed store with nothing known to be durable,
// and fails the first Open at each disk call in turn.
func TestRecycle_FailedOpenLosesNoRecords(t *testing.T) {
	var messages []*message.Message
	for i := range 60 {
		messages = append(messages, newMessage("t", 0, text(body(i), 700)))
	}
	killed, records := written(t, logOnly(Options{}), true, messages...)
	forgetDurable(t, killed)
	for failed := 0; ; failed++ {
		dir := filepath.Join(scratch(t), "store")
		if err := os.CopyFS(dir, os.DirFS(killed)); err != nil {
			t.Fatal(err)
		}
		disk := newSeam()
		disk.powerOffAt(failed + 1)
		s, err := Open(dir, recycling(disk.options(Options{DisableDispatch: true})))
		if err == nil {
			s.Close() // the power may be off by now
			if failed < 6 {
				t.Errorf("Open failed at %d calls only", failed)
			}
			break
		}
		if !errors.Is(err, errPowerOff) {
			t.Fatal(err)
		}
		again := openStore(t, dir, logOnly(Options{}))
		if got := scan(t, again); !slices.Equal(got, records) {
			t.Fatalf("after an Open that failed at call %d the log has %d records, want %d", failed+1, len(got), len(records))
		}
		if err := again.Close(); err != nil {
			t.Fatal(err)
		}
	}
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, _, _ := corruptStore(t, o, false, 8)
	var corruption *CorruptionError
	if _, err := Open(dir, recycling(o)); !errors.As(err, &corruption) {
		t.Errorf("open of a corrupt log: %v", err)
	}
	if _, err := os.Stat(storedir.Layout(dir).Recycle()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a failed Open left the recycle directory: %v", err)
	}
}

// A file is recycled only when no reader can see it any more, so a held message is never
// overwritten.
func TestRecycle_WaitsForReaders(t *testing.T) {
	const size = 16 << 10
	for _, force := range []bool{false, true} {
		o := small(recycling(Options{DisableDispatch: true, CommitLogFileBytes: size, CleanInterval: 5 * time.Millisecond}))
		if o.DestroyForceAfter = never; force {
			o.DestroyForceAfter = time.Millisecond
		}
		s := openStore(t, scratch(t), o)
		first := newMessage("t", 0, text("held", 2000))
		view, err := s.At(put(t, s, first).PhysicalOffset)
		if err != nil {
			t.Fatal(err)
		}
		all := putUntilRecycled(t, s, func(i int) string { return text(body(i), 300) })
		if force {
			eventually(t, "the view is revoked", view.Revoked)
			for _, b := range view.Bytes() {
				if b != 0 {
					t.Fatalf("a revoked view shows %q", view.Bytes()[:100])
				}
			}
		} else if view.Revoked() || string(view.Body) != string(first.Body) {
			t.Errorf("the held body became %.50q, revoked %v", view.Body, view.Revoked())
		}
		view.Release()
		if n := len(names(t, s.dir.Recycle())); n > 16 {
			t.Errorf("%d files wait to be recycled", n)
		}
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		all[0] = string(first.Body)
		eventually(t, "the log is within its size limit", func() bool { return !s.cleaner.oversize() })
		checkBodies(t, s, all, 0)
	}
}

// A copy of a crashed store may be missing the recycle directory, which is often empty.
func TestRecycle_RecoversWithOnlyTheMarker(t *testing.T) {
	o := logOnly(Options{CommitLogFileBytes: 16 << 10})
	dir := kill(t, openStore(t, scratch(t), recycling(o)))
	if err := os.RemoveAll(storedir.Layout(dir).Recycle()); err != nil || !hasRecycleMarker(dir) {
		t.Fatalf("no store with only a marker: %v", err)
	}
	if openStore(t, dir, o); hasRecycleMarker(dir) {
		t.Error("the marker is still there after recovery")
	}
}
