package retention

import (
	"math"
	"math/rand/v2"
	"slices"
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

	others      int64         // bytes that other programs use
	linkedBelow int64         // deleting a file below this log offset frees nothing
	freeDelay   time.Duration // how late the file system reports freed space

	elapsed                  time.Duration
	start, appended, freedAt int64 // log offsets
	limit                    int64 // flushed and dispatched; lags by one decision
	unfreed                  int64 // bytes of deleted files
	lateFrees                []lateFree
	unreclaimed              Unreclaimed
}

// A lateFree is freed space that the file system reports as used until a later time.
type lateFree struct {
	bytes int64
	until time.Duration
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
		m.policy.DiskCleanForciblyPercent, m.policy.FileReserved = 0, time.Millisecond
	} else if m.policy.MaxLogBytes == 0 && random.IntN(2) == 0 {
		m.freeDelay = time.Duration(draw(1e6, 2000))
	}
	if spare := m.capacity/100*85 - 3*m.policy.FileBytes; spare > 0 && random.IntN(2) == 0 {
		m.others = random.Int64N(spare)
	}
	return m
}

func (m *simulation) state() State {
	now, file := four.Add(8*time.Hour+m.elapsed), m.policy.FileBytes
	used := m.others + int64(float64(m.appended-m.start)*m.amplification) + m.unfreed
	m.lateFrees = slices.DeleteFunc(m.lateFrees, func(f lateFree) bool { return f.until <= m.elapsed })
	for _, f := range m.lateFrees {
		used += f.bytes
	}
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
	fullFiles := (m.appended - m.start) / file
	s.Disks[0].DeletableBytes = int64(float64(fullFiles*file) * m.amplification)
	for base := m.start; base <= m.appended && len(s.Files) < 3; base += file {
		s.Files = append(s.Files, commitlog.FileState{Base: base, End: base + file, FirstMs: now.UnixMilli() - 1})
	}
	m.unreclaimed = m.unreclaimed.observe(s)
	s.Unreclaimed = m.unreclaimed
	return s
}

// delete deletes the oldest file, which was chosen in the state s.
func (m *simulation) delete(s State, file *Deletion) {
	if file.Base < m.linkedBelow {
		m.others += int64(float64(m.policy.FileBytes) * m.amplification)
	} else {
		m.unfreed += m.policy.FileBytes
	}
	m.start = file.End
	if file.Forced {
		m.unreclaimed = m.unreclaimed.add(s, m.policy.FileBytes)
	}
}

// advance lets the writer and the reaper work until the cleaner makes its next decision.
func (m *simulation) advance(d Decision) {
	freeRate := min(max(d.MinFreeRate, m.freeRate/3), m.freeRate)
	seconds := float64(d.NextDecisionOffset-m.appended)/m.putRate + m.reaction
	if d.PutsWaitOffset == m.appended { // nothing changes until a file has been freed
		seconds += max(float64(m.policy.FileBytes)/freeRate, 0.01)
	}
	m.limit = m.appended
	m.appended = min(m.appended+int64(seconds*m.putRate), d.PutsWaitOffset)
	before := m.backlog()
	if freed := min(int64(seconds*freeRate), m.unfreed); freed > 0 {
		m.unfreed -= freed
		m.lateFrees = append(m.lateFrees, lateFree{freed, m.elapsed + m.freeDelay})
	}
	m.elapsed += time.Duration(seconds * float64(time.Second))
	if m.backlog() < before {
		m.freedAt = m.appended
	}
}

func (m *simulation) backlog() int {
	return int((m.unfreed + m.policy.FileBytes - 1) / m.policy.FileBytes)
}

// Volumes, limits, file sizes and rates each span at least four orders of magnitude.
func TestDecide_NeverRejectsAPutOrDeletesTooMuch(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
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
			m.delete(s, d.FileToDelete)
			if d.FileToDelete.Forced && m.appended-m.start < file && !s.DiskFull {
				t.Fatalf("seed %d: the newest full file is deleted at %d %%: %+v", seed, percent, m)
			}
			forLimit := percent <= m.policy.DiskCleanForciblyPercent
			if forLimit && (limit == 0 || m.appended-m.start < limit/4*3) {
				t.Fatalf("seed %d: too little is left: %+v", seed, m)
			}
		}
	}
}

// run continues the simulation until the log reaches end, or a put is rejected.
func (m *simulation) run(t *testing.T, end int64) (rejected bool) {
	for decisions := 0; m.appended < end; decisions++ {
		s := m.state()
		switch d := m.policy.Decide(s); {
		case decisions > 1e6:
			t.Fatalf("puts wait forever: %+v", m)
		case d.RejectPuts:
			return true
		case d.Urgent && d.FileToDelete != nil:
			m.delete(s, d.FileToDelete)
		default:
			m.advance(d)
		}
	}
	return false
}

func TestDecide_KeepsTheLogIfDeletingDoesNotHelp(t *testing.T) {
	for seed := range uint64(500) {
		m := drawSimulation(seed)
		if m.policy.MaxLogBytes > 0 || m.policy.DiskCleanForciblyPercent == 0 {
			continue
		}
		var mayDelete int64
		if seed%2 == 0 { // other programs use between 85 and 90 %
			m.others = m.capacity / 10_000 * int64(8502+seed%490)
		} else { // the excess, rounded up to a file, and one more to make sure
			m.linkedBelow = math.MaxInt64
			mayDelete = m.capacity/100*6 + 2*m.policy.FileBytes
		}
		if rejected := m.run(t, m.capacity); !rejected || m.start > mayDelete {
			t.Fatalf("seed %d: rejected is %v, and at most %d bytes may be deleted: %+v", seed, rejected, mayDelete, m)
		}
		m.others, m.linkedBelow = 0, 0
		if m.run(t, 3*m.capacity) {
			t.Fatalf("seed %d: a put fails after the space was released: %+v", seed, m)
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

// The newest full file is kept until puts stop. By then it no longer covers the excess by itself.
func TestDecide_KeepsPutsGoingJustBelowTheThreshold(t *testing.T) {
	for others := int64(70); others < 85; others++ {
		m := &simulation{
			policy: defaults, capacity: 25 * planFile, others: others * planFile / 4,
			amplification: 1, putRate: planFile, freeRate: 100 * planFile, reaction: 0.01,
		}
		if m.run(t, 3*m.capacity) {
			t.Errorf("a put fails although others use only %d %%", others)
		}
	}
}

// Hard links keep the log files, but now and then a deleted index file frees a little space.
func TestDecide_StopsIfOnlyTheIndexIsFreed(t *testing.T) {
	m := &simulation{
		policy: defaults, capacity: 1000 * planFile, amplification: 1,
		appended: 880 * planFile, limit: 880 * planFile, linkedBelow: math.MaxInt64,
	}
	for s := m.state(); m.policy.Decide(s).FileToDelete != nil; s = m.state() {
		m.delete(s, m.policy.Decide(s).FileToDelete)
		if m.start%(10*planFile) == 0 {
			m.others -= planFile / 2
		}
	}
	if files := m.start / planFile; files > 40 {
		t.Errorf("%d files were deleted for an excess of 30", files)
	}
}
