package compare

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"commitlab/bench/result"
)

// blockBytes is the unit in which a disk is read.
const blockBytes = 4 << 10

// diskLimit returns the highest append rate that a disk allows; see Table.DiskLimit. The catch-up
// rate is the highest of the steps.
//
// Each message is written once, in the largest requests. The lagging groups read their records, and
// the gaps between them up to the length that allows the highest rate. The extremes of that are one
// request for each record, and one pass over the log.
func diskLimit(d result.Disk, w result.Workload) (limit float64) {
	if d.Model == nil {
		return 0
	}
	var catchUp float64
	for _, s := range d.Steps {
		catchUp = max(catchUp, s.CatchUpOffered)
	}
	write := sequential(*d.Model, w.MessageBytes)
	const longestGap = 1e6 // records; each trial is about an eighth longer than the one before
	for gap := 0.0; gap < longestGap; gap += 1 + math.Floor(gap/8) {
		var read diskTime // for all groups together, per byte of bodies that each reads
		for _, share := range w.LaggingShares {
			read = read.plus(scattered(*d.Model, w.RecordBytes, share, gap), 1/w.BodyBytes)
		}
		limit = max(limit, write.fitsAlongside(read, catchUp))
	}
	return limit
}

// A diskTime is how many seconds some work takes from each of the two budgets of a disk.
type diskTime struct{ requests, transfer float64 }

func requestTime(m result.DiskModel) float64 {
	if m.IOPS == 0 {
		return 0
	}
	return 1 / m.IOPS
}

// sequential returns the cost of bytes that are part of the largest requests.
func sequential(m result.DiskModel, bytes float64) diskTime {
	return diskTime{bytes / result.RequestBytes * requestTime(m), bytes / m.BytesPerSecond}
}

// scattered returns the mean cost of a record for a reader that wants a random share of all
// records, and continues a request past fewer than gap unwanted ones.
func scattered(m result.DiskModel, recordBytes, share, gap float64) diskTime {
	// The number of unwanted records before a wanted one has a geometric distribution. If it is at
	// least gap, a new request starts, and those records are skipped.
	starts := math.Pow(1-share, gap)
	skipped := starts * (gap + (1-share)/share)
	// A request seldom starts at a block, so it spans one more on average.
	t := sequential(m, recordBytes*(1/share-skipped)+starts*blockBytes)
	return diskTime{max(t.requests, starts*requestTime(m)), t.transfer + starts*m.Seek.Seconds()}
}

// plus adds n times other to t.
func (t diskTime) plus(other diskTime, n float64) diskTime {
	return diskTime{t.requests + n*other.requests, t.transfer + n*other.transfer}
}

// fitsAlongside returns how often t fits into a second in which other is done n times. It is
// negative if that alone is too much.
func (t diskTime) fitsAlongside(other diskTime, n float64) float64 {
	return min((1-n*other.requests)/t.requests, (1-n*other.transfer)/t.transfer)
}

// scarcest returns the budget of an emulated disk that was used most. Seeks count as requests.
func scarcest(m result.DiskModel, u result.DiskUsage) Resource {
	transfer := float64(u.Bytes) / m.BytesPerSecond
	requests := float64(u.Requests) * requestTime(m)
	mostlySeeking := m.Seek > 0 && transfer < u.Occupied.Seconds()/2
	if requests > transfer || mostlySeeking {
		return DiskRequests
	}
	return DiskThroughput
}

// mostLate is the share by which the emulator may lengthen the response times of its model.
// With CPU time to spare, it stays below 0.15; at 0.4, fio measured a sixth fewer IOPS.
const mostLate = 0.3

// noteLateEmulator lists the configurations with runs in which the emulator did not keep up.
func (t *Table) noteLateEmulator() {
	var affected []string
	for _, row := range t.Rows {
		late := filter(row.Runs, emulatorWasLate)
		if len(late) > 0 {
			affected = append(affected, fmt.Sprintf("%s %d of %d", row.Config, len(late), len(row.Runs)))
		}
	}
	if len(affected) > 0 {
		t.note("The emulator of %s did not keep up in some runs (%s), so the disk was slower than its model.",
			t.Disk, strings.Join(affected, ", "))
	}
}

// emulatorWasLate checks the steps on either side of a run's highest rate, or else its last step.
func emulatorWasLate(r RunRate) bool {
	late := func(s *result.Step) bool {
		return s != nil && float64(s.Usage.Emulated.Late) > mostLate*float64(s.Usage.Emulated.Modelled)
	}
	held, failed := result.Bracket(r.Run.Steps)
	last := &r.Run.Steps[len(r.Run.Steps)-1]
	return late(held) || late(cmp.Or(failed, last))
}
