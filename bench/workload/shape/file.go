package shape

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/mitchellh/go-wordwrap"

	"commitlab/bench/internal/human"
	"commitlab/bench/workload"
)

// These constants limit the workload that is generated from a store's traffic, so that the workload
// can run on an ordinary machine. maxLogBytes is the commit log size of the built-in workload
// "soak".
const (
	minLogBytes, maxLogBytes = 320 << 20, 2 << 30
	minFileBytes             = 8 << 20 // holds the largest message
	maxQueues                = 1 << 18
	maxRunGroups             = 32
	maxTags                  = 64
	maxBatch                 = 1024
	totalCatchUpRate         = 100e6 // bytes per second, of all lagging groups together
	// minDelayedShare keeps a few retries, which most stores have, from ruling out runs on the
	// store of RocketMQ 5, which does not deliver delayed messages.
	minDelayedShare  = 0.01
	minPutsPerSecond = 100 // a step then has 10 puts above its p99
	stepDuration     = 10 * time.Second
)

// laggingGroupExample is suggested in the workload file if no group of the store lags.
const laggingGroupExample = "{name: lagging, lag: oldest}"

// A writer builds the text of a workload file. It also builds the same workload as a struct, so
// that the finished workload can be validated.
type writer struct {
	*shape
	bytes.Buffer
	spec workload.Spec
}

// section writes a YAML comment, preceded by a blank line unless it is at the start of the file.
func (w *writer) section(format string, args ...any) {
	if w.Len() > 0 {
		w.WriteByte('\n')
	}
	w.comment(format, args...)
}

func (w *writer) comment(format string, args ...any) {
	const columns = 98
	text := wordwrap.WrapString(fmt.Sprintf(format, args...), columns)
	fmt.Fprintf(w, "# %s\n", strings.ReplaceAll(text, "\n", "\n# "))
}

func (w *writer) field(name string, value any) { fmt.Fprintf(w, "%s: %v\n", name, value) }

// formatNumber formats a value with three significant digits and no exponent.
func formatNumber(f float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'g', 3, 64), 64) // FormatFloat's output always parses
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

func percent(share float64) string { return formatNumber(100*share) + " %" }

// formatSize formats a number of bytes for the workload file. Sizes of 100 MiB or more are rounded
// down to whole MiB, so the error is less than 1 %.
func formatSize(n workload.Bytes) string {
	if n >= 100<<20 || n%(1<<20) == 0 {
		return fmt.Sprintf("%dMiB", n>>20)
	}
	return strconv.FormatInt(int64(n), 10)
}

// roundDuration rounds d for display: to milliseconds if it is short, and otherwise to seconds.
func roundDuration(d time.Duration) time.Duration {
	if d < 10*time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}

// workloadFile returns the text of the workload file, or an error if that workload is invalid.
func (s *shape) workloadFile() ([]byte, error) {
	w := &writer{shape: s}
	w.section("The shape of a store's traffic, written by loadgen workload. This file holds no names, " +
		"keys or payloads. Give it to loadgen run with --workload FILE.")
	w.comment("The commit log holds %s, written in %s. The values are from %d records in %s of it.",
		human.Size(s.log.endOffset-s.log.startOffset), roundDuration(s.byteRates.span),
		s.sample.records, human.Size(s.sample.coveredBytes))
	if s.usedPageCache {
		w.comment("Direct I/O was not available, so the samples were read through the page cache.")
	}
	w.writeSizes()
	w.writeBatch()
	w.writeDelayed()
	w.writeRate()
	w.writeTopics()
	w.writeLog()
	w.writeGroups()
	w.writeTags()
	w.section("NOT MEASURED, because a store does not record them: lookups by key, the number of concurrent puts, " +
		"and the flush mode. The run has no lookups and one producer, " +
		"unless you set these (a whole broker ignores producers):")
	w.comment("lookups: 100\nproducers: 16\nsync: true")
	if _, err := w.spec.Resolve(); err != nil {
		return nil, fmt.Errorf("the traffic of this store cannot be expressed as a workload: %w", err)
	}
	return w.Bytes(), nil
}

