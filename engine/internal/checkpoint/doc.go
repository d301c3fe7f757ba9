// Package checkpoint records what is durable, and runs the syncs that advance it.
//
//	QueueSyncer ── syncs the consume queues ──► Writer ── saves ──► File
//
// Recovery starts at the checkpoint and trusts it, so it must never cover data that has not been
// flushed. Package storedir has the file format.
package checkpoint
