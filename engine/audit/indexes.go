package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// An indexFile describes an index file on disk.
type indexFile struct {
	index.Listed
	name string // path relative to the store directory
}

func (f *indexFile) items() int { return max(int(f.Header.Count)-1, 0) }

// hasRoom reports whether the file is not full, if it has the given layout.
func (f *indexFile) hasRoom(l index.Layout) bool { return f.items() < l.Items-1 }

// listIndex returns the store's index files in log order.
func listIndex(r *Report, root string) (files []indexFile, err error) {
	entries, others, err := index.List(filepath.Join(root, "index"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("audit: %w", err)
	}
	for _, path := range others {
		r.note("ignoring %s, which is not a store file", filepath.Join("index", filepath.Base(path)))
	}
	for _, e := range entries {
		f := indexFile{e, filepath.Join("index", filepath.Base(e.Path))}
		if f.Bytes < index.HeaderBytes {
			r.fault(Recoverable, Index, f.name, 0,
				"the index file has %d bytes, too few for its %d-byte header", f.Bytes, index.HeaderBytes)
			continue
		}
		files = append(files, f)
	}
	// Index files are named by local time, which can go backward, so sort by log offset instead.
	slices.SortStableFunc(files, func(a, b indexFile) int {
		return cmp.Compare(a.Header.BeginPhysical, b.Header.BeginPhysical)
	})
	return files, nil
}

// An indexWalk reads the items of all index files in step with a scan of the commit log.
type indexWalk struct {
	files  []indexFile
	layout index.Layout // from Options or the latest file; zero if unknown
	given  bool         // the layout is from Options
	exists bool         // at least one index file has items
	report *Report
	log    *logWalk

	content []byte  // contents of files[0]; nil until loaded
	next    int     // number of the next item in files[0]
	last    int64   // log offset in the last item read
	want    []int32 // hashes of the current record's keys
	tags    int32   // hash of the current record's tags; -1 if it has none
}

// loadIndex lists the index files and checks their sizes. The layout is zero if it is unknown.
func loadIndex(r *Report, root string, layout index.Layout, l *logWalk) (*indexWalk, error) {
	files, err := listIndex(r, root)
	if err != nil {
		return nil, err
	}
	r.Index.Files = len(files)
	var sizes chain
	for _, f := range files {
		sizes = append(sizes, numberedFile{name: f.name, size: f.Bytes})
	}
	size := sizes.usualSize()
	given := layout != index.Layout{}
	if given {
		size = layout.FileBytes()
	}
	sizes.auditSizes(r, Index, size)
	files = slices.DeleteFunc(files, func(f indexFile) bool {
		if f.Empty() {
			r.note("index file %s is empty", f.name)
		}
		return f.Empty()
	})
	return &indexWalk{files: files, layout: layout, given: given, exists: len(files) > 0, report: r, log: l}, nil
}

// unsynced reports whether the index file being checked was not yet durable when the store crashed.
// If so, engine.Open checks and repairs every item in it that the saved slots do not cover.
func (w *indexWalk) unsynced() bool {
	s := &w.report.State
	if !s.Abort || len(w.files) == 0 {
		return false
	}
	f := &w.files[0]
	beingFilled := len(w.files) == 1 && f.hasRoom(w.layout)
	return s.Checkpoint == nil || f.Header.EndMs > s.Checkpoint.IndexMs || beingFilled
}

// load reads files[0] and checks its structure. A file whose layout cannot be determined is
// reported as a fault and skipped.
func (w *indexWalk) load() error {
	f := &w.files[0]
	b, err := readSparse(f.Path, f.Bytes)
	if err != nil {
		return err
	}
	if !w.given {
		layout, ok, err := f.Layout(w.layout)
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		if ok {
			w.layout = layout
		}
	}
	if w.layout.FileBytes() != int64(len(b)) {
		w.report.fault(derivedSeverity(w.unsynced()), Index, f.name, 0,
			"cannot determine the number of slots and items in this index file of %d bytes; it is corrupt or truncated",
			len(b))
		w.files = w.files[1:]
		return nil
	}
	w.report.Index.FileSlots, w.report.Index.FileItems = w.layout.Slots, w.layout.Items
	w.content = b
	w.next = 1
	w.checkStructure(f)
	return nil
}

// checkStructure checks the header, the slots and the links of f, which has just been loaded.
func (w *indexWalk) checkStructure(f *indexFile) {
	slots := w.content[index.HeaderBytes:][:w.layout.Slots*index.SlotBytes]
	saved := index.SavedItems(f.Path, slots, f.items(), w.report.State.positions().IndexSlotsSum)
	unfinished := w.unsynced() && f.hasRoom(w.layout)
	w.layout.Audit(w.content, unfinished, func(item int, what string) {
		readByOpen := item == 0 || item > saved
		w.report.fault(derivedSeverity(w.unsynced() && readByOpen), Index, f.name, 0, "%s", what)
	})
	if f.Header.EndMs < 0 { // engine.Open would copy this time to the checkpoint
		w.report.fault(Rebuildable, Index, f.name, 0, "the index header has a negative end time, %d", f.Header.EndMs)
	}
	if f.items() >= w.layout.Items {
		f.Header.Count = 0 // Audit has already reported the invalid count
	}
}

// peek returns the next index item, reporting and skipping items that are not in log order. It
// returns false after the last item of the last file.
func (w *indexWalk) peek() (it index.Item, ok bool, err error) {
	for len(w.files) > 0 {
		if w.content == nil {
			if err := w.load(); err != nil {
				return it, false, err
			}
			continue
		}
		if w.next > w.files[0].items() {
			w.files = w.files[1:]
			w.content = nil
			continue
		}
		it = w.layout.Item(w.content, w.next)
		if w.last <= it.Physical && it.Physical <= w.upperBound() {
			return it, true, nil
		}
		zeroed := it.Physical == 0
		w.fault(w.severity(zeroed),
			"the item points to log offset %d, which is out of order with the neighboring items", it.Physical)
		w.skip()
	}
	return it, false, nil
}

// upperBound returns the highest log offset with which the current item is in order.
func (w *indexWalk) upperBound() int64 {
	f := &w.files[0]
	if w.next >= f.items() {
		return f.Header.EndPhysical
	}
	following := w.layout.Item(w.content, w.next+1).Physical
	if following < w.last {
		return noLimit // the following item is itself out of order
	}
	return following
}

// skip advances to the next index item.
func (w *indexWalk) skip() {
	w.next++
	w.report.Index.Items++
}

// severity rates a fault in the current file, given whether a crash alone can cause that fault.
func (w *indexWalk) severity(crashCanCause bool) Severity {
	return derivedSeverity(crashCanCause && w.unsynced())
}

// fault reports a fault in the current index item.
func (w *indexWalk) fault(s Severity, format string, args ...any) {
	position := index.Reader{Layout: w.layout}.Position(w.next)
	w.report.fault(s, Index, w.files[0].name, position, "item %d: %s", w.next, fmt.Sprintf(format, args...))
}

// record checks that the index has an item for each key of a record. It first checks any unmatched
// items that point to earlier log offsets.
func (w *indexWalk) record(rec *message.Record) error {
	if !message.TransactionOf(rec.SysFlag).Indexed() {
		return nil
	}
	w.want = w.want[:0]
	if key, ok := rec.Properties.Get(message.PropertyUniqueKey); ok {
		w.want = append(w.want, message.KeyHash(rec.Topic, key))
	}
	for key := range rec.Properties.Keys() {
		w.want = append(w.want, message.KeyHash(rec.Topic, key))
	}
	w.tags = -1
	if tags, ok := rec.Properties.Get(message.PropertyTags); ok {
		w.tags = message.TagsIndexHash(rec.Topic, tags)
	}
	if len(w.want) == 0 && w.tags < 0 {
		return nil
	}
	w.report.Index.Keys += int64(len(w.want))
	if err := w.checkUnmatched(rec.PhysicalOffset); err != nil {
		return err
	}
	return w.match(rec)
}

// match compares a record's index items with its keys. An item for the record's tags is accepted
// but not required, because only some writers, such as RocketMQ 5.4 and later, index tags.
func (w *indexWalk) match(rec *message.Record) error {
	missing := slices.Clone(w.want)
	for {
		it, ok, err := w.peek()
		if err != nil {
			return err
		}
		if !ok || it.Physical != rec.PhysicalOffset {
			break
		}
		i := slices.Index(missing, it.Hash)
		switch {
		case i >= 0:
			missing = slices.Delete(missing, i, i+1)
			w.report.Index.Live++
		case slices.Contains(w.want, it.Hash):
			w.report.note("%s, item %d: duplicate index item for a key of the record at offset %d",
				w.files[0].name, w.next, it.Physical)
		case it.Hash == w.tags:
			w.report.Index.Tags++
		default:
			w.fault(Rebuildable, "hash %d does not match any key of the record at offset %d", it.Hash, it.Physical)
		}
		w.pass(it)
	}
	if len(missing) > 0 && w.exists && w.report.State.isConfirmed(rec) {
		w.report.fault(derivedSeverity(w.openAddsKeys(rec)), Index, "index", 0,
			"the index is missing %d of the %d keys of the record at offset %d",
			len(missing), len(w.want), rec.PhysicalOffset)
	}
	return nil
}

// openAddsKeys reports whether engine.Open adds the missing keys of the current record.
func (w *indexWalk) openAddsKeys(rec *message.Record) bool {
	if len(w.files) > 0 {
		return w.unsynced()
	}
	// The index merely ends before the log does.
	return w.report.State.Abort || rec.PhysicalOffset > w.last
}

// pass remembers the log offset of the current index item and advances to the next item.
func (w *indexWalk) pass(it index.Item) {
	w.last = it.Physical
	w.report.Index.PhysicalEnd = it.Physical
	w.skip()
}

// checkUnmatched checks the index items that point below the given log offset and were not matched
// with a record. Such an item is a fault unless its record has expired or is in a skipped corrupt
// range. Pass noLimit to check all remaining items.
func (w *indexWalk) checkUnmatched(offset int64) error {
	for {
		it, ok, err := w.peek()
		if err != nil {
			return err
		}
		if !ok || it.Physical >= offset {
			return nil
		}
		_, skipped := w.report.skipped(it.Physical)
		switch {
		case it.Physical < w.report.CommitLog.Min:
			w.report.Index.Expired++
		case offset == noLimit && it.Physical >= w.report.CommitLog.End:
			w.fault(derivedSeverity(w.unsynced()), "the item points to log offset %d, but the log ends at offset %d",
				it.Physical, w.report.CommitLog.End)
		case !skipped:
			what, err := w.log.describe(it.Physical)
			if err != nil {
				return err
			}
			// Recovery either truncates the log and the index at the log's first fault, or that
			// fault is fatal anyway.
			afterLogFault := it.Physical >= w.log.firstFault
			w.fault(w.severity(afterLogFault),
				"expected a record with keys at log offset %d, but found %s", it.Physical, what)
		}
		w.pass(it)
	}
}

// checkRemaining checks the index items that remain after the last record has been matched.
func (w *indexWalk) checkRemaining() error {
	if err := w.checkUnmatched(noLimit); err != nil {
		return err
	}
	if !w.exists && w.report.Index.Keys > 0 {
		w.report.note("the store has no index, although the records in the log have %d keys", w.report.Index.Keys)
	}
	return nil
}
