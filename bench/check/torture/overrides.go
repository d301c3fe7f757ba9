package torture

import (
	"math/rand/v2"

	"commitlab/engine"
	"commitlab/engine/message"
)

// Overrides holds the engine options that the crash test varies each time it opens the store.
type Overrides struct {
	MaxBodyBytes int64 `json:"maxBodyBytes"`
	// InvertCRC opens the store with the opposite of its configured appendCRC option.
	InvertCRC   bool   `json:"invertCRC,omitempty"`
	DelayLevels string `json:"delayLevels"`
}

// These are the two values that the crash test uses for the maxBodyBytes option. Generated bodies
// are up to 20 KiB long, so the store must reject some of them with the smaller limit.
const (
	largeBody = 24 << 10
	smallBody = 1 << 10
)

// These are the values that the crash test uses for the delayLevels option. Most rounds use
// quickLevels, with which the test's delayed messages are due immediately. The last value of each
// list has too few levels for the writers, so it is used only when checking the store.
var (
	quickLevels = []string{"0s 1s", "0s 5s", "0s"}
	slowLevels  = []string{"0s 1s", "1s 0s", "2s 1s", "0s"}
)

// hasRealDelays reports whether delayed messages may have nonzero delays in the given round of the
// crash test. That is true for only one round in four, because checking the store then has to wait
// for their delivery.
func hasRealDelays(seed uint64, round int) bool { return (uint64(round)^seed)%4 == 0 }

// randomOverrides returns random values for the store options that the crash test varies. The slow
// argument allows nonzero message delays. The parameter "puts" is true if the process will write
// messages, and false if it only checks the store.
func randomOverrides(rng *rand.Rand, slow, puts bool) Overrides {
	choices := quickLevels
	if slow {
		choices = slowLevels
	}
	if puts {
		choices = choices[:len(choices)-1]
	}
	l := Overrides{MaxBodyBytes: largeBody, InvertCRC: rng.IntN(4) == 0, DelayLevels: choices[rng.IntN(len(choices))]}
	if rng.IntN(3) == 0 {
		l.MaxBodyBytes = smallBody
	}
	return l
}

// apply writes the overrides into o.
func (l Overrides) apply(o *engine.Options) {
	o.MaxBodyBytes, o.DelayLevels = l.MaxBodyBytes, l.DelayLevels
	o.AppendCRC = o.AppendCRC != l.InvertCRC
}

// delayMs returns the delay in milliseconds of a delay level. Levels start at 1.
func (l Overrides) delayMs(level int) int64 {
	table, err := message.ParseDelayLevels(l.DelayLevels)
	if err != nil {
		panic(err) // the delay levels are constants of this package
	}
	return table.DeliverAtMs(table.Cap(level), 0)
}
