package workload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/internal/human"
)

// Limits of a workload.
const (
	maxQueues    = 1 << 20 // of all topics together
	maxTags      = 10_000
	maxBatch     = 1024
	maxProducers = 4096
	maxGroups    = 64
	maxRate      = 1e8
)

// problems collects the invalid fields of a workload.
type problems []error

func (p *problems) add(format string, args ...any) { *p = append(*p, fmt.Errorf(format, args...)) }

// checkRange adds a problem if got is NaN or outside the range [least, most].
func (p *problems) checkRange(name string, got, least, most float64) {
	if !(got >= least && got <= most) { // negated, because every comparison with NaN is false
		p.add("%s: got %s, want %s to %s", name, formatNumber(got), formatNumber(least), formatNumber(most))
	}
}

// check returns an error for every invalid field of a workload whose defaults are filled in.
func (s Spec) check() error {
	var p problems
	p.checkRange("topics", float64(s.Topics), 1, maxQueues)
	topics := min(max(s.Topics, 1), maxQueues) // a valid divisor even if s.Topics is invalid
	p.checkRange("queues", float64(s.QueuesPerTopic), 1, float64(maxQueues/topics))
	p.checkRange("skew", s.Skew, 0, 10)
	p.checkRange("size of the smallest body", float64(s.BodySizes.Min()), MinBodyBytes, maxBodyBytes)
	p.checkRange("tags", float64(s.Tags), 0, maxTags)
	p.checkRange("batch", float64(s.BatchSize), 1, maxBatch)
	p.checkRange("delayed", s.DelayedShare, 0, 1)
	p.checkRange("producers", float64(s.Producers), 1, maxProducers)
	p.checkRange("lookups", s.LookupRate, 0, maxRate)
	if putBytes := s.LargestPutBytes(); putBytes > maxBodyBytes {
		p.add("batch: a put can have %v, want at most %v; lower batch or size", Bytes(putBytes), Bytes(maxBodyBytes))
	}
	if s.DelayedShare > 0 && s.BatchSize > 1 {
		p.add("delayed: a batch cannot contain delayed messages; set batch to 1")
	}
	if s.LogSize/2 < s.FileSize {
		p.add("log: got %v, want at least two files of %v; raise log, or set a smaller file", s.LogSize, s.FileSize)
	}
	if s.Memory > 0 && s.Memory < MinMemoryBytes { // 0 means no limit
		p.add("memory: got %v, want at least %v", s.Memory, Bytes(MinMemoryBytes))
	}
	s.checkSteps(&p)
	s.checkGroups(&p)
	return errors.Join(p...)
}

// checkSteps adds the problems of the append rates and the catch-up rates to p.
func (s Spec) checkSteps(p *problems) {
	if len(s.Steps) > 0 && len(s.Rate) > 1 {
		p.add("rate: got the ladder %v and a list of steps, want only one of them", s.Rate)
	}
	catchesUp := func(step Step) bool { return step.CatchUpRate != nil && *step.CatchUpRate > 0 }
	hasCatchUp := s.CatchUpRate > 0 || slices.ContainsFunc(s.Steps, catchesUp)
	if hasCatchUp && !s.hasLaggingGroup() {
		p.add("catchUp: no group has a lag, so there is nothing to catch up on")
	}
	mustRise := len(s.Steps) == 0 // the loads then come from the list s.Rate
	loads := s.StepLoads(nil)     // empty if the rates are left to a pilot run
	for i, load := range loads {
		switch {
		case load.Offered == 0:
			p.add("steps[%d]: neither the step nor the workload has a rate", i)
		case mustRise && i > 0 && load.Offered <= loads[i-1].Offered:
			p.add("rate: got %v after %v, want rising rates; use steps for any other order", s.Rate[i], s.Rate[i-1])
		default:
			p.checkRange("rate in messages per second", load.Offered, 0, maxRate)
		}
	}
}

