package message

import "bytes"

// RocketMQ's light message queues (LMQ) are additional consume queues for messages of other topics.
// The store does not support them, and recognizes them only to reject them.
const (
	LightTopicPrefix    = "%LMQ%"                // begins the name of a light queue
	PropertyLightQueues = "INNER_MULTI_DISPATCH" // lists the light queues of a message
)

// UsesLightQueues reports whether the record is addressed to a light queue.
func (r *Record) UsesLightQueues() bool {
	return bytes.HasPrefix(r.Topic, []byte(LightTopicPrefix)) || r.Properties.has(PropertyLightQueues)
}
