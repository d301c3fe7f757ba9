package storedir

import "fmt"

// A QueueEnd is where a consume queue ends. The file config/queueEnds.json, which RocketMQ ignores,
// is an array of them. It lists the queues whose last record retention has deleted before their
// last entry was durable. During a repair, it lists all queues that have no record in the log.
type QueueEnd struct {
	Topic      string `json:"topic"`
	ID         int32  `json:"queue"`
	NextOffset int64  `json:"next"`   // queue offset of the next message
	LogEnd     int64  `json:"logEnd"` // log offset after the last record
}

// QueueEndsPath returns the path of the file that lists the ends of queues; see QueueEnd.
func (l Layout) QueueEndsPath() string { return l.configFile("queueEnds.json") }

// LoadQueueEnds returns the saved ends of queues. A missing file gives an empty list.
func (l Layout) LoadQueueEnds() (ends []QueueEnd, err error) {
	const consequence = "a queue whose messages have all expired may reuse offsets"
	if err := loadJSON(l.QueueEndsPath(), &ends); err != nil {
		return nil, withRemedy(err, consequence)
	}
	for _, e := range ends {
		namesQueue := e.Topic != "" && e.ID >= 0
		if !namesQueue || e.NextOffset <= 0 || e.LogEnd <= 0 {
			err := fmt.Errorf("load %s: got %+v, expected a topic, a queue ID and positive offsets",
				l.QueueEndsPath(), e)
			return nil, withRemedy(err, consequence)
		}
	}
	return ends, nil
}

// SaveQueueEnds durably replaces the saved ends of queues. An empty list removes the file.
func (l Layout) SaveQueueEnds(ends []QueueEnd) error {
	if len(ends) == 0 {
		return removeIfExists(l.QueueEndsPath())
	}
	return l.saveJSON(l.QueueEndsPath(), ends)
}
