package scenario

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// A backup holds copies of a store's files, by relative path, and updates them as rsync does.
type backup map[string]backedUp

type backedUp struct {
	modifiedSeconds int64
	content         []byte
}

// update copies the files whose size or modification time in seconds has changed. It returns their
// names, and those of the files that it passed over although their contents have changed.
func (b backup) update(t *testing.T, dir string) (copied, missed []string) {
	t.Helper()
	succeed(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, statErr := e.Info()
		content, err := os.ReadFile(filepath.Join(dir, name))
		if os.IsNotExist(statErr) || os.IsNotExist(err) { // a temporary file of the running store
			return nil
		}
		succeed(t, statErr, err)
		if old, ok := b[name]; !ok || old.modifiedSeconds != info.ModTime().Unix() || len(old.content) != len(content) {
			b[name], copied = backedUp{info.ModTime().Unix(), content}, append(copied, name)
		} else if !bytes.Equal(old.content, content) {
			missed = append(missed, name)
		}
		return nil
	}))
	return copied, missed
}

// wantComplete updates the backup from a closed store, and checks that no change is missed.
func (b backup) wantComplete(t *testing.T, dir string) (copied []string) {
	t.Helper()
	copied, missed := b.update(t, dir)
	if len(missed) > 0 {
		t.Errorf("these files have changed, but have the same size and modification time: %v", missed)
	}
	return copied
}

func putKeyed(t *testing.T, s *Store, n int) {
	t.Helper()
	for i := range n {
		m := newMessage("t", int32(i%3), text(body(i), 200))
		m.Properties, _ = m.Properties.Set(message.PropertyKeys, body(i))
		put(t, s, m)
	}
	dispatched(t, s)
}

func TestClose_LetsABackupSeeEveryChange(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, o := range map[string]Options{
		"mapped queues with extensions": {ConsumeQueueExt: true},
		"buffered queues":               {MaxMappedQueues: 1},
		"synchronous flush":             {Flush: FlushSync},
	} {
		t.Run(name, func(t *testing.T) {
			dir := scratch(t)
			b := backup{}
			for session := range 4 { // usually all within one second
				s := openStore(t, dir, small(o))
				putKeyed(t, s, 10)
				if session%2 == 0 {
					saveCheckpoint(t, s)
					b.update(t, dir)
					putKeyed(t, s, 450) // fills a file of each kind
				}
				succeed(t, s.Close())
				b.wantComplete(t, dir)
			}
		})
	}
}

// Recovery has no reason to write a file that was synced before the crash, but a backup may have
// copied that file before its last change.
func TestClose_LetsABackupSeeTheChangesBeforeACrash(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{ConsumeQueueExt: true})
	dir := scratch(t)
	b := backup{}
	s := openStore(t, dir, o)
	putKeyed(t, s, 10)
	b.update(t, dir)
	putKeyed(t, s, 450)
	saveCheckpoint(t, s)
	crashed := kill(t, s)
	for name := range b {
		info, err := os.Stat(filepath.Join(dir, name))
		succeed(t, err)
		succeed(t, os.Chtimes(filepath.Join(crashed, name), info.ModTime(), info.ModTime()))
	}
	succeed(t, openStore(t, crashed, o).Close())
	b.wantComplete(t, crashed)
}

// The second pass of a backup needs a closed store, so it should have little to copy.
func TestClose_LetsABackupPassOverCompleteFiles(t *testing.T) {
	t.Parallel()
	dir := scratch(t)
	b := backup{}
	s := openStore(t, dir, small(Options{}))
	putKeyed(t, s, 450)
	succeed(t, s.Flush(), partsOf(s).QueueFlusher.SyncAll())
	b.update(t, dir)
	succeed(t, s.Close())
	for _, name := range b.wantComplete(t, dir) {
		if strings.HasSuffix(name, "00000000000000000000") {
			t.Errorf("%s was copied again", name)
		}
	}
}
