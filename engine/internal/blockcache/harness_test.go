package blockcache

import (
	"encoding/binary"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A cost is an amount of work for the disk, and a speed is such an amount per second.
type (
	cost  struct{ requests, bytes int64 }
	speed struct{ requests, bytes float64 }
)

// backlogTime is how long the reads in flight keep a model busy.
const backlogTime = 4 * time.Millisecond

// A model is a disk with separate limits on requests and bytes, and its own clock. Each page that
// it reads holds its position in its first and last 8 bytes.
type model struct {
	speed

	mu                      sync.Mutex
	total                   cost
	requestsFree, bytesFree time.Duration
	failEvery               int64 // fail each batch after which the requests are a multiple of this
}

var (
	cloudVolume = speed{3000, 125 << 20}
	manyIOPS    = speed{16_000, 250 << 20}
	hardDisk    = speed{150, 150 << 20}
)

// seconds returns the least time for an amount of work.
func (s speed) seconds(c cost) float64 {
	return max(float64(c.requests)/s.requests, float64(c.bytes)/s.bytes)
}

func (m *model) now() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Time{}.Add(max(m.requestsFree, m.bytesFree))
}

// done returns the work so far.
func (m *model) done() cost {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.total
}

// serve advances the clock. One limit can be ahead of the other only by the backlog.
func (m *model) serve(c cost) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	earliest := max(m.requestsFree, m.bytesFree) - backlogTime
	m.requestsFree = max(m.requestsFree, earliest) + time.Duration(float64(c.requests)/m.requests*1e9)
	m.bytesFree = max(m.bytesFree, earliest) + time.Duration(float64(c.bytes)/m.bytes*1e9)
	m.total = cost{m.total.requests + c.requests, m.total.bytes + c.bytes}
	if m.failEvery > 0 && m.total.requests%m.failEvery == 0 {
		return errors.New("the disk has failed")
	}
	return nil
}

type modelRegion struct {
	mmap.Region
	*model
}

func (m *model) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	return modelRegion{region, m}, err
}

func (modelRegion) Resident(int64, int64) (bool, error) { return false, nil }

func (r modelRegion) Gather(_ string, reads []mmap.Read) error {
	c := cost{requests: int64(len(reads))}
	for _, read := range reads {
		for i, p := range read.Buffers {
			pos := uint64(read.Off) + uint64(i)*pageBytes
			binary.BigEndian.PutUint64(p, pos)
			binary.BigEndian.PutUint64(p[pageBytes-8:], pos)
			c.bytes += pageBytes
		}
	}
	return r.serve(c)
}

// newCache returns a cache for a log of one file on a modelled disk. At cleanup, it checks that the
// cache's counters agree with its blocks.
func newCache(t *testing.T, m *model, cacheBytes, logBytes int64) *Cache {
	t.Helper()
	path := filepath.Join(t.TempDir(), segment.FileName(0))
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, logBytes)); err != nil {
		t.Fatal(err)
	}
	options := &segment.Options{FileBytes: logBytes, Mapper: m, OptionalCalls: new(optional.Calls)}
	files, err := segment.LoadList(filepath.Dir(path), options, slog.Default())
	if err != nil {
		t.Fatal(err)
	}
	c := New(cacheBytes, files.Find, func() bool { return false }, func(error) {}, options.OptionalCalls)
	c.now = m.now
	t.Cleanup(func() {
		audit(t, c)
		c.Close()
		files.Close()
	})
	return c
}

