name: groups
# The binaries are copies of one build with prototypes.patch; the name of each switches a prototype on.
seed: 2
blocks: 16
warmup: 50ms
duration: 400ms
cooldown: 20ms
primary: [append.cpu]
ratios:
  - {name: "many rate, patient", of: {cell: many.patient, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, gosched", of: {cell: many.gosched, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, both", of: {cell: many.both, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, within", of: {cell: many.within, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, own-timers", of: {cell: many.own-timers, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "many rate, tuned+aa", of: {cell: many.tuned+aa, metric: append.rate}, to: {cell: many.tuned, metric: append.rate}}
  - {name: "paced service.p50, patient", of: {cell: paced.patient, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, gosched", of: {cell: paced.gosched, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, both", of: {cell: paced.both, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, tuned+aa", of: {cell: paced.tuned+aa, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p99, patient", of: {cell: paced.patient, metric: append.service.p99}, to: {cell: paced.tuned, metric: append.service.p99}}
  - {name: "paced service.p99, gosched", of: {cell: paced.gosched, metric: append.service.p99}, to: {cell: paced.tuned, metric: append.service.p99}}
  - {name: "paced service.p99, both", of: {cell: paced.both, metric: append.service.p99}, to: {cell: paced.tuned, metric: append.service.p99}}
  - {name: "paced service.p99, tuned+aa", of: {cell: paced.tuned+aa, metric: append.service.p99}, to: {cell: paced.tuned, metric: append.service.p99}}
  - {name: "async sojourn.p99.9, no-yield", of: {cell: async.no-yield, metric: append.sojourn.p99.9}, to: {cell: async.tuned, metric: append.sojourn.p99.9}}
  - {name: "async sojourn.p99.9, tuned+aa", of: {cell: async.tuned+aa, metric: append.sojourn.p99.9}, to: {cell: async.tuned, metric: append.sojourn.p99.9}}
configs:
  - {name: tuned, base: tuned, binary: ./tuned}
  - {name: patient, base: tuned, binary: ./patient}
  - {name: gosched, base: tuned, binary: ./gosched}
  - {name: both, base: tuned, binary: ./both}
  - {name: within, base: tuned, binary: ./within}
  - {name: own-timers, base: tuned, binary: ./own-timers}
  - {name: no-yield, base: tuned, binary: ./no-yield}
scenarios:
  - {name: many, scenario: append_sync, writers: 64, set: {commitLogFileBytes: 96MiB}, only: [tuned, patient, gosched, both, within, own-timers]}
  - {name: paced, scenario: append_sync, writers: 64, rate: 10k, set: {commitLogFileBytes: 16MiB}, only: [tuned, patient, gosched, both]}
  - {name: async, scenario: append, rate: 500k, only: [tuned, no-yield]}
