package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// firstBody is the body of the first message of a store made by storeForRetention.
var firstBody = text(body(0), 500)

// forEachRead runs a test for each way to read the first message of a store made by storeForRetention.
// The message is valid during the call of use.
func forEachRead(t *testing.T, test func(t *testing.T, read func(s *Store, use func(*StoredMessage)))) {
	for name, read := range map[string]func(*Store, func(*StoredMessage)) error{
		"Get": func(s *Store, use func(*StoredMessage)) error {
			var r GetResult
			defer r.Release()
			return errors.Join(s.Get(&r, "t", 0, 0, 2, nil), useFirst(r.Messages, use))
		},
		"Query": func(s *Store, use func(*StoredMessage)) error {
			var r QueryResult
			defer r.Release()
			return errors.Join(s.Query(&r, Query{Topic: "t", Key: "k0", Limit: 1}), useFirst(r.Messages, use))
		},
		"At": func(s *Store, use func(*StoredMessage)) error {
			v, err := s.At(0)
			defer v.Release()
			return errors.Join(err, useFirst([]StoredMessage{v.StoredMessage}, use))
		},
		"Follow": func(s *Store, use func(*StoredMessage)) (err error) {
			for m, err := range s.Follow(t.Context(), "t", 0, 0) {
				return errors.Join(err, useFirst([]StoredMessage{m}, use))
			}
			return errors.New("no message")
		},
		"Consume": func(s *Store, use func(*StoredMessage)) error {
			err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
				use(m)
				return errHandler
			})
			if errors.Is(err, errHandler) {
				return nil
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			test(t, func(s *Store, use func(*StoredMessage)) { noErrors(t, read(s, use)) })
		})
	}
}

func useFirst(messages []StoredMessage, use func(*StoredMessage)) error {
	if len(messages) == 0 || string(messages[0].Body) != firstBody {
		return errors.New("the first message is missing or has changed")
	}
	use(&messages[0])
	return nil
}

func firstLogFile(t *testing.T, s *Store) []byte {
	t.Helper()
	contents, err := os.ReadFile(filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0)))
	noErrors(t, err)
	return contents
}

func TestReads_CannotChangeTheLog(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store, func(*StoredMessage))) {
		s, _ := storeForRetention(t, Options{}, 2)
		before := firstLogFile(t, s)
		for range 2 { // the second read checks the message again
			read(s, func(m *StoredMessage) {
				for _, b := range [][]byte{m.Topic, m.Body, m.Properties, m.Bytes()} {
					clear(b[:cap(b)])
				}
			})
		}
		if !bytes.Equal(firstLogFile(t, s), before) {
			t.Error("the log file has changed")
		}
	})
}

// A carelessFilter overwrites each record that it is shown, and rejects it.
type carelessFilter struct{}

func (carelessFilter) MatchEntry(int64) bool { return true }

func (carelessFilter) MatchRecord(rec *message.Record) bool {
	clear(rec.Body)
	return false
}

func TestFilter_CannotChangeTheLog(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	before := firstLogFile(t, s)
	var r GetResult
	noErrors(t, s.Get(&r, "t", 0, 0, 32, carelessFilter{}))
	if r.Next == 0 || !bytes.Equal(firstLogFile(t, s), before) {
		t.Errorf("the filter has seen %d messages, and the log must not change", r.Next)
	}
}

func TestReads_HoldNoFile(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store, func(*StoredMessage))) {
		s, _ := storeForRetention(t, Options{}, 2)
		read(s, func(m *StoredMessage) {
			wantHeldFiles(t, s, at(4, 4), 0)
			if logOf(s).MinOffset() == 0 {
				t.Error("the first log file was not deleted")
			}
			if string(m.Body) != firstBody {
				t.Errorf("the body became %.30q", m.Body)
			}
		})
	})
}

// wantHeldFiles waits until exactly n deleted log files are still mapped.
func wantHeldFiles(t *testing.T, s *Store, now time.Time, n int) {
	t.Helper()
	eventually(t, fmt.Sprintf("%d deleted files are held", n), func() bool {
		pass(t, s, now)
		return int(s.Snapshot().Retention.HeldFiles) == n
	})
}

// A reader that keeps its bytes for too long neither crashes nor reaches the messages of another reader.
func TestReads_ShareNoMemory(t *testing.T) {
	t.Parallel()
	forEachRead(t, func(t *testing.T, read func(*Store, func(*StoredMessage))) {
		s, _ := storeForRetention(t, Options{}, 2)
		var kept []byte
		read(s, func(m *StoredMessage) { kept = m.Body })
		read(s, func(m *StoredMessage) {
			clear(kept)
			if string(m.Body) != firstBody {
				t.Errorf("the body became %.30q", m.Body)
			}
		})
		noErrors(t, s.Close()) // unmaps all files
		if bytes.Count(kept, []byte{0}) != len(firstBody) {
			t.Errorf("the kept bytes became %.30q", kept)
		}
	})
}

func TestClone_KeepsChangesAndSharesNoMemory(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	for name, change := range map[string]func(*StoredMessage){
		"none":              func(*StoredMessage) {},
		"in place":          func(m *StoredMessage) { m.Body[0]++ },
		"a shorter body":    func(m *StoredMessage) { m.Body = m.Body[12:100] },
		"another body":      func(m *StoredMessage) { m.Body = []byte("plain text") },
		"an invalid header": func(m *StoredMessage) { clear(m.Bytes()[:8]) },
	} {
		v, err := s.At(0)
		noErrors(t, err)
		change(&v.StoredMessage)
		want, clone := fmt.Sprint(v.StoredMessage), v.Clone()
		clear(v.Bytes())
		clear(v.Body)
		if got := fmt.Sprint(*clone); got != want {
			t.Errorf("%s: the clone is\n%s, want\n%s", name, got, want)
		}
	}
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
	}
}

func TestRelease_EmptiesTheResultAndIsSafeConcurrently(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	var r GetResult
	for range 100 {
		noErrors(t, s.Get(&r, "t", 0, 0, 5, nil))
		var releasers sync.WaitGroup
		releasers.Go(r.Release)
		releasers.Go(r.Release)
		releasers.Wait()
		if len(r.Messages) != 0 {
			t.Fatalf("%d messages after Release", len(r.Messages))
		}
	}
}

func TestCopyAndRelease_MessagesOutliveTheNextRead(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 2)
	var r GetResult
	noErrors(t, s.Get(&r, "t", 0, 0, 5, nil))
	copies, err := r.CopyAndRelease()
	noErrors(t, err, s.Get(&r, "t", 1, 0, 5, nil))
	if len(copies) != 5 || string(copies[0].Body) != firstBody || !copies[0].Properties.HasKey("k0") {
		t.Errorf("the copies are %+v", copies)
	}
	v, err := s.At(0)
	noErrors(t, err)
	if m, err := v.CopyAndRelease(); err != nil || string(m.Body) != firstBody {
		t.Errorf("the copy of a view is %+v, with the error %v", m, err)
	}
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