// audit waits for the reads in flight, and checks that no frame or want has been lost.
func audit(t *testing.T, c *Cache) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.users > 0 {
		c.noUsers.Wait()
	}
	for c.streams.lru.Len() > 0 {
		c.streams.close(c.streams.lru.Front().Value.(*stream))
	}
	if n := len(c.streams.byReader); n > 0 {
		t.Errorf("%d queues are remembered without a stream", n)
	}
	m, present := &c.memory, 0
	for _, b := range m.blocks {
		if present += b.present.len(); !b.inEvictionList || b.wanted|b.queued|b.loading != 0 {
			t.Fatalf("the block at %d is still in use: %+v", b.pos, b)
		}
	}
	stillWanted := m.wantedPages != 0 || m.wantedBlocks != 0 || m.reservedFrames != 0
	stillAnnounced := c.streams.upcomingCount != 0 || c.streams.upcomingBytes != 0
	framesMiscounted := present+len(m.freeFrames) != m.everUsedFrames || m.everUsedFrames > m.maxFrames
	if stillWanted || stillAnnounced || framesMiscounted {
		t.Errorf("%d pages are wanted, %d reserved, %d present and %d free, of %d used and %d allowed; %d bytes are announced",
			m.wantedPages, m.reservedFrames, present, len(m.freeFrames), m.everUsedFrames, m.maxFrames,
			c.streams.upcomingBytes)
	}
}

// A backlog is a log whose records go to random queues.
type backlog struct {
	logBytes, recordBytes int64
	queues, lagging       int
}

// consumers returns one consumer for each lagging queue, at its start.
func (l backlog) consumers() []*consumer {
	all, random := make([]*consumer, l.lagging), rand.New(rand.NewPCG(1, 2))
	for i := range all {
		all[i] = &consumer{queue: i}
	}
	for offset := int64(0); offset+l.recordBytes <= l.logBytes; offset += l.recordBytes {
		if q := random.IntN(l.queues); q < l.lagging {
			all[q].records = append(all[q].records, Item{Offset: offset, Size: l.recordBytes})
		}
	}
	return all
}

// least returns the time of the better of one pass over the log and one request for each record.
func (l backlog) least(s speed) float64 {
	records := l.logBytes / l.recordBytes * int64(l.lagging) / int64(l.queues)
	onePass := s.seconds(cost{l.logBytes / BlockBytes, l.logBytes})
	return min(onePass, s.seconds(cost{records, records * (l.recordBytes + pageBytes)}))
}

type consumer struct {
	queue   int
	records []Item
	next    int64
	copies  []byte
}

func (r *consumer) Upcoming(from, bytes int64) ([]Item, int64) {
	from = max(from, r.next)
	to := min(from+min(max(bytes/r.records[0].Size, 1), 200), int64(len(r.records)))
	return r.records[from:to], to
}

// get reads as many records as a Get of the store does, checks them, and reports whether any were
// left. A skipped record costs a single read.
func (r *consumer) get(t *testing.T, c *Cache, m *model) bool {
	if r.next == int64(len(r.records)) {
		return false
	}
	size := r.records[0].Size
	items := append([]Item(nil), r.records[r.next:min(r.next+min(max(256<<10/size, 1), 32), int64(len(r.records)))]...)
	var n int
	fromDisk := min(int(max(64<<10/size, 1)), 8, len(items))
	r.copies, n = c.Gather([2]int64{int64(r.queue), size}, r, items, fromDisk, r.copies[:0])
	r.next += int64(n)
	for _, it := range items[:n] {
		if it.Bytes == nil {
			_ = m.serve(cost{1, it.Size + pageBytes})
			continue
		}
		for page := it.Offset &^ (pageBytes - 1); page < it.Offset+it.Size; page += pageBytes {
			for _, at := range []int64{page - it.Offset, page + pageBytes - 8 - it.Offset} {
				if at >= 0 && at+8 <= it.Size && int64(binary.BigEndian.Uint64(it.Bytes[at:])) != page {
					t.Errorf("the record at %d has a wrong page at its byte %d", it.Offset, at)
					return false
				}
			}
		}
	}
	return true
}

// catchUp lets the consumers take turns until all have read their queues.
func catchUp(t *testing.T, c *Cache, m *model, consumers []*consumer) {
	for more := true; more; {
		more = false
		for _, r := range consumers {
			more = r.get(t, c, m) || more
		}
	}
}
