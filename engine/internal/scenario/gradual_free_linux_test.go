package scenario

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// largeFileBytes is the size of a log file that is large enough to be freed gradually.
const largeFileBytes = 33 << 20

func openWithLargeFiles(t *testing.T, dir string, o Options) *Store {
	t.Helper()
	o.CommitLogFileBytes, o.Allocate, o.Populate = largeFileBytes, AllocateSparse, PopulateNone
	return openUnaudited(t, dir, small(o), "its files are large")
}

// fillLargeFile creates a store whose first log file is full.
func fillLargeFile(t *testing.T, dir string) *Store {
	t.Helper()
	s := openWithLargeFiles(t, dir, Options{})
	m := newMessage("t", 0, text("filler", 1<<20))
	for logOf(s).Appended() <= largeFileBytes {
		put(t, s, m)
	}
	return s
}

// freeLargeFile reopens that store, reads from its first file and deletes the file. It returns how
// long the freeing has paused. The log does not grow, so the store is in no hurry.
func freeLargeFile(t *testing.T, dir string, mode DestroyMode) (pauses time.Duration, unsupported bool) {
	t.Helper()
	paused := make(chan time.Duration, 1)
	o := Options{Destroy: mode, ColdAfterBytes: 4 << 20}
	o.OnDestroy = func(phase DestroyPhase) {
		if phase.Name == PhaseClose && phase.Bytes == largeFileBytes {
			paused <- phase.Paused
		}
	}
	s := openWithLargeFiles(t, dir, o)
	evictFiles(t, filepath.Join(dir, "commitlog"))
	for offset := range int64(largeFileBytes >> 20) {
		var old GetResult
		noErrors(t, s.Get(&old, "t", 0, offset, 1, nil))
		old.Release()
	}
	t.Logf("%d reads used direct I/O", s.Snapshot().DirectReads.Count) // none on tmpfs
	eventually(t, "the deletion", func() bool {
		start, err := s.DeleteOldest(largeFileBytes)
		return start > 0 && err == nil
	})
	pauses = <-paused
	unsupported = slices.ContainsFunc(s.Techniques(), func(t Technique) bool {
		return t.Name == TechniquePacedDeletion && !t.InEffect
	})
	return pauses, unsupported
}

// The store's own reads with direct I/O do not count as another user of the file.
func TestDeleteOldest_FreesALargeFileGraduallyUnlessBlocking(t *testing.T) {
	skipIfShort(t)
	probe, err := os.CreateTemp(t.TempDir(), "")
	noErrors(t, err)
	defer probe.Close()
	supported := !errors.Is(fsutil.TruncateUnshared(probe, 0), errors.ErrUnsupported) // not on overlayfs
	for _, mode := range []DestroyMode{DestroyBackground, DestroyBlocking} {
		dir := t.TempDir()
		noErrors(t, fillLargeFile(t, dir).Close())
		paused, unsupported := freeLargeFile(t, dir, mode)
		if wanted := mode == DestroyBackground; (paused > 0) != (wanted && supported) || unsupported != (wanted && !supported) {
			t.Errorf("%s: paused for %v; pacing is reported as not in effect: %t", mode, paused, unsupported)
		}
	}
}

func TestDeleteOldest_LetsACopyInProgressFinish(t *testing.T) {
	skipIfShort(t)
	dir := scratch(t)
	noErrors(t, fillLargeFile(t, dir).Close())
	source, err := os.Open(filepath.Join(dir, "commitlog", segment.FileName(0)))
	noErrors(t, err)
	defer source.Close()
	freeLargeFile(t, dir, DestroyBackground)
	if n, err := io.Copy(io.Discard, source); n != largeFileBytes || err != nil {
		t.Errorf("copied %d of %d bytes: %v", n, largeFileBytes, err)
	}
}

func TestDeleteOldest_KeepsAResultOfAClosedStoreValid(t *testing.T) {
	skipIfShort(t)
	checkResultOutlivesItsFile(t, scratch(t))
}

func TestDeleteOldest_KeepsAResultValidOnOverlayfs(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	checkResultOutlivesItsFile(t, mountOverlay(t))
}

// mountOverlay mounts an empty overlayfs and returns its directory.
func mountOverlay(t *testing.T) string {
	layers, dir := mountMemory(t, "512m"), t.TempDir()
	noErrors(t, os.Mkdir(layers+"/lower", 0o700), os.Mkdir(layers+"/upper", 0o700), os.Mkdir(layers+"/work", 0o700))
	options := fmt.Sprintf("lowerdir=%[1]s/lower,upperdir=%[1]s/upper,workdir=%[1]s/work", layers)
	if err := unix.Mount("overlay", dir, "overlay", 0, options); err != nil {
		t.Skipf("cannot mount an overlayfs: %v", err)
	}
	t.Cleanup(func() { unix.Unmount(dir, unix.MNT_DETACH) })
	return dir
}

func checkResultOutlivesItsFile(t *testing.T, dir string) {
	s := fillLargeFile(t, dir)
	var held GetResult
	eventually(t, "the first message", func() bool {
		return s.Get(&held, "t", 0, 0, 1, nil) == nil && len(held.Messages) == 1
	})
	defer held.Release()
	want := string(held.Messages[0].Body)
	noErrors(t, s.Close())
	freeLargeFile(t, dir, DestroyBackground)
	if string(held.Messages[0].Body) != want {
		t.Error("the body has changed")
	}
}
