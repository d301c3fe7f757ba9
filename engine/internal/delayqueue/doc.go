// Package delayqueue moves delayed messages into and out of the queues in which they wait.
//
//	put with DELAY ── Redirect ──► queue of its delay level ── Queues.Deliver ──► its own queue
//
// Package schedule decides when a message is due, and keeps track of what has been delivered.
package delayqueue
