package peer

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/result"
	"commitlab/engine/fsutil"
)

// outcomeJSON is outcome.json. Times are nanoseconds on the peer's clock, whose
// zero is the pacer's; the counts are those of measure.Tally.
type outcomeJSON struct {
	Schema    string `json:"schema"`
	DateMs    int64  `json:"dateMs"` // of the clock's zero, since the epoch
	OpenedNs  int64  `json:"openedNs"`
	EndNs     int64  `json:"endNs"`
	DrainedNs int64  `json:"drainedNs"`

	Done       uint64 `json:"done"`
	Late       uint64 `json:"late"`
	Failed     uint64 `json:"failed"`
	Unfinished uint64 `json:"unfinished"`
	Ended      uint64 `json:"ended"`
	BusyNs     int64  `json:"busyNs"`

	Acknowledged uint64 `json:"acknowledged"` // messages that the store acknowledged since it was created

	OutliersDropped uint64 `json:"outliersDropped"`
	Cancelled       bool   `json:"cancelled"`
	Failure         string `json:"failure"`    // what failed; "" if nothing did
	EndedEarly      string `json:"endedEarly"` // why the run ended in order before its time

	// What the generator did, as measure.Delays has it.
	Started   uint64 `json:"started"`
	Held      uint64 `json:"held"`
	DelayedNs int64  `json:"delayedNs"`

	Accounting *result.Accounting `json:"accounting"`
	FactsLost  uint64             `json:"factsLost"` // of operations that were too many at once
	Pauses     [][2]int64         `json:"pauses"`    // start and end of garbage collections
	Used       *measure.Usage     `json:"used"`      // null if nothing counts it
	// Of a peer that derives them itself, in the place of facts and Used.
	Tail *result.Tail `json:"tail"`
	Cost *result.Cost `json:"cost"`

	Target Facts `json:"target"`
}

// tickJSON is a line of ticks.jsonl. Tags are those of the lines that the tick
// has in the latency log, in that order.
type tickJSON struct {
	FromNs   int64                    `json:"fromNs"`
	ToNs     int64                    `json:"toNs"`
	Tags     []string                 `json:"tags"`
	Extremes map[string]hist.Extremes `json:"extremes"`
	Failed   uint64                   `json:"failed"`
	Counters json.RawMessage          `json:"counters"`
	// Facts are operations whose accounting was read: start, end, own time, voluntary
	// and involuntary switches, minor and major faults, and whether it was a sample.
	Facts [][8]int64 `json:"facts"`
}

// outlierJSON is a line of outliers.jsonl.
type outlierJSON struct {
	Tick    int    `json:"tick"` // from 0
	Worker  int    `json:"worker"`
	N       uint64 `json:"n"`
	DueNs   int64  `json:"dueNs"` // the start in a closed loop
	StartNs int64  `json:"startNs"`
	EndNs   int64  `json:"endNs"`
	Offset  *int64 `json:"offset"` // physical offset of the operation; absent if there is none
	Facts   *int   `json:"facts"`  // its place among the facts of the tick; absent if there are none
	// In the place of Facts.
	OwnNs *int64 `json:"ownNs"`
	Cause string `json:"cause"`
}

// intake is the results of a peer, checked against its plan.
type intake struct {
	tally measure.Tally
	facts Facts
	// acknowledged counts messages, those put before the window included.
	acknowledged uint64

	ticks    []result.Tick
	outliers [][]result.Outlier      // by tick
	looked   [][]measure.InspectedOp // by tick
	pauses   []measure.Pause
}

