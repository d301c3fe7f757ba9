// Package offline has the steps of maintenance on a store directory that no process has open.
//
//   - An [Inspection] evaluates a request before the first write, which is all that a dry run does.
//   - A [Repair] builds new queues and a new index in a staging directory, and swaps them in.
//   - A [Broker] warns about what a deletion means for a RocketMQ broker's consumers.
//
// engine.Offline combines them with opening and closing the store.
package offline
