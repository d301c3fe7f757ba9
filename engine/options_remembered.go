package engine

import (
	"cmp"
	"errors"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// defaultFileReserved is the retention time of a new store.
const defaultFileReserved = 72 * time.Hour

// A memory is what a store remembers of its options, so that a tool need not know them.
type memory struct {
	fileReserved time.Duration // 0 if none
	storedir.RememberedOptions
}

// A memoryChange says how Open changes the memory of a store.
type memoryChange struct {
	from, to memory
	// outdated means that RocketMQ has had the directory. Its settings are unknown, so the saved
	// memory no longer counts.
	outdated bool
	// replicated means that Options.Replicated is set only because the store remembers it.
	replicated bool
}

// filledIn holds the defaults that were filled in for remembered options. They must not count as the
// owner's choice if resolved options are passed to Open.
type filledIn struct {
	fileReserved            time.Duration
	delayLevels, deleteWhen string
	diskMaxUsedPercent      int
}

// loadMemory returns what the store in dir remembers, as a change that changes nothing yet.
func loadMemory(dir storedir.Layout) (memoryChange, error) {
	fileReserved, retentionErr := dir.LoadRetention()
	options, optionsErr := dir.LoadOptions()
	if err := errors.Join(retentionErr, optionsErr); err != nil {
		return memoryChange{}, err
	}
	saved := memory{fileReserved, options}
	if saved != (memory{}) && dir.ReadUsers(true).RocketMQWasLast {
		return memoryChange{outdated: true}, nil
	}
	return memoryChange{from: saved, to: saved}, nil
}

// adoptMemory gives the options that are not set their remembered values, and notes the others in
// o.memory. It leaves the retention time and the file sizes to adoptRetention and adoptFileSizes.
func (o *Options) adoptMemory(dir storedir.Layout) (err error) {
	if o.memory, err = loadMemory(dir); err != nil {
		return err
	}
	m := &o.memory.to
	// The checkpoint has the last word, because earlier releases also keep it, and it needs no free space.
	if checkpoint, _ := dir.ReadCheckpoint(); checkpoint.Positions.Known { // recovery reports the error
		m.Replicated = checkpoint.Replicated
	}
	if o.ForgetOptions {
		m.RememberedOptions = storedir.RememberedOptions{}
	}
	o.memory.replicated = m.Replicated && !o.Replicated
	merge(&o.Replicated, false, &m.Replicated)
	merge(&o.DelayLevels, o.filledIn.delayLevels, &m.DelayLevels)
	merge(&o.DeleteWhen, o.filledIn.deleteWhen, &m.DeleteWhen)
	merge(&o.DiskMaxUsedPercent, o.filledIn.diskMaxUsedPercent, &m.DiskMaxUsedPercent)
	merge(&o.ConsumeQueueExt, false, &m.ConsumeQueueExt)
	merge(&o.IndexTags, false, &m.IndexTags)
	if fsutil.MayExist(dir.IndexDir()) { // a tool that does without the index must not take it from the service
		m.DisableIndex = false
	} else {
		merge(&o.DisableIndex, false, &m.DisableIndex)
	}
	return nil
}

// merge remembers an option that is set, and otherwise gives it its remembered value.
func merge[T comparable](option *T, filledIn T, remembered *T) {
	if *option != filledIn {
		*remembered = cmp.Or(*option, *remembered)
	}
	*option = *remembered
}

// hasNeverStored reports whether the checkpoint in dir, if there is one, knows of no record. An Open that
// is killed can leave such a checkpoint before the store has remembered anything.
func hasNeverStored(dir storedir.Layout) bool {
	checkpoint, _ := dir.ReadCheckpoint() // recovery reports the error
	return checkpoint.CommitLogMs == 0 && checkpoint.Positions.LogDurable == 0
}

// adoptRetention notes a FileReserved that is set in o.memory. It replaces a default one with the
// time that applies to the store, which is 0 if that remembers none. The options must be resolved.
func (o *Options) adoptRetention(isNewStore bool) {
	remembered := &o.memory.to.fileReserved
	isSet := o.FileReserved != o.filledIn.fileReserved
	switch {
	case isSet || isNewStore && *remembered == 0:
		*remembered = o.FileReserved
		return
	case *remembered == 0:
		o.FileReserved = 0
	default:
		o.FileReserved = max(defaultFileReserved, *remembered)
	}
	o.filledIn.fileReserved = o.FileReserved
}

// dropOutdatedMemory removes what must not be used again, even if Open ends before saveMemory. It must
// be called before the in-use marker is created, which hides that RocketMQ has had the directory.
func (s *Store) dropOutdatedMemory() error {
	change := s.opt.memory
	if change.outdated {
		return s.dir.ForgetOptions()
	}
	from, to := change.from.fileReserved, change.to.fileReserved
	if isTooShort := from != 0 && from < to; isTooShort && s.dir.SaveRetention(to) != nil {
		return s.dir.SaveRetention(0) // needs no free space
	}
	return nil
}

// saveMemory saves the options that have changed. The first failure is only logged, because Open must
// work on a full disk. The watch loop and Close then try again.
func (s *Store) saveMemory() {
	if s.memorySaved {
		return
	}
	from, to := s.opt.memory.from, s.opt.memory.to
	var err error
	if to.fileReserved != from.fileReserved {
		err = s.dir.SaveRetention(to.fileReserved)
	}
	if to.RememberedOptions != from.RememberedOptions {
		err = errors.Join(err, s.dir.SaveOptions(to.RememberedOptions))
	}
	if err != nil && !s.memoryWarned {
		s.opt.Logger.Warn("the store cannot remember its options, and tries again until it is closed", "err", err)
	}
	s.memorySaved, s.memoryWarned = err == nil, err != nil
}

// warnOfMemory logs what a program may not expect of the options that it has not set.
func (s *Store) warnOfMemory() {
	if s.opt.FileReserved == 0 {
		s.opt.Logger.Warn("the store remembers no retention time, so no message expires; open it once with the option fileReserved",
			"store", string(s.dir))
	}
	if s.opt.memory.replicated {
		s.opt.Logger.Warn("the store is replicated, so messages stay hidden until they are confirmed; to end that, open it once with the option forgetOptions",
			"store", string(s.dir))
	}
}
