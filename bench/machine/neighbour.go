package machine

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"commitlab/bench/internal/human"
	"commitlab/engine/fsutil"
)

// A neighbour is a competitor that writes or reads a file through the page cache.
const (
	neighbourBlockBytes   = 256 << 10
	maxNeighbourFileBytes = 512 << 20
)

// startNeighbour starts a page writer or a page reader with a fixed rate. Its file takes at most a
// quarter of the free disk space, and is unlinked, so the space is freed when the process exits.
func startNeighbour(role, dir string, bytesPerSecond int64, cgroup *Cgroup) (*competitor, error) {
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
		if err := fillUncached(file, fileBytes); err != nil {
			return nil, fmt.Errorf("start a %s: %w", role, err)
		}
	}
	return startCompetitor(role, cgroup, file, fmt.Sprint(bytesPerSecond), fmt.Sprint(fileBytes))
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

func randomBlock() []byte {
	block := make([]byte, neighbourBlockBytes)
	rand.Read(block)
	return block
}

// fillUncached fills a file with random data, syncs it and evicts it from the page cache.
func fillUncached(file *os.File, size int64) error {
	block := randomBlock()
	for offset := int64(0); offset < size; offset += neighbourBlockBytes {
		if _, err := file.WriteAt(block, offset); err != nil {
			return err
		}
	}
	return syncAndEvict(file, size)
}

func syncAndEvict(file *os.File, size int64) error {
	return errors.Join(file.Sync(), fsutil.Evict(file, 0, size))
}

// writePages is the work of the page writer process. It overwrites its file repeatedly until
// stopped. It syncs the file between passes, so that every store faces the same disk load.
// Otherwise that load would depend on how much memory the store leaves for dirty pages.
func writePages(stopped *atomic.Bool) (bytes float64, err error) {
	return passOverFile(stopped, (*os.File).WriteAt, syncAndEvict)
}

// readPages runs in the page reader. It reads its file repeatedly, and evicts the file from the
// page cache between passes, so that every pass reads the disk.
func readPages(stopped *atomic.Bool) (float64, error) {
	evict := func(file *os.File, size int64) error { return fsutil.Evict(file, 0, size) }
	return passOverFile(stopped, (*os.File).ReadAt, evict)
}

// passOverFile is the main loop of a page reader or page writer process. It calls transfer for each
// block of a file at a fixed rate, and starts again at the end of the file, until stopped. It
// returns the number of bytes transferred.
//
// The parent process passes the file as descriptor 3, and the rate and the file size as arguments.
func passOverFile(
	stopped *atomic.Bool,
	transfer func(*os.File, []byte, int64) (int, error),
	betweenPasses func(file *os.File, size int64) error,
) (bytes float64, err error) {
	var bytesPerSecond float64
	var fileBytes int64
	if _, err := fmt.Sscan(strings.Join(os.Args[1:], " "), &bytesPerSecond, &fileBytes); err != nil {
		return 0, err
	}
	file := os.NewFile(inheritedFD, "its file") // the name appears in errors
	block := randomBlock()
	start := time.Now()
	var offset int64
	for !stopped.Load() {
		switch {
		case bytes > time.Since(start).Seconds()*bytesPerSecond: // ahead of the rate
			time.Sleep(5 * time.Millisecond)
		case offset == fileBytes:
			offset = 0
			err = betweenPasses(file, fileBytes)
		default:
			_, err = transfer(file, block, offset)
			offset += neighbourBlockBytes
			bytes += neighbourBlockBytes
		}
		if err != nil {
			return bytes, err
		}
	}
	return bytes, nil
}
