package scenario

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/storedir"
)

const serviceUser, nextServiceUser = 1001, 1002

// asUser calls f while the whole process has another effective user. The test must not be parallel.
func asUser(t *testing.T, uid int, f func()) {
	t.Helper()
	if err := syscall.Seteuid(uid); err != nil {
		t.Skipf("cannot change the user, which needs root: %v", err)
	}
	defer func() { // the change of user has also cleared the flag "dumpable"
		noErrors(t, syscall.Seteuid(0), unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0))
	}()
	f()
}

// enterServiceStore makes the working directory a store of serviceUser. As on a Kubernetes volume,
// the directory itself belongs to root, and the group may write it.
func enterServiceStore(t *testing.T, umask int) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can act as several users")
	}
	t.Chdir(t.TempDir())
	old := syscall.Umask(umask)
	t.Cleanup(func() { syscall.Umask(old) })
	noErrors(t, os.Chown(".", 0, os.Getegid()), os.Chmod(".", 0o775|fs.ModeSetgid), os.Mkdir("lost+found", 0o700))
	asUser(t, serviceUser, func() { noErrors(t, putHere("first")) })
}

// putHere opens the store in the working directory, puts a message and closes the store.
func putHere(topic string) error {
	s, err := Open(".", small(Options{}))
	if err != nil {
		return err
	}
	_, err = s.Put(newMessage(topic, 0, "body"))
	return errors.Join(err, s.Close())
}

func repairHere(t *testing.T) error {
	_, err := Repair(t.Context(), ".", small(Options{}))
	return err
}

// In elastic/logstash#8208, one run as root left files that the service could not write.
func TestOpenAndRepair_RejectRootInTheStoreOfAService(t *testing.T) {
	for name, change := range map[string]func() error{
		"intact":             func() error { return nil },
		"no lock file":       func() error { return os.Remove("lock") },
		"no checkpoint":      func() error { return os.Remove("checkpoint") },
		"checkpoint of root": func() error { return os.Chown("checkpoint", 0, -1) },
	} {
		t.Run(name, func(t *testing.T) {
			enterServiceStore(t, 0o002)
			noErrors(t, change())
			dirtest.Unchanged(t, ".", func() {
				if err := putHere("new"); !errors.Is(err, fs.ErrPermission) {
					t.Errorf("Open: got %v, want a permission error", err)
				}
				if err := repairHere(t); !errors.Is(err, fs.ErrPermission) {
					t.Errorf("Repair: got %v, want a permission error", err)
				}
			})
			asUser(t, serviceUser, func() { noErrors(t, putHere("new")) })
		})
	}
}

func TestRepair_AcceptsTheOwnerOfTheFilesInADirectoryOfRoot(t *testing.T) {
	enterServiceStore(t, 0o022)
	asUser(t, serviceUser, func() { noErrors(t, repairHere(t), putHere("new")) })
}

// OpenShift may give a service a new user, and makes the volume writable for its group.
func TestOpenAndRepair_AcceptANewUserOfGroupWritableFiles(t *testing.T) {
	enterServiceStore(t, 0o002)
	asUser(t, nextServiceUser, func() { noErrors(t, putHere("new"), repairHere(t), putHere("first")) })
	asUser(t, serviceUser, func() { noErrors(t, putHere("new")) })
}

func TestOpenAndRepair_RejectANewUserWhoseFilesTheGroupCannotWrite(t *testing.T) {
	enterServiceStore(t, 0o002)
	syscall.Umask(0o022)
	asUser(t, nextServiceUser, func() {
		for _, err := range []error{putHere("new"), repairHere(t)} {
			if !errors.Is(err, fs.ErrPermission) {
				t.Errorf("got %v, want a refusal", err)
			}
		}
	})
	asUser(t, serviceUser, func() { noErrors(t, putHere("new")) })
}

// Some file systems give every new file the same owner. setfsuid has that effect on one thread.
func TestLock_AcceptsRootIfItsFilesGetTheOwnerOfTheStore(t *testing.T) {
	enterServiceStore(t, 0o022)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	noErrors(t, unix.Setfsuid(serviceUser))
	defer unix.Setfsuid(0)
	lock, err := storedir.Lock(".")
	noErrors(t, err)
	noErrors(t, lock.Release())
}

func TestOpen_ResumesDispatchOnceTheServiceOwnsAllFiles(t *testing.T) {
	enterServiceStore(t, 0o022)
	topicDir := filepath.Join("consumequeue", "new")
	noErrors(t, os.Mkdir(topicDir, 0o755))
	asUser(t, serviceUser, func() {
		err := putHere("new")
		if !errors.Is(err, ErrDispatchStopped) {
			t.Errorf("got %v, want ErrDispatchStopped", err)
		}
		t.Log(err)
	})
	noErrors(t, os.Chown(topicDir, serviceUser, -1))
	asUser(t, serviceUser, func() { noErrors(t, putHere("new")) })
}

func TestRepair_DoesNotMistakeAnInaccessibleStoreForAMissingOne(t *testing.T) {
	enterServiceStore(t, 0o022)
	noErrors(t, os.Chmod(".", 0o700))
	asUser(t, nextServiceUser, func() {
		if err := repairHere(t); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("got %v, want a permission error", err)
		}
	})
}

func TestOpen_CreatesADirectoryThatOnlyItsGroupCanShare(t *testing.T) {
	enterServiceStore(t, 0o002)
	for _, user := range []int{serviceUser, nextServiceUser} {
		asUser(t, user, func() {
			s, err := Open(".created", small(Options{}))
			noErrors(t, err)
			put(t, s, newMessage("t", 0, "body"))
			noErrors(t, s.Close())
		})
	}
	if info, err := os.Stat(".created"); err != nil || info.Mode()&0o007 != 0 {
		t.Errorf("got %v and %v, want no access for others", info, err)
	}
}

func TestOpenAndAudit_AcceptVolumesAsSubdirectories(t *testing.T) {
	enterServiceStore(t, 0o022)
	for _, dir := range []string{"commitlog", "consumequeue", "index", "config"} {
		noErrors(t, os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700))
	}
	asUser(t, serviceUser, func() {
		noErrors(t, putHere("new"), repairHere(t))
		if report, err := audit.Verify(t.Context(), ".", audit.Options{}); err != nil || !report.Clean() {
			t.Errorf("got %+v and %v", report, err)
		}
	})
}
