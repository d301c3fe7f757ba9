package torture

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// Schema identifies the version of the JSON encoding of a Summary.
const Schema = "commitlab/torture/3"

// A Summary holds the results of the crash test.
type Summary struct {
	Schema  string  `json:"schema"`
	Dir     string  `json:"dir"`
	Seed    uint64  `json:"seed"`
	From    int     `json:"from"`   // number of the first round
	Rounds  int     `json:"rounds"` // completed rounds, including one with a violation
	Next    int     `json:"next"`   // round at which to resume
	Seconds float64 `json:"seconds"`

	Sessions   map[Ending]int   `json:"sessions"`
	Acked      int64            `json:"acked"`
	FailedPuts map[Ending]int64 `json:"failedPuts"` // puts that failed on a full disk or a failed sync
	Stored     int              `json:"stored"`     // records in the store at the end
	LogBytes   int64            `json:"logBytes"`   // final size of the commit log
	Deleted    int              `json:"deleted"`    // records deleted by retention
	Delivered  int              `json:"delivered"`  // delayed messages delivered
	Checks     Checks           `json:"checks"`
	// Disturbances counts how often each additional adverse condition was tested, such as a deleted
	// index file or a changed option.
	Disturbances map[string]int `json:"disturbances"`
	// Kills counts the killed maintenance commands, by command name and by how far the command had
	// progressed. It is used only with Options.Commands.
	Kills map[string]int `json:"kills,omitempty"`
	// Losses reports the unsynced messages that crashes lost, which is allowed. They are grouped by
	// store configuration and by whether the page cache survived.
	Losses     []LossStats `json:"losses"`
	Violations []Violation `json:"violations"`
}

// A LossStats totals the acknowledged but unsynced messages lost in one group of crashes. The
// crashes in a group have the same store configuration, and either all kept the page cache or all
// lost it.
type LossStats struct {
	Set       string `json:"set"`
	CacheKept bool   `json:"cacheKept"` // whether the page cache survived
	Sessions  int    `json:"sessions"`
	Acked     int    `json:"acked"`
	Lost      int    `json:"lost"` // acknowledged messages lost in all these sessions
	// MaxMessages and MaxBytes are the most messages and bytes lost in a single crash. AllowedBytes
	// is the largest loss that the flush mode would have allowed in a single crash.
	MaxMessages  int   `json:"maxMessages"`
	MaxBytes     int64 `json:"maxBytes"`
	AllowedBytes int64 `json:"allowedBytes"`
}

// A Violation describes a round of the crash test in which the store failed a check.
type Violation struct {
	Round Round    `json:"round"`
	Texts []string `json:"texts"`
	Store string   `json:"store"` // directory where the failed store is kept
}

// count adds the results of one child process, including the messages that its crash lost, to the
// summary.
func (s *Summary) count(h *history, lost loss) {
	s.Sessions[h.Session.Ending]++
	s.Acked += int64(len(h.acks))
	for _, last := range h.puts {
		if last == uncertain || last == rejected {
			s.FailedPuts[h.Session.Ending]++
		}
	}
	kept := h.Session.keepsCache()
	i := slices.IndexFunc(s.Losses, func(w LossStats) bool { return w.Set == h.Set && w.CacheKept == kept })
	if i < 0 {
		i = len(s.Losses)
		s.Losses = append(s.Losses, LossStats{Set: h.Set, CacheKept: kept})
	}
	w := &s.Losses[i]
	w.Sessions++
	w.Acked += len(h.acks)
	w.Lost += lost.messages
	w.MaxMessages = max(w.MaxMessages, lost.messages)
	w.MaxBytes = max(w.MaxBytes, lost.bytes)
	w.AllowedBytes = max(w.AllowedBytes, lost.allowed)
}

