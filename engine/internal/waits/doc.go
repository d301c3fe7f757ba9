// Package waits orders and measures the waits of puts. A [Line] serves waiting goroutines about in
// turn. A [Counter] adds up durations, and [Counters] has one for each [Cause] of a wait.
//
// A put that does not wait only reads [Line.Reserved]. All types are safe for concurrent use.
package waits
