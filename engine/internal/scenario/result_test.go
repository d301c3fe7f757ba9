package scenario

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
)

// A heldRead is a result of any kind that holds the first message of a store made by
// storeForRetention.
type heldRead struct {
	message        *StoredMessage
	release        func()
	releaseCopy    func() // releases a copy that was made right after the read
	copyAndRelease func() (StoredMessage, error)
}

func heldResult(r *Result) heldRead {
	c := *r
	return heldRead{&r.Messages[0], r.Release, c.Release, func() (StoredMessage, error) {
		messages, err := r.CopyAndRelease()
		if len(messages) == 0 {
			return StoredMessage{}, err
		}
		return messages[0], err
	}}
}

// forEachRead runs a test for Get, Query and At. Each call of read returns a new result.
func forEachRead(t *testing.T, test func(t *testing.T, read func(*Store) heldRead)) {
	for name, read := range map[string]func(*testing.T, *Store) heldRead{
		"Get": func(t *testing.T, s *Store) heldRead {
			var r GetResult
			if err := s.Get(&r, "t", 0, 0, 5, nil); err != nil || len(r.Messages) != 5 {
				t.Fatalf("get: %d messages, %v", len(r.Messages), err)
			}
			return heldResult(&r.Result)
		},
		"Query": func(t *testing.T, s *Store) heldRead {
			var r QueryResult
			err := s.Query(&r, Query{Topic: "t", Key: "k0", Limit: 1}, Query{Topic: "t", Key: "k1", Limit: 1})
			if err != nil || len(r.Messages) != 2 {
				t.Fatalf("query: %d messages, %v", len(r.Messages), err)
			}
			return heldResult(&r.Result)
		},
		"At": func(t *testing.T, s *Store) heldRead {
			v, err := s.At(0)
			if err != nil {
				t.Fatal(err)
			}
			c := v
			return heldRead{&v.StoredMessage, v.Release, c.Release, v.CopyAndRelease}
		},
	} {
		t.Run(name, func(t *testing.T) {
			test(t, func(s *Store) heldRead { return read(t, s) })
		})
	}
}

// firstBody is the body of the first message of a store made by storeForRetention.
var firstBody = text(body(0), 500)

// deleteOldFiles deletes all log files but the last one and returns the time of that pass.
func deleteOldFiles(t *testing.T, s *Store) time.Time {
	t.Helper()
	now := at(4, 4)
	pass(t, s, now)
	if logOf(s).MinOffset() == 0 {
		t.Fatal("the first log file was not deleted")
	}
	return now
}

// wantHeldFiles waits until exactly n deleted log files are still mapped.
func wantHeldFiles(t *testing.T, s *Store, now time.Time, n int) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d deleted files are held", n), func() bool {
		pass(t, s, now)
		return int(s.Snapshot().Retention.HeldFiles) == n
	})
}

func wantNoBytes(t *testing.T, messages ...StoredMessage) {
	t.Helper()
	for i, m := range messages {
		if m.Topic != nil || m.Body != nil || m.Properties != nil || m.Bytes() != nil {
			t.Errorf("message %d still points into the log after Release", i)
		}
	}
}

// Releasing a result and its copies repeatedly must not unmap the file under another reader.
func TestRelease_OfCopiesKeepsOtherReadersReferences(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store) heldRead) {
		s, _ := storeForRetention(t, Options{}, 2)
		careless, other := read(s), read(s)
		careless.release()
		wantNoBytes(t, *careless.message)
		later := read(s) // may reuse the holder that careless released
		now := deleteOldFiles(t, s)
		for range 10 {
			careless.releaseCopy()
			careless.release()
		}
		for _, reader := range []heldRead{other, later} {
			wantHeldFiles(t, s, now, 1)
			if string(reader.message.Body) != firstBody {
				t.Errorf("another reader's body became %.30q", reader.message.Body)
			}
			reader.releaseCopy()
			reader.release()
		}
		wantHeldFiles(t, s, now, 0)
	})
}

func TestResult_ReuseReleasesOnlyThePreviousMessages(t *testing.T) {
	t.Parallel()
	s, all := storeForRetention(t, Options{}, 3)
	second := all[slices.IndexFunc(all, func(p PutResult) bool {
		return p.PhysicalOffset >= s.Options().CommitLogFileBytes
	})]
	id := int32(slices.Index(all, second) % 2)
	var r GetResult
	if err := s.Get(&r, "t", 0, 0, 1, nil); err != nil {
		t.Fatal(err)
	}
	before := r
	if err := s.Get(&r, "t", id, second.QueueOffset, 5, nil); err != nil { // outgrows the array
		t.Fatal(err)
	}
	before.Release()
	now := deleteOldFiles(t, s)
	wantHeldFiles(t, s, now, 1) // only the second file is still held
	if m := r.Messages[0]; m.PhysicalOffset != second.PhysicalOffset || string(m.Topic) != "t" {
		t.Errorf("message at %d of topic %q, want the one at %d", m.PhysicalOffset, m.Topic, second.PhysicalOffset)
	}
	messages := r.Messages
	r.Messages = r.Messages[2:] // a consumer that works through the slice
	r.Release()
	if len(r.Messages) != 0 {
		t.Errorf("%d messages after Release", len(r.Messages))
	}
	wantNoBytes(t, messages...)
	wantNoBytes(t, before.Messages...)
	wantHeldFiles(t, s, now, 0)
}

