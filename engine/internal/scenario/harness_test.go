package scenario

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

func TestMain(m *testing.M) {
	if err := flag.Set("rapid.checks", "10"); err != nil { // the command line may ask for more
		panic(err)
	}
	// Many tests wait for timers, so two can share a CPU. One test can need hundreds of descriptors.
	parallel := min(max(fsutil.DescriptorLimit()/1024, 1), 4)
	if err := flag.Set("test.parallel", fmt.Sprint(parallel)); err != nil {
		panic(err)
	}
	// The tests open thousands of small stores, and would collect garbage after every few.
	debug.SetGCPercent(400)
	// By default, a store deletes expired files by itself from 04:00 to 05:00. That would race with the
	// tests that delete them by hand, so they run in a time zone in which that hour is far away.
	if now := time.Now(); now.Hour() >= 3 && now.Hour() <= 5 {
		_, offset := now.Zone()
		time.Local = time.FixedZone("shifted", offset+12*60*60)
	}
	goleak.VerifyTestMain(m)
}

// never is an interval that does not elapse during a test, even on a simulated clock.
const never = 1 << 30 * time.Millisecond

// small fills in options that keep a test store small and fast: files that roll after a few
// records, short background intervals, and no log output.
func small(o Options) Options {
	if o.ConsumeQueueFileBytes == 0 {
		o.ConsumeQueueFileBytes = 100 * consumequeue.EntryBytes
	}
	if o.ConsumeQueueExtFileBytes == 0 { // the default would cost 48 MiB per queue, as copies are not sparse
		o.ConsumeQueueExtFileBytes = 64 << 10
	}
	if o.IndexSlots == 0 {
		o.IndexSlots, o.IndexItems = 100, 400
	}
	if o.CommitLogFileBytes == 0 {
		o.CommitLogFileBytes = 16 << 10
	}
	if o.FlushInterval == 0 {
		o.FlushInterval = 20 * time.Millisecond
	}
	if o.AppendStallTimeout == 0 { // a slow machine must not fail a put
		o.AppendStallTimeout = time.Minute
	}
	if o.CommitInterval == 0 {
		o.CommitInterval = 5 * time.Millisecond
	}
	if o.DiskMaxUsedPercent == 0 {
		o = ignoringDiskUsage(o)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	return o
}

// ignoringDiskUsage makes a store work however full the test machine's disk is.
func ignoringDiskUsage(o Options) Options {
	o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 100, 0, 100
	return o
}

// newHeap returns a heap mapper that is closed when the test ends.
func newHeap(t testing.TB) *mmaptest.Heap {
	heap := mmaptest.NewHeap()
	t.Cleanup(heap.Close)
	return heap
}

// scratch returns a new directory in memory. Real syncs would only slow down tests that simulate
// power cuts.
var scratch = dirtest.Scratch

// openStore opens a store that is closed and audited when the test ends; see auditStore. The
// test may close it before.
func openStore(t testing.TB, dir string, o Options) *Store {
	t.Helper()
	s, err := Open(dir, o)
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	markNewest(t, s)
	t.Cleanup(func() { auditStore(t, s) })
	return s
}

// newest maps each directory to the store that was last opened in it.
var newest sync.Map

// markNewest puts s into newest until the test ends, when its memory can be freed.
func markNewest(t testing.TB, s *Store) {
	newest.Store(dirOf(s), s)
	t.Cleanup(func() { newest.CompareAndDelete(dirOf(s), s) })
}

// openUnaudited opens a store that is closed but not audited when the test ends. reason explains
// why the audit does not apply.
func openUnaudited(t testing.TB, dir string, o Options, reason string) *Store {
	t.Helper()
	if reason == "" {
		t.Fatal("open a store without an audit: no reason given")
	}
	s, err := Open(dir, o)
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	markNewest(t, s)
	t.Cleanup(func() { s.Close() })
	return s
}

// auditStore checks an open or closed store:
//   - Its watermarks are ordered, and every record from MinOffset to Committed is at its own
//     offset, with contiguous offsets in each queue.
//   - Close makes everything durable and removes the abort marker.
//   - The directory has no stray file, and no log file is missing.
//   - A reopened copy has the same records and continues the queue offsets.
//   - Package audit finds no fault in that copy once everything is dispatched.
//
// With -short, the last two checks are left out. If the test later opened another store in the same
// directory, only that store is audited.
func auditStore(t testing.TB, s *Store) {
	t.Helper()
	if last, _ := newest.Load(dirOf(s)); t.Failed() || last != s {
		s.Close()
		return
	}
	before, end := []stored(nil), logOf(s).Appended()
	open, err := layoutOf(s).AbortMarker().Present()
	if err != nil {
		t.Errorf("audit: %v", err)
	}
	if open {
		if err := s.Flush(); err != nil {
			t.Errorf("audit: flush: %v", err)
		}
		before = scan(t, s)
	}
	if err := s.Close(); err != nil {
		t.Errorf("audit: close: %v", err)
		return
	}
	if snap := s.Snapshot().CommitLog; snap.FlushedOffset != snap.AppendedOffset {
		t.Errorf("audit: closed with flushed %d, appended %d", snap.FlushedOffset, snap.AppendedOffset)
	}
	checkFiles(t, s, end)
	if testing.Short() {
		return
	}

	o := s.Options()
	o = withSystem(o, nil)
	o = withDiskUsage(o, (&fakeDisk{percent: 10}).usage) // the audit puts messages, even after a full-disk test
	o.Replicated, o.ForgetOptions = false, true          // nobody confirms them
	o.OnArrived, o.Logger = nil, slog.New(slog.NewTextHandler(io.Discard, nil))
	o = ignoringDiskUsage(o)
	dir := filepath.Join(scratch(t), "copy")
	if err := os.CopyFS(dir, os.DirFS(dirOf(s))); err != nil {
		t.Fatalf("audit: %v", err)
	}
	again, err := Open(dir, o)
	if err != nil {
		t.Errorf("audit: open again: %v", err)
		return
	}
	defer again.Close()
	after := scan(t, again)
	if got := logOf(again).Appended(); got < end { // greater if delayed messages were delivered
		t.Errorf("audit: end of the log: got %d, want %d", got, end)
	}
	// Both stores may delete files at any time, even in the middle of a scan.
	logStart := logOf(again).MinOffset()
	deleted := func(r stored) bool { return r.offset < logStart }
	before, after = slices.DeleteFunc(before, deleted), slices.DeleteFunc(after, deleted)
	if len(after) < len(before) || !slices.Equal(before, after[:len(before)]) {
		t.Errorf("audit: records changed: had %d, have %d", len(before), len(after))
	}
	next := make(map[queue]int64)
	for _, r := range after {
		if r.queued {
			next[r.queue] = r.queueOffset + 1
		}
	}
	for q, want := range next {
		if q.topic == message.ScheduleTopic {
			continue
		}
		pos, err := again.Put(newMessage(q.topic, q.id, "audit"))
		if err != nil {
			t.Errorf("audit: put: %v", err)
		} else if pos.QueueOffset != want {
			t.Errorf("audit: next offset of queue %v: got %d, want %d", q, pos.QueueOffset, want)
		}
	}
	dispatched(t, again)
	if err := again.Close(); err != nil {
		t.Errorf("audit: close again: %v", err)
		return
	}
	verified(t, again)
}

// checkFiles checks that a closed store has left no stray file.
func checkFiles(t testing.TB, s *Store, end int64) {
	t.Helper()
	known := []string{"checkpoint", "commitlog", "config", "consumequeue", "consumequeue_ext", "index", "lock"}
	for _, name := range names(t, dirOf(s)) {
		if !slices.Contains(known, name) {
			t.Errorf("audit: the store left %s, want only %v", name, known)
		}
	}
	var want []string
	size := s.Options().CommitLogFileBytes
	for base := logOf(s).MinOffset(); base < end; base += size {
		want = append(want, segment.FileName(base))
	}
	got := slices.DeleteFunc(names(t, layoutOf(s).CommitLogDir()), func(name string) bool {
		return len(name) != 20 // other names were created by the test
	})
	if n := len(got); n == len(want)+1 && got[n-1] == segment.FileName(end) {
		got = got[:n-1] // an empty last file
	}
	if !slices.Equal(got, want) {
		t.Errorf("audit: log files %v, want %v", got, want)
	}
}

// names returns the sorted entries of a directory.
func names(t testing.TB, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, e := range entries {
		if e.Name() != segment.InUseName {
			list = append(list, e.Name())
		}
	}
	return list
}

type queue struct {
	topic string
	id    int32
}

// stored holds the fields of a record that scan compares.
type stored struct {
	queue
	offset, queueOffset int64
	size                int32
	body, properties    string
	queued              bool // false for prepared and rolled-back transactions
}

// scan reads every record from MinOffset to Committed. It validates each with message.Check,
// through At, and against its neighbours in its queue. If the store deletes a file meanwhile, scan
// continues after that file.
func scan(t testing.TB, s *Store) []stored {
	t.Helper()
	if err := s.Snapshot().CommitLog.CheckWatermarks(); err != nil {
		t.Error(err)
	}
	var all []stored
	next := make(map[queue]int64)
	limit := logOf(s).Committed()
	for offset := logOf(s).MinOffset(); offset < limit; {
		rest, fileEnd, err := logOf(s).ViewRange(offset, limit)
		view, atErr := s.At(offset) // fails at a blank record
		if first := logOf(s).MinOffset(); offset < first {
			rest.Release()
			view.Release()
			offset, next = first, make(map[queue]int64)
			continue
		}
		if err != nil {
			t.Fatalf("scan: %v", err)
		}
		b := rest.Bytes()
		options := message.CheckOptions{Position: true, PhysicalOffset: offset, BlankSize: fileEnd - offset}
		size, kind, err := message.Check(b, options)
		rest.Release()
		switch kind {
		case message.KindInvalid:
			t.Fatalf("scan: at %d of [%d, %d): %v", offset, logOf(s).MinOffset(), limit, err)
		case message.KindBlank:
			offset = fileEnd
			continue
		}
		if atErr != nil {
			t.Fatalf("scan: %v", atErr)
		}
		r := storedAs(&view)
		view.Release()
		if int(r.size) != size {
			t.Fatalf("scan: at %d: size %d, but At returns %d", offset, size, r.size)
		}
		if r.queued {
			if want, seen := next[r.queue]; seen && r.queueOffset != want {
				t.Fatalf("scan: at %d: queue offset of %v: got %d, want %d", offset, r.queue, r.queueOffset, want)
			}
			next[r.queue] = r.queueOffset + 1
		}
		all = append(all, r)
		offset += int64(size)
	}
	return all
}

// read copies the record at offset.
func read(t testing.TB, s *Store, offset int64) stored {
	t.Helper()
	v, err := s.At(offset)
	if err != nil {
		t.Fatalf("read: %v", err)
	}
	defer v.Release()
	return storedAs(&v)
}

func storedAs(v *View) stored {
	return stored{
		queue: queue{string(v.Topic), v.QueueID}, offset: v.PhysicalOffset, queueOffset: v.QueueOffset,
		size: int32(v.Size), body: string(v.Body), properties: string(v.Properties),
		queued: message.TransactionOf(v.SysFlag).Queued(),
	}
}

var (
	testBornHost  = netip.MustParseAddrPort("10.0.0.1:1234")
	testStoreHost = netip.MustParseAddrPort("10.0.0.2:10911")
)

func newMessage(topic string, queueID int32, body string) *message.Message {
	return &message.Message{
		Topic: topic, QueueID: queueID, Body: []byte(body),
		BornTimestamp: 1_700_000_000_000, BornHost: testBornHost, StoreHost: testStoreHost,
	}
}

// unwaited returns a message whose Put does not wait for durability.
func unwaited(topic string, queueID int32, body string) *message.Message {
	m := newMessage(topic, queueID, body)
	m.Properties = message.Properties("WAIT\x01false\x02")
	return m
}

// text returns a body of n bytes that contains label.
func text(label string, n int) string {
	return (label + ":" + strings.Repeat("abcdefghijklmnopqrstuvwxyz", n/26+1))[:max(n, len(label)+1)]
}

// put stores a message and fails the test on error.
func put(t testing.TB, s *Store, m *message.Message) PutResult {
	t.Helper()
	pos, err := s.Put(m)
	if err != nil {
		t.Fatalf("put: %v", err)
	}
	return pos
}

// asStored returns what scan must report for a message that was put.
func asStored(m *message.Message, p PutResult) stored {
	return stored{
		queue: queue{m.Topic, m.QueueID}, offset: p.PhysicalOffset, queueOffset: p.QueueOffset,
		size: p.Size, body: string(m.Body), properties: string(m.Properties),
		queued: message.TransactionOf(m.SysFlag).Queued(),
	}
}

// kill copies the directory of an open store as it would be if the process were killed, and marks
// the copy as an unclean shutdown. If the cleaner deletes a file during the copy, the copy is
// inconsistent and kill starts over.
func kill(t testing.TB, s *Store) (dir string) {
	t.Helper()
	for range 100 {
		before := names(t, layoutOf(s).CommitLogDir())
		dir = filepath.Join(scratch(t), "killed")
		err := os.CopyFS(dir, os.DirFS(dirOf(s)))
		after := names(t, layoutOf(s).CommitLogDir())
		gone := slices.ContainsFunc(before, func(n string) bool { return !slices.Contains(after, n) })
		if gone || errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		return dir
	}
	t.Fatal("the store deleted a file during every attempt to copy it")
	return ""
}

// written opens a store, puts the messages and closes it. It returns the directory and the records.
// If killed is set, the directory is a copy made by kill.
func written(t testing.TB, o Options, killed bool, messages ...*message.Message) (dir string, records []stored) {
	t.Helper()
	dir = scratch(t)
	s := openUnaudited(t, dir, o, "it is audited here, before a test changes its files")
	for _, m := range messages {
		records = append(records, asStored(m, put(t, s, m)))
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	if killed {
		saveCheckpoint(t, s)
		dir = kill(t, s)
	}
	auditStore(t, s)
	return dir, records
}

// saveCheckpoint waits until the checkpoint on disk covers all records of s.
func saveCheckpoint(t testing.TB, s *Store) {
	t.Helper()
	now := time.Now().UnixMilli()
	eventually(t, "the checkpoint covers all records", func() bool {
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		return checkpointNow(t, s).CommitLogMs > now
	})
}

// forgetDurable removes the record of what is durable from a store directory, so that the log may
// end anywhere, as after a crash before the next sync.
func forgetDurable(t testing.TB, dir string) {
	t.Helper()
	f, _, err := storedir.Layout(dir).OpenCheckpoint()
	if err := errors.Join(err, f.Save(storedir.Checkpoint{}), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// checkpointNow asks for a checkpoint and returns the one on disk, which may still be the previous one.
func checkpointNow(t testing.TB, s *Store) storedir.Checkpoint {
	t.Helper()
	partsOf(s).Loop("checkpoint").Wake()
	return readCheckpoint(t, dirOf(s))
}

func readCheckpoint(t testing.TB, dir string) storedir.Checkpoint {
	t.Helper()
	f, c, err := storedir.Layout(dir).OpenCheckpoint()
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// patch modifies one log file of a closed store.
func patch(t testing.TB, dir string, fileBytes, offset int64, change func(b []byte)) {
	t.Helper()
	path := filepath.Join(storedir.Layout(dir).CommitLogDir(), segment.FileName(offset/fileBytes*fileBytes))
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	change(b[offset%fileBytes:])
	if err := os.WriteFile(path, b, 0o644); err != nil {
		t.Fatal(err)
	}
}

// lines is like warnings, but also captures informational messages.
type lines struct{ warnings }

func (l *lines) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

// warnings captures the warnings that a store logs.
type warnings struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (w *warnings) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func (w *warnings) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.buf.Write(p)
}

func (w *warnings) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.buf.String()
}

// count returns the number of lines that contain all the given words.
func (w *warnings) count(words ...string) (n int) {
	for line := range strings.Lines(w.String()) {
		all := true
		for _, word := range words {
			all = all && strings.Contains(line, word)
		}
		if all {
			n++
		}
	}
	return n
}

// body returns the body of the i-th test message.
func body(i int) string { return fmt.Sprintf("message %d", i) }

// verified checks that package audit finds no fault in a closed store.
func verified(t testing.TB, s *Store) {
	t.Helper()
	report, err := audit.Verify(context.Background(), dirOf(s), audit.Options{
		IndexSlots: s.Options().IndexSlots,
		IndexItems: s.Options().IndexItems,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range report.Faults {
		t.Errorf("audit: %v", f)
	}
}

// archives is the directory of the stores that RocketMQ wrote.
const archives = "../../testdata"

// queryGroupSize is the number of queries that Query searches together. Tests exceed it.
const queryGroupSize = 16

func isCorruption(err error) bool {
	_, ok := errors.AsType[*CorruptionError](err)
	return ok
}

// logRanges converts ranges to the type that a Snapshot has.
func logRanges(ranges commitlog.Ranges) (all []LogRange) {
	for _, r := range ranges {
		all = append(all, LogRange(r))
	}
	return all
}

func delayLevels(t testing.TB, s *Store) message.DelayLevels {
	t.Helper()
	levels, err := message.ParseDelayLevels(s.Options().DelayLevels)
	noErrors(t, err)
	return levels
}

// A heldRecord is a record in the mapping. It keeps its file, as a read does while it is in progress.
type heldRecord struct {
	message.Record
	segment.View
}

func holdRecord(s *Store, offset int64) (r heldRecord, err error) {
	if r.View, err = logOf(s).ViewFrom(offset); err != nil {
		return r, err
	}
	return r, message.DecodeInto(&r.Record, r.Bytes())
}
