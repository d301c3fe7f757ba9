package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path/filepath"
	"slices"
	"sort"
	"strconv"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// queueChunk is the read size for consume queue files, in bytes. It is small because every queue
// has its own buffer.
const queueChunk = 4 << 10

// A queue describes one consume queue on disk.
type queue struct {
	topic        string
	id           int32
	dir          string // path relative to the store directory
	listed       chain  // all files in the directory
	files        chain  // same as listed, or nil if a file is misaligned
	first, limit int64  // range of queue offsets that the files cover
	src          window
	seen         [][]uint64      // for each file, a bitmap of the entries matched with a record
	end          int64           // offset after the last entry, or first; set by queueWalk
	covers       commitlog.Range // log range that the entries refer to; set by queueWalk
	trusted      int64           // engine.Open does not verify entries below this offset

	ext        chain // extension files; listed on first use
	extSrc     window
	extListed  bool
	extMissing bool // a missing extension entry has been reported
}

// offsets iterates over the queue offsets that the files cover, in ascending order. Of the empty
// entries in a hole of a file, it yields only the first. It skips the gaps between files, which a
// stray file can make arbitrarily large.
func (q *queue) offsets() iter.Seq[int64] {
	const size = consumequeue.EntryBytes
	return func(yield func(int64) bool) {
		var next int64
		for _, f := range q.files {
			extents, err := dataExtents(f.path, 0, f.size)
			if err != nil { // reading the entries reports the error
				extents = []segment.Extent{{To: f.size}}
			}
			extents = slices.Insert(extents, 0, segment.Extent{}) // the file may start with a hole
			for _, e := range extents {
				next = max(next, (f.base+e.From)/size)
				end := f.base + min(e.To+size, f.size) // includes the first entry of the next hole
				for ; next*size < end; next++ {
					if !yield(next) {
						return
					}
				}
			}
		}
	}
}

// seenBit returns the word of q.seen and the mask for a queue offset, which a file must cover.
func (q *queue) seenBit(offset int64) (word *uint64, mask uint64) {
	i := q.files.at(offset * consumequeue.EntryBytes)
	f := q.files[i]
	if q.seen[i] == nil {
		q.seen[i] = make([]uint64, (f.size/consumequeue.EntryBytes+63)/64)
	}
	n := offset - f.base/consumequeue.EntryBytes
	return &q.seen[i][n/64], 1 << (n % 64)
}

func (q *queue) mark(offset int64) {
	word, mask := q.seenBit(offset)
	*word |= mask
}

func (q *queue) marked(offset int64) bool {
	word, mask := q.seenBit(offset)
	return *word&mask != 0
}

// fileOf returns the file that covers a queue offset, and the entry's position in it.
func (q *queue) fileOf(offset int64) (f numberedFile, position int64, ok bool) {
	i := q.files.at(offset * consumequeue.EntryBytes)
	if i < 0 || offset < q.first || offset >= q.limit {
		return f, 0, false
	}
	f = q.files[i]
	return f, offset*consumequeue.EntryBytes - f.base, true
}

// place returns where a fault of the entry at a queue offset is reported: in its file if there is
// one, and otherwise in the queue's directory.
func (q *queue) place(offset int64) (name string, position int64) {
	if f, position, ok := q.fileOf(offset); ok {
		return f.name, position
	}
	return q.dir, 0
}

// read returns the entry at a queue offset. It is empty if no file covers the offset.
func (q *queue) read(offset int64) (consumequeue.Entry, error) {
	f, position, ok := q.fileOf(offset)
	if !ok {
		return consumequeue.Entry{}, nil
	}
	b, err := q.src.view(f, position, consumequeue.EntryBytes)
	if err != nil || len(b) < consumequeue.EntryBytes {
		return consumequeue.Entry{}, err
	}
	return consumequeue.DecodeEntry(b), nil
}

func isEmpty(e consumequeue.Entry) bool { return e == consumequeue.Entry{} }

// search does a binary search for the first queue offset in [from, to) whose entry has reached some
// point. If there is none, it returns the end of that range.
func (q *queue) search(from, to int64, reached func(int64, consumequeue.Entry) (bool, error)) (int64, error) {
	var failure error
	n := sort.Search(int(to-from), func(i int) bool {
		offset := from + int64(i)
		e, readErr := q.read(offset)
		ok, err := reached(offset, e)
		failure = errors.Join(failure, readErr, err)
		return ok || failure != nil
	})
	return from + int64(n), failure
}

