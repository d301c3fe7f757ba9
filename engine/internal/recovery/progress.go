package recovery

import (
	"log/slog"
	"sync"
	"time"
)

// A Progress reports how far one phase of opening a store has advanced.
type Progress struct {
	Phase      string // "scan" or "dispatch"
	Files      int    // files completed in this phase
	FilesTotal int
	Bytes      int64 // bytes completed in this phase
	BytesTotal int64
	Elapsed    time.Duration // time since the phase began
	Remaining  time.Duration // estimated time left in this phase; 0 if unknown
}

// The minimum intervals between progress callbacks and between progress log messages.
const (
	reportInterval = 200 * time.Millisecond
	logInterval    = 5 * time.Second
)

// A Meter tracks the progress of opening a store, reports it to a callback and logs it. It is safe
// for concurrent use.
type Meter struct {
	report func(Progress) // may be nil; called with mu held
	logger *slog.Logger

	// mu guards the following fields.
	mu               sync.Mutex
	now              Progress
	began            time.Time
	reported, logged time.Time
}

// NewMeter returns a Meter that passes progress to report, which may be nil.
func NewMeter(report func(Progress), logger *slog.Logger) *Meter {
	return &Meter{report: report, logger: logger}
}

// Begin starts a phase that will process the given numbers of files and bytes.
func (m *Meter) Begin(phase string, files int, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := time.Now()
	m.now = Progress{Phase: phase, FilesTotal: files, BytesTotal: bytes}
	m.began, m.logged = at, at
	m.notify(at)
}

// Add counts bytes as completed. If file is true, it also counts one file.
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

// End ends the current phase and returns its final progress and its duration.
func (m *Meter) End() (Progress, time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := time.Now()
	m.notify(at)
	return m.now, at.Sub(m.began)
}

// estimate updates the elapsed and remaining time. The caller must hold mu.
func (m *Meter) estimate(at time.Time) {
	m.now.Elapsed, m.now.Remaining = at.Sub(m.began), 0
	if m.now.Bytes > 0 {
		left := float64(m.now.BytesTotal-m.now.Bytes) / float64(m.now.Bytes)
		m.now.Remaining = time.Duration(max(left, 0) * float64(m.now.Elapsed))
	}
}

// notify passes the current progress to the callback. The caller must hold mu.
func (m *Meter) notify(at time.Time) {
	m.reported = at
	if m.report == nil {
		return
	}
	m.estimate(at)
	m.report(m.now)
}
