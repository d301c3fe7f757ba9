package consumequeue

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"commitlab/engine/fsutil/dirtest"
)

// A model is a reference implementation of a queue: a map of entries and the queue's bounds.
type model struct {
	perFile  int64
	entries  map[int64]Entry // includes expired messages until their file is deleted
	first    int64           // offset at which the first file starts
	min, max int64
	physical int64 // end of the last record put, even if its file is deleted
	logStart int64 // as of the last expiry; no new record lies before it
	logEnd   int64 // log offset of the next record
	serial   int64
}

// nextEntry returns the entry for a new record at the end of a log that other queues also write to.
func (m *model) nextEntry(t *rapid.T) Entry {
	m.logEnd = max(m.logEnd, m.logStart) + rapid.Int64Range(0, 3).Draw(t, "others")*recordBytes
	m.serial++
	u := Entry{PhysicalOffset: m.logEnd, Size: recordBytes, TagsCode: m.serial}
	m.logEnd += recordBytes
	return u
}

// put appends an entry.
func (m *model) put(u Entry) {
	m.entries[m.max] = u
	m.max++
	m.physical = u.End()
}

// recompute recomputes the model's MaxPhysical from the remaining entries.
func (m *model) recompute() {
	m.physical = 0
	if n := m.last(m.max); n >= 0 {
		m.physical = m.entries[n].End()
	}
}

// last returns the offset of the last message below an offset, or -1.
func (m *model) last(below int64) int64 {
	last := int64(-1)
	for n := range m.entries {
		if n < below {
			last = max(last, n)
		}
	}
	return last
}

// raise advances min to the first message at or after an offset.
func (m *model) raise(to int64) {
	for to < m.max {
		if _, ok := m.entries[to]; ok {
			break
		}
		to++
	}
	m.min = max(m.min, min(to, m.max))
}

// truncate truncates the model at offset n.
func (m *model) truncate(n int64) {
	for at := range m.entries {
		if at >= n {
			delete(m.entries, at)
		}
	}
	m.max = n
	m.raise(m.min)
	m.min = min(m.min, n)
	m.recompute()
}

// reset empties the model and restarts it at offset n.
func (m *model) reset(n int64) {
	clear(m.entries)
	m.first, m.min, m.max, m.physical = n-n%m.perFile, n, n, 0
}

func (m *model) compare(t *rapid.T, q *Queue) {
	t.Helper()
	if q.Min() != m.min || q.Max() != m.max {
		t.Fatalf("queue is [%d, %d), model [%d, %d)", q.Min(), q.Max(), m.min, m.max)
	}
	for n := m.min - 2; n < m.max+2; n++ {
		want, ok := m.entries[n]
		ok = ok && n >= m.min && n < m.max
		if got, found := q.Read(n); found != ok || found && got != want {
			t.Fatalf("offset %d: %+v %v, model %+v %v", n, got, found, want, ok)
		}
	}
	if q.MaxPhysical() != m.physical {
		t.Fatalf("MaxPhysical %d, model %d", q.MaxPhysical(), m.physical)
	}
}

