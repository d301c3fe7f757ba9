package message

import "strconv"

// Topics that have a special meaning in RocketMQ.
const (
	RetryTopicPrefix = "%RETRY%"
	ScheduleTopic    = "SCHEDULE_TOPIC_XXXX"      // holds delayed messages; queue id = level - 1
	HalfTopic        = "RMQ_SYS_TRANS_HALF_TOPIC" // holds prepared transactional messages
	TimerTopic       = "rmq_sys_wheel_timer"      // holds messages for RocketMQ 5's timer
)

// TagsCode returns the tags code for the record's consume queue entry. This is the [StringHash] of
// its tags, or 0 if it has none. For a delayed message in [ScheduleTopic], it is the delivery time
// instead.
//
// A delay level that is not a number is ignored, whereas RocketMQ treats the record as corrupt.
func (r *Record) TagsCode(d DelayLevels) int64 {
	tags, _ := r.Properties.Get(PropertyTags)
	return r.TagsCodeOf(tags, d)
}

// TagsCodeOf returns the tags code for the record's consume queue entry: the delivery time for a
// delayed message, and otherwise the hash of tags. It is like [Record.TagsCode], for a caller that
// has already extracted the tags.
func (r *Record) TagsCodeOf(tags []byte, levels DelayLevels) int64 {
	if r.Topic.Is(ScheduleTopic) {
		if level := levels.Cap(r.delayLevel()); level > 0 {
			return levels.DeliverAtMs(level, r.StoreTimestamp)
		}
	}
	return int64(StringHash(tags))
}

// delayLevel returns the record's delay level, or 0 (no delay) if it is missing or not a number.
func (r *Record) delayLevel() int {
	delay, ok := r.Properties.Get(PropertyDelay)
	if !ok {
		return 0
	}
	level, err := strconv.ParseInt(string(delay), 10, 32)
	if err != nil {
		return 0
	}
	return int(level)
}

// IsTagsCode reports whether code is a valid tags code for the record's consume queue entry. For an
// ordinary message, the code must be the hash of its tags. For a delayed message, it is the
// delivery time. The record does not store the length of its delay, so any whole number of seconds
// after the store time is accepted.
func (r *Record) IsTagsCode(code int64) bool {
	// Only the code of a delayed message depends on the table of delays, so try two tables.
	zeroDelayCode := r.TagsCode(DelayLevels{0}) // every delay is 0 ms
	tagsHash := r.TagsCode(nil)                 // no message counts as delayed
	delayed := zeroDelayCode != tagsHash
	if !delayed {
		return code == tagsHash
	}
	const msPerSecond = 1000
	storeTimeMs := zeroDelayCode
	delayMs := code - storeTimeMs
	return code >= storeTimeMs && delayMs%msPerSecond == 0
}
