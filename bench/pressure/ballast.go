package pressure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"commitlab/bench/host"
	"commitlab/bench/workload"
	"commitlab/engine/mmap"
)

// ballast is memory that is taken and not used.
type ballast struct {
	bytes   int64
	locked  bool
	regions []mmap.Region
	taken   int64
	held    int64 // of these, locked
	notes   []string
}

func parseBallast(argument string) (source, error) {
	bytes, how, given := strings.Cut(argument, "/")
	n, err := workload.ParseBytes(bytes)
	if err != nil || n < 1 || given && how != "locked" && how != "touched" {
		return nil, errors.New("a size, touched by default, or locked: 2GiB or 2GiB/locked")
	}
	return ballast{bytes: n, locked: how == "locked"}, nil
}

func (p ballast) missing(Env) string {
	m, err := memory()
	if err != nil {
		return fmt.Sprintf("free memory is unknown: %v", err)
	}
	if room := memoryRoom(m.available, m.total); p.bytes > room {
		return fmt.Sprintf("%s are asked for; %s are available, of which %s are kept: %s will be taken",
			host.Size(p.bytes), host.Size(m.available), host.Size(memoryReserve(m.total)), host.Size(room))
	}
	return ""
}

// ballastChunk is taken at a time; before each, free memory is read again.
const ballastChunk = 64 * mib

func (p ballast) start(ctx context.Context, _ Env) (running, error) {
	r := &p
	for r.taken < p.bytes {
		m, err := memory()
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return r, err
		}
		n := min(p.bytes-r.taken, ballastChunk)
		if n > memoryRoom(m.available, m.total) {
			r.notes = append(r.notes, fmt.Sprintf("%s of %s were taken: only %s are available, of which %s are kept",
				host.Size(r.taken), host.Size(p.bytes), host.Size(m.available), host.Size(memoryReserve(m.total))))
			break
		}
		if err := r.take(n); err != nil {
			return r, err
		}
	}
	return r, nil
}

// take maps n bytes and touches their pages.
func (r *ballast) take(n int64) error {
	region, err := mmap.Anonymous(n)
	if err != nil {
		return err
	}
	r.regions = append(r.regions, region)
	if err := mmap.Prefault(region); err != nil {
		return err
	}
	r.taken += n
	if !r.locked {
		return nil
	}
	if err := region.Lock(0, n); err != nil {
		if r.held == r.taken-n { // the first that could not be
			r.notes = append(r.notes, fmt.Sprintf("memory from %s on is touched and not locked: %v", host.Size(r.held), err))
		}
		return nil
	}
	r.held += n
	return nil
}

func (r *ballast) stop() (Report, error) {
	var errs []error
	for _, region := range r.regions {
		errs = append(errs, region.Unmap())
	}
	did := fmt.Sprintf("%s of memory touched", host.Size(r.taken))
	if r.locked {
		did += fmt.Sprintf(", %s of it locked", host.Size(r.held))
	}
	return Report{
		Did: did, Notes: r.notes,
		Values: map[string]float64{"takenBytes": float64(r.taken), "lockedBytes": float64(r.held)},
	}, errors.Join(errs...)
}
