package engine

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"sort"
	"strings"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
)

func TestZeroOptionsResolveToTheDocumentedDefaults(t *testing.T) {
	o, err := Options{}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(o)
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	if err := json.Unmarshal(b, &got); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]any{
		"commitLogFileBytes": 1 << 30, "maxBodyBytes": 4 << 20, "appendCRC": "off", "appendLock": "mutex", "clock": "coarse",
		"pageCacheBusyMs": 1000, "allocate": "fallocate", "preallocate": "on", "populate": "window", "populateWindowBytes": 64 << 20,
		"warmUp": "none", "memoryLock": "none", "advise": "hugepage", "flush": "async", "syncPath": "msync",
		"flushIntervalMs": 500, "flushLeastPages": 4, "flushThoroughIntervalMs": 10_000, "syncFlushTimeoutMs": 5000,
		"transientBuffers": 4, "transientBufferBytes": 8 << 20, "commitIntervalMs": 200,
	} {
		if n, ok := want.(int); ok {
			want = float64(n)
		}
		if got[name] != want {
			t.Errorf("%s: got %v, want %v", name, got[name], want)
		}
	}
}

// How records become durable decides the defaults of what a file is made of.
func TestSyncFlushHasDefaultsOfItsOwn(t *testing.T) {
	o, err := Options{LogSettings: LogSettings{Flush: FlushSync}}.Resolve()
	if err != nil || o.SyncPath != segment.SyncPwrite || o.Allocate != segment.ZeroFill || o.Populate != segment.PopulateNone || o.Advise != segment.AdviseNormal {
		t.Errorf("sync: %s, %s, %s, %s, %v", o.SyncPath, o.Allocate, o.Populate, o.Advise, err)
	}
	o, err = Options{LogSettings: LogSettings{Flush: FlushSync, SyncPath: segment.SyncMsync}}.Resolve()
	if err != nil || o.Allocate != segment.Fallocate || o.Populate != segment.PopulateWindow {
		t.Errorf("sync through the mapping: %s, %s, %v", o.Allocate, o.Populate, err)
	}
}

func TestResolvedOptionsResolveToThemselves(t *testing.T) {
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

func TestEveryBadOptionIsNamed(t *testing.T) {
	_, err := Options{
		LogSettings: LogSettings{
			CommitLogFileBytes:      100,
			AppendCRC:               "yes",
			AppendLock:              "none",
			Clock:                   "slow",
			PageCacheBusyMs:         -1,
			Preallocate:             "maybe",
			Flush:                   "never",
			SyncPath:                "hope",
			FlushIntervalMs:         -1,
			FlushLeastPages:         -1,
			FlushThoroughIntervalMs: -1,
			SyncFlushTimeoutMs:      -1,
			TransientBuffers:        1,
			TransientBufferBytes:    -1,
			CommitIntervalMs:        -1,
		},
		MaxBodyBytes: -1,
		FileSettings: FileSettings{Allocate: "magic", Populate: "all", PopulateWindowBytes: 1, WarmUp: "hot", MemoryLock: "some", Advise: "good"},
	}.Resolve()
	if !errors.Is(err, ErrOption) {
		t.Fatalf("got %v, want ErrOption", err)
	}
	for _, name := range []string{
		"commitLogFileBytes: got 100", "maxBodyBytes", "appendCRC: got yes, expected off, on", "appendLock", "clock", "pageCacheBusyMs", "allocate",
		"preallocate", "populate:", "populateWindowBytes", "warmUp", "memoryLock", "advise", "flush:", "syncPath", "flushIntervalMs",
		"flushLeastPages", "flushThoroughIntervalMs", "syncFlushTimeoutMs", "transientBuffers", "transientBufferBytes", "commitIntervalMs",
	} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("%q is missing in:\n%v", name, err)
		}
	}
	if _, err := Open(t.TempDir(), Options{LogSettings: LogSettings{Flush: "never"}}); !errors.Is(err, ErrOption) {
		t.Errorf("open: got %v, want ErrOption", err)
	}
}

