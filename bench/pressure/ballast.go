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

// ballast allocates memory and keeps it resident, so that less is available to the page cache.
type ballast struct {
	bytes   int64
	locked  bool
	regions []mmap.Region
	taken   int64
	held    int64 // bytes that are locked in memory
	notes   []string
}

func parseBallast(argument string) (source, error) {
	bytes, how, given := strings.Cut(argument, "/")
	n, err := workload.ParseBytes(bytes)
	if err != nil || n < 1 || given && how != "locked" && how != "touched" {
		return nil, errors.New("a size, optionally followed by /touched (the default) or /locked, such as 2GiB/locked")
	}
	return ballast{bytes: n, locked: how == "locked"}, nil
}

func (p ballast) missing(Env) string {
	m, err := memory()
	if err != nil {
		return fmt.Sprintf("cannot check whether there is enough memory: %v", err)
	}
	if room := memoryRoom(m.available, m.total); p.bytes > room {
		return fmt.Sprintf("%s of memory was requested, but %s is available and %s is kept in reserve, so only %s will be allocated",
			host.Size(p.bytes), host.Size(m.available), host.Size(memoryReserve(m.total)), host.Size(room))
	}
	return ""
}

// ballastChunk is the amount of memory that is allocated at a time. Available memory is checked
// again before each chunk.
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
			r.notes = append(r.notes, fmt.Sprintf("allocated only %s of the requested %s, because %s of memory is available and %s is kept in reserve",
				host.Size(r.taken), host.Size(p.bytes), host.Size(m.available), host.Size(memoryReserve(m.total))))
			break
		}
		if err := r.take(n); err != nil {
			return r, err
		}
	}
	return r, nil
}

// take maps n bytes of anonymous memory, touches every page, and locks the pages if requested.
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
		if r.held == r.taken-n { // report only the first failure
			r.notes = append(r.notes, fmt.Sprintf("memory beyond the first %s was allocated but not locked: %v", host.Size(r.held), err))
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
	did := fmt.Sprintf("allocated and touched %s of memory", host.Size(r.taken))
	if r.locked {
		did += fmt.Sprintf(", and locked %s of it", host.Size(r.held))
	}
	return Report{
		Did: did, Notes: r.notes,
		Values: map[string]float64{"takenBytes": float64(r.taken), "lockedBytes": float64(r.held)},
	}, errors.Join(errs...)
}
