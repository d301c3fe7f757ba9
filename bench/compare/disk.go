package compare

import (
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
// Each message is written once, in the largest requests. A lagging group wants only some records.
// Skipping a gap of unwanted records costs a new request, and reading through it costs throughput.
// The loop therefore tries many values for the shortest gap that is skipped, and keeps the best
// rate. The extremes are one request for each record, and one pass over the log.
func diskLimit(d result.Disk, w result.Workload) (limit float64) {
	if d.Model == nil {
		return 0 // the limits of the real disk are unknown
	}
	var catchUpRate float64
	for _, s := range d.Steps {
		catchUpRate = max(catchUpRate, s.CatchUpOffered)
	}
	writeCost := sequentialCost(*d.Model, w.MessageBytes)
	const longestGap = 1e6 // records; each trial is about an eighth longer than the one before
	for minSkip := 0.0; minSkip < longestGap; minSkip += 1 + math.Floor(minSkip/8) {
		readCost := catchUpCost(*d.Model, w, minSkip)
		appendRate := writeCost.maxRateAlongside(readCost, catchUpRate)
		limit = max(limit, appendRate)
	}
	return limit
}

// catchUpCost returns the disk time in which every lagging group reads one byte of message bodies.
// A group skips minSkip or more unwanted records in a row, and reads through fewer.
func catchUpCost(m result.DiskModel, w result.Workload, minSkip float64) (total diskTime) {
	recordsPerBodyByte := 1 / w.BodyBytes
	for _, share := range w.LaggingShares {
		costPerRecord := scatteredCost(m, w.RecordBytes, share, minSkip)
		total = total.plus(costPerRecord, recordsPerBodyByte)
	}
	return total
}

// A diskTime is how many seconds some work takes from each of the two budgets of a disk.
type diskTime struct{ requests, transfer float64 }

// requestTime returns the seconds of the IOPS budget that one request uses, or 0 if IOPS are
// unlimited.
func requestTime(m result.DiskModel) float64 {
	if m.IOPS == 0 {
		return 0
	}
	return 1 / m.IOPS
}

// sequentialCost returns the disk time for transferring bytes in requests of the maximum size.
func sequentialCost(m result.DiskModel, bytes float64) diskTime {
	requests := bytes / result.RequestBytes
	return diskTime{requests: requests * requestTime(m), transfer: bytes / m.BytesPerSecond}
}

// scatteredCost returns the mean disk time per wanted record, for a reader that wants a random
// share of all records. The reader reads through fewer than minSkip unwanted records in a row, and
// skips more by starting a new request.
func scatteredCost(m result.DiskModel, recordBytes, share, minSkip float64) diskTime {
	// The number of unwanted records before a wanted one has a geometric distribution. If it is at
	// least minSkip, a new request starts, and those records are skipped.
	newRequestChance := math.Pow(1-share, minSkip)
	meanUnwanted := (1 - share) / share
	meanSkipLength := minSkip + meanUnwanted
	recordsSkipped := newRequestChance * meanSkipLength
	recordsPerWanted := 1 / share
	recordsRead := recordsPerWanted - recordsSkipped
	// A request seldom starts at a block boundary, so it reads one extra block on average.
	cost := sequentialCost(m, recordBytes*recordsRead+newRequestChance*blockBytes)
	// Either the maximum size of a request or the skips decide how many requests are needed.
	cost.requests = max(cost.requests, newRequestChance*requestTime(m))
	cost.transfer += newRequestChance * m.Seek.Seconds()
	return cost
}

// plus adds n times other to t.
func (t diskTime) plus(other diskTime, n float64) diskTime {
	return diskTime{t.requests + n*other.requests, t.transfer + n*other.transfer}
}

// maxRateAlongside returns how many times per second a disk can do the work t, while it also does
// the other work otherRate times per second. The result is negative if the other work alone
// overloads the disk.
func (t diskTime) maxRateAlongside(other diskTime, otherRate float64) float64 {
	spareRequestTime := 1 - otherRate*other.requests
	spareTransferTime := 1 - otherRate*other.transfer
	return min(spareRequestTime/t.requests, spareTransferTime/t.transfer)
}

// diskBottleneck returns whether an emulated disk was limited more by requests or by throughput.
// Seeks count as requests.
func diskBottleneck(m result.DiskModel, u result.DiskUsage) Resource {
	transferSeconds := float64(u.Bytes) / m.BytesPerSecond
	requestSeconds := float64(u.Requests) * requestTime(m)
	mostlySeeking := m.Seek > 0 && transferSeconds < u.Occupied.Seconds()/2
	if requestSeconds > transferSeconds || mostlySeeking {
		return DiskRequests
	}
	return DiskThroughput
}

// maxEmulatorDelay is the share by which the emulator may exceed the response times of its model.
// With CPU time to spare, it stays below 0.15; at 0.4, fio measured a sixth fewer IOPS.
const maxEmulatorDelay = 0.3

// noteLateEmulator lists the configurations with runs in which the emulator did not keep up.
func (t *Table) noteLateEmulator() {
	var affected []string
	for _, row := range t.Rows {
		lateRuns := filter(row.Runs, emulatorWasLate)
		if len(lateRuns) > 0 {
			affected = append(affected, fmt.Sprintf("%s %d of %d", row.Config, len(lateRuns), len(row.Runs)))
		}
	}
	if len(affected) > 0 {
		t.note("The emulator of %s did not keep up in some runs (%s), so the disk was slower than its model.",
			t.Disk, strings.Join(affected, ", "))
	}
}

// emulatorWasLate reports whether the disk emulator was too slow in a step that decides a run's
// result: the highest hold that met the objective, or the failed step above it. Without such a
// failed step, the last step is checked instead.
func emulatorWasLate(r RunRate) bool {
	wasLate := func(s *result.Step) bool {
		return s != nil && float64(s.Usage.Emulated.Late) > maxEmulatorDelay*float64(s.Usage.Emulated.Modelled)
	}
	held, upperStep := result.Bracket(r.Run.Steps)
	if upperStep == nil {
		upperStep = &r.Run.Steps[len(r.Run.Steps)-1]
	}
	return wasLate(held) || wasLate(upperStep)
}
