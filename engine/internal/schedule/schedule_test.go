package schedule

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"
)

// shelf is a Store in memory.
type shelf struct {
	first     map[int]int64
	storedMs  int64
	units     map[int][]Entry // from offset 0 on
	delivered []int64         // physical offsets, in order
	saves     []map[int]int64
	fail      error
	syncs     int
}

func (s *shelf) Bounds(level int) (first, next int64) {
	return s.first[level], int64(len(s.units[level]))
}
func (s *shelf) End(level int) int64                         { return int64(len(s.units[level])) }
func (s *shelf) Entry(level int, offset int64) (Entry, bool) { return s.units[level][offset], true }
func (s *shelf) Deliver(level int, _ int64, u Entry) error {
	if s.fail != nil && level == 1 {
		return s.fail
	}
	s.delivered = append(s.delivered, u.PhysicalOffset)
	return nil
}
func (s *shelf) StoredMs(Entry) int64 { return s.storedMs }
func (s *shelf) Sync() error          { s.syncs++; return nil }
func (s *shelf) LogEnd() int64        { return int64(100 + len(s.delivered)) }
func (s *shelf) Save(offsets map[int]int64, _ int64) error {
	s.saves = append(s.saves, maps.Clone(offsets))
	return nil
}

var levels = []int{1, 2}

func at(ms int64) time.Time { return time.UnixMilli(ms) }

func step(t *testing.T, s *Service, now time.Time, want int) {
	t.Helper()
	if n, err := s.Step(now); err != nil || n != want {
		t.Fatalf("step at %d ms: %d delivered, %v; want %d", now.UnixMilli(), n, err, want)
	}
}

func TestMessagesAreDeliveredInOrderWhenDueAndOnce(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: {{10, 2000}, {11, 2000}, {12, 2500}}, 2: {{20, 6000}}}}
	s := New(shelf, levels, nil, nil)
	step(t, s, at(1999), 0)
	step(t, s, at(2000), 2)
	step(t, s, at(2400), 0)
	step(t, s, at(2500), 1)
	step(t, s, at(6000), 1)
	step(t, s, at(60000), 0)
	if want := []int64{10, 11, 12, 20}; !slices.Equal(shelf.delivered, want) {
		t.Fatalf("delivered %v, want %v", shelf.delivered, want)
	}
}

func TestProgressIsSavedAndGoesOnFromThere(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: {{10, 2000}, {11, 2000}}}}
	s := New(shelf, levels, nil, nil)
	step(t, s, at(2000), 2)
	if err := s.Finish(); err != nil {
		t.Fatal(err)
	}
	last := shelf.saves[len(shelf.saves)-1]
	if last[1] != 2 {
		t.Fatalf("saved %v, want level 1 at 2", last)
	}
	saves := len(shelf.saves)
	if err := s.Finish(); err != nil || len(shelf.saves) != saves {
		t.Fatalf("unchanged progress was saved again (%v)", err)
	}
	again := New(shelf, levels, last, nil)
	step(t, again, at(9000), 0)
}

func TestAFailedDeliveryIsTriedAgainAndHoldsUpNoOtherLevel(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: {{10, 2000}}, 2: {{20, 2000}}}, fail: errors.New("disk is full")}
	s := New(shelf, levels, nil, nil)
	if n, err := s.Step(at(2000)); n != 1 || !errors.Is(err, shelf.fail) {
		t.Fatalf("got %d, %v; want one of the other level and the failure", n, err)
	}
	shelf.fail = nil
	step(t, s, at(2100), 1)
}

func TestAClockSetBackDelaysNoLongerThanTheLevel(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: {{10, 1_000_000}}}, storedMs: 999_000}
	s := New(shelf, levels, nil, nil)
	step(t, s, at(998_000), 0) // by a second: it waits so much longer
	step(t, s, at(900_000), 1)
}

func TestOffsetsAreBroughtIntoTheQueue(t *testing.T) {
	shelf := &shelf{
		first: map[int]int64{1: 1},
		units: map[int][]Entry{1: {{10, 2000}, {11, 2000}}, 2: {{20, 2000}}},
	}
	s := New(shelf, levels, map[int]int64{1: 0, 2: 77}, nil) // removed by retention; log was cut
	step(t, s, at(3000), 1)
	if want := []int64{11}; !slices.Equal(shelf.delivered, want) {
		t.Fatalf("delivered %v, want %v", shelf.delivered, want)
	}
}

