package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"strconv"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// queueChunk is how much of a queue is read at once. Many queues are read in turn.
const queueChunk = 4 << 10

// A queue is one consume queue as it lies on disk.
type queue struct {
	topic        string
	id           int32
	dir          string // relative to the store
	listed       chain  // all of its files
	files        chain  // the same, or none if they cannot hold entries
	first, limit int64  // queue offsets that the files have place for
	src          window
	seen         []uint64        // bit for each unit from the first on: a record has it; nil if none has
	end          int64           // queue offset behind the last unit, once restOf has run
	covers       commitlog.Range // the records from its first entry to its last, once restOf has run
	trusted      int64           // queue offset after the last entry that Open does not compare with the log

	ext       chain // of its extension; listed when the first unit leads there
	extSrc    window
	extListed bool
	extLacks  bool // a unit, which was noted
}

func (q *queue) mark(offset int64) {
	if q.seen == nil {
		q.seen = make([]uint64, (q.limit-q.first+63)/64)
	}
	n := offset - q.first
	q.seen[n/64] |= 1 << (n % 64)
}

func (q *queue) marked(offset int64) bool {
	n := offset - q.first
	return q.seen != nil && q.seen[n/64]&(1<<(n%64)) != 0
}

// read returns the unit at a queue offset, and where it is; false if no file has that
// place.
func (q *queue) read(offset int64) (u consumequeue.Entry, f numbered, position int64, ok bool, err error) {
	if offset < q.first || offset >= q.limit {
		return u, f, 0, false, nil
	}
	i := q.files.at(offset * consumequeue.EntryBytes)
	if i < 0 {
		return u, f, 0, false, nil
	}
	f = q.files[i]
	position = offset*consumequeue.EntryBytes - f.base
	b, err := q.src.view(f, position, consumequeue.EntryBytes)
	if err != nil || len(b) < consumequeue.EntryBytes {
		return u, f, position, false, err
	}
	return consumequeue.DecodeEntry(b), f, position, true, nil
}

// queueTable is all consume queues of a store.
type queueTable struct {
	byName map[string]map[int32]*queue // topic, queue id
	all    []*queue                    // by topic, then id
	r      *Report
	root   string
	// pointsAt has, for each queue, the log offset in its first entry that points past the log end.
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
	id, err := strconv.ParseInt(filepath.Base(dir), 10, 32)
	if err != nil || id < 0 {
		t.r.note("%s is no queue", dir)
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
			t.r.fault(severity, ConsumeQueue, f.name, 0, "base %d and size %d are to be multiples of %d; the queue is left out", f.base, f.size, consumequeue.EntryBytes)
			files = nil
			break
		}
	}
	q := &queue{topic: topic, id: int32(id), dir: dir, listed: listed, files: files, src: window{chunk: queueChunk}}
	if n := len(files); n > 0 {
		q.first, q.limit = files[0].base/consumequeue.EntryBytes, files[n-1].end()/consumequeue.EntryBytes
	}
	t.byName[topic][q.id] = q
	t.all = append(t.all, q)
	return nil
}

// subdirectories lists the directories in a directory below root; none if it is
// missing. Anything else in it becomes a note.
func subdirectories(r *Report, root, dir string) (names []string, err error) {
	entries, err := fsutil.ReadDir(filepath.Join(root, dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("audit: list %s: %w", dir, err)
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		} else {
			r.note("%s is none of the store's directories", filepath.Join(dir, e.Name()))
		}
	}
	return names, nil
}

// record compares the units of a record with it: that in its own queue, and those in light
// queues.
func (t *queueTable) record(rec *message.Record) error {
	if !message.TransactionOf(rec.SysFlag).Queued() {
		return nil
	}
	if err := t.place(rec, message.Place{Topic: rec.Topic, QueueID: rec.QueueID, QueueOffset: rec.QueueOffset}); err != nil {
		return err
	}
	for place := range rec.LightPlaces() {
		// RocketMQ has put units before their offsets; see the engine's enqueueLight.
		at, found, err := t.byName[string(place.Topic)][place.QueueID].find(rec.PhysicalOffset, place.QueueOffset)
		if err != nil {
			return err
		}
		if found {
			place.QueueOffset = at
		} else if !message.TakesLightPlaces(rec.Topic) {
			continue
		}
		if err := t.place(rec, place); err != nil {
			return err
		}
	}
	return nil
}

