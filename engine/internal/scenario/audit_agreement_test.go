package scenario

import (
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// verifyBefore audits a directory that is about to be opened.
func verifyBefore(t testing.TB, dir string, o Options) *audit.Report {
	t.Helper()
	r, err := audit.Verify(t.Context(), dir, audit.Options{IndexSlots: o.IndexSlots, IndexItems: o.IndexItems})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// checkAgreement checks that the audit of dir predicts what Open does, as the documentation of
// package audit promises. It modifies dir. intact reports whether the opened store has all durable
// records.
func checkAgreement(t testing.TB, dir string, o Options, intact func(s *Store) bool) audit.Severity {
	t.Helper()
	r := verifyBefore(t, dir, o)
	o.OnCorruption, o.RecoverFrom = CorruptionReject, RecoverDurable
	supported := len(r.State.Unsupported) == 0
	unattended := supported && (r.Clean() || r.Severity == audit.Recoverable)
	if !unattended {
		o.RecoverFrom = RecoverFirst
	}
	s, err := Open(dir, o)
	kept := err == nil && intact(s)
	if err == nil {
		if err := s.Close(); err != nil {
			t.Fatalf("close: %v", err)
		}
	}
	if kept != (supported && r.Severity != audit.Fatal) {
		t.Fatalf("verify: %q, %v; but Open: %v, all durable records kept: %v", r.Severity, r.Faults, err, kept)
	}
	if unattended {
		if after := verifyBefore(t, dir, o); !after.Clean() {
			t.Fatalf("verify: %q, %v; but after Open and Close: %v", r.Severity, r.Faults, after.Faults)
		}
	}
	return r.Severity
}

func TestVerify_AgreesWithOpenOnGoldenStores(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, name := range goldenNames {
		t.Run(name, func(t *testing.T) {
			g := unpackGolden(t, name)
			g.deliver(t, g.dir)
			// g.records lists the records that RocketMQ kept. A corrupt record was durable too, and
			// is lost.
			corrupt := strings.Contains(name, "damaged")
			checkAgreement(t, g.dir, g.options(), func(s *Store) bool {
				return !corrupt && !slices.ContainsFunc(g.records, func(r goldenRecord) bool {
					return !hasRecordAt(s, r.PhysOffset)
				})
			})
		})
	}
}

func TestVerify_AgreesWithOpenOnBrokerStores(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	packs, err := filepath.Glob(filepath.Join(archives, "rocketmq-broker", "*.tar.gz"))
	if err != nil || len(packs) == 0 {
		t.Fatalf("packs %v, %v", packs, err)
	}
	for _, pack := range packs {
		name := strings.TrimSuffix(filepath.Base(pack), ".tar.gz")
		t.Run(name, func(t *testing.T) {
			dir := brokerStore(t, name)
			records := verify(t, dir).CommitLog.Records
			checkAgreement(t, dir, unsized(), func(s *Store) bool {
				return s.Snapshot().Recovery.RecordsScanned == records
			})
			if deleted, err := storedir.Layout(dir).LoadDeletedTopics(); len(deleted) > 0 || err != nil {
				t.Errorf("no topic was deleted, but Open recorded %v, %v", deleted, err)
			}
		})
	}
}

// A torn record after the durable offset is normal after a crash and needs no operator. The same
// bytes before the durable offset are corruption.
func TestVerify_AgreesWithOpenOnATornTail(t *testing.T) {
	t.Parallel()
	for durable, want := range map[bool]audit.Severity{false: audit.Recoverable, true: audit.Fatal} {
		o := small(Options{})
		tornMessage := keyedMessage("t", "", "b", text("torn", 900))
		dir, records := written(t, o, true, keyedMessage("t", "", "a", body(0)), tornMessage)
		patch(t, dir, o.CommitLogFileBytes, records[1].offset+200, func(b []byte) { clear(b[:512]) })
		if !durable {
			forgetDurable(t, dir)
		}
		got := checkAgreement(t, dir, o, func(s *Store) bool {
			return hasRecordAt(s, records[0].offset) && (!durable || hasRecordAt(s, records[1].offset))
		})
		if got != want {
			t.Errorf("durable %v: severity %q, want %q", durable, got, want)
		}
	}
}

// A stray file is empty, short, zeroed or a copy of a real file. Its name may be misaligned, far
// from the other files, at the end of the range of numbers, or another spelling of a real name.
func TestVerify_AgreesWithOpenOnStrayFiles(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	w := newFuzzStore(t)
	const far, last = 100 * fileBytes << 30, math.MaxInt64 / 100 * 100
	queue, log := "consumequeue/t/0/"+segment.FileName(0), "commitlog/"+segment.FileName(0)
	index := slices.Max(slices.Collect(maps.Keys(w.closed)))
	for _, c := range []struct{ like, name string }{
		{log, segment.FileName(7)},
		{log, segment.FileName(far)},
		{log, segment.FileName(last)},
		{queue, segment.FileName(7)},
		{queue, segment.FileName(1 << 40)},
		{queue, segment.FileName(far)},
		{queue, segment.FileName(last)},
		{queue, "../00/" + segment.FileName(0)},
		{queue, "../+0/" + segment.FileName(7)},
		{queue, "../../SCHEDULE_TOPIC_XXXX/7/" + segment.FileName(last)},
		{queue, "../../SCHEDULE_TOPIC_XXXX/7/" + segment.FileName(500)},
		{index, "99991231235959999"},
		{index, "99999999999999999"},
	} {
		name, content := filepath.Join(filepath.Dir(c.like), c.name), w.closed[c.like]
		part, _, _ := strings.Cut(name, "/")
		for kind, content := range map[string][]byte{
			"empty": {},
			"short": content[:40],
			"zeros": make([]byte, len(content)),
			"copy":  content,
		} {
			for way, state := range []string{"closed", "killed"} {
				if state == "closed" && kind != "copy" && !*long {
					continue
				}
				t.Run(name+","+kind+","+state, func(t *testing.T) {
					m := mutate(w.state(byte(way)), nil)
					m.files[name], m.names[part] = content, true
					w.check(t, byte(way), m)
				})
			}
		}
	}
}