// Recovery trusts a progress only for the part of the log that it covers.
func TestOnlySavedProgressCoversTheLog(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: {{10, 2000}}}}
	s := New(shelf, levels, nil, nil)
	if c := s.Covered(); c != nil {
		t.Errorf("covers %+v before a step", *c)
	}
	for _, c := range []struct {
		ms   int64
		n    int
		want Covered
	}{
		{1000, 0, Covered{100, 0}},
		{2000, 1, Covered{100, 0}}, // delivered, not saved
		{12_000, 0, Covered{101, 1}},
	} {
		step(t, s, at(c.ms), c.n)
		if got := *s.Covered(); got != c.want {
			t.Errorf("at %d ms: covers %+v, want %+v", c.ms, got, c.want)
		}
	}
	shelf.units[1] = append(shelf.units[1], Entry{11, 13_000})
	step(t, s, at(13_000), 1)
	if err := s.Finish(); err != nil || *s.Covered() != (Covered{102, 2}) {
		t.Errorf("at the end: covers %+v, %v", *s.Covered(), err)
	}
}

// apache/rocketmq#3296: with a sync for each message a level delivered 600 a second.
func TestDeliveriesShareASync(t *testing.T) {
	shelf := &shelf{units: map[int][]Entry{1: make([]Entry, 200), 2: make([]Entry, 200)}}
	s := New(shelf, levels, nil, nil)
	step(t, s, at(1000), 400)
	step(t, s, at(1000), 0)
	if shelf.syncs != 1 {
		t.Errorf("%d syncs for 400 messages, want 1", shelf.syncs)
	}
}

// Goal: messages of a level that became shorter, twice, are delivered when each is due,
// and a service that goes on by the log leaves out those that were. Only while none is
// delivered ahead of another does the saved progress cover the log.
func TestMessagesDueEarlierOvertakeThoseAhead(t *testing.T) {
	units := []Entry{{10, 9000}, {11, 9100}, {12, 5000}, {13, 5100}, {14, 1000}, {15, 1100}, {16, 7000}}
	shelf := &shelf{units: map[int][]Entry{1: units}}
	s := New(shelf, levels, nil, nil)
	for _, c := range []struct {
		ms   int64
		want []int64 // delivered by then
	}{
		{999, nil}, {1000, []int64{14}}, {1100, []int64{14, 15}}, {5050, []int64{14, 15, 12}}, {6000, []int64{14, 15, 12, 13}}, {7000, []int64{14, 15, 12, 13, 16}},
		{9000, []int64{14, 15, 12, 13, 16, 10}}, {9999, []int64{14, 15, 12, 13, 16, 10, 11}},
	} {
		step(t, s, at(c.ms), len(c.want)-len(shelf.delivered))
		if !slices.Equal(shelf.delivered, c.want) {
			t.Errorf("at %d ms: delivered %v, want %v", c.ms, shelf.delivered, c.want)
		}
		step(t, s, at(c.ms), 0)
		if err := s.Finish(); err != nil {
			t.Fatal(err)
		}
		if n := len(c.want); (s.Covered() != nil) != (n == 0 || n == len(units)) {
			t.Errorf("at %d ms, %d delivered: covers %v", c.ms, n, s.Covered())
		}
		sorted := slices.Sorted(slices.Values(c.want))
		var saved map[int]int64
		if len(shelf.saves) > 0 {
			saved = shelf.saves[len(shelf.saves)-1]
		}
		s = New(shelf, levels, saved, map[int][]int64{1: sorted})
		var n, first int64
		for _, w := range s.Waiting(0, 16) {
			n, first = n+w.Messages, w.First.PhysicalOffset
		}
		if want := int64(len(units)-1) - int64(len(c.want)); n != want && c.ms < 7000 || first != 10 && c.ms < 9000 {
			t.Errorf("at %d ms: %d wait, the first at %d", c.ms, n, first)
		}
	}
}

// A place whose message the log has lost does not hide what waits in front of it or behind.
func TestLostMessagesHideNoneThatWait(t *testing.T) {
	lost := Entry{PhysicalOffset: -1}
	for name, units := range map[string][]Entry{
		"between": {{10, 1}, lost, lost, lost, {40, 2}}, "at the start": {lost, lost, {10, 1}, {40, 2}}, "at the end": {{10, 1}, {40, 2}, lost, lost, lost},
	} {
		s := New(&shelf{units: map[int][]Entry{1: units}}, levels, nil, nil)
		for _, c := range []struct{ from, to, first int64 }{{0, 100, 10}, {10, 11, 10}, {11, 100, 40}, {40, 41, 40}} {
			if w := s.Waiting(c.from, c.to); len(w) != 1 || w[0].First.PhysicalOffset != c.first {
				t.Errorf("%s: in [%d, %d) %+v wait, want the one at %d first", name, c.from, c.to, w, c.first)
			}
		}
		if w := s.Waiting(41, 100); len(w) != 0 {
			t.Errorf("%s: %+v wait behind the last", name, w)
		}
	}
}
