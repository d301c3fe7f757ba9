package scenario

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
)

// The spare files are on another volume than the log, so they cannot become the marker.
func TestOpen_CreatesTheInUseMarkerOnceThereIsRoom(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	volume, dir := mountMemory(t, "8m,nr_inodes=32"), t.TempDir()
	noErrors(t, os.Mkdir(filepath.Join(volume, "log"), 0o755))
	noErrors(t, os.Symlink(filepath.Join(volume, "log"), storedir.Layout(dir).CommitLogDir()))
	o := small(Options{CleanInterval: 10 * time.Millisecond})
	s := openUnaudited(t, dir, o, "it is opened again")
	put(t, s, newMessage("t", 0, "body"))
	noErrors(t, s.Close())
	var fillers []string
	for {
		path := filepath.Join(volume, fmt.Sprint(len(fillers)))
		if os.WriteFile(path, nil, 0o644) != nil {
			break
		}
		fillers = append(fillers, path)
	}
	openStore(t, dir, o)
	if !rocketMQLoads(t, dir) {
		t.Fatal("the volume had room for the marker")
	}
	for _, path := range fillers {
		remove(t, path)
	}
	eventually(t, "the marker exists", func() bool { return !rocketMQLoads(t, dir) })
}