// writeSizes writes the distribution of body sizes. The sample groups the sizes into one class per
// power of two. Each class becomes an item such as "700x30": 30 messages with a mean of 700 bytes.
func (w *writer) writeSizes() {
	sample := w.sample
	spec := &w.spec
	var parts []string
	for _, class := range sample.sizeClasses {
		if class.count > 0 {
			mean := divideRounded(class.bytes, class.count)
			parts = append(parts, fmt.Sprintf("%dx%d", mean, class.count))
		}
	}
	if len(parts) == 1 { // a single size needs no weight
		parts[0], _, _ = strings.Cut(parts[0], "x")
	}
	// This cannot fail, because the sample holds only sizes within the valid range.
	spec.BodySizes, _ = workload.ParseSizes(strings.Join(parts, ","))
	w.section("Stored bodies have %.0f bytes on average; similar sizes are merged into SIZExWEIGHT. "+
		"With its topic and properties, a record has %d bytes in the store and about %.0f in the run.",
		spec.BodySizes.Mean(), sample.recordBytes/sample.records, spec.RecordBytes())
	w.field("size", spec.BodySizes)
}

// writeBatch writes the number of messages per put, and says whether it could be measured.
func (w *writer) writeBatch() {
	batch, known := w.sample.estimateBatch()
	w.spec.BatchSize = min(batch, maxBatch)
	if known {
		w.section("The log does not mark batches. This is the usual number of adjacent records with the same queue, producer and timestamps.")
	} else {
		w.section("NOT MEASURED: the log does not mark batches, " +
			"and with so few busy queues they look like single messages. Set this if your producers send batches.")
	}
	w.field("batch", w.spec.BatchSize)
}

// writeDelayed writes the share of delayed messages. It writes only a comment if the workload has
// batches, or if the share is negligible.
func (w *writer) writeDelayed() {
	delayedShare := float64(w.sample.delayedMessages) / float64(w.sample.messages)
	if delayedShare > 0 && w.spec.BatchSize > 1 {
		w.section("%s of the messages are delayed. A workload cannot combine that with batches, "+
			"so the run sends them and their deliveries as ordinary messages.",
			percent(delayedShare))
		return
	}
	if delayedShare < minDelayedShare {
		w.section("%s of the messages are delayed, including timers and retries. Below %s, "+
			"the run sends them and their deliveries as ordinary messages.",
			percent(delayedShare), percent(minDelayedShare))
		return
	}
	w.spec.DelayedShare = delayedShare
	w.section("The share of delayed messages, including timers and retries. The run delays each by 1 s. " +
		"The store of RocketMQ 5 cannot do that without its broker, so remove this line for --config rocketmq.")
	w.field("delayed", formatNumber(delayedShare))
}

// writeRate converts the write rates of the log to messages per second, and writes them together
// with the duration of a step.
func (w *writer) writeRate() {
	sample := w.sample
	byteRates := w.byteRates
	messagesPerByte := float64(sample.messages) / float64(sample.recordBytes)
	if w.spec.DelayedShare == 0 {
		// A delayed message has two records in the log. A workload without delays must send one
		// message for each record to write as much.
		messagesPerByte = float64(sample.records) / float64(sample.recordBytes)
	}
	const minRate = 1 // message per second
	rate := max(byteRates.typical*messagesPerByte, minRate)
	peak := formatNumber(max(byteRates.peak*messagesPerByte, minRate))
	w.section("Messages per second, from the growth of the log and the mean record size:")
	w.comment("  typical  %s (%s MB/s); half of the log was written at this rate or faster",
		formatNumber(byteRates.typical*messagesPerByte), formatNumber(byteRates.typical/1e6))
	w.comment("  peak     %s (%s MB/s), over %s; shorter bursts may be higher",
		formatNumber(byteRates.peak*messagesPerByte), formatNumber(byteRates.peak/1e6),
		roundDuration(byteRates.peakResolution))
	w.comment("  mean     %s, including idle periods", formatNumber(byteRates.mean*messagesPerByte))
	w.comment("This file runs the TYPICAL rate. If your broker is busy only at peak times, change it to %s. "+
		"Puts that the broker rejected are not in the log, so the offered rate may have been higher.",
		peak)
	if puts := rate / float64(w.spec.BatchSize); puts < minPutsPerSecond {
		w.comment("This is only %s puts per second, so a run has too few for a reliable p99. Use the peak rate, or the rate that you expect.",
			formatNumber(puts))
	}
	w.comment("To find the highest rate that a store sustains with this traffic, change it to max.")
	w.field("rate", formatNumber(rate))
	w.field("peak", peak)
	w.field("duration", stepDuration)
}

