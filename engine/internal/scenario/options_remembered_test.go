package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

// asTool returns Options{}, except for what lets a store work quietly on a full test machine.
func asTool() Options { return Options{DiskWarningPercent: 100, Logger: new(warnings).logger()} }

// using opens a store, calls do, and closes the store.
func using(t *testing.T, dir string, o Options, do func(*Store)) {
	t.Helper()
	s := openUnaudited(t, dir, o, "an audit would open it with other options")
	do(s)
	noErrors(t, s.Close())
}

func TestOpen_ToolLeavesUnconfirmedMessagesHidden(t *testing.T) {
	t.Parallel()
	dir, service := scratch(t), small(Options{Replicated: true})
	using(t, dir, service, func(s *Store) {
		for i := range 100 {
			if p := put(t, s, newMessage("t", 0, body(i))); i < 10 {
				noErrors(t, s.Confirm(p.End()))
			}
		}
	})
	var log warnings
	tool := asTool()
	tool.Logger = log.logger()
	for _, o := range []Options{tool, service} {
		using(t, dir, o, func(s *Store) {
			if got := len(bodies(t, s, "t", 0)); got != 10 {
				t.Errorf("readers see %d messages, want 10", got)
			}
		})
	}
	if log.count("replicated", "forgetOptions") != 1 {
		t.Errorf("the tool is not told how replication ends:\n%s", log.String())
	}
}

// An error of Repair advises to remove the checkpoint, and the confirmed offset goes with it.
func TestRepair_StoreStaysReplicatedWithoutItsCheckpoint(t *testing.T) {
	t.Parallel()
	dir := scratch(t)
	var confirmed int64
	using(t, dir, small(Options{Replicated: true}), func(s *Store) {
		confirmed = put(t, s, newMessage("t", 0, "confirmed")).End()
		noErrors(t, s.Confirm(confirmed))
		put(t, s, newMessage("t", 0, "unconfirmed"))
	})
	remove(t, filepath.Join(dir, "checkpoint"))
	_, err := Repair(t.Context(), dir, asTool())
	noErrors(t, err)
	using(t, dir, asTool(), func(s *Store) {
		noErrors(t, s.Confirm(confirmed))
		noErrors(t, s.Wait(t.Context(), "t", 0, 0))
		if got := bodies(t, s, "t", 0); len(got) != 1 {
			t.Errorf("readers see %q, want only the confirmed message", got)
		}
	})
}

// The log does not record delays, so the queue of a delayed message is rebuilt from the delay levels.
func TestOpen_ToolKeepsTheDelaysOfTheService(t *testing.T) {
	resolved, err := asTool().Resolve()
	noErrors(t, err)
	resolved.CommitLogFileBytes, resolved.ConsumeQueueFileBytes, resolved.IndexSlots, resolved.IndexItems = 0, 0, 0, 0
	for name, tool := range map[string]Options{"zero": asTool(), "resolved": resolved} {
		synctest.Test(t, func(t *testing.T) {
			dir := scratch(t)
			using(t, dir, small(Options{DelayLevels: "1h"}), func(s *Store) { put(t, s, delayedMessage("t", 0, 1, "service")) })
			remove(t, filepath.Join(dir, "consumequeue"))
			using(t, dir, tool, func(s *Store) {
				put(t, s, delayedMessage("t", 0, 1, "tool"))
				time.Sleep(time.Minute)
				if got := bodies(t, s, "t", 0); len(got) > 0 {
					t.Errorf("%s: %q arrived after a minute, want a delay of an hour", name, got)
				}
			})
			_, err := Repair(t.Context(), dir, asTool())
			noErrors(t, err)
		})
	}
}

