package torture

import (
	"math/rand/v2"

	"commitlab/engine"
	"commitlab/engine/message"
)

// Overrides holds the engine options that a torture run varies each time it opens the store.
type Overrides struct {
	MaxBodyBytes int64 `json:"maxBodyBytes"`
	// InvertCRC inverts the option set's value of appendCRC.
	InvertCRC   bool   `json:"invertCRC,omitempty"`
	DelayLevels string `json:"delayLevels"`
}

// The two values used for maxBodyBytes. Generated bodies are up to 20 KiB long, so the store must
// reject some of them under smallBody.
const (
	largeBody = 24 << 10
	smallBody = 1 << 10
)

// Values for the delayLevels option. Writers use two levels, so only a process that checks the
// store may get the last value, which has one level. Most rounds use quickLevels, under which every
// delayed message is due immediately.
var (
	quickLevels = []string{"0s 1s", "0s 5s", "0s"}
	slowLevels  = []string{"0s 1s", "1s 0s", "2s 1s", "0s"}
)

// hasRealDelays reports whether the delayed messages of a round may have nonzero delays. Only one
// round in four does, because the check has to wait for their delivery.
func hasRealDelays(seed uint64, round int) bool { return (uint64(round)^seed)%4 == 0 }

// randomOverrides returns random option overrides. slow allows nonzero delays, and puts says
// whether the process will put messages or only check the store.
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
