package study

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// fitAdvice ends the error about a workload that is too large.
const fitAdvice = "to scale it down, add --fit with the longest time to measure, such as --fit 10s"

// These estimates of what a broker workload needs hold for RocketMQ's default file sizes.
const (
	fillBytesPerSecond = 512 << 20 // speed at which the log is written before a run
	entryBytes         = 40        // of one message in its queue and in the index
	entriesPerFile     = 300_000   // of a consume queue
	indexFileBytes     = 420 << 20
	queueDiskBytes     = 16 << 10 // directories and first block of a queue
	queueMemoryBytes   = 16 << 10 // open file, mapping and last page of a queue
	programMemoryBytes = 64 << 20
	programFiles       = 512 // descriptors or mappings of everything but the queues and the log
	poolFiles          = 5   // size of RocketMQ's transient pool
)

// FillTime estimates how long it takes to write the log of a workload before a run.
func FillTime(b workload.Broker) time.Duration {
	return time.Duration(min(float64(b.Log)/fillBytesPerSecond, workload.MaxDuration.Seconds()) * float64(time.Second))
}

// queuesOf returns the number of queues of a workload. The result cannot overflow.
func queuesOf(b workload.Broker) float64 { return float64(b.Topics) * float64(b.Queues) }

// spaceShortage describes the disk space and the memory that a resolved workload needs, if there is
// not enough. The parameter "pool" is the size of the transient pool in bytes.
func spaceShortage(b workload.Broker, pool int64, r Resources) (short []string) {
	size := func(bytes float64) string { return host.Size(int64(min(bytes, 1<<62))) }
	// In addition to the retained log, there are files that are allocated ahead or are being
	// deleted.
	disk := float64(b.Log)*(1+entryBytes/b.RecordBytes()) + 4*float64(b.File) + indexFileBytes + queuesOf(b)*queueDiskBytes
	if disk > float64(r.Disk/2) {
		short = append(short, fmt.Sprintf("%s of disk space, but may use only half of the %s that are free", size(disk), host.Size(r.Disk)))
	}
	memory := float64(pool) + max(float64(b.Memory), programMemoryBytes+queuesOf(b)*queueMemoryBytes)
	if r.Memory > 0 && memory > float64(r.Memory) {
		short = append(short, fmt.Sprintf("%s of memory, but only %s are available", size(memory), host.Size(r.Memory)))
	}
	if r.InMemory && b.Memory > 0 && b.Log+2*b.File+programMemoryBytes > b.Memory {
		short = append(short, "a directory on a disk (see --dir), because the files on a tmpfs would exceed its memory limit")
	}
	return short
}

// fileShortage describes the file descriptors and memory mappings that a resolved workload needs,
// if the limits are too low. maxMapped is engine.Options.MaxMappedQueues.
func fileShortage(b workload.Broker, maxMapped int, r Resources) (short []string) {
	open := min(queuesOf(b), float64(maxMapped)) + programFiles // a full file needs no descriptor
	if r.Files > 0 && open > float64(r.Files) {
		short = append(short, fmt.Sprintf("%.0f open files for its %.0f queues, but the limit is %d (ulimit -n)", open, queuesOf(b), r.Files))
	}
	mapped := open + float64(b.Log)/float64(b.File) + float64(b.Log)/b.RecordBytes()/entriesPerFile
	if r.Mappings > 0 && mapped > float64(r.Mappings) {
		short = append(short, fmt.Sprintf("%.0f memory mappings, but the limit is %d (vm.max_map_count)", mapped, r.Mappings))
	}
	return short
}

// These are the smallest log and memory sizes to which a workload is scaled down.
const (
	minScaledLog    = 64 << 20
	minScaledMemory = 128 << 20
)

// scaleDown shrinks a resolved workload until it fits the resources, and until neither its phases
// nor writing its log take longer than the given time. Rates and messages stay the same. Sizes and
// counts are halved, so that small changes of the free space do not change the result. A note in
// the result lists the changes. The result may still be too large.
func scaleDown(b workload.Broker, longest workload.Duration, r Resources) workload.Broker {
	from := b
	b.Groups = slices.Clone(b.Groups)
	if b.Duration() > time.Duration(longest) {
		b = withDuration(b, longest)
	}
	for b.Log >= 2*minScaledLog && (FillTime(b) > time.Duration(longest) || len(spaceShortage(b, poolFiles*int64(b.File), r)) > 0) {
		b.Log /= 2
		if b.Log < 4*b.File {
			b.File = min(b.File, max(b.File/2, minScaledLog/4))
		}
		b.Memory = min(b.Memory, max(b.Memory/2, minScaledMemory))
		for i := range b.Groups {
			lag := &b.Groups[i].Lag
			lag.Bytes, lag.Time = lag.Bytes-lag.Bytes/2, lag.Time-lag.Time/2
		}
	}
	// All configurations of a study get the same workload, and some of them map every queue.
	for queuesOf(b) > 1 && len(fileShortage(b, engine.AllQueues, r)) > 0 {
		if b.Queues > b.Topics {
			b.Queues /= 2
			continue
		}
		b.Topics /= 2
		for i := range b.Groups {
			b.Groups[i].Topics = max(b.Groups[i].Topics/2, 1)
		}
	}

	var changes []string
	change := func(what string, from, to float64, format func(float64) string) {
		if to < from {
			changes = append(changes, fmt.Sprintf("%s from %s to %s (1/%.10g)", what, format(from), format(to), math.Round(10*from/to)/10))
		}
	}
	size := func(n float64) string { return host.Size(int64(n)) }
	change("time", float64(from.Duration()), float64(b.Duration()), func(n float64) string { return time.Duration(n).String() })
	change("log and backlog", float64(from.Log), float64(b.Log), size)
	change("file", float64(from.File), float64(b.File), size)
	change("memory", float64(from.Memory), float64(b.Memory), size)
	change("queues", queuesOf(from), queuesOf(b), func(n float64) string { return fmt.Sprintf("%.0f", n) })
	if len(changes) > 0 {
		b.Notes = append(slices.Clip(b.Notes), "scaled down: "+strings.Join(changes, ", "))
	}
	return b
}
