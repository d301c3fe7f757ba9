package peertest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"commitlab/bench/peer"
	"commitlab/bench/workload"
)

// These constants select the behaviour of a minimal test peer, which appends messages to a file and
// measures the appends. Small is the correct behaviour. Each of the others has one defect that
// peer.Conformance must detect.
const (
	Small         Behaviour = "small"
	StartsLate    Behaviour = "starts late"     // starts each operation 25 ms late
	MovesDueTimes Behaviour = "moves due times" // reports the start time as the due time
	HidesStalls   Behaviour = "hides stalls"    // records late operations as on time
	DropsMessage  Behaviour = "drops a message" // does not store one message
	ChangesByte   Behaviour = "changes a byte"  // corrupts one message
	LosesTail     Behaviour = "loses the tail"  // omits response times above 10 ms
	IgnoresEOF    Behaviour = "ignores EOF"     // keeps running after its input is closed
	LeavesProcess Behaviour = "leaves a process"
)

// Command returns the command line of a test peer with behaviour b, for use with peer.Conformance.
func Command(b Behaviour) ([]string, error) {
	program, err := os.Executable()
	return []string{"env", variable + "=" + string(b), program, "v4"}, err
}

// faulty is the number of the operation whose message is dropped or corrupted.
const faulty = 30

// small holds the state of one run of the small peer.
type small struct {
	plan
	behaviour Behaviour
	data      *workload.Workload
	log       *os.File // the store, a concatenation of message bodies
	zero      time.Time
	next      atomic.Int64 // number of the next operation
	stopped   atomic.Bool

	mu       sync.Mutex
	ops      []operation // operations in the measurement window; guarded by mu
	messages int         // guarded by mu
	failure  error       // guarded by mu
}

type operation struct {
	worker          int
	n               int64
	due, start, end int64 // nanoseconds since the start of the schedule
}

func (o operation) times() map[string]int64 {
	return map[string]int64{"service": o.end - o.start, "response": o.end - o.due, "slip": o.start - o.due, "lag": o.start - o.due}
}

func smallLog(dir string) string { return filepath.Join(dir, "store", "log") }

func dump(dir string) error {
	f, err := os.Open(smallLog(dir))
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(os.Stdout, f)
	return err
}

func (b Behaviour) measure(dir string, p plan) error {
	if p.Schema != peer.Schema {
		return fmt.Errorf("schema is %q, want %q", p.Schema, peer.Schema)
	}
	s := small{plan: p, behaviour: b}
	var err error
	if s.data, err = workload.New(p.Workload); err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Join(dir, "store"), 0o777); err != nil {
		return err
	}
	if s.log, err = os.Create(smallLog(dir)); err != nil {
		return err
	}
	if b == LeavesProcess {
		if err := exec.Command("sleep", "60").Start(); err != nil {
			return err
		}
	}
	s.zero = time.Now()
	time.AfterFunc(time.Duration(p.WarmupNs), func() { fmt.Println(`{"event":"open"}`) })
	if b != IgnoresEOF {
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the input has ended
			s.stopped.Store(true)
		}()
	}
	var workers sync.WaitGroup
	for id := range p.Workers {
		workers.Go(func() { s.work(id) })
	}
	workers.Wait()
	return s.write(dir)
}

// now returns the nanoseconds since the start of the schedule.
func (s *small) now() int64 { return int64(time.Since(s.zero)) }

func (s *small) work(worker int) {
	messages := s.data.Generator(worker)
	for {
		o := operation{worker: worker, n: s.next.Add(1) - 1}
		o.due = int64(float64(o.n) / s.RatePerSecond * 1e9)
		if o.due >= s.WarmupNs+s.DurationNs {
			return
		}
		at := o.due
		if s.behaviour == StartsLate {
			at += 25e6
		}
		time.Sleep(time.Duration(at - s.now()))
		if s.stopped.Load() {
			return
		}
		o.start = s.now()
		err := s.put(o.n, messages.Next().Body)
		o.end = s.now()
		switch s.behaviour {
		case MovesDueTimes:
			o.due = o.start
		case HidesStalls:
			o.start, o.end = o.due, o.due+o.end-o.start
		}
		s.mu.Lock()
		s.messages++
		if o.due >= s.WarmupNs {
			s.ops = append(s.ops, o)
		}
		if err != nil {
			s.failure = err
			s.stopped.Store(true)
		}
		s.mu.Unlock()
	}
}

func (s *small) put(n int64, body []byte) error {
	if n == faulty && s.behaviour == DropsMessage {
		return nil
	}
	if n == faulty && s.behaviour == ChangesByte {
		body[len(body)/2] ^= 1
	}
	_, err := s.log.Write(body)
	return err
}

// write writes the result files, with all operations in a single interval.
func (s *small) write(dir string) error {
	end := s.WarmupNs + s.DurationNs
	if s.stopped.Load() {
		end = min(end, s.now())
	}
	var histograms, outliers bytes.Buffer
	log := hdrhistogram.NewHistogramLogWriter(&histograms)
	tags, extremes := []string{}, map[string]any{}
	for _, kind := range []string{"service", "response", "slip", "lag"} {
		h, longest := hdrhistogram.New(1, 100_000_000_000, 3), int64(0)
		for _, o := range s.ops {
			ns := o.times()[kind]
			if s.behaviour == LosesTail && kind == "response" && ns > 10e6 {
				continue
			}
			longest = max(longest, ns)
			_ = h.RecordValue(ns) // the value is always in range
		}
		tag := s.Ops[0] + "." + kind
		tags, extremes[tag] = append(tags, tag), map[string]int64{"max_ns": longest}
		output(log, h, tag, s.zero, s.WarmupNs, end)
	}
	var done, late, busy int64
	for _, o := range s.ops {
		if o.end <= end {
			done++
		} else {
			late++
		}
		busy += min(o.end, end) - min(o.start, end)
		fmt.Fprintf(&outliers, `{"tick":0,"worker":%d,"n":%d,"dueNs":%d,"startNs":%d,"endNs":%d}`+"\n", o.worker, o.n, o.due, o.start, o.end)
	}
	tick, _ := json.Marshal(map[string]any{"fromNs": s.WarmupNs, "toNs": end, "tags": tags, "extremes": extremes})
	outcome := map[string]any{
		"schema": peer.Schema, "dateMs": s.zero.UnixMilli(), "openedNs": s.WarmupNs, "endNs": end, "drainedNs": s.now(),
		"done": done, "late": late, "ended": done, "busyNs": busy, "acknowledged": s.messages,
		"cancelled":  s.stopped.Load() && s.failure == nil,
		"accounting": map[string]any{"own": false, "why": "not measured by the small peer"}, "target": map[string]string{"store": "a file"},
	}
	if s.failure != nil {
		outcome["failure"] = s.failure.Error()
	}
	return writeResults(dir, histograms.Bytes(), append(tick, '\n'), outliers.Bytes(), outcome)
}
