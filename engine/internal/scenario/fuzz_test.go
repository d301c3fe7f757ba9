package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// FuzzOpen checks that after any modification of a closed store directory:
//   - Open returns a store, or returns an error and changes nothing.
//   - Reads return only records that are in the log and match the request, each one once.
//   - Reads report corruption only if it is of a kind that Open does not look for.
//   - If a queue entry is lost together with its record, the Open after a failed read repairs it.
//   - No unmodified durable record is lost, unless CorruptionTruncate drops it after corruption.
//   - The store accepts messages, closes, and reopens with the same properties.
//   - Package audit predicts what Open does; see checkAgreement.
//
// The first input byte selects the state of a known store and how it is opened. The remaining bytes
// describe the modifications; see mutation.
func FuzzOpen(f *testing.F) {
	skipIfShort(f)
	w := newFuzzStore(f)
	// The corpus in testdata is extended by a fixed sequence of pseudo-random inputs.
	inputs, random := 5, rand.New(rand.NewPCG(1, 0))
	if *long {
		inputs = 5000
	}
	for range inputs {
		f.Add(randomInput(random))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if len(input) == 0 {
			return
		}
		t.Parallel()
		t.Logf("input: []byte(%+q)", input)
		w.check(t, input[0], mutate(w.state(input[0]), input[1:]))
	})
}

// state returns the files that the first byte of a fuzz input selects.
func (w *fuzzStore) state(way byte) files {
	if way&1 != 0 {
		return w.killed
	}
	return w.closed
}

// check checks the properties listed at FuzzOpen for a mutation of w.state(way).
func (w *fuzzStore) check(t *testing.T, way byte, m mutation) {
	u := newFuzzRun(t, w, way, m)
	u.run(t)
	u.checkAgreement(t)
}

// A fuzzRun is one store and the mutations applied to it.
type fuzzRun struct {
	*fuzzStore
	mutation
	opt  Options
	dir  string
	have []int // indexes of the records that the opened store has intact
	// undetected reports whether the store accepts a modified record as valid. This happens if the
	// name of its checksum property is modified, because the record then has no checksum.
	undetected bool
	// intactPrefix is the index of the first record in the remaining files that is modified or
	// follows a modified end of file.
	intactPrefix int
}

func newFuzzRun(t *testing.T, w *fuzzStore, way byte, m mutation) *fuzzRun {
	u := &fuzzRun{fuzzStore: w, mutation: m, opt: w.opt, dir: filepath.Join(scratch(t), "store")}
	u.opt.OnCorruption = []CorruptionPolicy{CorruptionReject, CorruptionSkip, CorruptionTruncate}[way>>1%3]
	u.opt.RecoverFrom = RecoverFirst // other rules would not verify the files that they trust
	u.opt = withRecoveryWorkers(u.opt, 1+int(way>>4%3))
	u.files.write(t, u.dir)
	u.intactPrefix = u.firstModified()
	return u
}

// firstModified computes the value of intactPrefix.
func (u *fuzzRun) firstModified() int {
	i := slices.IndexFunc(u.records, func(r stored) bool { return u.files.inLog(r.offset, 1) != nil })
	for i = max(i, 0); i < len(u.records) && !u.modified(i); i++ {
		end := u.records[i].offset + int64(u.records[i].size)
		blankFollows := i+1 < len(u.records) && u.records[i+1].offset != end
		if blankFollows && !bytes.Equal(u.files.inLog(end, 8), u.closed.inLog(end, 8)) {
			return i + 1
		}
	}
	return i
}

func (u *fuzzRun) run(t *testing.T) {
	s, err := Open(u.dir, u.opt)
	if err != nil {
		u.checkRejected(t, err)
		return
	}
	defer s.Close()
	u.checkRecords(t, s)
	if lost := u.checkQueues(t, s); lost != nil {
		s = u.repairLostEntry(t, s, lost)
		defer s.Close()
	}
	u.checkKeys(t, s)
	derived := u.derivedIntact()
	if derived && len(logOf(s).SkippedRanges()) == 0 {
		checkDerived(t, s)
	}
	if derived {
		u.checkFound(t, s)
	}
	put := u.putMore(t, s)
	if err := s.Close(); err != nil {
		t.Fatalf("close: %v", err)
	}
	if derived && len(logOf(s).SkippedRanges()) == 0 {
		auditClosed(t, s)
	}
	again, err := Open(u.dir, u.opt)
	if err != nil {
		t.Fatalf("open again: %v", err)
	}
	defer again.Close()
	for _, i := range u.have {
		u.mustHave(t, again, i)
	}
	for _, r := range put {
		if got := read(t, again, r.offset); got.body != r.body || got.queue != r.queue {
			t.Fatalf("put %+v, read %+v after another start", r, got)
		}
	}
}

