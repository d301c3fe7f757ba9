// Package putwait limits, orders and measures the waits of a put. A [Deadline] accompanies one put
// through the store and ends its waits. A [Line] serves waiting puts about in turn. [Counters] add
// up the durations for each [Cause] of a wait.
//
// A put that does not wait only reads [Line.Reserved].
package putwait
