// Package recovery makes the decisions that are needed when a store is opened:
//
//   - [FindStart] decides where to start verifying and dispatching the commit log.
//   - [FindEnd] decides where the log ends and how to handle corruption.
//   - [FindDeletions] infers the topics that RocketMQ has deleted.
//   - [Deliveries] finds the delayed messages that have already been delivered.
//
// The package does no file I/O. Package engine gathers the inputs and applies the decisions.
//
// The durable offset is the log offset below which the commit log is known to be synced. A torn
// tail is invalid data after the last valid record that was never durable. It is a normal result of
// a crash, and recovery truncates it. Corruption is invalid data below the durable offset.
package recovery
