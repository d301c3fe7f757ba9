package segment

import "commitlab/engine/mmap"

// StablePosition returns the position before which the file's pages will no longer change.
func (f *File) StablePosition() int64 {
	if end := f.ReadPosition(); end < f.size {
		// The page that contains end is still being filled.
		return alignDown(end, mmap.DirectAlignment)
	}
	return f.size
}

// Gather reads several ranges without using the page cache; see mmap.Region.Gather. The ranges must
// lie in pages that appends no longer change; see StablePosition.
func (f *File) Gather(reads []mmap.Read) error {
	if len(reads) == 0 {
		return nil
	}
	read := func() error { return f.region.Gather(f.Path(), reads) }
	return f.whileMapped(func() error { return f.runDirectRead(reads[0].Off, read) })
}
