package torture

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
)

// An Ending is the way in which a child process of the crash test terminates.
type Ending string

const (
	endKill         Ending = "kill"
	endPowerFailure Ending = "power failure"
	endDiskFull     Ending = "full disk"
	endSyncFail     Ending = "failed sync"
	endClose        Ending = "clean shutdown"
)

// endings lists the ways in which a child process can terminate. The test cycles through this list
// and the list of store configurations together. Their lengths are coprime, so every combination
// occurs.
var endings = []Ending{endKill, endPowerFailure, endDiskFull, endSyncFail, endClose}

// A Session is the plan for one child process of the crash test: how it writes to the store and how
// it terminates.
type Session struct {
	Ending  Ending `json:"ending"`
	Writers int    `json:"writers"`
	// PauseUs is the time in microseconds that a writer sleeps after each put.
	PauseUs int `json:"pauseUs,omitempty"`
	// LongPauseAtAcks, if positive, is the number of acknowledged puts after which each writer
	// pauses once.
	LongPauseAtAcks int `json:"restAfter,omitempty"`
	// AcksBeforeCrash is the number of acknowledged puts after which the crash is triggered. Two
	// flags change that moment. CrashInOpen triggers the crash while the store is opening, before
	// any put. CrashInClose triggers it while the store is closing, after the puts.
	AcksBeforeCrash int  `json:"acks"`
	CrashInOpen     bool `json:"inOpen,omitempty"`
	CrashInClose    bool `json:"inClose,omitempty"`
	// KillDelayUs is the time in microseconds between the crash trigger and the kill signal.
	KillDelayUs int `json:"delayUs,omitempty"`
	// FailAtCall is the number of the disk call at which power fails, or of the first commit log
	// sync that fails. The count starts at 1 when the crash is triggered.
	FailAtCall int `json:"calls,omitempty"`
	// NoSpaceCalls is the number of disk calls that fail with ENOSPC to simulate a full disk. The
	// process is killed once the number of further acknowledged puts reaches ExtraAcks.
	NoSpaceCalls int `json:"noSpaceCalls,omitempty"`
	ExtraAcks    int `json:"moreAcks,omitempty"`
	// KillAfterSyncFail selects what follows a failed sync: a kill if true, which preserves the
	// page cache, or a power failure if false.
	KillAfterSyncFail bool `json:"keepCache,omitempty"`
	// LoseAllUnsynced makes a power failure discard all unsynced data. Otherwise Seed selects a
	// random part of the unsynced data that survives.
	LoseAllUnsynced bool   `json:"syncedOnly,omitempty"`
	Seed            uint64 `json:"seed,omitempty"`

	Overrides Overrides `json:"overrides"`
	// FileLoss, if not empty, selects index or consume queue files to delete or truncate before the
	// child process opens the store.
	FileLoss FileLoss `json:"fileLoss,omitempty"`
	// Shortage, if any, ends before the crash is triggered.
	Shortage Shortage `json:"shortage,omitzero"`

	// SlowStart begins the session with a few seconds of slow puts, so that the store saves checkpoints
	// and the positions of consumers. These puts do not count toward AcksBeforeCrash. If a sync then
	// fails, the process lives on until the store has saved the positions again.
	SlowStart bool `json:"slowStart,omitempty"`
	// RareFlush turns off the periodic flush of the log, so that consumers get far ahead of it.
	RareFlush bool `json:"rareFlush,omitempty"`
	// NoSlowConsumers leaves the slow consumers stopped, so that they fall behind at any rate of puts.
	NoSlowConsumers bool `json:"noSlowConsumers,omitempty"`
	// Backup, if not empty, makes the session take a backup.
	Backup BackupPlan `json:"backup,omitempty"`
	// TearsPositions makes a power failure interrupt an append to the file of positions.
	TearsPositions bool `json:"tearsPositions,omitempty"`
}

// Each use of Session.Seed has its own stream of random numbers.
const (
	powerFailureStream = 1
	fileLossStream     = 2
)

// keepsPageCache reports whether the page cache survives the planned end of the child process. It
// does unless a power failure is simulated.
func (s Session) keepsPageCache() bool {
	if s.Ending == endSyncFail {
		return s.KillAfterSyncFail
	}
	return s.Ending != endPowerFailure
}

