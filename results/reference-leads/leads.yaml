name: leads
# The binaries are copies of one build with prototypes.patch; the name of each switches one prototype on.
seed: 1
blocks: 7
warmup: 50ms
duration: 300ms
cooldown: 20ms
primary: [get.own.p50]
ratios:
  - {name: "paced sojourn.p99.9, aligned", of: {cell: paced.aligned, metric: append.sojourn.p99.9}, to: {cell: paced.tuned, metric: append.sojourn.p99.9}}
  - {name: "paced sojourn.p99.9, tuned+aa", of: {cell: paced.tuned+aa, metric: append.sojourn.p99.9}, to: {cell: paced.tuned, metric: append.sojourn.p99.9}}
  - {name: "one rate, streaming", of: {cell: one.streaming, metric: append.rate}, to: {cell: one.tuned, metric: append.rate}}
  - {name: "one rate, small-pages", of: {cell: one.small-pages, metric: append.rate}, to: {cell: one.tuned, metric: append.rate}}
  - {name: "one rate, pool", of: {cell: one.pool, metric: append.rate}, to: {cell: one.tuned, metric: append.rate}}
  - {name: "one rate, file", of: {cell: one.file, metric: append.rate}, to: {cell: one.tuned, metric: append.rate}}
  - {name: "one rate, tuned+aa", of: {cell: one.tuned+aa, metric: append.rate}, to: {cell: one.tuned, metric: append.rate}}
  - {name: "one own.p50, streaming", of: {cell: one.streaming, metric: append.own.p50}, to: {cell: one.tuned, metric: append.own.p50}}
  - {name: "one own.p50, small-pages", of: {cell: one.small-pages, metric: append.own.p50}, to: {cell: one.tuned, metric: append.own.p50}}
  - {name: "one own.p50, pool", of: {cell: one.pool, metric: append.own.p50}, to: {cell: one.tuned, metric: append.own.p50}}
  - {name: "one own.p50, file", of: {cell: one.file, metric: append.own.p50}, to: {cell: one.tuned, metric: append.own.p50}}
  - {name: "one own.p50, tuned+aa", of: {cell: one.tuned+aa, metric: append.own.p50}, to: {cell: one.tuned, metric: append.own.p50}}
  - {name: "two rate, combining", of: {cell: two.combining, metric: append.rate}, to: {cell: two.tuned, metric: append.rate}}
  - {name: "two rate, tuned+aa", of: {cell: two.tuned+aa, metric: append.rate}, to: {cell: two.tuned, metric: append.rate}}
  - {name: "many rate, combining", of: {cell: many.combining, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, tuned+aa", of: {cell: many.tuned+aa, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "bounded rate, recycle", of: {cell: bounded.recycle, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded rate, tuned+aa", of: {cell: bounded.tuned+aa, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "sync rate, own-timers", of: {cell: sync.own-timers, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, tuned+aa", of: {cell: sync.tuned+aa, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync cpu, own-timers", of: {cell: sync.own-timers, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, tuned+aa", of: {cell: sync.tuned+aa, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "get own.p50, serial-get", of: {cell: get.serial-get, metric: get.own.p50}, to: {cell: get.tuned, metric: get.own.p50}}
  - {name: "get own.p50, no-guard", of: {cell: get.no-guard, metric: get.own.p50}, to: {cell: get.tuned, metric: get.own.p50}}
  - {name: "get own.p50, no-count", of: {cell: get.no-count, metric: get.own.p50}, to: {cell: get.tuned, metric: get.own.p50}}
  - {name: "get own.p50, tuned+aa", of: {cell: get.tuned+aa, metric: get.own.p50}, to: {cell: get.tuned, metric: get.own.p50}}
configs:
  - {name: tuned, base: tuned, binary: ./tuned}
  - {name: aligned, base: tuned, binary: ./aligned}
  - {name: streaming, base: tuned, binary: ./streaming, set: {prefetch: "off"}}
  - {name: combining, base: tuned, binary: ./combining}
  - {name: own-timers, base: tuned, binary: ./own-timers}
  - {name: serial-get, base: tuned, binary: ./serial-get}
  - {name: no-guard, base: tuned, binary: ./no-guard}
  - {name: no-count, base: tuned, binary: ./no-count}
  - {name: small-pages, base: tuned, set: {advise: normal}}
  - {name: pool, base: tuned, set: {syncPath: pwrite}}
  - {name: recycle, base: tuned, set: {destroy: recycle}}
  - {name: file}
scenarios:
  - {scenario: append, name: paced, rate: 200k, duration: 600ms, only: [tuned, aligned]}
  - {scenario: append, name: one, maxBytes: 1GiB, only: [tuned, streaming, small-pages, pool, file]}
  - {scenario: append, name: two, writers: 2, size: 128, maxBytes: 1GiB, only: [tuned, combining]}
  - {scenario: append, name: many, writers: 64, size: 128, maxBytes: 1GiB, only: [tuned, combining]}
  - {scenario: retention, name: bounded, warmup: 500ms, set: {dispatch: "off", commitLogFileBytes: 32MiB}, only: [tuned, recycle]}
  - {scenario: append_sync, name: sync, writers: 64, set: {commitLogFileBytes: 128MiB}, only: [tuned, own-timers]}
  - {scenario: get, name: get, maxBytes: 64MiB, duration: 150ms, only: [tuned, serial-get, no-guard, no-count]}
