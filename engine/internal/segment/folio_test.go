package segment

import (
	"bytes"
	"runtime"
	"sync"
	"testing"
)

// The zeros are always written at the appender's position, so the two keep meeting.
func TestCreateFolios_NeverOverwritesAnAppend(t *testing.T) {
	o, _ := newOptions()
	o.FileBytes = 2 * StrideBytes
	f := newFileAt(t, o, 0)
	var zeroing sync.WaitGroup
	zeroing.Go(func() {
		for !f.Full() {
			pos := alignDown(f.WritePosition(), folioBytes)
			if err := f.createFolios(pos, min(2*folioBytes, f.size-pos)); err != nil {
				t.Error(err)
			}
			runtime.Gosched()
		}
	})
	for !f.Full() {
		n := min(3*folioBytes+1000, f.size-f.WritePosition())
		reserved, err := f.Reserve(n)
		if err != nil {
			t.Fatal(err)
		}
		copy(reserved, bytes.Repeat([]byte{1}, int(n)))
		runtime.Gosched() // the bytes are written, but not yet published
		f.Publish(n)
	}
	zeroing.Wait()
	if at := bytes.IndexByte(f.data, 0); at >= 0 {
		t.Errorf("byte %d was overwritten", at)
	}
}
