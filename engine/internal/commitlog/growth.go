package commitlog

// No service polls for new records. Instead, the appends sample the end of the log at short distances,
// and each sample wakes the services that have got work since the previous one.

// sampleGrowth takes a sample if the log has grown enough, and then returns the log offsets of the
// previous sample and of this one. Otherwise the two are equal. The caller holds the append lock.
func (l *Log) sampleGrowth() (from, to int64) {
	from, to = l.lastSample.offset, l.Appended()
	if to-from < min(folioBytes, l.opt.Files.FileBytes/4) {
		return to, to
	}
	sample := flushPoint{offset: to, storedBeforeMs: l.lastStoreMs.Load(), seenAt: l.clock.wall}
	l.noteProgress(l.lastSample, sample)
	l.lastSample = sample
	return from, to
}

// announceGrowth wakes the services whose work grows with the log, after that has grown from one
// offset to another. It wakes each once per stride, or once per file if files are smaller. The
// window of a slow writer takes shorter steps.
//
// The services take turns, a third of a stride apart. Each can hold a CPU for a millisecond, so
// together they would leave none for the appends on a small machine. The flush comes last, when the
// PageCache's writeback has left it little to do. That writeback waits for a sixth of the stride,
// because a file can end where a stride starts. A deletion that this makes due would otherwise sync
// its directory after the writeback, and take twice as long on a slow disk.
func (l *Log) announceGrowth(from, to int64) {
	// passed reports whether the log has passed a point that lies so many sixths into each period.
	passed := func(period, sixths int64) bool {
		shift := period - period*sixths/6
		return (from+shift)/period != (to+shift)/period
	}
	stride := min(StrideBytes, l.opt.Files.FileBytes)
	if passed(stride, 0) {
		l.services.Prealloc.Waker.Wake()
	}
	if passed(stride, 1) {
		for _, waker := range l.opt.GrowthWakers {
			waker.Wake()
		}
	}
	if l.window != nil && passed(min(stride, l.window.stepBytes.Load()), 3) {
		l.services.Window.Waker.Wake()
	}
	if passed(stride, 5) || l.policy.due(l.flushState()) {
		l.services.Flush.Waker.Wake()
	}
}
