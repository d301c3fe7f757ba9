package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// allFiles returns the contents of every file below dir, except the lock file, which holds a
// process ID.
func allFiles(t testing.TB, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name() == "lock" {
			return err
		}
		b, err := os.ReadFile(path)
		all[path] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// This test opens the corrupt golden stores under each policy. RocketMQ truncates the log at the
// corruption and loses all later messages. Here Open fails by default, and CorruptionSkip keeps
// every message except the corrupt one. Every policy truncates a corrupt tail of a RocketMQ store,
// because nothing shows that it was durable.
func TestOnCorruption_AppliesToGoldenStores(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, c := range []struct{ corruptStore, whole string }{
		{"killed-damaged-middle", "killed"}, {"v4.9.4-killed-damaged-middle", "v4.9.4-killed"},
		{"clean-damaged-tail", ""}, {"v4.9.4-clean-damaged-tail", ""},
	} {
		t.Run(c.corruptStore, func(t *testing.T) {
			g := unpackGolden(t, c.corruptStore)
			cut := g.meta.MaxPhyOffset // where RocketMQ truncated the log
			o := g.options()
			o.OnCorruption = CorruptionReject
			if c.whole == "" {
				g.deliver(t, g.dir) // keeps delayed messages from being appended during the check
				s := openStore(t, g.dir, o)
				if end := logOf(s).Appended(); end != cut {
					t.Errorf("log ends at %d, want %d", end, cut)
				}
				checkDerived(t, s)
				return
			}
			before := allFiles(t, g.dir)
			var corruption *CorruptionError
			_, err := Open(g.dir, o)
			if !errors.As(err, &corruption) || corruption.Offset != cut || corruption.NextValid <= cut {
				t.Fatalf("reject: got %v, want a CorruptionError at %d", err, cut)
			}
			if after := allFiles(t, g.dir); !maps.Equal(before, after) {
				t.Error("reject: the directory was modified")
			}
			whole := unpackGolden(t, c.whole)
			whole.deliver(t, g.dir)
			o.OnCorruption = CorruptionSkip
			s := openUnaudited(t, g.dir, o, "its log is corrupt")
			lost := commitlog.Range{From: corruption.Offset, To: corruption.NextValid}
			r := s.Snapshot().Recovery
			if r.NewlySkipped != 1 || !slices.Equal(r.Skipped, logRanges(commitlog.Ranges{lost})) {
				t.Errorf("skip: recovery reports %+v, want the range %v", r, lost)
			}
			if end := logOf(s).Appended(); end != whole.meta.MaxPhyOffset {
				t.Errorf("skip: log ends at %d, want %d", end, whole.meta.MaxPhyOffset)
			}
			missing := 0
			for _, r := range whole.records {
				v, err := s.At(r.PhysOffset)
				switch {
				case lost.Contains(r.PhysOffset):
					missing++
					if !errors.Is(err, ErrNotFound) || !strings.Contains(err.Error(), "corrupt range") {
						t.Errorf("skip: record at %d: %v, want an error that reports the range", r.PhysOffset, err)
					}
				case err != nil:
					t.Errorf("skip: record at %d: %v", r.PhysOffset, err)
				default:
					v.Release()
				}
			}
			if missing != 1 {
				t.Errorf("skip: %d records lie in the range, want 1", missing)
			}
		})
	}
}

// corruptStore returns a store directory in which the records numbered in lost are corrupt, along
// with all original records and the corrupt ranges.
func corruptStore(
	t *testing.T, o Options, killed bool, lost ...int,
) (dir string, all []stored, ranges commitlog.Ranges) {
	t.Helper()
	s := openUnaudited(t, scratch(t), o, "it is audited here, before its log is corrupted")
	for i := range 40 {
		m := keyedMessage("t", "", fmt.Sprint("key", i), text(body(i), 500))
		m.QueueID = int32(i % 2)
		all = append(all, asStored(m, put(t, s, m)))
	}
	dispatched(t, s)
	dir = dirOf(s)
	if killed {
		dir = kill(t, s)
	}
	auditStore(t, s)
	for _, i := range lost {
		patch(t, dir, o.CommitLogFileBytes, all[i].offset+200, func(b []byte) { b[0] ^= 0x40 })
		end := all[i].offset + int64(all[i].size)
		if i+1 < len(all) {
			end = all[i+1].offset
		}
		ranges = ranges.Add(commitlog.Range{From: all[i].offset, To: end})
	}
	return dir, all, ranges
}

// In nats-io/nats-server#7549 one flipped bit lost thousands of later records.
//
// With CorruptionSkip, every valid record is still found by offset, queue and key. Readers skip the
// gap, new messages get new offsets, and the next Open knows the range under any policy. Each case
// runs both with the existing queues and index and with rebuilt ones.
func TestOnCorruption_SkipKeepsAllValidRecords(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst, IndexSlots: 10, IndexItems: 30})
	for name, lost := range map[string][]int{
		"within a file":    {8},
		"last of a file":   {5},
		"first of a file":  {6},
		"two in a row":     {8, 9},
		"the last of all":  {39},
		"the first of all": {0},
	} {
		for _, killed := range []bool{false, true} {
			for _, rebuild := range []bool{false, true} {
				if killed != rebuild && !*long {
					continue
				}
				t.Run(fmt.Sprintf("%s killed=%v rebuild=%v", name, killed, rebuild), func(t *testing.T) {
					dir, all, ranges := corruptStore(t, o, killed, lost...)
					mustReject(t, dir, o, fmt.Sprintf("offset %d", all[lost[0]].offset))
					if rebuild {
						layout := storedir.Layout(dir)
						err := errors.Join(os.RemoveAll(layout.ConsumeQueueDir()), os.RemoveAll(layout.IndexDir()))
						if err != nil {
							t.Fatal(err)
						}
					}
					w := &warnings{}
					skip := o
					skip.OnCorruption, skip.Logger = CorruptionSkip, w.logger()
					s := openStore(t, dir, skip)
					r := s.Snapshot().Recovery
					miscounted := r.NewlySkipped == 0 || r.NewlySkipped > len(lost)
					if !slices.Equal(r.Skipped, logRanges(ranges)) || miscounted {
						t.Errorf("recovery reports %+v, want %v skipped", r, ranges)
					}
					if n := w.count("the commit log is corrupt", fmt.Sprint("offset=", all[lost[0]].offset)); n != 1 {
						t.Errorf("%d warnings report the corruption, want 1:\n%s", n, w)
					}
					for round := range 2 {
						checkSkipped(t, s, all, lost)
						for i := range 4 {
							m := keyedMessage("t", "", fmt.Sprint("key", len(all)), text(body(i), 500))
							m.QueueID = int32(i % 2)
							all = append(all, asStored(m, put(t, s, m)))
						}
						dispatched(t, s)
						checkSkipped(t, s, all, lost)
						if err := s.Close(); err != nil {
							t.Fatal(err)
						}
						auditClosed(t, s)
						s = openUnaudited(t, dir, o, "its log is corrupt") // the default policy, CorruptionReject
						r := s.Snapshot().Recovery
						if !slices.Equal(r.Skipped, logRanges(ranges)) || r.NewlySkipped != 0 {
							t.Errorf("round %d: recovery reports %+v, want the known ranges %v", round, r, ranges)
						}
					}
					checkSkipped(t, s, all, lost)
				})
			}
		}
	}
}

