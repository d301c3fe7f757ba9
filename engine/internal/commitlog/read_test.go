package commitlog

import (
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// A cache miss turns read-ahead off in a full file, unless the user has chosen a hint.
func TestReadRecord_KeepsTheUsersAdviceAfterAMiss(t *testing.T) {
	for advice, wantCalls := range map[segment.Advice]int{mmap.Normal: 1, mmap.Sequential: 0, mmap.WillNeed: 0} {
		l, heap := newLog(t, func(o *Options) {
			o.ManagePageCache, o.Files.Advise, o.Files.Mapper = true, advice, mmaptest.Uncached(o.Files.Mapper)
		})
		for l.Appended() < testFileBytes {
			mustAppend(t, l, 1000)
		}
		before := len(heap.Trace())
		if _, err := l.ReadRecord(new(message.Record), nil, 0, 0); err != nil {
			t.Fatal(err)
		}
		calls := 0
		for _, e := range heap.Trace()[before:] {
			if e.Op == mmaptest.OpAdvise && e.N == testFileBytes {
				calls++
			}
		}
		if calls != wantCalls {
			t.Errorf("%s: the file's advice changed %d times, want %d", advice, calls, wantCalls)
		}
	}
}
