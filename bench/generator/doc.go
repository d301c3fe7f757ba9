// Package generator is the load generator. It starts a store in a child process, fills its log,
// offers it one step of load after another, checks every message that comes back, and records
// latencies.
//
//	 deleted (retention.go)                                   dispatch     put ◄── producer.go
//	├──────────┼──────────────────────────────────────────────────┼─────────┤─► the store's log
//	            ▲                  ▲                             ▲
//	      lagging groups     lookups (lookup.go)          tailing groups (group.go)
//
// The load is open-loop. The response time of each operation is measured from its due time, so a
// store that is slow cannot reduce the load or hide its stalls. The requests in flight are bounded;
// a put that has to wait for room keeps its due time. The rates are exact, but the due times are
// random, so that the load has no rhythm (schedule.go).
//
// All actors run on one goroutine, in the loop of [Session]: send what is due, then wait for the
// store's answers or the next due time. The ledger (ledger.go) remembers which message was
// acknowledged at which offset, and every read is checked against it.
//
// Latencies are recorded in recorder.go. Finished intervals leave the loop through stream.go, and
// watch.go reports the progress of the run.
//
// A whole RocketMQ broker gets the same requests over the network; broker.go has the differences.
//
// After each step, the generator waits for the outstanding answers, so that a step does not inherit
// the requests of the one before. A short step can still hide an overload in the page cache, so
// the highest rate comes from long holds (search.go) whose backlog must not grow (backlog.go).
package generator
