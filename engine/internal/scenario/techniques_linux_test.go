package scenario

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
)

func techniquesOf(s *Store) map[string]Technique {
	all := map[string]Technique{}
	for _, t := range s.Techniques() {
		all[t.Name] = t
	}
	return all
}

// madvise succeeds on any file system, so the answer is compared with what the kernel has mapped.
func TestTechniques_AgreeWithTheKernelAboutHugePages(t *testing.T) {
	skipIfShort(t)
	dir := t.TempDir()
	s := openStore(t, dir, small(Options{CommitLogFileBytes: 16 << 20, WarmUp: true, Advise: AdviseHugePage}))
	put(t, s, newMessage("t", 0, "body"))
	settled(t, s)
	got := techniquesOf(s)[TechniqueHugePages]
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	// A new file has no name when it is mapped, so the kernel may list it by its number.
	parent := regexp.QuoteMeta(filepath.Base(filepath.Dir(dir)))
	mapped := regexp.MustCompile(parent+`.*/commitlog/(?s:.*?)FilePmdMapped: +(\d+)`).FindAllSubmatch(maps, -1)
	if mapped == nil {
		t.Skip("this system does not show which pages are huge")
	}
	// The answer covers the current and the next file. With little memory, they may differ.
	some, all := false, true
	for _, file := range mapped {
		t.Logf("a file has %s KiB in huge pages", file[1])
		some = some || string(file[1]) != "0"
		all = all && string(file[1]) == "16384"
	}
	truthful := some
	if !got.InEffect {
		truthful = !all && got.Reason != "" && got.Remedy != ""
	}
	if got.Worked+got.Failed == 0 || !truthful {
		t.Errorf("got %+v", got)
	}
}

func TestTechniques_ReportALockLimitThatHoldsOnlyOneFile(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const size = 256 << 10
	for _, limit := range []uint64{2 * size, size} {
		if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: limit, Max: limit}); err != nil {
			t.Skipf("cannot set the lock limit to %d bytes: %v", limit, err)
		}
		o := small(Options{CommitLogFileBytes: size, MemoryLock: true, Logger: new(warnings).logger()})
		s := openStore(t, t.TempDir(), o)
		for s.Snapshot().CommitLog.Rolls < 5 {
			put(t, s, newMessage("t", 0, text("x", 10_000)))
		}
		got := techniquesOf(s)[TechniqueMemoryLock]
		if got.InEffect != (limit == 2*size) || got.InEffect != (got.Remedy == "") {
			t.Errorf("with a limit of %d bytes, got %+v", limit, got)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTechniques_OmitWhatWasNotAskedFor(t *testing.T) {
	o := small(Options{
		CommitLogFileBytes: 4 << 20,
		Allocate:           AllocateSparse,
		Populate:           PopulateNone,
		Advise:             AdviseNormal,
		WarmUp:             true,
	})
	s := openStore(t, t.TempDir(), o)
	put(t, s, newMessage("t", 0, "body"))
	if got := s.Techniques(); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}
