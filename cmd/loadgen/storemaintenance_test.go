package main

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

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

// changingCommands returns the commands that modify a store, with arguments that succeed on the
// store from sampleStore.
func changingCommands(dir string) [][]string {
	return [][]string{
		{"repair", dir, testLevels},
		{"delete-topic", dir, "audits", testLevels},
		{"delete-expired", dir, "--older-than=1ms", testLevels},
	}
}

// Each fault makes every command fail without changing the store, with and without --dry-run. If
// removing a file solves the problem, the error includes its path, and the commands succeed once it
// is removed.
func TestStoreCommands_FailWithoutAChange(t *testing.T) {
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
			s := openStore(t, dir, enginetest.Manual(engine.Options{}))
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
			for _, args := range changingCommands(dir) {
				for _, args := range [][]string{args, append(args, "--dry-run")} {
					dirtest.Unchanged(t, dir, func() {
						con := console{stdout: &syncBuffer{}, stderr: &syncBuffer{}}
						err := con.run(t.Context(), append([]string{"store"}, args...))
						if exitCode(err) != exitFailed || !strings.Contains(err.Error(), filepath.Join(dir, c.remove)) {
							t.Errorf("%v: got %v, want a failure that names %s",
								args, err, filepath.Join(dir, c.remove))
						}
					})
				}
			}
			if c.remove == "" {
				return
			}
			must(t, os.Remove(filepath.Join(dir, c.remove)))
			for _, args := range changingCommands(dir) {
				runStore(t, exitOK, args...)
				runStore(t, exitOK, "verify", dir)
			}
		})
	}
}

func TestStoreDeleteTopic_RejectsUnknownAndSystemTopicsWithoutAChange(t *testing.T) {
	dir := sampleStore(t)
	must(t, os.Remove(filepath.Join(dir, "lock")), os.WriteFile(filepath.Join(dir, "abort"), []byte("1"), 0o644))
	for _, topic := range []string{"unknown", message.ScheduleTopic} {
		dirtest.Unchanged(t, dir, func() { runStore(t, exitUsage, "delete-topic", dir, topic, testLevels) })
	}
}

func TestStoreCommands_ChangeNothingWhenInterrupted(t *testing.T) {
	dir := sampleStore(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, args := range changingCommands(dir) {
		dirtest.Unchanged(t, dir, func() {
			err := console{stdout: &syncBuffer{}, stderr: &syncBuffer{}}.run(ctx, append([]string{"store"}, args...))
			if exitCode(err) != exitInterrupted {
				t.Errorf("%v: got %v, want an interruption", args, err)
			}
		})
	}
}

func TestStoreCommands_DryRunPredictsTheResultAndChangesNothing(t *testing.T) {
	skipIfShort(t)
	dir := sampleStore(t)
	for _, args := range changingCommands(dir) {
		for _, name := range []string{"lock", "checkpoint", "index", "consumequeue/audits"} {
			must(t, os.RemoveAll(filepath.Join(dir, name)))
		}
		var predicted string
		dirtest.Unchanged(t, dir, func() {
			predicted = runStore(t, exitOK, append(args, "--format=json", "--dry-run")...)
		})
		got := runStore(t, exitOK, append(args, "--format=json")...)
		if got != predicted {
			t.Errorf("%v: the dry run printed %s, the command %s", args, predicted, got)
		}
	}
}

func TestStoreRepair_KeepsSymbolicLinks(t *testing.T) {
	for _, name := range []string{"commitlog/" + firstFile, "commitlog", "consumequeue", "index"} {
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

func TestStoreCommands_KeepOwnerAndMode(t *testing.T) {
	uid, gid := 3000, 3001
	if os.Getuid() != 0 {
		t.Log("only root can give files to another user: checking the modes only")
		uid, gid = os.Getuid(), os.Getgid()
	}
	dir := sampleStore(t)
	must(t, os.Remove(filepath.Join(dir, "lock")), os.RemoveAll(filepath.Join(dir, "consumequeue/orders")))
	each := func(f func(path string, want fs.FileMode) error) {
		must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case e.IsDir():
				return f(path, 0o770)
			// These files get a mode that differs from their directory's.
			case strings.Contains(path, "/index/") || e.Name() == "checkpoint":
				return f(path, 0o600)
			}
			return f(path, 0o660)
		}))
	}
	each(func(path string, mode fs.FileMode) error {
		return errors.Join(os.Chown(path, uid, gid), os.Chmod(path, mode))
	})
	for _, args := range changingCommands(dir) {
		runStore(t, exitOK, args...)
		each(func(path string, want fs.FileMode) error {
			info, err := os.Stat(path)
			must(t, err)
			if s := info.Sys().(*syscall.Stat_t); int(s.Uid) != uid || int(s.Gid) != gid || info.Mode().Perm() != want {
				t.Errorf("after %s: %s has %d:%d %v, want %d:%d %v",
					args[0], path, s.Uid, s.Gid, info.Mode().Perm(), uid, gid, want)
			}
			return nil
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

func TestStoreRepair_KeepsDeliveryTimes(t *testing.T) {
	for _, extension := range []bool{false, true} {
		dir, entries := delayedStore(t, extension)
		want := entries()
		for _, levels := range []string{"--delay-levels=", testLevels} {
			if runStore(t, exitOK, "repair", dir, levels); entries() != want {
				t.Errorf("extension %v, %s: got\n%swant\n%s", extension, levels, entries(), want)
			}
		}
	}
}

// The entries after the lost one keep their delivery times, whatever delay levels are given.
func TestStoreCommands_NeedDelayLevelsForALostDeliveryTime(t *testing.T) {
	for i := range changingCommands("") {
		dir, entries := delayedStore(t, false)
		want := entries()
		overwrite(t, filepath.Join(dir, "consumequeue", message.ScheduleTopic, "0", firstFile), 0, make([]byte, 20))
		args := changingCommands(dir)[i]
		dirtest.Unchanged(t, dir, func() {
			_, stderr, code := call(t, time.Hour, append([]string{"store"}, args[:len(args)-1]...)...)
			if code != exitUsage {
				t.Errorf("%s without levels: exit code %d, want %d: %s", args[0], code, exitUsage, stderr)
			}
		})
		runStore(t, exitOK, append(args[:len(args)-1], "--delay-levels=2h")...)
		got := strings.Split(entries(), "\n")
		if want := strings.Split(want, "\n"); got[0] == want[0] || got[1] != want[1] || got[2] != want[2] {
			t.Errorf("%s: got %q, want another time for the first of %q only", args[0], got, want)
		}
	}
}
