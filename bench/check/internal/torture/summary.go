package torture

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// A Summary holds the results of the crash test.
type Summary struct {
	Seed       uint64
	FirstRound int
	Rounds     int // completed rounds, including one with a violation
	NextRound  int // round at which to resume
	Seconds    float64

	Sessions   map[Ending]int
	Acked      int64
	Batches    int              // batches of several messages that were sent
	Huge       int              // acknowledged records of at least hugeBodyBytes
	FailedPuts map[Ending]int64 // by the session's ending, not by cause
	Stored     int              // records in the store at the end
	LogBytes   int64            // final size of the commit log
	Deleted    int              // records deleted by retention
	Delivered  int              // delayed messages delivered
	Checks     Checks
	// Disturbances counts how often each additional adverse condition was tested, such as a deleted
	// index file or a shortage of space.
	Disturbances map[string]int
	// Kills counts the rounds by the moment of the kill. It is used only with
	// Options.KillCommands.
	Kills map[string]int
	// Lost counts the unsynced messages that crashes lost, which is allowed. Each key is an option
	// set, followed by ", power failure" if the page cache was lost.
	Lost       map[string]int
	Violations []Violation
}

func newSummary() *Summary {
	return &Summary{
		Sessions:     make(map[Ending]int),
		FailedPuts:   make(map[Ending]int64),
		Disturbances: make(map[string]int),
		Kills:        make(map[string]int),
		Lost:         make(map[string]int),
	}
}

// A Violation describes a round of the crash test in which the store failed a check.
type Violation struct {
	Round Round
	Texts []string
	Store string // directory where the failed store is kept
}

// addSession adds the results of one child process, including the number of messages that its crash
// lost, to the summary.
func (s *Summary) addSession(h *history, lost int) {
	s.Sessions[h.Session.Ending]++
	s.Acked += int64(len(h.acks))
	s.Batches += len(h.batches)
	for _, ack := range h.acks {
		if ack.Size >= hugeBodyBytes {
			s.Huge++
		}
	}
	for _, outcome := range h.putStates {
		switch outcome {
		case putUncertain, putRejected:
			s.FailedPuts[h.Session.Ending]++
		case putTooLarge:
			s.Disturbances["put rejected for exceeding maxBodyBytes"]++
		}
	}
	for _, condition := range h.coveredConditions {
		s.Disturbances[condition]++
	}
	group := h.OptionSet
	if !h.Session.keepsPageCache() {
		group += ", power failure"
	}
	s.Lost[group] += lost
}

// Text writes the summary in human-readable form.
func (s *Summary) Text(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	lastRound := s.FirstRound + s.Rounds - 1
	fmt.Fprintf(w, "Ran rounds %d to %d with seed %d in %.0f s.\n\n", s.FirstRound, lastRound, s.Seed, s.Seconds)
	fmt.Fprintf(w, "Messages acknowledged:\t%d\n", s.Acked)
	if len(s.Sessions) > 0 { // rounds that kill repairs have no sessions
		fmt.Fprintf(w, "Batches sent:\t%d\n", s.Batches)
		fmt.Fprintf(w, "Acknowledged with 64 KiB or more:\t%d\n", s.Huge)
		fmt.Fprintf(w, "Delayed messages delivered:\t%d\n", s.Delivered)
		var failedPuts int64
		for _, count := range s.FailedPuts {
			failedPuts += count
		}
		fmt.Fprintf(w, "Expected put errors:\t%d\n", failedPuts)
		fmt.Fprintf(w, "Final commit log:\t%d records, %d bytes\n", s.Stored, s.LogBytes)
		fmt.Fprintf(w, "Deleted by retention:\t%d records\n", s.Deleted)
		fmt.Fprintf(w, "Compared byte for byte:\t%d records\n", s.Checks.Records)
		fmt.Fprintf(w, "Passed by consumers:\t%d messages handled, %d reported as missed, %d as corrupt\n",
			s.Checks.Handled, s.Checks.Missed, s.Checks.Corrupt)
		fmt.Fprintf(w, "Results of handlers found:\t%d\n", s.Checks.Results)
		fmt.Fprintf(w, "Backups checked:\t%d whole, %d interrupted\n", s.Checks.Backups, s.Checks.InterruptedBackups)
		fmt.Fprintf(w, "Positions at a crash:\t%d checked as saved in time, %d too recent to be saved\n",
			s.Checks.SavedInTime, s.Checks.Unsaved)
	}
	fmt.Fprintf(w, "Reads verified:\t%d by queue, %d by tag, %d by key\n",
		s.Checks.ByQueue, s.Checks.ByTag, s.Checks.ByKey)
	fmt.Fprintf(w, "Audits of all files:\t%d\n", s.Checks.Audits)
	writeCounts(w, "Rounds by outcome of the repair:", s.Kills)
	writeCounts(w, "Exits of the store process, by cause:", s.Sessions)
	writeCounts(w, "Other conditions tested (number of times):", s.Disturbances)
	writeCounts(w, lossHeader, s.Lost)
	for _, v := range s.Violations {
		fmt.Fprintf(w, "\nVIOLATION in round %d (%s). The store is kept in %s\n  %s\n",
			v.Round.Number, v.Round, v.Store, strings.Join(v.Texts, "\n  "))
	}
	if len(s.Violations) == 0 {
		fmt.Fprintln(w, "\nPassed: no violations found.")
	}
	return w.Flush()
}

const lossHeader = `A crash may lose messages that were acknowledged but not yet synced. This is
not a violation. With synchronous flush (the sync-* option sets), it applies
only to messages put with WAIT=false. Messages lost, by option set:`

// writeCounts writes a titled list of counters, sorted by name. It writes nothing if there are
// none.
func writeCounts[K ~string](w io.Writer, title string, counts map[K]int) {
	if len(counts) > 0 {
		fmt.Fprintf(w, "\n%s\n", title)
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(w, "%8d  %s\n", counts[name], name)
	}
}