// writeTopics writes the number of topics, the queues per topic and the skew. A comment compares
// the busiest topic and queue of the store with their counterparts in the run.
func (w *writer) writeTopics() {
	sample := w.sample
	spec := &w.spec
	// In a workload, all topics have the same number of queues. Use the store's mean, and choose
	// the number of topics that comes closest to the total.
	totalQueues := min(w.queueCount, maxQueues)
	queuesPerTopic := divideRounded(w.queueCount, w.topicCount)
	spec.QueuesPerTopic = max(min(queuesPerTopic, totalQueues), 1)
	spec.Topics = divideRounded(totalQueues, spec.QueuesPerTopic)
	spec.Skew = sample.estimateSkew(spec.Topics, spec.BatchSize)

	maxPerTopic, maxPerQueue := sample.maxMessages()
	busiestShareInRun := zipfShares(spec.Topics, spec.Skew)[0]
	w.section("The store has %d topics in use, with %d queues in total. In the run, "+
		"all topics have the same number of queues. The busiest topic gets %s of the messages (%s in the run), "+
		"and the busiest queue %s (%s). Retry and system topics are not counted, "+
		"but their %s of the messages are part of the rate.",
		w.topicCount, w.queueCount,
		percent(sample.share(maxPerTopic)), percent(busiestShareInRun),
		percent(sample.share(maxPerQueue)), percent(busiestShareInRun/float64(spec.QueuesPerTopic)),
		percent(float64(sample.systemMessages)/float64(sample.messages)))
	w.field("topics", spec.Topics)
	w.field("queues", spec.QueuesPerTopic)
	w.field("skew", formatNumber(spec.Skew))
}

// maxMessages returns the numbers of messages in the busiest topic and in the busiest queue.
func (s *sample) maxMessages() (perTopic, perQueue int64) {
	for _, t := range s.topics {
		perTopic = max(perTopic, t.messages)
		for _, n := range t.messagesByQueue {
			perQueue = max(perQueue, n)
		}
	}
	return perTopic, perQueue
}

// divideRounded returns a/b, rounded to the nearest integer. Neither may be negative.
func divideRounded[T int | int64](a, b T) T { return (a + b/2) / b }

func roundDownToMiB(n workload.Bytes) workload.Bytes { return n >> 20 << 20 }

// writeLog writes the log size, the file size and the memory limit, scaled to fit an ordinary
// machine.
func (w *writer) writeLog() {
	spec := &w.spec
	storedBytes := w.log.endOffset - w.log.startOffset
	spec.LogSize = roundDownToMiB(workload.Bytes(min(max(storedBytes, minLogBytes), maxLogBytes)))
	const minFilesInLog = 8
	maxFile := spec.LogSize / minFilesInLog
	fileBytes := max(workload.Bytes(w.log.fileBytes), minFileBytes)
	spec.FileSize = roundDownToMiB(min(fileBytes, maxFile))
	const memoryPerQueue = 16 << 10
	leastMemory := workload.MinMemoryBytes + spec.Topics*spec.QueuesPerTopic*memoryPerQueue
	spec.Memory = max(spec.LogSize/2, workload.Bytes(leastMemory))
	w.section("The store has %s of log in files of %s. Each run must first write its own log, "+
		"so the size is SCALED by a factor of %s. Rates and messages are not scaled, "+
		"but a lag that exceeds this log becomes oldest. If the workload does not fit your machine, "+
		"reduce these sizes.",
		human.Size(storedBytes), human.Size(w.log.fileBytes), formatNumber(float64(spec.LogSize)/float64(storedBytes)))
	w.field("log", formatSize(spec.LogSize))
	w.field("file", formatSize(spec.FileSize))
	w.comment("NOT MEASURED: the broker's memory. This limit assumes that the older half of the log is not in the " +
		"page cache, unless the queues need more. If your groups lag by less than your page cache holds, " +
		"remove it.")
	w.field("memory", formatSize(spec.Memory))
}

