package machine

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/engine/fsutil"
)

// A neighbour is a competitor that writes or reads a file, and takes some of the store's memory.
//
// It must be the same for every store, so it bypasses the page cache. There, the store's use of memory
// would decide when its pages are written back, how often they are read, and how many of them stay.
const (
	neighbourBlockBytes   = 256 << 10
	maxNeighbourFileBytes = 512 << 20
	// neighbourQueueDepth is the most requests in flight. With one, its rate would follow the disk's latency.
	neighbourQueueDepth = 16
)

// neighbourMemory returns how much of a store's memory limit the neighbours take together.
func neighbourMemory(limitBytes int64) int64 { return min(limitBytes/4, 512<<20) }

// startNeighbour starts a page writer or a page reader with a fixed rate, and returns once that has its
// memory. Its file takes at most a quarter of the free disk space, and is unlinked, so the space is
// freed when the process exits.
func startNeighbour(role, dir string, bytesPerSecond, memoryBytes int64, cgroup *Cgroup) (*competitor, error) {
	usage, err := fsutil.Usage(dir)
	if err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	fileBytes := int64(min(maxNeighbourFileBytes, usage.Available/4))
	fileBytes -= fileBytes % neighbourBlockBytes
	if fileBytes == 0 {
		return nil, fmt.Errorf("start a %s: %s has %s free, want at least %s",
			role, dir, human.Size(usage.Available), human.Size(4*neighbourBlockBytes))
	}
	file, err := createUnlinked(dir)
	if err != nil {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	defer file.Close()
	if role == pageReader {
		err = fillUncached(file, fileBytes)
	} else {
		err = fsutil.Fallocate(file, fileBytes) // direct writes that extend a file cannot overlap
	}
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, fmt.Errorf("start a %s: %w", role, err)
	}
	return startCompetitor(role, cgroup, file, fmt.Sprint(bytesPerSecond), fmt.Sprint(fileBytes), fmt.Sprint(memoryBytes))
}

// createUnlinked creates a file in dir that exists only for as long as it is open.
func createUnlinked(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, "neighbour-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// fillUncached fills a file with random data, syncs it and leaves none of it in the page cache. It
// prefers direct I/O: a virtual machine may stall seconds later, when it returns freed pages to its host.
func fillUncached(file *os.File, size int64) error {
	enableDirectIO(file)
	block := make([]byte, 16*neighbourBlockBytes) // Go aligns so large an object to a page
	rand.Read(block)
	for offset := int64(0); offset < size; offset += int64(len(block)) {
		if _, err := file.WriteAt(block[:min(int64(len(block)), size-offset)], offset); err != nil {
			return err
		}
	}
	return errors.Join(file.Sync(), fsutil.Evict(file, 0, size))
}

// A neighbourProcess is the state of a page reader or a page writer, within its own process.
type neighbourProcess struct {
	writes         bool
	file           *os.File
	direct         bool // the file system allows direct I/O
	fileBytes      int64
	bytesPerSecond float64
	memory         []byte // starts with a block for each request in flight
}

// prepareNeighbour takes the memory of a neighbour, and returns its work. The parent process passes the
// file as descriptor 3, and the rate and the sizes of the file and of the memory as arguments.
func prepareNeighbour(writes bool) (work, error) {
	n := &neighbourProcess{writes: writes, file: os.NewFile(inheritedFD, "its file")} // the name appears in errors
	var memoryBytes int
	_, err := fmt.Sscan(strings.Join(os.Args[1:], " "), &n.bytesPerSecond, &n.fileBytes, &memoryBytes)
	if err != nil {
		return nil, err
	}
	n.direct = enableDirectIO(n.file)

	// The cgroup has no swap, so the kernel cannot take anonymous pages back.
	const bufferBytes = neighbourQueueDepth * neighbourBlockBytes
	n.memory, err = syscall.Mmap(-1, 0, max(memoryBytes, bufferBytes),
		syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("allocate %s: %w", human.Size(int64(memoryBytes)), err)
	}
	for i := 0; i < len(n.memory); i += os.Getpagesize() {
		n.memory[i] = 1
	}
	rand.Read(n.memory[:bufferBytes]) // the file system may compress
	return n.run, nil
}

// run transfers one block after another at fixed times, and starts again at the end of the file, until
// stopped. It returns the number of bytes transferred.
func (n *neighbourProcess) run(stopped *atomic.Bool) (bytes float64, err error) {
	type slot struct {
		block []byte
		err   error // of its last transfer
	}
	idle := make(chan slot, neighbourQueueDepth)
	for i := range neighbourQueueDepth {
		idle <- slot{block: n.memory[i*neighbourBlockBytes:][:neighbourBlockBytes]}
	}
	start := time.Now()
	for !stopped.Load() {
		due := start.Add(time.Duration(bytes / n.bytesPerSecond * float64(time.Second)))
		if wait := time.Until(due); wait > 0 {
			time.Sleep(min(wait, 20*time.Millisecond)) // and check stopped
			continue
		}
		s := <-idle
		if s.err != nil {
			return bytes, s.err
		}
		offset := int64(bytes) % n.fileBytes
		go func() { idle <- slot{s.block, n.transfer(s.block, offset)} }()
		bytes += neighbourBlockBytes
	}
	for range neighbourQueueDepth {
		err = cmp.Or(err, (<-idle).err)
	}
	return bytes, err
}

// transfer moves a block to or from the disk, and leaves nothing of it in the page cache.
func (n *neighbourProcess) transfer(block []byte, offset int64) (err error) {
	if n.writes {
		_, err = n.file.WriteAt(block, offset)
	} else {
		_, err = n.file.ReadAt(block, offset)
	}
	if err != nil || n.direct {
		return err
	}
	return errors.Join(n.file.Sync(), fsutil.Evict(n.file, offset, neighbourBlockBytes))
}
