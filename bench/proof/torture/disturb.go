package torture

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"commitlab/engine"
	"commitlab/engine/message"
)

// Limits are options that change from one opening of the store to the next.
type Limits struct {
	MaxBodyBytes int64 `json:"maxBodyBytes"`
	// OtherCRC: appendCRC is on where the option set has it off, and off where it has it on.
	OtherCRC    bool   `json:"otherCRC,omitempty"`
	DelayLevels string `json:"delayLevels"`
}

// Bodies have up to 20 KiB: a life with the small limit refuses some.
const (
	largeBody = 24 << 10
	smallBody = 1 << 10
)

// Tables of delays. Writers use two levels: a process that puts messages has both, one that
// only checks may lack the second. In most rounds all that is put is due at once.
var (
	quickTables = []string{"0s 1s", "0s 5s", "0s"}
	slowTables  = []string{"0s 1s", "1s 0s", "2s 1s", "0s"}
)

// delaysTakeTime reports whether messages of a round may have a delay that takes time.
// These have their rounds, since the check waits for them.
func delaysTakeTime(seed uint64, round int) bool { return (uint64(round)^seed)%4 == 0 }

// drawLimits draws the limits of a process that puts messages, or of one that checks.
func drawLimits(rng *rand.Rand, slow, puts bool) Limits {
	tables := quickTables
	if slow {
		tables = slowTables
	}
	if puts {
		tables = tables[:len(tables)-1]
	}
	l := Limits{MaxBodyBytes: largeBody, OtherCRC: rng.IntN(4) == 0, DelayLevels: tables[rng.IntN(len(tables))]}
	if rng.IntN(3) == 0 {
		l.MaxBodyBytes = smallBody
	}
	return l
}

// apply sets the limits in the options of a set.
func (l Limits) apply(o *engine.Options) {
	o.MaxBodyBytes, o.DelayLevels = l.MaxBodyBytes, l.DelayLevels
	o.AppendCRC = o.AppendCRC != l.OtherCRC
}

// delayMs is the delay of a level, from 1.
func (l Limits) delayMs(level int) int64 {
	table, err := message.ParseDelayLevels(l.DelayLevels)
	if err != nil {
		panic(err) // one of ours
	}
	return table.DeliverAtMs(table.Cap(level), 0)
}

// A Removal is what of the files derived from the log is gone when a process opens the
// store. The store has to build it again.
type Removal string

// The removals. The file is one of many.
const (
	IndexRemoved     Removal = "index removed"
	IndexFileRemoved Removal = "index file removed"
	IndexFileCut     Removal = "index file cut"
	QueueRemoved     Removal = "queue removed"
	QueueFileRemoved Removal = "queue file removed"
	QueueFileCut     Removal = "queue file cut"
)

var removals = []Removal{IndexRemoved, IndexFileRemoved, IndexFileCut, QueueRemoved, QueueFileRemoved, QueueFileCut}

// remove removes from the store, and from its image, what a removal names. It returns how many
// files that concerned: none if there were none.
func (i image) remove(r Removal, rng *rand.Rand) (files int, err error) {
	dir := "consumequeue"
	if strings.HasPrefix(string(r), "index") {
		dir = "index"
	}
	var all []string
	err = filepath.WalkDir(filepath.Join(i.Store, dir), func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			all = append(all, path)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) || len(all) == 0 {
		return 0, nil
	}
	one := all[rng.IntN(len(all))]
	for _, path := range all {
		whole := r == IndexRemoved || r == QueueRemoved && filepath.Dir(path) == filepath.Dir(one)
		if err != nil || path != one && !whole {
			continue
		}
		files++
		if r == IndexFileCut || r == QueueFileCut {
			err = i.cut(path, rng)
		} else {
			err = (&recorder{image: i}).Remove(path)
		}
	}
	if err != nil {
		return 0, fmt.Errorf("torture: %s: %w", r, err)
	}
	return files, nil
}

// cut cuts a file off somewhere.
func (i image) cut(path string, rng *rand.Rand) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	size := rng.Int64N(max(info.Size(), 1))
	durable, err := i.content(f)
	if err = errors.Join(err, f.Truncate(size)); err != nil {
		return err
	}
	if info, err := os.Stat(durable); err == nil && info.Size() > size {
		return os.Truncate(durable, size)
	}
	return nil
}

// disturbed counts the disturbances of a round that took effect. records are its own; the check
// has delivered those from the log offset end on.
func (s *Summary) disturbed(round Round, lives []*history, records []stored, end int64) {
	for _, h := range lives {
		if h.removed > 0 {
			s.Disturbances[string(h.Life.Removal)]++
		}
		if h.noRoom > 0 {
			s.Disturbances["disk full while the store opened"]++
		}
		for _, last := range h.puts {
			if last == tooLarge {
				s.Disturbances["put beyond maxBodyBytes refused"]++
			}
		}
	}
	diedMs, waits := int64(0), make(map[int64]stored)
	for _, r := range records {
		if r.Kind == waiting {
			waits[r.Offset] = r
		}
		if r.Offset < end {
			diedMs = r.StoreMs
			continue
		}
		w := waits[r.Source]
		_, number := lifeOf(r.ID.Worker)
		before, now, level := lives[number].Life.Limits, round.Check, int(w.Queue.ID)+1
		for name, is := range map[string]bool{
			"due when the store died":   w.StoreMs+before.delayMs(level) <= diedMs,
			"under another delayLevels": before.delayMs(level) != now.delayMs(level),
			"under another appendCRC":   before.OtherCRC != now.OtherCRC,
			"beyond maxBodyBytes":       w.Size > now.MaxBodyBytes+int64(len(longProperty))+1000, // more than all else in a record
		} {
			if is {
				s.Disturbances["delayed message delivered later, "+name]++
			}
		}
	}
}
