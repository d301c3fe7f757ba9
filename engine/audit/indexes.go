package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// An indexFile is an index file as it lies on disk.
type indexFile struct {
	index.Listed
	name string // relative to the store
}

func (f *indexFile) items() int { return max(int(f.Header.Count)-1, 0) }

// listIndex returns the index files in the order of the log.
func listIndex(r *Report, root string) (files []indexFile, err error) {
	entries, others, err := index.List(filepath.Join(root, "index"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("audit: %w", err)
	}
	for _, path := range others {
		r.note("%s is none of the store's files", filepath.Join("index", filepath.Base(path)))
	}
	for _, e := range entries {
		f := indexFile{e, filepath.Join("index", filepath.Base(e.Path))}
		if f.Bytes < index.HeaderBytes {
			r.fault(Recoverable, Index, f.name, 0, "%d bytes, a header has %d", f.Bytes, index.HeaderBytes)
			continue
		}
		files = append(files, f)
	}
	// Names are local times, which may go back.
	slices.SortStableFunc(files, func(a, b indexFile) int { return cmp.Compare(a.Header.BeginPhysical, b.Header.BeginPhysical) })
	return files, nil
}

// An indexWalk goes through the items of all index files beside a walk through
// the log.
type indexWalk struct {
	files  []indexFile
	layout index.Layout // given or of the last file; zero if unknown
	given  bool
	exists bool // there were files with items
	r      *Report
	l      *logWalk

	content []byte // of files[0], once it is loaded
	next    int    // number of its next item
	last    int64  // physical offset of the last item
	want    []int32
	tags    int32 // hash of the tags, which may have an item; -1 for none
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
			r.note("%s has no items", f.name)
		}
		return f.Empty()
	})
	return &indexWalk{files: files, layout: layout, given: layout != index.Layout{}, exists: len(files) > 0, r: r, l: l}, nil
}

// unsynced reports whether Open checks files[0] item by item: it was not durable at a crash.
func (w *indexWalk) unsynced() bool {
	s := &w.r.State
	if !s.Abort || len(w.files) == 0 {
		return false
	}
	f := &w.files[0]
	return s.Checkpoint == nil || f.Header.EndMs > s.Checkpoint.IndexMs || len(w.files) == 1 && f.items() < w.layout.Items-1
}

// load reads and audits files[0]. A file that cannot be understood is a fault and
// left out.
func (w *indexWalk) load() error {
	f := &w.files[0]
	b, err := os.ReadFile(f.Path)
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	if !w.given {
		if l, ok, err := f.Layout(w.layout); err != nil {
			return fmt.Errorf("audit: %w", err)
		} else if ok {
			w.layout = l
		}
	}
	if w.layout.FileBytes() != int64(len(b)) {
		w.r.fault(derived(w.unsynced()), Index, f.name, 0, "%d bytes: its header and items agree with no number of slots and items", len(b))
		w.files = w.files[1:]
		return nil
	}
	w.r.Index.FileSlots, w.r.Index.FileItems = w.layout.Slots, w.layout.Items
	w.content, w.next = b, 1
	w.layout.Audit(b, func(what string) { w.r.fault(derived(w.unsynced()), Index, f.name, 0, "%s", what) })
	if f.Header.EndMs < 0 { // Open would copy it into the checkpoint
		w.r.fault(Rebuildable, Index, f.name, 0, "the header has the negative end time %d", f.Header.EndMs)
	}
	if f.items() >= w.layout.Items {
		f.Header.Count = 0 // a fault by itself
	}
	return nil
}

// peek returns the next item that follows the order of the log, and its number;
// false behind the last file.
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
			// The item behind shows whether this one is out of order.
			if after := w.layout.Item(w.content, w.next+1).Physical; after >= w.last {
				end = after
			} else {
				end = noLimit
			}
		}
		if it.Physical >= w.last && it.Physical <= end {
			return it, w.next, true, nil
		}
		w.fault(it.Physical == 0, "physical offset %d is out of order", it.Physical)
		w.skip()
	}
	return it, 0, false, nil
}

// skip steps over the item at hand.
func (w *indexWalk) skip() {
	w.next++
	w.r.Index.Items++
}

// fault reports a fault of the next item. crash reports whether a crash can leave such an item.
func (w *indexWalk) fault(crash bool, format string, args ...any) {
	position := w.layout.FileBytes() - int64(w.layout.Items-w.next)*index.ItemBytes
	w.r.fault(derived(crash && w.unsynced()), Index, w.files[0].name, position, "item %d: %s", w.next, fmt.Sprintf(format, args...))
}

// record compares the items of a record and audits those before it.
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

// match compares the items of a record with its keys. RocketMQ 5.4 and later
// enters the tags as well; who else wrote into the same directory does not, so
// none of these is missed.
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
			w.r.note("%s, item %d: the key is entered once more than the record at offset %d has it", w.files[0].name, number, it.Physical)
		} else if it.Hash == w.tags {
			w.r.Index.Tags++
		} else {
			w.fault(false, "hash %d is that of no key of the record at offset %d", it.Hash, it.Physical)
		}
		w.pass(it)
	}
	if len(wanted) > 0 && w.exists {
		// Open continues an index that ends early.
		w.r.undispatched(rec, derived(len(w.files) == 0 && (w.r.State.Abort || rec.PhysicalOffset > w.last) || w.unsynced()), Index, "index", 0, "%d of %d keys of the record at offset %d are missing", len(wanted), len(all), rec.PhysicalOffset)
	}
	return nil
}

// pass steps over an item without a fault, and notes its place in the log.
func (w *indexWalk) pass(it index.Item) {
	w.last = it.Physical
	w.r.Index.PhysicalEnd = it.Physical
	w.skip()
}

// before audits the items that point before an offset, or behind the last record
// of the log.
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
			w.fault(true, "physical offset %d is behind the end of the log, %d", it.Physical, w.r.CommitLog.End)
		default:
			if _, ok := w.r.skipped(it.Physical); ok {
				w.pass(it)
				continue
			}
			what, err := w.l.describe(it.Physical)
			if err != nil {
				return err
			}
			// Past a fault the log is truncated, and the index with it, or else that fault is fatal.
			w.fault(it.Physical >= w.l.firstFault, "physical offset %d is that of no record with keys: %s", it.Physical, what)
		}
		w.pass(it)
	}
}

// unclaimed audits the items behind the last record.
func (w *indexWalk) unclaimed() error {
	if err := w.before(noLimit); err != nil {
		return err
	}
	if !w.exists && w.r.Index.Keys > 0 {
		w.r.note("there is no index; the records of the log have %d keys", w.r.Index.Keys)
	}
	return nil
}