// A runGroup is a consumer group in the derived workload. It represents one or more of the consumer
// groups that were found in the store.
type runGroup struct {
	group
	mergedCount int // number of the store's groups that it represents
}

// merge adds one of the store's consumer groups to r, which may be empty. The lag becomes the
// mean of both lags, weighted by the share of the messages that each reads. r counts as expired if
// the next messages of all its groups have expired, and as unknown if any group's lag is unknown.
func (r *runGroup) merge(g group) {
	allExpiredSoFar := r.mergedCount == 0 || r.positionsExpired
	r.positionsExpired = allExpiredSoFar && g.positionsExpired
	r.lagUnknown = r.lagUnknown || g.lagUnknown
	r.lagBytes = (r.lagBytes*r.messageShare + g.lagBytes*g.messageShare) / (r.messageShare + g.messageShare)
	r.messageShare += g.messageShare
	r.topicCount += g.topicCount
	r.mergedCount++
}

// minGroupShare returns the share of all messages that a group of the workload should read at
// least. busiestShare is the share of the busiest topic. Every group of a workload reads that
// topic, so a much smaller group cannot be imitated.
func (s *shape) minGroupShare(busiestShare float64) float64 {
	minShare := 0.75 * busiestShare
	if len(s.groups) <= maxRunGroups {
		return minShare
	}
	// There are too many groups, so divide the total share evenly among the allowed number.
	var totalShare float64
	for _, g := range s.groups {
		totalShare += g.messageShare
	}
	const remainderGroups = 2 // merging may leave a small group that lags, and one that keeps up
	const maxEvenShare = 0.5
	evenShare := min(totalShare/(maxRunGroups-remainderGroups), maxEvenShare)
	return max(minShare, evenShare)
}

// mergeGroups returns the consumer groups for the generated workload, with the lagging groups
// first. It merges the store's groups until each result reads enough messages. busiestShare is the
// fraction of all messages that go to the busiest topic.
func (s *shape) mergeGroups(busiestShare float64) (merged []runGroup) {
	minShare := s.minGroupShare(busiestShare)
	// The first pass merges the lagging groups, and the second those that keep up.
	for _, wantLagging := range []bool{true, false} {
		var current runGroup
		for _, g := range s.groups {
			if lags := g.lagBytes > 0; lags != wantLagging {
				continue
			}
			current.merge(g)
			if current.messageShare >= minShare {
				merged = append(merged, current)
				current = runGroup{}
			}
		}
		if current.mergedCount > 0 { // the remainder, which is below minShare
			merged = append(merged, current)
		}
	}
	return merged
}

// writeGroups writes the consumer groups, and the catch-up rate if any group lags. If no group was
// found in the store, it writes one group that reads all topics.
func (w *writer) writeGroups() {
	spec := &w.spec
	if len(w.groups) == 0 {
		w.section("NOT MEASURED: the consumer groups. "+
			"%sThe run assumes one group that reads all topics and keeps up. "+
			"If your broker is busy when consumers catch up, add this group:\n  - %s",
			w.groupsNote+"No offset was found for a topic that is in use. ", laggingGroupExample)
		w.WriteString("groups:\n  - name: assumed\n")
		spec.Groups = []workload.Group{{}} // by default, a group reads all topics and has no lag
		return
	}
	topicShares := zipfShares(spec.Topics, spec.Skew)
	busiestTopicShare := topicShares[0]
	groups := w.mergeGroups(busiestTopicShare)
	if len(groups) > maxRunGroups {
		w.groupsNote += fmt.Sprintf("A generated workload has at most %d consumer groups, so %d more groups were omitted. ",
			maxRunGroups, len(groups)-maxRunGroups)
		groups = groups[:maxRunGroups]
	}
	laggingCount := 0
	for _, g := range groups {
		if g.lagBytes != 0 {
			laggingCount++
		}
	}
	w.section("%sThe consumer groups, as of the broker's last save of their offsets. Each gets as many of the "+
		"busiest topics as match its share of the messages, and small groups are merged. "+
		"A lag is the distance to the end of the log. "+
		"Broadcast consumers and tag filters leave no trace in the store.",
		w.groupsNote)
	if laggingCount > 0 {
		w.comment("NOT MEASURED: how fast a lagging group reads, and whether it still runs. "+
			"Together they are assumed to read %s MB/s. Delete any group that is no longer in use.",
			formatNumber(totalCatchUpRate/1e6))
		megabytesPerGroup := int(totalCatchUpRate/1e6) / laggingCount
		w.field("catchUp", fmt.Sprintf("%dMB/s", megabytesPerGroup))
	} else {
		w.comment("No group lags at the moment. If your broker is busy when consumers catch up, add this group:\n  - %s",
			laggingGroupExample)
	}
	w.WriteString("groups:\n")
	for i, g := range groups {
		w.writeGroup(i+1, g, topicCountForShare(g.messageShare, topicShares))
	}
}

