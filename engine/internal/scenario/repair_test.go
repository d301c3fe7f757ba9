package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

func noErrors(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// toRepair returns a closed store and the end of its log. The store has 250 messages in topic
// "old", followed by 250 in topic "new".
func toRepair(t *testing.T) (f Offline, end int64) {
	f = Offline{Dir: scratch(t), Options: small(enginetest.Manual(Options{}))}
	s := openUnaudited(t, f.Dir, f.Options, "the test corrupts the store")
	for i := range 500 {
		m := newMessage([]string{"old", "new"}[i/250], 0, "body")
		m.Properties, _ = m.Properties.Set(message.PropertyKeys, fmt.Sprint("key", i))
		put, err := s.Put(m)
		noErrors(t, err)
		end = put.End()
	}
	noErrors(t, s.Close())
	return f, end
}

// corruptAt overwrites bytes of the file that holds an offset of a log or queue.
func corruptAt(t *testing.T, dir string, fileBytes, offset int64, b []byte) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, segment.FileName(offset-offset%fileBytes)), os.O_WRONLY, 0)
	noErrors(t, err)
	_, err = f.WriteAt(b, offset%fileBytes)
	noErrors(t, err, f.Close())
}

// wantRepaired checks that the audit is clean and that both queues continue at offset 250.
func wantRepaired(t *testing.T, f Offline) {
	t.Helper()
	if r, err := audit.Verify(t.Context(), f.Dir, audit.Options{}); err != nil || !r.Clean() {
		t.Fatalf("audit: %+v, %v", r, err)
	}
	s := openStore(t, f.Dir, f.Options)
	for _, topic := range []string{"old", "new"} {
		if _, next := s.QueueBounds(topic, 0); next != 250 {
			t.Errorf("next offset of topic %s: got %d, want 250", topic, next)
		}
	}
}

// The test fills the disk, or cancels the context, at each disk call in turn. The store has a torn
// record and an empty last log file, which a failed repair must not touch either.
func TestRepair_SucceedsOrChangesNothing(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, failure := range []error{syscall.ENOSPC, context.Canceled} {
		f, end := toRepair(t)
		dir, fileBytes := storedir.Layout(f.Dir), f.Options.CommitLogFileBytes
		corruptAt(t, dir.CommitLogDir(), fileBytes, end, []byte("a torn record"))
		noErrors(t, dir.AbortMarker().Set(), os.Remove(dir.LockPath()),
			os.WriteFile(filepath.Join(dir.CommitLogDir(), segment.FileName(end-end%fileBytes+fileBytes)),
				make([]byte, fileBytes), 0o644))
		before := fmt.Sprint(dirtest.Checksum(t, f.Dir))
		for from := int64(1); ; from += 3 {
			ctx, cancel := context.WithCancel(t.Context())
			var calls atomic.Int64
			var committed atomic.Bool
			faults := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			faults.SetRule(func(_ mmaptest.Op, path string) error {
				committed.CompareAndSwap(false, dir.StagingCommitted())
				switch {
				case committed.Load() || calls.Add(1) < from:
				case failure == context.Canceled:
					cancel()
				default:
					return failure
				}
				return nil
			})
			failing := f
			failing.Options = withSystem(failing.Options, faults)
			_, err := failing.Repair(ctx)
			cancel()
			if err == nil {
				if calls.Load() >= from && from < 20 {
					t.Errorf("%v from call %d on: no error", failure, from)
				}
				break
			}
			if fmt.Sprint(dirtest.Checksum(t, f.Dir)) != before {
				t.Fatalf("%v from call %d on: the directory has changed, and the error is %v", failure, from, err)
			}
		}
		wantRepaired(t, f)
	}
}

// Plain recovery would end the queue of topic "old" at the corrupt entry, and the log no longer
// shows where that queue ended. In topic "new" it would keep a corrupt entry of an expired message,
// which the audit rejects.
func TestRepair_KeepsTheNextOffsetOfAnExpiredQueue(t *testing.T) {
	f, _ := toRepair(t)
	dir := storedir.Layout(f.Dir)
	files, _ := filepath.Glob(filepath.Join(dir.CommitLogDir(), "0*"))
	for _, file := range files[:len(files)-1] {
		noErrors(t, os.Remove(file))
	}
	for topic, entry := range map[string]int64{"old": 220, "new": 20} {
		queueDir := filepath.Join(dir.ConsumeQueueDir(), topic, "0")
		corruptAt(t, queueDir, f.Options.ConsumeQueueFileBytes, entry*consumequeue.EntryBytes, []byte("\xffcorrupt"))
	}
	_, err := f.Repair(t.Context())
	noErrors(t, err)
	wantRepaired(t, f)
}

func TestRepair_RejectsANestedLinkWithoutAChange(t *testing.T) {
	f, _ := toRepair(t)
	link := filepath.Join(f.Dir, "consumequeue", "new")
	target := filepath.Join(scratch(t), "new")
	noErrors(t, os.Rename(link, target), os.Symlink(target, link))
	dirtest.Unchanged(t, f.Dir, func() {
		if _, err := f.Repair(t.Context()); err == nil || !strings.Contains(err.Error(), link) {
			t.Errorf("got %v, want an error that names %s", err, link)
		}
	})
}
