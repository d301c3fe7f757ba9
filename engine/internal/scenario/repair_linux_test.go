package scenario

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/storedir"
)

// withoutPrivileges calls f on a thread without capabilities, so that file modes apply even to
// root. The thread ends with the call.
func withoutPrivileges(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		if err != nil {
			done <- errors.New("drop capabilities: " + err.Error())
			return
		}
		done <- f()
	}()
	return <-done
}

func TestRepair_RejectsAPartlyReadOnlyStoreWithoutAChange(t *testing.T) {
	f := toRepair(t)
	for _, name := range []string{"checkpoint", "commitlog", "consumequeue", "consumequeue/old/0", "index"} {
		path := filepath.Join(f.Dir, name)
		info, err := os.Stat(path)
		noErrors(t, err)
		noErrors(t, os.Chmod(path, info.Mode()&^0o222))
		dirtest.Unchanged(t, f.Dir, func() {
			if err := withoutPrivileges(func() error { return f.repair(t) }); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("with a read-only %s: got %v, want a permission error", name, err)
			}
		})
		noErrors(t, os.Chmod(path, info.Mode()))
	}
}

// The long topics make the list of the expired queues' ends larger than all spare files.
func TestRepair_LeavesAStoreThatOpensOnAFullVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, killedAfterSaving := range []bool{false, true} {
		volume := mountMemory(t, "16m")
		f := closedStore{Dir: filepath.Join(volume, "store"), Options: small(engine.Options{})}
		s := openUnaudited(t, f.Dir, f.Options, "the test removes log files")
		var ends []storedir.QueueEnd
		for i := range 800 {
			topic := fmt.Sprintf("%0120d", i)
			logEnd := put(t, s, newMessage(topic, 0, "expires")).End()
			ends = append(ends, storedir.QueueEnd{Topic: topic, NextOffset: 1, LogEnd: logEnd})
		}
		for range 250 {
			put(t, s, newMessage("new", 0, "body"))
		}
		noErrors(t, s.Close())
		f.expire(t)
		if killedAfterSaving {
			dir := storedir.Layout(f.Dir)
			noErrors(t, dir.SetRebuildMarker(storedir.RebuildSizes{}), dir.SaveQueueEnds(ends))
		}
		filler := fill(t, volume, 0)
		if !killedAfterSaving {
			if err := f.repair(t); !errors.Is(err, unix.ENOSPC) {
				t.Fatalf("Repair: got %v, want ENOSPC", err)
			}
		}
		s = openUnaudited(t, f.Dir, f.Options, "the test removes log files")
		for _, end := range ends {
			if got := logOf(s).NextQueueOffset(end.Topic, 0); got != 1 {
				t.Fatalf("next offset of topic %s: got %d, want 1", end.Topic, got)
			}
		}
		noErrors(t, os.Remove(filler), s.Close())
	}
}
