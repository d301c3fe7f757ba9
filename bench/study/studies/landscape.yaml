name: landscape
doc: the tuned engine compared with RocketMQ, eight Go stores, Chronicle Queue and io_uring; about 18 min
# bench/peer/README.md describes what each store does in each scenario and what it loses in a power
# failure. A store is omitted from scenarios that it does not support. raft-wal and bbolt are also
# omitted from the fixed-rate scenarios, because one writer cannot reach those rates with them. To
# save time, RocketMQ does not run sync-1, and its fixed-rate put latency comes from the dispatch
# scenario.
#
# The best Go store is not chosen in advance. There is one ratio for each store, and a target is met
# only if all of its ratios meet it, so no correction for multiple comparisons is needed. The only
# primary comparison is with RocketMQ, the only other store that maintains a log, queues and an
# index.
seed: 1
blocks: 6
duration: 600ms
cooldown: 50ms
aa: false
primary: [follow.own.p99]
ratios:
  - {name: "append rate, to file", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.file, metric: append.rate}, atLeast: 3,
     note: "In all append ratios, tuned writes only its commit log; tuned-dispatch also builds its consume queue. If the process crashes, file loses its buffered data, whereas tuned keeps its mapped data. raft-wal syncs every put."}
  - {name: "append rate, to raft-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.raft-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to etcd-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.etcd-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to tidwall-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.tidwall-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to nats", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.nats, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to pebble", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.pebble, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to badger", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.badger, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to bbolt", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.bbolt, metric: append.rate}, atLeast: 3}
  - {name: "sync-64 rate, to file", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.file, metric: append.rate}, atLeast: 1.5,
     note: "Each Go store receives the puts of all waiting writers as one batch, but nats still syncs each message."}
  - {name: "sync-64 rate, to raft-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.raft-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to etcd-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.etcd-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to tidwall-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.tidwall-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to nats", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.nats, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to pebble", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.pebble, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to badger", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.badger, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to bbolt", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.bbolt, metric: append.rate}, atLeast: 1.5}
  - {name: "lookup time, to nats", of: {cell: lookup.tuned, metric: lookup.own.p50}, to: {cell: lookup.nats, metric: lookup.own.p50}, atMost: 0.333,
     note: "In all lookup ratios the data is in memory, and the message is copied."}
  - {name: "lookup time, to pebble", of: {cell: lookup.tuned, metric: lookup.own.p50}, to: {cell: lookup.pebble, metric: lookup.own.p50}, atMost: 0.333}
  - {name: "lookup time, to badger", of: {cell: lookup.tuned, metric: lookup.own.p50}, to: {cell: lookup.badger, metric: lookup.own.p50}, atMost: 0.333}
  - {name: "lookup time, to bbolt", of: {cell: lookup.tuned, metric: lookup.own.p50}, to: {cell: lookup.bbolt, metric: lookup.own.p50}, atMost: 0.333}
  - {name: "get time, to raft-wal", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.raft-wal, metric: get.own.p50}, atMost: 0.2,
     note: "In all get ratios, each body is copied into a buffer. tuned parses the headers and returns views of its mapping; raft-wal and nats return copies."}
  - {name: "get time, to tidwall-wal", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.tidwall-wal, metric: get.own.p50}, atMost: 0.2}
  - {name: "get time, to nats", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.nats, metric: get.own.p50}, atMost: 0.2}
  - {name: "get time, to pebble", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.pebble, metric: get.own.p50}, atMost: 0.2}
  - {name: "get time, to badger", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.badger, metric: get.own.p50}, atMost: 0.2}
  - {name: "get time, to bbolt", of: {cell: get.tuned, metric: get.own.p50}, to: {cell: get.bbolt, metric: get.own.p50}, atMost: 0.2}
  - {name: "noise: append rate, to tuned again", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.tuned-again, metric: append.rate}}
  - {name: "noise: sync-64 rate, to tuned again", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.tuned-256MiB-again, metric: append.rate}}
configs:
  - {name: tuned}
  - {name: tuned-again, base: tuned}
  - {name: tuned-dispatch, base: tuned, set: {dispatch: "on"}}
  # The synchronous scenarios write little, so smaller files suffice.
  - {name: tuned-256MiB, base: tuned, set: {commitLogFileBytes: 256MiB}}
  - {name: tuned-256MiB-again, base: tuned, set: {commitLogFileBytes: 256MiB}}
  - {name: rocketmq-java}
  - {name: chronicle}
  - {name: chronicle-pretouch}
  - {name: uring}
  - {name: file}
  - {name: raft-wal}
  - {name: etcd-wal}
  - {name: tidwall-wal}
  - {name: nats}
  - {name: pebble}
  - {name: badger}
  - {name: bbolt}
scenarios:
  - {scenario: append, maxBytes: 1GiB,
     only: [tuned, tuned-again, tuned-dispatch, rocketmq-java, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt, chronicle, uring]}
  - {scenario: append, name: append-20k, rate: 20k, warmup: 500ms,
     only: [tuned, file, etcd-wal, tidwall-wal, nats, pebble, badger, chronicle, chronicle-pretouch, uring]}
  - {scenario: append_sync, name: sync-1, writers: 1, duration: 400ms,
     only: [tuned-256MiB, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt, uring]}
  - {scenario: append_sync, name: sync-64, writers: 64,
     only: [tuned-256MiB, tuned-256MiB-again, rocketmq-java, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt, uring]}
  - {scenario: dispatch, rate: 20k, warmup: 300ms, only: [tuned, rocketmq-java]}
  - {scenario: get, maxBytes: 64MiB, duration: 300ms,
     only: [tuned, rocketmq-java, raft-wal, tidwall-wal, nats, pebble, badger, bbolt, chronicle]}
  - {scenario: lookup, maxBytes: 64MiB, duration: 300ms, only: [tuned, rocketmq-java, nats, pebble, badger, bbolt]}
  - {scenario: recover_killed, name: killed, maxBytes: 64MiB, duration: 100ms,
     only: [tuned, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt]}