func read(dir string, p plan) (*intake, error) {
	var o outcomeJSON
	b, err := os.ReadFile(filepath.Join(dir, outcomeFile))
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(b, &o); err != nil {
		return nil, fmt.Errorf("%s: %w", outcomeFile, err)
	}
	if o.Schema != Schema {
		return nil, fmt.Errorf("%s: schema is %q, want %q", outcomeFile, o.Schema, Schema)
	}
	in := &intake{facts: o.Target, tally: o.tally(), acknowledged: o.Acknowledged}
	for _, p := range o.Pauses {
		in.pauses = append(in.pauses, measure.Pause{Start: time.Duration(p[0]), End: time.Duration(p[1])})
	}
	if err := in.readTicks(dir, p); err != nil {
		return nil, err
	}
	if err := in.readOutliers(dir, p); err != nil {
		return nil, err
	}
	if err := in.check(); err != nil {
		return nil, err
	}
	in.addTail(o.FactsLost)
	return in, in.addCost(dir, o.Used)
}

func (o outcomeJSON) tally() measure.Tally {
	t := measure.Tally{
		Date:   time.UnixMilli(o.DateMs),
		Opened: time.Duration(o.OpenedNs), End: time.Duration(o.EndNs), Drained: time.Duration(o.DrainedNs),
		Done: o.Done, Late: o.Late, Failed: o.Failed, Unfinished: o.Unfinished,
		Ended: o.Ended, Busy: time.Duration(o.BusyNs),
		OutliersDropped: o.OutliersDropped, Cancelled: o.Cancelled,
		Accounting: o.Accounting, Tail: o.Tail, Cost: o.Cost,
	}
	if o.Started > 0 {
		t.Delays = &measure.Delays{Started: o.Started, Held: o.Held, Late: time.Duration(o.DelayedNs)}
	}
	switch {
	case o.Failure != "":
		t.Failure = errors.New(o.Failure)
	case o.EndedEarly != "":
		t.Failure = fmt.Errorf("%w: %s", measure.ErrEnd, o.EndedEarly)
	}
	return t
}

// check compares the counts with the histograms.
func (in *intake) check() error {
	recorded := uint64(0)
	for _, t := range in.ticks {
		recorded += uint64(t.Ops[0].Service.Count())
	}
	if want := in.tally.Done + in.tally.Late; recorded != want {
		return fmt.Errorf("%s holds %d operations of %d that were done", latencyFile, recorded, want)
	}
	return nil
}

// addTail finds what the slowest operations spent their time on, from the accounting that the
// peer read. lost is how many slow operations have none. A peer that leaves no facts has no tail.
func (in *intake) addTail(lost uint64) {
	looked := slices.Concat(in.looked...)
	if a := in.tally.Accounting; in.tally.Tail != nil || a == nil || !a.Own || a.LookedInto > 0 && len(looked) == 0 {
		return
	}
	var service hist.Dist
	for _, t := range in.ticks {
		service.Add(t.Ops[0].Service)
	}
	in.tally.Tail = measure.TailOf(looked, in.pauses, lost, &service)
}

// addCost adds what the files of the store take to what the peer used.
func (in *intake) addCost(dir string, u *measure.Usage) error {
	n := in.tally.Done + in.tally.Late
	if u == nil || n == 0 {
		return nil
	}
	var err error
	if u.OnDisk, err = fsutil.Allocated(filepath.Join(dir, storeDir)); err != nil {
		return err
	}
	in.tally.Cost = u.Per(n)
	return nil
}

