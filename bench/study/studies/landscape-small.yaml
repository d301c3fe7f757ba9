name: landscape-small
doc: the appends of landscape with the Go logs alone, and a lookup; about 2 min
# It needs neither Java nor Rust. See landscape.yaml and bench/peer/README.md.
seed: 1
blocks: 6
duration: 300ms
cooldown: 50ms
aa: false
primary: [lookup.own.p50]
ratios:
  - {name: "append rate, to file", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.file, metric: append.rate}, atLeast: 3,
     note: "In all append ratios tuned writes its log alone. The file's buffer dies with the process, tuned's mapping does not. raft-wal syncs every put."}
  - {name: "append rate, to raft-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.raft-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to etcd-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.etcd-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to tidwall-wal", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.tidwall-wal, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to nats", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.nats, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to pebble", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.pebble, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to badger", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.badger, metric: append.rate}, atLeast: 3}
  - {name: "append rate, to bbolt", of: {cell: append.tuned, metric: append.rate}, to: {cell: append.bbolt, metric: append.rate}, atLeast: 3}
  - {name: "sync-64 rate, to file", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.file, metric: append.rate}, atLeast: 1.5,
     note: "All Go peers get the puts of waiting writers as one batch; nats syncs each message all the same. tuned's files are zero-filled before the window; the peers allocate within it."}
  - {name: "sync-64 rate, to raft-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.raft-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to etcd-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.etcd-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to tidwall-wal", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.tidwall-wal, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to nats", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.nats, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to pebble", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.pebble, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to badger", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.badger, metric: append.rate}, atLeast: 1.5}
  - {name: "sync-64 rate, to bbolt", of: {cell: sync-64.tuned-256MiB, metric: append.rate}, to: {cell: sync-64.bbolt, metric: append.rate}, atLeast: 1.5}
configs:
  - {name: tuned}
  # With flush=sync two files are zero-filled before a run: smaller ones shorten the study.
  - {name: tuned-256MiB, base: tuned, set: {commitLogFileBytes: 256MiB}}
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
     only: [tuned, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt]}
  - {scenario: append_sync, name: sync-64, writers: 64,
     only: [tuned-256MiB, file, raft-wal, etcd-wal, tidwall-wal, nats, pebble, badger, bbolt]}
  - {scenario: lookup, maxBytes: 64MiB, only: [tuned, bbolt]}
