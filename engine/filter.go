package engine

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A Filter selects the messages that [Store.Get] and [Store.Consume] deliver. [Tags] returns a ready-made one.
//
// Get first calls MatchEntry with the tags code from the queue entry, which is the hash of the
// message's tags. This avoids reading the message. If MatchEntry returns true, Get reads the
// message and calls MatchRecord, which must not keep rec. MatchEntry may be called more
// than once for an entry, and for entries that follow the result.
type Filter interface {
	MatchEntry(tagsCode int64) bool
	MatchRecord(rec *message.Record) bool
}

// A BitMapFilter is a [Filter] that also checks the filter bitmap in a message's queue extension
// entry (see Options.ConsumeQueueExt). MatchBitMap is called before MatchEntry, and only if the
// message has a bitmap. This package never writes bitmaps; a RocketMQ broker writes them if
// enableCalcFilterBitMap is set.
type BitMapFilter interface {
	Filter
	MatchBitMap(bits []byte) bool
}

// matchEntry reports whether filter accepts the entry of q that has the given tagsCode, and returns
// the hash of the message's tags. That is normally tagsCode itself. With Options.ConsumeQueueExt,
// tagsCode is instead the address of an extension entry, which holds the hash and an optional
// filter bitmap.
func matchEntry(q *consumequeue.Queue, tagsCode int64, filter Filter) (hash int64, accepted bool) {
	if !consumequeue.IsExtAddress(tagsCode) {
		return tagsCode, filter.MatchEntry(tagsCode)
	}
	ext, ok := q.ReadExt(tagsCode)
	if !ok {
		return tagsCode, filter.MatchEntry(tagsCode)
	}
	bitMapFilter, checksBitMaps := filter.(BitMapFilter)
	if checksBitMaps && len(ext.Filter) > 0 && !bitMapFilter.MatchBitMap(ext.Filter) {
		return ext.TagsCode, false
	}
	return ext.TagsCode, filter.MatchEntry(ext.TagsCode)
}

// A TagFilter is a [Filter] that accepts messages with one of a set of tags. Create one with
// [Tags]. It compares the hash in the queue entry first, and then the tags themselves.
type TagFilter struct {
	tags  []string
	codes []int64
}

// Tags returns a [Filter] that accepts the messages whose TAGS property equals one of tags. The tag ""
// matches a message without one. Tags keeps no reference to the slice.
//
// A consumer's position passes the rejected messages for good. [Store.Consume] therefore refuses a list that
// is probably a mistake: one with no tag other than "", a tag with spaces around it, and RocketMQ's
// expressions "*" and "a || b".
func Tags(tags ...string) TagFilter {
	f := TagFilter{tags: slices.Clone(tags)}
	for _, t := range tags {
		f.codes = append(f.codes, int64(message.StringHash(t)))
	}
	return f
}

// checkFilter returns ErrInvalidArgument if filter is a TagFilter that Consume refuses.
func checkFilter(filter Filter) error {
	if pointer, ok := filter.(*TagFilter); ok && pointer != nil {
		filter = *pointer
	}
	f, ok := filter.(TagFilter)
	if !ok {
		return nil
	}
	const allMessages = "to get all messages, leave Filter nil"
	if strings.Join(f.tags, "") == "" {
		return fmt.Errorf("%w: the filter has no tag; %s", ErrInvalidArgument, allMessages)
	}
	for _, tag := range f.tags {
		switch trimmed := strings.TrimSpace(tag); {
		case trimmed == "*":
			return fmt.Errorf("%w: the tag %q is no wildcard; %s", ErrInvalidArgument, tag, allMessages)
		case strings.Contains(tag, "||"):
			return fmt.Errorf(`%w: the tag %q is no expression; pass each tag by itself, as in Tags("paid", "sent")`,
				ErrInvalidArgument, tag)
		case trimmed != tag:
			return fmt.Errorf("%w: the tag %q has spaces around it; remove them", ErrInvalidArgument, tag)
		}
	}
	return nil
}

// MatchEntry implements [Filter]. It reports whether tagsCode is the hash of one of the tags. If
// the queue's extension file could not be read, tagsCode is an address in that file instead of a
// hash. MatchEntry then returns true and leaves the decision to MatchRecord.
func (f TagFilter) MatchEntry(tagsCode int64) bool {
	return consumequeue.IsExtAddress(tagsCode) || slices.Contains(f.codes, tagsCode)
}

// MatchRecord implements [Filter].
func (f TagFilter) MatchRecord(rec *message.Record) bool {
	tags, _ := rec.Properties.Get(message.PropertyTags) // a missing property counts as ""
	return slices.Contains(f.tags, string(tags))
}
