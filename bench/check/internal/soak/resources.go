package soak

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/engine/fsutil"
)

// A resource identifies a quantity that a soak run monitors, such as memory or disk space.
type resource int

const (
	memory resource = iota // in bytes; see parseSmaps
	descriptors
	mappings
	logDisk
	queueDisk
	indexDisk
	resourceCount
)

var resourceNames = [resourceCount]string{"memory", "descriptors", "mappings", "commit log", "queues", "index"}

// A sample holds an amount of each resource.
type sample [resourceCount]int64

// allowedGrowth holds the tolerances of the leak check. A leak is reported if a process's minimum
// use of memory, file descriptors or mappings grows by more than these amounts.
//
// Some growth is normal, because a process never releases the asynchronous I/O contexts that it
// creates, and these hold descriptors and mappings. The tolerances are still small enough that a run
// with the default options detects a leak of one descriptor or mapping per log file or queue file.
var allowedGrowth = sample{memory: 16 << 20, descriptors: 32, mappings: 48}

func (r resource) format(n int64) string {
	if r == descriptors || r == mappings {
		return strconv.FormatInt(n, 10)
	}
	return human.Size(n)
}

// sampleResources returns the current resource use of a process and its store. It tries every
// source and returns all their errors together. The sample is then incomplete.
func sampleResources(pid int, dir string) (usage sample, err error) {
	proc := filepath.Join("/proc", strconv.Itoa(pid))
	smaps, smapsErr := os.ReadFile(filepath.Join(proc, "smaps"))
	openFiles, openErr := os.ReadDir(filepath.Join(proc, "fd"))
	usage[descriptors] = int64(len(openFiles))
	usage[mappings], usage[memory], err = parseSmaps(string(smaps))
	errs := []error{smapsErr, openErr, err}
	for r, name := range map[resource]string{logDisk: "commitlog", queueDisk: "consumequeue", indexDisk: "index"} {
		usage[r], err = fsutil.Allocated(filepath.Join(dir, name))
		errs = append(errs, err)
	}
	return usage, errors.Join(errs...)
}

// parseSmaps parses the text of /proc/PID/smaps. It returns the number of shared mappings and the
// resident anonymous memory. A store maps all its files as shared. Private mappings are not
// counted: they include thread stacks, which Go creates during a stall and never frees.
//
// The memory excludes the engine's cache of old records, which has a fixed size but may take any
// time to fill. The cache is recognized by MADV_NOHUGEPAGE, which Go's heap does not have.
func parseSmaps(smaps string) (sharedCount, anonymousBytes int64, err error) {
	var anonymousKiB int64 // of the current mapping; used when its VmFlags line is reached
	for line := range strings.Lines(smaps) {
		key, value, _ := strings.Cut(line, ":")
		switch key {
		case "Anonymous":
			if _, err := fmt.Sscan(value, &anonymousKiB); err != nil {
				return 0, 0, fmt.Errorf("read the line %q of smaps: %w", line, err)
			}
		case "VmFlags": // the last line of a mapping
			flags := strings.Fields(value)
			isShared := slices.Contains(flags, "ms") // "may share"
			isCache := slices.Contains(flags, "nh")  // "no huge pages"
			if isShared {
				sharedCount++
			} else if !isCache {
				anonymousBytes += anonymousKiB << 10
			}
		}
	}
	return sharedCount, anonymousBytes, nil
}

// The quarters of a life that the leak check compares.
const (
	secondQuarter = 2
	lastQuarter   = 4
)

// minimumUse returns the minimum use of resource r during the given quarter (1 to 4) of a process's
// time under load. It returns 0 if that quarter has no samples, which can happen if the process
// ended early.
func (l life) minimumUse(r resource, quarter int) (least int64) {
	n := len(l.samples)
	begin, end := n*(quarter-1)/4, n*quarter/4
	for i, s := range l.samples[begin:end] {
		if i == 0 || s[r] < least {
			least = s[r]
		}
	}
	return least
}

// peakUse returns the maximum use of resource r over all samples of the given processes.
func peakUse(r resource, lives ...life) (most int64) {
	for _, l := range lives {
		for _, s := range l.samples {
			most = max(most, s[r])
		}
	}
	return most
}

// growth measures how much the use of resource r grew, in order to detect leaks. It divides the
// time that each process spent under load into quarters, and compares the minimum use in two
// quarters. Quarter 1 is ignored, because caches and buffers are still filling.
//
// It returns two values:
//   - within: the largest growth from quarter 2 to quarter 4 of the same process.
//   - across: the largest growth from quarter 4 of the first process to quarter 4 of a later one.
func growth(r resource, lives []life) (within, across int64) {
	for _, l := range lives {
		atEnd := l.minimumUse(r, lastQuarter)
		within = max(within, atEnd-l.minimumUse(r, secondQuarter))
		across = max(across, atEnd-lives[0].minimumUse(r, lastQuarter))
	}
	return within, across
}

// minLifeForLeakCheck returns how long a process must run under load before a leak of resource r
// can be distinguished from a temporary increase in its use.
//
// The leak check divides the running time into quarters and compares their minimum use, so a
// quarter must be longer than any temporary increase. There are two such increases:
//   - When a queue file or index file is full, the store opens the next file. The full file also
//     remains mapped until retention has deleted all its messages.
//   - Go's heap may grow until the first garbage collection, which the runtime forces after two
//     minutes.
func (o Options) minLifeForLeakCheck(r resource) time.Duration {
	load := o.Plan.Workload
	bytesPerSecond := o.Plan.Steps[0].Offered * load.RecordBytes()
	// A message expires after about a whole log and one more file have been written.
	logTurnoverSeconds := float64(load.LogSize+load.FileSize) / bytesPerSecond
	longestIncreaseSeconds := logTurnoverSeconds + o.Store.CleanInterval.Seconds()
	if r == memory {
		longestIncreaseSeconds = max(longestIncreaseSeconds, (2 * time.Minute).Seconds())
	}
	quarter := time.Duration(math.Ceil(longestIncreaseSeconds)) * time.Second
	return 4 * quarter
}

// maxDiskBytes returns upper limits on the disk space of the commit log, the queues and the index.
// If retention works, the limits hold however long the store runs.
//
// The commit log may exceed its retention size by three files: the current file, the preallocated
// next file, and a file that awaits deletion. The index and each queue may have two extra files: a
// partly expired file and a partly filled file.
func (o Options) maxDiskBytes() (bounds sample) {
	const (
		queueEntryBytes = 20
		indexSlotBytes  = 4
		indexItemBytes  = 20
		extraLogFiles   = 3
		extraFiles      = 2
	)
	load := o.Plan.Workload
	store := o.Store
	bounds[logDisk] = int64(load.LogSize + extraLogFiles*load.FileSize)
	messages := float64(bounds[logDisk]) / load.RecordBytes()

	queues := int64(load.Topics * load.QueuesPerTopic)
	bounds[queueDisk] = int64(messages)*queueEntryBytes + queues*extraFiles*store.ConsumeQueueFileBytes

	indexFiles := messages/float64(store.IndexItems) + extraFiles
	indexFileBytes := store.IndexSlots*indexSlotBytes + store.IndexItems*indexItemBytes
	bounds[indexDisk] = int64(indexFiles * float64(indexFileBytes))
	return bounds
}