// checkSkipped checks that all records except the lost ones are found by offset, queue and key.
func checkSkipped(t testing.TB, s *Store, all []stored, lost []int) {
	t.Helper()
	byQueue := make(map[queue][]int64)
	seen := make(map[queue]map[int64]bool)
	for i, r := range all {
		if seen[r.queue] == nil {
			seen[r.queue] = make(map[int64]bool)
		}
		key := string(message.Properties(r.properties)[:])
		key = strings.TrimSuffix(key[strings.LastIndex(key, "key"):], "\x02")
		want := []int64{r.offset}
		if slices.Contains(lost, i) {
			if _, err := s.At(r.offset); !errors.Is(err, ErrNotFound) {
				t.Errorf("lost record %d: %v", i, err)
			}
			want = nil
		} else {
			if got := read(t, s, r.offset); got != r {
				t.Errorf("record %d: got %+v, want %+v", i, got, r)
			}
			byQueue[r.queue] = append(byQueue[r.queue], r.offset)
			if seen[r.queue][r.queueOffset] {
				t.Errorf("queue offset %d of %v was assigned twice", r.queueOffset, r.queue)
			}
			seen[r.queue][r.queueOffset] = true
		}
		if got := queryAll(t, s, "t", key); !slices.Equal(got, want) {
			t.Errorf("key %s: found at %v, want %v", key, got, want)
		}
	}
	for q, want := range byQueue {
		var got []int64
		first, next := s.QueueBounds(q.topic, q.id)
		for offset, calls := first, 0; offset < next; calls++ {
			r, err := getPastGaps(s, q.topic, q.id, offset, 100)
			if err != nil || r.Next <= offset || calls > 100 {
				t.Fatalf("get from %v at %d: %v, next %d, %v", q, offset, r.Status, r.Next, err)
			}
			for i := range r.Messages {
				got = append(got, r.Messages[i].PhysicalOffset)
			}
			offset = r.Next
			r.Release()
		}
		if !slices.Equal(got, want) {
			t.Errorf("queue %v has records at %v, want %v", q, got, want)
		}
	}
}

