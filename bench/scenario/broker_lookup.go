package scenario

import (
	"fmt"
	"math/rand/v2"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
	"commitlab/engine"
)

// concurrentLookups is the number of lookups that may be in progress at once. It is the smallest
// size of RocketMQ's query thread pool.
const concurrentLookups = 8

// startLookups starts the goroutines that look up messages by key at the workload's rate.
func (b *broker) startLookups(a *measure.Actors) {
	if b.load.Lookups == 0 {
		return
	}
	var next atomic.Uint64
	b.lookups.Store(concurrentLookups)
	for i := range uint64(concurrentLookups) {
		b.act("lookup", func() error {
			defer b.lookups.Add(-1)
			waiter := pace.NewWaiter(a.Clock, pace.Precise, 1, b.ctx.Done())
			random := rand.New(rand.NewPCG(b.spec.Workload.Seed, i))
			var r engine.QueryResult
			for b.ctx.Err() == nil {
				// A random time within its period keeps a lookup from always coinciding with puts.
				due := time.Duration((float64(next.Add(1)-1) + random.Float64()) / b.load.Lookups * 1e9)
				if due >= a.End {
					break
				}
				if _, ok := waiter.Until(due); !ok {
					break
				}
				found, err := b.lookUp(&r, random)
				if err != nil {
					return err
				}
				if found {
					a.Record(result.OpLookup, due, a.Clock.Now()-due)
				}
			}
			return nil
		})
	}
}

// lookUp finds a random retained message. found is false if the log has no message with a known key.
func (b *broker) lookUp(r *engine.QueryResult, random *rand.Rand) (found bool, err error) {
	for !found && err == nil {
		key, ok := b.keys.pick(random)
		if !ok {
			break
		}
		found, err = b.find(r, key)
	}
	return found, err
}

// find finds a message by its unique key and verifies its body. The message may be missing only if
// retention has deleted it.
func (b *broker) find(r *engine.QueryResult, want sampledKey) (found bool, err error) {
	topic, key := b.messages.Key(want.sequence)
	if err := b.store.Query(r, engine.Query{Topic: topic, Key: key, Limit: 1}); err != nil {
		return false, err
	}
	defer r.Release()
	if len(r.Messages) == 0 {
		if first := b.store.Snapshot().CommitLog.MinOffset; want.offset < first {
			b.keys.dropBefore(first)
			return false, nil
		}
		return false, fmt.Errorf("%w: key %s of topic %s was not found, want the message at offset %d", errWrongResult, key, topic, want.offset)
	}
	m := &r.Messages[0]
	s, err := b.messages.Verify(m.Body)
	if err == nil && s.Sequence != want.sequence {
		err = fmt.Errorf("got message %d, want message %d", s.Sequence, want.sequence)
	}
	if err != nil {
		return false, fmt.Errorf("%w: key %s of topic %s: %w", errWrongResult, key, topic, err)
	}
	b.lookupBytes.Add(int64(m.Size))
	return true, nil
}

// A keySample holds one in sampleKeysEvery of the visible messages that retention has not deleted.
// It is safe for concurrent use.
type keySample struct {
	offered atomic.Uint64
	mu      sync.Mutex
	keys    []sampledKey // guarded by mu; in log order
}

type sampledKey struct {
	sequence uint64
	offset   int64
}

// sampleKeysEvery keeps the sample at a quarter of a byte per message, because it counts toward the
// store's memory limit.
const sampleKeysEvery = 64

func (s *keySample) offer(p watchedPut) {
	if s.offered.Add(1)%sampleKeysEvery == 1 {
		s.mu.Lock()
		defer s.mu.Unlock()
		if n := len(s.keys); n == 0 || s.keys[n-1].offset < p.offset {
			s.keys = append(s.keys, sampledKey{p.sequence, p.offset})
		}
	}
}

// dropBefore removes the messages before the given commit log offset.
func (s *keySample) dropBefore(offset int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys = s.keys[sort.Search(len(s.keys), func(i int) bool { return s.keys[i].offset >= offset }):]
}

func (s *keySample) pick(random *rand.Rand) (key sampledKey, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.keys) == 0 {
		return sampledKey{}, false
	}
	return s.keys[random.IntN(len(s.keys))], true
}
