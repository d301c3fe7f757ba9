package workload

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// SyncProducers is the default number of producers for a workload with synchronous flush, in which
// each put waits until its messages are on disk.
const SyncProducers = 64

// A Spec describes the load on a store: what producers send, who reads it, and how much log
// and memory there is. It is the content of a workload file. A zero field selects its default.
type Spec struct {
	Name string `yaml:"name" json:"name"`
	// Notes says how this workload differs from the one that was requested, for example because it
	// was translated from another format. A file cannot set it.
	Notes []string `yaml:"-" json:"notes,omitempty"`

	// Topics and QueuesPerTopic are 1 by default.
	Topics         int `yaml:"topics" json:"topics" check:"positive"`
	QueuesPerTopic int `yaml:"queues" json:"queues" check:"positive"`
	// Skew is the exponent of a Zipf distribution over the topics: topic i, counted from 1, gets a
	// share proportional to i^-Skew. The queues of a topic get equal shares. Default: no skew.
	Skew float64 `yaml:"skew" json:"skew,omitempty"`
	// BodySizes is the distribution of body sizes, each at least MinBodyBytes. Default: 1 KiB.
	BodySizes    Sizes `yaml:"size" json:"size"`
	Compressible Ratio `yaml:"compressible" json:"compressible,omitempty"`
	// Tags is the number of distinct tags, which are equally frequent. Default: no tags.
	Tags int `yaml:"tags" json:"tags,omitempty"`
	// BatchSize is the number of messages per put. They go to the same queue. Default: 1.
	BatchSize int `yaml:"batch" json:"batch" check:"positive"`
	// DelayedShare is the fraction of messages that are sent with the first delay level (1 s). They
	// have no end-to-end latency, but their delivery is verified. Batches cannot be delayed.
	DelayedShare float64 `yaml:"delayed" json:"delayed,omitempty"`

	// Rate lists the append rates of the steps, each of which lasts for Duration and uses
	// CatchUpRate. By default, a pilot run fits a ladder of rates to the machine.
	Rate     Rates    `yaml:"rate" json:"rate,omitempty"`
	Duration Duration `yaml:"duration" json:"duration" check:"positive"` // default: 1.5s
	// PeakRate is the peak rate of the real traffic in messages per second. It does not change the
	// load; the answer compares the highest rate with it.
	PeakRate float64 `yaml:"peak" json:"peak,omitempty" check:"rate"`
	// CatchUpRate is the number of body bytes per second that each lagging group tries to read.
	// With "max", they read as fast as they can. Default: 10MB/s. Only a Step can set it to 0.
	CatchUpRate Bytes `yaml:"catchUp" json:"catchUp,omitempty" check:"rate,positive"`
	// Steps lists the steps one by one. Rate then has at most one entry.
	Steps []Step `yaml:"steps" json:"steps,omitempty"`
	// ArrivalInterval is the interval at which puts reach the broker: all puts that are due within
	// one interval arrive together, at a random instant within it. Default: 1ms.
	ArrivalInterval Duration `yaml:"arrivals" json:"arrivals" check:"positive"`
	// Producers is the number of threads that put messages. Default: 1, or 64 if Sync is set. A
	// whole broker uses its own send threads instead.
	Producers int `yaml:"producers" json:"producers" check:"positive"`
	// Sync makes each put wait until its messages are on disk.
	Sync bool `yaml:"sync" json:"sync,omitempty"`

	Groups []Group `yaml:"groups" json:"groups"`
	// LookupRate is the offered number of lookups per second. Each asks for the unique key of a
	// message that is chosen uniformly from the retained log. Every message has a unique key.
	LookupRate float64 `yaml:"lookups" json:"lookups,omitempty" check:"rate"`

	// LogSize is the size of the commit log. It is written before the run, and retention then keeps
	// the log at this size. Default: four files.
	LogSize Bytes `yaml:"log" json:"log" check:"positive"`
	// FileSize is the size of a commit log file. Default: 256 MiB.
	FileSize Bytes `yaml:"file" json:"file" check:"positive"`
	// Memory limits the store's process and its page cache. A JVM's own memory is granted in
	// addition. Default: no limit.
	Memory Bytes `yaml:"memory" json:"memory,omitempty"`
}

// A Group is a consumer group. It reads each of its messages once and verifies the body.
type Group struct {
	Name string `yaml:"name" json:"name"` // default: group-1, group-2 and so on
	// Topics is the number of topics that the group subscribes to, starting with the first one.
	// Default: all.
	Topics int `yaml:"topics" json:"topics" check:"positive"`
	// Tags is the number of tags that the group's filter accepts, starting with the first one.
	// Default: no filter.
	Tags int `yaml:"tags" json:"tags,omitempty"`
	// Lag is the group's backlog. A group without one reads each message as soon as it is visible.
	// A group with one reads at the step's catch-up rate, and starts again when a third of its lag
	// is left, so that it keeps reading old messages.
	Lag Lag `yaml:"lag" json:"lag,omitzero"`
}

// Lag is the distance from the end of the commit log at which a consumer group starts. Its text
// form is "oldest", a size of log such as 256MiB, or the time in which that much log is written,
// such as 30s. At most one field is set.
type Lag struct {
	Oldest bool
	Bytes  Bytes
	Time   Duration
}

// IsZero reports whether there is no lag.
func (l Lag) IsZero() bool { return l == Lag{} }

// MarshalText formats the lag in the form that UnmarshalText accepts.
func (l Lag) MarshalText() ([]byte, error) {
	switch {
	case l.Oldest:
		return []byte("oldest"), nil
	case l.Time > 0:
		return l.Time.MarshalText()
	}
	return l.Bytes.MarshalText()
}

