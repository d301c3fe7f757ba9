package target

import (
	"errors"
	"time"
)

var (
	// ErrUnavailable means that a store cannot run on this machine, for example without Java, or
	// that a running broker cannot be used.
	ErrUnavailable = errors.New("the store is not available")
	// ErrProtocol means that the other side has broken the protocol.
	ErrProtocol = errors.New("protocol error")
	// ErrNoReply means that a program has not answered the request to open its store.
	ErrNoReply = errors.New("no reply to the first request")
	// ErrBusy means that a put has failed, but may succeed later. If the error of a Store's worker
	// wraps it, the reply has the flag Busy.
	ErrBusy = errors.New("busy")
)

// A Program says how to start a store, or where one is running.
type Program struct {
	// Address is the HOST:PORT of a running RocketMQ broker. It replaces Command.
	Address string

	Command  []string
	Env      []string          // added to this process's environment
	Settings map[string]string // see Setup.Settings
	// ExtraMemoryBytes is the most anonymous memory that the process is granted on top of the memory
	// limit, so that a JVM has as much page cache as other stores. The process may use all of it
	// until the log is filled. It then keeps as much as it has in use.
	ExtraMemoryBytes int64
	// CountSyncs asks for a count of the syncs of the log, which delays each sync a little.
	CountSyncs bool
	// WarmUp is added to the warm-up step, for a store whose code is compiled while it runs.
	WarmUp time.Duration
	// UnlockDelay is the time for which the store keeps a full log file locked in memory. The
	// generator then fills the log slowly enough for the locked files to fit the memory limit.
	UnlockDelay time.Duration
}
