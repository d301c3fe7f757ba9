package pressure

import (
	"context"
	"errors"
	"fmt"
	"os"

	"commitlab/bench/host"
	"commitlab/bench/workload"
)

// memoryLimit makes memory scarce for this process alone, page cache that it
// brings in included.
type memoryLimit struct{ bytes int64 }

// leastLimit is what a load generator with one worker and small files needs to live.
const minMemoryLimit = 64 * mib

func parseMemoryLimit(argument string) (source, error) {
	n, err := workload.ParseBytes(argument)
	if err != nil || n < minMemoryLimit {
		return nil, fmt.Errorf("a size of %s or more, such as 2GiB", host.Size(minMemoryLimit))
	}
	return memoryLimit{n}, nil
}

func (p memoryLimit) missing(env Env) string {
	_, err := ownMemoryCgroup()
	if err == nil {
		return ""
	}
	text := fmt.Sprintf("%v; ballast takes its place", err)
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

// errNoGroup: no memory control group can be used.
var errNoCgroup = errors.New("no memory control group can be created")

// ballast leaves as much memory as the limit would.
func (p memoryLimit) ballast() (ballast, error) {
	m, err := memory()
	if err != nil {
		return ballast{}, err
	}
	return ballast{bytes: max(m.available-p.bytes, 1)}, nil
}

// instead puts ballast in the place of a limit, with a note in its report.
func (p memoryLimit) fallBack(ctx context.Context, env Env, why error) (running, error) {
	b, err := p.ballast()
	if err != nil {
		return nil, errors.Join(why, err)
	}
	r, err := b.start(ctx, env)
	if err != nil {
		return r, errors.Join(why, err)
	}
	return &fallback{r, fmt.Sprintf("no memory limit: %v; ballast was put in its place, which also takes memory from others", why)}, nil
}

// insteadOf is another kind of pressure than was asked for.
type fallback struct {
	running
	note string
}

func (r *fallback) stop() (Report, error) {
	report, err := r.running.stop()
	report.Notes = append([]string{r.note}, report.Notes...)
	return report, err
}
