package engine

import (
	"slices"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A Filter selects messages. MatchEntry is called first, which is cheap, and
// MatchRecord for those that pass.
type Filter interface {
	MatchEntry(tagsCode int64) bool
	MatchRecord(rec *message.Record) bool
}

// A BitMapFilter is a Filter that also looks at the bit map which a message may have in the
// extension of its queue (option consumeQueueExt), before MatchEntry. The store writes none;
// RocketMQ's broker does, with enableCalcFilterBitMap.
type BitMapFilter interface {
	Filter
	MatchBitMap(bits []byte) bool
}

// matchEntry reports whether a filter passes a unit, by what the extension has of it if its
// tags code is an address there.
func matchEntry(q *consumequeue.Queue, tagsCode int64, filter Filter) bool {
	if ext, ok := q.Extended(tagsCode); ok {
		if f, looks := filter.(BitMapFilter); looks && len(ext.Filter) > 0 && !f.MatchBitMap(ext.Filter) {
			return false
		}
		tagsCode = ext.TagsCode
	}
	return filter.MatchEntry(tagsCode)
}

// A TagFilter passes messages with one of its tags: it compares the hash in the
// unit first, then the tags themselves.
type TagFilter struct {
	tags  []string
	codes []int64
}

// Tags returns a filter for messages whose TAGS property is one of tags.
func Tags(tags ...string) TagFilter {
	f := TagFilter{tags: tags}
	for _, t := range tags {
		f.codes = append(f.codes, int64(message.StringHash(t)))
	}
	return f
}

// MatchEntry implements Filter. An address of an extension unit that is not there, or not
// read, passes.
func (f TagFilter) MatchEntry(tagsCode int64) bool {
	return consumequeue.IsExtAddress(tagsCode) || slices.Contains(f.codes, tagsCode)
}

// MatchRecord implements Filter.
func (f TagFilter) MatchRecord(rec *message.Record) bool {
	tags, _ := rec.Properties.Get(message.PropertyTags)
	return slices.Contains(f.tags, string(tags))
}
