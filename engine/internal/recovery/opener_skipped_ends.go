package recovery

import (
	"errors"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A skipped range may hold the last record of a queue whose entries a crash has lost. Consumers may
// have read that record, so its queue offset must not be used again.

const (
	minRecordBytes = 92 // with a topic of one byte, and neither body nor properties
	// maxUnknownRecords limits the placeholder entries that one range adds to a queue.
	maxUnknownRecords = 1024
)

// findSkippedEnds adds to o.QueueEnds the queues that end in a skipped range.
//
// If the range has records whose queue is unknown, any queue without a later record may have had
// them. After a crash, each such queue therefore skips as many offsets as there is room for records.
func (o *Opener) findSkippedEnds() error {
	// A repair has saved these ends before it removed the queues.
	_, repairing, err := o.cfg.Dir.ReadRebuildMarker()
	if err != nil || repairing {
		return err
	}
	saved := o.loadedCheckpoint.Positions
	for _, gap := range o.End.Skipped {
		if gap.To <= o.start.QueuesFrom {
			continue
		}
		entriesUnsynced := !o.onDisk.CleanShutdown && saved.Known && gap.To > saved.QueuesDurable
		certain, doubtful, unknownBytes := o.readSkipped(gap)
		o.QueueEnds = append(o.QueueEnds, certain...)
		unknownRecords := min(unknownBytes/minRecordBytes, maxUnknownRecords)
		if !entriesUnsynced || unknownRecords == 0 {
			continue
		}
		ends := o.knownEnds()
		for key, end := range ends {
			isDeleted := end.LogEnd <= o.deletedFile.Topics[key.Topic].BeforeIn(key.ID)
			if end.LogEnd < gap.To && !isDeleted && key.Topic != message.ScheduleTopic {
				end.NextOffset, end.LogEnd = end.NextOffset+unknownRecords, gap.To
				o.QueueEnds = append(o.QueueEnds, end)
			}
		}
		for _, end := range doubtful { // the record is the only trace of its queue
			if _, known := ends[queuemap.Key{Topic: end.Topic, ID: end.ID}]; !known {
				o.QueueEnds = append(o.QueueEnds, end)
			}
		}
	}
	return nil
}

// knownEnds returns the end of each queue that has had a message, according to its files, the verified
// part of the log and o.QueueEnds.
func (o *Opener) knownEnds() map[queuemap.Key]storedir.QueueEnd {
	ends := make(map[queuemap.Key]storedir.QueueEnd)
	add := func(topic string, id int32, next, logEnd int64) {
		if key := (queuemap.Key{Topic: topic, ID: id}); logEnd > 0 {
			next, logEnd = max(next, ends[key].NextOffset), max(logEnd, ends[key].LogEnd)
			ends[key] = storedir.QueueEnd{Topic: topic, ID: id, NextOffset: next, LogEnd: logEnd}
		}
	}
	for _, q := range o.Queues.All() {
		add(q.Topic, q.ID, q.Max(), q.MaxPhysical())
	}
	for key, span := range o.End.QueueSpans {
		add(key.Topic, key.ID, span.NextQueueOffset, span.To)
	}
	for _, end := range o.QueueEnds {
		add(end.Topic, end.ID, end.NextOffset, end.LogEnd)
	}
	return ends
}

// readSkipped inspects the records of a skipped range that have no queue entry. A record's queue and
// offset are certain if its body explains the corruption, and doubtful if it can only be decoded.
// unknownBytes is the size of all records that are not certain.
func (o *Opener) readSkipped(gap commitlog.Range) (certain, doubtful []storedir.QueueEnd, unknownBytes int64) {
	queued := o.queuedRecords(gap)
	for at := gap.From; at < gap.To; {
		next, hasEntry := queued.AtOrAfter(at)
		if !hasEntry {
			next = commitlog.Range{From: gap.To, To: gap.To}
		}
		if at >= next.From {
			at = next.To
			continue
		}
		end, bodyIsCorrupt, err := o.decodeSkipped(at, next.From)
		switch {
		case err != nil:
			end.LogEnd = next.From
			unknownBytes += end.LogEnd - at
		case bodyIsCorrupt:
			certain = append(certain, end)
		default:
			doubtful = append(doubtful, end)
			unknownBytes += end.LogEnd - at
		}
		at = end.LogEnd
	}
	return certain, doubtful, unknownBytes
}

// queuedRecords returns the parts of a range to which queue entries point.
func (o *Opener) queuedRecords(gap commitlog.Range) (queued commitlog.Ranges) {
	for _, q := range o.Queues.All() {
		for offset := max(q.Min(), q.LengthAtLogEnd(gap.From)); offset < q.Max(); offset++ {
			e, ok := q.Read(offset)
			if ok && e.PhysicalOffset >= gap.To {
				break
			}
			if ok && e.Size != consumequeue.SubstituteSize {
				queued = queued.Add(commitlog.Range{From: e.PhysicalOffset, To: e.End()})
			}
		}
	}
	return queued
}

// decodeSkipped decodes the corrupt record at a log offset, and returns where it makes its queue end.
func (o *Opener) decodeSkipped(at, limit int64) (end storedir.QueueEnd, bodyIsCorrupt bool, err error) {
	view, _, err := o.Log.ViewRange(at, limit)
	if err != nil {
		return end, false, err
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	rec, err := message.Decode(view.Bytes())
	if err != nil {
		return end, false, err
	}
	end = storedir.QueueEnd{
		Topic: string(rec.Topic), ID: rec.QueueID, NextOffset: rec.QueueOffset + 1, LogEnd: at + int64(rec.Size),
	}
	offsetFits := 0 <= rec.QueueOffset && rec.QueueOffset <= at // a message takes at least a byte
	if !offsetFits || !message.TransactionOf(rec.SysFlag).Queued() {
		return end, false, errors.New("the record has no valid queue offset")
	}
	_, err = message.Prepare(&message.Message{Topic: end.Topic, QueueID: end.ID}, message.Limits{})
	return end, message.Checksum32(rec.Body) != rec.BodyCRC, err
}
