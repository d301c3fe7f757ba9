package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
)

// If a command created a queue in a store with batch queues, RocketMQ could not load the store
// (apache/rocketmq#7764). See also apache/rocketmq#3900, #1231 and #8589.
func TestStore_OnlyReadsAnUnsupportedDirectory(t *testing.T) {
	skipIfShort(t)
	for _, pack := range []string{"batch-queue", "log-in-two-directories", "log-elsewhere", "rocksdb-queues"} {
		t.Run(pack, func(t *testing.T) {
			dir := brokerStore(t, pack)
			// No command may create it.
			if err := os.Remove(filepath.Join(dir, "lock")); err != nil {
				t.Fatal(err)
			}
			unsupported, err := audit.Unsupported(dir)
			if len(unsupported) == 0 {
				t.Fatalf("no unsupported feature was found: %v", err)
			}
			feature := unsupported[0].Feature
			dirtest.Unchanged(t, filepath.Dir(dir), func() {
				for command, want := range map[string]int{
					"stat": 0, "dump": 0, "query --topic T --key key1": 0,
					"verify": 1, "repair": 1,
				} {
					words := strings.Fields(command)
					var out syncBuffer
					con := console{stdout: &out, stderr: &out, statusEvery: time.Hour}
					err := con.run(t.Context(), append([]string{"store", words[0], dir}, words[1:]...))
					output := strings.Join(strings.Fields(fmt.Sprint(out.String(), err)), " ")
					if exitCode(err) != want || !strings.Contains(output, string(feature)) {
						t.Errorf("%s: exit code %d, want %d and a mention of %s: %s",
							command, exitCode(err), want, feature, output)
					}
				}
			})
		})
	}
}
