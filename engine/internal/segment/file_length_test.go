package segment

import (
	"os"
	"testing"
	"time"

	"commitlab/engine/mmap"
)

// Linux gives a write an exact modification time if the previous time was queried, and otherwise
// that of the last clock tick. An exact time changes the inode in every group commit.
func TestCheckLength_DoesNotMakeEveryWriteChangeTheInode(t *testing.T) {
	o, _ := newOptions()
	o.Mapper = mmap.OS
	f := newFileAt(t, o, 0)
	if timesAreExact(t, f, func() error { return nil }) {
		t.Skip("this file system gives every write an exact time")
	}
	if timesAreExact(t, f, f.CheckLength) {
		t.Error("every write after CheckLength got a new modification time")
	}
}

func TestCheckPath_DoesNotMakeEveryWriteChangeTheInode(t *testing.T) {
	o, _ := newOptions()
	o.Mapper = mmap.OS
	f := newFileAt(t, o, 0)
	if timesAreExact(t, f, func() error { return nil }) {
		t.Skip("this file system gives every write an exact time")
	}
	if timesAreExact(t, f, f.CheckPath) {
		t.Error("every write after CheckPath got a new modification time")
	}
}

// timesAreExact reports whether nearly all writes, each after a call of before, get a modification
// time that is no earlier than their start.
func timesAreExact(t *testing.T, f *File, before func() error) bool {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const writes = 1000
	earlier := 0
	for range writes {
		check(f.Write([]byte{1}, 0)) // takes the exact time that this loop's own query causes
		check(before())
		start := time.Now()
		check(f.Write([]byte{2}, 0))
		info, err := os.Stat(f.Path())
		check(err)
		if info.ModTime().Before(start) {
			earlier++
		}
	}
	return earlier < writes/10 // a write just after a tick gets the time of that tick in any case
}
