package scenario

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/message"
)

// These tests change what is around an open store: its lock file, the working directory, and the
// directories and links that lead to it.

func succeed(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// wantLockedElsewhere checks that another process cannot open dir, and learns who has it open.
func wantLockedElsewhere(t *testing.T, dir string) {
	t.Helper()
	child := exec.Command(os.Args[0], "-test.run=^TestOpen_RejectsALockedDirectory$", "-test.v")
	child.Env = append(os.Environ(), childDir+"="+dir)
	output, err := child.CombinedOutput()
	if err != nil || !strings.Contains(string(output), fmt.Sprintf("locked by process %d", os.Getpid())) {
		t.Errorf("second process: %v\n%s", err, output)
	}
}

// In facebook/rocksdb#1780 a program lost its lock by reading the lock file.
func TestOpen_KeepsTheLockWhateverHappensToTheLockFile(t *testing.T) {
	for name, disturb := range map[string]func(t *testing.T, dir, lock string){
		"copied":  func(t *testing.T, dir, _ string) { succeed(t, os.CopyFS(scratch(t), os.DirFS(dir))) },
		"deleted": func(t *testing.T, _, lock string) { succeed(t, os.Remove(lock)) },
		"replaced": func(t *testing.T, _, lock string) {
			succeed(t, os.Remove(lock), os.WriteFile(lock, []byte("lock"), 0o644))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := scratch(t)
			s := openStore(t, dir, small(Options{CommitLogFileBytes: fileBytes}))
			put(t, s, newMessage("t", 0, "acknowledged"))
			disturb(t, dir, filepath.Join(dir, "lock"))
			wantLockedElsewhere(t, dir)
			if _, err := Repair(t.Context(), dir, Options{}); !errors.As(err, new(*LockedError)) {
				t.Errorf("Repair: got %v, want a LockedError", err)
			}
			if _, err := audit.Verify(t.Context(), dir, audit.Options{}); !errors.As(err, new(*LockedError)) {
				t.Errorf("audit: got %v, want a LockedError", err)
			}
		})
	}
}

// A copy of a store that preserves symbolic links shares the commit log with the original.
func TestOpen_RejectsACommitLogThatAnotherStoreHasOpen(t *testing.T) {
	dir := scratch(t)
	sharing := scratch(t)
	s := openStore(t, dir, small(Options{CommitLogFileBytes: fileBytes}))
	put(t, s, newMessage("t", 0, "acknowledged"))
	succeed(t, os.Symlink(filepath.Join(dir, "commitlog"), filepath.Join(sharing, "commitlog")))
	wantLockedElsewhere(t, sharing)
}

// twinOptions make a store open its files by name as often as possible.
func twinOptions() Options {
	return small(enginetest.HoldLoops(Options{
		MaxMappedQueues:    1,
		ColdAfterBytes:     16 << 10,
		FileReserved:       time.Millisecond,
		DeleteFileInterval: time.Millisecond,
	}, "clean"))
}

// putTwin puts messages whose positions do not depend on the owner, so that a store could mistake
// the files of another owner for its own.
func putTwin(t *testing.T, s *Store, owner string, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		m := newMessage("t", int32(i%3), text(fmt.Sprint(owner, i), 200))
		m.Properties, _ = m.Properties.Set(message.PropertyKeys, fmt.Sprint("key", i))
		put(t, s, m)
	}
	dispatched(t, s)
}

// writeTwin creates a store in base/parent/data. Its commit log is in base/log, and base/link
// points to it.
func writeTwin(t *testing.T, base, owner string) {
	t.Helper()
	data, log := filepath.Join(base, "parent", "data"), filepath.Join(base, "log")
	succeed(t, os.MkdirAll(data, 0o755), os.Mkdir(log, 0o755),
		os.Symlink(log, filepath.Join(data, "commitlog")), os.Symlink(data, filepath.Join(base, "link")))
	s := openUnaudited(t, data, twinOptions(), "the test audits the directory after it has been moved")
	putTwin(t, s, owner, 0, 600)
	succeed(t, s.Close())
}

func wantTwin(t *testing.T, s *Store, owner string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	for id := range 3 {
		i := id
		for m, err := range s.Follow(ctx, "t", int32(id), 0) {
			succeed(t, err)
			if want := text(fmt.Sprint(owner, i), 200); string(m.Body) != want {
				t.Fatalf("got message %.12q, want %.12q", m.Body, want)
			}
			i += 3
			if i >= 600 {
				break
			}
		}
	}
}

func swapPaths(t *testing.T, a, b string) {
	t.Helper()
	succeed(t, os.Rename(a, a+".old"), os.Rename(b, a), os.Rename(a+".old", b))
}

