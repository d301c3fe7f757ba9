name: working-set
doc: append, get and lookup with a log of half, once and twice the memory, and four ways to soften the cliff; about 5 min
# Every log reaches about 128 MiB. A memory control group (root, or a delegated group) gives the
# process 256, 128 or 64 MiB, of which heap, queues and index take their part. Reads are uniform.
#
#   fault      readers touch the pages, and the kernel reads around each one that is missing
#   random     the same with MADV_RANDOM: it reads only that page
#   populate   readers load the pages with MADV_POPULATE_READ first
#   pread      readers copy the records with pread
#   mlock      as fault, with the current and the next file locked
#
# The table Cost has the major faults; Device and page cache has the bytes read and evicted.
# What a miss costs depends on the read-ahead of the device. All of the log counts as cold, so
# that a get returns the same smaller batch in every run. An append reads no old page: it can
# only wait for the kernel to reclaim one.
#
# Eight blocks are the fewest for four comparisons under Holm's correction: 4 * 2/2^8 < 0.05.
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
  - {name: populate, base: tuned, set: {advise: normal, coldRead: populate}}
  - {name: pread, base: tuned, set: {advise: normal, coldRead: pread}}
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
      flushInterval: 20ms # version 1 of control groups does not limit dirty pages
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
