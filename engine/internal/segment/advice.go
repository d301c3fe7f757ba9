package segment

import "commitlab/engine/mmap"

// advise applies madvise advice to the whole file. It skips unset advice and AdviseNormal, which is
// the default. A failure is only recorded, because advice is a hint.
func (f *File) advise(a Advice, o *Options) {
	if a == "" || a == AdviseNormal {
		return
	}
	err := f.region.Advise(0, f.size, a)
	if err == nil && a == AdviseHugePage {
		// Disable read-ahead. Otherwise the kernel reads ahead by the device's optimal I/O size,
		// and a single call can occupy a CPU for many milliseconds.
		err = f.region.Advise(0, f.size, mmap.Random)
	}
	o.Optional.Record("madvise "+string(a), err, "the kernel's default paging behaviour applies")
}

// adviseWriting applies the madvise advice for a file that is about to be written: WriteAdvice if
// it is set, and otherwise the general Advise option.
func (f *File) adviseWriting(o *Options) {
	if o.WriteAdvice == "" {
		f.advise(o.Advise, o)
		return
	}
	alreadyAdvised := f.writing.Swap(true)
	if alreadyAdvised {
		return
	}
	if o.WriteAdvice == AdviseHugePage && !o.preparesWholeFile() {
		f.advise(AdviseRandom, o) // the Window turns on huge pages once the writer is fast enough
	} else {
		f.advise(o.WriteAdvice, o)
	}
}

// advisePages selects the size of the pages that will be faulted into a file that is being written.
func (f *File) advisePages(huge bool) {
	if huge {
		f.advise(AdviseHugePage, f.opt)
	} else {
		_ = f.region.Advise(0, f.size, mmap.SmallPage) // fails only if there are no huge pages
	}
}

// endWriting restores the default madvise advice once a file is no longer being written. It ignores
// errors, because advice is only a hint and the file may already have been unmapped.
func (f *File) endWriting() {
	wasWriting := f.writing.Swap(false)
	if wasWriting {
		_ = f.region.Advise(0, f.size, mmap.SmallPage)
		_ = f.region.Advise(0, f.size, mmap.Normal)
	}
}

// EndReadAhead turns read-ahead off for a full file that is being kept out of the page cache.
// Otherwise a single page fault would start read-ahead, and each reader that found those pages
// resident would continue it. Only the first call makes a system call.
func (f *File) EndReadAhead() {
	if f.noReadAhead.Load() || f.writing.Load() || !f.Full() {
		return
	}
	alreadyOff := f.noReadAhead.Swap(true)
	if !alreadyOff {
		_ = f.whileMapped(func() error { return f.region.Advise(0, f.size, mmap.Random) }) // only a hint
	}
}
