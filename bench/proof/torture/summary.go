package torture

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// Schema is the version of the JSON form of a Summary.
const Schema = "commitlab/torture/2"

// A Summary sums up a run.
type Summary struct {
	Schema  string  `json:"schema"`
	Dir     string  `json:"dir"`
	Seed    uint64  `json:"seed"`
	From    int     `json:"from"`   // the first round
	Rounds  int     `json:"rounds"` // finished, those with a violation as well
	Next    int     `json:"next"`   // the round to go on with
	Seconds float64 `json:"seconds"`

	Lives     map[Death]int   `json:"lives"`
	Acked     int64           `json:"acked"`
	Refused   map[Death]int64 `json:"refused"`   // puts, as they should be: on a full disk, at or after a failed sync
	Stored    int             `json:"stored"`    // records in the store at the end
	LogBytes  int64           `json:"logBytes"`  // of the log at the end
	Deleted   int             `json:"deleted"`   // records that went with old files
	Delivered int             `json:"delivered"` // delayed messages
	Checks    Checks          `json:"checks"`
	// Disturbances are how often each disturbance has taken effect, by name.
	Disturbances map[string]int `json:"disturbances"`
	// Kills counts the rounds of Options.Commands by command and by where the kill fell.
	Kills map[string]int `json:"kills,omitempty"`
	// Windows are what deaths cost, by option set and by what they left.
	Windows    []Window    `json:"windows"`
	Violations []Violation `json:"violations"`
}

// A Window is what the deaths of one kind cost with one option set.
type Window struct {
	Set   string `json:"set"`
	Left  string `json:"left"` // "pages": the page cache survived; "disk": only what was synced
	Lives int    `json:"lives"`
	Acked int    `json:"acked"`
	Lost  int    `json:"lost"` // acknowledged messages, all lives together
	// Most is the greatest loss of one life, Allowed the most that one was allowed.
	MostMessages int   `json:"mostMessages"`
	MostBytes    int64 `json:"mostBytes"`
	AllowedBytes int64 `json:"allowedBytes"`
}

// A Violation is a round in which something was wrong.
type Violation struct {
	Round Round    `json:"round"`
	Texts []string `json:"texts"`
	Store string   `json:"store"` // directory of the store as it was then
}

// count enters a life and what it cost.
func (s *Summary) count(h *history, cost loss) {
	s.Lives[h.Life.Death]++
	s.Acked += int64(len(h.acks))
	for _, last := range h.puts {
		if last == maybe || last == rejected {
			s.Refused[h.Life.Death]++
		}
	}
	left := "pages"
	if !h.Life.keepsCache() {
		left = "disk"
	}
	i := slices.IndexFunc(s.Windows, func(w Window) bool { return w.Set == h.Set && w.Left == left })
	if i < 0 {
		i = len(s.Windows)
		s.Windows = append(s.Windows, Window{Set: h.Set, Left: left})
	}
	w := &s.Windows[i]
	w.Lives++
	w.Acked += len(h.acks)
	w.Lost += cost.messages
	w.MostMessages = max(w.MostMessages, cost.messages)
	w.MostBytes = max(w.MostBytes, cost.bytes)
	w.AllowedBytes = max(w.AllowedBytes, cost.allowed)
}

// Text writes the summary for people.
func (s *Summary) Text(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if s.Kills != nil {
		s.writeKills(w)
	} else {
		s.writeLives(w)
	}
	for _, v := range s.Violations {
		fmt.Fprintf(w, "\nVIOLATION in round %d (%s); store kept in %s\n  %s\n", v.Round.Number, v.Round, v.Store, strings.Join(v.Texts, "\n  "))
	}
	if len(s.Violations) == 0 {
		fmt.Fprintln(w, "\nno violation")
	}
	return w.Flush()
}

func (s *Summary) writeKills(w io.Writer) {
	fmt.Fprintf(w, "seed %d, rounds %d to %d in %.0f s; %d messages acknowledged\n", s.Seed, s.From, s.From+s.Rounds-1, s.Seconds, s.Acked)
	fmt.Fprintf(w, "checked: %d messages by queue, %d by key, %d audits\n\nWhere the commands were killed:\n", s.Checks.ByQueue, s.Checks.ByKey, s.Checks.Audits)
	for _, place := range slices.Sorted(maps.Keys(s.Kills)) {
		fmt.Fprintf(w, "%s\t%d\n", place, s.Kills[place])
	}
}

func (s *Summary) writeLives(w io.Writer) {
	var ends []string
	for _, d := range slices.Sorted(maps.Keys(s.Lives)) {
		ends = append(ends, fmt.Sprintf("%s %d", d, s.Lives[d]))
	}
	fmt.Fprintf(w, "seed %d, rounds %d to %d in %.0f s; ends: %s\n", s.Seed, s.From, s.From+s.Rounds-1, s.Seconds, strings.Join(ends, ", "))
	fmt.Fprintf(w, "messages: %d acknowledged; %d records stored in %d bytes of log, %d deleted with old files; %d delayed messages delivered\n", s.Acked, s.Stored, s.LogBytes, s.Deleted, s.Delivered)
	fmt.Fprintf(w, "refused as they should be: %d puts on a full disk, %d at or after a failed sync\n", s.Refused[DiskFull], s.Refused[SyncFail])
	fmt.Fprintf(w, "checked: %d records byte for byte, %d by queue, %d by tag, %d queries by key, %d audits\n", s.Checks.Records, s.Checks.ByQueue, s.Checks.ByTag, s.Checks.ByKey, s.Checks.Audits)
	for _, name := range slices.Sorted(maps.Keys(s.Disturbances)) {
		fmt.Fprintf(w, "%s: %d\n", name, s.Disturbances[name])
	}
	fmt.Fprintln(w, "\nLost, as they may be: messages acknowledged before their sync; with sync-… only those with the property WAIT=false.")
	fmt.Fprintln(w, "Left by an end: the page cache (pages), or only the disk. Most: messages and bytes in one end, and the bytes that were allowed then.")
	fmt.Fprintln(w, "option set\tleft\tends\tacked\tlost\tmost\tbytes\tallowed")
	for _, e := range s.Windows {
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\t%d\t%d\n", e.Set, e.Left, e.Lives, e.Acked, e.Lost, e.MostMessages, e.MostBytes, e.AllowedBytes)
	}
}
