package torture

import (
	"context"
	"encoding/json"
	"errors"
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

// A childSpec holds the instructions for a child process. The parent sends it as one line of JSON
// on standard input, and keeps that pipe open for as long as the child may run.
type childSpec struct {
	Round        int     `json:"round"`
	SessionIndex int     `json:"number"` // index of the session in its round, from 0
	OptionSet    string  `json:"set"`
	Session      Session `json:"session"`
	Seed         uint64  `json:"seed"`
	MaxLogBytes  int64   `json:"maxLogBytes,omitempty"`
	Force        bool    `json:"force,omitempty"`
	Large        bool    `json:"large,omitempty"`
	Expiry       bool    `json:"expiry,omitempty"`
	Image        image   `json:"image"` // includes the path of the store
	CloneDir     string  `json:"clone"` // directory for the files that survive a power failure
	ClockFile    string  `json:"clock"` // see tickInterval
	BackupDir    string  `json:"backup"`
	// ConfigImageDir is the directory of the configImage.
	ConfigImageDir string `json:"configImage"`
	// RecordSyncs makes the child process keep a separate copy of the data that it syncs. That copy
	// is needed if a later process simulates a power failure.
	RecordSyncs bool  `json:"record,omitempty"`
	Fault       Fault `json:"fault,omitempty"`
	// Command, if set, makes the child run a repair. The child then ignores the other
	// fields and does not exit when standard input closes.
	Command *commandSpec `json:"command,omitempty"`
}

// Child is the main function of the child process that the crash test crashes. It reads its
// instructions from the reader and reports events to the writer. It exits the process when the
// planned crash occurs or its input is closed. It returns an error if it could not start or a
// repair failed.
func Child(in io.Reader, out io.Writer) error {
	var spec childSpec
	if err := json.NewDecoder(in).Decode(&spec); err != nil {
		return fmt.Errorf("torture child: read instructions from the parent process: %w", err)
	}
	if spec.Command != nil {
		if _, err := spec.Command.execute(context.Background()); err != nil {
			return err
		}
		newReporter(out).report(event{Kind: storeClosed})
		return nil
	}
	go func() {
		_, _ = io.Copy(io.Discard, in) // returns when the parent closes the pipe or the read fails
		os.Exit(1)
	}()
	options, err := optionsOf(spec.OptionSet, spec.Seed, spec.MaxLogBytes, spec.Session.Overrides)
	if err != nil {
		return err
	}
	if spec.Expiry {
		expireQuickly(&options, spec.Session)
	}
	if spec.Session.RareFlush {
		options.FlushInterval, options.FlushThoroughInterval = time.Minute, time.Minute
	}
	if spec.Fault == faultHoldPositions {
		options = enginetest.HoldLoops(options, "positions")
	}
	c := &child{
		childSpec:     spec,
		reporter:      newReporter(out),
		options:       options,
		content:       &content{seed: spec.Seed, large: spec.Large, expiry: spec.Expiry},
		slowStartOver: make(chan struct{}),
		crashDue:      make(chan struct{}),
		extraAcksDone: make(chan struct{}),
		shortageOver:  make(chan struct{}),
		backupOver:    make(chan struct{}),
		writersDone:   make(chan struct{}),
	}
	if !spec.Session.SlowStart {
		close(c.slowStartOver)
	}
	c.shareVolume()
	if err := c.setUpDisk(); err != nil {
		return fmt.Errorf("torture child: %w", err)
	}
	c.runSession()
	return nil
}

// A child holds the state of the process that writes to the store and is then crashed.
type child struct {
	childSpec
	*reporter
	options       engine.Options
	content       *content
	faults        *mmaptest.Faults // injects faults into the store's disk calls
	simulatedDisk *mmaptest.Heap   // nil if the page cache survives the session
	config        *configImage     // nil unless a power failure may follow
	faultRule     atomic.Pointer[mmaptest.Rule]
	relays        map[consumerID]*relay
	noSpaceErrors atomic.Int64 // disk calls that failed with ENOSPC
	firstLogFile  *firstFile   // nil unless the round is large
	batchKiller   *batchKiller

	volumeFull     atomic.Bool // another program has filled the volume; see volumeUsage
	putHitShortage atomic.Bool // a put has failed for lack of a resource
	ackCount       atomic.Int64
	slowStartOver  chan struct{} // closed after Session.SlowStart, if any
	crashDue       chan struct{} // closed after Session.AcksBeforeCrash acknowledged puts
	extraAcksDone  chan struct{} // closed after Session.ExtraAcks further acknowledged puts
	shortageOver   chan struct{} // closed when the store has recovered from Session.Shortage, if any
	backupOver     chan struct{} // closed when the crash need not wait for Session.Backup
	stopWriting    atomic.Bool   // tells the writers not to start another put
	writers        sync.WaitGroup
	writersDone    chan struct{} // closed when all writers have returned
}

// setUpDisk changes c.options so that the store's disk calls pass through the fault injector
// c.faults. The planned crash determines where the calls go from there.
func (c *child) setUpDisk() error {
	switch {
	case !c.Session.keepsPageCache(): // a power failure needs a simulated disk
		c.simulatedDisk = mmaptest.NewHeap()
		c.simulatedDisk.LoseNames = true // unsynced directory entries may be lost too
		if err := c.Image.loadInto(c.simulatedDisk); err != nil {
			return err
		}
		c.faults = c.simulatedDisk.Faults
	case c.RecordSyncs: // use the real disk, and copy the synced data for a later power failure
		if err := c.Image.create(); err != nil {
			return err
		}
		r := &recorder{image: c.Image}
		c.faults = mmaptest.NewFaults(r, r)
	default:
		c.faults = mmaptest.NewFaults(enginetest.OSDisk{}, mmap.OS)
	}
	c.setFaultRule(noFaults)
	if c.simulatedDisk != nil || c.RecordSyncs {
		if err := c.observeConfig(); err != nil {
			return err
		}
	}
	var disk enginetest.Disk = c.faults
	if c.Large { // track how much of the first log file has disk blocks
		c.firstLogFile = &firstFile{Disk: disk, reporter: c.reporter}
		disk = c.firstLogFile
	}
	var mapper mmap.Mapper = c.faults
	if c.options.ColdAfterBytes > 0 {
		mapper = mmaptest.Uncached(mapper) // the block cache reads only what is known to be uncached
	}
	c.batchKiller = &batchKiller{
		Mapper:      mapper,
		usesBuffers: c.options.SyncPath == engine.SyncPwrite,
		kill:        c.killInBatch,
		reporter:    c.reporter,
		files:       make(map[int64]*cuttableFile),
	}
	c.options = enginetest.WithSystem(c.options, c.batchKiller, disk)
	return nil
}

// setFaultRule installs the fault injection rule for the store's disk calls. If the test is
// checking its own ability to detect data loss (faultSkipSyncs), syncs of the log on a simulated disk
// are also made to do nothing. Those of the queues still work, because the simulation shows mapped
// writes to a reader of the file only after a sync, and a queue is read in both ways.
func (c *child) setFaultRule(r mmaptest.Rule) {
	c.faultRule.Store(&r)
	c.faults.SetRule(func(op mmaptest.Op, path string) error {
		if err := r(op, path); err != nil {
			return err
		}
		if c.Fault == faultSkipSyncs && c.simulatedDisk != nil && isLogSync(op, path) {
			return mmaptest.ErrSkip
		}
		return nil
	})
}

// runSession opens the store, puts messages until the crash is triggered, and waits for the crash.
// It returns only if a clean shutdown was planned, or if the store fails to open or close.
func (c *child) runSession() {
	if c.Session.CrashInOpen {
		c.triggerCrash() // returns at once; a goroutine ends the process later
	}
	store, err := openStore(c.Image.StoreDir, c.options)
	if err != nil {
		c.reportViolation("cannot open the store: %v", err)
		return
	}
	c.report(event{Kind: storeOpened, Committed: store.Snapshot().Recovery.EndOffset})
	c.reportCoveredIf("disk full while opening the store", c.noSpaceErrors.Load() > 0)
	if c.Session.CrashInOpen && c.Session.Ending == endDiskFull {
		// The disk was full throughout Open. Let it have space again after a few more failed calls.
		c.fillDisk(c.Session.NoSpaceCalls)
	}
	go c.reportWatermarks(store)
	c.relays = c.newRelays(store)
	go c.runClock(store)
	stopConsumers := c.startConsumers(store)
	c.startReader(store)
	c.startWriters(store)
	<-c.slowStartOver
	c.runShortage(store)
	c.runBackup(store)
	select {
	case <-c.crashDue: // the planned number of puts is acknowledged
	case <-c.writersDone:
	}
	closesStore := c.Session.Ending == endClose || c.Session.CrashInClose
	if closesStore {
		c.stopWriting.Store(true)
		<-c.writersDone
		stopConsumers()
	}
	if !c.Session.CrashInOpen { // otherwise it was triggered before Open
		c.triggerCrash()
	}
	if closesStore {
		if err := store.Close(); err != nil {
			c.reportViolation("cannot close the store: %v", err)
			return
		}
		c.report(event{Kind: storeClosed})
	}
	if c.Session.Ending != endClose {
		select {} // until the crash
	}
}

// faultTimeout is how long a child waits for the disk call at which a fault is planned. If the
// store makes too few calls, the child crashes after this time anyway.
const faultTimeout = 2 * time.Second

// triggerCrash starts the planned crash, and returns without waiting for it. It injects the planned
// disk fault, if any. A goroutine then ends the process, by a kill or a simulated power failure.
func (c *child) triggerCrash() {
	switch c.Session.Ending {
	case endClose: // a clean shutdown has no fault
	case endKill:
		if c.Session.killsInBatch() {
			c.batchKiller.killDue.Store(true)
			c.scheduleCrash(c.kill, c.extraAcksDone, batchTimeout) // in case no suitable batch is put
		} else {
			c.scheduleCrash(c.kill, nil, time.Duration(c.Session.KillDelayUs)*time.Microsecond)
		}
	case endDiskFull:
		calls := c.Session.NoSpaceCalls
		if c.Session.CrashInOpen {
			calls = math.MaxInt // keep the disk full until Open returns
		}
		c.fillDisk(calls)
		c.scheduleCrash(c.kill, c.extraAcksDone, sessionTimeout)
	case endSyncFail:
		c.setFaultRule(syncFailureRule(c.Session.FailAtCall))
		crash := c.failPower
		if c.Session.KillAfterSyncFail {
			crash = c.kill
		}
		crashNow := c.writersDone // the writers stop after a failed sync
		if c.Session.SlowStart {
			crashNow = nil // wait for the timeout
		}
		c.scheduleCrash(crash, crashNow, faultTimeout)
	case endPowerFailure:
		rule, powerFailed := powerFailureRule(c.Session.FailAtCall)
		c.setFaultRule(rule)
		c.scheduleCrash(c.failPower, powerFailed, faultTimeout)
	}
}

// scheduleCrash starts a goroutine that calls crash when crashNow is closed, or after timeout at
// the latest. crashNow may be nil.
func (c *child) scheduleCrash(crash func(), crashNow <-chan struct{}, timeout time.Duration) {
	var enoughWritten <-chan struct{}
	if c.Large { // disk calls are rare in a large round, so also limit the number of puts
		enoughWritten = c.extraAcksDone
	}
	go func() {
		select {
		case <-crashNow:
		case <-enoughWritten:
		case <-time.After(timeout):
		}
		crash()
	}()
}

// fillDisk simulates a full disk. The given number of upcoming disk calls that need space will fail
// with ENOSPC.
func (c *child) fillDisk(calls int) {
	c.setFaultRule(diskFullRule(calls, c.writesNeedSpace(), &c.noSpaceErrors))
}

// writesNeedSpace reports whether a write call to the commit log can fail on a full disk, because
// the log's files are sparse and are written with pwrite.
func (c *child) writesNeedSpace() bool {
	return c.options.Allocate == engine.AllocateSparse && c.options.SyncPath == engine.SyncPwrite
}

// kill ends the process with SIGKILL, which preserves the page cache.
func (c *child) kill() {
	c.report(event{Kind: killAnnounced})
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

// killInBatch reports a kill within a batch for the summary, and kills the process. It never
// returns.
func (c *child) killInBatch() {
	c.reportCovered("kill aimed at a batch or a huge body")
	c.kill()
	select {}
}

// pauseBeforeClone is how long to wait after a simulated power failure before copying the surviving
// files. The pause lets running goroutines finish their memory writes and report the final
// committed and flushed offsets.
const pauseBeforeClone = 20 * time.Millisecond

// failPower simulates a power failure. It blocks all further disk calls, writes the surviving files
// to a separate directory, and exits the process.
func (c *child) failPower() {
	rule, _ := powerFailureRule(1) // from the next disk call on
	c.setFaultRule(rule)
	c.stopWriting.Store(true)
	time.Sleep(pauseBeforeClone)
	var rng *rand.Rand // chooses the unsynced data that survives; with nil, none does
	if !c.Session.LoseAllUnsynced {
		rng = rand.New(rand.NewPCG(c.Session.Seed, powerFailureStream))
	}
	// Block all other reports before copying. Otherwise a sync that is still running could be
	// reported as complete although its data is missing from the copy.
	c.reportLast(func() event {
		// config/ comes first, because such a sync could also let the store save a position.
		config, err := c.config.failPower(rng)
		if err := errors.Join(err, c.simulatedDisk.CrashClone(c.Image.StoreDir, c.CloneDir, rng), writeConfig(c.CloneDir, config)); err != nil {
			return event{Kind: violationFound, Text: fmt.Sprintf("cannot simulate the power failure: %v", err)}
		}
		return event{Kind: crashCloneSaved}
	})
	os.Exit(0)
}

// watermarkPollInterval is how often a child polls the committed and flushed offsets of the commit
// log.
const watermarkPollInterval = time.Millisecond

// reportWatermarks reports each change of the commit log's committed and flushed offsets to the
// parent. Inconsistent offsets are a violation. It runs until the process ends.
func (c *child) reportWatermarks(s *engine.Store) {
	var last event
	for range time.Tick(watermarkPollInterval) {
		log := s.Snapshot().CommitLog
		if err := log.CheckWatermarks(); err != nil {
			c.reportViolation("%v", err)
		}
		if log.CommittedOffset != last.Committed || log.FlushedOffset != last.Flushed {
			last = event{Kind: watermarkMoved, Committed: log.CommittedOffset, Flushed: log.FlushedOffset}
			c.report(last)
		}
	}
}

// countAcks adds n to the number of acknowledged puts. It closes c.crashDue when the total reaches
// Session.AcksBeforeCrash, and c.extraAcksDone after Session.ExtraAcks further puts.
func (c *child) countAcks(n int) {
	after := int(c.ackCount.Add(int64(n)))
	before := after - n
	justReached := func(limit int) bool { return before < limit && limit <= after }
	if justReached(c.Session.AcksBeforeCrash) {
		close(c.crashDue)
	}
	if justReached(c.Session.AcksBeforeCrash + c.Session.ExtraAcks) {
		close(c.extraAcksDone)
	}
}
