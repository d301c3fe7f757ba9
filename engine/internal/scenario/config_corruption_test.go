package scenario

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode"

	. "commitlab/engine"
	"commitlab/engine/audit"
)

func TestOpen_RejectsACorruptFileInConfigUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	dir, _ := written(t, o, false, newMessage("t", 0, "body"))
	for _, name := range []string{"deletedTopics", "queueEnds", "expiredQueues", "skippedRanges", "clockMark", "retention", "options", "delayOffset"} {
		name = "config/" + name + ".json"
		create(t, dir, name, `{"crc32":"00000000","offsetTable":{}}`)
		mustReject(t, dir, o, name)
		remove(t, filepath.Join(dir, name))
	}
	openStore(t, dir, o)
}

// withoutChecksum rewrites a file in config/ as release 0.7 wrote it, and returns the contents.
func withoutChecksum(t *testing.T, dir, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	noErrors(t, err)
	old := regexp.MustCompile(`"crc32":"\w+",`).ReplaceAllString(strings.TrimSpace(string(content)), "")
	create(t, dir, name, old)
	return old
}

// One bit of a file without a checksum is changed at a time. Open must then name the file, or return
// all messages. Without -long, only the digits are changed.
func TestOpen_ChecksFilesWithoutAChecksumAgainstTheStore(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{DelayLevels: "1h 1h", DisableIndex: true, OnCorruption: CorruptionSkip})
	s := openUnaudited(t, scratch(t), o, "its log is corrupt")
	putMany(t, s, "t0", 3)
	putMany(t, s, "t1", 3)
	noErrors(t, s.DeleteTopic("t1"))
	putMany(t, s, "t1", 4)
	corrupt := put(t, s, newMessage("other", 0, "corrupt"))
	for range 2 {
		put(t, s, delayedMessage("d", 0, 2, "delivered"))
	}
	deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
	put(t, s, delayedMessage("d", 0, 2, "waiting"))
	noErrors(t, s.Close())
	patch(t, dirOf(s), o.CommitLogFileBytes, corrupt.PhysicalOffset, func(b []byte) { b[90] ^= 1 })
	noErrors(t, openUnaudited(t, dirOf(s), o, "its log is corrupt").Close())
	o.OnCorruption = CorruptionReject

	copies, _ := filepath.Glob(layoutOf(s).DelayOffsetsPath() + ".*")
	for _, path := range copies {
		remove(t, path)
	}

	answers := func(dir string) (string, error) {
		s, err := Open(dir, o)
		if err != nil {
			return "", err
		}
		defer s.Close()
		deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
		dispatched(t, s)
		var counts []int
		for _, topic := range []string{"t0", "t1", "d"} {
			_, bodies := queueBodies(t, s, topic, 0)
			counts = append(counts, len(bodies))
		}
		return fmt.Sprint(counts), nil
	}
	for _, name := range []string{"config/deletedTopics.json", "config/skippedRanges.json", "config/delayOffset.json"} {
		content := []byte(withoutChecksum(t, dirOf(s), name))
		var dir string
		for bit := -1; bit < 8*len(content); bit++ { // the first round changes nothing
			changesDigit := bit%8 < 3 && unicode.IsDigit(rune(content[bit/8]))
			if bit >= 0 && !changesDigit && !*long {
				continue
			}
			if dir == "" {
				dir = filepath.Join(scratch(t), "copy")
				noErrors(t, os.CopyFS(dir, os.DirFS(dirOf(s))))
			}
			changed := append([]byte(nil), content...)
			if bit >= 0 {
				changed[bit/8] ^= 1 << (bit % 8)
			}
			create(t, dir, name, string(changed))
			got, err := answers(dir)
			if err == nil {
				dir = "" // Open has changed this copy
			} else if r := verifyBefore(t, dir, o); r.Severity != audit.Fatal {
				t.Errorf("%s: Open fails with %v, but verify finds %q: %v", changed, err, r.Severity, r.Faults)
			}
			if rejected := bit >= 0 && strings.Contains(fmt.Sprint(err), name); !rejected && got != "[3 4 3]" {
				t.Errorf("%s: got %s messages and the error %v, want [3 4 3] or an error that names the file", changed, got, err)
			}
		}
	}
}

func TestOpen_RejectsASavedQueueEndThatTheLogContradicts(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openQuietly(t, scratch(t), o)
	putMany(t, s, "t", 3)
	dir := kill(t, s)
	create(t, dir, "config/queueEnds.json", `[{"topic":"expired","queue":0,"next":7,"logEnd":200}]`)
	mustBeFatal(t, dir, o, "queueEnds.json")
}
