package interop

import (
	"fmt"

	"commitlab/bench/internal/configs"
	"commitlab/engine"
	"commitlab/engine/message"
)

// A Result is the outcome of one put or batch in a script: the offsets of its first message, and
// the number of bytes and messages written. The Java program prints the same JSON. Status is the
// name of a RocketMQ PutMessageStatus.
type Result struct {
	Kind            string `json:"kind"` // always "put"
	OperationNumber int    `json:"n"`
	Status          string `json:"status"`
	Offset          int64  `json:"offset"`
	Bytes           int    `json:"bytes"`
	QueueOffset     int64  `json:"queueOffset"`
	Messages        int    `json:"messages"`
}

// Options returns a copy of o with the file sizes and delay levels from the script header.
func (h Header) Options(o engine.Options) engine.Options {
	o.CommitLogFileBytes = h.CommitLogFileBytes
	o.ConsumeQueueFileBytes = h.ConsumeQueueFileBytes
	o.IndexSlots = h.IndexSlots
	o.IndexItems = h.IndexItems
	o.DelayLevels = h.DelayLevels
	if h.ConsumeQueueExtFileBytes > 0 {
		o.ConsumeQueueExt = true
		o.ConsumeQueueExtFileBytes = h.ConsumeQueueExtFileBytes
	}
	return configs.IgnoreDiskUsage(o)
}

// Apply runs the test script's operations on the store in order, skipping those that the given
// RocketMQ release does not support. It passes the result of every put or batch to the callback. A
// script contains only valid operations, so Apply stops at the first error.
func (s *Script) Apply(store *engine.Store, release Release, onResult func(Result) error) error {
	for _, op := range s.supportedBy(release) {
		if op.Kind == "delete" {
			if err := store.DeleteTopic(op.Topic); err != nil {
				return fmt.Errorf("operation %d: %w", op.Number, err)
			}
			continue
		}
		result, err := op.put(store)
		if err != nil {
			return fmt.Errorf("operation %d (%s to queue %s/%d): %w",
				op.Number, op.Kind, op.Messages[0].Topic, op.Messages[0].QueueID, err)
		}
		if err := onResult(result); err != nil {
			return err
		}
	}
	return nil
}

// put runs a put or batch operation on the store and sums up its results.
func (o *Operation) put(s *engine.Store) (Result, error) {
	var batch []message.Message
	for i := range o.Messages {
		batch = append(batch, *o.Messages[i].engineMessage())
	}
	var putResults []engine.PutResult
	var err error
	if o.Kind == "batch" {
		putResults, err = s.PutBatch(batch)
	} else {
		putResults = make([]engine.PutResult, 1)
		putResults[0], err = s.Put(&batch[0])
	}
	if err != nil {
		return Result{}, err
	}
	result := Result{
		Kind:            "put",
		OperationNumber: o.Number,
		Status:          "PUT_OK",
		Messages:        len(putResults),
		Offset:          putResults[0].PhysicalOffset,
		QueueOffset:     putResults[0].QueueOffset,
	}
	for _, p := range putResults {
		result.Bytes += int(p.Size)
	}
	return result, nil
}
