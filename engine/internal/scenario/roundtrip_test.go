package scenario

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// variants returns option sets that cover every way of writing and syncing records. Each differs
// from the defaults in one option, or in a combination that shares a code path.
func variants() map[string]Options {
	all := map[string]Options{"default": {}}
	for _, v := range []string{"fallocate", "sparse"} {
		all["allocate="+v] = Options{Allocate: Allocation(v)}
	}
	for _, v := range []string{"window", "none"} {
		all["populate="+v] = Options{Populate: PopulateMode(v)}
	}
	all["warmUp=on"] = Options{WarmUp: true}
	all["memoryLock=on"] = Options{MemoryLock: true}
	for _, v := range []string{"random", "willneed", "hugepage"} {
		all["advise="+v] = Options{Advise: Advice(v)}
	}
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		for _, path := range []string{"msync", "pwrite"} {
			all["flush="+string(flush)+" syncPath="+path] = Options{Flush: flush, SyncPath: SyncPath(path)}
		}
	}
	for _, how := range coldReads {
		all["coldRead="+string(how)] = Options{ColdRead: how, ColdAfterBytes: 1}
	}
	lockedSync := Options{Flush: FlushSync, MemoryLock: true}
	all["memoryLock=on flush=sync"] = lockedSync
	all["appendCRC=off"] = Options{DisableAppendCRC: true}
	all["rocketmq"] = Options{Allocate: "sparse", Populate: "none"}
	all["rocketmq-warm"] = Options{
		Allocate:   "sparse",
		Populate:   "none",
		WarmUp:     true,
		MemoryLock: true,
		Advise:     "willneed",
	}
	all["commitLogFileBytes=4096"] = Options{CommitLogFileBytes: 4096}
	all["commitLogFileBytes=10001"] = Options{CommitLogFileBytes: 10_001} // not a multiple of the page size
	all["commitLogFileBytes=10001 syncPath=pwrite"] = Options{CommitLogFileBytes: 10_001, SyncPath: "pwrite"}
	return all
}

// With any options, messages are read back in order across rolls and after Close and Open. The
// final audit does most of the checking.
func TestRoundTrip_WorksWithEveryOption(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, o := range variants() {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, scratch(t), small(o))
			var want []stored
			for i := range 60 {
				m := newMessage(fmt.Sprintf("topic-%d", i%3), int32(i%2), text(body(i), 10+i*37%1500))
				m.Properties = message.Properties(fmt.Sprintf("KEYS\x01k%d\x02", i))
				p := put(t, s, m)
				want = append(want, asStored(m, p))
			}
			batch := []message.Message{
				*newMessage("topic-0", 0, "first"), *newMessage("topic-0", 0, text("second", 900)),
			}
			results, err := s.PutBatch(batch)
			if err != nil {
				t.Fatal(err)
			}
			for i := range batch {
				want = append(want, asStored(&batch[i], results[i]))
			}
			if results[0].End() != results[1].PhysicalOffset {
				t.Errorf("batch is not contiguous: %+v", results)
			}
			if err := s.Flush(); err != nil { // makes records in transient buffers readable
				t.Fatal(err)
			}
			got := scan(t, s)
			if !slices.Equal(got, want) {
				t.Errorf("read %d records, put %d; they differ", len(got), len(want))
			}
			if snap := s.Snapshot(); snap.CommitLog.Rolls < 2 || snap.CommitLog.Appends != int64(len(want)) {
				t.Errorf("snapshot: %+v", snap.CommitLog)
			}
			for call, outcome := range s.Snapshot().SystemCalls {
				if outcome != "ok" && !strings.HasPrefix(outcome, "failed: ") {
					t.Errorf("system call %q: outcome %q", call, outcome)
				}
			}
		})
	}
}

func TestOpen_ContinuesTheLogWithOtherOptions(t *testing.T) {
	t.Parallel()
	dir := scratch(t)
	const each = 10
	for i, name := range []string{
		"default", "rocketmq", "flush=sync syncPath=pwrite", "appendCRC=on", "allocate=sparse", "default",
	} {
		s := openStore(t, dir, small(variants()[name]))
		for j := range each {
			p := put(t, s, newMessage("t", 0, text(body(j), 700)))
			if want := int64(i*each + j); p.QueueOffset != want {
				t.Fatalf("%s: queue offset: got %d, want %d", name, p.QueueOffset, want)
			}
		}
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		if n := len(scan(t, s)); n != (i+1)*each {
			t.Fatalf("%s: %d records, want %d", name, n, (i+1)*each)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
