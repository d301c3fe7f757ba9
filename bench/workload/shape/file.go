package shape

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mitchellh/go-wordwrap"

	"commitlab/bench/internal/human"
	"commitlab/bench/workload"
)

// These constants limit the workload that is generated from a store's traffic, so that the workload
// can run on an ordinary machine. maxLog is the commit log size of the built-in workload
// "soak".
const (
	minLog, maxLog = 320 << 20, 2 << 30
	minFile        = 8 << 20 // holds the largest message
	maxQueues      = 1 << 18
	maxRunGroups   = 32
	maxTags        = 64
	maxBatch       = 1024
	catchUpRate    = 100e6 // bytes per second, of all lagging groups together
	// minDelayed keeps a few retries, which most stores have, from ruling out runs on the store
	// of RocketMQ 5, which does not deliver delayed messages.
	minDelayed   = 0.01
	fewPuts      = 100 // per second; a step then has 10 puts above its p99
	stepDuration = 10 * time.Second
)

// laggingGroup is an example of a lagging consumer group. A comment in the workload file suggests
// adding this group if no lagging group was found in the store.
const laggingGroup = "{name: lagging, lag: oldest}"

// A writer builds the text of a workload file. It also builds the same workload as a struct, so
// that the finished workload can be validated.
type writer struct {
	*shape
	bytes.Buffer
	load workload.Spec
}

// section writes a YAML comment, preceded by a blank line unless it is at the start of the file.
func (w *writer) section(format string, args ...any) {
	if w.Len() > 0 {
		w.WriteByte('\n')
	}
	w.comment(format, args...)
}

func (w *writer) comment(format string, args ...any) {
	fmt.Fprintf(w, "# %s\n", strings.ReplaceAll(wordwrap.WrapString(fmt.Sprintf(format, args...), 98), "\n", "\n# "))
}

func (w *writer) field(name string, value any) { fmt.Fprintf(w, "%s: %v\n", name, value) }

