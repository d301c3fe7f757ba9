package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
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
	end          int64           // offset after the last entry, or first; set by checkUnmatched
	covers       commitlog.Range // log range that the entries refer to; set by checkUnmatched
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
				end := f.base + min(e.To+size, f.size)
				for next = max(next, (f.base+e.From)/size); next*size < end; next++ {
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

// read returns the entry at a queue offset, with its file and its position in that file. It returns
// false if no file covers the offset.
func (q *queue) read(offset int64) (e consumequeue.Entry, f numbered, position int64, ok bool, err error) {
	if offset < q.first || offset >= q.limit {
		return e, f, 0, false, nil
	}
	i := q.files.at(offset * consumequeue.EntryBytes)
	if i < 0 {
		return e, f, 0, false, nil
	}
	f = q.files[i]
	position = offset*consumequeue.EntryBytes - f.base
	b, err := q.src.view(f, position, consumequeue.EntryBytes)
	if err != nil || len(b) < consumequeue.EntryBytes {
		return e, f, position, false, err
	}
	return consumequeue.DecodeEntry(b), f, position, true, nil
}

// A queueTable holds all consume queues of a store.
type queueTable struct {
	byName map[string]map[int32]*queue // keyed by topic and queue id
	all    []*queue                    // sorted by topic and queue id
	r      *Report
	root   string
	// pointsAt holds, for each queue that points past the end of the commit log, the log offset in
	// its first such entry.
	pointsAt map[int64]bool
}

func loadQueues(r *Report, root string) (*queueTable, error) {
	t := &queueTable{byName: make(map[string]map[int32]*queue), r: r, root: root, pointsAt: make(map[int64]bool)}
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
			if err := t.load(root, topic, filepath.Join(dir, name)); err != nil {
				return nil, err
			}
		}
	}
	slices.SortFunc(t.all, func(a, b *queue) int { return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.id, b.id)) })
	r.Queues.Queues = len(t.all)
	var files chain
	for _, q := range t.all {
		files = append(files, q.listed...)
	}
	size := files.usualSize()
	for _, q := range t.all {
		q.listed.auditSizes(r, ConsumeQueue, size, true)
	}
	return t, nil
}

func (t *queueTable) load(root, topic, dir string) error {
	id, ok := consumequeue.ParseID(filepath.Base(dir))
	if !ok {
		t.r.note("ignoring directory %s, whose name is not a queue id", dir)
		return nil
	}
	files, err := listChain(t.r, ConsumeQueue, root, dir)
	if err != nil {
		return err
	}
	t.r.Queues.Files += len(files)
	listed := files
	for _, f := range files {
		if f.base%consumequeue.EntryBytes != 0 || f.size%consumequeue.EntryBytes != 0 {
			severity := Rebuildable
			if f.base%consumequeue.EntryBytes != 0 {
				severity = Fatal
			}
			t.r.fault(severity, ConsumeQueue, f.name, 0, "the file's base offset %d and size %d must be multiples of %d; this queue was not checked", f.base, f.size, consumequeue.EntryBytes)
			files = nil
			break
		}
	}
	q := &queue{topic: topic, id: id, dir: dir, listed: listed, files: files, seen: make([][]uint64, len(files)), src: window{chunk: queueChunk}}
	if n := len(files); n > 0 {
		q.first, q.limit = files[0].base/consumequeue.EntryBytes, files[n-1].end()/consumequeue.EntryBytes
		q.end = q.first
	}
	t.byName[topic][q.id] = q
	t.all = append(t.all, q)
	return nil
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
	if err := t.compare(rec, message.QueuePosition{Topic: rec.Topic, QueueID: rec.QueueID, QueueOffset: rec.QueueOffset}); err != nil {
		return err
	}
	for pos := range rec.LightPositions() {
		// RocketMQ may store a light queue entry at a lower offset than the record lists, so search
		// for the entry.
		at, found, err := t.byName[string(pos.Topic)][pos.QueueID].find(rec.PhysicalOffset, pos.QueueOffset)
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
	points := func(offset int64) int64 {
		e, _, _, ok, failed := q.read(offset)
		if err = errors.Join(err, failed); !ok || e == (consumequeue.Entry{}) {
			return math.MaxInt64
		}
		return e.PhysicalOffset
	}
	if points(guess) == physical {
		return guess, true, err
	}
	offset = q.first + int64(sort.Search(int(q.limit-q.first), func(i int) bool { return points(q.first+int64(i)) >= physical }))
	return offset, points(offset) == physical, err
}

// compare checks that the queue entry at pos matches the record, and reports a fault if it does
// not.
func (t *queueTable) compare(rec *message.Record, pos message.QueuePosition) error {
	topic := string(pos.Topic)
	if rec.PhysicalOffset < t.r.State.DeletedTopics[topic].BeforeIn(pos.QueueID) {
		return nil
	}
	// engine.Open repairs only the entries that the checkpoint does not record as durable.
	severity := derivedSeverity(rec.PhysicalOffset >= t.r.State.positions().QueuesDurable)
	q := t.byName[topic][pos.QueueID]
	if q == nil {
		dir := filepath.Join("consumequeue", topic, strconv.Itoa(int(pos.QueueID)))
		t.r.undispatched(rec, severity, ConsumeQueue, dir, 0, "the consume queue does not exist; it should have an entry for the record at log offset %d (queue offset %d)", rec.PhysicalOffset, pos.QueueOffset)
		return nil
	}
	got, f, position, ok, err := q.read(pos.QueueOffset)
	if err != nil {
		return err
	}
	if !ok {
		if pos.QueueOffset < q.first { // engine.Open may assume that the missing files expired
			severity = Rebuildable
		}
		t.r.undispatched(rec, severity, ConsumeQueue, q.dir, 0, "no queue file covers queue offset %d, which should point at the record at log offset %d", pos.QueueOffset, rec.PhysicalOffset)
		return nil
	}
	fault := func(format string, args ...any) {
		t.r.fault(severity, ConsumeQueue, f.name, position, "the entry at queue offset %d "+format, append([]any{pos.QueueOffset}, args...)...)
	}
	if q.marked(pos.QueueOffset) {
		// Otherwise the record lists a light queue twice.
		if got.PhysicalOffset != rec.PhysicalOffset {
			severity = Rebuildable
			fault("is claimed by two records; the second is at log offset %d", rec.PhysicalOffset)
		}
		return nil
	}
	q.mark(pos.QueueOffset)
	if severity == Rebuildable {
		q.trusted = max(q.trusted, pos.QueueOffset+1)
	}
	// RocketMQ 4.9 runs recovery before it loads its delay table, so the entries that it creates
	// during recovery have no delivery time. Accept those too.
	want := consumequeue.Entry{PhysicalOffset: rec.PhysicalOffset, Size: int32(rec.Size), TagsCode: rec.TagsCode(nil)}
	extended, known := consumequeue.IsExtAddress(got.TagsCode), rec.IsTagsCode(got.TagsCode)
	if extended || known {
		want.TagsCode = got.TagsCode
	}
	sum := &t.r.Queues
	switch {
	case got == consumequeue.Entry{}:
		t.r.undispatched(rec, severity, ConsumeQueue, f.name, position, "the entry at queue offset %d is empty, but should point at the record at log offset %d", pos.QueueOffset, rec.PhysicalOffset)
		return nil
	case got != want:
		fault("is %s, but its record requires %s", entryText(got), entryText(want))
		return nil
	case extended:
		x, ok, err := t.extension(q, got.TagsCode)
		if err != nil {
			return err
		}
		if ok && (!rec.IsTagsCode(x.TagsCode) && x.TagsCode != rec.TagsCode(nil) || x.StoreTimestamp != rec.StoreTimestamp) {
			fault("has an extension entry with tags code %d and store time %d, but its record has tags code %d and store time %d", x.TagsCode, x.StoreTimestamp, rec.TagsCode(nil), rec.StoreTimestamp)
		}
	case !known:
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
		if q.ext, err = listChain(t.r, ConsumeQueue, t.root, dir); err != nil {
			return x, false, err
		}
		q.extListed, q.extSrc.chunk = true, queueChunk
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
		t.r.note("the extension files of %s are missing entries, starting at byte %d", q.dir, offset)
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
			t.r.note("consume queue %s has no files", q.dir)
			continue
		}
		if err := t.checkUnmatched(q, l); err != nil {
			return err
		}
	}
	return nil
}