// A log file that is missing between others counts as corruption. By default Open fails and reports
// the file, CorruptionSkip skips it, and CorruptionTruncate ends the log there.
func TestOnCorruption_AppliesToAMissingLogFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 10, IndexItems: 30})
	for name, files := range map[string][]int64{"the second": {1}, "two in a row": {2, 3}, "the last but one": {5}} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s killed=%v", name, killed), func(t *testing.T) {
				dir, all, _ := corruptStore(t, o, killed)
				gap := commitlog.Range{From: files[0] * fileBytes, To: (files[len(files)-1] + 1) * fileBytes}
				for _, n := range files {
					remove(t, filepath.Join(storedir.Layout(dir).CommitLogDir(), segment.FileName(n*fileBytes)))
				}
				mustReject(t, dir, o, segment.FileName(gap.From), "the file is missing")
				var lost []int
				for i, r := range all {
					if gap.Contains(r.offset) {
						lost = append(lost, i)
					}
				}

				cut := filepath.Join(scratch(t), "cut")
				if err := os.CopyFS(cut, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
				o := o
				o.OnCorruption = CorruptionTruncate
				s := openStore(t, cut, o)
				if end := logOf(s).Appended(); end != gap.From || len(scan(t, s)) != lost[0] {
					t.Errorf("truncate: the log ends at %d, want %d", end, gap.From)
				}
				checkDerived(t, s)

				o.OnCorruption = CorruptionSkip
				s = openUnaudited(t, dir, o, "its log is corrupt")
				for range 2 {
					if r := s.Snapshot().Recovery; !slices.Equal(r.Skipped, logRanges(commitlog.Ranges{gap})) {
						t.Errorf("skip: recovery reports %+v, want %v skipped", r, gap)
					}
					checkSkipped(t, s, all, lost)
					nextMessage := keyedMessage("t", "", fmt.Sprint("key", len(all)), "next")
					all = append(all, asStored(nextMessage, put(t, s, nextMessage)))
					dispatched(t, s)
					checkSkipped(t, s, all, lost)
					if err := s.Close(); err != nil {
						t.Fatal(err)
					}
					auditClosed(t, s)
					o.OnCorruption = CorruptionReject
					s = openUnaudited(t, dir, o, "its log is corrupt")
				}
			})
		}
	}
}

// Corruption in a file that Open does not verify is detected when the record is read. Later records
// stay readable.
func TestCorruption_InATrustedFileIsDetectedOnRead(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, all, _ := corruptStore(t, o, false, 2)
	s := openUnaudited(t, dir, o, "its log is corrupt")
	if r := s.Snapshot().Recovery; r.FilesScanned != recovery.CleanVerifyFiles || r.StartOffset <= all[2].offset {
		t.Errorf("%d files were read from %d on, want the last %d",
			r.FilesScanned, r.StartOffset, recovery.CleanVerifyFiles)
	}
	for i, r := range all {
		if i != 2 && read(t, s, r.offset) != r {
			t.Errorf("record %d differs from what was put", i)
		}
	}
}

