package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
)

func TestPut_FailsAfterItsLogFileWasRemoved(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(path, other string) error{
		"removed": func(path, _ string) error { return os.Remove(path) },
		"moved":   os.Rename, // keeps a link, like a removal after a backup with hard links
		"replaced": func(path, other string) error {
			return errors.Join(os.WriteFile(other, make([]byte, fileBytes), 0o644), os.Rename(other, path))
		},
	} {
		for _, flush := range []FlushMode{FlushAsync, FlushSync} {
			for file, base := range map[string]int64{"current": 0, "next": fileBytes} {
				t.Run(fmt.Sprintf("%s file %s, %s", file, name, flush), func(t *testing.T) {
					o := small(Options{Flush: flush, CommitLogFileBytes: fileBytes})
					s := openUnaudited(t, scratch(t), o, "it loses a log file")
					m := newMessage("t", 0, text("x", fileBytes*3/4))
					put(t, s, m)
					path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(base))
					eventually(t, "the file exists", func() bool {
						_, err := os.Stat(path)
						return err == nil
					})
					noErrors(t, lose(path, filepath.Join(scratch(t), "other")))

					if file == "current" {
						m = newMessage("t", 0, "fits")
					}
					_, err := s.Put(m)
					if flush == FlushAsync {
						err = s.Flush()
					}
					_, laterErr := s.Put(m)
					for call, err := range map[string]error{"flush": err, "later put": laterErr, "Close": s.Close()} {
						if !errors.Is(err, ErrSyncFailed) {
							t.Errorf("%s: got %v, want ErrSyncFailed", call, err)
						}
					}
				})
			}
		}
	}
}

func TestClose_ReportsALogFileRemovedAfterTheLastFlush(t *testing.T) {
	s := openUnaudited(t, scratch(t), small(Options{Flush: FlushSync}), "it loses a log file")
	put(t, s, newMessage("t", 0, "lost"))
	remove(t, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0)))
	if err := s.Close(); !errors.Is(err, ErrSyncFailed) {
		t.Errorf("got %v, want ErrSyncFailed", err)
	}
}
