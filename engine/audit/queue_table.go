package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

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
