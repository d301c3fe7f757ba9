package fsutil

import (
	"os"
	"sync/atomic"
)

var syncObserver atomic.Pointer[func(path string)]

// ObserveSyncs lets a crash test learn what is durable. From now on, each successful SyncFile in this
// process calls observe before it returns. That includes the syncs of SyncDir, ReplaceFile and AppendFile.
func ObserveSyncs(observe func(path string)) { syncObserver.Store(&observe) }

// SyncFile makes a file or a directory durable, like f.Sync.
func SyncFile(f *os.File) error {
	err := f.Sync()
	if observe := syncObserver.Load(); observe != nil && err == nil {
		(*observe)(f.Name())
	}
	return err
}
