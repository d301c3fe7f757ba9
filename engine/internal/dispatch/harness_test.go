package dispatch

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	logFileBytes   = 4096
	entriesPerFile = 16
)

var quiet = slog.New(slog.DiscardHandler)

// A fixture is a Dispatcher with a real commit log, queue table and index. It has no loop: the
// test calls step. Each topic has only queue 0.
type fixture struct {
	*Dispatcher
	t      *testing.T
	dir    storedir.Layout
	config Config
	now    time.Time
}

// A fastDisk omits syncs, because these tests simulate no power failure.
type fastDisk struct{ segment.OSDisk }

func (fastDisk) SyncFile(*os.File) error { return nil }
func (fastDisk) SyncDir(string) error    { return nil }

func fileOptions(fileBytes int64) segment.Options {
	return segment.Options{
		FileBytes:     fileBytes,
		Allocate:      segment.Sparse,
		Advise:        segment.AdviseNormal,
		Mapper:        mmap.OS,
		Disk:          fastDisk{},
		OptionalCalls: optional.NewCalls(nil),
	}
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, dir: storedir.Layout(t.TempDir()), now: time.Now()}
	f.config = Config{
		Waker:          service.NewWaker(),
		Logger:         quiet,
		EntriesPerFile: entriesPerFile,
		OnDetached:     func(string) {},
	}
	f.openLog()
	f.openQueues()
	f.openIndex()
	f.restart(Plan{})
	return f
}

func (f *fixture) openLog() {
	f.must(os.Mkdir(f.dir.CommitLogDir(), 0o755))
	log, err := commitlog.Open(f.dir.CommitLogDir(), commitlog.Options{
		Files:              fileOptions(logFileBytes),
		SyncPath:           segment.SyncMsync,
		FlushInterval:      time.Hour,
		AppendStallTimeout: time.Hour,
		ColdAfterBytes:     1 << 30,
		MaxUnflushedFiles:  func() int64 { return 1000 },
		DispatchWaker:      f.config.Waker,
		Logger:             quiet,
	})
	f.must(err)
	f.t.Cleanup(func() { f.must(log.Close()) })
	prealloc := log.Services().Prealloc
	loop := service.New(prealloc.Service, service.Options{Waker: prealloc.Waker})
	loop.Start()
	f.t.Cleanup(loop.Stop)
	f.config.Log = log
}

func (f *fixture) openQueues() {
	o := consumequeue.Options{
		Files:         fileOptions(entriesPerFile * consumequeue.EntryBytes),
		CleanShutdown: true,
		Logger:        quiet,
	}
	queues, err := consumequeue.LoadTable(f.dir.ConsumeQueueDir(), o)
	f.must(err)
	f.t.Cleanup(queues.Close)
	f.must(queues.MakeWritable())
	f.config.Queues = queues
}

func (f *fixture) openIndex() {
	set, err := index.Load(f.dir.IndexDir(), index.Options{
		Slots:  7,
		Items:  100,
		Files:  fileOptions(0),
		Now:    func() time.Time { return f.now },
		Logger: quiet,
	})
	f.must(err)
	f.t.Cleanup(func() { f.must(set.Close()) })
	f.must(set.Recover())
	f.config.Index = set
}

