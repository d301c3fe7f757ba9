package message

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Names of the properties that the store reads or writes.
const (
	PropertyKeys      = "KEYS"       // keys for lookup by key, separated by spaces
	PropertyTags      = "TAGS"       // the tag by which consumers filter
	PropertyUniqueKey = "UNIQ_KEY"   // unique ID set by the producer; indexed like a key
	PropertyWait      = "WAIT"       // "false" makes Put return without waiting for a flush
	PropertyDelay     = "DELAY"      // delay level in decimal, from 1; see DelayLevels
	PropertyRealTopic = "REAL_TOPIC" // destination topic of a delayed message
	PropertyRealQueue = "REAL_QID"   // destination queue id of a delayed message
	PropertyRecordCRC = "__CRC32#"   // CRC of the whole record; see Limits.AppendCRC

)

// propertyRetryTopic marks a copy that a broker has made of a message for a consumer's retry.
const propertyRetryTopic = "RETRY_TOPIC"

// propertyInnerNum marks a message as a RocketMQ inner batch.
const propertyInnerNum = "INNER_NUM"

// Names of the properties that request an exact delivery time. Such messages need the timer service
// of RocketMQ 5, which this store does not implement.
const (
	timerPrefix            = "TIMER_"
	PropertyDeliverMs      = timerPrefix + "DELIVER_MS" // epoch ms
	PropertyDelaySec       = timerPrefix + "DELAY_SEC"
	PropertyDelayMs        = timerPrefix + "DELAY_MS"
	propertyTimerProcessed = timerPrefix + "OUT_MS"
)

const (
	nameSeparator     = 0x01 // between name and value
	propertySeparator = 0x02 // after a value
)

// ErrProperty means that a property name or value is empty or contains a separator byte.
var ErrProperty = errors.New("invalid message property")

// Properties holds the name-value pairs of a message, such as its tag and keys. The zero value is
// empty and ready to use. Add pairs with [Properties.Set] and read them with [Properties.Get].
//
// Use the result of each method that returns Properties. No method writes to the receiver's bytes
// or to its spare capacity, so copies of a [Message] do not change each other.
//
// The bytes are in RocketMQ's encoding:
//
//	name 0x01 value 0x02 name 0x01 value 0x02 …
//
// RocketMQ 4.9.1 to 5.1.4 omit the final 0x02, and both forms are accepted. Pairs with an empty
// name, an empty value or no 0x01 are ignored. If a name occurs twice, the last value applies.
type Properties []byte

// Get returns the value of the named property and reports whether the property exists. The value
// points into p and is never empty if ok is true.
func (p Properties) Get(name string) (value []byte, ok bool) {
	if name == "" || strings.IndexByte(name, nameSeparator) >= 0 {
		return nil, false // no valid property has such a name
	}
	valueStart := len(name) + 1 // after the name and its separator
	for rest := []byte(p); len(rest) > valueStart; {
		var pair []byte
		pair, rest = cutPair(rest)
		if hasName(pair, name) && len(pair) > valueStart {
			value, ok = pair[valueStart:], true // continue, because the last duplicate applies
		}
	}
	return value, ok
}

// has reports whether the named property exists. An empty one counts as absent.
func (p Properties) has(name string) bool {
	_, ok := p.Get(name)
	return ok
}

// All iterates over the names and values in stored order, including duplicate names. The slices
// point into p.
func (p Properties) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for rest := []byte(p); len(rest) > 0; {
			var pair []byte
			pair, rest = cutPair(rest)
			name, value, _ := bytes.Cut(pair, []byte{nameSeparator})
			if len(name) == 0 || len(value) == 0 { // a malformed pair counts as absent
				continue
			}
			if !yield(slices.Clip(name), value) {
				return
			}
		}
	}
}

// DispatchValues holds the property values that the store needs to add a record to its consume
// queues and to the key index. The slices point into the properties and are nil for missing
// properties.
type DispatchValues struct {
	UniqueKey, Keys, Tags []byte
}

// DispatchValues returns the property values that the dispatcher needs to add a record to its
// queues and to the index. It makes a single pass, which is faster than calling [Properties.Get]
// for each.
func (p Properties) DispatchValues() (values DispatchValues) {
	for rest := []byte(p); len(rest) > 0; {
		firstByte := rest[0]
		var pair []byte
		pair, rest = cutPair(rest)
		// The three names differ in their first byte, so that byte selects the only possible match.
		var field *[]byte
		var candidateName string
		switch firstByte {
		case PropertyUniqueKey[0]:
			field, candidateName = &values.UniqueKey, PropertyUniqueKey
		case PropertyKeys[0]:
			field, candidateName = &values.Keys, PropertyKeys
		case PropertyTags[0]:
			field, candidateName = &values.Tags, PropertyTags
		default:
			continue
		}
		valueStart := len(candidateName) + 1 // after the name and its separator
		if hasName(pair, candidateName) && len(pair) > valueStart {
			*field = pair[valueStart:]
		}
	}
	return values
}

// Keys iterates over the space-separated keys in [PropertyKeys]. It skips empty keys but not
// duplicates. The slices point into p.
func (p Properties) Keys() iter.Seq[[]byte] {
	return func(yield func(key []byte) bool) {
		keys, _ := p.Get(PropertyKeys)
		for key := range bytes.SplitSeq(keys, []byte{' '}) {
			if len(key) > 0 && !yield(key) {
				return
			}
		}
	}
}

// HasKey reports whether key is the message's unique key or one of its [Properties.Keys].
func (p Properties) HasKey(key string) bool {
	if unique, ok := p.Get(PropertyUniqueKey); ok && string(unique) == key {
		return true
	}
	for word := range p.Keys() {
		if string(word) == key {
			return true
		}
	}
	return false
}

