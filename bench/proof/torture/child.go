package torture

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// A spec is what a child is to do: one line of JSON on its standard input, which then
// stays open for as long as the child may live.
type spec struct {
	Round  int    `json:"round"`
	Number int    `json:"number"` // of the life in its round, from 0
	Set    string `json:"set"`
	Life   Life   `json:"life"`
	Seed   uint64 `json:"seed"`
	// MaxLogBytes is that of the run.
	MaxLogBytes int64  `json:"maxLogBytes,omitempty"`
	Image       image  `json:"image"` // with the store itself
	Clone       string `json:"clone"` // where a power cut leaves the store
	// Record: the page cache may be lost in a later life, so what is synced goes into the image.
	Record bool  `json:"record,omitempty"`
	Fault  Fault `json:"fault,omitempty"`
	// Command replaces all of the above. The child does not watch its standard input then.
	Command *commandSpec `json:"command,omitempty"`
}

// Child is the program of the process that lives and dies: it reads a spec from in and
// writes events to out. When in ends, so does the process. It returns when the life ends
// otherwise than by a signal or a power cut, with an error only if it could not start.
func Child(in io.Reader, out io.Writer) error {
	var s spec
	if err := json.NewDecoder(in).Decode(&s); err != nil {
		return fmt.Errorf("torture child: read the spec: %w", err)
	}
	if s.Command != nil {
		_, err := s.Command.execute(context.Background())
		return err
	}
	go func() {
		_, _ = io.Copy(io.Discard, in) // with whatever error: it has ended
		os.Exit(1)
	}()
	options, err := optionsOf(s.Set, s.Seed, s.MaxLogBytes, s.Life.Limits)
	if err != nil {
		return err
	}
	content, err := newContent(s.Seed)
	if err != nil {
		return err
	}
	c := &child{spec: s, reporter: newReporter(out), options: options, content: content}
	c.due, c.enough, c.ended = make(chan struct{}), make(chan struct{}), make(chan struct{})
	if err := c.attach(); err != nil {
		return fmt.Errorf("torture child: %w", err)
	}
	c.live()
	return nil
}

// A child is one life of the store, as the process that lives it sees it.
type child struct {
	spec
	*reporter
	options engine.Options
	content *content
	faults  *mmaptest.Faults // between the store and its disk
	heap    *mmaptest.Heap   // nil where the page cache survives
	noRoom  atomic.Int64     // calls that a full disk refused

	acks    atomic.Int64
	due     chan struct{} // closed when enough puts are acknowledged for the death to be due; see Life.Acks
	enough  chan struct{} // closed when Life.More further puts are acknowledged
	stopped atomic.Bool   // no writer begins another put
	writers sync.WaitGroup
	ended   chan struct{} // closed when all writers have ended
}

// attach puts between store and disk what the death needs.
func (c *child) attach() error {
	switch {
	case !c.Life.keepsCache():
		c.heap = mmaptest.NewHeap()
		c.heap.LoseNames = true
		if err := c.Image.load(c.heap); err != nil {
			return err
		}
		c.faults = c.heap.Faults
	case c.Record:
		if err := c.Image.create(); err != nil {
			return err
		}
		r := &recorder{image: c.Image}
		c.faults = mmaptest.NewFaults(r, r)
	default:
		c.faults = mmaptest.NewFaults(enginetest.OSDisk{}, mmap.OS)
	}
	c.setRule(func(mmaptest.Op, string) error { return nil })
	c.options = enginetest.WithSystem(c.options, c.faults, c.faults)
	return nil
}

// setRule sets the rule for calls to the disk. With FaultLie the syncs of mappings that it
// passes do nothing and report success.
func (c *child) setRule(r mmaptest.Rule) {
	c.faults.SetRule(func(op mmaptest.Op, path string) error {
		if err := r(op, path); err != nil || c.Fault != FaultLie || c.heap == nil || !isSync(op) {
			return err
		}
		return mmaptest.ErrSkip
	})
}