// killsInBatch reports whether the process is to be killed in the middle of appending a batch,
// instead of after KillDelayUs. The random seed selects half of the kills during puts for this.
func (s Session) killsInBatch() bool {
	duringPuts := !s.CrashInOpen && !s.CrashInClose
	return s.Ending == endKill && duringPuts && s.Seed%2 == 1
}

// A Round is the plan for the child processes that run between two checks of the store.
type Round struct {
	Number         int
	OptionSet      string
	Sessions       []Session
	CheckOverrides Overrides // options used when the store is opened for the check
	// Corruption, if not empty, is applied to old data after the check, and is then undone.
	Corruption Corruption
	// Command names the store command to kill in this round of the crash test, if any. If it
	// is set, the OptionSet, Sessions and CheckOverrides fields are unused.
	Command string
}

// planRound returns the plan for one round of the crash test. The plan depends only on the
// arguments. Round numbers start at 1. maxAcks is the maximum number of puts that a
// child process makes before its crash is triggered.
func planRound(seed uint64, number, maxAcks int) Round {
	return planWith(seed, number, optionSets, func(rng *rand.Rand, _ int) int { return logUniform(rng, maxAcks) })
}

// planWith returns the plan for the round with the given number: one to three child processes
// (sessions), followed by a check of the store. Successive rounds cycle through the option sets,
// and through the ways in which the first session ends. The other choices are pseudorandom.
//
// drawAcks chooses the number of acknowledged puts after which a session's crash is triggered.
func planWith(seed uint64, number int, sets []optionSet, drawAcks func(rng *rand.Rand, session int) int) Round {
	rng := rand.New(rand.NewPCG(seed, uint64(number)))
	r := Round{Number: number, OptionSet: sets[number%len(sets)].name}
	sessionDelayLevels, checkDelayLevels := delayLevelChoices(seed, number)
	sessionCount := drawSessionCount(rng)
	for i := range sessionCount {
		ending := endings[number%len(endings)]
		if i > 0 {
			ending = [...]Ending{endKill, endPowerFailure}[rng.IntN(2)] // to interrupt recovery
		}
		writers := 1 + rng.IntN(maxWriters)
		r.Sessions = append(r.Sessions, planSession(rng, ending, writers, drawAcks(rng, i), sessionDelayLevels))
	}
	r.CheckOverrides = randomOverrides(rng, checkDelayLevels)
	for i, s := range r.Sessions {
		// Only a session on the real disk can have a shortage of file descriptors. That excludes
		// a session that simulates a power failure, or records its syncs for a later session.
		isLast := i == sessionCount-1
		realDisk := s.keepsPageCache() && isLast
		r.Sessions[i].Shortage = planShortage(rng, s, realDisk)
	}
	if rng.IntN(2) == 0 {
		r.Corruption = corruptions[rng.IntN(len(corruptions))]
	}
	for i := range r.Sessions {
		s := &r.Sessions[i]
		s.SlowStart = rng.IntN(3) == 0 && !s.CrashInOpen && s.Ending != endClose
		s.RareFlush = rng.IntN(2) == 0 && s.SlowStart
		s.TearsPositions = rng.IntN(2) == 0
		s.NoSlowConsumers = s.Seed%8 < 4
		if !s.CrashInOpen && !s.RareFlush { // a backup would flush the log
			s.Backup = [...]BackupPlan{wholeBackup, wholeBackup, racingBackup, "", "", ""}[(s.Seed>>8)%6]
		}
	}
	return r
}

// drawSessionCount returns a random number of child processes for a round, usually 1.
func drawSessionCount(rng *rand.Rand) int {
	switch rng.IntN(8) {
	case 0:
		return 3
	case 1, 2:
		return 2
	}
	return 1
}