func TestRetentionOptions(t *testing.T) {
	o, err := Options{}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	got := []any{
		o.FileReservedMs, o.DeleteWhen, o.MaxLogBytes, o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent, o.CleanFileForcibly, o.KeepDelayed,
		o.CleanIntervalMs, o.DeleteFileIntervalMs, o.DestroyForceMs, o.Compatible,
	}
	want := []any{
		int64(72 * 3600 * 1000), "04", int64(0), 75, 85, 90, On, On,
		int64(10_000), int64(100), int64(120_000), Loose,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	for _, way := range []segment.Destruction{segment.DestroyInline, segment.DestroyBackground, segment.DestroyRecycle} {
		o, err := Options{RetentionSettings: RetentionSettings{Destroy: way}}.Resolve()
		if crc := o.AppendCRC == On; err != nil || crc != (way == segment.DestroyRecycle) {
			t.Errorf("%s: appendCRC %s, %v", way, o.AppendCRC, err)
		}
	}
	for most, ok := range map[int64]bool{0: true, 1<<20 - 1: false, 1 << 20: true} {
		_, err := Options{LogSettings: LogSettings{CommitLogFileBytes: 1 << 20}, RetentionSettings: RetentionSettings{MaxLogBytes: most}}.Resolve()
		if complained := errors.Is(err, ErrOption) && strings.Contains(err.Error(), " maxLogBytes"); complained == ok || ok && err != nil {
			t.Errorf("maxLogBytes %d with files of 1 MiB: %v", most, err)
		}
	}
	_, err = Options{
		RetentionSettings: RetentionSettings{
			FileReservedMs:           -1,
			DeleteWhen:               "noon",
			MaxLogBytes:              -1,
			DiskMaxUsedPercent:       101,
			DiskCleanForciblyPercent: -1,
			DiskWarningPercent:       1000,
			CleanFileForcibly:        "yes",
			KeepDelayed:              "no",
			CleanIntervalMs:          -1,
			DeleteFileIntervalMs:     -1,
			DestroyForceMs:           -1,
			Destroy:                  "stepwise",
			Compatible:               "somewhat",
		},
	}.Resolve()
	for _, name := range []string{
		"fileReservedMs", "deleteWhen", "maxLogBytes", "diskMaxUsedPercent", "diskCleanForciblyPercent", "diskWarningPercent", "cleanFileForcibly", "keepDelayed",
		"cleanIntervalMs", "deleteFileIntervalMs", "destroyForceMs", "destroy: got stepwise, expected background, inline, blocking, recycle", "compatible",
	} {
		if err == nil || !strings.Contains(err.Error(), " "+name) {
			t.Errorf("%s is missing in: %v", name, err)
		}
	}
}

// numbers returns the fields of options that are numbers, by their names in JSON.
func numbers(o *Options) map[string]reflect.Value {
	found := make(map[string]reflect.Value)
	var walk func(v reflect.Value)
	walk = func(v reflect.Value) {
		for i := range v.NumField() {
			switch f := v.Type().Field(i); {
			case f.Anonymous:
				walk(v.Field(i))
			case v.Field(i).CanInt():
				found[f.Tag.Get("json")] = v.Field(i)
			}
		}
	}
	walk(reflect.ValueOf(o).Elem())
	return found
}

// sparseDisk reserves no blocks, so that the largest files cost nothing.
type sparseDisk struct{ segment.OSDisk }

func (sparseDisk) Fallocate(*os.File, int64) error { return nil }

// With fileReservedMs near the largest number that was accepted, the age at which files go
// overflowed, and all but the last went. Whatever Resolve accepts for an option that is a
// number, the least and the most, a store keeps what was put, through a cleaning pass and
// another Open.
func TestTheExtremesOfEachNumberLoseNothing(t *testing.T) {
	base := small(Options{
		Dispatch: On, Disk: sparseDisk{}, DiskUsage: (&fakeDisk{}).usage,
		LogSettings: LogSettings{CommitLogFileBytes: 4 << 10, SyncPath: segment.SyncPwrite, TransientBufferBytes: 8 << 20},
		// Expired files go at any time.
		RetentionSettings: RetentionSettings{DeleteWhen: "0;1;2;3;4;5;6;7;8;9;10;11;12;13;14;15;16;17;18;19;20;21;22;23"},
	})
	resolved, err := base.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	with := func(name string, value int64) Options {
		o := base
		numbers(&o)[name].SetInt(value)
		return o
	}
	accepts := func(name string, value int64) bool {
		_, err := with(name, value).Resolve()
		return err == nil
	}
	for name, field := range numbers(&resolved) {
		usual := cmp.Or(field.Int(), 1<<20) // maxLogBytes has no default
		least := 1 + int64(sort.Search(int(usual-1), func(n int) bool { return accepts(name, 1+int64(n)) }))
		most := usual + int64(sort.Search(int(math.MaxInt64-usual), func(n int) bool { return !accepts(name, usual+int64(n)+1) }))
		if accepts(name, -1) || accepts(name, math.MinInt64) {
			t.Errorf("%s may be negative", name)
		}
		if strings.HasSuffix(name, "Ms") && ms(most).Milliseconds() != most {
			t.Errorf("%s may be %d, which overflows a time.Duration", name, most)
		}
		for _, value := range []int64{least, most} {
			if value == most || name != "fileReservedMs" && name != "maxLogBytes" { // whose least are to delete
				t.Run(fmt.Sprintf("%s=%d", name, value), func(t *testing.T) { keepsAll(t, with(name, value)) })
			}
		}
	}
}

// keepsAll demands that a store with these options, none of which makes it delete what is
// younger than an hour, has what was put.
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
