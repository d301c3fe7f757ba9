package scenario

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	. "commitlab/engine"
)

// The destination grows in small steps, so that it is full in each phase of the backup.
func TestBackup_ToAFullDiskFailsAndLeavesNothing(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	s := openStore(t, scratch(t), small(Options{MaxMappedQueues: 1}))
	putKeyed(t, s, 100)
	for kib := 4; ; kib += 4 {
		volume := mountMemory(t, fmt.Sprint(kib, "k"))
		dir := filepath.Join(volume, "backup")
		err := s.Backup(dir)
		if err == nil {
			mustVerify(t, dir)
			return
		}
		if left := names(t, volume); !errors.Is(err, ErrDiskFull) || len(left) > 0 || kib > 1000 {
			t.Fatalf("with %d KiB: got %v and the files %v, want ErrDiskFull and none", kib, err, left)
		}
	}
}

// On another disk, a backup needs space from the store only for the deleted files that it has yet to copy.
func TestBackup_GivesUpDeletedFilesBeforePutsFail(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	p := newPausedBackup(t, Options{DiskMaxUsedPercent: 75})
	putKeyed(t, p.Store, 2000)
	volume := mountMemory(t, "16m")
	p.disk.set(90, nil)
	noErrors(t, p.Backup(filepath.Join(volume, "without deletions")))

	p.dir = filepath.Join(volume, "with deletions")
	err := p.run(t, "lock", func() {
		p.disk.set(10, nil)
		expireAll(t, p.Store)
		p.disk.set(90, nil)
	})
	if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), "deleted log files") {
		t.Errorf("got %v, want ErrDiskFull because of deleted log files", err)
	}
	p.disk.set(10, nil)
}
