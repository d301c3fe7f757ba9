package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"runtime"
	"sort"
	"strings"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

func TestResolve_FillsInTheDocumentedDefaults(t *testing.T) {
	got, err := Options{}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	want := Options{
		CommitLogFileBytes: 1 << 30, MaxBodyBytes: 4 << 20, AppendStallTimeout: time.Second,
		Flush: FlushAsync, SyncPath: SyncMsync, FlushInterval: 500 * time.Millisecond, FlushLeastPages: 4,
		FlushThoroughInterval: 10 * time.Second, PutTimeout: 5 * time.Second,
		TransientBuffers: 4, TransientBufferBytes: 8 << 20, CommitInterval: 200 * time.Millisecond,
		Allocate: AllocateFallocate, Populate: PopulateWindow, PopulateWindowBytes: 64 << 20, Advise: AdviseHugePage, ColdRead: ColdDirect,
		ConsumeQueueFileBytes: 6_000_000, ConsumeQueueExtFileBytes: 48 << 20, DelayLevels: message.DefaultDelayLevels,
		FlushIntervalConsumeQueue: time.Second, FlushConsumeQueueThoroughInterval: time.Minute, MaxMappedQueues: 256,
		IndexSlots: 5_000_000, IndexItems: 20_000_000,
		FileReserved: 72 * time.Hour, DeleteWhen: "04", DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85, DiskWarningPercent: 90,
		CleanInterval: 10 * time.Second, DeleteFileInterval: 100 * time.Millisecond, Destroy: DestroyBackground, DestroyForceAfter: 2 * time.Minute,
		OnCorruption: CorruptionReject, RecoverFrom: RecoverDurable, recoveryWorkers: runtime.GOMAXPROCS(0),
		MemoryBytes: got.MemoryBytes, ColdAfterBytes: (got.MemoryBytes - fixedMemoryBytes) / 100 * 80, // depends on the machine's memory
		Logger: defaultLogger(), mapper: mmap.OS, disk: segment.OSDisk{},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestResolve_SyncFlushChangesFileDefaults(t *testing.T) {
	o, err := Options{Flush: FlushSync}.Resolve()
	if err != nil || o.SyncPath != SyncPwrite || o.Allocate != AllocateFallocate || o.Populate != PopulateNone || o.Advise != AdviseNormal {
		t.Errorf("sync: %s, %s, %s, %s, %v", o.SyncPath, o.Allocate, o.Populate, o.Advise, err)
	}
	o, err = Options{Flush: FlushSync, SyncPath: SyncMsync}.Resolve()
	if err != nil || o.Allocate != AllocateFallocate || o.Populate != PopulateWindow {
		t.Errorf("sync through the mapping: %s, %s, %v", o.Allocate, o.Populate, err)
	}
}

func TestResolve_GivesSmallFilesANarrowWindow(t *testing.T) {
	for fileBytes, want := range map[int64]int64{4096: 16 << 20, 256 << 20: 16 << 20, 400 << 20: 24 << 20} {
		if o, err := (Options{CommitLogFileBytes: fileBytes}).Resolve(); err != nil || o.PopulateWindowBytes != want {
			t.Errorf("files of %d bytes: a window of %d, want %d; error %v", fileBytes, o.PopulateWindowBytes, want, err)
		}
	}
}

func TestResolve_IsIdempotent(t *testing.T) {
	for name, o := range variants() {
		once, err := o.Resolve()
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		twice, err := once.Resolve()
		if err != nil || !reflect.DeepEqual(once, twice) {
			t.Errorf("%s: resolved again: %+v, %v", name, twice, err)
		}
	}
}

func TestResolve_ReportsEveryInvalidOption(t *testing.T) {
	var o Options
	fields := settings(&o)
	for _, field := range fields {
		if field.CanInt() {
			field.SetInt(-1)
		} else {
			field.SetString("?")
		}
	}
	o.CommitLogFileBytes = 100 // maxLogBytes is checked against it
	_, err := o.Resolve()
	if !errors.Is(err, ErrOption) {
		t.Fatalf("got %v, want ErrOption", err)
	}
	want := []string{"commitLogFileBytes: got 100", "destroy: got ?, expected background, blocking"}
	for name := range fields {
		want = append(want, " "+name+": got ")
	}
	for _, text := range want {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%q is missing in:\n%v", text, err)
		}
	}
	// A bare 500 is 500 ns, although its author probably meant milliseconds.
	for _, o := range []Options{{Flush: "never"}, {FlushInterval: 500}, {TransientBuffers: 1}, {DiskMaxUsedPercent: 101}} {
		if _, err := Open(t.TempDir(), o); !errors.Is(err, ErrOption) {
			t.Errorf("open: got %v, want ErrOption", err)
		}
	}
}

func TestResolve_MaxLogBytesMustHoldTwoFiles(t *testing.T) {
	for most, ok := range map[int64]bool{0: true, 2<<20 - 1: false, 2 << 20: true} {
		_, err := Options{CommitLogFileBytes: 1 << 20, MaxLogBytes: most}.Resolve()
		if complained := errors.Is(err, ErrOption) && strings.Contains(err.Error(), " maxLogBytes"); complained == ok || ok && err != nil {
			t.Errorf("maxLogBytes %d with files of 1 MiB: %v", most, err)
		}
	}
}

// settings returns the exported number, duration and string fields of o, by their names in errors.
func settings(o *Options) map[string]reflect.Value {
	found := make(map[string]reflect.Value)
	v := reflect.ValueOf(o).Elem()
	for i := range v.NumField() {
		if name, f := v.Type().Field(i).Name, v.Field(i); f.CanSet() && (f.CanInt() || f.Kind() == reflect.String) {
			found[strings.ToLower(name[:1])+name[1:]] = f
		}
	}
	return found
}

// sparseDisk reserves no blocks, so that the largest files cost nothing.
type sparseDisk struct{ segment.OSDisk }

func (sparseDisk) Fallocate(*os.File, int64) error { return nil }

// At the smallest and the largest accepted value of each numeric option, a store keeps its messages
// through a retention pass and a restart. A huge FileReserved once overflowed and lost data.
func TestOptions_ExtremeValuesLoseNoMessages(t *testing.T) {
	base := small(Options{
		disk: sparseDisk{}, diskUsage: (&fakeDisk{}).usage,
		CommitLogFileBytes: 4 << 10, SyncPath: SyncPwrite, TransientBufferBytes: 8 << 20,
		// Expired files are deleted at any hour.
		DeleteWhen: "0;1;2;3;4;5;6;7;8;9;10;11;12;13;14;15;16;17;18;19;20;21;22;23",
	})
	resolved, err := base.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	with := func(name string, value int64) Options {
		o := base
		settings(&o)[name].SetInt(value)
		return o
	}
	accepts := func(name string, value int64) bool {
		_, err := with(name, value).Resolve()
		return err == nil
	}
	for name, field := range settings(&resolved) {
		if !field.CanInt() {
			continue
		}
		usual := cmp.Or(field.Int(), 1<<20) // some options default to 0
		least := 1 + int64(sort.Search(int(usual-1), func(n int) bool { return accepts(name, 1+int64(n)) }))
		most := usual + int64(sort.Search(int(math.MaxInt64-usual), func(n int) bool { return !accepts(name, usual+int64(n)+1) }))
		if accepts(name, -1) || accepts(name, math.MinInt64) {
			t.Errorf("%s may be negative", name)
		}
		for _, value := range []int64{least, most} {
			if value == most || name != "fileReserved" && name != "maxLogBytes" { // their minimums delete messages by design
				t.Run(fmt.Sprintf("%s=%d", name, value), func(t *testing.T) { keepsAll(t, with(name, value)) })
			}
		}
	}
}

// keepsAll checks that a store with options o keeps every message. The options must not expire
// messages that are less than an hour old.
func keepsAll(t *testing.T, o Options) {
	t.Helper()
	dir := scratch(t)
	for opened, messages := range []int{10, 0, 0} {
		s := openUnaudited(t, dir, o, "its files are too large to be copied")
		for i := range messages {
			put(t, s, newMessage("t", int32(i%2), strings.Repeat("x", int(min(1000, cmp.Or(o.MaxBodyBytes, 1000))))))
		}
		dispatched(t, s)
		pass(t, s, time.Now().Add(time.Minute))
		if got := len(scan(t, s)); got != 10 || s.log.Min() != 0 {
			t.Errorf("opened %d times: %d messages, want 10; the log begins at %d", opened+1, got, s.log.Min())
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
