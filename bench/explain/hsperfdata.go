package explain

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/prometheus/procfs"
)

// maxCounter keeps sums of counters from overflowing. In nanoseconds, it is 36 years.
const maxCounter = 1 << 60

// jvmCounters are the counters about pauses that HotSpot shares in /tmp/hsperfdata_USER/PID. A time
// grows only when the phase that it measures ends.
type jvmCounters struct {
	requests    int64 // for a safepoint
	pausedNs    int64 // from the request to the end of the pause, but see omitsReaching
	reachingNs  int64 // from the request until all threads have stopped
	collectedNs int64
	collecting  bool // a collection is in progress
	// omitsReaching is set if pausedNs does not include reachingNs, which is so since Java 13.
	omitsReaching bool
	// vagueCollector is set if a collection need not be a pause. Shenandoah counts its concurrent
	// work too.
	vagueCollector bool
}

// openHsperfdata opens the counters of a JVM, also in a container. It returns nil if there are none.
// It does not use /proc/PID/maps, which blocks while the process hangs with its mmap lock.
func openHsperfdata(p procfs.Proc) *os.File {
	status, err := p.NewStatus()
	if err != nil || len(status.NSpids) == 0 {
		return nil
	}
	stat, err := p.Stat()
	if err != nil {
		return nil
	}
	started, _ := stat.StartTime() // 0 after an error
	ownPID := status.NSpids[len(status.NSpids)-1]
	paths, _ := filepath.Glob(fmt.Sprintf("/proc/%d/root/tmp/hsperfdata_*/%d", p.PID, ownPID))
	for _, path := range paths {
		info, err := os.Lstat(path)
		if err != nil {
			continue
		}
		// Any user can create such a file, and a killed JVM with the same ID may have left one.
		isOwn := uint64(info.Sys().(*syscall.Stat_t).Uid) == status.UIDs[1]
		if !isOwn || info.ModTime().Unix() < int64(started) {
			continue
		}
		if f, err := openUntrusted(path); err == nil {
			return f
		}
	}
	return nil
}

// readHsperfdata copies the file to buffer, and parses it. A mapping would be cheaper, but the
// file's owner could then crash this process by truncating it.
func readHsperfdata(f *os.File, buffer *bytes.Buffer) (c jvmCounters, ok bool) {
	const maxBytes = 2 << 20 // the largest -XX:PerfDataMemorySize
	buffer.Reset()
	if _, err := buffer.ReadFrom(io.NewSectionReader(f, 0, maxBytes)); err != nil {
		return c, false
	}
	return parseHsperfdata(buffer.Bytes())
}

// parseHsperfdata extracts the counters from untrusted data. Each is between 0 and maxCounter.
func parseHsperfdata(data []byte) (c jvmCounters, ok bool) {
	var ticksPerSecond, lastEntry, lastExit int64
	found := 0
	for name, value := range hsperfdataEntries(data) {
		var n int64
		if len(value) >= 8 {
			n = int64(min(binary.NativeEndian.Uint64(value), maxCounter))
		}
		if rest, isCollector := bytes.CutPrefix(name, []byte("sun.gc.collector.")); isCollector {
			_, name, _ = bytes.Cut(rest, []byte(".")) // a JVM has several, which are numbered
		}
		switch string(name) {
		case "sun.os.hrt.frequency":
			ticksPerSecond = n
		case "sun.rt.safepoints":
			c.requests = n
			found++
		case "sun.rt.safepointTime":
			c.pausedNs = n
			found++
		case "sun.rt.safepointSyncTime":
			c.reachingNs = n
			found++
		case "java.property.java.vm.specification.version": // such as "1.8" or "17"
			version, _ := strconv.ParseFloat(string(bytes.TrimRight(value, "\x00")), 64)
			c.omitsReaching = version >= 13
			found++
		case "time":
			c.collectedNs = min(c.collectedNs+n, maxCounter)
		case "lastEntryTime":
			lastEntry = max(lastEntry, n)
		case "lastExitTime":
			lastExit = max(lastExit, n)
		case "name":
			c.vagueCollector = bytes.HasPrefix(value, []byte("Shenandoah"))
		}
	}
	c.collecting = lastEntry > lastExit
	return c, found == 4 && ticksPerSecond == 1e9
}

// hsperfdataEntries yields the name and the value of each entry, up to the first invalid one. Numbers
// have the machine's byte order. The offsets in an entry count from its start.
//
//	         0          4            5         6   24                      28
//	header   │ cafec0c0 │ byte order │ version │ … │ offset of first entry │ …
//
//	         0        4                8   16                20
//	entry    │ length │ offset of name │ … │ offset of value │ name, NUL │ value
func hsperfdataEntries(data []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		if len(data) < 28 || string(data[:4]) != "\xca\xfe\xc0\xc0" || data[5] != 2 {
			return
		}
		number := func(at int64) int64 { return int64(binary.NativeEndian.Uint32(data[at:])) }
		size := int64(len(data))
		for at := number(24); at+20 <= size; {
			end, nameAt, valueAt := at+number(at), at+number(at+4), at+number(at+16)
			if nameAt >= valueAt || valueAt > end || end > size {
				return
			}
			name, _, _ := bytes.Cut(data[nameAt:valueAt], []byte{0})
			if !yield(name, data[valueAt:end]) {
				return
			}
			at = end
		}
	}
}