// find returns the queue offset of the unit that points at a log offset: guess, or what a
// search finds. A nil queue has none.
func (q *queue) find(physical, guess int64) (offset int64, found bool, err error) {
	if q == nil {
		return 0, false, nil
	}
	points := func(offset int64) int64 {
		u, _, _, ok, failed := q.read(offset)
		if err = errors.Join(err, failed); !ok || u == (consumequeue.Entry{}) {
			return math.MaxInt64
		}
		return u.PhysicalOffset
	}
	if points(guess) == physical {
		return guess, true, err
	}
	offset = q.first + int64(sort.Search(int(q.limit-q.first), func(i int) bool { return points(q.first+int64(i)) >= physical }))
	return offset, points(offset) == physical, err
}

// place compares the unit at one place of a record with it.
func (t *queueTable) place(rec *message.Record, place message.Place) error {
	topic := string(place.Topic)
	if rec.PhysicalOffset < t.r.State.DeletedTopics[topic].BeforeIn(place.QueueID) {
		return nil
	}
	// Open compares the queues with the log from their durable offset on.
	severity := derived(rec.PhysicalOffset >= t.r.State.positions().QueuesDurable)
	q := t.byName[topic][place.QueueID]
	if q == nil {
		dir := filepath.Join("consumequeue", topic, strconv.Itoa(int(place.QueueID)))
		t.r.undispatched(rec, severity, ConsumeQueue, dir, 0, "queue is missing, but the record at offset %d belongs in it, at queue offset %d", rec.PhysicalOffset, place.QueueOffset)
		return nil
	}
	got, f, position, ok, err := q.read(place.QueueOffset)
	if err != nil {
		return err
	}
	if !ok {
		if place.QueueOffset < q.first { // Open may take the missing files for expired ones
			severity = Rebuildable
		}
		t.r.undispatched(rec, severity, ConsumeQueue, q.dir, 0, "no file has queue offset %d, where the record at offset %d belongs", place.QueueOffset, rec.PhysicalOffset)
		return nil
	}
	fault := func(format string, args ...any) {
		t.r.fault(severity, ConsumeQueue, f.name, position, "queue offset %d "+format, append([]any{place.QueueOffset}, args...)...)
	}
	if q.marked(place.QueueOffset) {
		if got.PhysicalOffset != rec.PhysicalOffset { // else the record names a light queue twice
			severity = Rebuildable
			fault("is that of two records, the second at offset %d", rec.PhysicalOffset)
		}
		return nil
	}
	q.mark(place.QueueOffset)
	if severity == Rebuildable {
		q.trusted = max(q.trusted, place.QueueOffset+1)
	}
	// RocketMQ 4.9 recovers before it knows its table of delays: units that it creates
	// then have no time of delivery.
	want := consumequeue.Entry{PhysicalOffset: rec.PhysicalOffset, Size: int32(rec.Size), TagsCode: rec.TagsCode(nil)}
	extended, known := consumequeue.IsExtAddress(got.TagsCode), rec.IsTagsCode(got.TagsCode)
	if extended || known {
		want.TagsCode = got.TagsCode
	}
	sum := &t.r.Queues
	switch {
	case got == consumequeue.Entry{}:
		t.r.undispatched(rec, severity, ConsumeQueue, f.name, position, "queue offset %d is empty, the record at offset %d is missing", place.QueueOffset, rec.PhysicalOffset)
		return nil
	case got != want:
		fault("is %s, but the record there is %s", unitText(got), unitText(want))
		return nil
	case extended:
		sum.Extended++
		x, ok, err := t.extension(q, got.TagsCode)
		if err != nil {
			return err
		}
		if ok && (!rec.IsTagsCode(x.TagsCode) && x.TagsCode != rec.TagsCode(nil) || x.StoreTimestampMs != rec.StoreTimestamp) {
			fault("has an extension unit with tags code %d and time %d, but the record has %d and %d", x.TagsCode, x.StoreTimestampMs, rec.TagsCode(nil), rec.StoreTimestamp)
		}
	case !known:
		sum.Untimed++
	}
	sum.Live++
	sum.PhysicalEnd = max(sum.PhysicalEnd, got.End())
	return nil
}