// repairLostEntry reopens s, as the error lost advises, and checks that no queue entry is lost then.
// Open may have missed the loss only if it could not compare the entry with a skipped record.
func (u *fuzzRun) repairLostEntry(t *testing.T, s *Store, lost error) *Store {
	if !u.touched("consumequeue") || len(logOf(s).SkippedRanges()) == 0 {
		t.Fatal(lost)
	}
	if err := s.Close(); !errors.Is(err, ErrDispatchStopped) {
		t.Fatalf("close: got %v, want the report of the lost entry", err)
	}
	s, err := Open(u.dir, u.opt)
	if err != nil {
		t.Fatalf("open after a lost entry: %v", err)
	}
	if err := u.checkQueues(t, s); err != nil {
		t.Errorf("after another start: %v", err)
	}
	return s
}

// derivedIntact reports whether the queues and the index must agree with the log after Open.
func (u *fuzzRun) derivedIntact() bool {
	return !u.undetected && !u.touched("consumequeue", "index", "checkpoint", "abort")
}

// tolerates reports whether a read may return err.
func (u *fuzzRun) tolerates(err error) bool {
	return err == nil || isCorruption(err) && !u.derivedIntact()
}

// query returns the log offsets of the intact messages that have a key.
func (u *fuzzRun) query(t *testing.T, s *Store, topic, key string) (offsets []int64) {
	t.Helper()
	found, err := tryQuery(s, Query{Topic: topic, Key: key, Limit: math.MaxInt})
	defer found.Release()
	if !u.tolerates(err) {
		t.Fatal(err)
	}
	for _, m := range found.Messages {
		if string(m.Topic) != topic || !m.Properties.HasKey(key) {
			t.Errorf("query %s/%s: message of %s with properties %q", topic, key, m.Topic, m.Properties)
		}
		offsets = append(offsets, m.PhysicalOffset)
	}
	return offsets
}

// checkAgreement compares the audit with Open on another copy of the files.
func (u *fuzzRun) checkAgreement(t *testing.T) {
	if u.undetected {
		return // neither can detect what no checksum covers
	}
	if u.touched("commitlog") && u.touched("checkpoint") && u.touched("consumequeue") {
		return // the evidence of where the log ended may be lost
	}
	dir := filepath.Join(scratch(t), "store")
	u.files.write(t, dir)
	if err := os.MkdirAll(filepath.Join(dir, "commitlog"), 0o755); err != nil {
		t.Fatal(err)
	}
	checkAgreement(t, dir, u.opt, func(s *Store) bool {
		for i, r := range u.records {
			// Missing files at the start of the log cannot be distinguished from expired ones.
			if r.offset >= logOf(s).MinOffset() && u.durable(i) && !hasRecordAt(s, r.offset) {
				return false
			}
		}
		return true
	})
}

// modified reports whether any byte of record i was changed.
func (u *fuzzRun) modified(i int) bool {
	return !bytes.Equal(u.files.inLog(u.records[i].offset, int64(u.records[i].size)), u.raw[i])
}

// durable reports whether the store knows that a record was durable.
func (u *fuzzRun) durable(i int) bool { return u.clean() || u.times[i] < u.durableMs() }

// checkRejected checks the error and the directory after Open has failed.
func (u *fuzzRun) checkRejected(t *testing.T, err error) {
	var corruption *CorruptionError
	onlyBytes := !u.touched("config") && len(u.names) == 0
	mayReject := u.opt.OnCorruption == CorruptionReject && u.bytes["commitlog"] && errors.As(err, &corruption)
	if onlyBytes && !mayReject {
		t.Fatalf("open with onCorruption=%s: %v; but no file is missing or has the wrong size", u.opt.OnCorruption, err)
	}
	after := readFiles(t, u.dir)
	for name, content := range after {
		if before, there := u.files[name]; !there || !bytes.Equal(before, content) {
			t.Errorf("Open failed (%v), but %s was changed", err, name)
		}
	}
	if len(after) != len(u.files) {
		t.Errorf("Open failed (%v), but there are %d files instead of %d", err, len(after), len(u.files))
	}
}

// mustSurvive reports whether record i must not be lost. That requires that it is unmodified, and
// that it is either known to be durable or not preceded by any modification.
func (u *fuzzRun) mustSurvive(i int) bool {
	if u.modified(i) {
		return false
	}
	if i < u.intactPrefix {
		return true
	}
	return u.opt.OnCorruption != CorruptionTruncate && u.durable(i)
}

// mustHave checks that the store has record i exactly as it was put.
func (u *fuzzRun) mustHave(t *testing.T, s *Store, i int) {
	t.Helper()
	v, err := s.At(u.records[i].offset)
	if err != nil {
		t.Fatalf("record %d is lost: %v", i, err)
	}
	defer v.Release()
	if !bytes.Equal(v.Bytes(), u.raw[i]) {
		t.Fatalf("record %d at %d differs from what was put", i, u.records[i].offset)
	}
}

// hasRecordAt reports whether the store has a record at the given offset.
func hasRecordAt(s *Store, offset int64) bool {
	v, err := s.At(offset)
	if err == nil {
		v.Release()
	}
	return err == nil
}

