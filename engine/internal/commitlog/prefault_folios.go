package commitlog

import (
	"sync/atomic"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
)

// folioBytes is the size of the folios that the window creates. A folio is the unit of the page
// cache. The kernel maps, reclaims and frees a large folio almost as fast as one page, but a flush
// writes it as a whole.
const folioBytes = 64 << 10

// roundUpToFolio rounds a file position up to a multiple of folioBytes.
func roundUpToFolio(pos int64) int64 { return (pos + folioBytes - 1) &^ (folioBytes - 1) }

// A folioWriter caches the unused part of the log in folios of folioBytes, by writing zeros. The size
// of a write is the only way to choose that size. A file system without large folios creates single
// pages.
type folioWriter struct {
	// lock holds a token while zeros are written or claimedTo changes. It is a channel so that an
	// append can stop waiting, and so that a waiting append goes first.
	lock      chan struct{}
	claimedTo atomic.Int64 // log offset before which no more zeros are written; only grows
}

func newFolioWriter() *folioWriter { return &folioWriter{lock: make(chan struct{}, 1)} }

// create creates the folios of [pos, pos+n) in f. It may run concurrently with an append.
func (w *folioWriter) create(f *segment.File, pos, n int64) error {
	// Another process may truncate the file during a write, which would extend it again and hide the
	// loss. The last folio is therefore never written.
	end := min(pos+n, f.Size()-1)
	for at := roundUpToFolio(pos); at+folioBytes <= end; at += folioBytes {
		if err := w.zeroIfUnclaimed(f, at); err != nil {
			return err
		}
	}
	return nil
}

// zeroIfUnclaimed writes zeros to the folio at pos, unless an append may have written there.
func (w *folioWriter) zeroIfUnclaimed(f *segment.File, pos int64) error {
	w.lock <- struct{}{}
	defer func() { <-w.lock }()
	if f.Base()+pos < w.claimedTo.Load() || pos < f.WritePosition() {
		return nil
	}
	defer w.claimedTo.Store(f.Base() + pos + folioBytes)
	return f.WriteZeros(pos, pos+folioBytes)
}

// claim keeps the zeros away from the bytes of f before end, so that an append can write them. It
// takes the lock only if the appends have overtaken create, and waits for it until the deadline.
func (w *folioWriter) claim(f *segment.File, end int64, d *putwait.Deadline) error {
	if f.Base()+end <= w.claimedTo.Load() {
		return nil
	}
	select {
	case w.lock <- struct{}{}:
	default:
		defer d.RecordWait(putwait.DiskBlocks, time.Now())
		select {
		case w.lock <- struct{}{}:
		case <-d.Done():
			return d.Err(putwait.DiskBlocks)
		}
	}
	folioEnd := min(roundUpToFolio(end), f.Size())
	w.claimedTo.Store(max(w.claimedTo.Load(), f.Base()+folioEnd))
	<-w.lock
	return nil
}
