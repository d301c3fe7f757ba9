package benchtest

import (
	"os"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/host"
)

// A Store is an implementation on which the jobs can run. Only Name and Open are required.
type Store struct {
	Name string // the value of config= in a benchmark's name
	// Open creates a log in an empty directory, or recovers the one that is there.
	Open func(dir string, load Load) (Log, error)
	// Supports reports whether the store can do a step with a load. Nil stands for always.
	Supports func(Step, Load) bool
	// Process is set if the store runs outside this process.
	Process Process
}

// A Process is another process that runs a store.
type Process interface {
	// Start starts the process and warms it up, unless that has been done.
	Start(*testing.B)
	// CPU returns the CPU time that all its threads have used.
	CPU() (time.Duration, error)
	// WriteAndKill does the step Write in a new process of the same kind, and then kills that.
	WriteAndKill(dir string, load Load) error
}

// A Log is an open store. Its steps work on the Load with which it was opened.
type Log interface {
	Do(Step) error
	Close() error
}

// A Step is a piece of a job. A step that reads fails if a message is missing.
type Step string

const (
	// Write writes all messages to an empty log, and waits until they are readable and on disk.
	Write Step = "write"
	// WriteLongAgo is Write, after which nothing is left to recover, and one more batch. Only the Go store has it.
	WriteLongAgo Step = "write long ago"
	// Rewind moves a consumer of each queue to its start. It is never measured.
	Rewind Step = "rewind"
	// Replay reads all messages, one queue after the other, and compares each body with the written one.
	Replay Step = "replay"
	// Pipeline is Write, while a consumer for each queue waits for the messages and reads them.
	Pipeline Step = "pipeline"
	// Find looks up the keys of [Finds] random messages.
	Find Step = "find"
	// Resume reads the last message of the last queue, and writes one more batch to that queue.
	Resume Step = "resume"
)

// Finds is the number of lookups in the step Find.
const Finds = 100_000

// A usage holds what the whole process of a store has used so far. Of a Process, only the CPU time is known.
type usage struct {
	cpu          time.Duration // in user and kernel mode
	writtenBytes int64         // made dirty in the page cache, or written directly
	memoryBytes  int64         // at this moment; see host.OwnMemory
}

func (s Store) usage() (u usage, err error) {
	if s.Process != nil {
		u.cpu, err = s.Process.CPU()
		return u, err
	}
	const blockBytes = 512
	var used syscall.Rusage
	err = syscall.Getrusage(syscall.RUSAGE_SELF, &used)
	cpu := time.Duration(used.Utime.Nano() + used.Stime.Nano())
	return usage{cpu, int64(used.Oublock) * blockBytes, host.OwnMemory(os.Getpid())}, err
}
