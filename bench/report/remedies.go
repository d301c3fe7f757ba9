package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"commitlab/bench/explain"
	"commitlab/bench/host"
	"commitlab/bench/internal/human"
)

// remedies says in Markdown what to try against each cause. To copy them to the table in
// bench/REFERENCE.md, run go test ./bench/report -run Readme -update.
var remedies = map[explain.Cause]string{
	explain.FaultRead: "Add memory, or read less old data. In the Go store, set `coldRead=direct`.",
	explain.Writeback: "Use a faster disk.",
	explain.PageLock:  "Add memory. Check why the other threads stalled.",
	explain.Journal: "If the file system is ext4, try XFS. " +
		"In the Go store, prefault the log (`populate=window`).",
	explain.FileLock: "Check whether a snapshot or a backup froze the file system (`fsfreeze`), " +
		"or whether a file was created, synced or deleted at that time.",
	explain.DirtyThrottle: "Write less, or use a faster disk. A higher `vm.dirty_ratio` helps only with bursts.",
	explain.Reclaim: "Raise the memory limit, or lock less memory. " +
		"If there is no limit, raise `vm.watermark_scale_factor`.",
	explain.MmapLock:   "Use smaller files, and avoid `mlock`.",
	explain.Read:       "Add memory or IOPS.",
	explain.Write:      "Move other programs' writes to another disk, or use a faster disk.",
	explain.Sync:       "If requests wait for these syncs, write more data per sync, or use a disk with lower latency.",
	explain.Discard:    "Mount without `discard`, and run `fstrim` at a quiet time.",
	explain.NoCPU:      "Add CPUs, run fewer threads, or move other programs away.",
	explain.Quota:      "Raise or remove the CPU limit of the container or service.",
	explain.Hypervisor: "Use an instance with dedicated CPUs.",
	explain.Signal:     "Find the tool or script that sends it.",
	explain.FaultWork:  "Prefault the log (`populate=window` in the Go store). Use huge pages if the log grows fast.",
	explain.Freeing:    "Use smaller files.",
	explain.Running:    "Take a CPU profile.",
	explain.GC: "In a JVM, check the heap size and the GC log (`-Xlog:gc`). " +
		"In Go, raise `GOGC`. " +
		"A slow page fault can prolong a pause.",
	explain.GoScheduler: "Raise `GOMAXPROCS`. " +
		"A goroutine counts towards that limit even while it waits in a page fault.",
	explain.StoreLock:    "Find the lock in the stall profile. Send messages in batches.",
	explain.StoreBacklog: "Lower the rate. Check why dispatch stalled.",
	explain.StoreSpace:   "Use larger files or a faster disk.",
	explain.StoreReads:   "Add IOPS, or slow down consumers that read old messages.",
	explain.StorePause:   "No action is needed. A pause lasts less than 1 ms, but can add to another delay.",
	explain.Safepoint: "Find the late thread with `-XX:+SafepointTimeout -XX:SafepointTimeoutDelay=100`. " +
		"If it runs a long loop, try `-XX:+UseCountedLoopSafepoints`.",
	explain.SafepointFault: "Add memory or use a faster disk. Read old data with read calls in place of a mapping.",
	explain.VMOperation: "Find the operation with `-Xlog:safepoint`. " +
		"Check whether a monitoring tool takes thread dumps or heap dumps.",
	explain.JVMPause: "Find the reason with `-Xlog:safepoint`.",
	explain.Other:    "Read the whole stack in the stall profile.",
	explain.NotExplained: "If events were lost, try again with less load. " +
		"In a JVM, look for lock waits with a Java profiler.",
}

// remedyFor returns the remedy for a cause as plain text. It omits a sentence that advises a setting
// which all the traces have already.
func remedyFor(cause explain.Cause, traced ...Traced) string {
	sentences := slices.DeleteFunc(strings.SplitAfter(remedies[cause], ". "), func(sentence string) bool {
		setting := settingPattern.FindStringSubmatch(sentence)
		isMissing := func(t Traced) bool { return t.Run == nil || t.Run.Store.Settings[setting[1]] != setting[2] }
		return setting != nil && len(traced) > 0 && !slices.ContainsFunc(traced, isMissing)
	})
	return strings.ReplaceAll(strings.TrimSpace(strings.Join(sentences, "")), "`", "")
}

var settingPattern = regexp.MustCompile("`(\\w+)=(\\w+)`")

// readAheadRemedy says how to lower the read-ahead of a watched process's disk, if that is large and
// the cause is a read in a page fault. Otherwise it returns nothing.
func readAheadRemedy(e *explain.Explanation, cause explain.Cause) []string {
	v := e.Volume
	if v.ReadAheadKiB <= host.MaxReadAheadKiB || cause != explain.FaultRead && cause != explain.SafepointFault {
		return nil
	}
	// A file keeps the read-ahead that its disk had when it was opened.
	sentences := []string{
		fmt.Sprintf("Disk %s has a read-ahead of %s, so one fault can read that much. "+
			"Lower it with this command, and then restart the process:", v.Device, human.Size(v.ReadAheadKiB<<10)),
		"echo 128 > /sys/" + v.ReadAheadFile,
	}
	if e.JVM {
		sentences = append(sentences, "If you cannot change the disk, set dataReadAheadEnable=false in RocketMQ.")
	}
	return sentences
}
