package storedir

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
)

// A Size is a setting inferred from a store's files, together with the file from which it was
// inferred. It is zero if no file shows the setting.
type Size struct {
	Value int64
	Path  string
}

// Sizes holds the file sizes with which a store was created.
type Sizes struct {
	CommitLog, ConsumeQueue, ConsumeQueueExt Size // bytes
	IndexSlots, IndexItems                   Size
}

// Sizes infers the store's configured file sizes from its files, without changing them. Because a
// file may have been truncated, it uses the largest commit log file, the largest queue file, and so
// on. The parameter "guess" is the index layout that the caller expects.
//
// Sizes examines only a sample of the queues. It fails only if a read fails.
func (l Layout) Sizes(guess index.Layout) (s Sizes, err error) {
	// largestFile takes a sequence of directories, and the log has only one.
	logDirs := func(yield func([]numberedFile, error) bool) { yield(listNumbered(l.CommitLogDir())) }
	isLogSize := func(size int64) bool { return size >= MinLogFileBytes }
	isQueueSize := func(size int64) bool { return size%consumequeue.EntryBytes == 0 }
	anySize := func(int64) bool { return true }

	var logErr, queueErr, extErr, indexErr error
	s.CommitLog, logErr = largestFile(logDirs, isLogSize)
	s.ConsumeQueue, queueErr = largestFile(filesByQueue(l.ConsumeQueueDir()), isQueueSize)
	s.ConsumeQueueExt, extErr = largestFile(filesByQueue(l.ConsumeQueueExtDir()), anySize)
	s.IndexSlots, s.IndexItems, indexErr = l.indexLayout(guess)
	if err := cmp.Or(logErr, queueErr, extErr, indexErr); err != nil {
		return Sizes{}, fmt.Errorf("determine the store's file sizes: %w", err)
	}
	return s, nil
}

// MinLogFileBytes is the smallest size of a commit log file. A smaller file has been truncated.
const MinLogFileBytes = 4096

const sampleFiles = 16 // files that largestFile examines; loading rejects a larger file later

// largestFile returns the size and path of the largest file in dirs, ignoring sizes that valid
// rejects. To save time, it reads no further directories once it has seen at least sampleFiles
// files.
func largestFile(dirs iter.Seq2[[]numberedFile, error], valid func(size int64) bool) (largest Size, err error) {
	filesSeen := 0
	for files, err := range dirs {
		if err != nil {
			return Size{}, err
		}
		for _, f := range files {
			if f.size > largest.Value && valid(f.size) {
				largest = Size{f.size, f.path}
			}
		}
		filesSeen += len(files)
		if filesSeen >= sampleFiles {
			break
		}
	}
	return largest, nil
}

// indexLayout infers the number of hash slots and items per index file from the largest index file.
// guess is the layout that the caller expects, and is tried first. Both results are zero if no file
// shows the layout.
func (l Layout) indexLayout(guess index.Layout) (slots, items Size, err error) {
	files, err := l.indexFiles()
	if err != nil {
		return Size{}, Size{}, err
	}
	if len(files) == 0 {
		return Size{}, Size{}, nil
	}
	sample := bestIndexSample(files)
	layout, layoutKnown := guess, true
	// After a crash the file's contents are unreliable, so accept a guess that fits its size.
	crashed, _ := l.AbortMarker().Present() // false on error, so the file is inspected
	acceptGuess := crashed && sample.Bytes == guess.FileBytes()
	if !acceptGuess {
		layout, layoutKnown, _ = sample.Layout(guess) // an unreadable index must not make Open fail
	}
	if layoutKnown {
		slots = Size{int64(layout.Slots), sample.Path}
		items = Size{int64(layout.Items), sample.Path}
	}
	return slots, items, nil
}

// bestIndexSample returns the largest of the files. Among equally large ones it prefers the oldest
// with items, which is the least likely to be incomplete after a crash.
func bestIndexSample(files []index.Listed) index.Listed {
	hasItems := func(f index.Listed) bool { return f.Header.Count > 1 } // Count includes the unused item 0
	best := files[0]
	for _, f := range files[1:] {
		winsTie := f.Bytes == best.Bytes && hasItems(f) && !hasItems(best)
		if f.Bytes > best.Bytes || winsTie {
			best = f
		}
	}
	return best
}

// indexFiles lists the index files. A store can be opened even if its index is unreadable, so the
// only error reported is a broken symbolic link.
func (l Layout) indexFiles() ([]index.Listed, error) {
	files, _, err := index.List(l.IndexDir())
	if errors.Is(err, fsutil.ErrBrokenLink) {
		return nil, err
	}
	return files, nil
}

// A numberedFile is a commit log or consume queue file. Its name is the offset of its first byte.
type numberedFile struct {
	path       string
	base, size int64
}

func (f numberedFile) end() int64 { return f.base + f.size }

// listNumbered returns the non-empty numbered files in dir, sorted by offset.
// A missing directory has none.
func listNumbered(dir string) (files []numberedFile, err error) {
	entries, err := readDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		base, ok := segment.ParseFileName(e.Name())
		if !ok || e.IsDir() {
			continue
		}
		info, err := e.Info()
		if isMissing(err) {
			continue // deleted since the directory was read
		}
		if err != nil {
			return nil, err
		}
		if info.Size() > 0 {
			files = append(files, numberedFile{filepath.Join(dir, e.Name()), base, info.Size()})
		}
	}
	return files, nil
}

// filesByQueue iterates over the queue directories root/<topic>/<queue id> and yields the files of
// each.
func filesByQueue(root string) iter.Seq2[[]numberedFile, error] {
	return func(yield func([]numberedFile, error) bool) {
		topics, err := consumequeue.ReadTopics(root)
		if ignoreMissing(err) != nil {
			yield(nil, err)
			return
		}
		for _, topic := range topics {
			topicDir := filepath.Join(root, topic.Name())
			queueDirs, err := readDir(topicDir)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, queueDir := range queueDirs {
				if _, ok := consumequeue.ParseID(queueDir.Name()); !ok {
					continue
				}
				if !yield(listNumbered(filepath.Join(topicDir, queueDir.Name()))) {
					return
				}
			}
		}
	}
}

// entryAt returns the i-th entry of a queue file. It is zero if the file is too short, or has been
// deleted since it was listed.
func (f numberedFile) entryAt(i int64) (consumequeue.Entry, error) {
	b := make([]byte, consumequeue.EntryBytes)
	_, err := fsutil.Peek(f.path, b, i*consumequeue.EntryBytes)
	if errors.Is(err, io.EOF) {
		return consumequeue.Entry{}, nil
	}
	return consumequeue.DecodeEntry(b), ignoreMissing(err)
}

// lastEntry returns the number of entries in a queue file, and the last of them.
// A file that has been deleted since it was listed has no entries.
func (f numberedFile) lastEntry() (count int64, last consumequeue.Entry, err error) {
	file, err := fsutil.Open(f.path)
	if err != nil {
		return 0, last, ignoreMissing(err)
	}
	defer file.Close()
	b := make([]byte, consumequeue.EntryBytes)
	// The used entries come first, and the unused ones have size 0. Do a binary search for the
	// first unused entry, whose index equals the number of used ones.
	low, high := int64(0), f.size/consumequeue.EntryBytes
	for low < high {
		middle := (low + high) / 2
		if _, err := file.ReadAt(b, middle*consumequeue.EntryBytes); err != nil {
			return 0, last, err
		}
		if entry := consumequeue.DecodeEntry(b); entry.Size > 0 {
			last = entry
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low, last, nil
}
