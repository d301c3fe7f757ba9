package explain

import (
	"fmt"
	"os"
	"regexp"
	"strconv"

	"golang.org/x/sys/unix"
)

// tracepoints has the numbers of two tracepoints, and the offsets of their fields in a record. All
// differ between kernels.
type tracepoints struct {
	switchID, prevComm, prevPid, prevState, nextComm, nextPid int
	wakingID, wokenPid                                        int
}

// readTracepoints reads the formats of the scheduler's tracepoints from tracefs. If the usual mount
// points cannot be read, it uses a detached mount of tracefs, which no other process sees.
func readTracepoints() (tracepoints, error) {
	for _, root := range []string{"/sys/kernel/tracing", "/sys/kernel/debug/tracing"} {
		if t, err := readTracepointsIn(root); err == nil {
			return t, nil
		}
	}
	contextFD, err := unix.Fsopen("tracefs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return tracepoints{}, err
	}
	defer unix.Close(contextFD)
	if err := unix.FsconfigCreate(contextFD); err != nil {
		return tracepoints{}, err
	}
	mountFD, err := unix.Fsmount(contextFD, unix.FSMOUNT_CLOEXEC, unix.MOUNT_ATTR_RDONLY)
	if err != nil {
		return tracepoints{}, err
	}
	defer unix.Close(mountFD)
	return readTracepointsIn(fmt.Sprintf("/proc/self/fd/%d", mountFD)) // the only path to a detached mount
}

// readTracepointsIn reads the IDs and field offsets of sched_switch and sched_waking from the
// tracefs that is mounted at root.
func readTracepointsIn(root string) (t tracepoints, err error) {
	err = readFormat(root+"/events/sched/sched_switch/format", map[string]*int{
		"ID":         &t.switchID,
		"prev_comm":  &t.prevComm,
		"prev_pid":   &t.prevPid,
		"prev_state": &t.prevState,
		"next_comm":  &t.nextComm,
		"next_pid":   &t.nextPid,
	})
	if err != nil {
		return t, err
	}
	err = readFormat(root+"/events/sched/sched_waking/format", map[string]*int{"ID": &t.wakingID, "pid": &t.wokenPid})
	return t, err
}

// readFormat parses the format file of a tracepoint, and stores a number for each name in
// destinations. The name "ID" gets the number from a line such as "ID: 372". A field gets its
// offset, from a line such as "field:char prev_comm[16]; offset:8; size:16;".
func readFormat(path string, destinations map[string]*int) error {
	format, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for name, destination := range destinations {
		const afterID, afterField = `: `, `(?:\[\w+\])?;\s+offset:`
		pattern := `\b` + name + `(?:` + afterID + `|` + afterField + `)(\d+)`
		match := regexp.MustCompile(pattern).FindSubmatch(format)
		if match == nil {
			return fmt.Errorf("%s has no field %s", path, name)
		}
		*destination, _ = strconv.Atoi(string(match[1])) // only digits match
	}
	return nil
}
