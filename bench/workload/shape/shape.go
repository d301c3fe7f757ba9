// Package shape inspects the store directory of a RocketMQ broker and generates a workload file
// that imitates the broker's traffic.
//
// The package reads evenly spaced samples of the commit log, the saved consumer offsets, and the
// queue entries at those offsets. It takes no lock, maps no file and bypasses the page cache, so
// the broker may keep running. The number of reads, their rate and the total time are limited,
// whatever the size of the store. The workload file contains only statistics. It includes no names,
// keys, addresses, paths or payloads from the store.
package shape

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"
)

// ErrNoTraffic means that the store holds too few messages to derive a workload.
var ErrNoTraffic = errors.New("cannot derive a workload")

// Derive inspects a store in four steps: it samples the log, finds the peak rate, counts the queues
// and measures consumer lag. Each step has one of these deadlines, counted from the start of
// Derive. When a step reaches its deadline, Derive continues with the data read so far.
const (
	sampleDeadline = 30 * time.Second
	peakDeadline   = 35 * time.Second
	queueDeadline  = 40 * time.Second
	lagDeadline    = 50 * time.Second
)

// A shape holds the measurements of a store's traffic. The workload file is generated from these
// measurements.
type shape struct {
	log       *commitLog
	queueDir  string
	sample    *sample
	byteRates rates

	topicCount, queueCount int // of applications, in total
	groups                 []group
	groupsNote             string // why groups are missing or uncertain

	usedPageCache bool
}

// Derive measures the traffic of the store in dir, whose commit log is in logDir. It returns the
// text of a workload file that imitates this traffic, with comments that explain the values. It
// returns [ErrNoTraffic] if the store holds too few messages. It also fails if a file cannot be
// read or ctx is canceled.
func Derive(ctx context.Context, dir, logDir string) ([]byte, error) {
	s, err := measure(ctx, dir, logDir, maxWindows)
	if err != nil {
		return nil, err
	}
	return s.workloadFile()
}

// measure collects the traffic statistics of the store in dir. It samples at most the given number
// of windows, which are short ranges of the commit log.
func measure(ctx context.Context, dir, logDir string, windows int) (*shape, error) {
	r := &reader{ctx: ctx, start: time.Now()}
	// Read the consumer offsets first, so that none of them points past the end of the log.
	consumerOffsets := readOffsets(r, dir)
	s := &shape{queueDir: filepath.Join(dir, "consumequeue"), groupsNote: consumerOffsets.note}
	var err error
	s.log, err = openLog(r, logDir)
	if err != nil {
		return nil, err
	}
	s.sample, err = s.log.sample(windows)
	if err != nil {
		return nil, err
	}
	timeline, err := s.log.refinePeaks(s.sample.logGrowth)
	if err != nil {
		return nil, err
	}
	s.byteRates = timeline.rates()
	if len(s.sample.topics) == 0 || s.byteRates.typical == 0 {
		return nil, fmt.Errorf("%w: the commit log in %s holds too few application messages to measure a message rate",
			ErrNoTraffic, logDir)
	}
	if err := s.countQueues(r); err != nil {
		return nil, err
	}
	if err := s.measureGroups(r, consumerOffsets, timeline); err != nil {
		return nil, err
	}
	s.usedPageCache = r.usedPageCache
	return s, nil
}
