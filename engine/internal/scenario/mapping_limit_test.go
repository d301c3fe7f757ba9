package scenario

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/budget"
)

// In m3db/m3#960 too many mapped files made a start or an unmap fail with "out of memory", without
// any prior warning. Open logs one warning, with the required count and the limit, if the store
// needs at least four fifths of the limit.
func TestOpen_WarnsNearTheMappingLimit(t *testing.T) {
	skipIfShort(t)
	o := small(Options{CommitLogFileBytes: 4 << 10, IndexSlots: 10, IndexItems: 30})
	dir := scratch(t)
	s := openStore(t, dir, o)
	for i := range 60 {
		put(t, s, keyedMessage("t", "", fmt.Sprint("k", i), text(body(i), 300)))
		put(t, s, newMessage(fmt.Sprint("u", i%3), int32(i%4), body(i)))
	}
	dispatched(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	n := reportedMappings(t, dir, o)
	if want := len(names(t, layoutOf(s).CommitLogDir())); n.Log != want {
		t.Errorf("%d files of the log, want %d", n.Log, want)
	}
	if want := 1 + 3*4; n.Queues != want || n.Ahead != want+3 {
		t.Errorf("%d files of queues and %d ahead, want %d and %d", n.Queues, n.Ahead, want, want+3)
	}
	if want := len(names(t, layoutOf(s).IndexDir())); n.Index != want || want < 2 {
		t.Errorf("%d files of the index, want %d", n.Index, want)
	}
	need := n.Need
	const warningPercent = budget.MappingWarningPercent
	least := (need*100 + warningPercent - 1) / warningPercent // the smallest limit that causes no warning
	for _, c := range []struct {
		name     string
		limit    int
		err      error
		maxLog   int64
		warnings int
	}{
		{"enough", least, nil, 0, 0},
		{"near", least - 1, nil, 0, 1},
		{"beyond", need / 2, nil, 0, 1},
		{"unknown", 0, errors.ErrUnsupported, 0, 0},
		{"the log may grow", least, nil, 100_000 * o.CommitLogFileBytes, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := &warnings{}
			o := o
			o.Logger, o.MaxLogBytes = log.logger(), c.maxLog
			o = withMapCountLimit(o, func() (int, error) { return c.limit, c.err })
			again := openStore(t, dir, o)
			want := need
			if c.maxLog > 0 {
				want += 100_000 - n.Log
			}
			if got := log.count("max_map_count"); got != c.warnings {
				t.Errorf("%d warnings, want %d:\n%s", got, c.warnings, log)
			}
			if got := log.count("max_map_count", fmt.Sprintf("need=%d limit=%d", want, c.limit)); got != c.warnings {
				t.Errorf("%d warnings with need %d and limit %d:\n%s", got, want, c.limit, log)
			}
			if err := again.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// mappings holds the numbers in the warning about the mapping limit.
type mappings struct{ Need, Log, Queues, Index, Ahead int }

// reportedMappings opens and closes a store under a limit that is too low, and returns its warning.
func reportedMappings(t *testing.T, dir string, o Options) (n mappings) {
	t.Helper()
	var log warnings
	o.Logger = slog.New(slog.NewJSONHandler(&log, nil))
	o = withMapCountLimit(o, func() (int, error) { return 1, nil })
	noErrors(t, openStore(t, dir, o).Close())
	for line := range strings.Lines(log.String()) {
		if strings.Contains(line, "max_map_count") {
			noErrors(t, json.Unmarshal([]byte(line), &n))
		}
	}
	return n
}
