// The race detector allocates, and makes system calls of its own.

//go:build !race

package scenario

import (
	"fmt"
	"iter"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// These tests count the work that a store with the default options does for each message. They
// measure no time. Background work and a busy machine can only add to a count, so each path runs
// for several rounds, and its lowest count is used.
const (
	hotRounds   = 16
	hotMessages = 1024 // in each round
	hotQueues   = 4
	hotBatch    = 32 // messages of one Get or PutBatch
)

// The limits of a round leave room for the background services and for Go's scheduler. One more
// allocation or system call for every 16 messages exceeds them. Raise a limit only if a benchmark shows
// that the extra work pays.
const maxHotAllocations = 16

// Only PutBatch itself allocates, once for its results.
var ownHotAllocations = map[string]uint64{"put-batch": hotMessages / hotBatch}

var maxHotSystemCalls = map[string]int{
	"put":        16,      // only to wake a service
	"put-batch":  16,      // the same
	"dispatch":   16 + 2,  // mincore and madvise for the whole backlog
	"get":        16 + 4,  // mincore for every 64 pages
	"consume":    16 + 4,  // the same, at most
	"lookup":     16 + 16, // mincore for every 64 messages
	"one-by-one": 48 + 16, // as above, but the scheduler interrupts this longer round more often
}

// runHotPaths passes each round of each path to measure, which must call it. The dispatcher runs on
// the calling goroutine too.
func runHotPaths(t *testing.T, measure func(path string, round func())) {
	s := openUnaudited(t, scratch(t), ignoringDiskUsage(Options{
		CommitLogFileBytes: 16 << 20, ConsumeQueueFileBytes: 400_000, IndexSlots: 100_000, IndexItems: 100_000,
		AppendStallTimeout: time.Minute, Logger: slog.New(slog.DiscardHandler),
	}), "each message is read back")
	stopService(s, "dispatch")
	log, dispatcher := logOf(s), partsOf(s).Dispatcher
	var (
		got   GetResult
		found QueryResult
		next  [hotQueues]int64
	)
	defer found.Release()
	dispatch := func() {
		for s.Dispatched() < log.Appended() {
			if _, err := dispatcher.Step(time.Now()); err != nil {
				t.Fatal(err)
			}
		}
	}
	get := func(queueID int32, want int) {
		if err := s.Get(&got, "topic", queueID, next[queueID], want, nil); err != nil || len(got.Messages) != want {
			t.Fatalf("got %d messages and the error %v, want %d messages", len(got.Messages), err, want)
		}
		next[queueID] += int64(want)
		got.Release()
	}
	var consumers [hotQueues]func()
	for queueID := range consumers {
		next, stop := pullConsumer(t, s, Consumer{Name: "hot", Topic: "topic", QueueID: int32(queueID)})
		defer stop()
		consumers[queueID] = next
	}

	for round := range hotRounds {
		messages, keys := hotPathMessages(round)
		measure("put", func() {
			for _, m := range messages {
				if _, err := s.Put(m); err != nil {
					t.Fatal(err)
				}
			}
		})
		measure("dispatch", dispatch)
		measure("get", func() {
			for i := range hotMessages / hotBatch {
				get(int32(i%hotQueues), hotBatch)
			}
		})
		measure("consume", func() {
			for i := range hotMessages {
				consumers[i/(hotMessages/hotQueues)]()
			}
		})
		measure("lookup", func() {
			for _, key := range keys {
				if err := s.Query(&found, Query{Topic: "topic", Key: key, Limit: 1}); err != nil || len(found.Messages) != 1 {
					t.Fatalf("%s: got %d messages and the error %v, want one message", key, len(found.Messages), err)
				}
			}
		})
		// At a low rate, each message pays for a whole step of the dispatcher and a whole batch of each reader.
		measure("one-by-one", func() {
			for _, m := range messages {
				if _, err := s.Put(m); err != nil {
					t.Fatal(err)
				}
				dispatch()
				get(m.QueueID, 1)
				consumers[m.QueueID]()
			}
		})
		batches := make([]message.Message, hotMessages)
		for i, m := range messages {
			batches[i] = *m
			batches[i].QueueID = hotQueues // which no reader follows
		}
		measure("put-batch", func() {
			for batch := range slices.Chunk(batches, hotBatch) {
				if _, err := s.PutBatch(batch); err != nil {
					t.Fatal(err)
				}
			}
		})
		dispatch()
	}
}

// pullConsumer runs a consumer as a coroutine, on the caller's thread. Each call of next lets it handle one
// more message.
func pullConsumer(t *testing.T, s *Store, c Consumer) (next, stop func()) {
	var err error
	pull, stop := iter.Pull(func(yield func(*StoredMessage) bool) {
		err = s.Consume(t.Context(), c, func(m *StoredMessage) error {
			if !yield(m) {
				return errHandler
			}
			return nil
		})
	})
	return func() {
		if _, ok := pull(); !ok {
			t.Fatal(err)
		}
	}, stop
}

// hotPathMessages returns the messages of a round, and the unique key of each.
func hotPathMessages(round int) (messages []*message.Message, keys []string) {
	for i := range hotMessages {
		key := fmt.Sprintf("U%d-%d", round, i)
		m := keyedMessage("topic", key, fmt.Sprintf("order-%d", i), text(key, 128))
		m.QueueID = int32(i % hotQueues)
		m.Properties = append(m.Properties, "TAGS\x01tag\x02"...)
		messages, keys = append(messages, m), append(keys, key)
	}
	return messages, keys
}

// This test is not parallel, because it counts the allocations of the whole process.
func TestHotPaths_DoNotAllocate(t *testing.T) {
	allocations := make(map[string][]uint64)
	runHotPaths(t, func(path string, round func()) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		round()
		runtime.ReadMemStats(&after)
		allocations[path] = append(allocations[path], after.Mallocs-before.Mallocs)
	})
	for path, counts := range allocations {
		t.Logf("%s: allocations in each round of %d messages: %v", path, hotMessages, counts)
		if n, limit := slices.Min(counts), maxHotAllocations+ownHotAllocations[path]; n > limit {
			t.Errorf("%s: %d allocations for %d messages, want at most %d", path, n, hotMessages, limit)
		}
	}
}

