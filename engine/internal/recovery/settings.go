package recovery

import (
	"runtime"

	"commitlab/engine/internal/option"
)

// Settings are the options of recovery: plain data, with defaults that Resolve fills in.
type Settings struct {
	// Damage is what Open does about bytes in the log that were durable and are
	// no records, or whose file is missing: "refuse" opens nothing and names them; "skip"
	// leaves them where they are, goes on behind them, and remembers it for the next Open;
	// "truncate" ends the log there, as RocketMQ does, and loses what is behind.
	Damage string `json:"damage"`
	// RecoverFrom is the log file at which Open begins to verify the log and to
	// compare queues and index with it: "durable" at the first that may have
	// anything that was not durable, the last three of a store closed in order;
	// "first" at the first file; "rocketmq" by the times of the checkpoint as
	// RocketMQ 4 does, "rocketmq5" as RocketMQ 5.3.2 and later do. The last two
	// may leave messages out of queues and index that only the log has.
	RecoverFrom string `json:"recoverFrom"`
	// MessageIndexSafe "off" lets those two begin without regard to how far the
	// index is durable.
	MessageIndexSafe string `json:"messageIndexSafe"`
	// RecoverCRC "off" has Open verify lengths and places of records, not their checksums.
	// A record that a crash left incomplete may then stay, and is met by its readers.
	RecoverCRC string `json:"recoverCRC"`
	// RecoveryWorkers is how many log files Open verifies at a time. Default
	// GOMAXPROCS.
	RecoveryWorkers int `json:"recoveryWorkers"`
}

// Resolve fills in the defaults.
func (s *Settings) Resolve(r *option.Resolver) {
	option.Word(r, "damage", &s.Damage, Refuse, Skip, Truncate)
	option.Word(r, "recoverFrom", &s.RecoverFrom, Durable, First, RocketMQ, RocketMQ5)
	option.Word(r, "messageIndexSafe", &s.MessageIndexSafe, option.On, option.Off)
	option.Word(r, "recoverCRC", &s.RecoverCRC, option.On, option.Off)
	r.Count("recoveryWorkers", &s.RecoveryWorkers, runtime.GOMAXPROCS(0), 1, 1<<16)
}