// restart replaces the dispatcher with a recovered one.
func (f *fixture) restart(plan Plan) {
	f.t.Helper()
	f.config.Waiters = new(Waiters)
	file, err := f.dir.LoadDeletedTopicsFile()
	f.must(err)
	f.config.Deleted, err = deleted.Recover(f.dir, file, f.config.Log.Committed())
	f.must(err)
	plan.Progress = func(_, _ int64) {}
	f.Dispatcher, _, err = Recover(f.config, plan)
	f.must(err)
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// put appends a message and returns its log offset. The properties are pairs of name and value.
func (f *fixture) put(topic string, properties ...string) int64 {
	f.t.Helper()
	m := message.Message{Topic: topic, Body: make([]byte, 100)}
	for pair := range slices.Chunk(properties, 2) {
		var err error
		m.Properties, err = m.Properties.Set(pair[0], pair[1])
		f.must(err)
	}
	plan, err := message.Prepare(&m, message.Limits{})
	f.must(err)
	position, err := f.log.Append([]message.Message{m}, []message.Plan{plan}, nil)
	f.must(err)
	return position.PhysicalOffset
}

// step calls Step until it finds no more work.
func (f *fixture) step() {
	f.t.Helper()
	for range 100 {
		worked, err := f.Step(f.now)
		f.must(err)
		if worked == 0 {
			return
		}
	}
	f.t.Fatal("the dispatcher does not become idle")
}

// obstruct puts a file where a directory is needed, until the result is called.
func (f *fixture) obstruct(path ...string) (remove func()) {
	name := filepath.Join(path...)
	f.must(os.WriteFile(name, nil, 0o644))
	return func() { f.must(os.Remove(name)) }
}

// These are the positions of fields in a record.
const (
	magicAt          = 4
	queueOffsetAt    = 20
	physicalOffsetAt = 28
)

// flip inverts the lowest bit of a byte in the first log file. A second call restores it.
func (f *fixture) flip(offset int64) {
	file, err := os.OpenFile(filepath.Join(f.dir.CommitLogDir(), segment.FileName(0)), os.O_RDWR, 0)
	f.must(err)
	defer file.Close()
	var b [1]byte
	_, err = file.ReadAt(b[:], offset)
	f.must(err)
	b[0] ^= 1
	_, err = file.WriteAt(b[:], offset)
	f.must(err)
}

// startReader starts a reader that waits on a topic, and returns once it has checked its condition
// for the first time. The result waits for the reader and expects it to be woken.
func (f *fixture) startReader(topic string, condition func() bool) (wantWoken func()) {
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	waiting := make(chan struct{})
	result := make(chan bool, 1)
	first := true
	go func() {
		defer cancel()
		f.waiters.Wait(ctx, nil, queuemap.Key{Topic: topic}, func() bool {
			if first {
				first = false
				close(waiting)
				return false
			}
			return condition()
		})
		result <- ctx.Err() == nil
	}()
	<-waiting
	return func() {
		f.t.Helper()
		if woken := <-result; !woken {
			f.t.Errorf("the reader of %s was not woken", topic)
		}
	}
}

// noMessage stands for a placeholder or an unreadable entry in the result of queued.
const noMessage = -1

// queued returns the log offsets in the entries of a topic's queue.
func (f *fixture) queued(topic string) (offsets []int64) {
	q := f.queues.Get(topic, 0)
	if q == nil {
		return nil
	}
	for at := q.Min(); at < q.Max(); at++ {
		e, ok := q.Read(at)
		if !ok {
			e.PhysicalOffset = noMessage
		}
		offsets = append(offsets, e.PhysicalOffset)
	}
	return offsets
}

func (f *fixture) wantQueue(topic string, want ...int64) {
	f.t.Helper()
	if got := f.queued(topic); !slices.Equal(got, want) {
		f.t.Errorf("queue %s points to %v, want %v", topic, got, want)
	}
}

// wantIndexed checks the log offsets that the index has for a hash, oldest first.
func (f *fixture) wantIndexed(hash int32, want ...int64) {
	f.t.Helper()
	c := f.index.Search(hash, 0, math.MaxInt64)
	defer c.Release()
	var got []int64
	for c.Next() {
		got = append(got, c.Physical())
	}
	f.must(c.Err())
	slices.Reverse(got)
	if !slices.Equal(got, want) {
		f.t.Errorf("the index points to %v, want %v", got, want)
	}
}

func (f *fixture) wantErr(got, want error) {
	f.t.Helper()
	if !errors.Is(got, want) {
		f.t.Errorf("got error %v, want %v", got, want)
	}
}

func (f *fixture) wantNumber(what string, got, want int64) {
	f.t.Helper()
	if got != want {
		f.t.Errorf("%s is %d, want %d", what, got, want)
	}
}

// wantComplete checks that the whole log is dispatched.
func (f *fixture) wantComplete() {
	f.t.Helper()
	f.wantNumber("CompleteBelow", f.CompleteBelow(), f.log.Committed())
	f.wantErr(f.CheckComplete(), nil)
}
