package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/message"
)

const (
	testLevels = "--delay-levels=0s 1s" // as in openStore
	firstFile  = "00000000000000000000"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// overwrite writes b at a position of an existing file.
func overwrite(t *testing.T, path string, at int64, b []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	_, err = f.WriteAt(b, at)
	must(t, err, f.Close())
}

// If removing a file solves the problem, the error includes its path, and the repair succeeds once
// it is removed.
func TestStoreRepair_FailsWithoutAChange(t *testing.T) {
	skipIfShort(t)
	for name, c := range map[string]struct {
		fault  func(t *testing.T, dir string)
		remove string
	}{
		// apache/rocketmq#6096: a power failure left the file full of NUL bytes.
		"delayOffset.json of NUL bytes": {remove: "config/delayOffset.json", fault: func(t *testing.T, dir string) {
			must(
				t,
				os.MkdirAll(filepath.Join(dir, "config"), 0o755),
				os.WriteFile(filepath.Join(dir, "config/delayOffset.json"), make([]byte, 120), 0o644),
			)
		}},
		"checkpoint newer than the log": {remove: "checkpoint", fault: func(t *testing.T, dir string) {
			log, older := filepath.Join(dir, "commitlog"), filepath.Join(t.TempDir(), "commitlog")
			must(t, os.CopyFS(older, os.DirFS(log)))
			s := openStore(t, dir, enginetest.HoldLoops(engine.Options{}, "schedule"))
			for range 5 {
				put(t, s, message.Message{Topic: "orders", Body: []byte("late")}, message.PropertyKeys, "late")
			}
			must(
				t,
				s.Close(),
				os.RemoveAll(log),
				os.CopyFS(log, os.DirFS(older)),
				os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644),
			)
		}},
		"corrupt record in a directory without lock, checkpoint and index": {fault: func(t *testing.T, dir string) {
			overwrite(t, filepath.Join(dir, "commitlog", firstFile), 90, []byte("?"))
			for _, name := range []string{"lock", "checkpoint", "index"} {
				must(t, os.RemoveAll(filepath.Join(dir, name)))
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sampleStore(t)
			c.fault(t, dir)
			dirtest.Unchanged(t, dir, func() {
				con := console{stdout: &syncBuffer{}, stderr: &syncBuffer{}}
				err := con.run(t.Context(), []string{"store", "repair", dir, testLevels})
				if exitCode(err) != exitFailed || !strings.Contains(err.Error(), filepath.Join(dir, c.remove)) {
					t.Errorf("got %v, want a failure that names %s", err, filepath.Join(dir, c.remove))
				}
			})
			if c.remove == "" {
				return
			}
			must(t, os.Remove(filepath.Join(dir, c.remove)))
			runStore(t, exitOK, "repair", dir, testLevels)
			runStore(t, exitOK, "verify", dir)
		})
	}
}

func TestStoreRepair_ChangesNothingWhenInterrupted(t *testing.T) {
	dir := sampleStore(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	dirtest.Unchanged(t, dir, func() {
		con := console{stdout: &syncBuffer{}, stderr: &syncBuffer{}}
		if err := con.run(ctx, []string{"store", "repair", dir, testLevels}); exitCode(err) != exitInterrupted {
			t.Errorf("got %v, want an interruption", err)
		}
	})
}

func TestStoreRepair_RejectsTheStoreOfAnotherUser(t *testing.T) {
	dir := sampleStore(t)
	if err := os.Chown(filepath.Join(dir, "checkpoint"), os.Getuid()+1, -1); err != nil {
		t.Skipf("only root can give a file to another user: %v", err)
	}
	dirtest.Unchanged(t, dir, func() { runStore(t, exitFailed, "repair", dir, testLevels) })
	runStore(t, exitOK, "verify", dir)
}

func TestStoreRepair_KeepsSymbolicLinks(t *testing.T) {
	skipIfShort(t)
	for _, name := range []string{"commitlog/" + firstFile, "commitlog", "consumequeue", "consumequeue/orders", "index"} {
		t.Run(name, func(t *testing.T) {
			dir, disk := sampleStore(t), t.TempDir()
			link, target := filepath.Join(dir, name), filepath.Join(disk, "moved")
			must(t, os.Rename(link, target), os.Symlink(target, link))
			overwrite(t, filepath.Join(dir, "consumequeue/orders/2", firstFile), 200, make([]byte, 200))
			runStore(t, exitOK, "repair", dir, testLevels)
			runStore(t, exitOK, "verify", dir)
			entries, err := os.ReadDir(disk)
			if got, _ := os.Readlink(link); got != target || err != nil || len(entries) != 1 {
				t.Errorf("the link points to %q, want %q; next to the target: %v, %v", got, target, entries, err)
			}
			if q := statOf(t, dir).Queues[1]; q.Min != 0 || q.Next != 75 {
				t.Errorf("got %+v, want 75 messages", q)
			}
		})
	}
}

// delayedStore returns a store in which three messages wait for an hour, and a function that
// returns their queue entries.
func delayedStore(t *testing.T, extension bool) (dir string, entries func() string) {
	dir = t.TempDir()
	o := engine.Options{DelayLevels: "1h 2h"}
	o.ConsumeQueueExt, o.ConsumeQueueExtFileBytes = extension, 4096
	s := openStore(t, dir, o)
	for range 3 {
		put(t, s, message.Message{Topic: "orders", Body: []byte("later")}, message.PropertyDelay, "1")
	}
	put(t, s, message.Message{Topic: "audits", Body: []byte("now")}, message.PropertyKeys, "key")
	must(t, s.Close())
	return dir, func() string { return runStore(t, exitOK, "dump", dir, "--what=entries") }
}

func TestStoreRepair_ComputesDeliveryTimesFromTheGivenLevels(t *testing.T) {
	for _, extension := range []bool{false, true} {
		dir, entries := delayedStore(t, extension)
		want := entries()
		runStore(t, exitOK, "repair", dir)
		if got := entries(); got != want {
			t.Errorf("extension %v, remembered levels: got\n%swant\n%s", extension, got, want)
		}
		must(t, os.Remove(filepath.Join(dir, "config", "options.json")))
		dirtest.Unchanged(t, dir, func() { runStore(t, exitUsage, "repair", dir) })
		runStore(t, exitOK, "repair", dir, "--delay-levels=1h 2h")
		if got := entries(); got != want {
			t.Errorf("extension %v: got\n%swant\n%s", extension, got, want)
		}
	}
}
