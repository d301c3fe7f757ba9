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
	// commitInterval is how often a client reports its offsets to the broker. A group that keeps up
	// may appear to lag by this much.
	commitInterval = 5 * time.Second
)

// offsets is the content of config/consumerOffset.json.
type offsets struct {
	Table map[string]map[int32]int64 `json:"offsetTable"` // by "topic@group" and queue ID
	saved time.Time
	note  string
}

// bareKey matches the integer keys that RocketMQ writes without the quotes that JSON requires.
var bareKey = regexp.MustCompile(`([{,]\s*)(-?\d+)\s*:`)

// readOffsets reads the consumer offsets from config/consumerOffset.json. That file is briefly
// missing or incomplete while the broker rewrites it. If the file cannot be read, readOffsets uses
// the backup copy (.bak), as the broker does.
func readOffsets(r *reader, dir string) offsets {
	problem := "does not exist"
	file := filepath.Join(dir, "config", "consumerOffset.json")
	for _, path := range []string{file, file + ".bak"} {
		info, err := os.Stat(path)
		if os.IsNotExist(err) {
			continue
		}
		var text []byte
		if err == nil && info.Size() <= maxOffsetsBytes {
			text, err = r.read(path, 0, info.Size())
		}
		if err != nil {
			problem = "cannot be read by this user"
			continue
		}
		o := offsets{saved: info.ModTime()}
		text = bareKey.ReplaceAll(text, []byte(`$1"$2":`))
		if err := json.Unmarshal(text, &o); err != nil {
			problem = fmt.Sprintf("is malformed or larger than %d MiB", maxOffsetsBytes>>20)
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
	topics int
	share  float64 // of the applications' messages
	// lag is the mean distance from the group's position in a queue to the end of the log, in bytes
	// of log. It is zero if the group keeps up.
	lag     float64
	unknown bool // no queue entry could be read
	expired bool // all of its positions are before the start of the log

	positions []position
}

// A position identifies the next message that a consumer group will read from one consume queue.
type position struct {
	dir    string
	offset int64
	upTo   float64 // share of the messages in this queue and the group's earlier ones
}

// findGroups sets s.groups from the saved consumer offsets, starting with the group that reads the
// most messages.
func (s *shape) findGroups(o offsets) {
	byName := map[string]*group{}
	for _, key := range slices.Sorted(maps.Keys(o.Table)) {
		topic, name, _ := strings.Cut(key, "@")
		sampled := s.sample.topics[topic]
		queues := o.Table[key]
		if sampled == nil || len(queues) == 0 {
			continue
		}
		g := cmp.Or(byName[name], &group{})
		byName[name] = g
		g.topics++
		for _, id := range slices.Sorted(maps.Keys(queues)) {
			g.share += s.sample.share(sampled.messages) / float64(len(queues))
			dir := filepath.Join(s.queueDir, filepath.Base(topic), strconv.Itoa(int(id)))
			g.positions = append(g.positions, position{dir: dir, offset: queues[id], upTo: g.share})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		s.groups = append(s.groups, *byName[name])
	}
	slices.SortStableFunc(s.groups, func(a, b group) int { return cmp.Compare(b.share, a.share) })
}

// measureGroups finds the consumer groups and estimates the lag of each.
func (s *shape) measureGroups(r *reader, o offsets, t timeline) error {
	s.findGroups(o)
	if len(s.groups) > maxGroups {
		s.groupsNote += fmt.Sprintf("Consumer lag was measured only for the %d groups that read the most messages; the store has %d groups. ",
			maxGroups, len(s.groups))
	}

	// A running broker saves the offsets every few seconds. Later messages are not part of a lag.
	end := float64(s.log.end)
	age := time.UnixMilli(s.log.last.ms).Sub(o.saved)
	switch {
	case age >= time.Minute && len(s.groups) > 0:
		s.groupsNote += fmt.Sprintf("The consumer offset file is %s older than the newest message, "+
			"so consumer lag is probably overestimated. One possible cause is that the broker now saves the "+
			"offsets in RocksDB instead. ",
			roughly(age))
	case age > 0:
		end = t.offsetAt(t[len(t)-1].ms - age.Milliseconds())
	}
	for i := range s.groups {
		if i >= maxGroups {
			s.groups[i].unknown = true
			continue
		}
		if err := s.measureLag(r, &s.groups[i], end); err != nil {
			return err
		}
	}
	return nil
}

// positionAt returns the index of the position at which the group's queues add up to a share of the
// messages.
func (g *group) positionAt(share float64) int {
	return sort.Search(len(g.positions)-1, func(i int) bool { return g.positions[i].upTo >= share })
}

// measureLag estimates the mean distance of a group from the log offset end. It probes some of the
// group's queues, each chosen in proportion to its traffic.
func (s *shape) measureLag(r *reader, g *group, end float64) error {
	probes := min(maxLagProbes/min(len(s.groups), maxGroups), maxGroupProbes)
	found := map[int]int64{} // log offsets by position
	var read, expired int
	for p := 0; p < probes && r.within(lagDeadline); p++ {
		at := g.positionAt(g.share * (float64(p) + 0.5) / float64(probes))
		offset, ok := found[at]
		if !ok {
			var err error
			offset, err = s.log.offsetOf(g.positions[at])
			if err != nil {
				return err
			}
			found[at] = offset
		}
		if offset < 0 {
			continue
		}
		read++
		g.lag += max(end-float64(max(offset, s.log.first)), 0)
		if offset < s.log.first {
			expired++
		}
	}
	g.lag /= float64(max(read, 1))
	g.unknown = read == 0
	g.expired = read > 0 && expired == read
	negligible := min(commitInterval.Seconds()*s.rates.typical, float64(s.log.end-s.log.first)/50)
	if g.lag <= negligible {
		g.lag = 0
	}
	return nil
}

// offsetOf returns the commit log offset of the message at queue position p. It returns 0 if the
// queue file has been deleted, the end of the log if the message has not been written yet, and -1
// if the offset cannot be determined.
func (l *commitLog) offsetOf(p position) (int64, error) {
	bases, err := l.numbers(p.dir)
	if len(bases) == 0 || p.offset < 0 || p.offset > 1<<56 {
		return -1, err
	}
	at := p.offset * entryBytes
	i := sort.Search(len(bases), func(i int) bool { return bases[i] > at }) - 1
	if i < 0 {
		return 0, nil
	}
	entry, err := l.read(fileName(p.dir, bases[i]), at-bases[i], entryBytes)
	const sizeField = 8
	missing := len(entry) < entryBytes
	isLastFile := i == len(bases)-1
	switch {
	case missing && !isLastFile:
		return 0, err
	case missing || binary.BigEndian.Uint32(entry[sizeField:]) == 0:
		return l.end, err
	}
	return int64(binary.BigEndian.Uint64(entry)), nil
}
