package dispatch

import (
	"errors"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A job is a record on its way through the dispatcher.
type job struct {
	record message.Record
	queued bool                // it has a place in a queue, unless its topic was deleted since
	light  bool                // it has places in light queues as well
	queue  *consumequeue.Queue // its queue; nil if there was none yet
	entry  consumequeue.Entry
	// extended: the queue gets an extension unit as well. Light queues get none.
	extended bool
	keys     index.Record
}

// A batch is a row of records that were read from the log and are to be dispatched. It
// belongs to one goroutine at a time.
type batch struct {
	capacity   []job
	jobs       []job        // part of room; valid until the view is released
	view       segment.View // backs the jobs
	from, next int64        // log offsets: of the batch, and where the log goes on behind it
	err        error        // why nothing can be read at next
}

func newBatch(records int) *batch { return &batch{capacity: make([]job, records)} }

// A batchReader reads batches from the log: it decodes records and prepares all that
// their dispatch needs, so that the dispatcher has only to store it. It changes nothing,
// and belongs to one goroutine at a time.
//
// The records were written by another processor, and the slots of their keys lie
// anywhere in a large table: each is a miss of the cache, and done one record at
// a time the misses are most of a dispatch. So the reader prefetches a whole batch before
// its first record is dispatched.
type batchReader struct {
	log    *commitlog.Log
	queues *consumequeue.Table
	index  *index.Set // nil: no index
	// indexTags enters tags beside keys.
	indexTags bool
	extended  bool // queues have extensions
	delays    message.DelayLevels
	// deliveryTimes replace those that follow from delays, by log offset; usually nil.
	deliveryTimes map[int64]int64
	// queuesFrom: records before this log offset are in their queues.
	queuesFrom int64
	// indexFrom: records before this log offset are in the index, and are not prepared for
	// it. If it has lost them since, Add prepares them.
	indexFrom int64

	known commitlog.QueueMap[*consumequeue.Queue] // met so far; nil while there is none
}

const (
	jobsAhead  = 16 // records that are prefetched at once
	fetchAhead = 4  // records between the one that is decoded and the one that is prefetched
)

// read reads a batch at a log offset, from the log up to a limit. The rest of a file
// behind a blank record, and a skipped range, are a batch without jobs. If what is next ends
// behind the limit, next stays at the offset, without an error.
func (r *batchReader) read(b *batch, from, limit int64) {
	b.jobs, b.from, b.next = nil, from, from
	b.err = r.fill(b, limit)
}

func (r *batchReader) fill(b *batch, limit int64) (err error) {
	if gap, ok := r.log.Skipped().At(b.from); ok {
		if gap.Contains(b.from) {
			b.next = gap.To
			return nil
		}
		limit = min(limit, gap.From)
	}
	view, fileEnd, err := r.log.Readable(b.from, limit)
	if err != nil {
		return err
	}
	b.view = view
	defer mmap.Recover(&err, mmap.GuardFaults())
	if fileEnd-b.from < message.BlankBytes && fileEnd <= limit { // no room was left for a blank record
		b.next = fileEnd
		return nil
	}
	if size, _ := message.PeekHeader(view.Bytes()); limit < r.log.Committed() && b.from+max(size, message.BlankBytes) > limit {
		return nil // a copy may be confirmed up to within a record
	}
	if isBlank(view.Bytes()) {
		if fileEnd <= limit { // otherwise the file is just being closed
			b.next = fileEnd
		}
		return nil
	}
	b.jobs, err = r.decode(view.Bytes(), b.capacity)
	if len(b.jobs) == 0 {
		return errors.Join(err, errNoRecord)
	}
	for i := range b.jobs {
		b.next += int64(b.jobs[i].record.Size)
	}
	return nil
}

// errNoRecord: there are bytes to dispatch, and they are no record.
var errNoRecord = errors.New("no record to dispatch")

// isBlank reports whether data begins with a blank record, which fills the rest of a file.
func isBlank(data []byte) bool {
	_, magic, err := message.RecordSize(data)
	return err == nil && magic == message.MagicBlank
}

// decode makes jobs of the next records of data, up to the room or to what is no
// record. If there are none it returns why. They are valid as long as data.
func (r *batchReader) decode(data []byte, capacity []job) (jobs []job, err error) {
	for n := range capacity {
		if len(data) == 0 {
			return capacity[:n], nil
		}
		job := &capacity[n]
		if err = message.DecodeInto(&job.record, data); err != nil {
			return capacity[:n], err
		}
		size := job.record.Size
		prefetchRecord(data, fetchAhead*size, size)
		r.prepare(job)
		data = data[size:]
	}
	return capacity, nil
}

// prefetchRecord prefetches what dispatching reads of a record: the head, and topic and
// properties at the end. That a record of this size begins at the position is a guess.
func prefetchRecord(data []byte, at, size int) {
	const part = 128
	if at+size > len(data) {
		return
	}
	mmap.Prefetch(data[at : at+min(part, size)])
	if size > part {
		mmap.Prefetch(data[at+max(part, size-part) : at+size])
	}
}

// prepare finds the queue of a record and makes its unit and its index entry.
func (r *batchReader) prepare(job *job) {
	rec, words := &job.record, job.record.Properties.DispatchValues()
	job.extended = r.extended
	job.queued = message.TransactionOf(rec.SysFlag).Queued() && rec.PhysicalOffset >= r.queuesFrom
	job.light = job.queued && words.Light != nil && message.UsesLightQueues(rec.Topic)
	if job.queued {
		known := r.known.OfBytes(rec.Topic, rec.QueueID)
		if *known == nil {
			*known = r.queues.Get(string(rec.Topic), rec.QueueID)
		}
		job.queue = *known
		job.entry = consumequeue.Entry{PhysicalOffset: rec.PhysicalOffset, Size: int32(rec.Size), TagsCode: rec.TagsCodeOf(words.Tags, r.delays)}
		if len(r.deliveryTimes) > 0 && rec.IsTagsCode(r.deliveryTimes[rec.PhysicalOffset]) {
			job.entry.TagsCode = r.deliveryTimes[rec.PhysicalOffset]
		}
	}
	if r.index == nil {
		return
	}
	keys := &job.keys
	keys.Topic, keys.SysFlag, keys.Physical, keys.StoreMs = rec.Topic, rec.SysFlag, rec.PhysicalOffset, rec.StoreTimestamp
	keys.UniqueKey, keys.Keys = words.UniqueKey, words.Keys
	if r.indexTags {
		keys.Tags = words.Tags
	}
	keys.Unprepare()
	if rec.PhysicalOffset >= r.indexFrom {
		r.index.Prepare(keys)
	}
}
