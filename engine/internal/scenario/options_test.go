package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"sort"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
)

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
	for _, o := range []Options{
		{Flush: "never"}, {FlushInterval: 500}, {TransientBuffers: 1}, {DiskMaxUsedPercent: 101},
	} {
		if _, err := Open(t.TempDir(), o); !errors.Is(err, ErrOption) {
			t.Errorf("open: got %v, want ErrOption", err)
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
	skipIfShort(t)
	base := small(withDiskUsage(withDisk(Options{
		CommitLogFileBytes: 4 << 10, SyncPath: SyncPwrite,
		// Expired files are deleted at any hour.
		DeleteWhen: "0;1;2;3;4;5;6;7;8;9;10;11;12;13;14;15;16;17;18;19;20;21;22;23",
	}, sparseDisk{}), (&fakeDisk{}).usage))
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
		if !accepts(name, usual) {          // a percentage
			usual = 50
		}
		least := 1 + int64(sort.Search(int(usual-1), func(n int) bool { return accepts(name, 1+int64(n)) }))
		most := usual + int64(sort.Search(int(math.MaxInt64-usual), func(n int) bool {
			return !accepts(name, usual+int64(n)+1)
		}))
		if accepts(name, -1) || accepts(name, math.MinInt64) {
			t.Errorf("%s may be negative", name)
		}
		for _, value := range []int64{least, most} {
			minimumDeletes := name == "fileReserved" || name == "maxLogBytes" // by design
			if value == most || !minimumDeletes {
				t.Run(fmt.Sprintf("%s=%d", name, value), func(t *testing.T) {
					t.Parallel()
					keepsAll(t, with(name, value))
				})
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
		if got := len(scan(t, s)); got != 10 || logOf(s).MinOffset() != 0 {
			t.Errorf("opened %d times: %d messages, want 10; the log begins at %d", opened+1, got, logOf(s).MinOffset())
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
