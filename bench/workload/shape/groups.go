package shape

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

const (
	maxOffsetsBytes = 32 << 20
	maxGroups       = 256  // whose lag is measured
	maxLagProbes    = 1024 // queue entries that are read, for all groups together
	maxGroupProbes  = 32
	entryBytes      = 20 // of a consume queue: log offset, record size and tags code
	// offsetReportInterval is how often a client reports its offsets to the broker. A group that
	// keeps up may appear to lag by this much.
	offsetReportInterval = 5 * time.Second
)

// offsets is the content of config/consumerOffset.json.
type offsets struct {
	Table   map[string]map[int32]int64 `json:"offsetTable"` // by "topic@group" and queue ID
	savedAt time.Time
	note    string
}

// unquotedKey matches the integer keys that RocketMQ writes without the quotes that JSON requires.
var unquotedKey = regexp.MustCompile(`([{,]\s*)(-?\d+)\s*:`)

// readOffsets reads the consumer offsets from config/consumerOffset.json. That file is briefly
// missing or incomplete while the broker rewrites it. If the file cannot be read, readOffsets uses
// the backup copy (.bak), as the broker does.
// If both fail, the result has no offsets, and its note gives the reason.
func readOffsets(r *reader, dir string) offsets {
	const unreadable = "cannot be read by this user"
	malformed := fmt.Sprintf("is malformed or larger than %d MiB", maxOffsetsBytes>>20)
	problem := "does not exist"
	file := filepath.Join(dir, "config", "consumerOffset.json")
	for _, path := range []string{file, file + ".bak"} {
		info, err := os.Stat(path)
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			problem = unreadable
			continue
		}
		if info.Size() > maxOffsetsBytes {
			problem = malformed
			continue
		}
		text, err := r.read(path, 0, info.Size())
		if err != nil {
			problem = unreadable
			continue
		}
		o := offsets{savedAt: info.ModTime()}
		text = unquotedKey.ReplaceAll(text, []byte(`$1"$2":`))
		if err := json.Unmarshal(text, &o); err != nil {
			problem = malformed
			continue
		}
		if strings.HasSuffix(path, ".bak") {
			o.note = "The offsets are from the backup of consumerOffset.json. "
		}
		return o
	}
	return offsets{note: "config/consumerOffset.json " + problem + ". "}
}

// A group describes one consumer group of the store. Only the topics that appear in the sample of
// the commit log are taken into account.
type group struct {
	topicCount   int
	messageShare float64 // of the applications' messages
	// lagBytes is the mean distance from the group's position in a queue to the end of the log, in
	// bytes of log. It is zero if the group keeps up.
	lagBytes         float64
	lagUnknown       bool // no queue entry could be read
	positionsExpired bool // all probed positions are before the start of the log

	positions []position
}

// A position identifies the next message that a consumer group will read from one consume queue.
type position struct {
	queueDir        string
	queueOffset     int64
	cumulativeShare float64 // share of the messages in this queue and the group's earlier ones
}

// findGroups builds s.groups from the saved consumer offsets. For each consumer group, it records
// the position in each queue, and the share of the sampled messages that the group reads. The group
// with the largest share comes first. Topics that are not in the sample are ignored.
func (s *shape) findGroups(saved offsets) {
	byName := map[string]*group{}
	for _, key := range slices.Sorted(maps.Keys(saved.Table)) {
		topic, groupName, _ := strings.Cut(key, "@")
		topicStats := s.sample.topics[topic]
		offsetByQueue := saved.Table[key]
		if topicStats == nil || len(offsetByQueue) == 0 {
			continue
		}
		g := byName[groupName]
		if g == nil {
			g = &group{}
			byName[groupName] = g
		}
		g.topicCount++
		// Assume that a topic's messages are spread evenly over its queues.
		sharePerQueue := s.sample.share(topicStats.messages) / float64(len(offsetByQueue))
		for _, id := range slices.Sorted(maps.Keys(offsetByQueue)) {
			g.messageShare += sharePerQueue
			g.positions = append(g.positions, position{
				queueDir:        filepath.Join(s.queueDir, filepath.Base(topic), strconv.Itoa(int(id))),
				queueOffset:     offsetByQueue[id],
				cumulativeShare: g.messageShare,
			})
		}
	}
	for _, groupName := range slices.Sorted(maps.Keys(byName)) {
		s.groups = append(s.groups, *byName[groupName])
	}
	slices.SortStableFunc(s.groups, func(a, b group) int { return cmp.Compare(b.messageShare, a.messageShare) })
}

// measureGroups finds the consumer groups and estimates the lag of each.
// Groups beyond the first maxGroups have an unknown lag. Caveats are added to s.groupsNote.
func (s *shape) measureGroups(r *reader, consumerOffsets offsets, growth timeline) error {
	s.findGroups(consumerOffsets)
	if len(s.groups) > maxGroups {
		s.groupsNote += fmt.Sprintf("Consumer lag was measured only for the %d groups that read the most messages; the store has %d groups. ",
			maxGroups, len(s.groups))
	}

	// Choose the log offset from which the lag is measured.
	logEnd := float64(s.log.endOffset)
	offsetsAge := time.UnixMilli(s.log.lastRecord.timeMs).Sub(consumerOffsets.savedAt)
	switch {
	case offsetsAge >= time.Minute && len(s.groups) > 0:
		// A broker saves the offsets every few seconds, so these are stale. Only warn.
		s.groupsNote += fmt.Sprintf("The consumer offset file is %s older than the newest message, "+
			"so consumer lag is probably overestimated. One possible cause is that the broker now saves the "+
			"offsets in RocksDB instead. ",
			roundDuration(offsetsAge))
	case offsetsAge > 0:
		// The log has grown since the offsets were saved. That is not lag, so use the earlier end.
		savedAtMs := growth[len(growth)-1].timeMs - offsetsAge.Milliseconds()
		logEnd = growth.offsetAt(savedAtMs)
	}
	for i := range s.groups {
		if i >= maxGroups {
			s.groups[i].lagUnknown = true
			continue
		}
		if err := s.measureLag(r, &s.groups[i], logEnd); err != nil {
			return err
		}
	}
	return nil
}

