package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// recoverer times how long a store takes to open. An operation is one restart:
//
//	scan the log     as baseline_scan does, over the same files           scan.mib
//	leave it         put the directory into the state of the scenario
//	open             verify, settle, queues, index, dispatch              recover.open
//	close
//
// so that one run measures both in turn. Both are also given as the time per MiB of
// log: recover.mib is the whole time of opening divided by what was verified; the
// ratio of scan.mib to it is how near opening comes to just reading. A MiB in 250 µs
// is 4.2 GB/s.
//
// The log is in the page cache: Setup has just written it, and every scan reads it.
// After a start of the machine, opening waits for the disk in addition.
type recoverer struct {
	baselineScan
	leave      func(*recoverer) error
	checkpoint []byte // the file's contents when everything was put and the store still open

	mu      sync.Mutex
	account recoverAccount // guarded by mu
}

// recoverAccount is the last restart.
type recoverAccount struct {
	engine.Recovery
	LogBytes int64 `json:"logBytes"`
	// ScanBytesPerSecond and OpenBytesPerSecond are the log over the time of the
	// scan, and what was verified over the time of opening.
	ScanBytesPerSecond int64 `json:"scanBytesPerSecond"`
	OpenBytesPerSecond int64 `json:"openBytesPerSecond"`
	// ScanProcessorNs and OpenProcessorNs are the CPU time of the process in the two.
	// On a busy machine they compare better than elapsed time, but do not show what
	// is done in parallel.
	ScanProcessorNs int64 `json:"scanProcessorNs"`
	OpenProcessorNs int64 `json:"openProcessorNs"`
	// CachedBytes of the log were in the page cache after opening; -1 if unknown.
	CachedBytes int64 `json:"cachedBytes"`
}

func newRecoverer(spec Spec, leave func(*recoverer) error) measure.Instance {
	r := &recoverer{leave: leave}
	r.spec = spec
	r.beforeClose = func() (err error) {
		r.checkpoint, err = os.ReadFile(r.path("checkpoint"))
		return err
	}
	return r
}

// leftClosed leaves the store as Close did.
func leftClosed(*recoverer) error { return nil }

// leftKilled leaves the store as a killed process would: with its abort marker and
// an older checkpoint.
func leftKilled(r *recoverer) error {
	return errors.Join(
		os.WriteFile(r.path("abort"), nil, 0o644),
		os.WriteFile(r.path("checkpoint"), r.checkpoint, 0o644),
	)
}

// leftBare leaves a killed store with only its log, so that all of it is verified
// and queues and index are built again.
func leftBare(r *recoverer) error {
	return errors.Join(
		os.WriteFile(r.path("abort"), nil, 0o644),
		os.RemoveAll(r.path("checkpoint")),
		os.RemoveAll(r.path("consumequeue")),
		os.RemoveAll(r.path("index")),
	)
}

func (r *recoverer) path(name string) string { return filepath.Join(r.spec.Dir, name) }

// Op is one restart.
func (r *recoverer) Op(w *measure.Worker) error {
	used, start := processorNs(), w.Now()
	if err := r.scan.pass(); err != nil {
		return err
	}
	scan, scanUsed := w.Now()-start, processorNs()-used
	w.Observe(opScan, perMiB(scan, r.scan.end))
	if err := r.leave(r); err != nil {
		return err
	}
	used, start = processorNs(), w.Now()
	s, err := engine.Open(r.spec.Dir, r.spec.Options.Options)
	if err != nil {
		return err
	}
	open, openUsed := w.Now()-start, processorNs()-used
	recovery := s.Snapshot().Recovery
	w.Observe(opRecoverOpen, open)
	w.Observe(opRecoverMiB, perMiB(open, recovery.BytesScanned))
	w.Note(noteScanned, recovery.BytesScanned)
	account := recoverAccount{
		Recovery: recovery, LogBytes: r.scan.end, CachedBytes: -1,
		ScanBytesPerSecond: perSecond(r.scan.end, scan), OpenBytesPerSecond: perSecond(recovery.BytesScanned, open),
		ScanProcessorNs: scanUsed, OpenProcessorNs: openUsed,
	}
	if cache, err := s.LogCache(); err == nil {
		account.CachedBytes = cache.CachedPages * int64(os.Getpagesize())
	}
	r.mu.Lock()
	r.account = account
	r.mu.Unlock()
	if recovery.EndOffset != r.scan.end {
		err = fmt.Errorf("%w: opened, the log ends at offset %d, want %d", errAnswer, recovery.EndOffset, r.scan.end)
	}
	return errors.Join(err, s.Close())
}

// noteScanned is the name under which a restart notes how much of the log was
// verified.
const noteScanned = "scannedBytes"

// perMiB is the time per MiB when n bytes took d.
func perMiB(d time.Duration, n int64) time.Duration {
	return time.Duration(float64(d) * (1 << 20) / float64(max(n, 1)))
}

func perSecond(n int64, d time.Duration) int64 {
	return int64(float64(n) / max(d, 1).Seconds())
}

// processorNs is the CPU time of the process so far, user and system; 0 if unknown.
func processorNs() int64 {
	var used syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &used) != nil {
		return 0
	}
	return used.Utime.Nano() + used.Stime.Nano()
}

// Counters returns the account of the last restart.
func (r *recoverer) Counters() any {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.account
}
