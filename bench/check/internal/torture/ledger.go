package torture

import (
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"commitlab/engine"
)

// A recordID identifies a record that may occur at most once in the commit log. A delayed message
// has two such records, one from before its delivery and one from after.
type recordID struct {
	id   messageID
	kind kind
}

// A ledger lists every record that the crash test has verified so far. The store must keep these
// records through all later crashes, until retention deletes their commit log file.
type ledger struct {
	Seed    uint64
	Records []storedRecord // in commit log order
	Min     int64          // current start offset of the commit log
	// Positions holds where the consumers were after the last check. All earlier messages are
	// accounted for.
	Positions positions

	indexByID      map[recordID]int           // position in Records
	indexesByQueue map[engine.QueueName][]int // positions in Records, indexed by queue offset
}

func newLedger(seed uint64) *ledger {
	return &ledger{
		Seed:           seed,
		Positions:      make(positions),
		indexByID:      make(map[recordID]int),
		indexesByQueue: make(map[engine.QueueName][]int),
	}
}

// logEnd returns the log offset just past the last verified record.
func (l *ledger) logEnd() int64 {
	if len(l.Records) == 0 {
		return 0
	}
	return l.Records[len(l.Records)-1].end()
}

// firstRetainedIndex returns the index of the first record that retention has not deleted.
func (l *ledger) firstRetainedIndex() int {
	first, _ := slices.BinarySearchFunc(l.Records, l.Min, func(r storedRecord, min int64) int {
		return cmp.Compare(r.Offset, min)
	})
	return first
}

// add appends newly verified records to the list of records that the store must keep.
func (l *ledger) add(records []storedRecord) {
	for _, r := range records {
		l.indexByID[recordID{r.ID, r.Kind}] = len(l.Records)
		l.indexesByQueue[r.Queue] = append(l.indexesByQueue[r.Queue], len(l.Records))
		l.Records = append(l.Records, r)
	}
}

// readLedger loads the saved list of verified records from a file.
func readLedger(path string) (*ledger, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("torture: %w", err)
	}
	defer f.Close()
	var saved ledger
	if err := gob.NewDecoder(f).Decode(&saved); err != nil {
		return nil, fmt.Errorf("torture: read %s: %w", path, err)
	}
	return saved.clone(), nil // rebuilds the maps, which are not saved
}

func (l *ledger) clone() *ledger {
	clone := newLedger(l.Seed)
	clone.Min = l.Min
	maps.Copy(clone.Positions, l.Positions)
	clone.add(l.Records)
	return clone
}

func (l *ledger) write(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	if err := errors.Join(gob.NewEncoder(f).Encode(l), f.Close()); err != nil {
		return fmt.Errorf("torture: write %s: %w", path, err)
	}
	return nil
}
