package fsutil

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The test binary reruns itself as a child process. roleVariable and pathVariable pass the child's
// role and the path of the lock file.
const (
	roleVariable = "FSUTIL_TEST_ROLE"
	pathVariable = "FSUTIL_TEST_PATH"
)

// child returns a command that runs this binary in the given role.
func child(role, path string, arguments ...string) *exec.Cmd {
	command := exec.Command(os.Args[0], arguments...)
	command.Env = append(os.Environ(), roleVariable+"="+role, pathVariable+"="+path)
	return command
}

func TestMain(m *testing.M) {
	if role := os.Getenv(roleVariable); role == "hold" || role == "try" {
		lockChild(role)
		return
	}
	os.Exit(m.Run())
}

// lockChild is the main function of the child process. It tries to take the lock and prints the
// result on one line. In the role "hold", it keeps the lock until its standard input is closed.
func lockChild(role string) {
	_, err := AcquireLock(os.Getenv(pathVariable))
	var locked *LockedError
	switch {
	case errors.As(err, &locked):
		fmt.Printf("result: locked by %d\n", locked.HolderPID)
	case err != nil:
		fmt.Printf("result: %v\n", err)
	default:
		fmt.Println("result: acquired")
	}
	if role == "hold" {
		io.Copy(io.Discard, os.Stdin)
	}
}

// result waits for the child process to print its result.
func result(t *testing.T, output io.Reader) string {
	t.Helper()
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		if line, ok := strings.CutPrefix(lines.Text(), "result: "); ok {
			return line
		}
	}
	t.Fatalf("child said nothing: %v", lines.Err())
	return ""
}

// tryElsewhere tries to take the lock in another process.
func tryElsewhere(t *testing.T, path string) string {
	t.Helper()
	output, err := child("try", path).Output()
	if err != nil {
		t.Fatalf("child: %v\n%s", err, output)
	}
	return result(t, strings.NewReader(string(output)))
}

// holdElsewhere starts a process that holds the lock until it is killed or the test ends.
func holdElsewhere(t *testing.T, path string) *os.Process {
	t.Helper()
	command := child("hold", path)
	stdin, err := command.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stdin.Close()
		command.Wait()
	})
	if got := result(t, stdout); got != "acquired" {
		t.Fatalf("child: %s", got)
	}
	return command.Process
}

func acquire(t *testing.T, path string) *DirLock {
	t.Helper()
	l, err := AcquireLock(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Release() })
	return l
}

// viaLink returns another path to the same file, through a symbolic link to its directory.
func viaLink(t *testing.T, path string) string {
	t.Helper()
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Dir(path), link); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(link, filepath.Base(path))
}

func wantLocked(t *testing.T, path string, holder int) {
	t.Helper()
	l, err := AcquireLock(path)
	var locked *LockedError
	if !errors.As(err, &locked) {
		if err == nil {
			l.Release()
		}
		t.Fatalf("got %v, want a LockedError", err)
	}
	if locked.HolderPID != holder || locked.Path != path {
		t.Errorf("got %+v, want path %s and holder %d", locked, path, holder)
	}
	for _, part := range []string{path, fmt.Sprint(holder)} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("message does not name %s: %v", part, err)
		}
	}
}

// In dgraph-io/dgraph#1185, two processes opened the same directory, possibly through a link, and
// corrupted it.
func TestAcquireLock_ExcludesOtherProcesses(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	holder := holdElsewhere(t, path)
	wantLocked(t, path, holder.Pid)
	wantLocked(t, viaLink(t, path), holder.Pid)
}

