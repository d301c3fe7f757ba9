package message

import (
	"fmt"
	"strconv"
	"strings"
)

// DefaultDelayLevels is RocketMQ's default table of delays, in the syntax of [ParseDelayLevels].
const DefaultDelayLevels = "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h"

// unknownDelayMs is the delay for a level that is not in the table.
const unknownDelayMs = 1000

// DelayLevels holds the delay of each delay level in milliseconds, starting with level 1. A message
// selects a level with [PropertyDelay].
type DelayLevels []int64

// maxDelayDays limits a delay so that the delivery time cannot overflow.
const maxDelayDays = 10_000

// ParseDelayLevels parses a list of delays separated by single spaces, such as "1s 5m 2h". Each
// delay is an integer followed by s, m, h or d, and may be at most 10,000 days.
func ParseDelayLevels(s string) (DelayLevels, error) {
	msPerUnit := map[byte]int64{'s': 1000, 'm': 60_000, 'h': 3_600_000, 'd': 86_400_000}
	maxDelayMs := maxDelayDays * msPerUnit['d']
	var levels DelayLevels
	for i, word := range strings.Split(s, " ") {
		if word == "" {
			return nil, fmt.Errorf("delay level %d in %q is empty", i+1, s)
		}
		last := len(word) - 1
		unitMs, known := msPerUnit[word[last]]
		count, err := strconv.ParseInt(word[:last], 10, 64)
		wellFormed := known && err == nil && count >= 0
		if !wellFormed || count > maxDelayMs/unitMs { // count*unitMs could overflow
			return nil, fmt.Errorf("delay level %d is %q; expected an integer followed by s, m, h or d, at most %dd",
				i+1, word, maxDelayDays)
		}
		levels = append(levels, count*unitMs)
	}
	return levels, nil
}

// Cap returns level, or the highest level in the table if level exceeds it.
func (d DelayLevels) Cap(level int) int { return min(level, len(d)) }

// DeliverAtMs returns the delivery time of a message with the given delay level and store time.
// Both times are Unix times in milliseconds. A level that is not in the table has a delay of one
// second.
func (d DelayLevels) DeliverAtMs(level int, storeTimestampMs int64) int64 {
	if level < 1 || level > len(d) {
		return storeTimestampMs + unknownDelayMs
	}
	return storeTimestampMs + d[level-1]
}
