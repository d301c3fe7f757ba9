package engine

import (
	"errors"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"commitlab/engine/internal/logging"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

func TestResolve_FillsInTheDocumentedDefaults(t *testing.T) {
	got, err := Options{}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	const fixedMemoryBytes = 96 << 20 // what a store needs apart from the log
	want := Options{
		CommitLogFileBytes:                1 << 30,
		MaxBodyBytes:                      4 << 20,
		AppendStallTimeout:                time.Second,
		Flush:                             FlushAsync,
		SyncPath:                          SyncMsync,
		FlushInterval:                     500 * time.Millisecond,
		FlushThoroughInterval:             10 * time.Second,
		PutTimeout:                        5 * time.Second,
		TransientBuffers:                  4,
		CommitInterval:                    200 * time.Millisecond,
		Allocate:                          AllocateFallocate,
		Populate:                          PopulateWindow,
		PopulateWindowBytes:               defaultPopulateWindow(1<<30, got.MemoryBytes),
		Advise:                            AdviseNormal,
		ColdRead:                          ColdDirect,
		ConsumeQueueFileBytes:             6_000_000,
		ConsumeQueueExtFileBytes:          48 << 20,
		DelayLevels:                       message.DefaultDelayLevels,
		FlushIntervalConsumeQueue:         time.Second,
		FlushConsumeQueueThoroughInterval: time.Minute,
		MaxMappedQueues:                   256,
		IndexSlots:                        5_000_000,
		IndexItems:                        20_000_000,
		FileReserved:                      72 * time.Hour,
		filledIn:                          filledIn{72 * time.Hour, message.DefaultDelayLevels, "04", 75},
		DeleteWhen:                        "04",
		DiskMaxUsedPercent:                75,
		DiskWarningPercent:                90,
		CleanInterval:                     10 * time.Second,
		DeleteFileInterval:                100 * time.Millisecond,
		Destroy:                           DestroyBackground,
		OnCorruption:                      CorruptionReject,
		OnMissingQueue:                    MissingQueueReject,
		RecoverFrom:                       RecoverDurable,
		recoveryWorkers:                   runtime.GOMAXPROCS(0),
		MemoryBytes:                       got.MemoryBytes,
		ColdAfterBytes:                    (got.MemoryBytes - fixedMemoryBytes) / 100 * 40,
		Logger:                            logging.Default(),
		mapper:                            mmap.OS,
		disk:                              segment.OSDisk{},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestResolve_SyncFlushChangesFileDefaults(t *testing.T) {
	o, err := Options{Flush: FlushSync}.Resolve()
	otherFiles := o.Allocate != AllocateFallocate || o.Populate != PopulateNone || o.Advise != AdviseNormal
	if err != nil || o.SyncPath != SyncPwrite || otherFiles {
		t.Errorf("sync: %s, %s, %s, %s, %v", o.SyncPath, o.Allocate, o.Populate, o.Advise, err)
	}
	o, err = Options{Flush: FlushSync, SyncPath: SyncMsync}.Resolve()
	if err != nil || o.Allocate != AllocateFallocate || o.Populate != PopulateWindow {
		t.Errorf("sync through the mapping: %s, %s, %v", o.Allocate, o.Populate, err)
	}
}

func TestResolve_GivesSmallFilesAndLittleMemoryANarrowWindow(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct{ file, memory, want int64 }{
		{1024 * mib, 4096 * mib, 64 * mib},
		{400 * mib, 4096 * mib, 24 * mib},
		{4096, 4096 * mib, 16 * mib},
		{1024 * mib, 320 * mib, 10 * mib},
		{1024 * mib, 64 * mib, 4 * mib},
	} {
		o, err := Options{CommitLogFileBytes: c.file, MemoryBytes: c.memory}.Resolve()
		if err != nil || o.PopulateWindowBytes != c.want {
			t.Errorf("%+v: got a window of %d; error %v", c, o.PopulateWindowBytes, err)
		}
	}
}

func TestResolve_MaxLogBytesMustHoldTwoFiles(t *testing.T) {
	for most, ok := range map[int64]bool{0: true, 2<<20 - 1: false, 2 << 20: true} {
		_, err := Options{CommitLogFileBytes: 1 << 20, MaxLogBytes: most}.Resolve()
		complained := errors.Is(err, ErrOption) && strings.Contains(err.Error(), " maxLogBytes")
		if complained == ok || ok && err != nil {
			t.Errorf("maxLogBytes %d with files of 1 MiB: %v", most, err)
		}
	}
}
