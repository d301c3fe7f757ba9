package blockcache

import (
	"fmt"
	"slices"
	"sync"
	"testing"
)

// Consumers that take turns need little longer than the better of one pass over the log and one
// request for each record. They lose more on disks whose requests cost much less or more than
// RequestCostBytes.
func TestGather_ApproachesTheLimitOfTheDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("reads several large logs, which is too slow for -short")
	}
	for s, want := range map[speed]float64{cloudVolume: 0.8, manyIOPS: 0.55, hardDisk: 0.55} {
		for _, l := range []backlog{
			{96 << 20, 1200, 16, 1},
			{96 << 20, 1200, 256, 64},
			{128 << 20, 8400, 48, 48},
			{96 << 20, 16_600, 64, 16},
			{96 << 20, 16_600, 256, 16},
		} {
			t.Run(fmt.Sprint(s, l), func(t *testing.T) {
				m := &model{speed: s}
				c := newCache(t, m, 16<<20, l.logBytes)
				catchUp(t, c, m, l.consumers())
				if share := l.least(s) / s.seconds(m.done()); share < want {
					t.Errorf("reached %.2f of the limit with %+v", share, m.done())
				}
			})
		}
	}
}

// With equal portions, these consumers would drift apart by more than twice the size of the cache.
func TestGather_KeepsManyConsumersWithinTheCache(t *testing.T) {
	l, m := backlog{256 << 20, 8400, 64, 64}, &model{speed: cloudVolume}
	catchUp(t, newCache(t, m, 8<<20, l.logBytes), m, l.consumers())
	if share := l.least(m.speed) / m.seconds(m.done()); share < 0.8 {
		t.Errorf("reached %.2f of the limit with %+v", share, m.done())
	}
}

func TestGather_GroupsShareOnePass(t *testing.T) {
	l, m := backlog{32 << 20, 1200, 16, 16}, &model{speed: cloudVolume}
	catchUp(t, newCache(t, m, 8<<20, l.logBytes), m, slices.Concat(l.consumers(), l.consumers(), l.consumers()))
	if m.done().bytes > l.logBytes*11/10 {
		t.Errorf("three groups read %d bytes of a log of %d", m.done().bytes, l.logBytes)
	}
}

// A group that stops leaves its announcements behind. They must not keep the memory from the next.
func TestGather_ForgetsAbandonedStreams(t *testing.T) {
	l, m := backlog{64 << 20, 1200, 64, 64}, &model{speed: cloudVolume}
	c, gone := newCache(t, m, 4<<20, l.logBytes), l.consumers()
	for _, r := range gone {
		r.next = int64(len(r.records) / 2)
	}
	for range 10 {
		for _, r := range gone {
			r.get(t, c, m)
		}
	}
	for range 20 { // one consumer loads the pages of the others
		gone[0].get(t, c, m)
	}
	next := l.consumers()
	for _, r := range next {
		r.records = r.records[:len(r.records)/4]
	}
	catchUp(t, c, m, next)
	c.mu.Lock()
	defer c.mu.Unlock()
	for place := c.streams.lru.Front(); place != nil; place = place.Next() {
		if s := place.Value.(*stream); s.upcoming[0].offset() > l.logBytes*9/20 {
			t.Fatalf("the abandoned stream of queue %d is still open", s.reader)
		}
	}
}

// The cache is far too small, and reads fail. The consumers check their records, and the audit at
// cleanup checks the memory.
func TestGather_ConcurrentConsumersGetTheirRecords(t *testing.T) {
	m := &model{speed: cloudVolume, failEvery: 17}
	c := newCache(t, m, 1<<20, 16<<20+100)
	var groups sync.WaitGroup
	for _, size := range []int64{300, 1200, 1200, 20_000, 100_000, 300_000} {
		for part := range slices.Chunk(backlog{16<<20 + 100, size, 8, 4}.consumers(), 2) {
			groups.Go(func() { catchUp(t, c, m, part) })
		}
	}
	groups.Wait()
}

func TestCache_FreesItsMemoryWhenIdle(t *testing.T) {
	l, m := backlog{4 << 20, 1200, 4, 4}, &model{speed: cloudVolume}
	c, consumers := newCache(t, m, 4<<20, l.logBytes), l.consumers()
	for range 2 {
		consumers[0].get(t, c, m)
		audit(t, c)
		for _, wantKept := range []bool{true, false} {
			if c.resetIfIdle(); (c.memory.region != nil) != wantKept {
				t.Fatalf("the memory is kept: got %v, want %v", !wantKept, wantKept)
			}
		}
	}
}

type panickingConsumer struct{}

func (panickingConsumer) Upcoming(int64, int64) ([]Item, int64) { panic("in a filter") }

// The audit at cleanup checks that no page is still wanted.
func TestGather_ReleasesItsPagesIfTheConsumerPanics(t *testing.T) {
	l, m := backlog{4 << 20, 1200, 4, 4}, &model{speed: cloudVolume}
	c, r := newCache(t, m, 4<<20, l.logBytes), l.consumers()[0]
	r.get(t, c, m)
	defer func() {
		if recover() == nil {
			t.Error("the consumer was not asked for its next records")
		}
	}()
	c.Gather([2]int64{0, l.recordBytes}, panickingConsumer{}, slices.Clone(r.records[r.next:][:8]), 8, nil)
}

// Sizes and offsets come from queue entries, which may be corrupt.
func TestGather_SkipsImpossibleRecords(t *testing.T) {
	m := &model{speed: cloudVolume}
	c := newCache(t, m, 4<<20, 4<<20)
	bad := []Item{
		{Offset: -1, Size: 100},
		{Offset: 100, Size: -1},
		{Offset: 100, Size: 1 << 31},
		{Offset: 4<<20 - 50, Size: 100},
		{Offset: 1 << 62, Size: 100},
	}
	r := &consumer{records: slices.Concat(
		[]Item{{Size: 100}},
		bad,
		[]Item{{Offset: 2 << 20, Size: 100}, {Offset: 1 << 20, Size: 100}},
	)}
	for i := range r.records {
		items := slices.Clone(r.records[i : i+1])
		c.Gather(0, r, items, 1, nil)
		if skipped := i > 0 && i <= len(bad); (items[0].Bytes == nil) != skipped {
			t.Errorf("%+v: got %d bytes", r.records[i], len(items[0].Bytes))
		}
	}
}
