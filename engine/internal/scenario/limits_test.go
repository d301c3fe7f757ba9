package scenario

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// In apache/rocketmq#1137, the pauses between deletions let a fast writer fill the disk.
func TestMaxLogBytes_HoldsAtAnyPutRate(t *testing.T) {
	skipIfShort(t)
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		const fileBytes, files = 16 << 10, 4
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		disk.SetRule(func(op mmaptest.Op, path string) error {
			if op == mmaptest.OpRemove && strings.Contains(path, "commitlog") {
				time.Sleep(time.Millisecond) // deleting is slower than writing
			}
			return nil
		})
		s := openStore(t, scratch(t), small(withDisk(Options{
			Flush: flush, CommitLogFileBytes: fileBytes, MaxLogBytes: files * fileBytes,
			FlushInterval: time.Minute,
		}, disk)))
		for logOf(s).LastFileEnd() < 60*fileBytes {
			put(t, s, newMessage("t", 0, text("filler", 4000)))
			// One more file is preallocated.
			if got := logOf(s).LastFileEnd() - logOf(s).MinOffset(); got > (files+2)*fileBytes {
				t.Fatalf("%s: the log has %d bytes, and the limit is %d", flush, got, files*fileBytes)
			}
		}
		withinLimit := func() bool { return logOf(s).Appended()-logOf(s).MinOffset() <= files*fileBytes }
		eventually(t, "the last deletion", withinLimit)
	}
}

func TestMaxLogBytes_DoesNotBlockPutsForAFileThatMustBeKept(t *testing.T) {
	t.Parallel()
	for _, replicated := range []bool{false, true} {
		o := small(Options{MaxLogBytes: 32 << 10, DelayLevels: "1h", Replicated: replicated})
		s := openUnaudited(t, scratch(t), o, "messages are held back")
		if m := newMessage("t", 0, "late"); !replicated {
			m.Properties, _ = m.Properties.Set(message.PropertyDelay, "1")
			put(t, s, m)
		}
		for logOf(s).LastFileEnd() < 8*s.Options().MaxLogBytes {
			put(t, s, newMessage("t", 0, text("filler", 4000)))
		}
		if logOf(s).MinOffset() > 0 {
			t.Errorf("replicated %v: the first file was deleted", replicated)
		}
	}
}

// In dgraph-io/badger#2249, a write was accepted after a read had found the store closed.
func TestClose_RejectsEveryCallOnceOneWasRejected(t *testing.T) {
	t.Parallel()
	deleting, resume := make(chan struct{}), make(chan struct{})
	block := sync.OnceFunc(func() {
		close(deleting)
		<-resume
	})
	s, _ := storeForRetention(t, Options{OnDestroy: func(DestroyPhase) { block() }}, 2)
	m := newMessage("t", 0, body(0))
	first := put(t, s, m)
	var closing sync.WaitGroup
	defer closing.Wait()
	noErrors(t, s.Flush())
	closing.Go(func() { _, _ = s.DeleteOldest(first.PhysicalOffset) })
	<-deleting // holds Close at its first service
	defer close(resume)
	closing.Go(func() { _ = s.Close() }) // the audit checks the result
	eventually(t, "Close has begun", func() bool { return errors.Is(s.Flush(), ErrClosing) })
	_, putErr := s.Put(m)
	_, batchErr := s.PutBatch([]message.Message{*m})
	v, atErr := s.At(first.PhysicalOffset)
	v.Release()
	for name, err := range map[string]error{"Put": putErr, "PutBatch": batchErr, "At": atErr, "Flush": s.Flush()} {
		if !errors.Is(err, ErrClosing) {
			t.Errorf("%s: got %v, want ErrClosing", name, err)
		}
	}
}