// Append adds a property without checking whether the name already exists. It fails with
// [ErrProperty] if the name or the value is empty or contains the separator byte 0x01 or 0x02.
func (p Properties) Append(name, value string) (Properties, error) {
	const mostSeparators = 3 // one each after p, the name and the value
	buffer := make([]byte, 0, len(p)+len(name)+len(value)+mostSeparators)
	buffer, err := AppendProperty(append(buffer, p...), name, value)
	if err != nil {
		return p, err
	}
	return slices.Clip(buffer), nil
}

// AppendProperty is like [Properties.Append], for a caller that reuses a buffer to avoid
// allocations. Like the built-in append, it writes to the spare capacity of the buffer.
func AppendProperty(buffer []byte, name, value string) ([]byte, error) {
	if err := checkProperty(name, value); err != nil {
		return buffer, err
	}
	if Properties(buffer).lacksFinalSeparator() {
		buffer = append(buffer, propertySeparator)
	}
	buffer = append(buffer, name...)
	buffer = append(buffer, nameSeparator)
	buffer = append(buffer, value...)
	return append(buffer, propertySeparator), nil
}

// Set adds a property, replacing any existing property with that name. It fails with [ErrProperty]
// if the name or the value is empty or contains the separator byte 0x01 or 0x02.
func (p Properties) Set(name, value string) (Properties, error) {
	if err := checkProperty(name, value); err != nil { // first, so that an error deletes nothing
		return p, err
	}
	return p.Delete(name).Append(name, value)
}

// Delete returns a copy of p without any property of the given name, or p itself if there is no
// such property.
func (p Properties) Delete(name string) Properties {
	if strings.ContainsAny(name, separators) { // no property can have such a name
		return p
	}
	kept := make(Properties, len(p))
	n := p.copyWithout(kept, name)
	if n < len(p) {
		return kept[:n:n]
	}
	return p
}

// copyWithout copies p to dst, omitting the named property, and returns the number of bytes copied.
func (p Properties) copyWithout(dst []byte, name string) (n int) {
	for rest := []byte(p); len(rest) > 0; {
		pair, next := cutPair(rest)
		if !hasName(pair, name) {
			withSeparator := rest[:len(rest)-len(next)]
			n += copy(dst[n:], withSeparator)
		}
		rest = next
	}
	return n
}

// specialProperties has a flag for each property that affects how a message is stored.
type specialProperties struct{ isInnerBatch, listsLightQueues, hasRecordCRC, hasDelay, wantsExactTime, noWait bool }

// findSpecial finds the properties that affect how a message is stored, such as a delay level. It
// runs for every message, so it makes a single pass and compares a name only if its first byte
// matches.
func (p Properties) findSpecial() (found specialProperties) {
	for rest := []byte(p); len(rest) > 0; {
		// rest starts at the name of a property.
		switch rest[0] {
		case propertyInnerNum[0]: // PropertyLightQueues has the same first byte
			found.isInnerBatch = found.isInnerBatch || hasName(rest, propertyInnerNum)
			found.listsLightQueues = found.listsLightQueues || hasName(rest, PropertyLightQueues)
		case PropertyRecordCRC[0]:
			found.hasRecordCRC = found.hasRecordCRC || hasName(rest, PropertyRecordCRC)
		case PropertyDelay[0]:
			found.hasDelay = found.hasDelay || hasName(rest, PropertyDelay)
		case timerPrefix[0]: // TAGS has the same first byte
			if bytes.HasPrefix(rest, []byte(timerPrefix)) {
				found.wantsExactTime = p.wantsExactTime() // depends on several properties, so it searches all of p
			}
		case PropertyWait[0]:
			if hasName(rest, PropertyWait) {
				valueStart := len(PropertyWait) + 1 // after the name and its separator
				value, _ := cutPair(rest[valueStart:])
				if len(value) > 0 { // an empty property counts as absent
					found.noWait = string(value) == "false"
				}
			}
		}
		pairEnd := bytes.IndexByte(rest, propertySeparator)
		if pairEnd < 0 {
			break
		}
		rest = rest[pairEnd+1:]
	}
	return found
}

// wantsExactTime reports whether the message requests an exact delivery time and has not yet been
// processed by RocketMQ's timer.
func (p Properties) wantsExactTime() bool {
	requested := p.has(PropertyDeliverMs) || p.has(PropertyDelaySec) || p.has(PropertyDelayMs)
	return requested && !p.has(propertyTimerProcessed)
}

// lacksFinalSeparator reports whether the separator after the last property is missing.
func (p Properties) lacksFinalSeparator() bool { return len(p) > 0 && p[len(p)-1] != propertySeparator }

// cutPair splits b into its first name-value pair and the remaining bytes.
func cutPair(b []byte) (pair, rest []byte) {
	if i := bytes.IndexByte(b, propertySeparator); i >= 0 {
		return b[:i:i], b[i+1:]
	}
	return slices.Clip(b), nil
}

// hasName reports whether pair starts with a property of the given name.
func hasName(pair []byte, name string) bool {
	return len(pair) > len(name) && pair[len(name)] == nameSeparator && string(pair[:len(name)]) == name
}

// separators are the bytes that must not appear in a property name or value.
const separators = string(rune(nameSeparator)) + string(rune(propertySeparator))

func checkProperty(name, value string) error {
	if name == "" || strings.ContainsAny(name, separators) {
		return fmt.Errorf("%w: name %q is empty or contains the separator byte 0x01 or 0x02", ErrProperty, name)
	}
	if value == "" || strings.ContainsAny(value, separators) {
		return fmt.Errorf("%w: value %q of property %s is empty or contains the separator byte 0x01 or 0x02",
			ErrProperty, value, name)
	}
	return nil
}
