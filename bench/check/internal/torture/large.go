package torture

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
)

const (
	// largeFileBytes is the size of the log files in large rounds. It exceeds the 64 MiB that a new
	// log allocates at first.
	largeFileBytes = 72 << 20
	// largeScale is the factor by which bodies are longer in large rounds. They average 60 KiB.
	largeScale = 32
	// maxLargeRoundAcks is the most puts before a crash is triggered. They reach into the second
	// log file.
	maxLargeRoundAcks = 1400
	// longPause is a pause after which the store no longer takes the writers to be fast. The
	// average rate decays within half a second, and the store looks at it at least once per second.
	longPause = 1500 * time.Millisecond
)

// The rounds with this option set are bulk loads: all appends are large and follow without a pause.
// The store then writes them with pwrite, and not through the mapping.
const (
	bulkSet          = "async-bulk"
	minBulkBodyBytes = 16 << 10
)

// isBulkRound reports whether the large round with the given number is a bulk load.
func isBulkRound(number int) bool { return largeSets[number%len(largeSets)].name == bulkSet }

// largeSets are the option sets of large rounds. Their number is coprime with that of the endings.
var largeSets = []optionSet{
	{"async-large", engine.Options{
		CommitLogFileBytes: largeFileBytes, Flush: engine.FlushAsync,
	}},
	{bulkSet, engine.Options{
		CommitLogFileBytes: largeFileBytes, Flush: engine.FlushAsync,
	}},
	{"async-large-cold", engine.Options{
		CommitLogFileBytes: largeFileBytes, Flush: engine.FlushAsync, ColdAfterBytes: 8 << 20,
	}},
	{"sync-large", engine.Options{
		CommitLogFileBytes: largeFileBytes, Flush: engine.FlushSync, SyncPath: engine.SyncPwrite,
	}},
}

// planLargeRound returns the plan for a round with large messages and log files (Options.Large).
// The first child process ends anywhere in the first log file or early in the second.
func planLargeRound(seed uint64, number int) Round {
	r := planWith(seed, number, largeSets, func(rng *rand.Rand, session int) int {
		if session == 0 {
			return 1 + rng.IntN(maxLargeRoundAcks)
		}
		return logUniform(rng, maxLargeRoundAcks/2)
	})
	r.Corruption = "" // none, because it needs more log files than a large round writes
	r.CheckOverrides.MaxBodyBytes = largeBodyLimit * largeScale
	for i := range r.Sessions {
		r.Sessions[i].Overrides.MaxBodyBytes = r.CheckOverrides.MaxBodyBytes
	}

	first := &r.Sessions[0]
	if isBulkRound(number) {
		// The store uses up its prefaulted pages before it changes to pwrite, so the crash comes late.
		first.AcksBeforeCrash = maxLargeRoundAcks - first.AcksBeforeCrash/4
		first.PauseUs, first.Shortage, first.Backup = 0, Shortage{}, ""
		first.CrashInOpen, first.CrashInClose = false, false
		first.Seed |= 1 // see killsInBatch
		return r
	}

	// With asynchronous flush, the writers sometimes take a long pause a few puts before
	// the crash. The store then crashes at a low write rate, within pages that it has prefaulted.
	mayPause := !first.CrashInOpen && strings.HasPrefix(r.OptionSet, "async")
	if mayPause && first.Seed%3 == 0 { // one such session in three
		const acksAfterPause = 2 * maxWriters
		first.LongPauseAtAcks = max(first.AcksBeforeCrash-acksAfterPause, 0) // 0 means no pause
	}
	return r
}

// discardStore replaces the store with an empty one.
func (r *run) discardStore() error {
	r.ledger = newLedger(r.Seed)
	return errors.Join(os.RemoveAll(r.dir.storePath()), os.Mkdir(r.dir.storePath(), 0o755))
}

// These conditions appear in the summary, with the number of sessions in which they occurred.
const (
	firstFileExtended = "allocation of the first log file extended"
	firstFileNoSpace  = "no space to allocate blocks of the first log file"
)

// A firstFile is a Disk that tracks how much of the first log file this process has allocated. The
// store cannot rely on what an earlier process did, because a power failure may have undone it.
type firstFile struct {
	enginetest.Disk
	*reporter

	mu             sync.Mutex
	allocatedBytes int64 // guarded by mu; bytes from the start of the file
}

func isFirstLogFile(f *os.File) bool {
	return strings.HasSuffix(f.Name(), filepath.Join("commitlog", fileName(0)))
}

// Fallocate implements enginetest.Disk. For the first log file, it also records the allocated size,
// and reports a failed or extended allocation for the summary.
func (d *firstFile) Fallocate(f *os.File, size int64) error {
	if !isFirstLogFile(f) {
		return d.Disk.Fallocate(f, size)
	}
	err := d.Disk.Fallocate(f, size)
	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil {
		d.reportCovered(firstFileNoSpace)
		return err
	}
	extendsEarlierAllocation := 0 < d.allocatedBytes && d.allocatedBytes < size
	d.reportCoveredIf(firstFileExtended, extendsEarlierAllocation)
	d.allocatedBytes = max(d.allocatedBytes, size)
	return nil
}

// PunchHole implements enginetest.Disk. In the first log file, only the bytes before the hole still
// count as allocated.
func (d *firstFile) PunchHole(f *os.File, off, n int64) error {
	if isFirstLogFile(f) {
		d.mu.Lock()
		d.allocatedBytes = min(d.allocatedBytes, off)
		d.mu.Unlock()
	}
	return d.Disk.PunchHole(f, off, n)
}

// checkAllocated reports a violation if a record was put where the first log file has no blocks.
func (d *firstFile) checkAllocated(r engine.PutResult) {
	d.mu.Lock()
	defer d.mu.Unlock()
	end := r.PhysicalOffset + int64(r.Size)
	inFirstFile := end <= largeFileBytes
	if inFirstFile && end > d.allocatedBytes {
		d.reportViolation("a record ends at log offset %d, but only %d bytes of its file are allocated",
			end, d.allocatedBytes)
	}
}
