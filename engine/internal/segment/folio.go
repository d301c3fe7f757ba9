package segment

// folioBytes is the size of the folios that a Window creates. A folio is the unit of the page cache.
// The kernel maps, reclaims and frees a large folio almost as fast as one page, but a flush writes it
// as a whole.
const folioBytes = 64 << 10

// createFolios caches the unused part of [pos, pos+n) in folios of folioBytes, by writing zeros. The
// size of a write is the only way to choose that size. A file system without large folios creates
// single pages. It may run concurrently with an append, but not with itself.
func (f *File) createFolios(pos, n int64) error {
	// pwrite would extend a truncated file and hide the loss. Another process can also truncate it
	// after this check, so the last folio of the file is never written.
	if err := f.CheckLength(); err != nil {
		return err
	}
	end := min(pos+n, f.size-1)
	for at := pos; at+folioBytes <= end; at += folioBytes {
		if err := f.zeroIfUnclaimed(at); err != nil {
			return err
		}
	}
	return nil
}

// zeroIfUnclaimed writes zeros to the folio at pos, unless the appender may have written there.
func (f *File) zeroIfUnclaimed(pos int64) error {
	f.claimMu.RLock()
	defer f.claimMu.RUnlock()
	if pos < max(f.claimedPos.Load(), f.WritePosition()) {
		return nil
	}
	defer f.claimedPos.Store(pos + folioBytes)
	return f.Write(zeros[:folioBytes], pos)
}

// claim keeps createFolios away from the bytes before end, so that the appender can write them. It
// takes a lock only if the appender has overtaken createFolios.
func (f *File) claim(end int64) {
	if end <= f.claimedPos.Load() {
		return
	}
	f.claimMu.Lock()
	defer f.claimMu.Unlock()
	f.claimedPos.Store(max(f.claimedPos.Load(), alignUp(end, folioBytes)))
}
