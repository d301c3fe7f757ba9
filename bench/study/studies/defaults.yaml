name: defaults
doc: each default of the tuned configuration compared with an alternative; about 8 min
# Each configuration changes one option. The paced scenario measures the tail latency of a put, max
# measures the cost of a put for a writer that never pauses, and sync measures the throughput of 64
# writers with synchronous flush. The ratios cover defaults that were chosen for a metric other than
# the primary ones.
#
# Eight blocks are enough for Holm's correction, but with eight the results for seven defaults were
# inconclusive.
seed: 1
blocks: 16
warmup: 100ms
duration: 600ms
cooldown: 20ms
limit: 12m
primary: [append.own.p99.99, recover.open.service.p50]
ratios:
  - {name: "own p50, exact clock", of: {cell: max.exact, metric: append.own.p50}, to: {cell: max.tuned, metric: append.own.p50}}
  - {name: "own p50, spin lock", of: {cell: max.spin, metric: append.own.p50}, to: {cell: max.tuned, metric: append.own.p50}}
  - {name: "own p50, no prefetch", of: {cell: max.no-prefetch, metric: append.own.p50}, to: {cell: max.tuned, metric: append.own.p50}}
  - {name: "own p50, A/A", of: {cell: max.tuned+aa, metric: append.own.p50}, to: {cell: max.tuned, metric: append.own.p50}}
  - {name: "durable rate, msync", of: {cell: sync.msync, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "durable rate, fdatasync", of: {cell: sync.fdatasync, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "durable rate, zerofill", of: {cell: sync.zerofill, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "durable rate, A/A", of: {cell: sync.tuned+aa, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
configs:
  - {name: tuned}
  - {name: no-window, base: tuned, set: {populate: none}}
  - {name: wide, base: tuned, set: {populateWindowBytes: 64MiB}}
  - {name: small-pages, base: tuned, set: {advise: normal}}
  - {name: sparse, base: tuned, set: {allocate: sparse}}
  - {name: often, base: tuned, set: {flushInterval: 100ms}}
  - {name: exact, base: tuned, set: {clock: exact}}
  - {name: spin, base: tuned, set: {appendLock: spin}}
  - {name: no-prefetch, base: tuned, set: {prefetch: "off"}}
  - {name: msync, base: tuned, set: {syncPath: msync}}
  - {name: fdatasync, base: tuned, set: {syncPath: fdatasync}}
  - {name: zerofill, base: tuned, set: {allocate: zerofill}}
  - {name: one-worker, base: tuned, set: {recoveryWorkers: "1"}}
scenarios:
  - {scenario: append, name: paced, rate: 200k, set: {commitLogFileBytes: 400MiB}, only: [tuned, no-window, wide, small-pages, sparse, often]}
  - {scenario: append, name: max, duration: 300ms, maxBytes: 1GiB, only: [tuned, exact, spin, no-prefetch]}
  - {scenario: append_sync, name: sync, writers: 64, duration: 400ms, set: {commitLogFileBytes: 128MiB}, only: [tuned, msync, fdatasync, zerofill]}
  - {scenario: recover_bare, name: start, maxBytes: 128MiB, warmup: 0s, duration: 400ms, only: [tuned, one-worker]}
