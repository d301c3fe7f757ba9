package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/bench/check/interop"
	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/storedir"
)

// These are the queue bounds of the archives with deleted topics when RocketMQ stopped; see
// bench/target/rocketmq/pack.sh.
const (
	liveQueues = "fewer/0:[0,2) kept/0:[0,4) recreated/0:[0,3) twice/0:[0,1)"
	// These bounds include the deleted topic, for cases in which it cannot be distinguished from a
	// lost one.
	liveAndDeleted = "deleted/0:[0,5) deleted/1:[0,5) " + liveQueues
)

func queueBounds(s *Store) string {
	var all []string
	for _, q := range s.Queues() {
		if first, next := s.QueueBounds(q.Topic, q.ID); next > 0 {
			all = append(all, fmt.Sprintf("%s/%d:[%d,%d)", q.Topic, q.ID, first, next))
		}
	}
	return strings.Join(all, " ")
}

// verify checks that the audit finds no faults other than those of the allowed severity.
func (p *peerPack) verify(t *testing.T, allowed audit.Severity) {
	t.Helper()
	r, err := audit.Verify(t.Context(), p.dir, audit.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !r.Clean() && r.Severity != allowed {
		t.Errorf("audit: %d faults, %s: %v", r.FaultCount, r.Severity, r.Faults)
	}
}

// expectQueues opens the store, checks its queues, closes it and audits it.
func (p *peerPack) expectQueues(t *testing.T, want string) {
	t.Helper()
	s := p.open(t)
	if got := queueBounds(s); got != want {
		t.Errorf("queues %s, want %s", got, want)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	p.verify(t, "")
}

func (p *peerPack) remove(t *testing.T, name string) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(p.dir, name)); err != nil {
		t.Fatal(err)
	}
}

