package main

import (
	"bytes"
	"io"
	"path/filepath"
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

func TestWorkload_LeavesTheStoreUnchanged(t *testing.T) {
	unpacked := dirtest.Unpack(t, "../../engine/testdata/rocketmq-4.x/v4.9.4-killed.tar.gz")
	store := filepath.Join(unpacked, "killed", "store")
	var stdout bytes.Buffer
	dirtest.Unchanged(t, store, func() {
		must(t, run(t.Context(), []string{"workload", store}, nil, &stdout, io.Discard))
	})
	if stdout.Len() == 0 {
		t.Error("no workload was printed")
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
