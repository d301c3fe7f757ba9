package scenario

import (
	"fmt"

	"commitlab/bench/workload"
	"commitlab/engine/message"
)

// recordsPerWorker is the number of encoded records that a baseline worker cycles through. It is
// small so that they stay in the L1 cache, as a newly created message would.
const recordsPerWorker = 16

// A record is one encoded message.
type record struct {
	bytes []byte
	body  []byte // subslice of bytes
}

// crcOffset is the position of the body CRC in a record, after the size and the magic number.
const crcOffset = 8

// encodeRecords encodes a worker's first messages in the commit log's record format.
func encodeRecords(w *workload.Workload, worker int) ([]record, error) {
	g := w.Generator(worker)
	records := make([]record, recordsPerWorker)
	for i := range records {
		m := g.Next()
		plan, err := message.Prepare(m, message.Limits{MaxBodyBytes: w.Spec().Body.Max()})
		if err != nil {
			return nil, fmt.Errorf("encode message %d of worker %d: %w", i, worker, err)
		}
		b := make([]byte, plan.Size)
		plan.Encode(b, m, int64(i), 0, 0)
		decoded, err := message.Decode(b)
		if err != nil {
			return nil, fmt.Errorf("decode message %d of worker %d: %w", i, worker, err)
		}
		records[i] = record{bytes: b, body: decoded.Body}
	}
	return records, nil
}

// RecordBytes returns the mean size of a workload's encoded records. The overhead per record is
// estimated from the first messages.
func RecordBytes(spec workload.Spec) (float64, error) {
	w, err := workload.New(spec)
	if err != nil {
		return 0, err
	}
	records, err := encodeRecords(w, 0)
	if err != nil {
		return 0, err
	}
	overhead := 0
	for _, r := range records {
		overhead += len(r.bytes) - len(r.body)
	}
	return spec.Body.Mean() + float64(overhead)/float64(len(records)), nil
}
