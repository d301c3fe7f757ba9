package pressure

import (
	"context"
	"errors"
	"fmt"
	"os"

	"commitlab/bench/host"
	"commitlab/bench/workload"
)

// memoryLimit limits the memory of this process, including the page cache that it fills, without
// affecting other processes.
type memoryLimit struct {
	bytes     int64
	noBallast bool // fail if no cgroup can be created
}

// WithCgroup returns s preceded by a memory limit for this process, in bytes. Unlike the kind
// memory-limit, it fails to start if no cgroup can be created; see CanLimitMemory.
func (s Set) WithCgroup(bytes int64) Set {
	return append(Set{{Kind: "memory-limit", Asked: host.Size(bytes), source: memoryLimit{bytes, true}}}, s...)
}

// MinMemoryLimit is the smallest memory limit under which a load generator with one worker and
// small files can run.
const MinMemoryLimit = 64 * mib

func parseMemoryLimit(argument string) (source, error) {
	n, err := workload.ParseBytes(argument)
	if err != nil || n < MinMemoryLimit {
		return nil, fmt.Errorf("a size of %s or more, such as 2GiB", host.Size(MinMemoryLimit))
	}
	return memoryLimit{bytes: n}, nil
}

func (p memoryLimit) missing(env Env) string {
	_, err := ownMemoryCgroup()
	if err == nil {
		return ""
	}
	text := fmt.Sprintf("%v; ballast memory will be allocated instead", err)
	if b, err := p.ballast(); err != nil {
		text += fmt.Sprintf(": %v", err)
	} else if m := b.missing(env); m != "" {
		text += ": " + m
	}
	return text
}

func (p memoryLimit) start(ctx context.Context, env Env) (running, error) {
	group, err := ownMemoryCgroup()
	if err != nil {
		return p.fallBack(ctx, env, err)
	}
	r, err := group.confine(os.Getpid(), p.bytes)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, errNoCgroup) {
		return p.fallBack(ctx, env, err)
	}
	return r, err
}

// errNoCgroup means that the process cannot be moved into a memory cgroup.
var errNoCgroup = errors.New("cannot create a memory cgroup")

// ballast returns a substitute for a cgroup memory limit: an allocation large enough to leave only
// the limit's worth of memory available.
func (p memoryLimit) ballast() (ballast, error) {
	m, err := memory()
	if err != nil {
		return ballast{}, err
	}
	return ballast{bytes: max(m.available-p.bytes, 1)}, nil
}

// fallBack is used when a cgroup memory limit cannot be set. It allocates memory to create a
// similar shortage, and adds the reason to the report.
func (p memoryLimit) fallBack(ctx context.Context, env Env, why error) (running, error) {
	if p.noBallast {
		return nil, why
	}
	b, err := p.ballast()
	if err != nil {
		return nil, errors.Join(why, err)
	}
	r, err := b.start(ctx, env)
	if err != nil {
		return r, errors.Join(why, err)
	}
	return &fallback{r, fmt.Sprintf("could not set a memory limit (%v); allocated ballast memory instead, which also affects other processes", why)}, nil
}

// fallback wraps a background load that runs as a substitute for the requested one. It adds the
// reason for the substitution to the report.
type fallback struct {
	running
	note string
}

func (r *fallback) stop() (Report, error) {
	report, err := r.running.stop()
	report.Notes = append([]string{r.note}, report.Notes...)
	return report, err
}
