name: working-set
doc: append, get and lookup with a log of 0.5, 1 and 2 times the available memory, and three ways to reduce the slowdown; about 5 min
# Every commit log grows to about 128 MiB. A memory cgroup (which needs root or a delegated cgroup)
# limits the process to 256, 128 or 64 MiB, including its heap, queues and index. Reads are
# uniformly distributed. The configurations are:
#
#   fault      Readers touch the mapped pages, and the kernel reads ahead around each missing page.
#   random     Like fault, but with MADV_RANDOM, so the kernel reads only the missing page.
#   direct     Readers bypass the page cache, and the store drops old data from it.
#   mlock      Like fault, but the current and the next file are locked in memory.
#
# The report shows the major page faults and the bytes read and evicted. The cost of a cache miss
# depends on the read-ahead setting of the device. The whole log is treated as cold, so that a get
# returns the same reduced batch size in every run. Appends never read old pages, so they are
# delayed only by page reclaim.
#
# With Holm's correction, three comparisons against one baseline need at least seven blocks (3 *
# 2/2^7 < 0.05).
seed: 1
blocks: 8
warmup: 100ms
duration: 700ms
cooldown: 20ms
primary: [append.own.p99.9, get.own.p99.9, lookup.own.p99.9]
ratios:
  - name: append, once to half
    of: {cell: append-once.fault, metric: append.own.p99.9}
    to: {cell: append-half.fault, metric: append.own.p99.9}
  - name: append, twice to half
    of: {cell: append-twice.fault, metric: append.own.p99.9}
    to: {cell: append-half.fault, metric: append.own.p99.9}
    atLeast: 10
  - name: get, once to half
    of: {cell: get-once.fault, metric: get.own.p99.9}
    to: {cell: get-half.fault, metric: get.own.p99.9}
  - name: get, twice to half
    of: {cell: get-twice.fault, metric: get.own.p99.9}
    to: {cell: get-half.fault, metric: get.own.p99.9}
    atLeast: 10
  - name: lookup, once to half
    of: {cell: lookup-once.fault, metric: lookup.own.p99.9}
    to: {cell: lookup-half.fault, metric: lookup.own.p99.9}
  - name: lookup, twice to half
    of: {cell: lookup-twice.fault, metric: lookup.own.p99.9}
    to: {cell: lookup-half.fault, metric: lookup.own.p99.9}
    atLeast: 10
configs:
  - {name: fault, base: tuned, set: {advise: normal, coldRead: fault}}
  - {name: random, base: tuned, set: {advise: random, coldRead: fault}}
  - {name: direct, base: tuned, set: {advise: normal, coldRead: direct}}
  - {name: mlock, base: tuned, set: {advise: normal, coldRead: fault, memoryLock: "on"}}
scenarios:
  - scenario: append
    name: append-half
    rate: 150k
    pressure: memory-limit=256MiB
    only: [fault]
    set: &small
      commitLogFileBytes: 8MiB
      populateWindowBytes: 2MiB
      flushInterval: 20ms # cgroup v1 does not limit dirty pages
      coldAfterBytes: "1"
      indexSlots: "50000"
      indexItems: "150000"
  - {scenario: append, name: append-once, rate: 150k, pressure: memory-limit=128MiB, set: *small, only: [fault]}
  - {scenario: append, name: append-twice, rate: 150k, pressure: memory-limit=64MiB, set: *small, only: [fault, mlock]}
  - {scenario: get, name: get-half, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=256MiB, set: *small, only: [fault], duration: 300ms}
  - {scenario: get, name: get-once, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=128MiB, set: *small, only: [fault], duration: 500ms}
  - {scenario: get, name: get-twice, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=64MiB, set: *small, duration: 1s}
  - {scenario: lookup, name: lookup-half, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=256MiB, set: *small, only: [fault], duration: 300ms}
  - {scenario: lookup, name: lookup-once, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=128MiB, set: *small, only: [fault], duration: 500ms}
  - {scenario: lookup, name: lookup-twice, size: 2KiB, maxBytes: 128MiB, pressure: memory-limit=64MiB, set: *small, duration: 1s}
