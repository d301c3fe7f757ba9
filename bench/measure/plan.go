package measure

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"commitlab/bench/pace"
)

// Plan describes how to run a benchmark against an Instance. Primary and Duration are required. The
// zero value of every other field selects its default.
type Plan struct {
	Primary string   // name of the operation that Op performs, such as "append"
	Ops     []string // names of other operations, recorded with Worker.Observe or Events
	Workers int      // number of goroutines that call Op; default 1

	// Bystanders lists operations, from Primary and Ops, whose service times are also split by
	// whether they overlapped a disturbance reported through Events.Disturb. A disturbance is
	// extended by Margin (default 1 ms) at its end. A worker must record such an operation with
	// ObserveSpan rather than Observe.
	Bystanders []string
	Margin     time.Duration

	// Pacer is the schedule of due times. Nil or pace.Closed selects a closed loop.
	Pacer pace.Pacer
	// Wait selects how workers wait until an operation is due.
	Wait pace.Mode

	// The warm-up lasts at least Warmup, and at least until WarmupOps operations have been due or,
	// in a closed loop, completed.
	Warmup    time.Duration
	WarmupOps uint64
	Duration  time.Duration // length of the measured window; required
	// Drain is how long after the measured window the workers may still start operations that were
	// due in it. The run then waits equally long, but at least 1 s, for operations in progress. A
	// negative value disables the drain. The default is 5 s, and with the default the run waits up
	// to twice the longest service time seen in the window if that is longer.
	Drain time.Duration
	// Tick is the length of each interval passed to the Sink. The default is DefaultTick(Duration).
	Tick time.Duration

	Seed uint64 // seed of the workers' random number generators

	// Inject is a busy-wait that is added to every operation and included in all of its latencies.
	// It creates a difference of known size, to test that a comparison detects it. The actual delay
	// may be longer by one clock read.
	Inject time.Duration

	// MaxErrors is the number of failed operations that the run tolerates. One more failure ends
	// the run.
	MaxErrors uint64

	// OutlierOver is the service or response time at or above which an operation is reported
	// individually as an outlier. Zero disables outliers. OutlierLimit is the maximum number
	// reported per worker and tick (default 64), and any further ones are only counted.
	OutlierOver  time.Duration
	OutlierLimit int

	// Background, if set, starts a background load that runs concurrently with the operations. It
	// is called after Setup and before the first Op. The function that it returns stops the load,
	// and is called once after the last Op and before Verify.
	Background func(ctx context.Context) (ended func() error, err error)
	// Bind, if set, lets the caller pin workers to CPUs. A worker calls it with true after locking
	// itself to a thread, and with false before unlocking. It is not called if own time is
	// unavailable, because workers are then not locked to threads.
	Bind func(worker bool)
	// Window, if set, is called when the measured window opens, for example to start a profile. The
	// function that it returns is called when the window closes, before the drain.
	Window func() (closed func() error, err error)
	// Files maps each part of the store, such as "log", to its directory. The run reports the page
	// cache usage of each part at every tick; see result.System.
	Files map[string]string
	// Wall returns the wall-clock time, which is used only for timestamps. The default is time.Now.
	Wall func() time.Time

	// threads returns a reader for the calling thread's accounting, or nil if there is none. The
	// default comes from newThreads, and tests in virtual time substitute a fake.
	threads     func() threadSource
	noOwnReason string // why own time is unavailable if threads returns nil

	adaptiveDrain bool // whether Drain has its default value, which adapts to slow operations
}

const (
	defaultDrain        = 5 * time.Second
	defaultOutlierLimit = 64
	defaultMargin       = time.Millisecond
	maxTickLength       = time.Minute
)

// maxTicks is the maximum number of intervals in a measured window of up to 20 hours. The number is
// limited because a report reads every interval.
const maxTicks = 1200

// DefaultTick returns the default interval length for a measured window. It is one twentieth of the
// window, limited to between 100 ms and 1 s. For windows longer than 20 minutes it grows, up to one
// minute, so that the number of intervals stays the same.
func DefaultTick(window time.Duration) time.Duration {
	return min(max(window/20, 100*time.Millisecond), max(window/maxTicks, time.Second), maxTickLength)
}

// Resolve validates the plan and returns a copy with the defaults filled in. The error lists all
// invalid fields.
func (p Plan) Resolve() (Plan, error) {
	var problems []error
	if p.Primary == "" {
		problems = append(problems, errors.New("the primary operation has no name"))
	}
	names := append([]string{p.Primary}, p.Ops...)
	slices.Sort(names)
	if len(slices.Compact(names)) != len(p.Ops)+1 {
		problems = append(problems, fmt.Errorf("operation names must be distinct, got %q and %q", p.Primary, p.Ops))
	}
	for _, name := range p.Bystanders {
		if !slices.Contains(names, name) {
			problems = append(problems, fmt.Errorf("the plan's Bystanders field lists %q, which is not one of the operations %q", name, names))
		}
	}
	if p.Margin < 0 {
		problems = append(problems, fmt.Errorf("margin must not be negative, got %v", p.Margin))
	}
	if p.Duration <= 0 {
		problems = append(problems, fmt.Errorf("duration must be positive, got %v", p.Duration))
	}
	if p.Workers < 0 {
		problems = append(problems, fmt.Errorf("the number of workers must be at least 1, got %d", p.Workers))
	}
	if p.Warmup < 0 {
		problems = append(problems, fmt.Errorf("warm-up must not be negative, got %v", p.Warmup))
	}
	if p.Tick < 0 || p.Tick > maxTickLength {
		problems = append(problems, fmt.Errorf("tick is %v, but must be positive and at most %v", p.Tick, maxTickLength))
	}
	if p.Inject < 0 {
		problems = append(problems, fmt.Errorf("the injected delay must not be negative, got %v", p.Inject))
	}
	if p.OutlierOver < 0 || p.OutlierLimit < 0 {
		problems = append(problems, fmt.Errorf("the outlier threshold and limit must not be negative, got %v and %d", p.OutlierOver, p.OutlierLimit))
	}
	if len(problems) > 0 {
		return p, fmt.Errorf("invalid benchmark plan: %w", errors.Join(problems...))
	}
	p.Workers = max(p.Workers, 1)
	if p.Pacer == nil {
		p.Pacer = pace.Closed{}
	}
	if p.Drain == 0 {
		p.Drain, p.adaptiveDrain = defaultDrain, true
	}
	p.Drain = max(p.Drain, 0)
	if p.Tick == 0 {
		p.Tick = DefaultTick(p.Duration)
	}
	if p.OutlierLimit == 0 {
		p.OutlierLimit = defaultOutlierLimit
	}
	if p.Margin == 0 {
		p.Margin = defaultMargin
	}
	if p.Wall == nil {
		p.Wall = time.Now
	}
	switch {
	case p.threads != nil:
	case p.Workers > runtime.GOMAXPROCS(0):
		p.threads = func() threadSource { return nil }
		p.noOwnReason = fmt.Sprintf("there are more workers (%d) than CPUs (%d), and locking each worker to a thread would distort the measurement", p.Workers, runtime.GOMAXPROCS(0))
	default:
		p.threads = newThreads()
		p.noOwnReason = "the kernel does not report CPU time and context switches per thread"
	}
	return p, nil
}

// names returns the names of all operations in the plan, starting with the primary one.
func (p Plan) names() []string { return append([]string{p.Primary}, p.Ops...) }
