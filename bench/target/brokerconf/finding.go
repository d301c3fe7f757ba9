package brokerconf

import (
	"regexp"
	"strconv"
)

// Finding describes a line of broker.conf that does not have the effect its author intended.
type Finding struct {
	Line        int         `json:"line"`
	Key         string      `json:"key"` // empty if the text may be part of a secret instead of a key
	Consequence Consequence `json:"consequence"`
	Problem     string      `json:"problem"`
	Effect      string      `json:"effect"`
	// Fix is the corrected line. If there is none, Advice says what to do.
	Fix    string `json:"fix,omitempty"`
	Advice string `json:"advice,omitempty"`
}

// Consequence is the worst result that a finding can have.
type Consequence string

const (
	// DataLoss means that the broker can lose messages that the file was meant to keep.
	DataLoss Consequence = "data loss"
	// NoStart means that the broker fails while it starts.
	NoStart Consequence = "no start"
	// Performance means that a setting for speed or for "broker busy" does not work as written.
	Performance Consequence = "performance"
	// Other covers every other difference between the file and the broker's behaviour.
	Other Consequence = "other"
	// Harmless means that the broker behaves as intended despite the mistake.
	Harmless Consequence = "harmless"
)

var consequencesWorstFirst = []Consequence{DataLoss, NoStart, Performance, Other, Harmless}

var (
	// unsafeValues holds, by key, the value that protects messages least.
	unsafeValues = map[string]string{
		"flushDiskType":            "ASYNC_FLUSH",
		"brokerRole":               "ASYNC_MASTER",
		enableDLedgerKey:           "false",
		"allAckInSyncStateSet":     "false",
		"cleanFileForciblyEnable":  "true",
		"transientStorePoolEnable": "true",
	}
	// saferIfHigher matches the keys of the numbers that protect messages better as they rise.
	saferIfHigher = regexp.MustCompile(`^(fileReservedTime|diskSpaceCleanForciblyRatio|(minIn|in)SyncReplicas)$`)

	performanceKey = regexp.MustCompile(`(?i)thread|pool|waitTime|timeout|^(flush|commit)|lock|warm|buf|transfer|` +
		`readAhead|mmap|fileSize|epoll|semaphore|fastFail|polling|inMemory|asyncSend`)
)

// consequence classifies the harm if the broker uses its effective value for key instead of the
// intended one. The argument intended is empty if that value could not be guessed.
func (c *checker) consequence(key, intended string) Consequence {
	used := c.effective[key]
	if intended != "" {
		// Convert to canonical form, so that "TRUE" equals "true". Validity is not checked here.
		intended, _ = c.version.keys()[key].parse(c.version, intended)
		if intended == used {
			return Harmless
		}
	}
	intendedNumber, err := strconv.ParseInt(intended, 10, 64)
	// Assume the worst if the intended number is unknown.
	mayBeTooLow := err != nil || c.effective.number(key) < intendedNumber
	unsafeValue, hasUnsafe := unsafeValues[key]
	switch {
	case hasUnsafe && used == unsafeValue: // such as flushDiskType=ASYNC_FLUSH
		return DataLoss
	case saferIfHigher.MatchString(key) && mayBeTooLow: // such as a shorter retention time
		return DataLoss
	case performanceKey.MatchString(key):
		return Performance
	}
	return Other
}
