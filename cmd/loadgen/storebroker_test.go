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
	for _, command := range []string{"verify", "repair", "delete-expired"} {
		if got := warningsOf(t, command, dir); got != "" {
			t.Errorf("%s: %s", command, got)
		}
	}
	dir = brokerStore(t, "timer-pending")
	must(t, os.Remove(filepath.Join(dir, "timerwheel"))) // without which the store is not rejected
	if got := warningsOf(t, "delete-expired", dir); !strings.Contains(got, "messages=3") {
		t.Errorf("no warning about 3 pending timers: %s", got)
	}
}

func TestStoreRepair_KeepsTheIndexItemsForTags(t *testing.T) {
	dir := brokerStore(t, "tags-and-group")
	tagItems := func() int64 {
		r, err := audit.Verify(t.Context(), dir, audit.Options{})
		must(t, err)
		return r.Index.Tags
	}
	if out := runStore(t, exitOK, "repair", dir); tagItems() != 70 {
		t.Errorf("%d items for tags, want 70: %s", tagItems(), out)
	}
	// Without the old index, the command cannot know, so it says what it did.
	must(t, os.RemoveAll(filepath.Join(dir, "index")))
	out := runStore(t, exitOK, "repair", dir, "--index-slots=100", "--index-items=400")
	if tagItems() != 0 || !strings.Contains(out, "--index-tags") {
		t.Errorf("%d items for tags, want none and a hint: %s", tagItems(), out)
	}
	if out := runStore(t, exitOK, "repair", dir); tagItems() != 0 {
		t.Errorf("%d items for tags were added: %s", tagItems(), out)
	}
}

// The group G has read 10 of 70 messages, and the first log file holds 36.
func TestStoreDelete_ReportsUnreadMessages(t *testing.T) {
	dir := brokerStore(t, "tags-and-group")
	must(t, os.Remove(filepath.Join(dir, "timerwheel"))) // large, and of no interest here
	dirtest.Unchanged(t, dir, func() { warningsOf(t, "delete-expired", dir, "--older-than=1ms", "--dry-run") })
	for _, c := range []struct{ command, want string }{
		{"delete-topic T --dry-run", "T@G:60"},
		{"delete-expired --older-than=1ms --dry-run", "T@G:26"},
		{"delete-expired --older-than=1ms", "T@G:26"},
		{"delete-expired --older-than=1ms", ""},
		{"delete-topic T", "T@G:34"},
	} {
		words := strings.Fields(c.command)
		got := warningsOf(t, append([]string{words[0], dir}, words[1:]...)...)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.command, got, c.want)
		}
	}
}

func TestStoreDeleteExpired_ReportsUnreadableConsumerOffsets(t *testing.T) {
	dir := brokerStore(t, "tags-and-group")
	offsets := filepath.Join(dir, "config", "consumerOffset.json")
	must(t, os.WriteFile(offsets, []byte("{"), 0o644), os.RemoveAll(offsets+".bak"))
	if got := warningsOf(t, "delete-expired", dir, "--older-than=1ms"); !strings.Contains(got, offsets) {
		t.Errorf("no warning that names %s: %s", offsets, got)
	}
}

func TestStoreDeleteTopic_ReportsThatTheBrokerStillListsTheTopic(t *testing.T) {
	dir := brokerStore(t, "default")
	for _, flag := range []string{"--dry-run", "--format=json"} {
		if got := warningsOf(t, "delete-topic", dir, "T", flag); !strings.Contains(got, "topics.json") {
			t.Errorf("%s: no warning about topics.json: %s", flag, got)
		}
	}
	got := warningsOf(t, "delete-topic", sampleStore(t), "audits", testLevels)
	if strings.Contains(got, "topics.json") {
		t.Errorf("a warning without a broker: %s", got)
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
