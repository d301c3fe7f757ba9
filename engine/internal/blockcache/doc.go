// Package blockcache serves consumers whose backlog does not fit in memory. It reads the commit log
// with direct I/O, so that they take no page cache from recent data, and in few requests.
//
// The records of one queue are scattered over the log, but the queue's entries say where they are.
// A consumer therefore announces its next records, and the cache marks their pages as wanted:
//
//	pages of a block   · w · · w N · w · · · · · · · · w ·      N needed now, w wanted later
//	one request          └───────────┘
//
// A request for a needed page extends to the wanted pages around it for as long as each gap costs
// less than another request would. Dense consumers thus share one pass over the log, and sparse
// ones read only their own records. A wanted page stays in memory until its last consumer has
// copied it. All other pages are evictable, and are replaced oldest first.
//
// A consumer's first records are not announced. Such reads are charged to their block, which is
// loaded as a whole once they have cost as much as that would.
//
// The decisions are pure functions in plan.go. One mutex guards all state, and readers
// get copies, so nothing refers to the cache's memory after a call has returned.
package blockcache
