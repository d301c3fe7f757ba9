name: cold-paths
doc: how 64 readers of uncached data delay a 1 ms ticker on two CPUs, for three read methods; about 2 min 30 s
# Measures how 64 readers that wait for the disk delay an unrelated goroutine, the ticker, which
# wakes up every millisecond and reads nothing. The read methods are:
#
#   fault      Readers touch the mapped pages. The Go runtime cannot tell that they are blocked.
#   populate   Readers first load the pages with a system call, so the runtime knows that they are
#              blocked.
#   pread      Readers copy the records to the heap.
#
# GOMAXPROCS is 2, which makes the difference visible and is typical of a small machine. The log is
# evicted from the page cache repeatedly. A memory limit is not used, because it would also slow
# down work other than reads. The report shows how much of the log was cached.
#
# With Holm's correction, two comparisons against one baseline need at least seven blocks.
seed: 1
blocks: 7
duration: 2s
cooldown: 100ms
limit: 220s
primary: [ticker.service.p99]
procs: 2
ratios:
  - name: ticker p99, populate to fault
    of: {cell: cold.populate, metric: ticker.service.p99}
    to: {cell: cold.fault, metric: ticker.service.p99}
    atMost: 0.1
  - name: ticker p99, pread to fault
    of: {cell: cold.pread, metric: ticker.service.p99}
    to: {cell: cold.fault, metric: ticker.service.p99}
  - name: ticker to hiccup, p99, populate
    of: {cell: cold.populate, metric: ticker.service.p99}
    to: {cell: cold.populate, metric: hiccup.p99}
    note: "A ratio near 1 means that the ticker is no later than a sleeping thread outside the Go scheduler. It is then delayed by the load on the machine, not by blocked reader goroutines."
  - name: hiccup of populate to ticker of fault, p99
    of: {cell: cold.populate, metric: hiccup.p99}
    to: {cell: cold.fault, metric: ticker.service.p99}
    note: "This is the populate-to-fault ratio that would result if the ticker were only as late as a sleeping thread."
configs:
  - {name: fault, base: tuned, set: {coldRead: fault}}
  - {name: populate, base: tuned, set: {coldRead: populate}}
  - {name: pread, base: tuned, set: {coldRead: pread}}
scenarios:
  - {scenario: lookup_cold, name: cold, writers: 64, maxBytes: 256MiB}
