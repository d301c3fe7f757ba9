package consumequeue

import (
	"fmt"
	"slices"

	"commitlab/engine/internal/segment"
)

// recover finds the first and last message of the queue and sets its bounds, without changing any
// file. It must not run concurrently with other methods.
//
// After a clean shutdown, it scans only the last file in use. After a crash, it scans every file
// that may have entries for records at or past Options.DurableLogEnd, because a power failure may
// have lost any of their pages. It normally reads the files without mapping them.
func (q *Queue) recover() error {
	files := q.files.Files()
	if len(files) == 0 {
		return nil
	}
	if base := files[0].Base(); base%EntryBytes != 0 {
		return fmt.Errorf("the name of %s is not a multiple of the entry size, %d bytes", files[0].Path(), EntryBytes)
	}
	result, skippedFiles, err := q.scanForEnd(files)
	if err != nil {
		return err
	}
	q.opt.usage.loadedTailSum.Add(result.tailSum)
	q.buffer.first, q.buffer.last = result.first, result.last
	q.needsErase = !q.opt.CleanShutdown && !result.restIsZero // a crash may leave stale entries after the end
	endQueueOffset := result.endByte / EntryBytes
	foundFirstAndLast := result.first.isMessage() && result.last.isMessage()
	if skippedFiles && !foundFirstAndLast { // they may be in the files that were not scanned
		return q.recoverBounds(files[0].Base()/EntryBytes, endQueueOffset)
	}
	q.firstPhysical = result.first.entry.PhysicalOffset
	q.max.Store(endQueueOffset)
	q.maxPhysical.Store(result.last.entry.End())
	if result.first.isMessage() {
		q.min.Store(result.first.offset)
	} else {
		q.min.Store(endQueueOffset) // the queue has no messages
	}
	return nil
}

// scanForEnd finds the end of the queue by reading entries up to the first invalid one. To save
// time, it skips the oldest files if they are known to be durable. If it does, skippedFiles is
// true, and result.first is simply the first entry of the first file, which may be a placeholder.
func (q *Queue) scanForEnd(files []*segment.File) (result scanState, skippedFiles bool, err error) {
	// The queue ends no later than in the first truncated or missing file.
	firstBroken := slices.IndexFunc(files, func(f *segment.File) bool { return f.Short() || f.Missing() })
	if firstBroken >= 0 {
		files = files[:firstBroken+1]
	}
	durableLogEnd := q.opt.DurableLogEnd
	if q.opt.CleanShutdown {
		durableLogEnd = allDurable
	}
	startFile, err := lastTrustedFile(files, durableLogEnd)
	if err != nil {
		return result, false, err
	}
	if firstBroken >= 0 {
		// Skip no file. The caller might otherwise open all files to search the skipped ones, and
		// opening would extend or create the broken file.
		startFile = 0
	}
	// Within the scanned files, a binary search may pass over the durable entries.
	var skipBelow int64 // log offset; 0 makes the scan read every entry
	if q.opt.BinarySearchEnd && q.opt.limitsMappings() {
		skipBelow = durableLogEnd
	}
	result, err = q.scan(files, startFile, skipBelow)
	if err != nil {
		return result, false, err
	}
	if startFile == 0 {
		return result, false, nil
	}
	firstEntry, err := peekEntry(files[0])
	result.first = message{offset: files[0].Base() / EntryBytes, entry: firstEntry}
	return result, true, err
}

// recoverBounds sets the bounds of a queue whose first or last message is in a file that was not
// scanned. Its files hold the queue offsets [start, end).
func (q *Queue) recoverBounds(start, end int64) error {
	if !q.buffered.Load() {
		if err := q.files.EnsureOpen(); err != nil {
			return err
		}
	}
	q.min.Store(start) // setBounds searches for the first message from here
	q.setBounds(end)
	// In a queue without a readable first message, firstPhysical stays 0.
	if e, err := q.readEntry(q.min.Load()); err == nil {
		q.firstPhysical = e.PhysicalOffset
	}
	return nil
}

// makeWritable makes a loaded queue writable by durably deleting the files after its end. The rest
// of the last file is zeroed later, by eraseStale. A queue that needs a rebuild is emptied instead.
func (q *Queue) makeWritable() error {
	if q.needsRebuild {
		if err := q.reset(0); err != nil {
			return err
		}
	}
	// Even an emptied queue needs this, because an empty last file is not in the list.
	endByte := q.max.Load() * EntryBytes
	if err := q.files.Truncate(endByte); err != nil {
		return fmt.Errorf("truncate consume queue %s at byte %d: %w", q.dir, endByte, err)
	}
	if !q.opt.CleanShutdown {
		// After a crash, the entries of the records past Options.DurableLogEnd may exist
		// only in the page cache. The next sync must include them.
		firstUnsynced := q.LengthAtLogEnd(q.opt.DurableLogEnd)
		q.files.MarkUnsynced(firstUnsynced * EntryBytes)
	}
	return nil
}

// checkWholeRange makes segment.File.Erase look for stale data up to the end of the file.
const checkWholeRange = true