// This is dgraph-io/dgraph#1185 within one process. A second attempt must neither succeed nor
// release the lock, as it would with POSIX record locks.
func TestAcquireLock_RejectsASecondAttemptAndKeepsTheLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	l := acquire(t, path)
	link := viaLink(t, path)
	wantLocked(t, path, os.Getpid())
	wantLocked(t, link, os.Getpid())
	want := fmt.Sprintf("locked by %d", os.Getpid())
	if got := tryElsewhere(t, path); got != want {
		t.Errorf("other process after failed attempts here: %s, want %s", got, want)
	}
	if err := l.Release(); err != nil {
		t.Fatal(err)
	}
	if got := tryElsewhere(t, link); got != "acquired" {
		t.Errorf("other process after Release: %s", got)
	}
	acquire(t, path)
}

// In Graylog2/graylog2-server#1449, a stale lock file prevented startup after a crash.
func TestAcquireLock_IgnoresAStaleLockFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	holder := holdElsewhere(t, path)
	if err := holder.Kill(); err != nil {
		t.Fatal(err)
	}
	if _, err := holder.Wait(); err != nil {
		t.Fatal(err)
	}
	if err := acquire(t, path).Release(); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"4242\n", "", "lock", "locked"} {
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		l := acquire(t, path)
		if err := l.Release(); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != "lock" {
			t.Errorf("content %q became %q, want lock", content, got)
		}
	}
}

func TestRelease_FailsHarmlesslyTheSecondTime(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first := acquire(t, path)
	if err := first.Release(); err != nil {
		t.Fatal(err)
	}
	acquire(t, path)
	if err := first.Release(); !errors.Is(err, os.ErrClosed) {
		t.Errorf("got %v, want os.ErrClosed", err)
	}
	wantLocked(t, path, os.Getpid())
	if got, want := tryElsewhere(t, path), fmt.Sprintf("locked by %d", os.Getpid()); got != want {
		t.Errorf("other process: %s, want %s", got, want)
	}
}

func TestAcquireLock_IsPerDirectory(t *testing.T) {
	acquire(t, filepath.Join(t.TempDir(), "lock"))
	acquire(t, filepath.Join(t.TempDir(), "lock"))
}

func TestAcquireLock_ReportsAMissingDirectory(t *testing.T) {
	_, err := AcquireLock(filepath.Join(t.TempDir(), "missing", "lock"))
	var locked *LockedError
	if !errors.Is(err, os.ErrNotExist) || errors.As(err, &locked) {
		t.Errorf("got %v, want os.ErrNotExist", err)
	}
}

// CheckLock must see every holder, and must neither take nor release the lock.
func TestCheckLock_ReportsTheHolderWithoutSideEffects(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	check := func(holder int) {
		t.Helper()
		err := CheckLock(path)
		var locked *LockedError
		asExpected := err == nil
		if holder != 0 {
			asExpected = errors.As(err, &locked) && locked.HolderPID == holder
		}
		if !asExpected {
			t.Fatalf("got %v, want holder %d (0: none)", err, holder)
		}
	}
	check(0)
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("CheckLock created the file: %v", err)
	}
	other := holdElsewhere(t, path)
	check(other.Pid)
	if err := other.Kill(); err != nil {
		t.Fatal(err)
	}
	other.Wait()
	check(0)
	l := acquire(t, path)
	check(os.Getpid())
	got, err := child("try", path).Output()
	if err != nil || !strings.Contains(string(got), fmt.Sprintf("locked by %d", os.Getpid())) {
		t.Fatalf("another process after CheckLock: %s, %v", got, err)
	}
	if err := l.Release(); err != nil {
		t.Fatal(err)
	}
	check(0)
}

func TestClaim_FailsIfTheStoreWasOpenedSinceReserveLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	reserved, err := ReserveLock(path)
	if _, statErr := os.Stat(path); err != nil || statErr == nil {
		t.Fatalf("ReserveLock: %v; the file was created: %t", err, statErr == nil)
	}
	other, err := AcquireLock(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Release(); err != nil {
		t.Fatal(err)
	}
	var locked *LockedError
	if err := reserved.Claim(); !errors.As(err, &locked) {
		t.Errorf("Claim: got %v, want a LockedError", err)
	}
	if err := reserved.Release(); err != nil {
		t.Error(err)
	}
}
