package scenario

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// RocketMQ truncates its log at a corrupt record, but keeps its index. It then indexes no record
// until the log has passed its old end. The test gives one store the index of another, whose log has
// the same beginning.
func TestOpen_RebuildsAnIndexThatRocketMQHasNotTruncated(t *testing.T) {
	t.Parallel()
	const common, truncated, later = 50, 500, 600
	write := func(prefix string, count, bodyBytes int) (dir string) {
		var all []*message.Message
		for i := range common {
			all = append(all, keyedMessage("t", "", fmt.Sprint("common", i), "body"))
		}
		for i := range count {
			all = append(all, keyedMessage("t", "", fmt.Sprint(prefix, i), text("body", bodyBytes)))
		}
		dir, _ = written(t, small(Options{}), false, all...)
		return dir
	}
	for name, bodyBytes := range map[string]int{"records of the same size": 100, "larger records": 150} {
		t.Run(name, func(t *testing.T) {
			index := filepath.Join(write("old", truncated, 100), "index")
			dir := write("new", later, bodyBytes)
			remove(t, filepath.Join(dir, "index"))
			noErrors(t, os.CopyFS(filepath.Join(dir, "index"), os.DirFS(index)))

			for _, wantWarnings := range []int{1, 0} {
				startRocketMQ(t, dir)
				var log warnings
				s := openStore(t, dir, small(Options{Logger: log.logger()}))
				for prefix, want := range map[string]int{"common": common, "old": 0, "new": later} {
					found := 0
					for i := range later {
						found += len(queryAll(t, s, "t", fmt.Sprint(prefix, i)))
					}
					if found != want {
						t.Errorf("found %d %s keys, want %d", found, prefix, want)
					}
				}
				if log.count("index does not match") != wantWarnings {
					t.Errorf("want %d warnings about the index, got:\n%s", wantWarnings, log.String())
				}
				noErrors(t, s.Close())
			}
		})
	}
}

// A rebuild would lose the items for tags, which only RocketMQ reads.
func TestOpen_KeepsAnIndexWithTagsThatMatchesTheLog(t *testing.T) {
	t.Parallel()
	m := newMessage("t", 0, "body")
	m.Properties = message.Properties("KEYS\x01a b a\x02TAGS\x01tag\x02")
	dir, _ := written(t, small(Options{IndexTags: true}), false, slices.Repeat([]*message.Message{m, newMessage("t", 0, "no key")}, 150)...)
	startRocketMQ(t, dir)
	items := 0
	for _, f := range partsOf(openStore(t, dir, small(Options{}))).Index.Files() {
		items += f.Len()
	}
	if items != 4*150 {
		t.Errorf("the index has %d items, want %d", items, 4*150)
	}
}