// A queueTable holds all consume queues of a store.
type queueTable struct {
	byName map[string]map[int32]*queue // keyed by topic and queue id
	all    []*queue                    // sorted by topic and queue id
	report *Report
	root   string
	// pointsAt holds, for each queue that points past the end of the commit log, the log offset in
	// its first such entry.
	pointsAt map[int64]bool
}

// loadQueues lists the files of all queues and checks their names and sizes.
func loadQueues(r *Report, root string) (*queueTable, error) {
	t := &queueTable{
		byName:   make(map[string]map[int32]*queue),
		report:   r,
		root:     root,
		pointsAt: make(map[int64]bool),
	}
	topics, err := subdirectories(r, root, "consumequeue")
	if err != nil {
		return nil, err
	}
	for _, topic := range topics {
		dir := filepath.Join("consumequeue", topic)
		ids, err := subdirectories(r, root, dir)
		if err != nil {
			return nil, err
		}
		t.byName[topic] = make(map[int32]*queue)
		for _, name := range ids {
			if err := t.load(topic, filepath.Join(dir, name)); err != nil {
				return nil, err
			}
		}
	}
	slices.SortFunc(t.all, func(a, b *queue) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.id, b.id))
	})
	r.Queues.Queues = len(t.all)
	var files chain
	for _, q := range t.all {
		files = append(files, q.listed...)
	}
	size := files.usualSize()
	for _, q := range t.all {
		q.listed.auditSizes(r, ConsumeQueue, size)
	}
	return t, nil
}

// load adds the queue in dir, a path relative to the store directory.
func (t *queueTable) load(topic, dir string) error {
	id, ok := consumequeue.ParseID(filepath.Base(dir))
	if !ok {
		t.report.note("ignoring directory %s, whose name is not a queue id", dir)
		return nil
	}
	files, err := listChain(t.report, ConsumeQueue, t.root, dir)
	if err != nil {
		return err
	}
	t.report.Queues.Files += len(files)
	q := &queue{topic: topic, id: id, dir: dir, listed: files, src: window{chunk: queueChunk}}
	aligned := t.checkAligned(files)
	if aligned && len(files) > 0 {
		q.files = files
		q.seen = make([][]uint64, len(files))
		q.first = files[0].base / consumequeue.EntryBytes
		q.limit = files[len(files)-1].end() / consumequeue.EntryBytes
		q.end = q.first
	}
	t.byName[topic][q.id] = q
	t.all = append(t.all, q)
	return nil
}

// checkAligned reports a fault and returns false unless all files hold whole entries.
func (t *queueTable) checkAligned(files chain) bool {
	for _, f := range files {
		var severity Severity
		switch {
		case f.base%consumequeue.EntryBytes != 0:
			severity = Fatal
		case f.size%consumequeue.EntryBytes != 0:
			severity = Rebuildable
		default:
			continue
		}
		t.report.fault(severity, ConsumeQueue, f.name, 0,
			"the file's base offset %d and size %d must be multiples of %d; this queue was not checked",
			f.base, f.size, consumequeue.EntryBytes)
		return false
	}
	return true
}

// subdirectories lists the subdirectories of dir under root, or none if dir does not exist. It
// reports other directory entries as notes.
func subdirectories(r *Report, root, dir string) (names []string, err error) {
	entries, err := fsutil.ReadDir(filepath.Join(root, dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("audit: list %s: %w", dir, err)
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		} else {
			r.note("ignoring %s, which is not a store directory", filepath.Join(dir, e.Name()))
		}
	}
	return names, nil
}

// record checks that a record has a matching entry in its consume queue, and in each light message
// queue (RocketMQ's LMQ) that it lists.
func (t *queueTable) record(rec *message.Record) error {
	if !message.TransactionOf(rec.SysFlag).Queued() {
		return nil
	}
	own := message.QueuePosition{Topic: rec.Topic, QueueID: rec.QueueID, QueueOffset: rec.QueueOffset}
	if err := t.compare(rec, own); err != nil {
		return err
	}
	for pos := range rec.LightPositions() {
		// RocketMQ may store a light queue entry at a lower offset than the record lists, so search
		// for the entry.
		light := t.byName[string(pos.Topic)][pos.QueueID]
		at, found, err := light.find(rec.PhysicalOffset, pos.QueueOffset)
		if err != nil {
			return err
		}
		if found {
			pos.QueueOffset = at
		} else if !message.UsesLightQueues(rec.Topic) {
			continue
		}
		if err := t.compare(rec, pos); err != nil {
			return err
		}
	}
	return nil
}

