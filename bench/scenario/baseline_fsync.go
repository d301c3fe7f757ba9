package scenario

import (
	"context"
	"encoding/binary"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/engine/message"
)

// baselineFsync measures the lowest possible cost of durable appends. Concurrent writers form a
// group, whose leader writes all their records with one pwrite and one fdatasync. The disk blocks
// have been written before, so the sync allocates nothing.
type baselineFsync struct {
	*baseline
	group *groupWriter
	// file and at are the position of the next group. Only the group leader uses them.
	file int
	at   int64
}

func newBaselineFsync(spec Spec) measure.Instance {
	b := &baselineFsync{baseline: newBaseline(spec)}
	b.group = newGroupWriter(b.writeGroup)
	return b
}

// Op writes the worker's next record and waits until it is on disk.
func (b *baselineFsync) Op(mw *measure.Worker) error {
	w := b.writers[mw.ID]
	r := &w.records[w.turn%recordsPerWorker]
	binary.BigEndian.PutUint32(r.bytes[crcOffset:], message.Checksum32(r.body))
	if err := b.group.append(r.bytes); err != nil {
		return err
	}
	w.turn++
	return nil
}

func (b *baselineFsync) writeGroup(records []byte) error {
	n := int64(len(records))
	if n > b.volume.fileBytes {
		return fmt.Errorf("a group of %d bytes does not fit in a file of %d bytes; increase commitLogFileBytes", n, b.volume.fileBytes)
	}
	if b.at+n > b.volume.fileBytes {
		b.file, b.at = b.file+1, 0
	}
	if b.file >= b.volume.files {
		return errBudgetUsed
	}
	region, at := b.volume.regions[b.file], b.at
	b.at += n
	if _, err := region.WriteAt(records, at); err != nil {
		return err
	}
	return region.SyncData(at, n)
}

// Verify checks that the files hold at least as many valid records as were acknowledged.
func (b *baselineFsync) Verify(ctx context.Context) error {
	acknowledged, found := 0, 0
	for _, w := range b.writers {
		acknowledged += w.turn
	}
	for _, region := range b.volume.regions {
		if err := ctx.Err(); err != nil {
			return err
		}
		found += countRecords(region.Bytes())
	}
	if found < acknowledged {
		return fmt.Errorf("verify: %d records were acknowledged as durable, but only %d are in the files", acknowledged, found)
	}
	return nil
}

// countRecords returns the number of consecutive valid records at the start of b.
func countRecords(b []byte) int {
	for n := 0; ; n++ {
		size, kind, err := message.Check(b, message.CheckOptions{})
		if err != nil || kind != message.KindRecord {
			return n
		}
		b = b[size:]
	}
}
