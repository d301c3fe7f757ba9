package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

// sampleStore creates a closed store with 300 messages in two topics, spread over several commit
// log files, and one delayed message that is due.
func sampleStore(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	s := openStore(t, dir, enginetest.HoldLoops(engine.Options{}, "schedule"))
	for i := range 300 {
		topic := []string{"orders", "audits"}[i%2]
		m := message.Message{Topic: topic, QueueID: int32(i % 4), Body: fmt.Appendf(nil, "body %d", i)}
		put(t, s, m, message.PropertyKeys, fmt.Sprint("key", i))
	}
	put(t, s, message.Message{Topic: "orders", Body: []byte("later")}, message.PropertyDelay, "1")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

func openStore(t *testing.T, dir string, o engine.Options) *engine.Store {
	t.Helper()
	o.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
	o.CommitLogFileBytes, o.ConsumeQueueFileBytes, o.IndexSlots, o.IndexItems = 16<<10, 2000, 101, 250
	o.DelayLevels = cmp.Or(o.DelayLevels, "0s 1s")
	o.DiskMaxUsedPercent, o.DiskWarningPercent = 100, 100
	s, err := engine.Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func put(t *testing.T, s *engine.Store, m message.Message, name, value string) {
	t.Helper()
	var err error
	if m.Properties, err = m.Properties.Append(name, value); err == nil {
		_, err = s.Put(&m)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// runStore runs a store subcommand, checks its exit code and returns its output.
func runStore(t *testing.T, want int, args ...string) string {
	t.Helper()
	stdout, stderr, code := call(t, time.Hour, append([]string{"store"}, args...)...)
	if code != want {
		t.Fatalf("store %v: exit code %d, want %d\n%s%s", args, code, want, stdout, stderr)
	}
	return stdout
}

// sumOf returns a checksum of the names and contents of all files under dir.
func sumOf(t *testing.T, dir string) string {
	t.Helper()
	sum := sha256.New()
	if err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		fmt.Fprintf(sum, "%s %d\n%s", path, len(b), b)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

func statOf(t *testing.T, dir string) (s audit.Stat) {
	t.Helper()
	if err := json.Unmarshal([]byte(runStore(t, exitOK, "stat", "--format", "json", dir)), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStoreStatAndQuery_AreReadOnly(t *testing.T) {
	dir := sampleStore(t)
	before := sumOf(t, dir)
	s := statOf(t, dir)
	r, err := audit.Verify(t.Context(), dir, audit.Options{})
	if err != nil || !r.Clean() {
		t.Fatal(r, err)
	}
	want := audit.LogStat{
		Files:        r.CommitLog.Files,
		Bytes:        r.CommitLog.Bytes,
		Min:          r.CommitLog.Min,
		End:          r.CommitLog.End,
		FirstStoreMs: r.CommitLog.FirstStoreMs,
		LastStoreMs:  r.CommitLog.LastStoreMs,
	}
	if l := s.CommitLog; l != want {
		t.Errorf("commit log %+v, want what the audit finds in all of it: %+v", l, want)
	}
	if one := s.Queues[0]; one.FirstStoreMs == 0 || one.FirstStoreMs != one.LastStoreMs || one.Next != 1 {
		t.Errorf("stat: %+v, want one message and its time twice", one)
	}
	if len(s.Queues) != 5 || s.Index.Items != r.Index.Items {
		t.Fatalf("stat: %+v; want 5 queues and %d items", s, r.Index.Items)
	}
	for _, q := range s.Queues[1:] { // after SCHEDULE_TOPIC_XXXX
		complete := q.Min == 0 && q.Next == 75 && q.Lag == 0
		if !complete || q.FirstStoreMs < s.CommitLog.FirstStoreMs || q.LastStoreMs < q.FirstStoreMs {
			t.Errorf("stat: %+v, want 75 messages and no lag", q)
		}
	}
	out := runStore(t, exitOK, "stat", dir, "--topic", "orders")
	if strings.Count(out, "orders/") != 2 || strings.Contains(out, "audits") {
		t.Errorf("stat of a topic shows\n%s", out)
	}

	for _, c := range []struct {
		args  []string
		lines int
		first string
	}{
		{[]string{"--key", "key42"}, 1, "topic=orders queue=2 queueOffset=10 "},
		{[]string{"--key", "key43"}, 0, ""}, // belongs to the other topic
		{[]string{"--offset", "70", "--queue", "2"}, 5, "topic=orders queue=2 queueOffset=70 "},
		{[]string{"--offset", "0", "--limit", "3"}, 3, "topic=orders queue=0 queueOffset=0 "},
		{[]string{"--time", fmt.Sprint(s.CommitLog.FirstStoreMs)}, 32, "topic=orders queue=0 queueOffset=0 "},
		{[]string{"--time", "2199-01-31T12:00:00Z"}, 0, ""},
	} {
		out := runStore(t, exitOK, append([]string{"query", dir, "--topic", "orders"}, c.args...)...)
		out = strings.ReplaceAll(out, "\n  ", " ") // join wrapped lines
		if strings.Count(out, "\n") != c.lines || !strings.Contains(strings.SplitN(out, "\n", 2)[0], c.first) {
			t.Errorf("query %v: want %d lines, first with %q:\n%s", c.args, c.lines, c.first, out)
		}
	}
	runStore(t, exitFailed, "query", dir, "--topic", "orders", "--queue", "9", "--offset", "0")
	_, stderr, _ := call(t, time.Hour, "store", "query", dir, "--topic", "orders", "--key", "nobody's")
	if stderr == "" {
		t.Errorf("a key without message: stderr %q", stderr)
	}
	runStore(t, exitUsage, "query", dir, "--topic", "orders")
	runStore(t, exitUsage, "query", dir, "--topic", "orders", "--time", "yesterday")
	if sumOf(t, dir) != before {
		t.Error("reading changed the store")
	}
}

// In OpenHFT/Chronicle-Queue#527, a message could not be read without write access.
func TestStoreQuery_PrintsBodiesSafelyOnRequest(t *testing.T) {
	const body = "secret\x1b[2J\n\u202e\xff"
	dir := t.TempDir()
	s := openStore(t, dir, engine.Options{})
	put(t, s, message.Message{Topic: "orders", Body: []byte(body)}, message.PropertyKeys, "k")
	must(t, s.Close())
	s = openStore(t, dir, engine.Options{}) // holds the lock, as a running broker does
	defer s.Close()
	for _, by := range []string{"--key=k", "--offset=0", "--time=1"} {
		query := func(flags ...string) string {
			return runStore(t, exitOK, append([]string{"query", dir, "--topic", "orders", by}, flags...)...)
		}
		if out := query(); strings.Contains(out, "secret") {
			t.Errorf("%s: the body was printed without a request: %q", by, out)
		}
		if out := query("--body"); !strings.HasSuffix(out, fmt.Sprintf("%+q\n", body)) {
			t.Errorf("%s: got %q, want the escaped body", by, out)
		}
		var line audit.RecordLine
		must(t, json.Unmarshal([]byte(query("--body", "--format=json")), &line))
		if string(line.Body) != body {
			t.Errorf("%s: got the body %q from JSON", by, line.Body)
		}
	}
}

// Records that have not been dispatched are reported as lag, even if their queue does not exist
// yet.
func TestStoreStat_ReportsDispatchLag(t *testing.T) {
	dir := sampleStore(t)
	s := openStore(t, dir, enginetest.HoldLoops(engine.Options{Replicated: true}, "schedule")) // nothing is confirmed
	put(t, s, message.Message{Topic: "orders", Body: []byte("a")}, message.PropertyKeys, "new")
	put(t, s, message.Message{Topic: "new", Body: []byte("a")}, message.PropertyKeys, "new")
	if runStore(t, exitOK, "stat", dir); statOf(t, dir).State.LockedBy == nil {
		t.Error("stat of an open store does not report the process that has it open")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	lag := make(map[string]int64)
	for _, q := range statOf(t, dir).Queues {
		lag[fmt.Sprint(q.Topic, q.QueueID)] = q.Lag
	}
	if lag["orders0"] != 1 || lag["new0"] != 1 || lag["orders2"] != 0 {
		t.Errorf("lag %v, want 1 of orders/0 and of new/0", lag)
	}
}

func TestStoreRepair_RebuildsQueuesAndIndexAndKeepsTheLog(t *testing.T) {
	dir := sampleStore(t)
	log := sumOf(t, filepath.Join(dir, "commitlog"))
	indexes, err := filepath.Glob(filepath.Join(dir, "index", "*"))
	if err != nil || len(indexes) < 2 {
		t.Fatal(indexes, err)
	}
	queue := filepath.Join(dir, "consumequeue", "orders", "2", "00000000000000000000")
	for _, path := range []string{queue, indexes[0]} {
		b, err := os.ReadFile(path)
		if err == nil {
			clear(b[200:400])
			err = os.WriteFile(path, b, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	// A queue whose messages have all expired must be kept, because it holds the next offset.
	expired := filepath.Join(dir, "consumequeue", "old", "0")
	if err := os.MkdirAll(expired, 0o755); err != nil {
		t.Fatal(err)
	}
	runStore(t, exitFailed, "verify", dir)
	if out := runStore(t, exitOK, "repair", dir, "--delay-levels", "0s 1s"); !strings.Contains(out, "of 301 records") {
		t.Errorf("repair: %s", out)
	}
	runStore(t, exitOK, "verify", dir)
	if sumOf(t, filepath.Join(dir, "commitlog")) != log {
		t.Error("repair changed the commit log")
	}
	if _, err := os.Stat(expired); err != nil {
		t.Error(err)
	}

	// If the commit log is corrupt, repair must not delete data that it could not rebuild.
	path := filepath.Join(dir, "commitlog", "00000000000000000000")
	b, err := os.ReadFile(path)
	if err == nil {
		b[90] ^= 1 // in the first message body
		err = os.WriteFile(path, b, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	before := sumOf(t, dir)
	runStore(t, exitFailed, "repair", dir, "--delay-levels", "0s 1s")
	if sumOf(t, dir) != before {
		t.Error("a failed repair changed the store")
	}
}

func TestStoreCommands_RejectAnOpenStore(t *testing.T) {
	dir := sampleStore(t)
	s := openStore(t, dir, enginetest.HoldLoops(engine.Options{}, "schedule"))
	defer s.Close()
	commands := [][]string{{"repair", dir}, {"verify", dir}}
	for _, args := range commands {
		runStore(t, exitUsage, args...)
	}
}

func TestStoreRepair_DoesNotExposeUnconfirmedMessages(t *testing.T) {
	skipIfShort(t)
	for _, confirmed := range []int64{0, 3} {
		dir := t.TempDir()
		s := openStore(t, dir, engine.Options{Replicated: true})
		for i := range int64(5) {
			p, err := s.Put(&message.Message{Topic: "orders", Body: []byte("body")})
			if err != nil {
				t.Fatal(err)
			}
			if i < confirmed {
				s.Confirm(p.End())
			}
		}
		check := func(o engine.Options, want int64) {
			t.Helper()
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			runStore(t, exitOK, "repair", dir)
			runStore(t, exitOK, "verify", dir)
			s = openStore(t, dir, o)
			if _, got := s.QueueBounds("orders", 0); got != want {
				t.Errorf("with %d confirmed: readers see %d messages, want %d", confirmed, got, want)
			}
		}
		check(engine.Options{Replicated: true}, confirmed)
		check(engine.Options{}, confirmed)
		check(engine.Options{ForgetOptions: true}, 5) // no longer replicated
		check(enginetest.HoldLoops(engine.Options{}, "schedule"), 5)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Garbage after the end of the commit log is a torn write that Open repairs. The same garbage
// before the end is a lost record.
func TestStoreVerify_FailsOnlyForWhatOpenDoesNotRepair(t *testing.T) {
	for before, want := range map[int64]int{0: exitOK, 30: exitFailed} {
		dir := sampleStore(t)
		end := statOf(t, dir).CommitLog.End
		files, _ := filepath.Glob(filepath.Join(dir, "commitlog", "0*"))
		first, err := os.Stat(files[0])
		if err != nil {
			t.Fatal(err)
		}
		at, size := end-before, first.Size()
		f, err := os.OpenFile(filepath.Join(dir, "commitlog", fmt.Sprintf("%020d", at/size*size)), os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.WriteAt([]byte(strings.Repeat("torn", 7)), at%size)
		if err := errors.Join(err, f.Close(), os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644)); err != nil {
			t.Fatal(err)
		}
		if out := runStore(t, want, "verify", dir); !strings.Contains(out, "FAULT") {
			t.Errorf("%d bytes before the end: no fault is listed: %s", before, out)
		}
	}
}