// readTicks reads the intervals, and of each the histograms that its line lists.
func (in *intake) readTicks(dir string, p plan) error {
	next, stop := iter.Pull2(result.ReadLog(filepath.Join(dir, latencyFile)))
	defer stop()
	for line, err := range result.ReadLines[tickJSON](filepath.Join(dir, ticksFile)) {
		if err != nil {
			return err
		}
		tick := result.Tick{
			Start: in.tally.Date.Add(time.Duration(line.FromNs)), End: in.tally.Date.Add(time.Duration(line.ToNs)),
			From: time.Duration(line.FromNs) - in.tally.Opened, To: time.Duration(line.ToNs) - in.tally.Opened,
		}
		for _, op := range p.Ops {
			tick.Ops = append(tick.Ops, result.OpTimes{Name: op})
		}
		tick.Failed = line.Failed
		if len(line.Counters) > 0 {
			tick.Counters = line.Counters
		}
		for _, tag := range line.Tags {
			i, err, ok := next()
			switch {
			case !ok:
				return fmt.Errorf("%s ends before %s of the tick", latencyFile, tag)
			case err != nil:
				return err
			case i.Tag != tag:
				return fmt.Errorf("%s: tag is %q, want %q", latencyFile, i.Tag, tag)
			}
			if err := place(&tick, p.Ops, tag, i.Cells, line.Extremes[tag]); err != nil {
				return fmt.Errorf("%s: %w", latencyFile, err)
			}
		}
		in.ticks = append(in.ticks, tick)
		looked := make([]measure.InspectedOp, len(line.Facts))
		for i, f := range line.Facts {
			looked[i] = measure.InspectedOp{
				Start: time.Duration(f[0]), End: time.Duration(f[1]), Own: time.Duration(f[2]),
				Voluntary: f[3], Involuntary: f[4], Minor: f[5], Major: f[6], Sampled: f[7] != 0,
			}
		}
		in.looked = append(in.looked, looked)
	}
	if i, _, ok := next(); ok {
		return fmt.Errorf("%s: %q belongs to no tick", latencyFile, i.Tag)
	}
	return nil
}

// place puts a histogram where its tag belongs.
func place(t *result.Tick, ops []string, tag string, c hist.Cells, e hist.Extremes) error {
	d := new(hist.Dist)
	d.AddCells(c)
	d.SetExtremes(e)
	if tag == result.HiccupTag {
		t.Hiccup = d
		return nil
	}
	dot := max(strings.LastIndexByte(tag, '.'), 0)
	name, kind := tag[:dot], result.Kind(strings.TrimPrefix(tag[dot:], "."))
	i := slices.Index(ops, name)
	if i < 0 {
		return fmt.Errorf("tag %q: the plan has no such operation, only %q", tag, ops)
	}
	if !slices.Contains(result.Kinds, kind) {
		return fmt.Errorf("tag %q: want one of the kinds %q", tag, result.Kinds)
	}
	t.Ops[i].Set(kind, d)
	return nil
}

func (in *intake) readOutliers(dir string, p plan) error {
	in.outliers = make([][]result.Outlier, len(in.ticks))
	for line, err := range result.ReadLines[outlierJSON](filepath.Join(dir, outliersFile)) {
		if err != nil {
			return err
		}
		if line.Tick < 0 || line.Tick >= len(in.ticks) {
			return fmt.Errorf("%s: an outlier is in tick %d of %d", outliersFile, line.Tick, len(in.ticks))
		}
		o := result.Outlier{
			Op: p.Ops[0], Worker: line.Worker, Seq: line.N, OwnNs: line.OwnNs, Cause: line.Cause,
			StartNs: line.StartNs - int64(in.tally.Opened), EndNs: line.EndNs - int64(in.tally.Opened),
		}
		if p.RatePerSecond > 0 {
			due := line.DueNs - int64(in.tally.Opened)
			o.DueNs = &due
		}
		if line.Offset != nil {
			o.Notes = map[string]int64{"offset": *line.Offset}
		}
		if f := line.Facts; f != nil {
			if *f < 0 || *f >= len(in.looked[line.Tick]) {
				return fmt.Errorf("%s: an outlier has facts %d of %d in its tick", outliersFile, *f, len(in.looked[line.Tick]))
			}
			l := in.looked[line.Tick][*f]
			own := int64(l.Own)
			o.OwnNs, o.Cause = &own, l.Cause(in.pauses)
			o.Voluntary, o.Involuntary, o.MinorFaults, o.MajorFaults = l.Voluntary, l.Involuntary, l.Minor, l.Major
		}
		in.outliers[line.Tick] = append(in.outliers[line.Tick], o)
	}
	return nil
}

// feed passes everything to a sink in the order of bench/measure.
func (in *intake) feed(sink measure.Sink) error {
	for i, t := range in.ticks {
		for _, o := range in.outliers[i] {
			if err := sink.Outlier(o); err != nil {
				return err
			}
		}
		if err := sink.Tick(t); err != nil {
			return err
		}
	}
	return nil
}
