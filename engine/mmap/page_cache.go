package mmap

func (r *region) StartWriteback(off, n int64) error {
	return r.withFile("start writeback", off, n, func([]byte) error {
		return r.withDescriptor(func(fd int) error { return startWriteback(fd, off, n) })
	})
}

// residentBit is set in the byte that mincore returns for a page that is in memory.
const residentBit = 1

func (r *region) Resident(off, n int64) (all bool, err error) {
	all = true
	err = r.withRange("check residency", off, n, func(mem []byte) error {
		var pages [512]byte
		for all && len(mem) > 0 {
			part := min(int64(len(mem)), int64(len(pages))*pageSize)
			if err := mincore(mem[:part], pages[:]); err != nil {
				return err
			}
			for _, state := range pages[:roundUpToPage(part)/pageSize] {
				all = all && state&residentBit != 0
			}
			mem = mem[part:]
		}
		return nil
	})
	return all && err == nil, err
}
