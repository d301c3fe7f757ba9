package segment

import (
	"bytes"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

func TestLifetime_ReportsTheLastRelease(t *testing.T) {
	var l lifetime
	l.init()
	for range 3 {
		if !l.tryAcquire() {
			t.Fatal("no reference on an open file")
		}
	}
	if got := l.state.Load() >> 1; got != 4 {
		t.Errorf("references: got %d, want 3 and the owner's", got)
	}
	for i := range 2 {
		if first, last := l.shutdown(); first != (i == 0) || last {
			t.Errorf("shutdown %d of a held file: first %v, last %v", i, first, last)
		}
	}
	if l.tryAcquire() || l.available() {
		t.Error("a reference was given after shutdown")
	}
	for i := range 3 {
		if last := l.release(); last != (i == 2) {
			t.Errorf("release %d of 3: last %v", i+1, last)
		}
	}
	defer func() {
		if recover() == nil {
			t.Error("one release too many went unnoticed")
		}
	}()
	l.release()
}

func TestLifetime_ReportsOneLastReleaseUnderContention(t *testing.T) {
	for range 200 {
		var cleaned, held atomic.Int64
		var l lifetime
		l.init()
		cleanUpIf := func(last bool) {
			if !last {
				return
			}
			if held.Load() != 0 {
				t.Error("cleaned up while held")
			}
			cleaned.Add(1)
		}
		var users sync.WaitGroup
		for i := range 4 {
			users.Go(func() {
				for l.tryAcquire() {
					held.Add(1)
					runtime.Gosched()
					held.Add(-1)
					cleanUpIf(l.release())
					if i == 0 {
						_, last := l.shutdown()
						cleanUpIf(last)
					}
				}
			})
		}
		users.Wait()
		if cleaned.Load() != 1 {
			t.Fatalf("cleaned up %d times, want once", cleaned.Load())
		}
	}
}

// In apache/rocketmq#2094, forced cleanup unmapped a file that was still being read.
func TestDestroy_NeverUnmapsAHeldFile(t *testing.T) {
	o, heap := newOptions()
	f := newFileAt(t, o, 0)
	appendBytes(t, f, 1000, 7)
	var views []View
	for range 3 {
		v, err := f.View(0, 1000)
		if err != nil {
			t.Fatal(err)
		}
		views = append(views, v)
	}
	if gone, err := f.Destroy(); gone || err != nil {
		t.Fatalf("first destroy: gone %v, %v; three readers hold the file", gone, err)
	}
	if exists(f.Path()) {
		t.Error("the name is still there")
	}
	if _, err := f.View(0, 1); !errors.Is(err, ErrClosed) {
		t.Errorf("view of a destroyed file: got %v, want ErrClosed", err)
	}
	for i := range views {
		if gone, err := f.Destroy(); gone || err != nil {
			t.Fatalf("destroy under %d readers: gone %v, %v", len(views)-i, gone, err)
		}
		if !bytes.Equal(views[i].Bytes(), bytes.Repeat([]byte{7}, 1000)) {
			t.Errorf("view %d has changed", i)
		}
		views[i].Release()
		views[i].Release() // does nothing
	}
	if n := count(heap, mmaptest.OpUnmap); n != 1 {
		t.Errorf("unmapped %d times, want once", n)
	}
	if gone, err := f.Destroy(); !gone || err != nil {
		t.Errorf("destroy after the last release: gone %v, %v", gone, err)
	}
}

// In golang/go#33047, a slice of a mapping was read after the mapping had been removed.
func TestView_OutlivesItsFile(t *testing.T) {
	o, heap := newOptions()
	f := newFileAt(t, o, 0)
	appendBytes(t, f, 5000, 3)
	v, err := f.View(100, 4000)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Destroy(); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	runtime.GC()
	if i := slices.IndexFunc(v.Bytes(), func(b byte) bool { return b != 3 }); i >= 0 || len(v.Bytes()) != 4000 {
		t.Errorf("byte %d of the view changed", i)
	}
	if err := v.Touch(); err != nil {
		t.Error(err)
	}
	if n := count(heap, mmaptest.OpUnmap); n != 0 {
		t.Error("unmapped under a view")
	}
	v.Release()
	if n := count(heap, mmaptest.OpUnmap); n != 1 {
		t.Errorf("unmapped %d times after the last release, want once", n)
	}
}

func TestDestroy_CompletesImmediatelyWithoutReaders(t *testing.T) {
	o, _ := newOptions()
	f := newFileAt(t, o, 0)
	for range 2 {
		if gone, err := f.Destroy(); !gone || err != nil {
			t.Fatalf("gone %v, %v", gone, err)
		}
	}
	if exists(f.Path()) {
		t.Error("the name is still there")
	}
}

// If a file cannot be unlinked, Destroy reports that it is not done and the next call tries again.
func TestDestroy_RetriesAFailedUnlink(t *testing.T) {
	for _, op := range []mmaptest.Op{mmaptest.OpRemove, mmaptest.OpSyncDir} {
		o, heap := newOptions()
		f := newFileAt(t, o, 0)
		heap.Fail(errInjected, 1, op)
		if gone, err := f.Destroy(); gone || !errors.Is(err, errInjected) {
			t.Errorf("%s failed: gone %v, %v", op, gone, err)
		}
		if gone, err := f.Destroy(); !gone || err != nil {
			t.Errorf("after %s failed once: gone %v, %v", op, gone, err)
		}
		if exists(f.Path()) {
			t.Errorf("after %s failed once: the name is still there", op)
		}
	}
}
