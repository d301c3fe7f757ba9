package recovery

import (
	"log/slog"
	"sync"
	"time"
)

// A Progress is how far a phase of Open is.
type Progress struct {
	Phase      string // "scan" or "dispatch"
	Files      int    // done in this phase, of FilesTotal
	FilesTotal int
	Bytes      int64 // done in this phase, of BytesTotal
	BytesTotal int64
	Elapsed    time.Duration // of this phase
	Remaining  time.Duration // of this phase, if it goes on like this; 0 while unknown
}

// How often progress is reported, and logged.
const (
	reportInterval = 200 * time.Millisecond
	logInterval    = 5 * time.Second
)

// A Meter counts what a phase of Open has done, reports it and logs it. It is safe for
// concurrent use.
type Meter struct {
	report func(Progress) // may be nil; called with mu held
	logger *slog.Logger

	// All guarded by mu.
	mu               sync.Mutex
	now              Progress
	began            time.Time
	reported, logged time.Time
}

// NewMeter returns a meter that reports to a function, which may be nil.
func NewMeter(report func(Progress), logger *slog.Logger) *Meter {
	return &Meter{report: report, logger: logger}
}

// Begin starts a phase; files and bytes are how much it has to do.
func (m *Meter) Begin(phase string, files int, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := time.Now()
	m.now = Progress{Phase: phase, FilesTotal: files, BytesTotal: bytes}
	m.began, m.logged = at, at
	m.notify(at)
}

// Add counts bytes as done, and a file if file is true.
func (m *Meter) Add(bytes int64, file bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now.Bytes += bytes
	if file {
		m.now.Files++
	}
	at := time.Now()
	if at.Sub(m.logged) >= logInterval {
		m.logged = at
		m.estimate(at)
		m.logger.Info("recovering", "phase", m.now.Phase, "bytes", m.now.Bytes, "of", m.now.BytesTotal,
			"files", m.now.Files, "ofFiles", m.now.FilesTotal, "remaining", m.now.Remaining.Round(time.Second))
	}
	if at.Sub(m.reported) >= reportInterval {
		m.notify(at)
	}
}

// End ends a phase and returns what it did and how long it took.
func (m *Meter) End() (Progress, time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := time.Now()
	m.notify(at)
	return m.now, at.Sub(m.began)
}

// estimate sets the times of the progress; mu is held.
func (m *Meter) estimate(at time.Time) {
	m.now.Elapsed, m.now.Remaining = at.Sub(m.began), 0
	if m.now.Bytes > 0 {
		left := float64(m.now.BytesTotal-m.now.Bytes) / float64(m.now.Bytes)
		m.now.Remaining = time.Duration(max(left, 0) * float64(m.now.Elapsed))
	}
}

// notify reports the progress; mu is held.
func (m *Meter) notify(at time.Time) {
	m.reported = at
	if m.report == nil {
		return
	}
	m.estimate(at)
	m.report(m.now)
}