// eraseStale durably zeroes the last file from the end of the queue on, because an unclean shutdown
// may have left stale entries there. It must run before the next entry is stored, or the stale
// entries could be mistaken for valid ones. The caller must be the writer of the files.
func (q *Queue) eraseStale() error {
	lastFile := q.files.Last()
	if !q.needsErase || lastFile == nil {
		return nil
	}
	if err := lastFile.EnsureOpen(); err != nil {
		return fmt.Errorf("consume queue: %w", err)
	}
	if err := q.eraseUnwritten(lastFile); err != nil {
		err = fmt.Errorf("erase stale entries after the end of consume queue %s: %w", q.dir, err)
		if !segment.WritesLost(q.eraseErr) { // never replace a permanent error
			q.eraseErr = err
		}
		return err
	}
	q.needsErase = false
	return nil
}

// eraseUnwritten durably zeroes f from its write position on.
func (q *Queue) eraseUnwritten(f *segment.File) error {
	if err := f.Erase(f.WritePosition(), checkWholeRange); err != nil {
		return err
	}
	if q.eraseErr != nil { // an earlier, failed attempt may have left zeros that are not durable
		return f.SyncAll()
	}
	return nil
}

// setBounds makes the queue end at the given queue offset, without changing any file. It then sets
// MaxPhysical from the last remaining message, and moves Min past any leading placeholders.
func (q *Queue) setBounds(end int64) {
	q.max.Store(end)
	_, lastEntry, _ := q.lastMessageBefore(end) // without a message, the zero entry makes MaxPhysical 0
	q.maxPhysical.Store(lastEntry.End())
	searchFrom := min(q.min.Load(), end)
	q.min.Store(q.skipPlaceholders(searchFrom, end))
}

// TruncateToLogEnd durably removes the entries whose records extend past a log offset. Recovery
// calls it after truncating the commit log. Pre-fill entries before the first message are kept.
func (q *Queue) TruncateToLogEnd(logEnd int64) error {
	q.lockFiles()
	defer q.unlockFiles()
	if q.maxPhysical.Load() <= logEnd {
		return nil
	}
	if err := q.beginRewrite(); err != nil {
		return err
	}
	if err := q.files.EnsureOpen(); err != nil {
		return fmt.Errorf("truncate consume queue %s: %w", q.dir, err)
	}
	newEnd := q.max.Load()
	for { // walk backward to the last message that ends within the log
		offset, e, ok := q.lastMessageBefore(newEnd)
		if !ok { // no message remains
			return q.truncate(newEnd)
		}
		if e.End() <= logEnd {
			return q.truncate(offset + 1)
		}
		newEnd = offset
	}
}

// TruncateAt durably removes the entries at and after a queue offset, so that they can be put
// again. It also removes lost entries directly before that offset. Recovery calls it after a
// [ConflictError].
func (q *Queue) TruncateAt(offset int64) error {
	q.lockFiles()
	defer q.unlockFiles()
	if offset >= q.max.Load() {
		return nil
	}
	if err := q.beginRewrite(); err != nil {
		return err
	}
	if err := q.files.EnsureOpen(); err != nil {
		return fmt.Errorf("truncate consume queue %s: %w", q.dir, err)
	}
	for ; offset > q.min.Load(); offset-- {
		if e, err := q.readEntry(offset - 1); err != nil || e.Valid() {
			break
		}
	}
	return q.truncate(offset)
}

// truncate truncates the queue at a queue offset, and durably zeroes the rest of its last file. The
// files must be open, and the caller must have called beginRewrite.
func (q *Queue) truncate(offset int64) error {
	files := q.files.Files()
	if len(files) == 0 || offset*EntryBytes < files[0].Base() {
		return fmt.Errorf("%w: cannot truncate %s at queue offset %d, which precedes its first file",
			errInvalid, q.dir, offset)
	}
	if err := q.files.Truncate(offset * EntryBytes); err != nil {
		return fmt.Errorf("truncate consume queue %s at offset %d: %w", q.dir, offset, err)
	}
	lastFile := q.files.Last()
	q.closeExt() // reopening the extension discards the data of the removed entries
	q.setBounds(offset)
	if err := lastFile.Erase(offset*EntryBytes-lastFile.Base(), checkWholeRange); err != nil {
		return fmt.Errorf("truncate consume queue %s at offset %d: %w", q.dir, offset, err)
	}
	q.needsErase = false
	return nil
}

// Replace overwrites the entry at an offset below Max after a [ConflictError]. Only recovery
// calls it.
func (q *Queue) Replace(offset int64, e Entry) error {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	q.lockFiles()
	defer q.unlockFiles()
	if err := q.beginRewrite(); err != nil {
		return err
	}
	f := q.files.Find(offset * EntryBytes)
	if f == nil {
		return ErrClosed
	}
	var encoded [EntryBytes]byte
	EncodeEntry(encoded[:], e)
	var err error
	// Opening restores a truncated or missing file. It also makes a mapped queue ignore its cached
	// entries, which this write makes stale.
	if !q.buffered.Load() || f.Short() || f.Missing() {
		err = f.EnsureOpen()
	}
	if err == nil {
		err = f.Write(encoded[:], offset*EntryBytes-f.Base())
	}
	if err != nil {
		return fmt.Errorf("replace entry %d of consume queue %s: %w", offset, q.dir, err)
	}
	q.files.MarkUnsynced(offset * EntryBytes)
	return nil
}
