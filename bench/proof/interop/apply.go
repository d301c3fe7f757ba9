package interop

import (
	"fmt"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A Result is the outcome of an operation: the offset of its first message, and how
// many bytes and messages were written. RocketMQ's side writes the same line; Status
// is the name of its PutMessageStatus.
type Result struct {
	Kind        string `json:"kind"` // put
	Number      int    `json:"n"`
	Status      string `json:"status"`
	Offset      int64  `json:"offset"`
	Bytes       int    `json:"bytes"`
	QueueOffset int64  `json:"queueOffset"`
	Messages    int    `json:"messages"`
}

// Options returns the options of a store that holds the script: the sizes and the table
// of delays of the head, everything else as in o.
func (h Head) Options(o engine.Options) engine.Options {
	o.CommitLogFileBytes, o.ConsumeQueueFileBytes = h.CommitLogFileBytes, h.ConsumeQueueFileBytes
	o.IndexSlots, o.IndexItems, o.DelayLevels = h.IndexSlots, h.IndexItems, h.DelayLevels
	if h.ConsumeQueueExtFileBytes > 0 {
		o.ConsumeQueueExt, o.ConsumeQueueExtFileBytes = true, h.ConsumeQueueExtFileBytes
	}
	return o
}

// Apply puts the operations that a release can store into a store, in order, and
// calls each with every result. The first refusal is an error: no operation of a
// script should be refused.
func (s *Script) Apply(store *engine.Store, r Release, each func(Result) error) error {
	for _, o := range s.For(r) {
		if o.Kind == "delete" {
			if err := store.DeleteTopic(o.Topic); err != nil {
				return fmt.Errorf("operation %d: %w", o.Number, err)
			}
			continue
		}
		result, err := o.apply(store)
		if err != nil {
			return fmt.Errorf("put operation %d, a %s to %s/%d: %w", o.Number, o.Kind, o.Messages[0].Topic, o.Messages[0].QueueID, err)
		}
		if err := each(result); err != nil {
			return err
		}
	}
	return nil
}

func (o *Operation) apply(s *engine.Store) (Result, error) {
	var batch []message.Message
	for i := range o.Messages {
		batch = append(batch, *o.Messages[i].Encode())
	}
	var puts []engine.PutResult
	var err error
	if o.Kind == "batch" {
		puts, err = s.PutBatch(batch)
	} else {
		puts = make([]engine.PutResult, 1)
		puts[0], err = s.Put(&batch[0])
	}
	if err != nil {
		return Result{}, err
	}
	result := Result{
		Kind: "put", Number: o.Number, Status: "PUT_OK", Messages: len(puts), Offset: puts[0].PhysicalOffset, QueueOffset: puts[0].QueueOffset,
	}
	for _, p := range puts {
		result.Bytes += int(p.Size)
	}
	return result, nil
}
