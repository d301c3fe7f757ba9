package scenario

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
)

var givenVolume = flag.String("volume", "", "an empty file system that a test may fill")

// overwriteVolume puts a multiple of the size of the volume at dir, as fast as it can. Every put
// must succeed, and the log must still have a good part of the volume in the end.
func overwriteVolume(t *testing.T, dir string, o Options, bodyBytes int, multiple int64) {
	t.Helper()
	usage, err := fsutil.Usage(dir)
	noErrors(t, err)
	o.Logger = slog.New(slog.DiscardHandler)
	s := openUnaudited(t, filepath.Join(dir, "store"), o, largeFiles)
	m := keyedMessage("t", "", "key", text("body", bodyBytes))
	for logOf(s).Appended() < multiple*int64(usage.Total) {
		m.QueueID = (m.QueueID + 1) % 4
		if _, err := s.Put(m); err != nil {
			t.Fatalf("after %d MiB: %v", logOf(s).Appended()>>20, err)
		}
	}
	if kept := logOf(s).Appended() - logOf(s).MinOffset(); kept < int64(usage.Total)/4 {
		t.Errorf("the log has only %d of the volume's %d bytes", kept, usage.Total)
	}
	noErrors(t, s.Close())
}

func TestRetention_KeepsUpOnASmallVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, fileBytes := range []int64{0, 256 << 10} {
		t.Run(fmt.Sprint(fileBytes), func(t *testing.T) {
			o := Options{CommitLogFileBytes: fileBytes, AppendStallTimeout: time.Minute}
			overwriteVolume(t, mountMemory(t, "16m"), o, 4000, 2)
		})
	}
}

func TestRetention_MakesRoomForAWarmedFile(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	// Three files stay below every threshold, and the fourth does not fit.
	o := Options{CommitLogFileBytes: 4 << 20, WarmUp: true, AppendStallTimeout: time.Minute}
	overwriteVolume(t, mountMemory(t, "16m"), o, 16_000, 2)
}

func TestPut_LeavesRoomForTheIndexOfUndispatchedMessages(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	o := Options{AppendStallTimeout: time.Minute, Logger: slog.New(slog.DiscardHandler)}
	s := openUnaudited(t, filepath.Join(mountMemory(t, "16m"), "store"), o, largeFiles)
	m := keyedMessage("t", "", "a b c d e f g h i j k l m n o p q r s t u v w x y z", text("body", 4))
	for logOf(s).Appended() < 20<<20 {
		if _, err := s.Put(m); err != nil {
			t.Fatalf("after %d MiB: %v", logOf(s).Appended()>>20, err)
		}
	}
	noErrors(t, s.Close())
}

func TestRetention_KeepsUpOnTheGivenVolume(t *testing.T) {
	if *givenVolume == "" {
		t.Skip("needs -volume")
	}
	overwriteVolume(t, *givenVolume, Options{}, 1000, 5)
}

func TestOpen_RejectsFilesThatAreTooLargeForTheVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "16m")
	s, err := Open(filepath.Join(dir, "store"), Options{CommitLogFileBytes: 12 << 20})
	if err == nil {
		defer s.Close()
	}
	if !errors.Is(err, ErrOption) || len(names(t, dir)) > 0 {
		t.Errorf("got %v and the files %v, want ErrOption and no change", err, names(t, dir))
	}
}

func TestPut_WaitsForRetentionIfAnotherProgramFillsTheVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const file = 64 << 10
	dir := mountMemory(t, "8m")
	o := small(Options{CommitLogFileBytes: file, CleanInterval: never, DiskMaxUsedPercent: 75})
	s := openStore(t, filepath.Join(dir, "store"), o)
	m := newMessage("t", 0, text("body", 30_000))
	for logOf(s).Appended() < 4<<20 {
		put(t, s, m)
	}
	resume := pauseCleaner(s) // so that an append is the first to notice
	fill(t, dir, 0)
	var resuming sync.WaitGroup
	defer resuming.Wait()
	resuming.Go(func() {
		time.Sleep(20 * time.Millisecond)
		resume()
	})
	for range 20 {
		put(t, s, m)
	}
}