// UnmarshalText parses "oldest", a duration or a size. It tries them in that order, so 5m means
// five minutes.
func (l *Lag) UnmarshalText(text []byte) error {
	*l = Lag{}
	if string(text) == "oldest" {
		l.Oldest = true
		return nil
	}
	if err := l.Time.UnmarshalText(text); err == nil {
		return nil
	}
	if err := l.Bytes.UnmarshalText(text); err == nil {
		return nil
	}
	return fmt.Errorf("got %q, want oldest, a size such as 256MiB or a time such as 30s", text)
}

// MinBodyBytes is the size of the smallest body, which holds the data for verification.
const MinBodyBytes = 32

// MinMemoryBytes is the smallest memory limit under which a store can run.
const MinMemoryBytes = 64 << 20

const defaultCatchUpRate = 10_000_000

// Resolve returns s with its defaults filled in. The error lists every invalid field.
func (s Spec) Resolve() (Spec, error) {
	s.Topics = cmp.Or(s.Topics, 1)
	s.QueuesPerTopic = cmp.Or(s.QueuesPerTopic, 1)
	s.BatchSize = cmp.Or(s.BatchSize, 1)
	s.Producers = cmp.Or(s.Producers, s.defaultProducers())
	s.ArrivalInterval = cmp.Or(s.ArrivalInterval, Duration(time.Millisecond))
	s.Duration = cmp.Or(s.Duration, Duration(1500*time.Millisecond))
	s.FileSize = cmp.Or(s.FileSize, 256<<20)
	s.LogSize = cmp.Or(s.LogSize, 4*s.FileSize)
	s.Groups = slices.Clone(s.Groups) // leave the caller's groups unchanged
	for i := range s.Groups {
		g := &s.Groups[i]
		g.Name = cmp.Or(g.Name, "group-"+strconv.Itoa(i+1))
		g.Topics = cmp.Or(g.Topics, s.Topics)
	}
	if s.hasLaggingGroup() {
		s.CatchUpRate = cmp.Or(s.CatchUpRate, defaultCatchUpRate)
	}
	return s, s.check()
}

func (s Spec) defaultProducers() int {
	if s.Sync {
		return SyncProducers
	}
	return 1
}

// hasLaggingGroup reports whether any group has a lag.
func (s Spec) hasLaggingGroup() bool {
	return slices.ContainsFunc(s.Groups, func(g Group) bool { return !g.Lag.IsZero() })
}

// Summary describes s in one line, without its name and its steps. s must have been resolved.
func (s Spec) Summary() string {
	queues := s.Topics * s.QueuesPerTopic
	parts := []string{human.Size(int64(s.BodySizes.Mean())) + " messages", human.Count(queues, "queue")}
	if s.BodySizes.Min() < s.BodySizes.Max() {
		parts[0] += " on average"
	}
	addIf := func(applies bool, part string) {
		if applies {
			parts = append(parts, part)
		}
	}
	tailingGroups := 0
	for _, g := range s.Groups {
		if g.Lag.IsZero() {
			tailingGroups++
		}
	}
	laggingText := human.Count(len(s.Groups)-tailingGroups, "consumer group") + " catching up"
	switch {
	case len(s.Steps) > 0: // each step may have its own rate
	case s.CatchUpRate == result.MaxCatchUp:
		laggingText += " at full speed"
	default:
		laggingText += " at " + s.CatchUpRate.String() + "/s"
	}
	addIf(s.BatchSize > 1, "batches of "+strconv.Itoa(s.BatchSize))
	addIf(s.Sync, "synchronous flush")
	addIf(tailingGroups > 0, human.Count(tailingGroups, "consumer group")+" reading new messages")
	addIf(s.hasLaggingGroup(), laggingText)
	addIf(s.LookupRate > 0, formatNumber(s.LookupRate)+" lookups/s")
	parts = append(parts, human.Size(int64(s.LogSize))+" of log")
	addIf(s.Memory > 0, human.Size(int64(s.Memory))+" of memory")
	return strings.Join(parts, ", ")
}

// recordOverhead is the approximate number of bytes that a commit log record adds to a body: the
// fixed fields, the topic and the unique key.
const recordOverhead = 91 + 8 + 42

// RecordBytes returns the approximate mean size of a commit log record.
func (s Spec) RecordBytes() float64 { return s.BodySizes.Mean() + recordOverhead }

// LargestPutBytes returns the approximate size of the records of the largest put.
func (s Spec) LargestPutBytes() int64 {
	return int64(s.BatchSize) * int64(s.BodySizes.Max()+recordOverhead)
}

// DiskBytesPerMessage returns the approximate mean size of a record with its queue entry and index
// item.
func (s Spec) DiskBytesPerMessage() float64 { return s.RecordBytes() + queueAndIndexBytes }

// LaggingShares returns the share of all messages that each lagging group reads, from 0 to 1.
func (s Spec) LaggingShares() (shares []float64) {
	for _, g := range s.Groups {
		if g.Lag.IsZero() {
			continue
		}
		share := s.weightOfFirstTopics(g.Topics) / s.weightOfFirstTopics(s.Topics)
		if g.Tags > 0 { // 0 means no tag filter
			share *= float64(g.Tags) / float64(s.Tags)
		}
		shares = append(shares, share)
	}
	return shares
}

// weightOfFirstTopics returns the traffic of the first n topics together, relative to that of the
// first topic. The traffic has a Zipf distribution: with a Skew of 1, the sum is 1 + 1/2 + ... +
// 1/n.
func (s Spec) weightOfFirstTopics(n int) (sum float64) {
	for i := range n {
		sum += math.Pow(float64(i+1), -s.Skew)
	}
	return sum
}