// list writes a broker's topic table with the given topics.
func (p *peerPack) list(t *testing.T, topics ...string) {
	t.Helper()
	var table []string
	for _, topic := range topics {
		table = append(table, fmt.Sprintf(`%q:{"topicName":%[1]q,"perm":6}`, topic))
	}
	text := `{"dataVersion":{"counter":3},"topicConfigTable":{` + strings.Join(table, ",") + "}}"
	if err := storedir.Layout(p.dir).MakeConfigDir(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(p.dir, "config", "topics.json"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func eachDeletedPack(t *testing.T, kinds []string, test func(t *testing.T, p *peerPack)) {
	for _, version := range []string{"v4.9.8", "v5.5.1"} {
		for _, kind := range kinds {
			t.Run(version+"-"+kind, func(t *testing.T) { test(t, unpackPeer(t, version+"-"+kind)) })
		}
	}
}

var shutDown = []string{"deleted", "deleted-expired"}

// apache/rocketmq#4774, #1852: RocketMQ leaves the records of a deleted topic in the log and
// assigns its queue offsets again.
func TestPeerDeletedTopics_StayDeleted(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	eachDeletedPack(t, shutDown, func(t *testing.T, p *peerPack) {
		p.verify(t, "")
		s := p.open(t)
		p.check(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		p.expectQueues(t, liveQueues)
		// The deletions were recorded, so a rebuild does not need the old queues.
		p.remove(t, "consumequeue")
		p.expectQueues(t, liveQueues)
	})
}

// RocketMQ 5 can store messages and stop without changing the times in the checkpoint, which then
// still looks as this engine left it.
func TestPeerDeletedTopics_StayDeletedUnderAnUnchangedCheckpoint(t *testing.T) {
	p := unpackPeer(t, "v5.5.1-deleted")
	file, c, err := storedir.Layout(p.dir).OpenCheckpoint()
	if err != nil {
		t.Fatal(err)
	}
	c.Positions = storedir.Positions{Known: true} // of an empty store
	if err := errors.Join(file.Save(c), file.Close()); err != nil {
		t.Fatal(err)
	}
	p.expectQueues(t, liveQueues)
}

// apache/rocketmq#4774: a repair left the live messages of a recreated topic in no queue.
func TestPeerDeletedTopics_StayDeletedInARepair(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	eachDeletedPack(t, shutDown, func(t *testing.T, p *peerPack) {
		p.repair(t)
		p.verify(t, "")
		p.expectQueues(t, liveQueues)
	})
}

func (p *peerPack) repair(t *testing.T) {
	t.Helper()
	if _, err := Repair(t.Context(), p.dir, Options{Logger: discard}); err != nil {
		t.Fatal(err)
	}
}

// No record is lost if a lost queue is mistaken for a deleted topic.
func TestPeerDeletedTopics_CanBeRestored(t *testing.T) {
	t.Parallel()
	p := unpackPeer(t, "v5.5.1-deleted")
	p.repair(t)
	deleted, err := storedir.Layout(p.dir).LoadDeletedTopics()
	if err != nil {
		t.Fatal(err)
	}
	delete(deleted, "deleted")
	if err := storedir.Layout(p.dir).SaveDeletedTopics(deleted); err != nil {
		t.Fatal(err)
	}
	p.repair(t)
	p.expectQueues(t, liveAndDeleted)
}

func TestPeerDeletedTopics_ContinueWithRocketMQsOffsets(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	eachDeletedPack(t, shutDown, func(t *testing.T, p *peerPack) {
		s := p.open(t)
		more, err := interop.Steps("recreated/1/1", "deleted/1/1", "fewer/2/2")
		if err == nil {
			err = more.Apply(s, p.release, func(interop.Result) error { return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		const want = "deleted/0:[0,1) fewer/0:[0,3) fewer/1:[0,1) kept/0:[0,4) recreated/0:[0,4) twice/0:[0,1)"
		p.expectQueues(t, want)
		p.remove(t, "consumequeue")
		p.expectQueues(t, want)
	})
}

func TestPeerDeletedTopics_SurviveEveryWayToOpen(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]Options{
		"without dispatch": {DisableDispatch: true},
		"first":            {RecoverFrom: RecoverFirst},
	} {
		t.Run(name, func(t *testing.T) {
			eachDeletedPack(t, shutDown[:1], func(t *testing.T, p *peerPack) {
				o.Logger = discard
				s, err := Open(p.dir, p.script.Header.Options(o))
				if err != nil {
					t.Fatal(err)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				p.expectQueues(t, liveQueues)
			})
		})
	}
}

// After a kill, or if all queues are lost, a missing queue does not prove that its topic was
// deleted.
func TestPeerDeletedTopics_WithoutCleanQueuesNeedTheTopicTable(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, listed := range []bool{false, true} {
		t.Run(fmt.Sprint("listed=", listed), func(t *testing.T) {
			test := func(t *testing.T, p *peerPack) {
				want := liveAndDeleted
				if listed {
					p.list(t, "recreated", "fewer", "twice", "kept")
					want = liveQueues
				}
				p.verify(t, audit.Recoverable)
				p.expectQueues(t, want)
			}
			eachDeletedPack(t, []string{"deleted-killed"}, test)
			eachDeletedPack(t, shutDown, func(t *testing.T, p *peerPack) {
				p.remove(t, "consumequeue")
				test(t, p)
			})
		})
	}
}

func TestPeerLostQueues_AreRebuilt(t *testing.T) {
	t.Run("of a listed topic", func(t *testing.T) {
		p := unpackPeer(t, "v5.5.1-deleted")
		p.list(t, "recreated", "fewer", "twice", "kept")
		p.remove(t, "consumequeue/kept")
		p.expectQueues(t, liveQueues)
	})
	t.Run("next to another queue of the topic", func(t *testing.T) {
		p := unpackPeer(t, "v5.5.1-clean")
		p.remove(t, "consumequeue/AaTopic/1")
		p.check(t, p.open(t))
	})
}
