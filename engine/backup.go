package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/backup"
	"commitlab/engine/internal/budget"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/storedir"
)

// Backup copies the store to dir, while puts and consumers continue. dir must be empty or missing, and
// must lie outside the store. To restore a backup, open it or a copy of it.
//
// When Backup returns nil, dir is a closed store that is wholly on disk. It has the messages that the
// store had at one moment during the call, including all that were put before the call and had not
// expired. It also has the consumers' positions, none of which is ahead of those messages. The
// program's own files in the store's directory are not copied.
//
// Retention continues, but the space of a deleted log file is freed only when the file is copied. If
// that, or a copy on the store's own disk, would make puts fail or force a deletion, Backup fails
// instead. Old messages are copied without being verified; [commitlab/engine/audit.Verify] does that.
//
// After an error, Backup removes what it has written. If a crash interrupts it, [Open] rejects dir.
// The errors include these:
//
//	fs.ErrExist         dir is not empty
//	ErrInvalidArgument  dir is "", or lies inside the store
//	ErrDiskFull         the disk of dir is full, or the store needs the space
//	ErrClosing          Close has begun before all files were copied; Close does not wait for Backup
func (s *Store) Backup(dir string) error {
	if err := s.backUp(dir); err != nil {
		return fmt.Errorf("back up store %s to %q: %w", s.dir, dir, classify(err))
	}
	return nil
}

func (s *Store) backUp(dir string) error {
	if s.reader.IsClosing() {
		return ErrClosing
	}
	if dir == "" || backup.IsInside(dir, s.dir) {
		return fmt.Errorf("%w: expected a directory outside the store", ErrInvalidArgument)
	}
	if err := s.checkMappingsForCopy(); err != nil {
		return err
	}
	dest, err := backup.Create(filepath.Clean(dir), s.dir)
	if err != nil {
		return err
	}
	if err = s.copyFiles(dest); err == nil {
		err = s.recoverCopy(dest.Locked)
	}
	if err != nil {
		return errors.Join(err, dest.Discard())
	}
	return dest.Finish()
}

// checkMappingsForCopy returns an error if recoverCopy could take the memory mappings that puts need. It
// maps all files of the log and the index a second time.
func (s *Store) checkMappingsForCopy() error {
	need := budget.EstimateMappings(budget.StoreFiles{Dir: s.dir, MappedQueues: backupMappedQueues, Indexed: s.index != nil})
	if limit := s.mappingLimit(); limit > 0 && need.Total() > limit {
		return fmt.Errorf("the store and its copy need about %d memory mappings, but the system allows %d; raise vm.max_map_count",
			need.Total(), limit)
	}
	return nil
}

// backupMappedQueues is the number of queues that the recovery of a backup may map.
const backupMappedQueues = 16

// copyFiles gives dest the files of a store that has crashed, and whose whole log was flushed.
func (s *Store) copyFiles(dest *backup.Destination) error {
	_ = s.positions.SaveAll() // after a failure, the copy gets the earlier positions

	var cut *backup.Cut
	err := s.cleaner.Hold(func() (err error) {
		cut, err = backup.NewCut(s.backupSource())
		return err
	})
	if err != nil {
		return err
	}
	defer cut.Release()
	if err := s.log.Flush(); err != nil {
		return err
	}
	return cut.Copy(dest)
}

func (s *Store) backupSource() backup.Source {
	src := backup.Source{
		Dir:        s.dir,
		Log:        s.log,
		Deleted:    s.deleted,
		Queues:     s.queues,
		QueueEnds:  s.queueEnds,
		Checkpoint: s.checkpoint.Latest,
		Policy:     s.opt.retentionPolicy(),
		DiskUsage:  fsutil.Usage,
		Closing:    s.closing,
	}
	if s.opt.diskUsage != nil { // only tests set it
		src.DiskUsage = s.opt.diskUsage
	}
	return src
}

// recoverCopy completes the queues and the index of a backup, and closes it. No background job runs,
// so nothing is delivered or deleted.
func (s *Store) recoverCopy(lock *storedir.Locked) error {
	opt, err := s.opt.forBackup().resolve(retention.Disk{})
	if err != nil {
		return err
	}
	opt.FileReserved = math.MaxInt64 // recovery must not delete log files to make room
	recovered, err := recoverStore(lock, opt)
	if err != nil {
		return err
	}
	if err := recovered.shutDown(); err != nil {
		return err
	}
	// Open and Close succeed on a full disk, and leave their work to the next Open.
	unclean, err := lock.Dir().AbortMarker().Present()
	if unclean {
		return fmt.Errorf("%w: the queues or the index of the copy could not be completed", ErrDiskFull)
	}
	return err
}

// forBackup returns the options with which a store that has the options o recovers its backup. They
// keep what decides the contents of the files, and take little from the running store.
func (o Options) forBackup() Options {
	return Options{
		CommitLogFileBytes:       o.CommitLogFileBytes,
		ConsumeQueueFileBytes:    o.ConsumeQueueFileBytes,
		ConsumeQueueExt:          o.ConsumeQueueExt,
		ConsumeQueueExtFileBytes: o.ConsumeQueueExtFileBytes,
		DisableIndex:             o.DisableIndex,
		IndexSlots:               o.IndexSlots,
		IndexItems:               o.IndexItems,
		IndexTags:                o.IndexTags,
		DelayLevels:              o.DelayLevels,
		Replicated:               o.Replicated,

		DiskWarningPercent: 100,
		Allocate:           AllocateSparse,
		Populate:           PopulateNone,
		MaxMappedQueues:    backupMappedQueues,
		ColdAfterBytes:     min(o.ColdAfterBytes, 64<<20),
		Logger:             slog.New(slog.DiscardHandler),
		recoveryWorkers:    1,
	}
}