// find returns the queue offset of the entry that points to the given log offset. It first checks
// the queue offset in the parameter "guess", and then does a binary search. A nil queue has no
// entries.
func (q *queue) find(physical, guess int64) (offset int64, found bool, err error) {
	if q == nil {
		return 0, false, nil
	}
	if found, err := q.pointsTo(guess, physical); found || err != nil {
		return guess, found, err
	}
	offset, err = q.search(q.first, q.limit, func(_ int64, e consumequeue.Entry) (bool, error) {
		return isEmpty(e) || e.PhysicalOffset >= physical, nil
	})
	if err != nil {
		return 0, false, err
	}
	found, err = q.pointsTo(offset, physical)
	return offset, found, err
}

// pointsTo reports whether the entry at a queue offset points to the given log offset.
func (q *queue) pointsTo(offset, physical int64) (bool, error) {
	e, err := q.read(offset)
	return !isEmpty(e) && e.PhysicalOffset == physical, err
}

// entryFault reports a fault in the entry at a queue offset. The text continues "the entry at queue
// offset N".
func (t *queueTable) entryFault(q *queue, offset int64, s Severity, format string, args ...any) {
	name, position := q.place(offset)
	t.report.fault(s, ConsumeQueue, name, position,
		"the entry at queue offset %d %s", offset, fmt.Sprintf(format, args...))
}

// compare checks that the queue entry at pos matches the record, and reports a fault if it does
// not.
func (t *queueTable) compare(rec *message.Record, pos message.QueuePosition) error {
	topic := string(pos.Topic)
	if rec.PhysicalOffset < t.report.State.DeletedTopics[topic].BeforeIn(pos.QueueID) {
		return nil
	}
	// engine.Open repairs only the entries that the checkpoint does not record as durable.
	severity := derivedSeverity(rec.PhysicalOffset >= t.report.State.positions().QueuesDurable)
	q := t.byName[topic][pos.QueueID]
	if q == nil {
		if t.report.State.needsEntry(rec) {
			dir := filepath.Join("consumequeue", topic, strconv.Itoa(int(pos.QueueID)))
			t.report.fault(severity, ConsumeQueue, dir, 0,
				"the consume queue does not exist; it should have an entry for the record at log offset %d (queue offset %d)",
				rec.PhysicalOffset, pos.QueueOffset)
		}
		return nil
	}
	if _, _, ok := q.fileOf(pos.QueueOffset); ok {
		return t.claim(q, pos.QueueOffset, rec, severity)
	}
	if pos.QueueOffset < q.first { // engine.Open may assume that the missing files expired
		severity = Rebuildable
	}
	if t.report.State.needsEntry(rec) {
		t.report.fault(severity, ConsumeQueue, q.dir, 0,
			"no queue file covers queue offset %d, which should point at the record at log offset %d",
			pos.QueueOffset, rec.PhysicalOffset)
	}
	return nil
}

// claim marks the entry at a queue offset as belonging to a record, and checks it. A wrong entry is
// a fault of the given severity.
func (t *queueTable) claim(q *queue, offset int64, rec *message.Record, s Severity) error {
	got, err := q.read(offset)
	if err != nil {
		return err
	}
	if q.marked(offset) {
		if got.PhysicalOffset != rec.PhysicalOffset { // otherwise the record lists a light queue twice
			t.entryFault(q, offset, Rebuildable,
				"is claimed by two records; the second is at log offset %d", rec.PhysicalOffset)
		}
		return nil
	}
	q.mark(offset)
	if s == Rebuildable {
		q.trusted = max(q.trusted, offset+1)
	}
	if !isEmpty(got) {
		return t.checkEntry(q, offset, got, rec, s)
	}
	if t.report.State.needsEntry(rec) {
		t.entryFault(q, offset, s, "is empty, but should point at the record at log offset %d", rec.PhysicalOffset)
	}
	return nil
}

