package storedir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"

	"commitlab/engine/fsutil"
)

// A page is the checkpoint file up to its last field, big-endian. The rest of its
// checkpointBytes is zero.
//
//	  0   8  the commit log is durable for records stored before, epoch ms
//	  8   8  the consume queues, in the same way
//	 16   8  the index, in the same way
//	 24   8  master flushed offset    (RocketMQ 5: replication, not used here)
//	 32   8  confirm offset           (RocketMQ 5: replication; here with the option Replicated)
//	 40   8  units are durable of the records before this offset (RocketMQ 5.5, whose
//	         recovery starts there; only written here, see Positions.QueuesDurable)
//	256   8  magic
//	264  24  the three times, again
//	288   8  queues: log offset        296  8  queues: sum
//	304   8  index: log offset         312  8  index: last record
//	320   8  delays: log offset        328  8  delays: sum
//	336   8  CRC-32 of [256, 336)
//	344   8  log: offset               352  8  the same, inverted
//	360   1  1 if the confirm offset is in force
//
// All of it lies in one sector. RocketMQ neither reads nor overwrites the bytes from 256
// on, which have the [Positions]. The times are there again so that positions are not
// believed after RocketMQ has used the directory: it moves the first copy only.
type page struct {
	Times                         [3]int64
	MasterFlushed, Confirm        int64
	QueuesOffset                  int64
	_                             [positionsAt - 48]byte
	Magic                         int64
	TimesAgain                    [3]int64
	QueuesDurable                 int64
	QueuesSum                     uint64
	Indexed, IndexEnd             int64
	DelaysSaved, DelaysSum        int64
	Sum                           int64
	LogDurable, LogDurableInverse int64
	Replicated                    bool
}

const (
	checkpointBytes = 4096
	pageBytes       = 361

	leastBytes   = 40 // what RocketMQ 4 writes
	positionsAt  = 256
	sumAt        = 336
	logDurableAt = 344
	replicatedAt = 360

	positionsMagic = 0x636c_6162_706f_7301
)

// encodePage returns the content of the file.
func encodePage(c Checkpoint) []byte {
	v := page{
		Times:         [3]int64{c.CommitLogMs, c.ConsumeQueueMs, c.IndexMs},
		MasterFlushed: c.MasterFlushedOffset, Confirm: c.ConfirmOffset, QueuesOffset: c.Positions.QueuesDurable,
		Replicated: c.Replicated,
	}
	if p := c.Positions; p.Known {
		v.Magic, v.TimesAgain = positionsMagic, v.Times
		v.QueuesDurable, v.QueuesSum = p.QueuesDurable, p.QueuesSum
		v.Indexed, v.IndexEnd = p.Indexed, p.IndexEnd
		v.DelaysSaved, v.DelaysSum = p.DelaysSaved, p.DelaysSum
		v.LogDurable, v.LogDurableInverse = p.LogDurable, ^p.LogDurable
	}
	b := make([]byte, checkpointBytes)
	encode(b, v)
	if c.Positions.Known {
		binary.BigEndian.PutUint64(b[sumAt:], uint64(crc32.ChecksumIEEE(b[positionsAt:sumAt])))
	}
	return b
}

// encode writes a value of fixed size to b.
func encode(b []byte, v any) {
	if _, err := binary.Encode(b, binary.BigEndian, v); err != nil {
		panic(err) // b is too short
	}
}

// decodePage reads a file. Its positions are zero unless they are whole and belong to
// its times.
func decodePage(path string, b []byte) (Checkpoint, error) {
	if len(b) < leastBytes {
		return Checkpoint{}, fmt.Errorf("checkpoint %s: %d bytes, expected %d", path, len(b), checkpointBytes)
	}
	full := make([]byte, pageBytes)
	copy(full, b)
	var v page
	if _, err := binary.Decode(full, binary.BigEndian, &v); err != nil {
		panic(err) // full is too short
	}
	c := Checkpoint{
		CommitLogMs: v.Times[0], ConsumeQueueMs: v.Times[1], IndexMs: v.Times[2],
		MasterFlushedOffset: v.MasterFlushed, ConfirmOffset: v.Confirm,
	}
	if v.Magic == positionsMagic && v.Sum == int64(crc32.ChecksumIEEE(full[positionsAt:sumAt])) &&
		v.LogDurableInverse == ^v.LogDurable && v.TimesAgain == v.Times &&
		min(v.LogDurable, v.QueuesDurable, v.Indexed, v.DelaysSaved) >= 0 {
		c.Replicated = v.Replicated
		c.Positions = Positions{
			Known: true, LogDurable: v.LogDurable, QueuesDurable: v.QueuesDurable, QueuesSum: v.QueuesSum,
			Indexed: v.Indexed, IndexEnd: v.IndexEnd, DelaysSaved: v.DelaysSaved, DelaysSum: v.DelaysSum,
		}
	}
	return c, nil
}