// The queue must agree with the model after any sequence of calls and restarts.
func TestQueue_MatchesModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		m := &model{perFile: rapid.Int64Range(1, 6).Draw(rt, "perFile"), entries: map[int64]Entry{}}
		o, _ := onHeap(m.perFile)
		if rapid.Bool().Draw(rt, "limited") {
			o.MaxMapped, o.Files.DeferMetadataSync = 1, true
		}
		q, err := Open(dirtest.Scratch(t), o)
		if err != nil {
			rt.Fatal(err)
		}
		defer func() { q.Close() }()
		must := func(err error) {
			rt.Helper()
			if err != nil {
				rt.Fatal(err)
			}
		}
		ahead := func() int64 { return rapid.Int64Range(0, 2*m.perFile+3).Draw(rt, "ahead") }
		inLog := func() int64 { return rapid.Int64Range(0, m.logEnd+recordBytes).Draw(rt, "physical") }
		rt.Repeat(map[string]func(*rapid.T){
			"put": func(rt *rapid.T) {
				for range rapid.IntRange(1, 5).Draw(rt, "times") {
					u := m.nextEntry(rt)
					must(q.Put(m.max, u))
					m.put(u)
				}
			},
			"put again": func(rt *rapid.T) {
				for _, n := range sortedKeys(m.entries) {
					must(q.Put(n, m.entries[n]))
				}
			},
			"put elsewhere": func(rt *rapid.T) {
				n := rapid.Int64Range(max(0, m.max-8), m.max+8).Draw(rt, "at")
				u := m.nextEntry(rt)
				if n < q.Min() {
					must(q.writeBuffer()) // the pre-fill entries of a new queue exist only in its file
				}
				err := q.Put(n, u)
				var conflict *ConflictError
				var gap *GapError
				switch {
				case n == m.max:
					must(err)
					m.put(u)
				case n < m.first:
					must(err)
				case n < m.max:
					if !errors.As(err, &conflict) || conflict.Want != u {
						rt.Fatalf("put over another entry at %d: %v", n, err)
					}
				case m.physical == 0:
					must(err)
					m.reset(n)
					m.put(u)
				default:
					if !errors.As(err, &gap) || gap.Max != m.max {
						rt.Fatalf("put at %d, Max is %d: %v", n, m.max, err)
					}
				}
			},
			"skip": func(rt *rapid.T) {
				n := m.max + ahead()
				err := q.SkipTo(n)
				if n-m.max > m.perFile {
					if !errors.Is(err, errInvalid) {
						rt.Fatalf("skip %d: %v", n-m.max, err)
					}
					return
				}
				must(err)
				if m.min == m.max {
					m.min = n
				}
				m.max = n
			},
			"reset": func(rt *rapid.T) {
				n := m.max + ahead()
				must(q.Reset(n))
				m.reset(n)
			},
			"truncate": func(rt *rapid.T) {
				physical := inLog()
				must(q.TruncateToLogEnd(physical))
				if m.physical <= physical {
					return
				}
				keep, n := m.max, m.last(m.max)
				for ; n >= 0 && m.entries[n].End() > physical; n = m.last(keep) {
					keep = n
				}
				if n >= 0 {
					keep = n + 1
				}
				m.truncate(keep)
				m.logEnd = physical
			},
			"expire": func(rt *rapid.T) {
				physical := inLog()
				must(q.writeBuffer()) // the model does not save the ends of queues
				deleted, err := q.DeleteBefore(physical)
				must(err)
				m.logStart = physical
				to := m.min
				for to < m.max {
					if u, ok := m.entries[to]; ok && u.PhysicalOffset >= physical {
						break
					}
					to++
				}
				m.raise(to)
				m.first += int64(deleted) * m.perFile
				if m.first > m.min || m.first+m.perFile < m.min && m.first+m.perFile < m.max {
					rt.Fatalf("%d files deleted: the first starts at %d, min is %d of %d",
						deleted, m.first, m.min, m.max)
				}
				for n := range m.entries {
					if n < m.first {
						delete(m.entries, n)
					}
				}
			},
			"sync": func(rt *rapid.T) {
				_, err := q.Sync(rapid.IntRange(0, 2).Draw(rt, "pages"))
				must(err)
			},
			"write the buffer": func(*rapid.T) { must(q.writeBuffer()) },
			"map or unmap": func(*rapid.T) {
				if q.buffered.Load() {
					q.becomeMapped()
				} else if q.mayBuffer {
					_, err := q.Sync(0)
					must(errors.Join(err, q.becomeBuffered()))
				}
			},
			"restart": func(rt *rapid.T) {
				must(q.writeBuffer())
				o.CleanShutdown = rapid.Bool().Draw(rt, "clean")
				q.Close()
				q, err = Open(q.Dir(), o)
				must(err)
				// Min is not saved, so expired entries reappear after a restart.
				m.min = m.first
				m.raise(m.first)
				m.recompute()
			},
			"": func(rt *rapid.T) { m.compare(rt, q) },
		})
	})
}

func sortedKeys(entries map[int64]Entry) []int64 {
	var keys []int64
	for n := range entries {
		keys = append(keys, n)
	}
	slices.Sort(keys)
	return keys
}