// checkRecords reads at the offset of every record and at nearby offsets.
func (u *fuzzRun) checkRecords(t *testing.T, s *Store) {
	for i, r := range u.records {
		for _, offset := range []int64{r.offset, r.offset + 1, r.offset - 7} {
			v, err := s.At(offset)
			if err != nil {
				continue
			}
			inPlace := bytes.Equal(v.Bytes(), u.files.inLog(offset, int64(v.Size)))
			known := slices.ContainsFunc(u.records, func(r stored) bool { return r.body == string(v.Body) })
			if !inPlace && !known {
				t.Errorf("at %d: got %+v, which was never put", offset, v.Record)
			}
			v.Release()
		}
		if u.modified(i) {
			u.undetected = u.undetected || hasRecordAt(s, r.offset)
			continue
		}
		if hasRecordAt(s, r.offset) || u.mustSurvive(i) {
			u.mustHave(t, s, i)
			u.have = append(u.have, i)
		}
	}
}

// checkQueues reads every queue from its start to its end. It stops at a lost entry, and returns the
// error of that read.
func (u *fuzzRun) checkQueues(t *testing.T, s *Store) (lost error) {
	for _, q := range partsOf(s).Queues.All() {
		steps, next := 0, q.Min()
		for at := q.Min(); at < q.Max(); {
			r, err := getPastGaps(s, q.Topic, q.ID, at, 7)
			if errors.Is(err, consumequeue.ErrLost) {
				return err
			}
			if !u.tolerates(err) {
				t.Fatalf("get %s/%d at %d: %v", q.Topic, q.ID, at, err)
			}
			for i := range r.Messages {
				v := &r.Messages[i]
				if string(v.Topic) != q.Topic || v.QueueID != q.ID || v.QueueOffset < next {
					t.Errorf("queue %s/%d from %d on: got message %d of %s/%d",
						q.Topic, q.ID, next, v.QueueOffset, v.Topic, v.QueueID)
				}
				next = v.QueueOffset + 1
			}
			r.Release()
			steps++
			if r.Next <= at || steps > 10_000 {
				t.Fatalf("queue %s/%d: after %d steps from %d to %d", q.Topic, q.ID, steps, at, r.Next)
			}
			at = r.Next
		}
	}
	return nil
}

// checkKeys queries the keys of all records.
func (u *fuzzRun) checkKeys(t *testing.T, s *Store) {
	for _, r := range u.records {
		for key := range message.Properties(r.properties).Keys() {
			offsets := u.query(t, s, r.topic, string(key))
			slices.Sort(offsets)
			if len(slices.Compact(slices.Clone(offsets))) != len(offsets) {
				t.Errorf("key %s of %s: found at %v", key, r.topic, offsets)
			}
		}
	}
}

// checkFound checks that the intact records are found by queue and by key.
func (u *fuzzRun) checkFound(t *testing.T, s *Store) {
	for _, i := range u.have {
		v, err := s.At(u.records[i].offset)
		if err != nil {
			t.Fatal(err)
		}
		topic, transaction := string(v.Topic), message.TransactionOf(v.SysFlag)
		if transaction.Queued() {
			r, err := tryGet(s, topic, v.QueueID, v.QueueOffset, 1, nil)
			if err != nil || len(r.Messages) != 1 || r.Messages[0].PhysicalOffset != v.PhysicalOffset {
				t.Errorf("record at %d is not found at %d of %s/%d: %v, %v",
					v.PhysicalOffset, v.QueueOffset, topic, v.QueueID, r.Status, err)
			}
			r.Release()
		}
		for key := range v.Properties.Keys() {
			if transaction.Indexed() && !slices.Contains(queryAll(t, s, topic, string(key)), v.PhysicalOffset) {
				t.Errorf("record at %d is not found by key %s of %s", v.PhysicalOffset, key, topic)
			}
		}
		v.Release()
	}
}

// putMore puts messages to existing and new queues and checks that they are found.
func (u *fuzzRun) putMore(t *testing.T, s *Store) (all []stored) {
	for i, topic := range []string{"t", "t", "主题-é😀", "new"} {
		m := keyedMessage(topic, "", fmt.Sprint("more", i), text(body(100+i), 900))
		m.QueueID = int32(i % 2)
		all = append(all, asStored(m, put(t, s, m)))
	}
	dispatched(t, s)
	for i, r := range all {
		got, err := tryGet(s, r.topic, r.id, r.queueOffset, 1, nil)
		if err != nil || len(got.Messages) != 1 || got.Messages[0].PhysicalOffset != r.offset {
			t.Errorf("put %+v, got %+v (%v)", r, got, err)
		}
		got.Release()
		if found := u.query(t, s, r.topic, fmt.Sprint("more", i)); !slices.Equal(found, []int64{r.offset}) {
			t.Errorf("put %+v, its key is found at %v", r, found)
		}
	}
	return all
}