// extension returns the extension unit at an address of a queue. The first that is missing
// is noted: a reader does without.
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
	if !ok && !q.extLacks {
		q.extLacks = true
		t.r.note("the extension of %s lacks units, the first at byte %d", q.dir, offset)
	}
	return x, ok, nil
}

func unitText(u consumequeue.Entry) string {
	return fmt.Sprintf("(offset %d, size %d, tags code %d)", u.PhysicalOffset, u.Size, u.TagsCode)
}

// unclaimed audits the units that no record of the log has claimed. It runs after the
// whole log was walked.
func (t *queueTable) unclaimed(l *logWalk) error {
	for _, q := range t.all {
		if len(q.files) == 0 {
			t.r.note("%s is a queue without files", q.dir)
			continue
		}
		if err := t.restOf(q, l); err != nil {
			return err
		}
	}
	return nil
}

func (t *queueTable) restOf(q *queue, l *logWalk) error {
	empty := int64(-1)  // queue offset of the first empty unit
	var used, live bool // one stood before: of a message, of a record in the log
	var pastEnd bool    // an earlier entry points past the end of the log
	for offset := q.first; offset < q.limit; offset++ {
		u, f, position, ok, err := q.read(offset)
		if err != nil {
			return err
		}
		if !ok {
			continue // between two files, which is a fault by itself
		}
		if u == (consumequeue.Entry{}) {
			if empty < 0 {
				empty = offset
			}
			continue
		}
		// After a crash Open ends the queue at the first entry that is neither durable nor valid.
		torn := t.r.State.Abort && offset >= q.trusted
		if empty >= 0 {
			t.r.fault(derived(torn && empty >= q.trusted), ConsumeQueue, f.name, position, "queue offset %d is in use, but %d is empty", offset, empty)
			empty = -1
		}
		t.r.Queues.Entries++
		q.end = offset + 1
		first := q.covers.To == 0
		if u.Valid() && !u.IsPrefill() {
			if q.covers.To = max(q.covers.To, u.End()); first {
				q.covers.From = u.PhysicalOffset
			}
		}
		fault := func(repaired bool, what string) {
			t.r.fault(derived(repaired), ConsumeQueue, f.name, position, "queue offset %d is %s: %s", offset, unitText(u), what)
		}
		switch {
		case q.marked(offset):
			live, used = true, true
			continue
		case u.IsPrefill():
			if t.r.Queues.Prefill++; used && len(t.r.State.Skipped) == 0 {
				fault(false, "a pre-fill unit behind one of a message")
			}
			continue
		case !u.Valid():
			fault(torn, "no unit can be like that")
		case u.PhysicalOffset < t.r.CommitLog.Min:
			if t.r.Queues.Expired++; live {
				fault(torn, fmt.Sprintf("points before the log, which begins at %d, behind a unit that does not", t.r.CommitLog.Min))
			}
		case u.End() > t.r.CommitLog.End:
			if !pastEnd {
				t.pointsAt[u.PhysicalOffset], pastEnd = true, true
			}
			fault(torn || offset >= q.trusted && u.PhysicalOffset >= t.r.CommitLog.End, fmt.Sprintf("points behind the end of the log, %d", t.r.CommitLog.End))
		default:
			if _, ok := t.r.skipped(u.PhysicalOffset); ok {
				break
			}
			what, err := l.describe(u.PhysicalOffset)
			if err != nil {
				return err
			}
			// Open rebuilds a queue that starts with deleted records, and truncates it with the log.
			stale := q.covers.From < t.r.State.DeletedTopics[q.topic].BeforeIn(q.id)
			fault(stale || torn && u.PhysicalOffset >= l.firstFault, "points at "+what)
		}
		used = true
	}
	return nil
}

// describe returns what is at a log offset that a unit or an item of no record points at.
func (l *logWalk) describe(offset int64) (string, error) {
	rec, missing, err := l.at(offset)
	if missing != "" || err != nil {
		return missing, err
	}
	return fmt.Sprintf("a record of topic %s, queue %d, queue offset %d", rec.Topic, rec.QueueID, rec.QueueOffset), nil
}
