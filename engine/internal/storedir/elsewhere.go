package storedir

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// logElsewhere returns the file that shows that the directory commitlog holds only a part of the
// log, or "". The evidence is a gap between log files, or a log that does not end within its last
// file together with a queue entry or an index file that points past that file. Queue entries past
// an end within the last file are what a power cut leaves, and recovery truncates them.
//
// If this store wrote the checkpoint, the durable offset in it tells the two cases apart exactly,
// so the decision is left to recovery.
//
// One case has no evidence: commitlog holds a single file, the one being written, and the older
// ones are elsewhere. That directory is identical to one whose older files have expired.
func (l Layout) logElsewhere() (string, error) {
	saved, err := l.ReadCheckpoint()
	if err == nil && saved.Positions.Known {
		return "", nil
	}
	files, err := listNumbered(l.CommitLog())
	if err != nil {
		return "", err
	}
	var last numbered
	for i, f := range files {
		if i > 0 && last.end() < f.base {
			if last.size != f.size {
				return "", nil // a file of the wrong size, which opening the log reports
			}
			return filepath.Join(l.CommitLog(), segment.FileName(last.end())), nil
		}
		last = f
	}
	path, err := l.pointsPast(last.end())
	switch {
	case err != nil:
		return "", err
	case len(files) == 0 && path == "" && saved.CommitLogMs > 0: // RocketMQ never deletes its last file
		return l.Checkpoint(), nil
	case len(files) > 0 && path != "":
		if full, err := last.full(); !full {
			return "", err
		}
	}
	return path, nil
}

// pointsPast returns a queue or index file that refers to a record that ends after a log offset.
func (l Layout) pointsPast(offset int64) (string, error) {
	for files, err := range queues(l.ConsumeQueue()) {
		if err != nil {
			return "", err
		}
		for _, f := range slices.Backward(files) {
			n, last, err := f.lastEntry()
			if err != nil {
				return "", err
			}
			if n > 0 && !last.IsPrefill() && last.End() > offset {
				return f.path, nil
			}
			if n > 0 {
				break
			}
		}
	}
	files, err := l.indexFiles()
	if i := slices.IndexFunc(files, func(f index.Listed) bool { return !f.Empty() && f.Header.EndPhysical >= offset }); i >= 0 {
		return files[i].Path, nil
	}
	return "", err
}

// full reports whether records fill a log file to its end, so that the log continues after it.
func (f numbered) full() (bool, error) {
	file, err := os.Open(f.path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	for r := bufio.NewReaderSize(file, 1<<20); ; {
		head, err := r.Peek(message.BlankBytes)
		if err == nil {
			size, magic := message.Stated(head)
			if magic != message.MagicV1 && magic != message.MagicV2 || size <= 0 {
				return magic == message.MagicBlank, nil
			}
			_, err = r.Discard(int(size))
		}
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
}
