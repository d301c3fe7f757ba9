package scenario

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// fileBytes is the size of a log file in the tests of recovery.
const fileBytes = 4096

// fiveFiles returns messages that fill five log files of fileBytes, three per file.
func fiveFiles() (messages []*message.Message) {
	for i := range 15 {
		messages = append(messages, newMessage("t", int32(i%2), text(body(i), 1000)))
	}
	return messages
}

// mustReject checks that Open fails with an error that contains all the given words, and that the
// directory is unchanged.
func mustReject(t testing.TB, dir string, o Options, words ...string) (err error) {
	t.Helper()
	dirtest.Unchanged(t, dir, func() {
		var s *Store
		s, err = Open(dir, o)
		if err == nil {
			s.Close()
			t.Fatal("opened")
		}
	})
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("error does not contain %q: %v", word, err)
		}
	}
	return err
}

// In apache/rocketmq#6904 a kill between creating and sizing a file left an empty last file, and
// the store could not start. Here Open removes an empty last file, but treats an empty file in the
// middle as corruption.
func TestOpen_AcceptsAnEmptyLogFileOnlyAtTheEnd(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	empty := func(dir string, index int64) string {
		path := filepath.Join(storedir.Layout(dir).CommitLogDir(), segment.FileName(index*fileBytes))
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	t.Run("last", func(t *testing.T) {
		dir, want := written(t, o, true, fiveFiles()[:9]...)
		path := empty(dir, 3)
		log := &warnings{}
		o := o
		o.Logger = log.logger()
		s := openStore(t, dir, o)
		if got := scan(t, s); !slices.Equal(got, want) {
			t.Errorf("%d records, want %d", len(got), len(want))
		}
		if n := log.count(path); n != 1 {
			t.Errorf("%d warnings mention the file, want 1:\n%s", n, log)
		}
	})
	t.Run("middle", func(t *testing.T) {
		dir, _ := written(t, o, true, fiveFiles()...)
		mustReject(t, dir, o, empty(dir, 2), "0 bytes", "expected 4096")
	})
	t.Run("middle and last", func(t *testing.T) {
		dir, _ := written(t, o, false, fiveFiles()...)
		path := empty(dir, 2)
		empty(dir, 5)
		mustReject(t, dir, o, path)
	})
}

// In apache/rocketmq#3257 an unrelated file in the log directory prevented the start, with a
// cryptic message.
func TestOpen_IgnoresForeignFilesWithAWarning(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, want := written(t, o, false, fiveFiles()...)
	log := storedir.Layout(dir).CommitLogDir()
	foreign := []string{
		"notes.txt", ".DS_Store", segment.FileName(0) + ".bak", "+0000000000000000000", "-0000000000000000000",
	}
	for _, name := range foreign {
		if err := os.WriteFile(filepath.Join(log, name), []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"lost+found", segment.FileName(1 << 40)} {
		if err := os.Mkdir(filepath.Join(log, name), 0o755); err != nil {
			t.Fatal(err)
		}
		foreign = append(foreign, name)
	}
	w := &warnings{}
	o.Logger = w.logger()
	s := openUnaudited(t, dir, o, "the directory has foreign files")
	if got := scan(t, s); !slices.Equal(got, want) {
		t.Errorf("%d records, want %d", len(got), len(want))
	}
	for _, name := range foreign {
		if n := w.count("commitlog/" + name); n != 1 {
			t.Errorf("%d warnings about %s, want 1", n, name)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range foreign {
		if _, err := os.Stat(filepath.Join(log, name)); err != nil {
			t.Errorf("%s was deleted: %v", name, err)
		}
	}
}

// In apache/rocketmq#3257 the error for a file of the wrong size gave only a length. Here it
// reports the file, its size and the expected size.
func TestOpen_ReportsBothSizesOfAWrongSizedFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	for _, index := range []int64{0, 2, 4} {
		dir, _ := written(t, o, false, fiveFiles()...)
		path := filepath.Join(storedir.Layout(dir).CommitLogDir(), segment.FileName(index*fileBytes))
		if err := os.Truncate(path, 1234); err != nil {
			t.Fatal(err)
		}
		mustReject(t, dir, o, path, "1234", "4096")
	}
	dir, _ := written(t, o, false, fiveFiles()...)
	mustReject(t, dir, small(Options{CommitLogFileBytes: 2 * fileBytes}), segment.FileName(0), "4096", "8192")
}

// checkContinues checks that the store holds exactly want, and that ten more messages are appended
// without a gap in log or queue offsets.
func checkContinues(t *testing.T, dir string, o Options, want []stored) {
	t.Helper()
	s := openStore(t, dir, o)
	if got := scan(t, s); !slices.Equal(got, want) {
		t.Fatalf("%d records, want %d", len(got), len(want))
	}
	var end int64
	next := make(map[queue]int64)
	for _, r := range want {
		end = r.offset + int64(r.size)
		next[r.queue] = r.queueOffset + 1
	}
	for i := range 10 {
		q := queue{"t", int32(i % 2)}
		p := put(t, s, newMessage(q.topic, q.id, body(i)))
		if i == 0 && p.PhysicalOffset != end {
			t.Errorf("first new record at %d, want %d", p.PhysicalOffset, end)
		}
		if p.QueueOffset != next[q] {
			t.Errorf("queue offset: got %d, want %d", p.QueueOffset, next[q])
		}
		next[q]++
	}
}

// In apache/rocketmq#467 an invalid last record was skipped instead of truncated, and the next
// message was lost. Open truncates such a record if it was not yet durable. Otherwise it is
// corruption, and is truncated only if OnCorruption allows it.
func TestOpen_TruncatesAnInvalidLastRecord(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	for _, killed := range []bool{true, false} {
		for _, durable := range []bool{true, false} {
			t.Run(fmt.Sprintf("killed=%v durable=%v", killed, durable), func(t *testing.T) {
				dir, records := written(t, o, killed, fiveFiles()[:14]...)
				last := records[len(records)-1]
				patch(t, dir, fileBytes, last.offset+200, func(b []byte) { b[0] ^= 0x10 })
				o := o
				if !durable {
					forgetDurable(t, dir)
				} else {
					durable := fmt.Sprintf("durable up to log offset %d", last.offset+int64(last.size))
					mustReject(t, dir, o, fmt.Sprintf("offset %d", last.offset), durable)
					o.OnCorruption = CorruptionTruncate
				}
				checkContinues(t, dir, o, records[:len(records)-1])
			})
		}
	}
}

// In apache/rocketmq#10017 a valid record that had been copied into the unused end of a file was
// replayed. Open detects this because each record stores its own offset.
func TestOpen_IgnoresARecordAtTheWrongOffset(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, records := written(t, o, true, fiveFiles()[:14]...)
	var stale []byte
	patch(t, dir, fileBytes, records[3].offset, func(b []byte) { stale = slices.Clone(b[:records[3].size]) })
	last := records[len(records)-1]
	end := last.offset + int64(last.size)
	patch(t, dir, fileBytes, end, func(b []byte) { copy(b, stale) })
	checkContinues(t, dir, o, records)
}

// RocketMQ does not erase truncated bytes, so a later crash can leave the end of the log just
// before an old record and revive it.
func TestOpen_ErasesTheTruncatedTail(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, records := written(t, o, true, fiveFiles()[:14]...)
	cut := records[12] // the first record of the last file; record 13 follows it
	patch(t, dir, fileBytes, cut.offset+300, func(b []byte) { b[0] ^= 1 })
	// Make the record not durable, so that it counts as a torn write and not as corruption.
	forgetDurable(t, dir)
	s := openStore(t, dir, o)
	p := put(t, s, newMessage("t", 0, text("as long as the one before", 1000)))
	if p.PhysicalOffset != cut.offset || p.Size != cut.size {
		t.Fatalf("new record at %d (%d bytes), want the offset of the truncated one", p.PhysicalOffset, p.Size)
	}
	again := openStore(t, kill(t, s), o)
	if n := len(scan(t, again)); n != 13 {
		t.Errorf("%d records, want 13: the stale record must not reappear", n)
	}
}

// In etcd-io/etcd#5230 half of the last record was zeros, and the store could not start. Open
// truncates the log at that record, whichever sector is missing.
func TestOpen_TruncatesATornLastRecord(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	t.Run("appendCRC=on", func(t *testing.T) { checkTornLastRecord(t, Options{}, overhead(t, "t")) })
	t.Run("appendCRC=off", func(t *testing.T) {
		checkTornLastRecord(t, Options{DisableAppendCRC: true}, overhead(t, "t")-message.RecordCRCBytes)
	})
}

func checkTornLastRecord(t *testing.T, o Options, overheadBytes int) {
	o.CommitLogFileBytes = fileBytes
	o = small(o)
	for name, last := range map[string]*message.Message{
		"body": newMessage("t", 0, text("torn", 600)),
		"properties": {
			Topic:      "t",
			Body:       []byte("torn"),
			Properties: message.Properties("k\x01" + strings.Repeat("v", 600) + "\x02"),
		},
	} {
		for _, keep := range []int{0, 1} {
			t.Run(fmt.Sprintf("%s keeps sector %d", name, keep), func(t *testing.T) {
				s := openStore(t, scratch(t), o)
				var records []stored
				for i := range 3 { // the last record begins 100 bytes before a sector's end
					m := newMessage("t", 0, text(body(i), 600))
					if i == 2 {
						end := records[1].offset + int64(records[1].size)
						m = newMessage("t", 0, text("f", int(2*512+412+512-end)-overheadBytes))
					}
					records = append(records, asStored(m, put(t, s, m)))
				}
				p := put(t, s, last)
				if p.PhysicalOffset%512 != 412 || p.Size < 600 {
					t.Fatalf("the last record is %d bytes at %d", p.Size, p.PhysicalOffset)
				}
				if err := s.Flush(); err != nil {
					t.Fatal(err)
				}
				dir := kill(t, s)
				patch(t, dir, fileBytes, p.PhysicalOffset, func(b []byte) {
					if keep == 0 {
						clear(b[100:])
					} else {
						clear(b[:100])
					}
				})
				forgetDurable(t, dir)
				again := openStore(t, dir, o)
				if got := scan(t, again); !slices.Equal(got, records) {
					t.Fatalf("%d records, want the %d before the torn one", len(got), len(records))
				}
			})
		}
	}
}

// overhead returns the size of a record of the given topic, excluding its body.
func overhead(t *testing.T, topic string) int {
	t.Helper()
	plan, err := message.Prepare(newMessage(topic, 0, ""), message.Limits{AppendCRC: true})
	if err != nil {
		t.Fatal(err)
	}
	return plan.Size
}

// One flipped bit in an old file silently dropped all later files (nats-io/nats-server#7549) or
// failed the start with only "invalid argument" (dgraph-io/badger#613). Here Open fails with an
// error that locates the corruption.
func TestOpen_RejectsAndLocatesCorruptionInTheMiddle(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	for _, killed := range []bool{false, true} {
		for _, index := range []int{0, 4, 6, 12} {
			t.Run(fmt.Sprintf("killed=%v record=%d", killed, index), func(t *testing.T) {
				dir, records := written(t, o, killed, fiveFiles()...)
				bad := records[index]
				patch(t, dir, fileBytes, bad.offset+300, func(b []byte) { b[0] ^= 0x04 })
				file := segment.FileName(bad.offset / fileBytes * fileBytes)
				position := fmt.Sprintf("byte %d", bad.offset%fileBytes)
				err := mustReject(t, dir, o, file, position, fmt.Sprintf("offset %d", bad.offset))
				var corruption *CorruptionError
				if !errors.As(err, &corruption) {
					t.Fatalf("got %v, want a CorruptionError", err)
				}
				located := corruption.Offset == bad.offset && corruption.Position == bad.offset%fileBytes
				if !located || corruption.NextValid != records[index+1].offset {
					t.Errorf("got %+v, want corruption at %d and a valid record at %d",
						corruption, bad.offset, records[index+1].offset)
				}
				// Once the bit is restored, all records are present.
				patch(t, dir, fileBytes, bad.offset+300, func(b []byte) { b[0] ^= 0x04 })
				checkContinues(t, dir, o, records)
			})
		}
	}
}

// A corrupt length or blank record hides where the next record starts (nats-io/nats-server#7549).
// Open rejects and locates it like any other corruption.
func TestOpen_RejectsACorruptLengthOrBlankRecord(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, records := written(t, o, false, fiveFiles()...)
	for name, at := range map[string]int64{
		"size":  records[4].offset,
		"magic": records[4].offset + 4,
		"blank": records[5].offset + int64(records[5].size) + 4,
	} {
		t.Run(name, func(t *testing.T) {
			var was uint32
			patch(t, dir, fileBytes, at, func(b []byte) {
				was = binary.BigEndian.Uint32(b)
				binary.BigEndian.PutUint32(b, was^0x01000001)
			})
			var corruption *CorruptionError
			if err := mustReject(t, dir, o, segment.FileName(fileBytes)); !errors.As(err, &corruption) {
				t.Errorf("got %v, want a CorruptionError", err)
			}
			patch(t, dir, fileBytes, at, func(b []byte) { binary.BigEndian.PutUint32(b, was) })
		})
	}
}

// In dgraph-io/dgraph#1185 two processes corrupted a shared directory. Open takes the lock first,
// so the second process fails without changing anything.
func TestOpen_RejectsALockedDirectory(t *testing.T) {
	if dir := os.Getenv(childDir); dir != "" {
		openInChild(t, dir)
		return
	}
	o := small(Options{CommitLogFileBytes: fileBytes, FlushInterval: never})
	dir := scratch(t)
	s := openStore(t, dir, o)
	stopService(s, "checkpoint") // the first store must not change the directory either
	for _, m := range fiveFiles() {
		put(t, s, m)
	}
	settled(t, s)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, link, dir + "/."} {
		var locked *LockedError
		if err := mustReject(t, path, o, filepath.Base(path)); !errors.As(err, &locked) {
			t.Errorf("%s: got %v, want a LockedError", path, err)
		}
	}
	child := exec.Command(os.Args[0], "-test.run=^TestOpen_RejectsALockedDirectory$", "-test.v")
	child.Env = append(os.Environ(), childDir+"="+dir)
	output, err := child.CombinedOutput()
	if err != nil || !strings.Contains(string(output), fmt.Sprintf("locked by process %d", os.Getpid())) {
		t.Errorf("second process: %v\n%s", err, output)
	}
	put(t, s, newMessage("t", 0, "unharmed"))
}

// openInChild is the second process of TestOpen_RejectsALockedDirectory.
func openInChild(t *testing.T, dir string) {
	s, err := Open(dir, small(Options{CommitLogFileBytes: fileBytes}))
	if err == nil {
		s.Close()
		t.Fatal("opened a directory that another process has open")
	}
	var locked *LockedError
	if !errors.As(err, &locked) || !strings.Contains(err.Error(), dir) {
		t.Fatalf("got %v, want a LockedError that names %s", err, dir)
	}
	t.Logf("locked by process %d", locked.HolderPID)
}

// In Graylog2/graylog2-server#1449 a lock file left by a crash prevented the start. Here the kernel
// holds the lock, so the mere existence of the file means nothing.
func TestOpen_IgnoresAStaleLockFile(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, records := written(t, o, true, fiveFiles()...)
	if err := os.WriteFile(storedir.Layout(dir).LockPath(), []byte("4711"), 0o644); err != nil {
		t.Fatal(err)
	}
	checkContinues(t, dir, o, records)
}

// In apache/rocketmq#8859 preallocation created the same file twice. Of two concurrent creators,
// one succeeds with an intact file and the other gets an error.
func TestLogFile_IsCreatedOnlyOnce(t *testing.T) {
	dir := scratch(t)
	s := openStore(t, dir, small(Options{}))
	path := filepath.Join(scratch(t), segment.FileName(0))
	o := partsOf(s).LogOptions().Files
	results := make(chan error, 2)
	files := make(chan *segment.File, 2)
	for range 2 {
		go func() {
			f, err := segment.Create(path, 0, &o)
			if f != nil {
				files <- f
			}
			results <- err
		}()
	}
	a, b := <-results, <-results
	if (a == nil) == (b == nil) {
		t.Fatalf("two creators of one file: %v and %v, want one to win", a, b)
	}
	if err := errors.Join(a, b); !errors.Is(err, os.ErrExist) || !strings.Contains(err.Error(), path) {
		t.Errorf("the other creator got %v", err)
	}
	f := <-files
	if info, err := os.Stat(path); err != nil || info.Size() != f.Size() {
		t.Errorf("the winner's file: %v, %v", info, err)
	}
	f.Shutdown()
}

func TestOpen_RejectsACorruptBodyInTheLastRecord(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	last := put(t, s, newMessage("t", 0, "body"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0))
	flip := func() {
		b, err := os.ReadFile(path)
		if err == nil {
			b[bytes.Index(b, []byte("ody"))-1] ^= 1
			err = os.WriteFile(path, b, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	flip()
	defer flip() // the final audit needs a valid store
	var corruption *CorruptionError
	if _, err := Open(dirOf(s), o); !errors.As(err, &corruption) || corruption.Offset != last.PhysicalOffset {
		t.Errorf("got %v, want corruption at %d", err, last.PhysicalOffset)
	}
}
