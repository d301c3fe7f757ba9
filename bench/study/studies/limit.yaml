name: limit
doc: how close the tuned engine comes to the hardware limits, with a target for each metric; about 13 min, needs Java and Maven
# Each metric is divided by a hardware baseline, by the same metric of another store, or by a target
# value. The Ratios table of the report shows each ratio with its confidence interval and whether it
# meets its target. The baselines are:
#
#   baseline_memcpy   Copies the same bytes into pages that are already in memory.
#   baseline_mmap     Copies the same bytes into new pages, including the cost of the page faults.
#   baseline_fsync    Performs a group of writes followed by one sync.
#   baseline_device   Writes the same bytes with direct I/O.
#   baseline_map      Uses a Go map instead of the index.
#   kept              Never deletes a file; compared with a log that is limited to four files.
#
# Apart from these ratios, the configurations are not compared with each other. Six blocks are the
# minimum for a confidence interval.
seed: 1
blocks: 6
duration: 1s
cooldown: 50ms
limit: 15m
aa: false
primary: [recover.open.service.p50]
ratios:
  - name: "append rate, to baseline_memcpy"
    of: {cell: append.tuned, metric: append.rate}
    to: {cell: memcpy.tuned, metric: write.rate}
    atLeast: 0.9
  - name: "append rate, to rocketmq-java"
    of: {cell: append.tuned, metric: append.rate}
    to: {cell: append.rocketmq-java, metric: append.rate}
    atLeast: 3.5
  - name: "append rate, 8 writers to 1"
    of: {cell: append-8.tuned, metric: append.rate}
    to: {cell: append.tuned, metric: append.rate}
    atLeast: 0.9
  - name: "append rate, 64 writers to 1"
    of: {cell: append-64.tuned, metric: append.rate}
    to: {cell: append.tuned, metric: append.rate}
    atLeast: 0.9
  - name: "append CPU, to baseline_mmap"
    of: {cell: append.tuned, metric: append.cpu}
    to: {cell: mmap.tuned, metric: write.cpu}
    atMost: 1.5
  - name: "append CPU, to rocketmq-java"
    of: {cell: append.tuned, metric: append.cpu}
    to: {cell: append.rocketmq-java, metric: append.cpu}
    atMost: 0.5
  - name: "200k/s own p99.99, to baseline_memcpy"
    of: {cell: append-200k.tuned, metric: append.own.p99.99}
    to: {cell: memcpy-200k.tuned, metric: write.own.p99.99}
    atMost: 2
  - name: "200k/s own p99.99, to rocketmq"
    of: {cell: append-200k.tuned, metric: append.own.p99.99}
    to: {cell: append-200k.rocketmq, metric: append.own.p99.99}
    atMost: 0.05
  - name: "200k/s own p99.99, to rocketmq-java"
    of: {cell: append-200k.tuned, metric: append.own.p99.99}
    to: {cell: append-200k.rocketmq-java, metric: append.own.p99.99}
    atMost: 0.05
  - name: "200k/s sojourn p99.9, to 20 µs"
    of: {cell: append-200k.tuned, metric: append.sojourn.p99.9}
    plus: 20us
    atMost: 1
  - name: "1M/s sojourn p99.9, to 1 ms"
    of: {cell: append-1M.tuned, metric: append.sojourn.p99.9}
    plus: 1ms
    atMost: 1
  - name: "200k/s hiccup p99, to baseline_memcpy"
    of: {cell: append-200k.tuned, metric: hiccup.p99}
    to: {cell: memcpy-200k.tuned, metric: hiccup.p99}
    note: "The target is no difference, that is, a confidence interval that contains 1."
  - name: "append_sync rate, to baseline_fsync"
    of: {cell: sync.tuned, metric: append.rate}
    to: {cell: fsync.tuned, metric: write.rate}
    atLeast: 0.9
  - name: "append_sync rate, to rocketmq-java"
    of: {cell: sync.tuned, metric: append.rate}
    to: {cell: sync.rocketmq-java, metric: append.rate}
    atLeast: 4
  - name: "durable log, written to stored"
    of: {cell: durable.tuned, metric: append.written}
    to: {cell: durable.tuned, metric: append.stored}
    atMost: 1.3
  - name: "bounded log, to baseline_device"
    of: {cell: bounded.tuned, metric: append.rate}
    to: {cell: device.tuned, metric: write.rate}
    atLeast: 0.8
    note: "The store also builds its queue and its index."
  - name: "bounded log, rate to kept"
    of: {cell: bounded.tuned, metric: append.rate}
    to: {cell: bounded.kept, metric: append.rate}
    atLeast: 0.85
  - name: "bounded log, own p99.99 to kept"
    of: {cell: bounded.tuned, metric: append.own.p99.99}
    to: {cell: bounded.kept, metric: append.own.p99.99}
    atMost: 1.1
  - name: "rebuild time, rocketmq-java to tuned"
    of: {cell: rebuild.rocketmq-java, metric: dispatch_message.service.p50}
    to: {cell: rebuild.tuned, metric: dispatch_message.service.p50}
    atLeast: 4
  - name: "200k/s readable p99, to hiccup p99 and 1 ms"
    of: {cell: dispatch.tuned, metric: readable.service.p99}
    to: {cell: dispatch.tuned, metric: hiccup.p99}
    plus: 1ms
    atMost: 1
  - name: "lookup by key, to baseline_map"
    of: {cell: lookup.tuned, metric: lookup.service.p50}
    to: {cell: map.tuned, metric: lookup.service.p50}
    atMost: 1.1
  - name: "lookup in batches, to baseline_map"
    of: {cell: batch.tuned, metric: lookup.service.p50}
    to: {cell: map.tuned, metric: lookup.service.p50}
    atMost: 0.5
  - name: "lookup in batches, to one at a time"
    of: {cell: batch.tuned, metric: lookup.service.p50}
    to: {cell: lookup.tuned, metric: lookup.service.p50}
  - name: "lookup by key, rocketmq-java to tuned"
    of: {cell: lookup.rocketmq-java, metric: lookup.service.p50}
    to: {cell: lookup.tuned, metric: lookup.service.p50}
  - name: "start after a kill with 2 GiB, to 60 ms"
    of: {cell: killed.tuned, metric: recover.open.service.p50}
    plus: 60ms
    atMost: 1
  - name: "start with only a log, to a scan of it"
    of: {cell: bare.tuned, metric: recover.mib.service.p50}
    to: {cell: bare.tuned, metric: scan.mib.service.p50}
    atMost: 2
  - name: "memory with 1,000 queues, to 64 MiB"
    of: {cell: queues.tuned, metric: append.memory}
    plusBytes: 64MiB
    atMost: 1
    note: "This includes the benchmark's own histograms, which are in the same process."