// A Checkpoint is the store time up to which each part of the store is durable, in
// epoch milliseconds; 0 means nothing is known.
type Checkpoint struct {
	CommitLogMs    int64 `json:"commitLogMs"`
	ConsumeQueueMs int64 `json:"consumeQueueMs"`
	IndexMs        int64 `json:"indexMs"`
	// MasterFlushedOffset is kept as found, for a broker that replicates.
	MasterFlushedOffset int64 `json:"masterFlushedOffset"`
	// ConfirmOffset is the log offset up to which readers may see messages, with the option
	// Replicated; else it is kept as found.
	ConfirmOffset int64 `json:"confirmOffset"`
	// Replicated reports that the store was last dispatched with that option. It is false unless
	// the positions are known: RocketMQ does not record its duplicationEnable.
	Replicated bool `json:"replicated,omitempty"`
	// Positions mean the same as the times, more exactly, if they are known.
	Positions Positions `json:"positions"`
}

// A CheckpointFile is the open checkpoint of a store. It is safe for concurrent
// use.
type CheckpointFile struct {
	f *os.File

	mu         sync.Mutex
	logDurable int64 // guarded by mu; as last noted
}

// OpenCheckpoint opens the checkpoint and reads it; a missing or empty one is
// created, durably, with zeros; on a full disk it stays empty. A file too short for its
// fields is an error.
func (l Layout) OpenCheckpoint() (*CheckpointFile, Checkpoint, error) {
	f, err := fsutil.OpenFile(l.Checkpoint(), os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, Checkpoint{}, fmt.Errorf("open checkpoint: %w", err)
	}
	file := &CheckpointFile{f: f}
	c, err := l.ReadCheckpoint()
	if info, statErr := f.Stat(); err == nil && statErr == nil && info.Size() == 0 {
		if err = file.Save(c); fsutil.IsDiskFull(err) {
			err = nil
		}
		err = errors.Join(err, fsutil.SyncDir(filepath.Dir(f.Name())))
	} else {
		err = errors.Join(err, statErr)
	}
	if err != nil {
		return nil, Checkpoint{}, errors.Join(err, f.Close())
	}
	return file, c, nil
}

// ReadCheckpoint reads the checkpoint and changes nothing. A missing file is an
// error that is fs.ErrNotExist; an empty one is all zeros, as for OpenCheckpoint.
func (l Layout) ReadCheckpoint() (Checkpoint, error) {
	b, err := os.ReadFile(l.Checkpoint())
	if err != nil {
		return Checkpoint{}, fmt.Errorf("read checkpoint: %w", err)
	}
	if len(b) == 0 {
		return Checkpoint{}, nil
	}
	return decodePage(l.Checkpoint(), b)
}

// Save makes v durable in place. All fields lie in one sector, so a power cut leaves
// the old or the new values. A larger log offset of NoteLogDurable stays.
func (c *CheckpointFile) Save(v Checkpoint) error {
	c.mu.Lock()
	v.Positions.LogDurable = max(v.Positions.LogDurable, c.logDurable)
	_, err := c.f.WriteAt(encodePage(v), 0)
	c.mu.Unlock()
	if err != nil {
		return fmt.Errorf("write checkpoint of %d bytes: %w", checkpointBytes, fsutil.WithFreeSpace(c.f.Name(), err))
	}
	if err := c.f.Sync(); err != nil {
		return fmt.Errorf("sync checkpoint: %w", err)
	}
	return nil
}

// NoteLogDurable writes the durable offset of the log into a checkpoint with known
// positions, and syncs nothing: a killed process leaves it, a power cut may take it back
// to what was saved. It costs one small write. An empty file on a full disk stays empty.
func (c *CheckpointFile) NoteLogDurable(offset int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var b [replicatedAt - logDurableAt]byte
	encode(b[:], [2]int64{offset, ^offset})
	if _, err := c.f.WriteAt(b[:], logDurableAt); err != nil && !fsutil.IsDiskFull(err) {
		return fmt.Errorf("write checkpoint: %w", err)
	}
	c.logDurable = offset
	return nil
}

// Close closes the file and saves nothing.
func (c *CheckpointFile) Close() error { return c.f.Close() }