// The store records its durable offset at each sync. After a kill, corruption before that offset
// makes Open fail even without a newer checkpoint, and corruption after it is truncated.
func TestOpen_NeverTruncatesDurableRecordsSilently(t *testing.T) {
	t.Parallel()
	o := small(Options{
		Flush:                 FlushSync,
		CommitLogFileBytes:    fileBytes,
		FlushInterval:         never,
		FlushThoroughInterval: never,
	})
	s := openStore(t, scratch(t), o)
	var all []stored
	for i := range 6 {
		m := newMessage("t", 0, text(body(i), 300))
		if i >= 4 {
			m = unwaited("t", 0, text(body(i), 300))
		}
		all = append(all, asStored(m, put(t, s, m)))
	}
	for _, c := range []struct {
		record  int
		refused bool
	}{{3, true}, {0, true}, {4, false}} {
		dir := kill(t, s)
		patch(t, dir, fileBytes, all[c.record].offset+200, func(b []byte) { b[0] ^= 1 })
		if c.refused {
			mustReject(t, dir, o, fmt.Sprintf("offset %d", all[c.record].offset))
			continue
		}
		again := openStore(t, dir, o)
		if end := logOf(again).Appended(); end != all[c.record].offset {
			t.Errorf("record %d: log ends at %d, want it truncated at %d", c.record, end, all[c.record].offset)
		}
	}
}

// If the wall clock is set back before a crash, later records have store times that look durable
// although they are not. A torn record among them must not be mistaken for corruption.
func TestOpen_TruncatesATornTailAfterTheClockWasSetBack(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, FlushInterval: never, FlushThoroughInterval: never})
	for _, known := range []bool{true, false} {
		s := openStore(t, scratch(t), o)
		var all []stored
		for i := range 3 {
			m := newMessage("t", 0, text(body(i), 300))
			all = append(all, asStored(m, put(t, s, m)))
		}
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		for i := range 3 {
			m := newMessage("t", 0, text(body(3+i), 300))
			all = append(all, asStored(m, put(t, s, m)))
		}
		dir := kill(t, s)
		// All store times that come after the flush are an hour earlier.
		for _, r := range all[3:] {
			storedAt(t, dir, fileBytes, r.offset, time.Now().Add(-hour).UnixMilli())
		}
		patch(t, dir, fileBytes, all[4].offset+200, func(b []byte) { b[0] ^= 1 })
		if !known { // RocketMQ records only times, not offsets
			f, c, err := storedir.Layout(dir).OpenCheckpoint()
			c.CommitLogMs, c.Positions = time.Now().UnixMilli(), storedir.Positions{}
			if err := errors.Join(err, f.Save(c), f.Close()); err != nil {
				t.Fatal(err)
			}
		}
		again := openStore(t, dir, o)
		if got := scan(t, again); len(got) != 4 || logOf(again).Appended() != all[4].offset {
			t.Errorf("positions known %v: %d records up to %d, want 4 up to %d",
				known, len(got), logOf(again).Appended(), all[4].offset)
		}
	}
}