// live opens the store, writes until the death is due, and dies. It returns only from a
// life that ends with Close, or when something is wrong.
func (c *child) live() {
	if c.Life.InOpen {
		c.arm()
	}
	s, err := engine.Open(c.Image.Store, c.options)
	if err != nil {
		c.wrong("open: %v", err)
		return
	}
	c.report(event{What: opened, Committed: s.Snapshot().Recovery.EndOffset, NoRoom: c.noRoom.Load()})
	if c.Life.InOpen && c.Life.Death == DiskFull {
		c.fillDisk(c.Life.Refused)
	}
	go c.watch(s)
	c.startWriters(s)
	select {
	case <-c.due:
	case <-c.ended:
	}
	closes := c.Life.Death == Close || c.Life.InClose
	if closes {
		c.stopped.Store(true)
		<-c.ended
	}
	if !c.Life.InOpen {
		c.arm()
	}
	if closes {
		if err := s.Close(); err != nil {
			c.wrong("close: %v", err)
			return
		}
		c.report(event{What: closed})
	}
	if c.Life.Death != Close {
		select {}
	}
}

// patience bounds the wait for a disaster that needs calls which do not come.
const patience = 2 * time.Second

// arm lets the disaster begin, which ends the process.
func (c *child) arm() {
	var happened <-chan struct{}
	within, next := patience, c.cutPower
	switch c.Life.Death {
	case Close:
		return
	case Kill:
		within, next = time.Duration(c.Life.DelayUs)*time.Microsecond, c.kill
	case DiskFull:
		refused := c.Life.Refused
		if c.Life.InOpen {
			refused = math.MaxInt // until it is open
		}
		c.fillDisk(refused)
		happened, within, next = c.enough, lifeTimeout, c.kill
	case SyncFail:
		c.setRule(syncFails(c.Life.Calls))
		happened = c.ended
		if c.Life.KeepCache {
			next = c.kill
		}
	case Power:
		var rule mmaptest.Rule
		rule, happened = powerOff(c.Life.Calls)
		c.setRule(rule)
	}
	go func() {
		select {
		case <-happened:
		case <-time.After(within):
		}
		next()
	}()
}

// fillDisk leaves no room for the next refused files.
func (c *child) fillDisk(refused int) {
	sparse := c.options.Allocate == engine.AllocateSparse && c.options.SyncPath == engine.SyncPwrite
	c.setRule(diskFull(refused, sparse, &c.noRoom))
}

// kill ends the process and leaves the page cache.
func (c *child) kill() {
	c.report(event{What: dying})
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

// settleTime lets goroutines that were under way when the power went off finish:
// what they store to memory meanwhile may reach the disk in part. It is also long enough
// for the last watermarks to be reported.
const settleTime = 20 * time.Millisecond

// cutPower writes what a power cut leaves and ends the process. No call to the disk gets
// through any more.
func (c *child) cutPower() {
	rule, _ := powerOff(1)
	c.setRule(rule)
	c.stopped.Store(true)
	time.Sleep(settleTime)
	var rng *rand.Rand
	if !c.Life.Tidy {
		rng = rand.New(rand.NewPCG(c.Life.Seed, 1))
	}
	if err := c.heap.CrashClone(c.Image.Store, c.Clone, rng); err != nil {
		c.wrong("power cut: %v", err)
		os.Exit(1)
	}
	c.report(event{What: cloned})
	os.Exit(0)
}

// watchInterval is how often the watermarks are read.
const watchInterval = time.Millisecond

// watch reports the watermarks as they move.
func (c *child) watch(s *engine.Store) {
	var last event
	for range time.Tick(watchInterval) {
		log := s.Snapshot().CommitLog
		if err := log.CheckWatermarks(); err != nil {
			c.wrong("%v", err)
		}
		if now := (event{What: watermark, Committed: log.CommittedOffset, Flushed: log.FlushedOffset}); now.Committed != last.Committed || now.Flushed != last.Flushed {
			c.report(now)
			last = now
		}
	}
}

// acknowledged counts puts.
func (c *child) acknowledged(n int) {
	after := int(c.acks.Add(int64(n)))
	reached := func(limit int) bool { return after >= limit && after-n < limit }
	if reached(c.Life.Acks) {
		close(c.due)
	}
	if reached(c.Life.Acks + c.Life.More) {
		close(c.enough)
	}
}
