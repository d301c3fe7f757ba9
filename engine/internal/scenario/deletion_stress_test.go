package scenario

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// A steps counts the steps taken to destroy deleted files.
type steps struct {
	mu    sync.Mutex
	count map[string]int // guarded by mu
}

func (s *steps) observe(step DestroyPhase) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count[step.Name]++
}

func (s *steps) of(names ...string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range names {
		n += s.count[name]
	}
	return n
}

// mapped returns the number of mappings that this process has of files below dir.
func mapped(t testing.TB, dir string) (n int) {
	t.Helper()
	b, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		t.Skipf("needs /proc: %v", err)
	}
	for line := range strings.Lines(string(b)) {
		if strings.Contains(line, dir) {
			n++
		}
	}
	return n
}

// In apache/rocketmq#2094, apache/rocketmq#8405 and golang/go#33047 a file was unmapped while a
// reader or the dispatcher used it, after forced deletion or after a topic was deleted and
// recreated.
//
// Deletion must never cause a fault, show a reader another message's bytes, or leak a mapping.
// Writers fill a log of a few small files at full speed, readers hold files until they are
// deleted, and a topic is deleted and recreated every 50 ms. The heap mapper makes all accesses
// visible to the race detector.
func TestDeletion_IsSafeUnderReadersAndDispatch(t *testing.T) {
	skipIfShort(t)
	for _, way := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		for _, memory := range []string{"heap", "os"} {
			t.Run(string(way)+" "+memory, func(t *testing.T) {
				const size = 256 << 10
				taken := &steps{count: make(map[string]int)}
				if *long {
					t.Parallel()
				}
				o := small(Options{
					CommitLogFileBytes:    size,
					FlushInterval:         2 * time.Millisecond,
					FlushLeastPages:       1,
					MaxLogBytes:           4 * size,
					Destroy:               way,
					CleanInterval:         20 * time.Millisecond,
					DeleteFileInterval:    2 * time.Millisecond,
					OnDestroy:             taken.observe,
					ConsumeQueueFileBytes: 200 * 20,
					IndexSlots:            50,
					IndexItems:            500,
				})
				if memory == "heap" {
					heap := newHeap(t)
					o = withSystem(o, heap)
				}
				s := openUnaudited(t, scratch(t), o, "its cleaner deletes files that the audit reads")
				w := &churn{t: t, s: s, stop: make(chan struct{})}
				w.run(stressDuration(), func() bool { return w.outlived.Load() })
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if n := mapped(t, dirOf(s)); n != 0 {
					t.Errorf("%d mappings of the store are left", n)
				}
				began, ended := taken.of(segment.PhaseUnlink), taken.of(segment.PhaseTotal)
				if began != ended || ended == 0 {
					t.Errorf("%d files were deleted, %d were destroyed: %v", began, ended, taken.count)
				}
				if !w.outlived.Load() {
					t.Error("no file was deleted under a reader, so the test proves too little")
				}
				verified(t, s)
			})
		}
	}
}

// A churn is a concurrent workload of puts, reads and topic deletions.
type churn struct {
	t    *testing.T
	s    *Store
	stop chan struct{}
	all  sync.WaitGroup

	outlived atomic.Bool // a reader has held a file until it left the log
}

// run runs the workload for at least the given duration, and until enough returns true.
func (c *churn) run(long time.Duration, enough func() bool) {
	for i := range 2 {
		c.all.Go(func() { c.write(i) })
		c.all.Go(func() { c.read(uint64(i)) })
	}
	c.all.Go(c.delete)
	time.Sleep(long)
	for range 2000 {
		if enough() {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	close(c.stop)
	c.all.Wait()
}

func (c *churn) stopped() bool {
	select {
	case <-c.stop:
		return true
	default:
		return false
	}
}

// payload returns a body that repeats the message number n throughout.
func payload(n uint64) []byte { return bytes.Repeat([]byte(fmt.Sprintf("%016x", n)), 20) }

func (c *churn) write(writer int) {
	for n := uint64(writer) << 32; !c.stopped(); n++ {
		m := newMessage("churn", int32(n%3), string(payload(n)))
		if n%2 == 0 {
			m.Topic = "kept"
		}
		if _, err := c.s.Put(m); err != nil {
			c.t.Errorf("put: %v", err)
			return
		}
	}
}

func (c *churn) delete() {
	for !c.stopped() {
		if err := c.s.DeleteTopic("churn"); err != nil {
			c.t.Errorf("delete topic: %v", err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// read gets messages of all ages, checks them, and holds some of their files.
func (c *churn) read(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 9))
	var held heldRecord
	defer held.Release()
	for !c.stopped() {
		topic := []string{"churn", "kept"}[rng.IntN(2)]
		id := int32(rng.IntN(3))
		first, next := c.s.QueueBounds(topic, id)
		if next == first {
			continue
		}
		r, err := getPastGaps(c.s, topic, id, first+rng.Int64N(next-first), 4)
		if err != nil {
			c.t.Errorf("get: %v", err)
			return
		}
		for i := range r.Messages {
			c.checkBody(&r.Messages[i].Record)
		}
		if held.Bytes() != nil && held.PhysicalOffset < logOf(c.s).MinOffset() {
			c.checkBody(&held.Record)
			c.outlived.Store(true)
			held.Release()
		}
		if len(r.Messages) > 0 && held.Bytes() == nil {
			held, _ = holdRecord(c.s, r.Messages[0].PhysicalOffset) // unless its file is deleted by now
		}
	}
}

// checkBody checks that a body belongs to one message.
func (c *churn) checkBody(m *message.Record) {
	for word := range slices.Chunk(m.Body, 16) {
		if same := bytes.Equal(word, m.Body[:16]); !same || word[0] == 0 {
			c.t.Errorf("body of a message at %d holds %q and %q", m.PhysicalOffset, m.Body[:16], word)
			return
		}
	}
}
