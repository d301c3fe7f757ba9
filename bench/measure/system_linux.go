package measure

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"commitlab/bench/result"
)

// readWaits reads /proc/pressure and /proc/meminfo.
func readWaits() waits {
	var w waits
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return w
	}
	for resource, total := range map[string]*time.Duration{"cpu": &w.cpu, "memory": &w.memory, "io": &w.io} {
		if psi, err := proc.PSIStatsForResource(resource); err == nil && psi.Some != nil {
			*total = time.Duration(psi.Some.Total) * time.Microsecond
		}
	}
	if m, err := proc.Meminfo(); err == nil && m.DirtyBytes != nil && m.WritebackBytes != nil {
		w.dirty, w.writeback = int64(*m.DirtyBytes), int64(*m.WritebackBytes)
	}
	return w
}

// cached counts the files below dir in the page cache with cachestat(2). ok is false where
// the kernel does not count, and where there are too many files.
func cached(dir string) (sum result.Cached, ok bool) {
	page := int64(os.Getpagesize())
	files := 0
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil // a store deletes files meanwhile
		}
		if files++; files > maxCountedFiles {
			return fs.SkipAll
		}
		fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return nil
		}
		defer unix.Close(fd)
		var c unix.Cachestat_t
		if err := unix.Cachestat(uint(fd), &unix.CachestatRange{}, &c, 0); err != nil { // a length of 0 is all
			return err
		}
		sum.Cached += int64(c.Cache) * page
		sum.Dirty += int64(c.Dirty) * page
		sum.Writeback += int64(c.Writeback) * page
		sum.Evicted += int64(c.Evicted) * page
		return nil
	})
	return sum, err == nil && files > 0 && files <= maxCountedFiles
}
