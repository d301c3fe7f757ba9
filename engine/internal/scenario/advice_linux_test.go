package scenario

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// untuned returns options under which only the advice tells the kernel how to page the log.
func untuned(a Advice) Options {
	return small(Options{
		CommitLogFileBytes: 4 << 20,
		Allocate:           AllocateSparse,
		Populate:           PopulateNone,
		ColdRead:           ColdFault,
		Advise:             a,
	})
}

// logMappingFlags returns the VmFlags of each mapping of a log file of the store in dir.
func logMappingFlags(t *testing.T, dir string) (mappings [][]string) {
	t.Helper()
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	// A new file has no name when it is mapped, so the kernel may list it by its number.
	logDir := filepath.Join(filepath.Base(filepath.Dir(dir)), filepath.Base(dir), "commitlog")
	for _, m := range regexp.MustCompile(regexp.QuoteMeta(logDir)+`/(?s:.*?)VmFlags:(.*)`).FindAllSubmatch(maps, -1) {
		mappings = append(mappings, strings.Fields(string(m[1])))
	}
	if mappings == nil {
		t.Fatalf("/proc/self/smaps has no mapping in %s", logDir)
	}
	return mappings
}

func TestAdvise_SetsTheFlagsOfTheLogsMappings(t *testing.T) {
	const random, sequential, huge = "rr", "sr", "hg" // see proc_pid_smaps(5)
	for advice, want := range map[Advice][]string{
		AdviseNormal:     nil,
		AdviseRandom:     {random},
		AdviseSequential: {sequential},
		AdviseHugePage:   {random, huge},
	} {
		t.Run(string(advice), func(t *testing.T) {
			if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil && advice == AdviseHugePage {
				t.Skip("this kernel has no transparent huge pages")
			}
			dir := t.TempDir()
			for _, state := range []string{"new", "reopened"} {
				s := openStore(t, dir, untuned(advice))
				put(t, s, newMessage("t", 0, "body"))
				var got [][]string
				defer func() { t.Logf("the flags of the %s log are %q", state, got) }()
				eventually(t, "the advice on every file of the "+state+" log", func() bool {
					got = logMappingFlags(t, dir)
					return !slices.ContainsFunc(got, func(flags []string) bool {
						return slices.ContainsFunc([]string{random, sequential, huge}, func(flag string) bool {
							return slices.Contains(flags, flag) != slices.Contains(want, flag)
						})
					})
				})
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// MADV_WILLNEED leaves no flag. It shows in the next file, which nobody has touched yet.
func TestAdvise_WillNeedCachesTheStartOfTheNextFile(t *testing.T) {
	var fs unix.Statfs_t
	if err := unix.Statfs(t.TempDir(), &fs); err != nil || fs.Type == unix.TMPFS_MAGIC {
		t.Skip("tmpfs has no pages to read in advance")
	}
	for _, advice := range []Advice{AdviseNormal, AdviseWillNeed} {
		dir := t.TempDir()
		s := openStore(t, dir, untuned(advice))
		put(t, s, newMessage("t", 0, "body"))
		size := s.Options().CommitLogFileBytes
		next := filepath.Join(dir, "commitlog", segment.FileName(size))
		eventually(t, "the next file", func() bool { _, err := os.Stat(next); return err == nil })
		f, err := os.Open(next)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		region, err := mmap.OS.Map(f, size, mmap.ReadOnly)
		if err != nil {
			t.Fatal(err)
		}
		defer region.Unmap()
		cached := func() bool { return mmaptest.CachedPages(t, region.Resident, size) > 0 }
		if advice == AdviseWillNeed {
			eventually(t, "cached pages", cached)
		} else if cached() {
			t.Error("the next file has cached pages without any advice")
		}
	}
}
