package machine

import (
	"fmt"
	"os"
	"testing"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"commitlab/bench/host"
)

// When a page in the cache is written back or reclaimed depends on the store, so a neighbour must not
// keep any. It is stopped within its first pass, since dropping them after each pass is not enough.
func TestNeighbour_ReachesTheDiskAtOnceAndCachesNothing(t *testing.T) {
	if !exists("/proc/self/io") || host.VolumeOf(t.TempDir()).InMemory() {
		t.Skip("needs a disk, and the kernel's I/O accounting")
	}
	const bytesPerSecond, fileBytes = 8 << 20, 16 << 20
	for _, role := range []string{pageWriter, pageReader} {
		file, err := createUnlinked(t.TempDir())
		must(t, err)
		defer file.Close()
		must(t, fillUncached(file, fileBytes))
		_, err = unix.FcntlInt(file.Fd(), unix.F_SETFL, 0) // the neighbour must ask for direct I/O itself
		must(t, err)
		n, err := startCompetitor(role, nil, file, fmt.Sprint(bytesPerSecond), fmt.Sprint(fileBytes), "0")
		must(t, err)
		process, err := procfs.NewProc(n.cmd.Process.Pid)
		must(t, err)
		eventually(t, "the "+role+" has used the disk", func() bool {
			io, err := process.IO()
			must(t, err)
			return map[string]uint64{pageWriter: io.WriteBytes, pageReader: io.ReadBytes}[role] >= 2<<20
		})
		_, err = n.stop()
		must(t, err)

		for offset := int64(0); offset < fileBytes; offset += pieceBytes {
			p := piece{path: fmt.Sprint("/proc/self/fd/", file.Fd()), offset: offset, length: pieceBytes}
			if cached := p.cachedBytes(); cached > 0 {
				t.Errorf("the %s has left %d bytes in the cache after offset %d", role, cached, offset)
			}
		}
	}
}

func TestPressure_HasItsMemoryFromTheStartAndKeepsIt(t *testing.T) {
	const limit = 128 << 20
	c, dir := newCgroup(t, limit), t.TempDir()
	if host.VolumeOf(dir).InMemory() {
		t.Skip("files on tmpfs cannot be evicted")
	}
	stop, err := Pressure{PageWriteRate: 20e6, CPUHogs: 1}.Start(dir, c, limit)
	must(t, err)
	check := func(when string) {
		if got, err := c.AnonBytes(); err != nil || got < limit/4*9/10 || got > limit/2 {
			t.Errorf("%s, the writer has %d bytes (%v), want %d", when, got, err, limit/4)
		}
	}
	check("at the start")
	_ = c.FillCache(dir, 2*limit) // reports that they did not all fit
	check("after another process has filled the cache")
	notes, err := stop()
	left, _ := os.ReadDir(dir)
	leftSomething := len(left) > 0 || len(host.ReadWords(c.ProcsFile())) > 0
	if err != nil || len(notes) != 2 || leftSomething {
		t.Errorf("got %q, %v and the files %v; want two notes and nothing left", notes, err, left)
	}
}