// queueIndexAt picks one of the group's queues, weighted by traffic, and returns its index in
// g.positions. share ranges from 0 to g.messageShare. For example, if two queues carry 0.1 and 0.3
// of the messages, a share up to 0.1 picks the first, and any larger share picks the second.
func (g *group) queueIndexAt(share float64) int {
	return sort.Search(len(g.positions)-1, func(i int) bool { return g.positions[i].cumulativeShare >= share })
}

// measureLag estimates how many bytes of log lie between a consumer group's next messages and
// logEnd. Each probe measures that distance for one of the group's queues, and busier queues get
// more probes. It sets:
//
//   - g.lagBytes to the mean distance, or 0 if that is negligible;
//   - g.lagUnknown if no probe succeeded;
//   - g.positionsExpired if all probed messages have been deleted from the log.
func (s *shape) measureLag(r *reader, g *group, logEnd float64) error {
	measuredGroups := min(len(s.groups), maxGroups)
	probes := min(maxLagProbes/measuredGroups, maxGroupProbes) // all groups share maxLagProbes
	logOffsets := map[int]int64{}                              // a cache, by index in g.positions
	var validProbes, expiredProbes int
	for probe := 0; probe < probes && r.beforeDeadline(lagDeadline); probe++ {
		// Divide the group's traffic into equal parts, and probe the middle of each.
		index := g.queueIndexAt(g.messageShare * (float64(probe) + 0.5) / float64(probes))
		logOffset, ok := logOffsets[index]
		if !ok {
			var err error
			logOffset, err = s.log.logOffsetOf(g.positions[index])
			if err != nil {
				return err
			}
			logOffsets[index] = logOffset
		}
		if logOffset < 0 { // unknownOffset, or a corrupt queue entry
			continue
		}
		validProbes++
		nextReadable := max(logOffset, s.log.startOffset)
		g.lagBytes += max(logEnd-float64(nextReadable), 0)
		if logOffset < s.log.startOffset {
			expiredProbes++
		}
	}
	g.lagBytes /= float64(max(validProbes, 1))
	g.lagUnknown = validProbes == 0
	g.positionsExpired = validProbes > 0 && expiredProbes == validProbes
	if g.lagBytes <= s.negligibleLagBytes() {
		g.lagBytes = 0
	}
	return nil
}

// negligibleLagBytes returns the lag that even a group that keeps up appears to have, because
// clients report their offsets only periodically. It is at most 2 % of the log.
func (s *shape) negligibleLagBytes() float64 {
	bytesPerInterval := offsetReportInterval.Seconds() * s.byteRates.typical
	logBytes := float64(s.log.endOffset - s.log.startOffset)
	return min(bytesPerInterval, logBytes/50)
}

// These stand in for the log offset of a message whose queue entry cannot be read.
const (
	unknownOffset = -1
	expiredOffset = 0 // before the start of any log from which files have been deleted
)

// logOffsetOf returns the log offset of the message at queue position p, which it reads from the
// consume queue. If there is no such queue entry, it returns:
//
//   - l.endOffset if the message has not been written yet;
//   - expiredOffset if the entry's file has been deleted;
//   - unknownOffset if the queue has no files or p is invalid.
func (l *commitLog) logOffsetOf(p position) (int64, error) {
	const maxQueueOffset = 1 << 56 // keeps entryByteOffset from overflowing
	fileStarts, err := l.listNumericNames(p.queueDir)
	// err alone does not end the search, because a partial listing is still useful.
	if len(fileStarts) == 0 || p.queueOffset < 0 || p.queueOffset > maxQueueOffset {
		return unknownOffset, err
	}
	entryByteOffset := p.queueOffset * entryBytes // from the start of the queue, like fileStarts
	// The entry is in the last file that starts at or before it.
	i := sort.Search(len(fileStarts), func(i int) bool { return fileStarts[i] > entryByteOffset }) - 1
	if i < 0 { // the entry is before the oldest file
		return expiredOffset, nil
	}
	entry, err := l.read(filePath(p.queueDir, fileStarts[i]), entryByteOffset-fileStarts[i], entryBytes)
	if err != nil {
		return unknownOffset, err
	}
	const sizeField = 8 // an entry starts with the log offset, followed by the record's size
	missing := len(entry) < entryBytes
	isLastFile := i == len(fileStarts)-1
	switch {
	case missing && !isLastFile: // deleted since the listing
		return expiredOffset, nil
	case missing || binary.BigEndian.Uint32(entry[sizeField:]) == 0: // not written yet
		return l.endOffset, nil
	}
	return int64(binary.BigEndian.Uint64(entry)), nil
}
