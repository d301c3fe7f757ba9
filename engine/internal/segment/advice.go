package segment

import "commitlab/engine/mmap"

// advise describes the use of the file to the kernel. Normal is the default already.
func (f *File) advise(a Advice, o *Options) {
	if a == "" || a == AdviseNormal {
		return
	}
	err := f.region.Advise(0, f.size, a)
	if err == nil && a == AdviseHugePage {
		// Else the kernel reads ahead as far as the device reports as its optimum, and one call
		// may keep a processor for many milliseconds.
		err = f.region.Advise(0, f.size, mmap.Random)
	}
	o.Optional.Record("madvise "+string(a), err, "the kernel's default is kept")
}

// adviseWriting advises the kernel that the file is written to from now on.
func (f *File) adviseWriting(o *Options) {
	if o.Writing == "" {
		f.advise(o.Advise, o)
		return
	}
	if !f.writing.Swap(true) {
		f.advise(o.Writing, o)
	}
}

// endWriting takes back what adviseWriting has advised.
func (f *File) endWriting() {
	if f.writing.Swap(false) {
		_ = f.region.Advise(0, f.size, mmap.SmallPage) // these are hints, and an early end
		_ = f.region.Advise(0, f.size, mmap.Normal)    // of the file is no harm
	}
}
