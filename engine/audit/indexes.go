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
			r.fault(Recoverable, Index, f.name, 0, "the index file has %d bytes, too few for its %d-byte header", f.Bytes, index.HeaderBytes)
			continue
		}
		files = append(files, f)
	}
	// Index files are named by local time, which can go backward, so sort by log offset instead.
	slices.SortStableFunc(files, func(a, b indexFile) int { return cmp.Compare(a.Header.BeginPhysical, b.Header.BeginPhysical) })
	return files, nil
}

// An indexWalk reads the items of all index files in step with a scan of the commit log.
type indexWalk struct {
	files  []indexFile
	layout index.Layout // from Options or the latest file; zero if unknown
	given  bool
	exists bool // at least one index file has items
	r      *Report
	l      *logWalk

	content []byte // contents of files[0]; nil until loaded
	next    int    // number of the next item in files[0]
	last    int64  // log offset in the last item read
	want    []int32
	tags    int32 // hash of the current record's tags; -1 if it has none
}

func loadIndex(r *Report, root string, layout index.Layout, l *logWalk) (*indexWalk, error) {
	files, err := listIndex(r, root)
	if err != nil {
		return nil, err
	}
	r.Index.Files = len(files)
	var sizes chain
	for _, f := range files {
		sizes = append(sizes, numbered{name: f.name, size: f.Bytes})
	}
	size := sizes.usualSize()
	if layout != (index.Layout{}) {
		size = layout.FileBytes()
	}
	sizes.auditSizes(r, Index, size, true)
	files = slices.DeleteFunc(files, func(f indexFile) bool {
		if f.Empty() {
			r.note("index file %s is empty", f.name)
		}
		return f.Empty()
	})
	return &indexWalk{files: files, layout: layout, given: layout != index.Layout{}, exists: len(files) > 0, r: r, l: l}, nil
}

// unsynced reports whether the index file being checked was not yet durable when the store crashed.
// If so, engine.Open checks and repairs every item in it that the saved slots do not cover.
func (w *indexWalk) unsynced() bool {
	s := &w.r.State
	if !s.Abort || len(w.files) == 0 {
		return false
	}
	f := &w.files[0]
	return s.Checkpoint == nil || f.Header.EndMs > s.Checkpoint.IndexMs || len(w.files) == 1 && f.items() < w.layout.Items-1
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
		if l, ok, err := f.Layout(w.layout); err != nil {
			return fmt.Errorf("audit: %w", err)
		} else if ok {
			w.layout = l
		}
	}
	if w.layout.FileBytes() != int64(len(b)) {
		w.r.fault(derivedSeverity(w.unsynced()), Index, f.name, 0, "cannot determine the number of slots and items in this index file of %d bytes; it is corrupt or truncated", len(b))
		w.files = w.files[1:]
		return nil
	}
	w.r.Index.FileSlots, w.r.Index.FileItems = w.layout.Slots, w.layout.Items
	w.content, w.next = b, 1
	slots := b[index.HeaderBytes:][:w.layout.Slots*index.SlotBytes]
	saved := index.SavedItems(f.Path, slots, f.items(), w.r.State.positions().IndexSlotsSum)
	unfinished := w.unsynced() && f.items() < w.layout.Items-1
	w.layout.Audit(b, unfinished, func(item int, what string) {
		readByOpen := item == 0 || item > saved
		w.r.fault(derivedSeverity(w.unsynced() && readByOpen), Index, f.name, 0, "%s", what)
	})
	if f.Header.EndMs < 0 { // engine.Open would copy this time to the checkpoint
		w.r.fault(Rebuildable, Index, f.name, 0, "the index header has a negative end time, %d", f.Header.EndMs)
	}
	if f.items() >= w.layout.Items {
		f.Header.Count = 0 // Audit has already reported the invalid count
	}
	return nil
}

// peek returns the next index item and its number, reporting and skipping items that are not in log
// order. It returns false after the last item of the last file.
func (w *indexWalk) peek() (it index.Item, number int, ok bool, err error) {
	for len(w.files) > 0 {
		if w.content == nil {
			if err := w.load(); err != nil {
				return it, 0, false, err
			}
			continue
		}
		f := &w.files[0]
		if w.next > f.items() {
			w.files, w.content = w.files[1:], nil
			continue
		}
		it = w.layout.Item(w.content, w.next)
		end := f.Header.EndPhysical
		if w.next < f.items() {
			// Compare with the following item to decide whether this one is out of order.
			if after := w.layout.Item(w.content, w.next+1).Physical; after >= w.last {
				end = after
			} else {
				end = noLimit
			}
		}
		if it.Physical >= w.last && it.Physical <= end {
			return it, w.next, true, nil
		}
		w.fault(it.Physical == 0, "the item points to log offset %d, which is out of order with the neighboring items", it.Physical)
		w.skip()
	}
	return it, 0, false, nil
}

