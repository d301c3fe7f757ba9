package retention

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"commitlab/engine/internal/commitlog"
)

// A simulation is a store on a volume in virtual time. Its writer never stops, and its cleaner acts
// only on urgent decisions, so it gets no help from the regular passes.
type simulation struct {
	policy        Policy
	capacity      int64
	amplification float64 // disk bytes per log byte
	putRate       float64 // bytes per second
	freeRate      float64 // bytes per second, without pauses
	reaction      float64 // seconds that the cleaner takes to wake up

	start, appended, freedAt int64 // log offsets
	limit                    int64 // flushed and dispatched; lags by one decision
	unfreed                  int64 // bytes of deleted files
}

func drawSimulation(seed uint64) *simulation {
	random := rand.New(rand.NewPCG(seed, 0))
	draw := func(least, factor float64) float64 { return least * math.Pow(factor, random.Float64()) }
	m := &simulation{
		policy:        defaults,
		capacity:      int64(draw(16<<20, 1e4)),
		amplification: draw(1, 1.5),
		putRate:       draw(1e6, 1e4),
		freeRate:      draw(1e7, 1e4),
		reaction:      draw(1e-4, 1e4),
	}
	room := m.capacity / 100 * int64(m.policy.DiskWarningPercent)
	if random.IntN(2) == 0 {
		m.policy.MaxLogBytes = int64(draw(4<<20, 1e4))
		room = min(room, m.policy.MaxLogBytes)
	}
	m.policy.FileBytes = DefaultFileBytes(room, 4<<20)
	if random.IntN(2) == 0 {
		m.policy.FileBytes = room / int64(draw(MinLogFiles, 100))
	}
	if random.IntN(4) == 0 { // only expired files may be deleted
		m.policy.CleanFileForcibly, m.policy.FileReserved = false, 0
	}
	return m
}

func (m *simulation) state() State {
	now, file := four.Add(8*time.Hour), m.policy.FileBytes
	used := int64(float64(m.appended-m.start)*m.amplification) + m.unfreed
	percent := int((100*used + m.capacity - 1) / m.capacity)
	s := State{
		Now:              now,
		Disks:            []Disk{{UsedPercent: percent, UsedBytes: used, CapacityBytes: m.capacity}},
		DiskFull:         percent > m.policy.DiskWarningPercent,
		LogEnd:           m.appended,
		LogEndAtLastFree: m.freedAt,
		DeletableBelow:   m.limit,
		GrowthRate:       m.putRate,
		UnfreedFiles:     m.backlog(),
		FreeingSpace:     m.unfreed > 0,
	}
	for base := m.start; base <= m.appended && len(s.Files) < 2; base += file {
		s.Files = append(s.Files, commitlog.FileState{Base: base, End: base + file, FirstMs: now.UnixMilli()})
	}
	return s
}

// advance lets the writer and the reaper work until the cleaner makes its next decision.
func (m *simulation) advance(d Decision) {
	freeRate := min(max(d.MinFreeRate, m.freeRate/3), m.freeRate)
	seconds := float64(d.NextDecisionOffset-m.appended)/m.putRate + m.reaction
	if d.PutsWaitOffset == m.appended { // nothing changes until a file has been freed
		seconds += float64(m.policy.FileBytes) / freeRate
	}
	m.limit = m.appended
	m.appended = min(m.appended+int64(seconds*m.putRate), d.PutsWaitOffset)
	before := m.backlog()
	m.unfreed = max(m.unfreed-int64(seconds*freeRate), 0)
	if m.backlog() < before {
		m.freedAt = m.appended
	}
}

func (m *simulation) backlog() int {
	return int((m.unfreed + m.policy.FileBytes - 1) / m.policy.FileBytes)
}

// Volumes, limits, file sizes and rates each span at least four orders of magnitude.
func TestDecide_NeverRejectsAPutOrDeletesTooMuch(t *testing.T) {
	for seed := range uint64(500) {
		m := drawSimulation(seed)
		limit, file := m.policy.MaxLogBytes, m.policy.FileBytes
		total := 5 * min(m.capacity, m.policy.logSizeLimit())
		for decisions := 0; m.appended < total; decisions++ {
			s := m.state()
			d := m.policy.Decide(s)
			percent := s.Disks[0].UsedPercent
			switch {
			case d.RejectPuts || percent >= 100:
				t.Fatalf("seed %d: a put fails at %d %%: %+v", seed, percent, m)
			case limit > 0 && m.appended-m.start+m.unfreed > limit+2*file:
				t.Fatalf("seed %d: the log is far above its limit: %+v", seed, m)
			case decisions > 1e6:
				t.Fatalf("seed %d: puts wait forever: %+v", seed, m)
			case !d.Urgent || d.FileToDelete == nil:
				m.advance(d)
				continue
			}
			m.start = d.FileToDelete.End
			m.unfreed += file
			forLimit := percent <= m.policy.DiskCleanForciblyPercent
			if forLimit && (limit == 0 || m.appended-m.start < limit/4*3) {
				t.Fatalf("seed %d: too little is left: %+v", seed, m)
			}
		}
	}
}

func TestDecide_FreesFasterAsSpaceRunsShort(t *testing.T) {
	m := &simulation{policy: defaults, capacity: 100 * planFile, amplification: 1, putRate: planFile, unfreed: planFile}
	last := m.putRate
	for ; m.appended < 90*planFile; m.appended += planFile {
		rate := m.policy.Decide(m.state()).MinFreeRate
		if rate <= last {
			t.Fatalf("with %d bytes the rate is %g, after %g", m.appended, rate, last)
		}
		last = rate
	}
	if !math.IsInf(last, 1) {
		t.Errorf("without room the rate is %g, want no limit", last)
	}
}
