package study

import (
	"errors"

	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// These are the shares of an emulated disk that a fitted load may use. The rest is for syncs and
// for the file system's journal.
const (
	mostWriteShare = 0.35
	mostTotalShare = 0.7
)

// A page fault on an emulated disk reads a page, or else the whole window of the read-ahead.
const (
	pageBytes      = 4 << 10
	readAheadBytes = 128 << 10
)

// enableFitting makes the load of s follow its disks.
func (s *Spec) enableFitting() error {
	w, err := s.Workload.Resolve()
	if err != nil {
		return err
	}
	if len(w.Rate) != 1 || len(w.Steps) > 0 {
		return errors.New("want a workload with a single rate and no steps")
	}
	s.unfitted = &w
	s.SetDisks(s.Disks)
	return nil
}

// SetDisks replaces the disks of s. If the study file has fitDisks, it also lowers the load to one
// that every emulated disk can carry. Later changes to the workload are not fitted again.
func (s *Spec) SetDisks(names []string) {
	s.Disks = names
	if s.unfitted == nil {
		return
	}
	s.Workload = *s.unfitted
	disks, _ := parseDisks(names) // plan reports the error
	for _, d := range disks {
		if !isReal(d) {
			s.Workload = fit(s.Workload, *d.Model)
		}
	}
}

// fit halves the append rate of w, and then its reads, until a disk can carry them. The step still
// writes the same bytes, so it crosses as many rolls and deletions. w must have a single rate.
func fit(w workload.Spec, m result.DiskModel) workload.Spec {
	for writes(w).shareOf(m) > mostWriteShare {
		rate := w.Rate[0]
		rate.PerSecond /= 2
		w.Rate = workload.Rates{rate}
		w.Duration *= 2
	}
	for writesAndReads(w).shareOf(m) > mostTotalShare {
		w.Lookups /= 2
		w.CatchUp /= 2
	}
	return w
}

// traffic is what a disk has to serve in a second.
type traffic struct{ bytes, requests, seeks float64 }

func writes(w workload.Spec) traffic {
	bytes := w.Loads(nil)[0].Offered * w.MessageBytes()
	return traffic{bytes: bytes, requests: bytes / result.RequestBytes}
}

// writesAndReads assumes that no old record is cached. It counts the bytes of a store that reads
// ahead, and the requests of one that does not.
func writesAndReads(w workload.Spec) traffic {
	t := writes(w)
	records := w.Lookups
	t.bytes += w.Lookups * max(readAheadBytes, w.RecordBytes())
	perGroup := float64(w.CatchUp) / w.Size.Mean()
	for _, share := range w.LaggingShares() {
		records += perGroup
		t.bytes += perGroup * w.RecordBytes() / share
	}
	t.requests += records * (1 + w.RecordBytes()/pageBytes)
	t.seeks = records
	return t
}

// shareOf returns how much of a disk's scarcest budget t uses. Above 1, the disk falls behind.
func (t traffic) shareOf(m result.DiskModel) float64 {
	share := t.bytes/m.BytesPerSecond + t.seeks*m.Seek.Seconds()
	if m.IOPS > 0 {
		share = max(share, t.requests/m.IOPS)
	}
	return share
}