func (t *queueTable) checkUnmatched(q *queue, l *logWalk) error {
	empty := int64(-1)  // queue offset of the first empty entry in the current gap
	var used, live bool // whether any earlier entry is a message, and one still in the log
	var pastEnd bool    // an earlier entry points past the end of the log
	for offset := range q.offsets() {
		e, f, position, _, err := q.read(offset)
		if err != nil {
			return err
		}
		if e == (consumequeue.Entry{}) {
			if empty < 0 {
				empty = offset
			}
			continue
		}
		// After a crash, engine.Open truncates the queue at the first entry that is neither durable
		// nor valid.
		torn := t.r.State.Abort && offset >= q.trusted
		if empty >= 0 {
			t.r.fault(derivedSeverity(torn && empty >= q.trusted), ConsumeQueue, f.name, position, "the entry at queue offset %d is in use, but the earlier entry at %d is empty", offset, empty)
			empty = -1
		}
		t.r.Queues.Entries++
		q.end = offset + 1
		first := q.covers.To == 0
		if e.Valid() && !e.IsPrefill() {
			if q.covers.To = max(q.covers.To, e.End()); first {
				q.covers.From = e.PhysicalOffset
			}
		}
		fault := func(repaired bool, what string) {
			t.r.fault(derivedSeverity(repaired), ConsumeQueue, f.name, position, "the entry at queue offset %d, %s, %s", offset, entryText(e), what)
		}
		switch {
		case q.marked(offset):
			live, used = true, true
			continue
		case e.IsPrefill():
			// After an expired message, it stands for one that was deleted before its entry was durable.
			if t.r.Queues.Prefill++; used && q.covers.To >= t.r.CommitLog.Min && len(t.r.State.Skipped) == 0 {
				fault(false, "is a pre-fill entry but follows the entry of a message")
			}
			continue
		case !e.Valid():
			fault(torn, "has an invalid offset or size")
		case e.PhysicalOffset < t.r.CommitLog.Min:
			if t.r.Queues.Expired++; live {
				fault(torn, fmt.Sprintf("points before the start of the log at %d, although an earlier entry points into the log", t.r.CommitLog.Min))
			}
		case e.End() > t.r.CommitLog.End:
			if !pastEnd {
				t.pointsAt[e.PhysicalOffset], pastEnd = true, true
			}
			fault(torn || offset >= q.trusted && e.PhysicalOffset >= t.r.CommitLog.End, fmt.Sprintf("points past the end of the log at %d", t.r.CommitLog.End))
		default:
			if _, ok := t.r.skipped(e.PhysicalOffset); ok {
				break
			}
			what, err := l.describe(e.PhysicalOffset)
			if err != nil {
				return err
			}
			// engine.Open rebuilds a queue that starts with deleted records, and truncates a queue
			// when it truncates the log.
			stale := q.covers.From < t.r.State.DeletedTopics[q.topic].BeforeIn(q.id)
			fault(stale || torn && e.PhysicalOffset >= l.firstFault, "points at "+what)
		}
		used = true
	}
	return nil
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