// topicCountForShare returns how many of the busiest topics a group must read to come closest to
// the given share of all messages. The result is at least 1. For example, with topicShares of 0.5,
// 0.3 and 0.2, a share of 0.7 gives 2, because 0.8 is closer to it than 0.5.
func topicCountForShare(share float64, topicShares []float64) int {
	topics := 1
	sum := topicShares[0]
	// The next topic brings the sum closer to share if more than half of that topic fits.
	for topics < len(topicShares) && sum+topicShares[topics]/2 < share {
		sum += topicShares[topics]
		topics++
	}
	return topics
}

// writeGroup writes one item of the list of groups, and adds the group to w.spec. A lag of more
// than 98 % of the workload's log becomes "oldest".
func (w *writer) writeGroup(number int, g runGroup, topics int) {
	specGroup := workload.Group{Topics: topics}
	lagField := ""
	if g.lagBytes > 0 {
		specGroup.Lag.Bytes = workload.Bytes(math.Ceil(g.lagBytes))
		lagField = ", lag: " + formatSize(specGroup.Lag.Bytes)
		if specGroup.Lag.Bytes > w.spec.LogSize/100*98 {
			specGroup.Lag = workload.Lag{Oldest: true}
			lagField = ", lag: oldest"
		}
	}
	description := w.describeLag(g.group)
	if g.mergedCount > 1 {
		description = fmt.Sprintf("%d groups merged, %s", g.mergedCount, description)
	}
	fmt.Fprintf(w, "  # In the store, this group reads %d topic(s) and %s of the messages; %s\n",
		g.topicCount, percent(g.messageShare), description)
	fmt.Fprintf(w, "  - {name: group-%d, topics: %d%s}\n", number, topics, lagField)
	w.spec.Groups = append(w.spec.Groups, specGroup)
}

// describeLag says in words whether g lags, and by how much.
func (s *shape) describeLag(g group) string {
	switch {
	case g.lagBytes > 0 && g.positionsExpired:
		return "its next messages have expired, so it may be abandoned"
	case g.lagBytes > 0:
		lagTime := time.Duration(g.lagBytes / s.byteRates.typical * float64(time.Second))
		return fmt.Sprintf("lags by %s, which producers write in %s at their typical rate",
			human.Size(int64(g.lagBytes)), roundDuration(lagTime))
	case g.lagUnknown:
		return "assumed to keep up"
	}
	return "keeps up"
}

// writeTags writes the number of distinct tags, with a comment on the store's tags and keys.
func (w *writer) writeTags() {
	s := w.sample
	spec := &w.spec
	spec.Tags = min(len(s.tagHashes), maxTags)
	n := float64(s.messages)
	w.section("%s of the messages have a tag, and %d different tags were seen. %s have a unique key, "+
		"and a message has %s other keys on average. In the run, each message has exactly one key in the index.",
		percent(float64(s.withTag)/n), len(s.tagHashes),
		percent(float64(s.withUniqueKey)/n), formatNumber(float64(s.otherKeys)/n))
	w.field("tags", spec.Tags)
}
