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

// TagsCodeOf is like [Record.TagsCode] for a caller that has already extracted the tags.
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

// IsTagsCode reports whether the given tags code is valid for the record's consume queue entry. For
// a delayed message, the code is the delivery time, which depends on a delay table that the record
// does not store. Any whole number of seconds after the store time is therefore accepted.
func (r *Record) IsTagsCode(code int64) bool {
	// With one level of 0 ms, the code of a delayed message is its store time. Without levels, it
	// is the hash of its tags. Any other message has the same code in both cases.
	zeroDelayCode := r.TagsCode(DelayLevels{0})
	delayed := zeroDelayCode != r.TagsCode(nil)
	if !delayed {
		return code == zeroDelayCode
	}
	const msPerSecond = 1000
	delayMs := code - zeroDelayCode
	return code >= zeroDelayCode && delayMs%msPerSecond == 0
}
