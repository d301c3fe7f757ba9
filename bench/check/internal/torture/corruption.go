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
	// filesVerifiedByOpen is the number of commit log files that Open verifies after a clean
	// shutdown. Corruption in those would make Open fail, and would never reach a reader.
	filesVerifiedByOpen = 3
)

// checkCorruption tests how reads handle a corrupt record, if the round plans that. It corrupts a
// random old record of the closed store, opens the store, and reads all records in that log file.
// It then restores the original bytes.
func (r *run) checkCorruption(ctx context.Context, v *violations, round Round, o engine.Options) error {
	fileBytes := o.CommitLogFileBytes
	oldRecords := r.ledger.oldRecords(fileBytes)
	if round.Corruption == "" || len(oldRecords) == 0 {
		return nil
	}
	rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
	victim := oldRecords[rng.IntN(len(oldRecords))]
	fileLogOffset := victim.Offset - victim.Offset%fileBytes
	path := logFile(r.dir.storePath(), fileLogOffset)
	fileData, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	// Choose a byte of the victim's body, and prepare a patch that corrupts it.
	body := r.content.message(victim.ID).Body
	recordPosInFile := victim.Offset - fileLogOffset
	bodyPosInFile := recordPosInFile + int64(bytes.Index(fileData[recordPosInFile:], body))
	targetPosInFile := bodyPosInFile + int64(rng.IntN(len(body)))
	patchPosInFile, corruptBytes := round.Corruption.patch(fileData, targetPosInFile)
	originalBytes := fileData[patchPosInFile:][:len(corruptBytes)]
	patchLogStart := fileLogOffset + patchPosInFile
	patched := logRange{patchLogStart, patchLogStart + int64(len(corruptBytes))}

	// Skip the test if Open itself reads the patched range, because Open would then fail.
	readByOpen, err := betweenIndexFiles(r.dir.storePath(), patched.start, patched.end)
	if err != nil {
		return err
	}
	if readByOpen {
		return nil
	}
	if err := overwrite(path, patchPosInFile, corruptBytes); err != nil {
		return err
	}
	r.summary.Disturbances[string(round.Corruption)]++
	return r.checkWithTimeout(ctx, v, o, func(c *checker) error {
		c.corruption = patched
		var inFile []storedRecord
		for _, record := range oldRecords {
			if record.Offset/fileBytes == victim.Offset/fileBytes {
				inFile = append(inFile, record)
				c.checkNearCorruption(record)
			}
		}
		c.checkConsumerNearCorruption(ctx, consumerID{Name: "new", Queue: victim.Queue}, inFile)
		if victim.Kind != kindScheduled { // the schedule topic has delivery times in place of tags codes
			c.checkConsumerNearCorruption(ctx, consumerID{Name: "new-tagged", Queue: victim.Queue}, inFile)
		}
		// Restore the bytes now, because checkWithTimeout audits the files next.
		return overwrite(path, patchPosInFile, originalBytes)
	})
}

// A logRange is the log offsets [start, end).
type logRange struct{ start, end int64 }

func (l logRange) overlaps(r storedRecord) bool { return r.Offset < l.end && r.end() > l.start }

// patch returns the write that corrupts fileData[target]: a position in the file, and the data to
// write there. Depending on c, the write zeroes the whole block around that byte or inverts the
// byte.
func (c Corruption) patch(fileData []byte, target int64) (position int64, data []byte) {
	if c == blockZeroed {
		blockStart := target - target%blockBytes
		return blockStart, make([]byte, blockBytes)
	}
	return target, []byte{^fileData[target]}
}

// oldRecords returns the unexpired records, except those in the newest few log files. Open verifies
// those files, so it would detect corruption there before any reader could.
func (l *ledger) oldRecords(fileBytes int64) []storedRecord {
	retained := l.Records[l.firstRetainedIndex():]
	firstVerifiedFile := l.logEnd()/fileBytes - filesVerifiedByOpen
	n := 0
	for n < len(retained) && retained[n].Offset/fileBytes < firstVerifiedFile {
		n++
	}
	return retained[:n]
}

// betweenIndexFiles reports whether the log offsets [from, to) overlap a gap between index files. A
// gap is the part of the log from the last record that one index file covers to the first record
// that the next covers. Open reads the gaps to detect a missing index file, and fails if they are
// corrupt.
func betweenIndexFiles(store string, from, to int64) (between bool, err error) {
	var gapStart int64 // the gap before the first index file starts at log offset 0
	err = audit.Dump{}.Index(store, func(line fmt.Stringer) error {
		file := line.(audit.IndexLine)
		gapEnd := file.BeginPhysical
		if from < gapEnd && to > gapStart {
			between = true
		}
		gapStart = file.EndPhysical
		return nil
	})
	return between, err
}

// checkNearCorruption reads a record of a corrupt log file through its queue. A record that
// overlaps the corruption must either have an intact body, or be reported as corrupt by Get, At and
// Query. Any other record must be completely intact.
func (c *checker) checkNearCorruption(want storedRecord) {
	overlaps := c.corruption.overlaps(want)
	var got engine.GetResult
	err := c.store.Get(&got, want.Queue.Topic, want.Queue.ID, want.QueueOffset, 1, nil)
	m := c.content.message(want.ID)
	switch {
	case got.Next != want.QueueOffset+1: // Get must advance even past a corrupt record
		c.failf("%v at queue offset %d: Get returned the next offset %d and error %v",
			want.ID, want.QueueOffset, got.Next, err)
	case overlaps && isCorruption(err):
		c.checkLookupsReportCorruption(want, m.Properties)
	case err != nil || len(got.Messages) != 1:
		c.failf("%v at log offset %d (corrupt: %t): Get returned status %v and error %v",
			want.ID, want.Offset, overlaps, got.Status, err)
	case !bytes.Equal(got.Messages[0].Body, m.Body):
		c.failf("%v at log offset %d: Get returned a changed body", want.ID, want.Offset)
	case !overlaps:
		if record, err := c.readAndVerify(want.Offset); err != nil || record != want {
			c.failf("%v at log offset %d is intact, but At returned %+v and error %v",
				want.ID, want.Offset, record, err)
		}
	}
}

// checkLookupsReportCorruption checks that At and Query both report the record as corrupt.
func (c *checker) checkLookupsReportCorruption(record storedRecord, properties message.Properties) {
	_, err := c.store.At(record.Offset)
	c.wantCorruption(record, "At", err)

	var found engine.QueryResult
	key, _ := properties.Get(message.PropertyUniqueKey) // every generated message has one
	err = c.store.Query(&found, engine.Query{Topic: record.Queue.Topic, Key: string(key), Limit: 1})
	c.wantCorruption(record, "Query", err)
}

// wantCorruption adds a violation unless err, which the named method returned, reports corruption.
func (c *checker) wantCorruption(record storedRecord, method string, err error) {
	if !isCorruption(err) {
		c.failf("%v at log offset %d is corrupt, but %s returned the error %v", record.ID, record.Offset, method, err)
	}
}

// isCorruption reports whether err describes corruption, and cannot be mistaken for a deletion.
func isCorruption(err error) bool {
	var corruption *engine.CorruptionError
	return errors.As(err, &corruption) && !errors.Is(err, engine.ErrNotFound)
}