// planSession returns a random plan for a child process that terminates in the given way. acks is
// the number of acknowledged puts before the crash, and levelSets holds the choices for the store's
// delayLevels option. Fields that do not apply to this ending also get random values.
func planSession(rng *rand.Rand, ending Ending, writers, acks int, levelSets []string) Session {
	s := Session{
		Ending:            ending,
		Writers:           writers,
		AcksBeforeCrash:   acks,
		LoseAllUnsynced:   rng.IntN(4) == 0,
		Seed:              rng.Uint64(),
		KillAfterSyncFail: rng.IntN(2) == 0,
		NoSpaceCalls:      1 + rng.IntN(12),
		ExtraAcks:         100 + rng.IntN(300),
		FailAtCall:        logUniform(rng, 40),
		KillDelayUs:       logUniform(rng, 3_000),
	}
	if rng.IntN(3) > 0 {
		s.PauseUs = logUniform(rng, 400)
	}
	// Of eight kills or power failures, one occurs in Open, one in Close and six during the puts.
	// A full disk begins in Open half of the time.
	roll := rng.IntN(8)
	switch ending {
	case endKill, endPowerFailure:
		s.CrashInOpen = roll == 0
		s.CrashInClose = roll == 1
	case endDiskFull:
		s.CrashInOpen = roll < 4
	}
	if s.CrashInOpen {
		s.KillDelayUs = logUniform(rng, 30_000)
	}
	s.Overrides = randomOverrides(rng, levelSets)
	// A full disk affects Open only if there are files to rebuild, so that case always loses some.
	opensOnFullDisk := s.CrashInOpen && ending == endDiskFull
	if rng.IntN(3) == 0 || opensOnFullDisk {
		s.FileLoss = fileLosses[rng.IntN(len(fileLosses))]
	}
	return s
}

// logUniform returns a random number between 1 and limit, with each order of magnitude equally
// likely.
func logUniform(rng *rand.Rand, limit int) int {
	return int(math.Exp(rng.Float64() * math.Log(float64(limit))))
}

// String describes a round of the crash test for progress output. It names the store command,
// if there is one. Otherwise it lists the store configuration, how each child process terminates,
// and any corruption that follows.
func (r Round) String() string {
	if r.Command != "" {
		return r.Command
	}
	var sessions []string
	for _, s := range r.Sessions {
		sessions = append(sessions, s.String())
	}
	if r.Corruption != "" {
		sessions = append(sessions, string(r.Corruption))
	}
	return r.OptionSet + ": " + strings.Join(sessions, ", then ")
}

// String describes the session in the order of its events: any file loss, any shortage, and how and
// when the child process terminates.
func (s Session) String() string {
	text := string(s.Ending)
	if s.Ending == endSyncFail && !s.KillAfterSyncFail {
		text += " and power failure"
	}
	if s.Backup != "" {
		text = string(s.Backup) + ", " + text
	}
	if s.Shortage.Resource != "" {
		text = "shortage of " + string(s.Shortage.Resource) + ", " + text
	}
	if s.SlowStart {
		text = "slow start, " + text
	}
	if s.RareFlush {
		text = "rare flush, " + text
	}
	if s.FileLoss != "" {
		text = string(s.FileLoss) + ", " + text
	}
	switch {
	case s.CrashInOpen: // there are no puts to mention yet
		return text + " while opening the store"
	case s.CrashInClose:
		text += " while closing the store"
	}
	return fmt.Sprintf("%s after %d puts by %d writers", text, s.AcksBeforeCrash, s.Writers)
}

// These constants give every writer goroutine and relay in the crash test a unique worker number, so that no
// two writers put the same message.
const (
	maxWriters        = 4
	workersPerSession = 8
	workersPerRound   = 4 * workersPerSession
)

// MaxRound is the maximum number of crash-and-check rounds on one store. Beyond it, the 32-bit
// numbers that identify writer goroutines would overflow.
const MaxRound = math.MaxUint32 / workersPerRound

// workerOf returns a number that identifies a writer goroutine within the whole crash test. Its
// arguments are the round (from 1), the child process within the round (from 0), and the writer
// within that process (from 0).
func workerOf(round, session, writer int) uint32 {
	return uint32(round*workersPerRound + session*workersPerSession + writer)
}

// sessionOf returns the test round in which a writer goroutine ran, and the index of its child
// process within that round. It is the inverse of workerOf.
func sessionOf(worker uint32) (round, session int) {
	return int(worker / workersPerRound), int(worker % workersPerRound / workersPerSession)
}
