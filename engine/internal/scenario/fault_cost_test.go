package scenario

import (
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
)

func TestGet_ReadsRecordsTogetherDespiteASkippedRange(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, directOptions(Options{OnCorruption: CorruptionSkip}), 200)
	u.overwriteLog(t, u.all[2].offset+inBodyAt, []byte{0})
	cache := newPageCache()
	u.o = cache.neverCached(u.o)
	s := u.open(t)
	dispatched(t, s)
	cost := cache.costOf(func() {
		if _, got := get(t, s, "t", 0, 0, 4, nil); !slices.Equal(got, []int64{0, 1}) {
			t.Errorf("got the messages %v, want those before the skipped one", got)
		}
	})
	if cost.gathers+cost.populates != 1 {
		t.Errorf("the Get cost %+v, want one read", cost)
	}
}

func TestScan_OmitsDurableDataDespiteASkippedRange(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: 10 << 20}))
	var last PutResult
	for range 9 {
		last = put(t, s, newMessage("t", 0, strings.Repeat("x", 1<<20)))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	log, err := commitlog.Open(layoutOf(s).CommitLogDir(), partsOf(s).LogOptions())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	scans, err := logscan.Scan(log.Files(), logscan.Options{
		VerifyFrom: last.PhysicalOffset,
		History:    logscan.History{Skipped: commitlog.Ranges{{To: int64(last.Size)}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if scans[0].OmittedBytes != last.PhysicalOffset {
		t.Errorf("the scan omitted %d bytes, want %d", scans[0].OmittedBytes, last.PhysicalOffset)
	}
}