// number formats a value with three significant digits and no exponent.
func number(f float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'g', 3, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

func percent(share float64) string { return number(100*share) + " %" }

// size formats a number of bytes for the workload file. Sizes of 100 MiB or more are rounded down
// to whole MiB, so the error is less than 1 %.
func size(n workload.Bytes) string {
	if n >= 100<<20 || n%(1<<20) == 0 {
		return fmt.Sprintf("%dMiB", n>>20)
	}
	return strconv.FormatInt(int64(n), 10)
}

func roughly(d time.Duration) time.Duration {
	if d < 10*time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}

// file returns the text of the workload file.
func (s *shape) file() ([]byte, error) {
	w := &writer{shape: s}
	w.section("The shape of a store's traffic, written by loadgen workload. This file holds no names, keys or payloads. Give it to loadgen run with --workload FILE.")
	w.comment("The commit log holds %s, written in %s. The values are from %d records in %s of it.",
		human.Size(s.log.end-s.log.first), roughly(s.rates.span), s.sample.records, human.Size(s.sample.covered))
	if s.cached {
		w.comment("Direct I/O was not available, so the samples were read through the page cache.")
	}
	w.writeMessages()
	w.writeRate()
	w.writeTopics()
	w.writeLog()
	w.writeGroups()
	w.writeTags()
	w.section("NOT MEASURED, because a store does not record them: lookups by key, the number of concurrent puts, and the flush mode. The run has no lookups and one producer, unless you set these (a whole broker ignores producers):")
	w.comment("lookups: 100\nproducers: 16\nsync: true")
	if _, err := w.load.Resolve(); err != nil {
		return nil, fmt.Errorf("the traffic of this store cannot be expressed as a workload: %w", err)
	}
	return w.Bytes(), nil
}

func (w *writer) writeMessages() {
	s, b := w.sample, &w.load
	var parts []string
	for _, class := range s.sizes {
		if class.count > 0 {
			parts = append(parts, fmt.Sprintf("%dx%d", (class.bytes+class.count/2)/class.count, class.count))
		}
	}
	if len(parts) == 1 {
		parts[0], _, _ = strings.Cut(parts[0], "x")
	}
	b.Size, _ = workload.ParseSizes(strings.Join(parts, ",")) // add has limited the sizes
	w.section("Stored bodies have %.0f bytes on average; similar sizes are merged into SIZExWEIGHT. With its topic and properties, a record has %d bytes in the store and about %.0f in the run.",
		b.Size.Mean(), s.bytes/s.records, b.RecordBytes())
	w.field("size", b.Size)

	batch, known := s.batch()
	b.Batch = min(batch, maxBatch)
	if known {
		w.section("The log does not mark batches. This is the usual number of adjacent records with the same queue, producer and timestamps.")
	} else {
		w.section("NOT MEASURED: the log does not mark batches, and with so few busy queues they look like single messages. Set this if your producers send batches.")
	}
	w.field("batch", b.Batch)

	delayed := float64(s.delayed) / float64(s.messages)
	if delayed > 0 && b.Batch > 1 {
		w.section("%s of the messages are delayed. A workload cannot combine that with batches, so the run sends them and their deliveries as ordinary messages.", percent(delayed))
		return
	}
	if delayed < minDelayed {
		w.section("%s of the messages are delayed, including timers and retries. Below %s, the run sends them and their deliveries as ordinary messages.", percent(delayed), percent(minDelayed))
		return
	}
	b.Delayed = delayed
	w.section("The share of delayed messages, including timers and retries. The run delays each by 1 s. The store of RocketMQ 5 cannot do that without its broker, so remove this line for --config rocketmq.")
	w.field("delayed", number(delayed))
}

func (w *writer) writeRate() {
	s, r := w.sample, w.rates
	perByte := float64(s.messages) / float64(s.bytes)
	if w.load.Delayed == 0 {
		perByte = float64(s.records) / float64(s.bytes)
	}
	rate := max(r.typical*perByte, 1)
	peak := number(max(r.peak*perByte, 1))
	w.section("Messages per second, from the growth of the log and the mean record size:")
	w.comment("  typical  %s (%s MB/s); half of the log was written at this rate or faster", number(r.typical*perByte), number(r.typical/1e6))
	w.comment("  peak     %s (%s MB/s), over %s; shorter bursts may be higher", number(r.peak*perByte), number(r.peak/1e6), roughly(r.resolution))
	w.comment("  mean     %s, including idle periods", number(r.mean*perByte))
	w.comment("This file runs the TYPICAL rate. If your broker is busy only at peak times, change it to %s. Puts that the broker rejected are not in the log, so the offered rate may have been higher.", peak)
	if puts := rate / float64(w.load.Batch); puts < fewPuts {
		w.comment("This is only %s puts per second, so a run has too few for a reliable p99. Use the peak rate, or the rate that you expect.", number(puts))
	}
	w.comment("To find the highest rate that a store sustains with this traffic, change it to max.")
	w.field("rate", number(rate))
	w.field("peak", peak)
	w.field("duration", stepDuration)
}

func (w *writer) writeTopics() {
	s, b := w.sample, &w.load
	queues := min(w.queues, maxQueues)
	b.Queues = max(min((w.queues+w.topics/2)/w.topics, queues), 1)
	b.Topics = (queues + b.Queues/2) / b.Queues
	b.Skew = s.skew(b.Topics, b.Batch)
	var topTopic, topQueue int64
	for _, t := range s.topics {
		topTopic = max(topTopic, t.messages)
		for _, n := range t.queues {
			topQueue = max(topQueue, n)
		}
	}
	top := zipf(b.Topics, b.Skew)[0]
	w.section("The store has %d topics in use, with %d queues in total. In the run, all topics have the same number of queues. The busiest topic gets %s of the messages (%s in the run), and the busiest queue %s (%s). Retry and system topics are not counted, but their %s of the messages are part of the rate.",
		w.topics, w.queues, percent(s.share(topTopic)), percent(top), percent(s.share(topQueue)), percent(top/float64(b.Queues)), percent(float64(s.system)/float64(s.messages)))
	w.field("topics", b.Topics)
	w.field("queues", b.Queues)
	w.field("skew", number(b.Skew))
}

func (w *writer) writeLog() {
	b, stored := &w.load, w.log.end-w.log.first
	b.Log = workload.Bytes(min(max(stored, minLog), maxLog)) >> 20 << 20
	b.File = min(max(workload.Bytes(w.log.fileBytes), minFile), b.Log/8) >> 20 << 20
	b.Memory = max(b.Log/2, workload.Bytes(64<<20+b.Topics*b.Queues*(16<<10)))
	w.section("The store has %s of log in files of %s. Each run must first write its own log, so the size is SCALED by a factor of %s. Rates and messages are not scaled, but a lag that exceeds this log becomes oldest. If the workload does not fit your machine, reduce these sizes.",
		human.Size(stored), human.Size(w.log.fileBytes), number(float64(b.Log)/float64(stored)))
	w.field("log", size(b.Log))
	w.field("file", size(b.File))
	w.comment("NOT MEASURED: the broker's memory. This limit assumes that the older half of the log is not in the page cache, unless the queues need more. If your groups lag by less than your page cache holds, remove it.")
	w.field("memory", size(b.Memory))
}

// A runGroup is a consumer group in the derived workload. It represents one or more of the consumer
// groups that were found in the store.
type runGroup struct {
	group
	merged int
}

// mergeGroups returns the consumer groups for the generated workload, with the lagging groups
// first. It builds them from the store's consumer groups by merging groups that read few messages.
//
// Merging is needed because every group in a workload reads at least the busiest topic, so a small
// group would read too many messages. A workload is also limited to maxRunGroups groups. The
// parameter busiest is the fraction of all messages that go to the busiest topic.
func (s *shape) mergeGroups(busiest float64) (merged []runGroup) {
	var total float64
	for _, g := range s.groups {
		total += g.share
	}
	least := 0.75 * busiest
	if len(s.groups) > maxRunGroups {
		least = max(least, min(total/(maxRunGroups-2), 0.5))
	}
	for _, lagging := range []bool{true, false} {
		var sum runGroup
		for _, g := range s.groups {
			if g.lag > 0 != lagging {
				continue
			}
			sum.lag = (sum.lag*sum.share + g.lag*g.share) / (sum.share + g.share)
			sum.share, sum.topics, sum.merged = sum.share+g.share, sum.topics+g.topics, sum.merged+1
			sum.expired, sum.unknown = g.expired && (sum.expired || sum.merged == 1), sum.unknown || g.unknown
			if sum.share >= least {
				merged, sum = append(merged, sum), runGroup{}
			}
		}
		if sum.merged > 0 {
			merged = append(merged, sum)
		}
	}
	return merged
}

func (w *writer) writeGroups() {
	b := &w.load
	if len(w.groups) == 0 {
		w.section("NOT MEASURED: the consumer groups. %sThe run assumes one group that reads all topics and keeps up. If your broker is busy when consumers catch up, add this group:\n  - %s",
			w.groupsNote+"No offset was found for a topic that is in use. ", laggingGroup)
		w.WriteString("groups:\n  - name: assumed\n")
		b.Groups = []workload.Group{{}}
		return
	}
	shares := zipf(b.Topics, b.Skew)
	groups := w.mergeGroups(shares[0])
	if len(groups) > maxRunGroups {
		w.groupsNote += fmt.Sprintf("A generated workload has at most %d consumer groups, so %d more groups were omitted. ", maxRunGroups, len(groups)-maxRunGroups)
		groups = groups[:maxRunGroups]
	}
	lagging := len(slices.DeleteFunc(slices.Clone(groups), func(g runGroup) bool { return g.lag == 0 }))
	w.section("%sThe consumer groups, as of the broker's last save of their offsets. Each gets as many of the busiest topics as match its share of the messages, and small groups are merged. A lag is the distance to the end of the log. Broadcast consumers and tag filters leave no trace in the store.", w.groupsNote)
	if lagging > 0 {
		w.comment("NOT MEASURED: how fast a lagging group reads, and whether it still runs. Together they are assumed to read %s MB/s. Delete any group that is no longer in use.", number(catchUpRate/1e6))
		w.field("catchUp", fmt.Sprintf("%dMB/s", int(catchUpRate/1e6)/lagging))
	} else {
		w.comment("No group lags at the moment. If your broker is busy when consumers catch up, add this group:\n  - %s", laggingGroup)
	}
	w.WriteString("groups:\n")
	for i, g := range groups {
		run, sum := workload.Group{Topics: 1}, shares[0]
		for ; run.Topics < b.Topics && sum+shares[run.Topics]/2 < g.share; run.Topics++ {
			sum += shares[run.Topics]
		}
		fields, state := "", "keeps up"
		if g.unknown {
			state = "assumed to keep up"
		}
		if g.lag > 0 {
			run.Lag.Bytes = workload.Bytes(math.Ceil(g.lag))
			lag := size(run.Lag.Bytes)
			if run.Lag.Bytes > b.Log/100*98 {
				run.Lag, lag = workload.Lag{Oldest: true}, "oldest"
			}
			fields = ", lag: " + lag
			state = fmt.Sprintf("lags by %s, which producers write in %s at their typical rate", human.Size(int64(g.lag)), roughly(time.Duration(g.lag/w.rates.typical*1e9)))
			if g.expired {
				state = "its next messages have expired, so it may be abandoned"
			}
		}
		if g.merged > 1 {
			state = fmt.Sprintf("%d groups merged, %s", g.merged, state)
		}
		fmt.Fprintf(w, "  # In the store, this group reads %d topic(s) and %s of the messages; %s\n  - {name: group-%d, topics: %d%s}\n", g.topics, percent(g.share), state, i+1, run.Topics, fields)
		b.Groups = append(b.Groups, run)
	}
}

func (w *writer) writeTags() {
	s, b := w.sample, &w.load
	b.Tags = min(len(s.tags), maxTags)
	n := float64(s.messages)
	w.section("%s of the messages have a tag, and %d different tags were seen. %s have a unique key, and a message has %s other keys on average. In the run, each message has exactly one key in the index.",
		percent(float64(s.tagged)/n), len(s.tags), percent(float64(s.unique)/n), number(float64(s.keys)/n))
	w.field("tags", b.Tags)
}
