package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
)

// brokerStore returns a copy of a store directory that a RocketMQ broker wrote.
func brokerStore(t *testing.T, pack string) string {
	t.Helper()
	root := dirtest.Unpack(t, filepath.Join("..", "..", "engine", "testdata", "rocketmq-broker", pack+".tar.gz"))
	return filepath.Join(root, pack, "store")
}

// warningsOf runs a store subcommand that must succeed, and returns its standard error.
func warningsOf(t *testing.T, args ...string) string {
	t.Helper()
	stdout, stderr, code := call(t, time.Hour, append([]string{"store"}, args...)...)
	if code != exitOK {
		t.Fatalf("store %v: exit code %d\n%s%s", args, code, stdout, stderr)
	}
	return stderr
}

func TestStoreVerify_FindsNoFaultInPendingTimers(t *testing.T) {
	var r audit.Report
	must(t, json.Unmarshal([]byte(runStore(t, exitOK, "verify", brokerStore(t, "timer-pending"), "--format=json")), &r))
	if !r.Clean() || !strings.Contains(strings.Join(r.Notes, "\n"), "timerWheelEnable") {
		t.Errorf("got the faults %v and the notes %q, want only a note about the timers", r.Faults, r.Notes)
	}
}

func TestStoreVerify_DoesNotRateAnUnsupportedFeatureAsFatal(t *testing.T) {
	for _, pack := range []string{"batch-queue", "rocksdb-queues", "rocksdb-index", "compaction", "dledger"} {
		var r audit.Report
		must(t, json.Unmarshal([]byte(runStore(t, exitFailed, "verify", brokerStore(t, pack), "--format=json")), &r))
		if r.Severity == audit.Fatal {
			t.Errorf("%s: a healthy store has fatal faults: %+v", pack, r.Faults)
		}
	}
}

func TestStoreCommands_WarnOnlyAboutUndeliveredTimers(t *testing.T) {
	dir := brokerStore(t, "timer-delivered")
	for _, command := range []string{"verify", "repair"} {
		if got := warningsOf(t, command, dir); got != "" {
			t.Errorf("%s: %s", command, got)
		}
	}
	dir = brokerStore(t, "timer-pending")
	must(t, os.Remove(filepath.Join(dir, "timerwheel"))) // without which the store is not rejected
	if got := warningsOf(t, "repair", dir); !strings.Contains(got, "messages=3") {
		t.Errorf("no warning about 3 pending timers: %s", got)
	}
}

func TestStoreRepair_IndexesTagsOnRequest(t *testing.T) {
	dir := brokerStore(t, "tags-and-group")
	tagItems := func() int64 {
		r, err := audit.Verify(t.Context(), dir, audit.Options{})
		must(t, err)
		return r.Index.Tags
	}
	if out := runStore(t, exitOK, "repair", dir, "--index-tags"); tagItems() != 70 {
		t.Errorf("%d items for tags, want 70: %s", tagItems(), out)
	}
	out := runStore(t, exitOK, "repair", dir)
	if tagItems() != 0 || !strings.Contains(out, "--index-tags") {
		t.Errorf("%d items for tags, want none and a hint: %s", tagItems(), out)
	}
}

// Operators take a bare "lag" for the lag of consumers.
func TestStoreStat_NamesTheDispatchLag(t *testing.T) {
	dir := brokerStore(t, "tags-and-group")
	for _, format := range []string{"text", "json"} {
		if out := runStore(t, exitOK, "stat", dir, "--format", format); !strings.Contains(out, "dispatch") {
			t.Errorf("%s: %s", format, out)
		}
	}
}
