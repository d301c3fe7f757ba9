package dispatch

import (
	"errors"
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A job is a decoded record together with everything that is needed to dispatch it.
type job struct {
	record          message.Record
	needsQueueEntry bool                // set even if its topic has been deleted
	queue           *consumequeue.Queue // nil if the queue did not exist when the record was read
	entry           consumequeue.Entry
	keys            index.Record
}

// A batch is a sequence of consecutive commit log records that are ready to be dispatched. It is
// used by one goroutine at a time.
type batch struct {
	storage    []job
	jobs       []job        // a prefix of storage; valid until view is released
	view       segment.View // holds the bytes of the records
	from, next int64        // log offsets of this batch and the next
	err        error        // why no record could be read at next
}

func newBatch(records int) *batch { return &batch{storage: make([]job, records)} }

// readNothing reports whether the read did not advance: it failed, or the batch is incomplete.
func (b *batch) readNothing() bool { return b.next == b.from }

// incomplete reports whether nothing was read because the first record extends past the limit.
func (b *batch) incomplete() bool { return b.err == nil && b.readNothing() }

// A batchReader reads batches from the commit log. It decodes the records and computes their queue
// entries and key hashes, so the dispatcher only has to write them. It modifies no files and is
// used by one goroutine at a time.
type batchReader struct {
	log    *commitlog.Log
	queues *consumequeue.Table
	index  *index.Set // nil if the index is disabled
	// indexTags indexes a message's tags as well as its keys.
	indexTags bool
	delays    message.DelayLevels
	// queuedBelow is the log offset below which records are already in their queues.
	queuedBelow int64
	// entriesCorrect is Plan.EntriesCorrect during recovery, and false afterward.
	entriesCorrect bool
	// indexedBelow is the log offset below which records are already in the index. The reader saves
	// time by not hashing the keys of those records. If the hashes are needed after all,
	// index.Set.Add computes them.
	indexedBelow int64
	// verifyBelow is the log offset below which checksums are verified; see Dispatcher.Step.
	verifyBelow int64

	queueCache queuemap.Map[*consumequeue.Queue]
	readAhead  *segment.ReadAhead // nil if the reader does not scan the log
}

// skipQueues is the queuedBelow of a batchReader that needs neither queues nor queue entries.
const skipQueues = math.MaxInt64

// maxCachedQueues limits the size of batchReader.queueCache. Once the cache holds
// this many queues, the reader bypasses it and uses the queue table directly. With so many queues,
// few lookups would hit a recently used entry, and the cache would only duplicate the table.
const maxCachedQueues = 1024

// prefetchGroupSize is the number of records whose index slots are prefetched together. The slots are
// scattered over a large table, so each would otherwise cost a CPU cache miss.
const prefetchGroupSize = 16

// read fills the batch b with records from the commit log range [from, limit), and sets b.next to
// the offset at which the next read should start.
//
// An empty batch is not an error. If the range starts with end-of-file padding or skipped corrupt
// data, b.next points past those bytes. If the first record extends past limit, b.next equals from.
// Only a batch with records holds a reference to the log file, in b.view.
func (r *batchReader) read(b *batch, from, limit int64) {
	b.jobs = nil
	b.from, b.next = from, from
	b.err = r.fill(b, limit)
	if len(b.jobs) == 0 {
		b.view.Release()
	}
}

// fill decodes the records in [b.from, limit) into b.jobs and advances b.next past them. If the
// range starts with skipped corrupt data or end-of-file padding, it only advances b.next. If the
// first record extends past limit, it reads nothing. The caller must release b.view.
func (r *batchReader) fill(b *batch, limit int64) (err error) {
	if skipped, ok := r.log.SkippedRanges().AtOrAfter(b.from); ok {
		if skipped.Contains(b.from) {
			b.next = skipped.To
			return nil
		}
		limit = min(limit, skipped.From) // stop before the next corrupt range
	}
	view, fileEnd, err := r.log.ViewRange(b.from, limit)
	if err != nil {
		return err
	}
	b.view = view
	loadedTo := limit
	if r.readAhead != nil {
		loadedTo = r.log.ReadAhead(r.readAhead, b.from, limit)
	}
	defer mmap.Recover(&err, mmap.GuardFaults())

	// Skip the rest of the file if it is too short even for a padding (blank) record.
	if fileEnd-b.from < message.BlankBytes && fileEnd <= limit {
		b.next = fileEnd
		return nil
	}
	firstRecordBytes, _ := message.PeekHeader(view.Bytes())
	firstRecordEnd := b.from + max(firstRecordBytes, message.BlankBytes)
	committed := r.log.Committed()
	plausibleSize := firstRecordEnd <= min(committed, fileEnd) // if not, decodeBatch reports corruption
	if limit < firstRecordEnd && plausibleSize {
		return nil // limit is inside the record, as when only part of it is replicated
	}
	if isBlank(view.Bytes()) && firstRecordEnd == fileEnd { // end-of-file padding
		if fileEnd <= limit { // otherwise the writer is still finishing the file
			b.next = fileEnd
		}
		return nil
	}
	return r.decodeBatch(b, loadedTo)
}

// decodeBatch decodes the records of b.view that start before the log offset loadedTo, and advances
// b.next past them. Only an invalid first record is an error. A later one just ends the batch, and
// the next read reports it.
func (r *batchReader) decodeBatch(b *batch, loadedTo int64) (err error) {
	b.jobs, err = r.decode(b.view.Bytes(), b.from, loadedTo, b.storage)
	if len(b.jobs) == 0 {
		if err == nil {
			err = errNoRecord
		}
		return r.log.Corruption(b.from, err)
	}
	for i := range b.jobs {
		b.next += int64(b.jobs[i].record.Size)
	}
	return nil
}

// errNoRecord reports that the bytes to be dispatched are not a valid record.
var errNoRecord = errors.New("the commit log has no valid record at this offset")

// isBlank reports whether data starts with a blank record, the padding at the end of a log file.
// Only the header must be readable, because the writer publishes it before the padding.
func isBlank(data []byte) bool {
	_, magic := message.PeekHeader(data)
	return magic == message.MagicBlank
}

// decode decodes consecutive records from data, which starts at the given log offset, and returns a
// prefix of jobs. It stops when jobs is full, the data ends, or it reaches the log offset end. At
// an invalid record it returns the jobs decoded so far and an error. The jobs point into data.
func (r *batchReader) decode(data []byte, offset, end int64, jobs []job) ([]job, error) {
	for n := range jobs {
		if len(data) == 0 || offset >= end {
			return jobs[:n], nil
		}
		job := &jobs[n]
		if err := r.decodeRecord(&job.record, data, offset); err != nil {
			return jobs[:n], err
		}
		size := job.record.Size
		r.prepare(job)
		data = data[size:]
		offset += int64(size)
	}
	return jobs, nil
}

// decodeRecord decodes the record at the start of data, which is at the given log offset.
func (r *batchReader) decodeRecord(rec *message.Record, data []byte, offset int64) error {
	if offset < r.verifyBelow {
		return commitlog.Decode(rec, data, offset)
	}
	err := message.DecodeInto(rec, data)
	if err == nil && rec.PhysicalOffset != offset {
		return &message.CheckError{Defect: message.DefectPosition, Got: rec.PhysicalOffset, Want: offset}
	}
	return err
}

// prepare fills in a job whose record has just been decoded. It looks up the record's queue, and
// computes its queue entry and its index keys.
func (r *batchReader) prepare(job *job) {
	rec := &job.record
	properties := rec.Properties.DispatchValues()
	alreadyInQueue := rec.PhysicalOffset < r.queuedBelow
	job.needsQueueEntry = message.TransactionOf(rec.SysFlag).Queued() && !alreadyInQueue
	if job.needsQueueEntry {
		job.queue = r.queueOf(rec)
		job.entry = r.entryOf(rec, properties.Tags)
		if r.entriesCorrect && job.queue != nil && rec.PhysicalOffset < job.queue.MaxPhysical() && rec.QueueOffset < job.queue.Max() {
			job.needsQueueEntry = false
		}
	}
	if r.index == nil {
		return
	}
	keys := &job.keys
	keys.Topic = rec.Topic
	keys.SysFlag = rec.SysFlag
	keys.Physical = rec.PhysicalOffset
	keys.StoreMs = rec.StoreTimestamp
	keys.UniqueKey = properties.UniqueKey
	keys.Keys = properties.Keys
	if r.indexTags {
		keys.Tags = properties.Tags
	}
	keys.ClearHashes() // the job is reused
	if rec.PhysicalOffset >= r.indexedBelow {
		r.index.HashKeys(keys)
	}
}

// entryOf returns the queue entry of a record that has the given tags.
func (r *batchReader) entryOf(rec *message.Record, tags []byte) consumequeue.Entry {
	return consumequeue.Entry{
		PhysicalOffset: rec.PhysicalOffset,
		Size:           int32(rec.Size),
		TagsCode:       rec.TagsCodeOf(tags, r.delays),
	}
}

// queueOf returns the queue of a record, or nil if it does not exist.
func (r *batchReader) queueOf(rec *message.Record) *consumequeue.Queue {
	if r.queueCache.Len() >= maxCachedQueues { // with so many queues, the cache gains nothing
		return r.queues.Get(string(rec.Topic), rec.QueueID)
	}
	cached := r.queueCache.GetOrAddBytes(rec.Topic, rec.QueueID)
	if *cached == nil {
		*cached = r.queues.Get(string(rec.Topic), rec.QueueID)
	}
	return *cached
}