// checkEntry compares an entry and its extension with their record, and counts a matching entry.
func (t *queueTable) checkEntry(q *queue, offset int64, got consumequeue.Entry, rec *message.Record, s Severity) error {
	// RocketMQ 4.9 runs recovery before it loads its delay table, so the entries that it creates
	// during recovery have no delivery time. Accept those too.
	untimedCode := rec.TagsCode(nil)
	want := consumequeue.Entry{PhysicalOffset: rec.PhysicalOffset, Size: int32(rec.Size), TagsCode: untimedCode}
	extended := consumequeue.IsExtAddress(got.TagsCode)
	regularCode := rec.IsTagsCode(got.TagsCode)
	if extended || regularCode {
		want.TagsCode = got.TagsCode
	}
	sum := &t.report.Queues
	switch {
	case got != want:
		t.entryFault(q, offset, s, "is %s, but its record requires %s", entryText(got), entryText(want))
		return nil
	case extended:
		x, ok, err := t.extension(q, got.TagsCode)
		if err != nil {
			return err
		}
		codeMatches := rec.IsTagsCode(x.TagsCode) || x.TagsCode == untimedCode
		matches := codeMatches && x.StoreTimestamp == rec.StoreTimestamp
		if ok && !matches {
			t.entryFault(q, offset, s,
				"has an extension entry with tags code %d and store time %d, but its record has tags code %d and store time %d",
				x.TagsCode, x.StoreTimestamp, untimedCode, rec.StoreTimestamp)
		}
	case !regularCode:
		sum.Untimed++
	}
	sum.Live++
	sum.PhysicalEnd = max(sum.PhysicalEnd, got.End())
	return nil
}

// extension returns the entry at an address in a queue's extension files (ConsumeQueueExt). A
// missing entry is not a fault, because readers then use the record itself. The report gets one
// note per queue about missing entries.
func (t *queueTable) extension(q *queue, address int64) (x consumequeue.ExtEntry, ok bool, err error) {
	if !q.extListed {
		dir := filepath.Join("consumequeue_ext", q.topic, strconv.Itoa(int(q.id)))
		if q.ext, err = listChain(t.report, ConsumeQueue, t.root, dir); err != nil {
			return x, false, err
		}
		q.extListed = true
		q.extSrc.chunk = queueChunk
	}
	offset := consumequeue.ExtOffset(address)
	if i := q.ext.at(offset); i >= 0 {
		f := q.ext[i]
		b, err := q.extSrc.view(f, offset-f.base, consumequeue.MaxExtEntryBytes)
		if err != nil {
			return x, false, err
		}
		x, ok = consumequeue.DecodeExt(b, f.end()-offset, nil)
	}
	if !ok && !q.extMissing {
		q.extMissing = true
		t.report.note("the extension files of %s are missing entries, starting at byte %d", q.dir, offset)
	}
	return x, ok, nil
}

func entryText(e consumequeue.Entry) string {
	return fmt.Sprintf("(offset %d, size %d, tags code %d)", e.PhysicalOffset, e.Size, e.TagsCode)
}

// checkRemaining checks the queue entries that were not matched with a record. The whole log must
// have been scanned already.
func (t *queueTable) checkRemaining(l *logWalk) error {
	for _, q := range t.all {
		if len(q.files) == 0 {
			t.report.note("consume queue %s has no files", q.dir)
			continue
		}
		walk := queueWalk{table: t, queue: q, log: l, report: t.report}
		if err := walk.run(); err != nil {
			return err
		}
	}
	return nil
}

// A queueWalk reads one queue after the scan of the log. It counts the entries, and checks those
// that no record has claimed.
type queueWalk struct {
	table  *queueTable
	queue  *queue
	log    *logWalk
	report *Report

	// These fields describe the entries before the current one.
	sawMessage bool // one is not a placeholder
	sawLive    bool // one belongs to a record in the log
	sawPastEnd bool // one points past the end of the log
}