func TestResult_CopiesThatAreReusedDoNotShareMessages(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	for _, releaseFirst := range []bool{false, true} {
		var a GetResult
		if err := s.Get(&a, "t", 0, 0, 1, nil); err != nil {
			t.Fatal(err)
		}
		if releaseFirst {
			a.Release()
		}
		b := a
		err := errors.Join(s.Get(&a, "t", 0, 0, 1, nil), s.Get(&b, "t", 1, 0, 1, nil))
		if err != nil || b.Status != Found {
			t.Fatal(b.Status, err)
		}
		b.Release()
		if got := a.Messages[0].Body; string(got) != firstBody {
			t.Errorf("released first: %v: body %.30q, want %.30q", releaseFirst, got, firstBody)
		}
		a.Release()
	}
}

// The heap mapper lets the race detector see the bytes of the log.
func TestRelease_IsSafeConcurrently(t *testing.T) {
	t.Parallel()
	heap := newHeap(t)
	s, _ := storeForRetention(t, withSystem(Options{}, heap), 2)
	var other, r GetResult
	mustGet := func(r *GetResult) {
		if err := s.Get(r, "t", 0, 0, 5, nil); err != nil || string(r.Messages[0].Body) != firstBody {
			t.Fatalf("get: %+v, %v", r, err)
		}
	}
	mustGet(&other)
	for range 300 {
		var wg sync.WaitGroup
		mustGet(&r)
		released, copied := r, r
		wg.Go(released.Release)
		wg.Go(released.Release)
		wg.Go(func() {
			messages, err := copied.CopyAndRelease()
			wrongBody := err == nil && string(messages[0].Body) != firstBody
			wrongError := err != nil && !errors.Is(err, ErrInvalidArgument)
			if wrongBody || wrongError {
				t.Errorf("copy: %+v, %v", messages, err)
			}
		})
		mustGet(&r) // while its copies are released
		wg.Wait()
		if got := r.Messages[0].Body; string(got) != firstBody {
			t.Fatalf("body %.30q after earlier copies were released", got)
		}
	}
	r.Release()
	now := deleteOldFiles(t, s)
	wantHeldFiles(t, s, now, 1)
	other.Release()
	wantHeldFiles(t, s, now, 0)
}

func TestCopyAndRelease_MessagesOutliveTheirFile(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store) heldRead) {
		s, _ := storeForRetention(t, Options{}, 2)
		r := read(s)
		want := string(r.message.Bytes())
		m, err := r.copyAndRelease()
		if err != nil {
			t.Fatal(err)
		}
		wantNoBytes(t, *r.message)
		wantHeldFiles(t, s, deleteOldFiles(t, s), 0)
		wrongFields := string(m.Body) != firstBody || string(m.Topic) != "t" || !m.Properties.HasKey("k0")
		if string(m.Bytes()) != want || wrongFields {
			t.Errorf("copy: %+v", m)
		}
		if _, err := r.copyAndRelease(); !errors.Is(err, ErrInvalidArgument) {
			t.Errorf("copy of a released result: %v, want ErrInvalidArgument", err)
		}
	})
}

func TestCopyAndRelease_ReportsRevokedFile(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store) heldRead) {
		s, _ := storeForRetention(t, Options{DestroyForceAfter: time.Second}, 2)
		r := read(s)
		now := deleteOldFiles(t, s).Add(2 * time.Second)
		pass(t, s, now)
		if m, err := r.copyAndRelease(); !errors.Is(err, ErrRevoked) || m.Bytes() != nil {
			t.Errorf("copy: %d bytes, %v; want none and ErrRevoked", len(m.Bytes()), err)
		}
		wantHeldFiles(t, s, now, 0)
	})
}

func TestCopyAndRelease_ReportsFault(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store) heldRead) {
		s, _ := storeForRetention(t, Options{}, 2)
		r := read(s)
		restore := truncateFile(t, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0)), 0)
		defer restore()
		if m, err := r.copyAndRelease(); !errors.Is(err, ErrUnreadable) || m.Bytes() != nil {
			t.Errorf("copy: %d bytes, %v; want none and ErrUnreadable", len(m.Bytes()), err)
		}
	})
}

func TestReads_RejectLimitBelowOne(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	for _, limit := range []int{0, -5} {
		r, err := tryGet(s, "t", 0, 3, limit, nil)
		if !errors.Is(err, ErrInvalidArgument) || len(r.Messages) > 0 || r.Next != 3 {
			t.Errorf("get with limit %d: %d messages, next offset %d, %v", limit, len(r.Messages), r.Next, err)
		}
		found, err := tryQuery(s, Query{Topic: "t", Key: "k0", Limit: 1}, Query{Topic: "t", Key: "k1", Limit: limit})
		if !errors.Is(err, ErrInvalidArgument) || len(found.Messages) > 0 {
			t.Errorf("query with limit %d: %d messages, %v", limit, len(found.Messages), err)
		}
	}
}
