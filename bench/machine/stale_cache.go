package machine

import (
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// FillCache fills limitBytes of the cgroup's memory with clean pages of a file in dir that nobody
// reads again. The pages stay until the kernel needs the room, or until the cgroup is removed. The
// file is sparse, so this needs no disk space and reads nothing from the disk.
//
// If the pages did not stay in the cache, the error is a result.Shortfall.
func (c *Cgroup) FillCache(dir string, limitBytes int64) (err error) {
	c.staleFile, err = createUnlinked(dir)
	if err != nil {
		return err
	}
	if err := c.staleFile.Truncate(limitBytes); err != nil {
		return err
	}
	filler, err := startCompetitor(cacheFiller, c, c.staleFile)
	if err != nil {
		return err
	}
	if _, err := filler.stop(); err != nil {
		return err
	}
	cachedBytes, err := c.stat(c.cacheStatKey)
	if err != nil {
		return err
	}
	// At its limit, the kernel reclaims several pages at once, so the cache is never quite full.
	if cachedBytes < limitBytes*3/4 {
		return result.Shortfall{
			Feature: "stale cache",
			Reason:  fmt.Sprintf("the kernel did not keep %s of a file in the page cache", human.Size(limitBytes)),
			Remedy:  "choose a directory on ext4 or XFS with --dir",
		}
	}
	return nil
}

// readOnce is the work of the cache filler. It reads its whole file, even if it is told to stop.
func readOnce(*atomic.Bool) (bytes float64, err error) {
	n, err := io.Copy(io.Discard, os.NewFile(inheritedFD, "its file"))
	return float64(n), err
}
