package scenario

import (
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/commitlog"
)

func TestGet_ReadsRecordsTogetherDespiteASkippedRange(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, directOptions(Options{OnCorruption: CorruptionSkip}), 200)
	u.overwriteLog(t, u.all[2].offset+inBodyAt, []byte{0})
	counted := new(reading)
	u.o = withMapper(u.o, counted)
	if _, got := get(t, u.open(t), "t", 0, 0, 4, nil); !slices.Equal(got, []int64{0, 1}) {
		t.Errorf("got the messages %v, want those before the skipped one", got)
	}
	if gathers, single := counted.gathers.Load(), counted.direct.Load(); gathers == 0 || single > 0 {
		t.Errorf("%d gathered and %d single reads, want only gathered ones", gathers, single)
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
	scans, err := log.Scan(commitlog.ScanOptions{
		VerifyFrom: last.PhysicalOffset,
		History:    commitlog.History{Skipped: commitlog.Ranges{{To: int64(last.Size)}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if scans[0].OmittedBytes != last.PhysicalOffset {
		t.Errorf("the scan omitted %d bytes, want %d", scans[0].OmittedBytes, last.PhysicalOffset)
	}
}
