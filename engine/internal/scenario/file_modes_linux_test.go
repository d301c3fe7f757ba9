package scenario

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
)

// The test changes the umask, so it must not be parallel.
func TestNewFiles_AreClosedToOtherUsers(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	for _, path := range []string{".", "new/parents/store"} {
		root := t.TempDir()
		noErrors(t, os.Chmod(root, 0o777))
		check := func(when string) {
			t.Helper()
			noErrors(t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
				if err == nil && path != root && info.Mode()&0o067 != 0o060 {
					t.Errorf("%s: %s has the mode %v, want access for the group and none for others", when, path, info.Mode())
				}
				return err
			}))
		}
		dir := filepath.Join(root, path)
		for _, o := range []Options{{ConsumeQueueExt: true}, {MaxMappedQueues: 1, Flush: FlushSync}} {
			s := openUnaudited(t, dir, small(o), "only the modes matter")
			put(t, s, delayedMessage("t", 0, 1, "delayed"))
			for i := range 40 {
				put(t, s, keyedMessage("t"+body(i%4), "", "key", text("body", 1000)))
			}
			dispatched(t, s)
			noErrors(t, s.DeleteTopic("t"+body(0)))
			info, err := os.Stat(layoutOf(s).AbortPath())
			if err != nil || info.Mode()&0o007 != 0 {
				t.Errorf("the abort marker: %v, %v", info, err)
			}
			noErrors(t, s.Close())
			check("after Close")
		}
		_, err := Repair(t.Context(), dir, small(Options{DelayLevels: "1s"}))
		noErrors(t, err)
		check("after Repair")
	}
}

// A spare or temporary file may come from RocketMQ or from a store that left it open to others.
func TestReplaceFile_ClosesAReusedFileToOtherUsers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	noErrors(t, os.WriteFile(path+".tmp", nil, 0o600), os.Chmod(path+".tmp", 0o666), fsutil.ReplaceFile(path, []byte("new")))
	info, err := os.Stat(path)
	noErrors(t, err)
	if info.Mode() != 0o660 {
		t.Errorf("the file has the mode %v, want 0660", info.Mode())
	}
}
