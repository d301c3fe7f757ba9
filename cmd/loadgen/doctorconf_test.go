package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/target/brokerconf"
)

func TestDoctor_ExitCodeSaysWhetherThereIsAProblem(t *testing.T) {
	skipIfShort(t)
	for _, c := range []struct {
		text  string
		flags []string
		code  int
		shows string
	}{
		{"", nil, exitOK, "flushDiskType=ASYNC_FLUSH"},
		{"objectStoreSecretKey=hunter2\r\nflushDiskType=SYNC_FLUSH \r\n", nil, exitOK, "objectStoreSecretKey"},
		{"secretKey=hunter2", nil, exitFailed, "secretKey"},
		{"mapedFileSizeCommitLog=1073741824\nmapedFileSizeConsumeQueue=300000", nil, exitOK, "lines 1, 2"},
		{"myKey=1\nflushDiskType=sync\nbrokerRole=sync", nil, exitFailed, "2 data loss, 1 other"},
		{"2026-01-05 04:00:11 WARN main - broker busy", nil, exitUsage, ""},
		{"flushDiskType=SYNC_FLUSH \r\n", []string{"--rocketmq", "4.9"}, exitFailed, "flushDiskType=SYNC_FLUSH\n"},
		{"transientStorePoolEnable=true", []string{"--memory", "4GiB"}, exitFailed, string(brokerconf.NoStart)},
		{"", []string{"--rocketmq", "3"}, exitUsage, ""},
		{"\xff\xfea\x00", nil, exitUsage, ""},
	} {
		path := filepath.Join(t.TempDir(), "broker.conf")
		if err := os.WriteFile(path, []byte(c.text), 0o400); err != nil {
			t.Fatal(err)
		}
		args := append([]string{"doctor", path}, c.flags...)
		stdout, _, code := call(t, time.Hour, args...)
		if code != c.code || !strings.Contains(stdout, c.shows) || strings.Contains(stdout, "hunter2") {
			t.Errorf("%q %v: exit code %d, want %d and %q in:\n%s", c.text, c.flags, code, c.code, c.shows, stdout)
		}
		if c.code == exitUsage {
			continue
		}
		stdout, _, code = call(t, time.Hour, append(args, "--format", "json")...)
		var r brokerconf.Report
		if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != c.code || len(r.Settings) == 0 {
			t.Errorf("%q %v as JSON: exit code %d, %v:\n%s", c.text, c.flags, code, err, stdout)
		}
	}
}