const (
	// tracedVariable is set in the process that strace watches.
	tracedVariable = "COMMITLAB_TEST_TRACED"
	// That process marks the start and the end of a round by looking for a file with this prefix.
	roundMark = "/commitlab-round/"
)

// The test runs itself under strace, which also sees the calls that bypass packages mmap and fsutil.
func TestHotPaths_MakeFewSystemCalls(t *testing.T) {
	if os.Getenv(tracedVariable) != "" {
		runtime.LockOSThread() // strace writes a file for each thread
		runHotPaths(t, func(path string, round func()) {
			_, _ = os.Stat(roundMark + path)
			round()
			_, _ = os.Stat(roundMark + "end")
		})
		return
	}
	t.Parallel()
	if out, err := exec.Command("strace", "true").CombinedOutput(); err != nil {
		t.Skipf("needs strace, and the permission to trace a child process: %v\n%s", err, out)
	}
	dir := t.TempDir()
	traced := exec.Command("strace", "-ff", "-o", filepath.Join(dir, "thread"), os.Args[0], "-test.run=^"+t.Name()+"$")
	traced.Env = append(os.Environ(), tracedVariable+"=1")
	if out, err := traced.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	rounds := tracedRounds(t, dir)
	for path, limit := range maxHotSystemCalls {
		if len(rounds[path]) != hotRounds {
			t.Fatalf("%s: the trace has %d rounds, want %d", path, len(rounds[path]), hotRounds)
		}
		var counts []int
		for _, calls := range rounds[path] {
			counts = append(counts, len(calls))
		}
		t.Logf("%s: system calls in each round of %d messages: %v", path, hotMessages, counts)
		if n := slices.Min(counts); n > limit {
			calls := rounds[path][slices.Index(counts, n)]
			t.Errorf("%s: %d system calls for %d messages, want at most %d. They begin with:\n%s",
				path, n, hotMessages, limit, strings.Join(calls[:min(n, 10)], ""))
		}
	}
}

// tracedRounds reads the files of strace in dir. It returns the system calls in each round of each
// path.
func tracedRounds(t *testing.T, dir string) map[string][][]string {
	rounds := make(map[string][][]string)
	for _, name := range names(t, dir) {
		trace, err := os.ReadFile(filepath.Join(dir, name))
		noErrors(t, err)
		var path string
		var calls []string
		for line := range strings.Lines(string(trace)) {
			_, rest, marked := strings.Cut(line, roundMark)
			mark, _, _ := strings.Cut(rest, `"`)
			switch {
			case !marked:
				calls = append(calls, line)
			case mark == "end":
				rounds[path] = append(rounds[path], calls)
			default:
				path, calls = mark, nil
			}
		}
	}
	return rounds
}