// Each case makes the path of an open store lead to another store with the same file names.
func TestStore_KeepsToTheDirectoryThatItOpened(t *testing.T) {
	skipIfShort(t)
	for _, c := range []struct {
		name, open  string
		swap        string // exchanged between the two stores; if empty, the test changes directory
		ours, other string // where the two stores are afterwards
		restore     bool   // the swap must be undone before the store can be audited
	}{
		{name: "chdir", open: "parent/data", ours: "a", other: "b"},
		{name: "directory replaced", open: "parent/data", swap: "parent/data", ours: "b", other: "a"},
		{name: "parent replaced", open: "parent/data", swap: "parent", ours: "b", other: "a"},
		{name: "link changed", open: "link", swap: "link", ours: "a", other: "b"},
		{
			name:    "commit log link changed",
			open:    "parent/data",
			swap:    "parent/data/commitlog",
			ours:    "a",
			other:   "b",
			restore: true,
		},
		{name: "commit log directory replaced", open: "parent/data", swap: "log", ours: "a", other: "b", restore: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := scratch(t)
			a, b := filepath.Join(root, "a"), filepath.Join(root, "b")
			writeTwin(t, a, "ours")
			writeTwin(t, b, "them")
			before := dirtest.Checksum(t, filepath.Join(b, "parent", "data"))
			t.Chdir(a)
			s := openUnaudited(t, c.open, twinOptions(), "the path leads to another store at the end")
			if c.swap == "" {
				t.Chdir(b)
			} else {
				swapPaths(t, filepath.Join(a, c.swap), filepath.Join(b, c.swap))
			}

			wantTwin(t, s, "ours")
			putTwin(t, s, "ours", 600, 1200)
			put(t, s, newMessage("brief", 0, "deleted with its topic"))
			succeed(t, s.DeleteTopic("brief"), s.Flush())
			if deleted, err := s.DeleteExpired(); err != nil || deleted.Files == 0 {
				t.Errorf("deleted %+v: %v", deleted, err)
			}
			succeed(t, s.Close())

			if c.restore {
				swapPaths(t, filepath.Join(a, c.swap), filepath.Join(b, c.swap))
			}
			wantChecksum(t, before, filepath.Join(root, c.other, "parent", "data"))
			wantSound(t, filepath.Join(root, c.ours, "parent", "data"))
		})
	}
}

func wantChecksum(t *testing.T, want map[string]string, dir string) {
	t.Helper()
	if !maps.Equal(dirtest.Checksum(t, dir), want) {
		t.Errorf("the other store, in %s, was changed", dir)
	}
}

// wantSound checks that dir holds a store that was closed cleanly and has no fault.
func wantSound(t *testing.T, dir string) {
	t.Helper()
	r, err := audit.Verify(t.Context(), dir, audit.Options{})
	succeed(t, err)
	if len(r.Faults) > 0 || r.State.Abort {
		t.Errorf("%s: abort marker: %t, faults: %v", dir, r.State.Abort, r.Faults)
	}
}

func TestOpen_OpensTheDirectoryThatReplacedAnOpenOne(t *testing.T) {
	a := scratch(t)
	b := scratch(t)
	writeTwin(t, a, "ours")
	writeTwin(t, b, "them")
	path, moved := filepath.Join(a, "parent", "data"), filepath.Join(b, "parent", "data")
	first := openUnaudited(t, path, twinOptions(), "the path leads to another store at the end")
	swapPaths(t, path, moved)
	wantSound(t, path)
	_, err := Repair(t.Context(), path, twinOptions())
	succeed(t, err)
	second := openUnaudited(t, path, twinOptions(), "audited below")
	wantTwin(t, first, "ours")
	succeed(t, first.Close())
	wantTwin(t, second, "them")
	succeed(t, second.Close())
	wantSound(t, path)
	wantSound(t, moved)
}

// A movingContext calls move when an operation first checks it, which is after the operation has
// begun to read its directory.
type movingContext struct {
	context.Context
	move func()
}

func (c *movingContext) Err() error {
	if move := c.move; move != nil {
		c.move = nil
		move()
	}
	return nil
}

func TestRepairAndAudit_KeepToTheDirectoryThatTheyOpened(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, run := range map[string]func(context.Context, string) error{
		"repair": func(ctx context.Context, dir string) error {
			_, err := Repair(ctx, dir, twinOptions())
			return err
		},
		"verify": func(ctx context.Context, dir string) error {
			r, err := audit.Verify(ctx, dir, audit.Options{})
			if err == nil && len(r.Faults) > 0 {
				err = fmt.Errorf("faults: %v", r.Faults)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := scratch(t)
			writeTwin(t, a, "ours")
			path := filepath.Join(a, "parent", "data")
			other, _ := written(t, small(Options{}), false, newMessage("t", 0, "another store"))
			before := dirtest.Checksum(t, other)
			ctx := &movingContext{t.Context(), func() { swapPaths(t, path, other) }}
			succeed(t, run(ctx, path))
			wantChecksum(t, before, path)
			wantSound(t, other)
		})
	}
}