configs:
  - {name: rocketmq-java}
  - {name: rocketmq}
  - {name: tuned}
  - {name: kept, base: tuned, set: {maxLogBytes: 1TiB}}
scenarios:
  - {scenario: append, maxBytes: 2GiB, only: [rocketmq-java, tuned]}
  - {scenario: append, name: append-8, writers: 8, maxBytes: 2GiB, only: [tuned]}
  - {scenario: append, name: append-64, writers: 64, maxBytes: 2GiB, only: [tuned]}
  - {scenario: baseline_memcpy, name: memcpy, maxBytes: 1GiB, only: [tuned]}
  - {scenario: baseline_mmap, name: mmap, maxBytes: 2GiB, only: [tuned]}
  - {scenario: append, name: append-200k, rate: 200k, warmup: 300ms, only: [rocketmq-java, rocketmq, tuned]}
  - {scenario: baseline_memcpy, name: memcpy-200k, rate: 200k, warmup: 300ms, only: [tuned]}
  - {scenario: append, name: append-1M, rate: 1M, warmup: 100ms, only: [tuned]}
  - {scenario: append_sync, name: sync, writers: 64, only: [rocketmq-java, tuned]}
  - {scenario: baseline_fsync, name: fsync, writers: 64, maxBytes: 512MiB, only: [tuned]}
  - {name: durable, workload: {sync: true, rate: max, file: 8MiB}, warmup: 1s, only: [tuned]}
  - {name: bounded, workload: {rate: max, file: 64MiB}, warmup: 1s, only: [kept, tuned]}
  - {scenario: baseline_device, name: device, warmup: 0s, duration: 500ms, maxBytes: 1GiB, only: [tuned]}
  - {scenario: append, name: queues, rate: 50k, warmup: 1s, duration: 500ms, topics: 10, queues: 100, uniqueKeys: true, set: {dispatch: "on"}, only: [tuned]}
  - {scenario: dispatch, rate: 200k, warmup: 300ms, only: [tuned]}
  - {scenario: dispatch_rebuild, name: rebuild, maxBytes: 128MiB, only: [rocketmq-java, tuned]}
  - {scenario: lookup, duration: 400ms, maxBytes: 128MiB, only: [rocketmq-java, tuned]}
  - {scenario: lookup_batch, name: batch, duration: 400ms, maxBytes: 128MiB, only: [tuned]}
  - {scenario: baseline_map, name: map, duration: 400ms, maxBytes: 128MiB, only: [tuned]}
  - {scenario: recover_killed, name: killed, maxBytes: 2GiB, only: [tuned]}
  - {scenario: recover_bare, name: bare, maxBytes: 256MiB, only: [tuned]}
