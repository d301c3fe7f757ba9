package torture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"commitlab/bench/internal/configs"
	"commitlab/engine"
	"commitlab/engine/enginetest"
)

// A BackupPlan says whether a session takes a backup.
type BackupPlan string

const (
	// wholeBackup begins after half of the planned puts, or after a shortage. The crash waits for it.
	wholeBackup BackupPlan = "backup"
	// racingBackup begins just before the crash or the shutdown, which usually interrupts it.
	racingBackup BackupPlan = "backup at the end"
)

// While the crash waits for a backup, the writers put at most backupAcks more messages, with pauses.
const (
	backupAcks  = 60
	backupPause = 2 * time.Millisecond
)

// runBackup takes the planned backup, if any. It closes c.backupOver when the crash may begin.
func (c *child) runBackup(s *engine.Store) {
	switch c.Session.Backup {
	case wholeBackup:
		for c.ackCount.Load() < int64(c.Session.AcksBeforeCrash/2) {
			time.Sleep(shortPause)
		}
		if err := c.takeBackup(s); err != nil {
			c.reportViolation("%v", err)
		}
	case racingBackup:
		<-c.crashDue
		go func() {
			// A planned failure of a sync or of the disk space can reach the backup too.
			err := c.takeBackup(s)
			planned := errors.Is(err, engine.ErrClosing) ||
				errors.Is(err, engine.ErrSyncFailed) && c.Session.Ending == endSyncFail ||
				errors.Is(err, engine.ErrDiskFull) && c.Session.Ending == endDiskFull
			if err != nil && !planned {
				c.reportViolation("%v", err)
			}
		}()
		time.Sleep(time.Duration(c.Session.KillDelayUs) * 10 * time.Microsecond) // up to 30 ms
	}
	close(c.backupOver)
}

func (c *child) takeBackup(s *engine.Store) error {
	c.report(event{Kind: backupStarted})
	if err := s.Backup(c.BackupDir); err != nil {
		return err
	}
	c.report(event{Kind: backupFinished})
	return nil
}

// checkBackup checks the backup of the last session, if it has begun one. A backup must pass the same
// checks as the store would if the session had ended during the call, and had lost no earlier put.
func (r *run) checkBackup(ctx context.Context, v *violations, round Round, sessions []*history) error {
	last := sessions[len(sessions)-1]
	if !last.backup.started {
		return nil
	}
	backup := &run{Options: r.Options, dir: r.dir.backupDirectory(), content: r.content, ledger: r.ledger.clone(), summary: newSummary()}
	var found violations
	isWhole, err := backup.checkUnopenedBackup(ctx, &found, last.backup.finished)
	if isWhole && err == nil && !found.failed() {
		r.summary.Checks.Backups++
		err = backup.check(ctx, &found, round, append(slices.Clone(sessions[:len(sessions)-1]), last.untilBackup()))
	} else if !isWhole {
		r.summary.Checks.InterruptedBackups++
	}
	for _, text := range found {
		v.failf("in the backup %s: %s", last.BackupDir, text)
	}
	return err
}

// checkUnopenedBackup checks a backup as the process has left it in r.dir. Unless the call has returned,
// it may be missing, or be rejected as interrupted.
func (r *run) checkUnopenedBackup(ctx context.Context, v *violations, finished bool) (isWhole bool, err error) {
	path := r.dir.storePath()
	if entries, _ := os.ReadDir(path); len(entries) == 0 && !finished {
		return false, nil
	}
	if !exists(enginetest.Layout(path).BackupMarkerPath()) {
		if err := r.auditFiles(ctx, v, engine.Options{}); err != nil {
			return false, fmt.Errorf("verify the backup: %w", err)
		}
	}
	// No delayed message is delivered yet, because the default delays are not those of the test.
	defaults := configs.IgnoreDiskUsage(engine.Options{Logger: slog.New(slog.DiscardHandler)})
	s, err := openStore(path, enginetest.HoldLoops(defaults, "schedule"))
	if err != nil && !finished && strings.Contains(err.Error(), "interrupted") {
		return false, nil
	}
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		v.failf("with the default options: %v", err)
	}
	return true, nil
}

// untilBackup returns the history by which the session's backup is checked.
func (h *history) untilBackup() *history {
	copied := *h
	copied.Session.Ending, copied.finishedCleanly = endKill, false // so batches must be whole
	copied.isBackup = true
	return &copied
}