// countDisturbances counts the additional adverse conditions that occurred in one test round, such
// as deleted files or changed options. The parameter "records" lists the records added in the
// round. Those at or after the given end offset are delayed messages that were delivered after the
// restart.
func (s *Summary) countDisturbances(round Round, sessions []*history, records []storedRecord, end int64) {
	for _, h := range sessions {
		if h.removed > 0 {
			s.Disturbances[string(h.Session.FileLoss)]++
		}
		for _, condition := range h.conditions {
			s.Disturbances[condition]++
		}
		if h.noSpace > 0 {
			s.Disturbances["disk full while opening the store"]++
		}
		for _, last := range h.puts {
			if last == tooLarge {
				s.Disturbances["put rejected for exceeding maxBodyBytes"]++
			}
		}
	}
	stoppedMs, waits := int64(0), make(map[int64]storedRecord)
	for _, r := range records {
		if r.Kind == waiting {
			waits[r.Offset] = r
		}
		if r.Offset < end {
			stoppedMs = r.StoreMs
			continue
		}
		w := waits[r.Source]
		_, number := sessionOf(r.ID.Worker)
		before, now, level := sessions[number].Session.Overrides, round.Check, int(w.Queue.ID)+1
		for name, is := range map[string]bool{
			"it was already due before the process exited": w.StoreMs+before.delayMs(level) <= stoppedMs,
			"delayLevels had changed":                      before.delayMs(level) != now.delayMs(level),
			"appendCRC had changed":                        before.InvertCRC != now.InvertCRC,
			"it exceeds the new maxBodyBytes limit":        w.Size > now.MaxBodyBytes+int64(len(longProperty))+1000, // 1000 bytes cover the record's other fields
		} {
			if is {
				s.Disturbances["delayed message delivered after restart: "+name]++
			}
		}
	}
}

// Text writes the summary in human-readable form.
func (s *Summary) Text(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "Ran rounds %d to %d with seed %d in %.0f s.\n\n", s.From, s.From+s.Rounds-1, s.Seed, s.Seconds)
	if s.Kills != nil {
		s.writeKills(w)
	} else {
		s.writeSessions(w)
	}
	for _, v := range s.Violations {
		fmt.Fprintf(w, "\nVIOLATION in round %d (%s). The store is kept in %s\n  %s\n", v.Round.Number, v.Round, v.Store, strings.Join(v.Texts, "\n  "))
	}
	if len(s.Violations) == 0 {
		fmt.Fprintln(w, "\nPassed: no violations found.")
	}
	return w.Flush()
}

func (s *Summary) writeKills(w io.Writer) {
	fmt.Fprintf(w, "Messages acknowledged:\t%d\n", s.Acked)
	fmt.Fprintf(w, "Reads verified:\t%d by queue, %d by key\n", s.Checks.ByQueue, s.Checks.ByKey)
	fmt.Fprintf(w, "Audits of all files:\t%d\n", s.Checks.Audits)
	writeCounts(w, "Rounds by command and outcome:", s.Kills)
}

func (s *Summary) writeSessions(w io.Writer) {
	fmt.Fprintf(w, "Messages acknowledged:\t%d\n", s.Acked)
	fmt.Fprintf(w, "Delayed messages delivered:\t%d\n", s.Delivered)
	fmt.Fprintf(w, "Expected put errors:\t%d on a full disk, %d after a failed sync\n",
		s.FailedPuts[endDiskFull], s.FailedPuts[endSyncFail])
	fmt.Fprintf(w, "Final commit log:\t%d records, %d bytes\n", s.Stored, s.LogBytes)
	fmt.Fprintf(w, "Deleted by retention:\t%d records\n", s.Deleted)
	fmt.Fprintf(w, "Compared byte for byte:\t%d records\n", s.Checks.Records)
	fmt.Fprintf(w, "Reads verified:\t%d by queue, %d by tag, %d by key\n",
		s.Checks.ByQueue, s.Checks.ByTag, s.Checks.ByKey)
	fmt.Fprintf(w, "Audits of all files:\t%d\n", s.Checks.Audits)

	exits := make(map[string]int)
	for ending, n := range s.Sessions {
		exits[endingNames[ending]] = n
	}
	writeCounts(w, "Exits of the store process, by cause:", exits)
	writeCounts(w, "Other conditions tested (number of times):", s.Disturbances)

	fmt.Fprint(w, lossHeader)
	for _, l := range s.Losses {
		cache := "lost"
		if l.CacheKept {
			cache = "kept"
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\t%d\t%d\n",
			l.Set, cache, l.Sessions, l.Acked, l.Lost, l.MaxMessages, l.MaxBytes, l.AllowedBytes)
	}
}

const lossHeader = `
A crash may lose messages that were acknowledged but not yet synced. This is
not a violation. With synchronous flush (the sync-* option sets), it applies
only to messages put with WAIT=false. The table counts these messages; "max"
is the largest value for a single exit of the store process.

	page				max	max bytes	max bytes
option set	cache	exits	acked	lost	lost	lost	at risk
`

// writeCounts writes a titled list of counters, sorted by name. It writes nothing if there are
// none.
func writeCounts(w io.Writer, title string, counts map[string]int) {
	if len(counts) > 0 {
		fmt.Fprintf(w, "\n%s\n", title)
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(w, "%8d  %s\n", counts[name], name)
	}
}
