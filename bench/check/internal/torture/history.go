package torture

// A history accumulates the events that one child process of the crash test reported, such as
// acknowledged puts and flush progress.
type history struct {
	childSpec
	asyncFlush  bool // puts do not wait for a sync
	usesBuffers bool // appends go to transient buffers first

	putStates                map[messageID]eventKind // latest event for each message
	acks                     []put
	batches                  [][]put // every batch that was sent
	steps                    []step  // of all consumers, in the order of their reports
	ticks                    []tick
	coveredConditions        []string
	syncedPutEnd             int64 // end offset of the last acknowledged put that waited for a sync
	committedEnd, flushedEnd int64 // log offsets, as last reported
	recoveredEnd             int64 // end of the commit log after recovery, or notRecovered

	backup struct {
		started, finished bool
		ackedEnd          int64 // the log offset past the messages that were acknowledged before the call
	}
	isBackup bool // see untilBackup

	finishedCleanly, savedCrashClone, announcedKill bool
}

// notRecovered is the recoveredEnd of a process in which Open never finished.
const notRecovered = -1

// recovered reports whether the process finished opening the store.
func (h *history) recovered() bool { return h.recoveredEnd > notRecovered }

// addEvent updates the history with one event from the child process.
func (h *history) addEvent(e event, c *content) {
	for _, p := range e.Puts {
		h.putStates[p.ID] = e.Kind
	}
	switch e.Kind {
	case putStarted:
		if len(e.Puts) > 1 {
			h.batches = append(h.batches, e.Puts)
		}
	case putAcked:
		for _, p := range e.Puts {
			h.acks = append(h.acks, p)
			waitedForSync := !h.asyncFlush && !c.traits(p.ID).noWait
			if waitedForSync {
				h.syncedPutEnd = max(h.syncedPutEnd, p.end())
			}
		}
	case storeOpened: // everything that was recovered is committed and flushed
		h.recoveredEnd, h.committedEnd, h.flushedEnd = e.Committed, e.Committed, e.Committed
	case watermarkMoved:
		h.committedEnd = max(h.committedEnd, e.Committed)
		h.flushedEnd = max(h.flushedEnd, e.Flushed)
	case consumerStepped:
		h.steps = append(h.steps, e.Step)
	case clockTicked:
		h.ticks = append(h.ticks, tick{len(h.steps), e.Appended, e.Flushed})
	case backupStarted:
		h.backup.started, h.backup.ackedEnd = true, h.ackedEnd()
	case backupFinished:
		h.backup.finished = true
	case conditionCovered:
		h.coveredConditions = append(h.coveredConditions, e.Text)
	case storeClosed:
		h.finishedCleanly = true
	case crashCloneSaved:
		h.savedCrashClone = true
	case killAnnounced:
		h.announcedKill = true
	}
}

// ackedEnd returns the log offset just past the last acknowledged message.
func (h *history) ackedEnd() (end int64) {
	for _, p := range h.acks {
		end = max(end, p.end())
	}
	return end
}

// durableEnd returns the log offset up to which every acknowledged message is known to be on disk.
func (h *history) durableEnd() int64 {
	if h.finishedCleanly { // Close syncs everything
		return h.ackedEnd()
	}
	return max(h.syncedPutEnd, h.flushedEnd)
}

// requiredEnd returns the log offset up to which every acknowledged message must survive the crash
// or shutdown of this child process.
func (h *history) requiredEnd() int64 {
	switch {
	case h.isBackup:
		return h.backup.ackedEnd
	case !h.Session.keepsPageCache(): // a power failure loses the page cache
		return h.durableEnd()
	case h.usesBuffers && !h.finishedCleanly: // a kill loses the transient buffers
		return max(h.syncedPutEnd, h.committedEnd)
	}
	return h.ackedEnd()
}

// requiredEndAfter returns the log offset up to which this child process's acknowledged messages
// must survive. later lists the processes that opened the store after it, in order. They can raise
// or lower that offset.
func (h *history) requiredEndAfter(later []*history) int64 {
	required := h.requiredEnd()
	for _, next := range later {
		if next.recovered() {
			// Recovery made everything that it found durable, so further crashes change nothing.
			return max(required, next.recoveredEnd)
		}
		if !next.Session.keepsPageCache() {
			// Power failed before any recovery had finished, so h's unsynced messages may be lost.
			required = min(required, h.durableEnd())
		}
	}
	return required
}

// exposedToPowerFailure reports whether a power failure may have destroyed data that this child
// process left in the page cache. That data is at risk until one of the later processes has
// recovered the store.
func (h *history) exposedToPowerFailure(later []*history) bool {
	if !h.Session.keepsPageCache() {
		return true
	}
	for _, next := range later {
		if next.recovered() {
			break
		}
		if !next.Session.keepsPageCache() {
			return true
		}
	}
	return false
}