// RocketMQ does not erase the records that it truncates. If new records overwrite some of them
// before a clean shutdown, intact old records with valid offsets follow the end of the log. This is
// not corruption, and neither are the stale bytes in the padding of a file that RocketMQ 4.3.2
// closed.
func TestOpen_IgnoresStaleRecordsLeftByRocketMQ(t *testing.T) {
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, all := written(t, o, false, fiveFiles()[:14]...)
	// The original tail has two records of 1000 bytes in the last file.
	last := segment.FileName(all[12].offset / fileBytes * fileBytes)
	path := filepath.Join(storedir.Layout(dir).CommitLogDir(), last)
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// Truncate the log at the first of them and write a shorter record in its place.
	patch(t, dir, fileBytes, all[12].offset, func(b []byte) { clear(b) })
	forgetDurable(t, dir)
	s := openStore(t, dir, o)
	expire(t) // lets the clock advance, as it would in RocketMQ
	m := newMessage("t", 0, text("new", 300))
	records := append(all[:12:12], asStored(m, put(t, s, m)))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	end := records[12].offset + int64(records[12].size)
	copy(b[end%fileBytes:], old[end%fileBytes:])
	first := filepath.Join(storedir.Layout(dir).CommitLogDir(), segment.FileName(0))
	filled, err := os.ReadFile(first)
	if err != nil {
		t.Fatal(err)
	}
	blank := all[2].offset + int64(all[2].size) + message.BlankBytes
	copy(filled[blank:], old[message.BlankBytes:])
	if err := errors.Join(os.WriteFile(path, b, 0o644), os.WriteFile(first, filled, 0o644)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(b[end%fileBytes:], []byte(all[13].body)) {
		t.Fatal("no intact old record follows the end of the log")
	}
	forgetDurable(t, dir) // RocketMQ does not record durable offsets
	checkContinuesWithQueues(t, dir, o, records)
}

// checkContinuesWithQueues is like checkContinues, for a store with dispatch enabled.
func checkContinuesWithQueues(t *testing.T, dir string, o Options, want []stored) {
	t.Helper()
	s := openStore(t, dir, o)
	if got := scan(t, s); !slices.Equal(got, want) {
		t.Fatalf("%d records, want %d", len(got), len(want))
	}
	checkDerived(t, s)
	put(t, s, newMessage("t", 0, "next"))
	dispatched(t, s)
	checkDerived(t, s)
}

// Open detects and rebuilds a lost queue directory, lost queue entries and lost index files, even
// if it does not need to verify the log files that they point to.
func TestRebuild_ReadsTrustedFilesWhenNeeded(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{
		CommitLogFileBytes:    fileBytes,
		ConsumeQueueFileBytes: 4 * consumequeue.EntryBytes,
		IndexSlots:            10,
		IndexItems:            12,
	})
	for name, lose := range map[string]func(t *testing.T, dir storedir.Layout){
		"nothing": func(*testing.T, storedir.Layout) {},
		"a queue": func(t *testing.T, dir storedir.Layout) {
			remove(t, filepath.Join(dir.ConsumeQueueDir(), "t", "1"))
		},
		"a topic": func(t *testing.T, dir storedir.Layout) { remove(t, filepath.Join(dir.ConsumeQueueDir(), "t")) },
		"queues":  func(t *testing.T, dir storedir.Layout) { remove(t, dir.ConsumeQueueDir()) },
		"index":   func(t *testing.T, dir storedir.Layout) { remove(t, dir.IndexDir()) },
		"the last index file": func(t *testing.T, dir storedir.Layout) {
			all := names(t, dir.IndexDir())
			remove(t, filepath.Join(dir.IndexDir(), all[len(all)-1]))
		},
		"a middle index file": func(t *testing.T, dir storedir.Layout) {
			remove(t, filepath.Join(dir.IndexDir(), names(t, dir.IndexDir())[1]))
		},
		"the first index file": func(t *testing.T, dir storedir.Layout) {
			remove(t, filepath.Join(dir.IndexDir(), names(t, dir.IndexDir())[0]))
		},
		"a middle file of a queue": func(t *testing.T, dir storedir.Layout) {
			remove(t, filepath.Join(dir.ConsumeQueueDir(), "t", "0", segment.FileName(2*4*consumequeue.EntryBytes)))
		},
		"the first file of a queue": func(t *testing.T, dir storedir.Layout) {
			remove(t, filepath.Join(dir.ConsumeQueueDir(), "t", "0", segment.FileName(0)))
		},
		"the last file of a queue": func(t *testing.T, dir storedir.Layout) {
			q := filepath.Join(dir.ConsumeQueueDir(), "t", "0")
			all := names(t, q)
			remove(t, filepath.Join(q, all[len(all)-1]))
		},
	} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s killed=%v", name, killed), func(t *testing.T) {
				dir, all, _ := corruptStore(t, o, killed)
				lose(t, storedir.Layout(dir))
				s := openStore(t, dir, o)
				checkDerived(t, s)
				r := s.Snapshot().Recovery
				extraWork := r.FilesScanned != recovery.CleanVerifyFiles || r.RecordsDispatched != 0
				if name == "nothing" && !killed && extraWork {
					t.Errorf("%d of %d files were read, %d records dispatched; want the last %d, and none",
						r.FilesScanned, r.Files, r.RecordsDispatched, recovery.CleanVerifyFiles)
				}
				for i := range 2 {
					p := put(t, s, newMessage("t", int32(i), "next"))
					if want := all[len(all)-2+i].queueOffset + 1; p.QueueOffset != want {
						t.Errorf("queue %d: next offset %d, want %d", i, p.QueueOffset, want)
					}
				}
				dispatched(t, s)
				checkDerived(t, s)
			})
		}
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}
