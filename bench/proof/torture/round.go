package torture

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
)

// An Ending is the way in which a child process ends: "kill", "power", "full", "sync" or "close".
// The package comment describes each.
type Ending string

const (
	endKill     Ending = "kill"
	endPower    Ending = "power"
	endDiskFull Ending = "full"
	endSyncFail Ending = "sync"
	endClose    Ending = "close"
)

// endings are used in rotation for the first session of each round. Their count is coprime to the
// number of option sets, so every combination of the two occurs.
var endings = []Ending{endKill, endPower, endDiskFull, endSyncFail, endClose}

// endingNames describes the endings in progress output and in the text summary.
var endingNames = map[Ending]string{
	endKill:     "kill",
	endPower:    "power failure",
	endDiskFull: "full disk",
	endSyncFail: "failed sync",
	endClose:    "clean shutdown",
}

// A Session is the plan for one child process: how it writes to the store and how it ends.
type Session struct {
	Ending  Ending `json:"ending"`
	Writers int    `json:"writers"`
	// PauseUs is the time in microseconds that a writer sleeps after each put.
	PauseUs int `json:"pauseUs,omitempty"`
	// Acks is the number of acknowledged puts after which the crash is triggered. If InOpen is set,
	// the crash is triggered when the store starts to open instead. If InClose is set, it is
	// triggered when the store starts to close after that many puts.
	Acks    int  `json:"acks"`
	InOpen  bool `json:"inOpen,omitempty"`
	InClose bool `json:"inClose,omitempty"`
	// DelayUs is the time in microseconds between the crash trigger and the kill signal.
	DelayUs int `json:"delayUs,omitempty"`
	// Calls selects the disk call at which power fails or a sync fails, counting from 1 after the
	// crash is triggered.
	Calls int `json:"calls,omitempty"`
	// NoSpaceCalls is the number of disk calls that fail with ENOSPC while the disk is full. The
	// process is killed after MoreAcks further puts have been acknowledged.
	NoSpaceCalls int `json:"noSpaceCalls,omitempty"`
	MoreAcks     int `json:"moreAcks,omitempty"`
	// KeepCache selects what follows a failed sync: a kill if true, which preserves the page cache,
	// or a power failure if false.
	KeepCache bool `json:"keepCache,omitempty"`
	// SyncedOnly makes a power failure discard all unsynced data. Otherwise Seed selects a random
	// part of the unsynced data that survives.
	SyncedOnly bool   `json:"syncedOnly,omitempty"`
	Seed       uint64 `json:"seed,omitempty"`

	Overrides Overrides `json:"overrides"`
	// FileLoss, if not empty, is applied to the store before the process opens it.
	FileLoss FileLoss `json:"fileLoss,omitempty"`
}

// keepsCache reports whether the page cache survives the end of the session.
func (s Session) keepsCache() bool {
	return s.Ending != endPower && (s.Ending != endSyncFail || s.KeepCache)
}

// A Round is the plan for the child processes that run between two checks of the store.
type Round struct {
	Number   int       `json:"round"`
	Set      string    `json:"set"`
	Sessions []Session `json:"sessions"`
	Check    Overrides `json:"check"` // options used when the store is opened for the check
	// Command names the maintenance command that the round kills. If it is set, Set, Sessions and
	// Check are unused.
	Command string `json:"command,omitempty"`
}

// planRound returns the plan of the given round, which depends only on the arguments. Round numbers
// start at 1. acks is the maximum number of puts in a session before its crash is triggered.
func planRound(seed uint64, number, acks int) Round {
	rng := rand.New(rand.NewPCG(seed, uint64(number)))
	r := Round{Number: number, Set: optionSets[number%len(optionSets)].name}
	sessions := 1
	switch n := rng.IntN(8); {
	case n == 0:
		sessions = 3
	case n <= 2:
		sessions = 2
	}
	for i := range sessions {
		ending := endings[number%len(endings)]
		if i > 0 {
			ending = endings[rng.IntN(2)] // kill or power failure, to interrupt recovery
		}
		r.Sessions = append(r.Sessions, planSession(rng, ending, acks, hasRealDelays(seed, number)))
	}
	r.Check = randomOverrides(rng, hasRealDelays(seed, number), false)
	return r
}

// planSession returns a random session with the given ending. If slow is true, its delayed messages
// may have nonzero delays.
func planSession(rng *rand.Rand, ending Ending, acks int, slow bool) Session {
	s := Session{
		Ending: ending, Writers: 1 + rng.IntN(maxWriters), Acks: logUniform(rng, acks),
		SyncedOnly: rng.IntN(4) == 0, Seed: rng.Uint64(), KeepCache: rng.IntN(2) == 0,
		NoSpaceCalls: 1 + rng.IntN(12), MoreAcks: 100 + rng.IntN(300), Calls: logUniform(rng, 40), DelayUs: logUniform(rng, 3_000),
	}
	switch rng.IntN(6) {
	case 0, 1: // no pause between puts
	case 2: // slow enough for the store to write checkpoints
		s.PauseUs = min((1000+rng.IntN(1500))*1000*s.Writers/s.Acks, 50_000)
	default:
		s.PauseUs = logUniform(rng, 400)
	}
	when := rng.IntN(8)
	s.InOpen = when == 0 && (ending == endKill || ending == endPower) || when < 4 && ending == endDiskFull
	s.InClose = when == 1 && (ending == endKill || ending == endPower)
	if s.InOpen {
		s.DelayUs = logUniform(rng, 30_000)
	}
	s.Overrides = randomOverrides(rng, slow, true)
	if rng.IntN(3) == 0 || s.InOpen && ending == endDiskFull { // rebuilding needs disk space
		s.FileLoss = fileLosses[rng.IntN(len(fileLosses))]
	}
	return s
}

// logUniform returns a random number between 1 and limit, with each order of magnitude equally
// likely.
func logUniform(rng *rand.Rand, limit int) int {
	return int(math.Exp(rng.Float64() * math.Log(float64(limit))))
}

// String describes the round for progress output: its option set and how each session ends.
func (r Round) String() string {
	if r.Command != "" {
		return r.Command
	}
	var sessions []string
	for _, s := range r.Sessions {
		sessions = append(sessions, s.String())
	}
	return r.Set + ": " + strings.Join(sessions, ", then ")
}

// String describes how and when the session ends.
func (s Session) String() string {
	text := endingNames[s.Ending]
	if s.Ending == endSyncFail && !s.KeepCache {
		text += " and power failure"
	}
	if s.FileLoss != "" {
		text = string(s.FileLoss) + ", " + text
	}
	switch {
	case s.InOpen:
		return text + " while opening the store"
	case s.InClose:
		text += " while closing the store"
	}
	return fmt.Sprintf("%s after %d puts by %d writers", text, s.Acks, s.Writers)
}

// Every writer in a run has a unique worker number, so no two writers put the same message.
const (
	maxWriters        = 4
	workersPerSession = 8
	workersPerRound   = 4 * workersPerSession
)

// MaxRound is the highest supported round number. Beyond it, the 32-bit numbers that identify
// writers would overflow.
const MaxRound = math.MaxUint32 / workersPerRound

// workerOf returns the unique worker number of a writer. Sessions and writers are numbered from 0,
// and rounds from 1.
func workerOf(round, session, writer int) uint32 {
	return uint32(round*workersPerRound + session*workersPerSession + writer)
}

// sessionOf returns the round and session to which a worker number belongs.
func sessionOf(worker uint32) (round, session int) {
	return int(worker / workersPerRound), int(worker % workersPerRound / workersPerSession)
}
