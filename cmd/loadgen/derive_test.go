package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

func TestWorkload_WritesOnlyOutsideTheStore(t *testing.T) {
	unpacked := dirtest.Unpack(t, "../../engine/testdata/rocketmq-4.x/v4.9.4-killed.tar.gz")
	store := filepath.Join(unpacked, "killed", "store")
	file := filepath.Join(t.TempDir(), "mine.yaml")
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Join(store, "commitlog"), link); err != nil {
		t.Fatal(err)
	}
	var stdout bytes.Buffer
	code := func(args ...string) int {
		stdout.Reset()
		return exitCode(run(t.Context(), append([]string{"workload"}, args...), nil, &stdout, io.Discard))
	}
	dirtest.Unchanged(t, store, func() {
		inStore := filepath.Join(store, "config", "mine.yaml")
		if code(store, "-o", inStore) != exitUsage || code(t.TempDir()) != exitUsage {
			t.Error("want a usage error for a file in the store, and for a directory that is no store")
		}
		if code(store, "-o", filepath.Join(link, "mine.yaml")) != exitUsage {
			t.Error("want a usage error for a symbolic link into the store")
		}
		if code(store, "-o", file) != exitOK || code(store, "-o", file) != exitUsage || code(store) != exitOK {
			t.Fatal("want success, except when the file exists")
		}
	})
	if text, err := os.ReadFile(file); err != nil || len(text) == 0 || !bytes.Equal(text, stdout.Bytes()) {
		t.Errorf("the file holds %q, %v; want the same as standard output, %q", text, err, &stdout)
	}
}

func TestWorkload_ReadsACommitLogOutsideTheStore(t *testing.T) {
	unpacked := dirtest.Unpack(t, "../../engine/testdata/rocketmq-broker/log-elsewhere.tar.gz")
	dir := filepath.Join(unpacked, "log-elsewhere")
	args := []string{"workload", filepath.Join(dir, "store")}
	if err := run(t.Context(), args, nil, io.Discard, io.Discard); exitCode(err) != exitUsage {
		t.Errorf("without --commit-log: got %v, want a usage error", err)
	}
	withLog := append(args, "--commit-log", filepath.Join(dir, "elsewhere"))
	if err := run(t.Context(), withLog, nil, io.Discard, io.Discard); err != nil {
		t.Error(err)
	}
}
