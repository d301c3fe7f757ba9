name: cold-paths
doc: how lookups of uncached data delay puts on two CPUs, for two read methods; about 2 min
# Measures how readers that wait for the disk delay the producer, which reads nothing. The read
# methods are:
#
#   fault      Readers touch the mapped pages. The Go runtime cannot tell that they are blocked.
#   direct     Readers bypass the page cache, and the store drops old data from it.
#
# GOMAXPROCS is 2, which makes the difference visible and is typical of a small machine. Most of the
# log is not in memory. Read-ahead is off, so that the lookups do not saturate the disk.
seed: 1
blocks: 7
warmup: 200ms
cooldown: 100ms
limit: 220s
primary: [append.response.p99]
procs: 2
ratios:
  - name: lookup p50, direct to fault
    of: {cell: cold.direct, metric: lookup.response.p50}
    to: {cell: cold.fault, metric: lookup.response.p50}
  - name: put to hiccup, p99, direct
    of: {cell: cold.direct, metric: append.response.p99}
    to: {cell: cold.direct, metric: hiccup.p99}
    note: "A ratio near 1 means that the producer is no later than a sleeping process. It is then delayed by the load on the machine, not by blocked reader goroutines."
configs:
  - {name: fault, base: tuned, set: {coldRead: fault}}
  - {name: direct, base: tuned, set: {coldRead: direct}}
scenarios:
  - name: cold
    workload: {rate: 2k, lookups: 4k, log: 512MiB, file: 32MiB, memory: 192MiB, steady: 2s}
    set: {advise: random, coldAfterBytes: 32MiB}
