package scenario

import (
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/fsutil"
)

var givenVolume = flag.String("volume", "", "an empty file system that a test may fill")

// overwriteVolume puts a multiple of the size of the volume at dir, as fast as it can and with forced
// deletion. Every put must succeed, and the log must keep a good part of the volume.
func overwriteVolume(t *testing.T, dir string, o Options, bodyBytes int, multiple int64) {
	t.Helper()
	usage, err := fsutil.Usage(dir)
	noErrors(t, err)
	o.DiskCleanForciblyPercent, o.Logger = 85, slog.New(slog.DiscardHandler)
	t.Cleanup(func() { noErrors(t, os.RemoveAll(filepath.Join(dir, "store"))) })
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
	o := Options{DiskCleanForciblyPercent: 85, AppendStallTimeout: time.Minute, Logger: slog.New(slog.DiscardHandler)}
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

func TestDefaults_KeepEveryMessageOnTheGivenVolume(t *testing.T) {
	if *givenVolume == "" {
		t.Skip("needs -volume")
	}
	keepsEveryMessage(t, *givenVolume)
}

func TestDefaults_KeepEveryMessageOnAFullVolume(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	keepsEveryMessage(t, mountMemory(t, "32m"))
}

// keepsEveryMessage shares an empty volume between a store with default options and another program.
// First that program fills the volume, and then the store does.
func keepsEveryMessage(t *testing.T, volume string) {
	usage, err := fsutil.Usage(volume)
	noErrors(t, err)
	dir := filepath.Join(volume, "defaults")
	t.Cleanup(func() { noErrors(t, os.RemoveAll(dir)) })
	o := Options{
		CleanInterval: 5 * time.Millisecond, AppendStallTimeout: time.Minute, PutTimeout: time.Minute,
		Logger: slog.New(slog.DiscardHandler),
	}
	s := openUnaudited(t, dir, o, largeFiles)
	put(t, s, delayedMessage("t", 1, 18, "due in two hours"))
	var stored int64
	tryPut := func() error {
		_, err := s.Put(keyedMessage("t", "", "key", text("body", 20_000)))
		if err == nil {
			stored++
		}
		return err
	}
	fillAndCheck := func(when string) {
		t.Helper()
		err := tryPut()
		for err == nil && logOf(s).Appended() < int64(usage.Total) {
			err = tryPut()
		}
		if !errors.Is(err, ErrDiskFull) {
			t.Fatalf("%s: got %v, want ErrDiskFull", when, err)
		}
		pass(t, s, time.Now())
		dispatched(t, s)
		if first, next := s.QueueBounds("t", 0); first != 0 || next != stored || logOf(s).MinOffset() != 0 {
			t.Fatalf("%s: the queue has [%d, %d) of %d messages, and the log starts at %d",
				when, first, next, stored, logOf(s).MinOffset())
		}
	}
	for logOf(s).Appended() < int64(usage.Total)*3/10 {
		noErrors(t, tryPut())
	}
	noErrors(t, s.Flush())
	filler := fill(t, volume, int64(usage.Total)*4/100)
	fillAndCheck("another program has filled the volume")
	noErrors(t, s.Close())
	s = openUnaudited(t, dir, o, largeFiles)
	fillAndCheck("opened on the full volume")
	remove(t, filler)
	eventually(t, "puts resume", func() bool { return tryPut() == nil })
	fillAndCheck("the store has filled the volume")
	noErrors(t, s.Close())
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
	o := small(Options{CommitLogFileBytes: file, CleanInterval: never, DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85})
	s := openStore(t, filepath.Join(dir, "store"), o)
	m := newMessage("t", 0, text("body", 30_000))
	for logOf(s).Appended() < 4<<20 {
		put(t, s, m)
	}
	resume := pauseCleaner(s) // so that an append is the first to notice
	fill(t, dir, 0)
	done := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 20 && err == nil; i++ {
			_, err = s.Put(m)
		}
		done <- err
	}()
	eventually(t, "a put finds no space and waits for retention", func() bool {
		return len(done) > 0 || partsOf(s).Admission.MustWait(0) // at offset 0, only for lack of space
	})
	if len(done) > 0 {
		t.Fatalf("the puts did not wait for retention; error: %v", <-done)
	}
	resume()
	noErrors(t, <-done)
}