// skip advances to the next index item.
func (w *indexWalk) skip() {
	w.next++
	w.r.Index.Items++
}

// fault reports a fault in the current index item. The parameter "crash" says whether a crash alone
// can cause that fault.
func (w *indexWalk) fault(crash bool, format string, args ...any) {
	position := w.layout.FileBytes() - int64(w.layout.Items-w.next)*index.ItemBytes
	w.r.fault(derivedSeverity(crash && w.unsynced()), Index, w.files[0].name, position, "item %d: %s", w.next, fmt.Sprintf(format, args...))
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
	w.r.Index.Keys += int64(len(w.want))
	if err := w.before(rec.PhysicalOffset); err != nil {
		return err
	}
	return w.match(rec)
}

// match compares a record's index items with its keys. An item for the record's tags is accepted
// but not required, because only some writers, such as RocketMQ 5.4 and later, index tags.
func (w *indexWalk) match(rec *message.Record) error {
	wanted := w.want
	all := slices.Clone(wanted)
	for {
		it, number, ok, err := w.peek()
		if err != nil {
			return err
		}
		if !ok || it.Physical != rec.PhysicalOffset {
			break
		}
		if i := slices.Index(wanted, it.Hash); i >= 0 {
			wanted = slices.Delete(wanted, i, i+1)
			w.r.Index.Live++
		} else if slices.Contains(all, it.Hash) {
			w.r.note("%s, item %d: duplicate index item for a key of the record at offset %d", w.files[0].name, number, it.Physical)
		} else if it.Hash == w.tags {
			w.r.Index.Tags++
		} else {
			w.fault(false, "hash %d does not match any key of the record at offset %d", it.Hash, it.Physical)
		}
		w.pass(it)
	}
	if len(wanted) > 0 && w.exists {
		// If the index merely ends before the log does, engine.Open adds the missing items.
		w.r.undispatched(rec, derivedSeverity(len(w.files) == 0 && (w.r.State.Abort || rec.PhysicalOffset > w.last) || w.unsynced()), Index, "index", 0, "the index is missing %d of the %d keys of the record at offset %d", len(wanted), len(all), rec.PhysicalOffset)
	}
	return nil
}

// pass remembers the log offset of the current index item and advances to the next item.
func (w *indexWalk) pass(it index.Item) {
	w.last = it.Physical
	w.r.Index.PhysicalEnd = it.Physical
	w.skip()
}

// before checks the index items that point below the given log offset and were not matched with a
// record. Such an item is a fault unless its record has expired or is in a skipped corrupt range.
// Pass noLimit to check all remaining items.
func (w *indexWalk) before(offset int64) error {
	for {
		it, _, ok, err := w.peek()
		if err != nil || !ok || it.Physical >= offset {
			return err
		}
		switch {
		case it.Physical < w.r.CommitLog.Min:
			w.r.Index.Expired++
		case offset == noLimit && it.Physical >= w.r.CommitLog.End:
			w.fault(true, "the item points to log offset %d, but the log ends at offset %d", it.Physical, w.r.CommitLog.End)
		default:
			if _, ok := w.r.skipped(it.Physical); ok {
				w.pass(it)
				continue
			}
			what, err := w.l.describe(it.Physical)
			if err != nil {
				return err
			}
			// Recovery either truncates the log and the index at the log's first fault, or that
			// fault is fatal anyway.
			w.fault(it.Physical >= w.l.firstFault, "expected a record with keys at log offset %d, but found %s", it.Physical, what)
		}
		w.pass(it)
	}
}

// checkRemaining checks the index items that remain after the last record has been matched.
func (w *indexWalk) checkRemaining() error {
	if err := w.before(noLimit); err != nil {
		return err
	}
	if !w.exists && w.r.Index.Keys > 0 {
		w.r.note("the store has no index, although the records in the log have %d keys", w.r.Index.Keys)
	}
	return nil
}
