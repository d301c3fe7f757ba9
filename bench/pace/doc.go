// Package pace computes when the operations of a benchmark are due, and waits until then.
//
// A Pacer is a schedule: a pure function from an operation's number to its due time. Response times
// are measured from the due time, so nothing that happens during a run may change the schedule:
//
//	number n:     0    1    2    3    4    5    6    7
//	due:          |    |    |    |    |    |    |    |      Due(n), from the start of the run
//	service:      ###  ##################  ## ## ##  ###    time spent in the target
//	start - due:                         <-- 3, 4 and 5 start late, but none is skipped
//	                                         and their due times do not move
//
// Schedules are immutable and safe for concurrent use. Due never decreases as n grows, and does not
// allocate.
//
// A Waiter blocks until a due time. Go's timers fire up to about a millisecond late in an idle
// process, so a Waiter uses a timer only while the due time is far away. It then sleeps in the
// kernel, and finally spins on the clock. The modes Timer and Precise do not spin. A Waiter never
// returns early. If the due time has already passed, it returns immediately.
package pace
