package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/message"
)

// A Corruption is a change to data in the commit log that has long been durable.
type Corruption string

// The kinds of corruption. The place is chosen at random.
const (
	blockZeroed Corruption = "old block zeroed"
	bodyChanged Corruption = "byte of an old body changed"
)

var corruptions = []Corruption{blockZeroed, bodyChanged}

const (
	blockBytes = 4096
	// verifiedFiles is the number of commit log files that Open verifies after a clean shutdown.
	// Corruption in those would make Open fail, and would never reach a reader.
	verifiedFiles = 3
)

// checkCorruption corrupts a random old record of the closed store as the round plans. It then
// opens the store, checks the reads of all records in that log file, and restores the original
// bytes. It does nothing if the log has no old file yet, or if Open would read the corrupt range.
func (r *run) checkCorruption(ctx context.Context, v *violations, round Round, o engine.Options) error {
	fileBytes := o.CommitLogFileBytes
	oldRecords := r.ledger.oldRecords(fileBytes)
	if round.Corruption == "" || len(oldRecords) == 0 {
		return nil
	}
	rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
	victim := oldRecords[rng.IntN(len(oldRecords))]
	base := victim.Offset / fileBytes * fileBytes
	path := logFile(r.dir.store(), base)
	fileData, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	body := r.content.message(victim.ID).Body
	recordStart := victim.Offset - base
	bodyStart := recordStart + int64(bytes.Index(fileData[recordStart:], body))
	position := bodyStart + int64(rng.IntN(len(body)))
	corruptBytes := []byte{^fileData[position]}
	if round.Corruption == blockZeroed {
		position = position / blockBytes * blockBytes
		corruptBytes = make([]byte, blockBytes)
	}
	originalBytes := fileData[position:][:len(corruptBytes)]
	from := base + position
	to := from + int64(len(corruptBytes))
	if readByOpen, err := betweenIndexFiles(r.dir.store(), from, to); readByOpen || err != nil {
		return err
	}
	if err := overwrite(path, position, corruptBytes); err != nil {
		return err
	}
	r.summary.Disturbances[string(round.Corruption)]++
	return r.checkWithTimeout(ctx, v, o, func(c *checker) error {
		for _, record := range oldRecords {
			if record.Offset/fileBytes == base/fileBytes {
				overlaps := record.Offset < to && record.end() > from
				c.checkNearCorruption(record, overlaps)
			}
		}
		return overwrite(path, position, originalBytes) // before the audit
	})
}

// oldRecords returns the unexpired records in the log files that are too old for Open to verify.
func (l *ledger) oldRecords(fileBytes int64) []storedRecord {
	live := l.Records[l.firstLive():]
	firstVerifiedFile := l.end()/fileBytes - verifiedFiles
	n := 0
	for n < len(live) && live[n].Offset/fileBytes < firstVerifiedFile {
		n++
	}
	return live[:n]
}

// betweenIndexFiles reports whether the log offsets [from, to) overlap the range from the last record
// of one index file to the first of the next. Open reads those ranges to detect a missing index file,
// and fails if it finds corruption there.
func betweenIndexFiles(store string, from, to int64) (between bool, err error) {
	var previousEnd int64
	err = audit.Dump{}.Index(store, func(line fmt.Stringer) error {
		file := line.(audit.IndexLine)
		if from < file.BeginPhysical && to > previousEnd {
			between = true
		}
		previousEnd = file.EndPhysical
		return nil
	})
	return between, err
}

// checkNearCorruption reads a record of a corrupt log file through its queue. A record that
// overlaps the corruption must either have an intact body, or be reported as corrupt by Get, At and
// Query. Any other record must be completely intact.
func (c *checker) checkNearCorruption(want storedRecord, overlaps bool) {
	var got engine.GetResult
	defer got.Release()
	err := c.store.Get(&got, want.Queue.Topic, want.Queue.ID, want.QueueOffset, 1, nil)
	m := c.content.message(want.ID)
	switch {
	case got.Next != want.QueueOffset+1:
		c.add("%v at queue offset %d: Get returned the next offset %d and error %v",
			want.ID, want.QueueOffset, got.Next, err)
	case overlaps && isCorruption(err):
		view, err := c.store.At(want.Offset)
		view.Release()
		c.wantCorruption(want, "At", err)
		var found engine.QueryResult
		defer found.Release()
		key, _ := m.Properties.Get(message.PropertyUniqueKey)
		err = c.store.Query(&found, engine.Query{Topic: want.Queue.Topic, Key: string(key), Limit: 1})
		c.wantCorruption(want, "Query", err)
	case err != nil || len(got.Messages) != 1:
		c.add("%v at log offset %d (corrupt: %t): Get returned status %v and error %v",
			want.ID, want.Offset, overlaps, got.Status, err)
	case !bytes.Equal(got.Messages[0].Body, m.Body):
		c.add("%v at log offset %d: Get returned a changed body", want.ID, want.Offset)
	case !overlaps:
		if record, err := c.read(want.Offset); err != nil || record != want {
			c.add("%v at log offset %d is intact, but At returned %+v and error %v", want.ID, want.Offset, record, err)
		}
	}
}

func (c *checker) wantCorruption(record storedRecord, method string, err error) {
	if !isCorruption(err) {
		c.add("%v at log offset %d is corrupt, but %s returned the error %v", record.ID, record.Offset, method, err)
	}
}

// isCorruption reports whether err describes corruption, and cannot be mistaken for a deletion.
func isCorruption(err error) bool {
	var corruption *engine.CorruptionError
	return errors.As(err, &corruption) && !errors.Is(err, engine.ErrNotFound)
}
