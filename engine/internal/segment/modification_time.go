package segment

// AdvanceModTime makes the changes to the file visible to backup programs; see fsutil.ModTimes. It
// does nothing unless the file was synced or written with a system call since the last call. It
// runs by itself when appends have filled the file and are durable, and at Shutdown.
func (f *File) AdvanceModTime() {
	changed := f.changed.Swap(false)
	if changed && f.opt.ModTimes != nil && !f.Destroying() {
		f.opt.Optional.RecordModTime(f.opt.ModTimes.Advance(f.Path()))
	}
}

// RecordModTime records the result of advancing a modification time.
func (o *OptionalCalls) RecordModTime(err error) {
	o.Record("set modification time", err, "a backup must compare the contents of files, as rsync --checksum does")
}
