package scenario

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// A store that root opened in a broker's directory left files that the broker could not open.
func TestOpen_CreatesFilesWithOwnerAndModeOfTheirDirectory(t *testing.T) {
	uid, gid := 3000, 3001
	if os.Getuid() != 0 {
		t.Log("only root can give files to another user: checking the modes only")
		uid, gid = os.Getuid(), os.Getgid()
	}
	dir := scratch(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.Chown(dir, uid, gid))
	check(os.Chmod(dir, 0o770))
	o := Options{}
	o.ConsumeQueueExt = true
	s := openUnaudited(t, dir, small(o), "a deleted topic has records without a queue")
	for _, topic := range []string{"kept", "deleted"} {
		m := newMessage(topic, 0, "body")
		m.Properties, _ = m.Properties.Set(message.PropertyKeys, "key")
		_, err := s.Put(m)
		check(err)
	}
	dispatched(t, s)
	check(s.DeleteTopic("deleted"))
	check(filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		check(err)
		want := fs.FileMode(0o660)
		if info.IsDir() {
			want = 0o770
		}
		if s := info.Sys().(*syscall.Stat_t); int(s.Uid) != uid || int(s.Gid) != gid || info.Mode().Perm() != want {
			t.Errorf("%s has %d:%d %v, want %d:%d %v", path, s.Uid, s.Gid, info.Mode().Perm(), uid, gid, want)
		}
		return nil
	}))
}
