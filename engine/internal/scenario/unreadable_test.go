package scenario

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// Readers must not skip a message that is temporarily unreadable. The test truncates a log file
// externally and then restores it.
func TestGet_LosesNoMessageAfterAFailedRead(t *testing.T) {
	t.Parallel()
	const size = 64 << 10
	for _, how := range coldReads {
		t.Run(string(how), func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: size, ColdRead: how, ColdAfterBytes: 1})
			s := openUnaudited(t, scratch(t), o, "parts of its files cannot be read")
			const n = 40
			for i := range n {
				m := newMessage("t", 0, text(body(i), 6000)) // longer than a page
				m.Properties, _ = m.Properties.Set(message.PropertyKeys, fmt.Sprint("k ", i))
				put(t, s, m)
			}
			dispatched(t, s)
			if err := s.Flush(); err != nil {
				t.Fatal(err)
			}
			restore := truncateFile(t, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(size)), size/2)
			var seen, failed int
			for at := int64(0); at < n; {
				r, err := tryGet(s, "t", 0, at, n, nil)
				if err != nil {
					if !errors.Is(err, ErrUnreadable) || r.Next != at || len(r.Messages) > 0 {
						t.Fatalf("at %d: %v, next %d with %d messages; want ErrUnreadable, nothing and no progress",
							at, err, r.Next, len(r.Messages))
					}
					if _, err := tryQuery(s, Query{Topic: "t", Key: "k", Limit: n}); !errors.Is(err, ErrUnreadable) {
						t.Errorf("query: %v, want ErrUnreadable", err)
					}
					// The first query can be answered.
					batch := []Query{{Topic: "t", Key: "0", Limit: n}, {Topic: "t", Key: "k", Limit: n}}
					if found, err := tryQuery(s, batch...); !errors.Is(err, ErrUnreadable) || len(found.Messages) > 0 {
						t.Errorf("batch: %v and %d messages, want ErrUnreadable and none", err, len(found.Messages))
					}
					failed++
					restore()
					continue
				}
				for i := range r.Messages {
					if got := r.Messages[i].QueueOffset; got != int64(seen) {
						t.Fatalf("message %d follows %d messages", got, seen)
					}
					seen++
				}
				at = r.Next
				r.Release()
			}
			if seen != n || failed != 1 {
				t.Errorf("%d of %d messages, %d failed reads; want all and one", seen, n, failed)
			}
			if s.Snapshot().CommitLog.FailedReads == 0 {
				t.Error("the failed reads are not counted")
			}
		})
	}
}

// A delayed message whose record is unreadable when it is due is delivered later, and the following
// messages wait for it.
func TestDelay_LosesNoMessageAfterAFailedRead(t *testing.T) {
	t.Parallel()
	const size = 64 << 10
	s := openUnaudited(t, scratch(t), small(Options{CommitLogFileBytes: size}), "parts of its files cannot be read")
	d := partsOf(s).Delivery
	stopService(s, d.Name())
	level := len(delayLevels(t, s))
	for i := range 40 {
		m := newMessage("t", 0, text(body(i), 6000))
		m.Properties, _ = m.Properties.Set(message.PropertyDelay, strconv.Itoa(level))
		put(t, s, m)
	}
	dispatched(t, s)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	restore := truncateFile(t, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(size)), size/2)
	due := time.Now().Add(24 * time.Hour)
	deliver := func() error {
		for {
			if n, err := d.Step(due); n == 0 || err != nil {
				return err
			}
		}
	}
	if err := deliver(); !errors.Is(err, ErrUnreadable) {
		t.Fatalf("got %v, want ErrUnreadable", err)
	}
	restore()
	if err := deliver(); err != nil {
		t.Fatal(err)
	}
	dispatched(t, s)
	if _, next := s.QueueBounds("t", 0); next != 40 {
		t.Errorf("%d messages delivered, want 40", next)
	}
}

// truncateFile truncates a file to the given size and returns a function that restores it.
func truncateFile(t *testing.T, path string, at int64) (restore func()) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rest, err := io.ReadAll(io.NewSectionReader(f, at, 1<<30))
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Truncate(at); err != nil {
		t.Fatal(err)
	}
	return func() {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err == nil {
			_, err = f.WriteAt(rest, at)
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
