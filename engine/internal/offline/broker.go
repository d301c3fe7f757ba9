package offline

import (
	"log/slog"
	"strings"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
)

// A Broker is what a RocketMQ broker has saved in the store directory about its topics and consumer
// groups. It has nothing to warn about if no broker has used the store.
type Broker struct {
	dir      storedir.Layout
	logger   *slog.Logger
	backlogs []backlog
}

// A backlog is the range of a queue that a consumer group of a RocketMQ broker has not read.
type backlog struct {
	topicAndGroup string // "topic@group"
	topic         string
	queue         *consumequeue.Queue
	firstUnread   int64 // queue offset of the first unread message that is still stored
}

// LoadBroker finds the messages that the broker's consumer groups have not read, in a log that
// starts at logMin. Call it before deleting any messages.
func LoadBroker(dir storedir.Layout, queues *consumequeue.Table, logMin int64, logger *slog.Logger) *Broker {
	offsets, err := dir.LoadConsumerOffsets()
	if err != nil { // not fatal, because the offsets are used only for warnings
		logger.Warn("cannot check whether the broker's consumer groups have read the messages that are deleted",
			"err", err)
	}
	broker := &Broker{dir: dir, logger: logger}
	for topicAndGroup, offsetByQueue := range offsets {
		topic, _, _ := strings.Cut(topicAndGroup, "@")
		for id, offset := range offsetByQueue {
			if q := queues.Get(topic, id); q != nil {
				firstUnread := max(offset, q.MinUnexpired(logMin))
				unread := backlog{topicAndGroup: topicAndGroup, topic: topic, queue: q, firstUnread: firstUnread}
				broker.backlogs = append(broker.backlogs, unread)
			}
		}
	}
	return broker
}

// WarnUnreadBefore logs how many unread messages the broker's consumer groups lose if the log is
// deleted up to the offset logMin. As a side effect, the queues then treat those messages as
// expired. Call it only after the deletion or in a dry run.
func (br *Broker) WarnUnreadBefore(logMin int64) {
	br.warnUnread(func(b backlog) int64 { return b.queue.MinUnexpired(logMin) })
}

// WarnDeletedTopic logs a warning if the broker's consumer groups have unread messages in a topic,
// and another if the broker's topic table lists the topic. Call it before deleting the topic.
func (br *Broker) WarnDeletedTopic(topic string) {
	br.warnUnread(func(b backlog) (deletedToQueueOffset int64) {
		if b.topic != topic {
			return 0 // no message of another topic is deleted
		}
		return b.queue.Max()
	})
	if br.dir.BrokerTopics()[topic] {
		br.logger.Warn("the topic stays in config/topics.json, so the broker will still offer it and accept messages for it; remove it there with mqadmin deleteTopic",
			"topic", topic)
	}
}

// warnUnread logs how many unread messages each consumer group loses in a deletion. deletedTo
// returns the queue offset below which the messages of a backlog's queue are deleted.
func (br *Broker) warnUnread(deletedTo func(backlog) int64) {
	unread := make(map[string]int64)
	for _, b := range br.backlogs {
		if lost := deletedTo(b) - b.firstUnread; lost > 0 {
			unread[b.topicAndGroup] += lost
		}
	}
	if len(unread) > 0 {
		br.logger.Warn("the deletion includes messages that consumer groups have not read, according to config/consumerOffset.json",
			"messagesByTopicAndGroup", unread)
	}
}
