package mmap

func (r *region) StartWriteback(off, n int64) error {
	return r.withFileRange("start writeback", off, n, func([]byte) error {
		return r.withDescriptor(func(fd int) error { return startWriteback(fd, off, n) })
	})
}

// residentBit is set in the byte that mincore returns for a page that is in memory.
const residentBit = 1

func allPagesResident(pageStates []byte) bool {
	for _, state := range pageStates {
		if state&residentBit == 0 {
			return false
		}
	}
	return true
}

// Resident reports whether all pages of a range are in memory. It checks them in chunks, so that a
// buffer of fixed size is enough.
func (r *region) Resident(off, n int64) (allResident bool, err error) {
	allResident = true
	err = r.withRange("check residency", off, n, func(mem []byte) error {
		var pageStates [512]byte
		for allResident && len(mem) > 0 {
			chunkBytes := min(int64(len(mem)), int64(len(pageStates))*pageSize)
			if err := mincore(mem[:chunkBytes], pageStates[:]); err != nil {
				return err
			}
			pageCount := roundUpToPage(chunkBytes) / pageSize
			allResident = allPagesResident(pageStates[:pageCount])
			mem = mem[chunkBytes:]
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	return allResident, nil
}
