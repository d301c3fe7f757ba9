//go:build linux

package explain_test

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/explain"
	"commitlab/bench/machine/disk"
)

const (
	// victim is the name of the thread that suffers the cause.
	victim = "victim"
	// programTime is how long a program repeats its step.
	programTime = 2 * time.Second
)

// A program suffers one cause. It runs in a child process, prepares its files in the working
// directory, and returns the step to repeat. It panics after an error.
type program func() (step func())

// init lets the test binary act as the emulator of a disk, or as a program. Unlike TestMain, it is
// sure to run on the main thread.
func init() {
	switch {
	case len(os.Args) == 2 && os.Args[1] == "emulate":
		check(disk.Serve())
	case len(os.Args) == 2 && os.Args[1] == "sleep":
		suffer(nap)
	case len(os.Args) == 3 && os.Args[1] == "suffer":
		suffer(knownCauses[os.Args[2]].program)
	default:
		return
	}
	os.Exit(0)
}

// suffer prints a line when the program is prepared, and starts it after one byte of input. It then
// prints the total nanoseconds of the slow steps, and waits for the end of the input.
func suffer(prepare program) {
	runtime.LockOSThread()
	step := prepare()
	check(os.WriteFile("/proc/thread-self/comm", []byte(victim), 0))
	fmt.Println("ready")
	must(os.Stdin.Read(make([]byte, 1)))

	var stalled time.Duration
	start := time.Now()
	for previous := start; previous.Sub(start) < programTime; {
		step()
		now := time.Now()
		if now.Sub(previous) > explain.Threshold {
			stalled += now.Sub(previous)
		}
		previous = now
	}
	fmt.Println(stalled.Nanoseconds())
	must(io.Copy(io.Discard, os.Stdin))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// rest sleeps briefly, because the kernel throttles a real-time thread that never does.
func rest(d time.Duration) {
	spec := unix.NsecToTimespec(d.Nanoseconds())
	_ = unix.Nanosleep(&spec, nil) // a signal may end it early
}

var page = make([]byte, os.Getpagesize())

// syncedFile creates a file of one page, and returns its descriptor.
func syncedFile() int {
	fd := must(unix.Open("file", unix.O_CREAT|unix.O_RDWR, 0o600))
	must(unix.Write(fd, page))
	check(unix.Fsync(fd))
	return fd
}

func readColdMapping() func() {
	fd := syncedFile()
	mapping := must(unix.Mmap(fd, 0, len(page), unix.PROT_READ, unix.MAP_SHARED))
	return func() {
		check(unix.Madvise(mapping, unix.MADV_DONTNEED))
		check(unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED))
		copy(page, mapping)
	}
}

func readColdFile() func() {
	fd := syncedFile()
	return func() {
		check(unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED))
		must(unix.Pread(fd, page, 0))
	}
}

func appendAndSync() func() {
	fd := syncedFile()
	return func() {
		must(unix.Write(fd, page))
		check(unix.Fsync(fd))
	}
}

func syncMapping() func() {
	mapping := must(unix.Mmap(syncedFile(), 0, len(page), unix.PROT_WRITE, unix.MAP_SHARED))
	return func() {
		mapping[0]++
		check(unix.Msync(mapping, unix.MS_SYNC))
	}
}

func writeDirectly() func() {
	fd := syncedFile()
	must(unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_DIRECT))
	aligned := mapMemory(len(page), unix.MAP_POPULATE)
	return func() { must(unix.Pwrite(fd, aligned, 0)) }
}

func spin() func() { return func() {} }

func nap() func() {
	return func() { time.Sleep(50 * time.Millisecond) }
}

// readHoles fills the page cache without any I/O.
func readHoles() func() {
	fd := syncedFile()
	check(unix.Ftruncate(fd, 1<<40))
	check(unix.Fadvise(fd, 0, 0, unix.FADV_RANDOM)) // small pages, which take longest to reclaim
	buffer := make([]byte, 1<<20)
	return func() {
		start := time.Now()
		for range 32 {
			must(unix.Read(fd, buffer))
		}
		rest(time.Since(start) / 4)
	}
}

// changeInode needs the inode's block, which ext4 withholds while it writes it to the journal.
func changeInode() func() {
	fd := syncedFile()
	return func() {
		check(unix.Fchmod(fd, 0o600))
		rest(100 * time.Microsecond)
	}
}

// allocateDurably extends a file that is open with O_SYNC. That writes no data, so XFS waits only
// for its journal.
func allocateDurably() func() {
	check(unix.Close(syncedFile())) // loads the metadata that an allocation needs
	fd := must(unix.Open("file", unix.O_RDWR|unix.O_SYNC, 0))
	size := int64(len(page))
	return func() {
		size += int64(len(page))
		check(unix.Fallocate(fd, 0, 0, size))
	}
}

func truncateDuringWriteback() func() {
	fd := syncedFile()
	return func() {
		must(unix.Pwrite(fd, page, 0))
		check(unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE))
		check(unix.Ftruncate(fd, 0))
	}
}

func appendPages() func() {
	fd := syncedFile()
	return func() { must(unix.Write(fd, page)) }
}

func freeBlocks() func() {
	fd := syncedFile()
	return func() {
		check(unix.Fallocate(fd, 0, 0, 1<<20))
		check(unix.Ftruncate(fd, 0))
	}
}

// protectDuringPopulate needs the mmap lock, which another thread holds while it fills a mapping.
func protectDuringPopulate() func() {
	small := mapMemory(len(page), 0)
	go func() {
		for {
			large := mapMemory(256<<20, unix.MAP_POPULATE)
			check(unix.Munmap(large))
		}
	}()
	return func() { check(unix.Mprotect(small, unix.PROT_READ)) }
}

func mapMemory(bytes, flags int) []byte {
	return must(unix.Mmap(-1, 0, bytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|flags))
}