func (w *queueWalk) run() error {
	q := w.queue
	firstEmpty := int64(-1) // queue offset at which the current gap begins
	for offset := range q.offsets() {
		e, err := q.read(offset)
		if err != nil {
			return err
		}
		if isEmpty(e) {
			if firstEmpty < 0 {
				firstEmpty = offset
			}
			continue
		}
		if firstEmpty >= 0 {
			severity := derivedSeverity(w.mayBeTorn(firstEmpty))
			w.table.entryFault(q, offset, severity, "is in use, but the earlier entry at %d is empty", firstEmpty)
			firstEmpty = -1
		}
		if err := w.visit(offset, e); err != nil {
			return err
		}
	}
	return nil
}

// mayBeTorn reports whether the entry at a queue offset was not durable when the store crashed.
// engine.Open truncates the queue at the first such entry that is invalid.
func (w *queueWalk) mayBeTorn(offset int64) bool {
	return w.report.State.Abort && offset >= w.queue.trusted
}

// visit counts and checks an entry that is not empty.
func (w *queueWalk) visit(offset int64, e consumequeue.Entry) error {
	q := w.queue
	w.report.Queues.Entries++
	q.end = offset + 1
	if e.IsMessage() {
		if q.covers.To == 0 {
			q.covers.From = e.PhysicalOffset
		}
		q.covers.To = max(q.covers.To, e.End())
	}
	switch {
	case q.marked(offset):
		w.sawMessage = true
		w.sawLive = true
	case e.IsPrefill():
		w.report.Queues.Prefill++
		// After an expired message, it stands for one that was deleted before its entry was
		// durable.
		afterUnexpired := w.sawMessage && q.covers.To >= w.report.CommitLog.Min
		if afterUnexpired && len(w.report.State.Skipped) == 0 {
			w.fault(offset, e, Rebuildable, "is a pre-fill entry but follows the entry of a message")
		}
	default:
		w.sawMessage = true
		return w.checkUnclaimed(offset, e)
	}
	return nil
}

// checkUnclaimed reports a fault unless the record of an entry has expired or is skipped.
func (w *queueWalk) checkUnclaimed(offset int64, e consumequeue.Entry) error {
	q := w.queue
	logMin, logEnd := w.report.CommitLog.Min, w.report.CommitLog.End
	torn := w.mayBeTorn(offset)
	_, skipped := w.report.skipped(e.PhysicalOffset)
	switch {
	case !e.Valid():
		w.fault(offset, e, derivedSeverity(torn), "has an invalid offset or size")
	case e.PhysicalOffset < logMin:
		w.report.Queues.Expired++
		if w.sawLive {
			w.fault(offset, e, derivedSeverity(torn),
				"points before the start of the log at %d, although an earlier entry points into the log", logMin)
		}
	case e.End() > logEnd:
		if !w.sawPastEnd {
			w.sawPastEnd = true
			w.table.pointsAt[e.PhysicalOffset] = true
		}
		truncatedByOpen := offset >= q.trusted && e.PhysicalOffset >= logEnd
		w.fault(offset, e, derivedSeverity(torn || truncatedByOpen), "points past the end of the log at %d", logEnd)
	case !skipped:
		what, err := w.log.describe(e.PhysicalOffset)
		if err != nil {
			return err
		}
		// engine.Open rebuilds a queue that starts with deleted records, and truncates a queue when
		// it truncates the log.
		rebuiltByOpen := q.covers.From < w.report.State.DeletedTopics[q.topic].BeforeIn(q.id)
		truncatedByOpen := torn && e.PhysicalOffset >= w.log.firstFault
		w.fault(offset, e, derivedSeverity(rebuiltByOpen || truncatedByOpen), "points at %s", what)
	}
	return nil
}

// fault is like queueTable.entryFault, but also shows the entry.
func (w *queueWalk) fault(offset int64, e consumequeue.Entry, s Severity, format string, args ...any) {
	name, position := w.queue.place(offset)
	w.report.fault(s, ConsumeQueue, name, position,
		"the entry at queue offset %d, %s, %s", offset, entryText(e), fmt.Sprintf(format, args...))
}

// describe says what the log contains at an offset, for reporting a queue entry or index item that
// matches no record.
func (l *logWalk) describe(offset int64) (string, error) {
	rec, missing, err := l.at(offset)
	if missing != "" || err != nil {
		return missing, err
	}
	return fmt.Sprintf("a record of topic %s, queue %d, queue offset %d", rec.Topic, rec.QueueID, rec.QueueOffset), nil
}