// checkGroups adds the problems of the consumer groups to p. A lag that is given as a time is
// converted to bytes at the rate of the first step.
func (s Spec) checkGroups(p *problems) {
	p.checkRange("number of groups", float64(len(s.Groups)), 0, maxGroups)
	for i, g := range s.Groups {
		prefix := fmt.Sprintf("groups[%d]: ", i)
		p.checkRange(prefix+"topics", float64(g.Topics), 1, float64(s.Topics))
		p.checkRange(prefix+"tags", float64(g.Tags), 0, float64(s.Tags))
		lagBytes := float64(g.Lag.Bytes)
		if loads := s.StepLoads(nil); len(loads) > 0 { // otherwise only a pilot run will find the rate
			lagMessages := time.Duration(g.Lag.Time).Seconds() * loads[0].Offered
			lagBytes += lagMessages * s.RecordBytes()
		}
		if lagBytes > float64(s.LogSize) {
			p.add("%slag: it is %s of log, but only %v are retained; raise log or use oldest",
				prefix, formatSize(lagBytes), s.LogSize)
		}
	}
}

// formatSize formats a number of bytes, which it caps so that the conversion cannot overflow.
func formatSize(bytes float64) string { return human.Size(int64(min(bytes, 1<<62))) }

// These estimates of what a store needs hold for RocketMQ's default file sizes.
const (
	queueAndIndexBytes = 40      // per message
	entriesPerFile     = 300_000 // of a consume queue
	indexFileBytes     = 420 << 20
	queueDiskBytes     = 16 << 10 // directories and first block of a queue
	queueMemoryBytes   = 16 << 10 // open file, mapping and last page of a queue
	overheadFiles      = 512      // descriptors or mappings of everything but the queues and the log
	// maxOpenQueues is the number of queues that a store is assumed to keep open at most. A store
	// that opens them all reports its own error if it cannot.
	maxOpenQueues = 256
)

// DiskBytes estimates the disk space that a store needs for s, which must have been resolved.
func (s Spec) DiskBytes() float64 {
	logAndEntryBytes := float64(s.LogSize) * s.DiskBytesPerMessage() / s.RecordBytes()
	extraFileBytes := 4 * float64(s.FileSize) // allocated ahead, or being deleted
	queueBytes := float64(s.Topics*s.QueuesPerTopic) * queueDiskBytes
	return logAndEntryBytes + extraFileBytes + indexFileBytes + queueBytes
}

// CheckFits returns an error if the machine that facts describes has too little disk space or
// memory for s, or allows too few open files or mappings. Unknown limits are ignored. s must have
// been resolved.
func (s Spec) CheckFits(facts host.Facts) error {
	var unmetNeeds []string
	require := func(amount float64, limit uint64, format string, args ...any) {
		if limit > 0 && amount > float64(limit) { // 0 means unknown
			unmetNeeds = append(unmetNeeds, fmt.Sprintf(format, args...))
		}
	}
	queues := float64(s.Topics * s.QueuesPerTopic)
	messages := float64(s.LogSize) / s.RecordBytes()
	diskBytes := s.DiskBytes()
	require(2*diskBytes, facts.Dir.AvailableBytes, "%s of disk space, but may use only half of the %s that are free",
		formatSize(diskBytes), human.Size(facts.Dir.AvailableBytes))
	memoryBytes := max(float64(s.Memory), MinMemoryBytes+queues*queueMemoryBytes)
	require(memoryBytes, facts.AvailableBytes, "%s of memory, but only %s are available",
		formatSize(memoryBytes), human.Size(facts.AvailableBytes))
	openFiles := min(queues, maxOpenQueues) + overheadFiles // a full file needs no descriptor
	require(openFiles, facts.MaxOpenFiles, "%.0f open files, but the limit is %d (ulimit -n)",
		openFiles, facts.MaxOpenFiles)
	logFiles := float64(s.LogSize) / float64(s.FileSize)
	fullQueueFiles := messages / entriesPerFile
	mappings := openFiles + logFiles + fullQueueFiles
	require(mappings, facts.MaxMapCount, "%.0f memory mappings, but the limit is %d (vm.max_map_count)",
		mappings, facts.MaxMapCount)
	if len(unmetNeeds) > 0 {
		return fmt.Errorf("the workload %q does not fit this machine: it needs %s",
			s.Name, strings.Join(unmetNeeds, "; and "))
	}
	return nil
}