func TestOpen_ToolCreatesOnlyTheFilesThatTheServiceWould(t *testing.T) {
	t.Parallel()
	for name, service := range map[string]Options{
		"sizes":      {CommitLogFileBytes: 64 << 10, ConsumeQueueFileBytes: 2000, IndexSlots: 7, IndexItems: 100},
		"a limit":    {MaxLogBytes: 8 << 20},
		"no index":   {MaxLogBytes: 8 << 20, DisableIndex: true},
		"tags":       {MaxLogBytes: 8 << 20, IndexTags: true},
		"extensions": {MaxLogBytes: 8 << 20, ConsumeQueueExt: true},
	} {
		service.DiskWarningPercent = 100
		filesAfterPut := func(o Options) string {
			dir := scratch(t)
			using(t, dir, service, doNothing)
			var indexItems int64
			using(t, dir, o, func(s *Store) {
				m := newMessage("t", 0, "body")
				m.Properties = message.Properties("KEYS\x01key\x02TAGS\x01tag\x02")
				put(t, s, m)
				dispatched(t, s)
				if index := partsOf(s).Index; index != nil {
					indexItems = int64(index.Files()[0].Len())
				}
			})
			using(t, dir, service, doNothing)
			return fmt.Sprint(fileSizes(t, dir), indexItems)
		}
		if got, want := filesAfterPut(asTool()), filesAfterPut(service); got != want {
			t.Errorf("%s: after a tool's put, the file sizes and index items are %s, want %s", name, got, want)
		}
	}
}

// fileSizes returns the size of the first file of each kind.
func fileSizes(t *testing.T, dir string) map[string]int64 {
	sizes := make(map[string]int64)
	for _, kind := range []string{"commitlog", "consumequeue/t/0", "consumequeue_ext/t/0", "index"} {
		if entries, _ := os.ReadDir(filepath.Join(dir, kind)); len(entries) > 0 {
			info, err := entries[0].Info()
			noErrors(t, err)
			sizes[kind] = info.Size()
		}
	}
	return sizes
}

func TestRetention_ToolDeletesExpiredFilesOnlyWhenTheServiceWould(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, disk := newJob(t).dir, &fakeDisk{percent: 80}
		service := Options{CommitLogFileBytes: 4 << 10, DeleteWhen: "11", DiskMaxUsedPercent: 85}
		using(t, dir, small(withDiskUsage(service, disk.usage)), func(s *Store) {
			for range 10 {
				put(t, s, newMessage("t", 0, text("body", 1000)))
			}
		})
		time.Sleep(72*hour + time.Minute)
		using(t, dir, withDiskUsage(asTool(), disk.usage), func(s *Store) {
			stopService(s, "clean")
			if files := pass(t, s, at(1, 4)); files > 0 {
				t.Errorf("at 04:30, the tool has deleted %d files", files)
			}
			if pass(t, s, at(1, 11)) == 0 {
				t.Error("at 11:30, the tool has deleted no file")
			}
		})
	})
}

func TestOpen_ToolWithoutTheIndexDoesNotTakeItFromTheService(t *testing.T) {
	t.Parallel()
	dir := scratch(t)
	using(t, dir, small(Options{}), doNothing)
	using(t, dir, small(Options{DisableIndex: true}), func(s *Store) { put(t, s, keyedMessage("t", "", "key", "body")) })
	if found := queryAll(t, openStore(t, dir, small(Options{})), "t", "key"); len(found) != 1 {
		t.Errorf("the service finds %d messages, want 1", len(found))
	}
}

func TestOpen_ForgetsTheOptionsOnRequestAndAfterABroker(t *testing.T) {
	t.Parallel()
	for _, broker := range []bool{false, true} {
		dir := scratch(t)
		service := Options{DelayLevels: "1h", Replicated: true, DisableIndex: true, IndexTags: true, ConsumeQueueExt: true}
		using(t, dir, small(service), func(s *Store) {
			noErrors(t, s.Confirm(put(t, s, keyedMessage("t", "", "key", "body")).End()))
		})
		using(t, dir, small(Options{}), func(s *Store) {
			if _, err := tryQuery(s, Query{Topic: "t", Key: "key", Limit: 1}); !errors.Is(err, ErrNoIndex) || !strings.Contains(err.Error(), "forgetOptions") {
				t.Errorf("got %v, want ErrNoIndex with the way out", err)
			}
		})
		if broker {
			startRocketMQ(t, dir)
		}
		for _, o := range []Options{{ForgetOptions: !broker}, {}} {
			using(t, dir, small(o), func(s *Store) {
				o := s.Options()
				if o.DelayLevels != message.DefaultDelayLevels || o.Replicated || o.IndexTags || o.ConsumeQueueExt {
					t.Errorf("after a broker: %t; got the options %+v", broker, o)
				}
				if found := queryAll(t, s, "t", "key"); len(found) != 1 {
					t.Errorf("after a broker: %t; found %d messages, want 1", broker, len(found))
				}
			})
		}
	}
}
