name: waits
# The binaries are copies of one build with prototypes.patch; the name of each switches prototypes on.
seed: 1
blocks: 8
warmup: 100ms
duration: 500ms
cooldown: 20ms
primary: [append.rate]
ratios:
  - {name: "sync rate, own-timers", of: {cell: sync.own-timers, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, patient", of: {cell: sync.patient, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, gosched", of: {cell: sync.gosched, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, unlocked", of: {cell: sync.unlocked, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, unlocked-patient", of: {cell: sync.unlocked-patient, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, unlocked-gosched", of: {cell: sync.unlocked-gosched, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync rate, tuned+aa", of: {cell: sync.tuned+aa, metric: append.rate}, to: {cell: sync.tuned, metric: append.rate}}
  - {name: "sync cpu, own-timers", of: {cell: sync.own-timers, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, patient", of: {cell: sync.patient, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, gosched", of: {cell: sync.gosched, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, unlocked", of: {cell: sync.unlocked, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, unlocked-patient", of: {cell: sync.unlocked-patient, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, unlocked-gosched", of: {cell: sync.unlocked-gosched, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "sync cpu, tuned+aa", of: {cell: sync.tuned+aa, metric: append.cpu}, to: {cell: sync.tuned, metric: append.cpu}}
  - {name: "bounded rate, sync-later", of: {cell: bounded.sync-later, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded rate, recycle", of: {cell: bounded.recycle, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded rate, often", of: {cell: bounded.often, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded rate, recycle-often", of: {cell: bounded.recycle-often, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded rate, tuned+aa", of: {cell: bounded.tuned+aa, metric: append.rate}, to: {cell: bounded.tuned, metric: append.rate}}
  - {name: "bounded service.max, sync-later", of: {cell: bounded.sync-later, metric: append.service.max}, to: {cell: bounded.tuned, metric: append.service.max}}
  - {name: "bounded service.max, recycle", of: {cell: bounded.recycle, metric: append.service.max}, to: {cell: bounded.tuned, metric: append.service.max}}
  - {name: "bounded service.max, often", of: {cell: bounded.often, metric: append.service.max}, to: {cell: bounded.tuned, metric: append.service.max}}
  - {name: "bounded service.max, recycle-often", of: {cell: bounded.recycle-often, metric: append.service.max}, to: {cell: bounded.tuned, metric: append.service.max}}
  - {name: "bounded service.max, tuned+aa", of: {cell: bounded.tuned+aa, metric: append.service.max}, to: {cell: bounded.tuned, metric: append.service.max}}
  - {name: "paced own.p99.99, no-yield", of: {cell: paced.no-yield, metric: append.own.p99.99}, to: {cell: paced.tuned, metric: append.own.p99.99}}
  - {name: "paced own.p99.99, tuned+aa", of: {cell: paced.tuned+aa, metric: append.own.p99.99}, to: {cell: paced.tuned, metric: append.own.p99.99}}
configs:
  - {name: tuned, base: tuned, binary: ./tuned}
  - {name: own-timers, base: tuned, binary: ./own-timers}
  - {name: patient, base: tuned, binary: ./patient}
  - {name: gosched, base: tuned, binary: ./gosched}
  - {name: unlocked, base: tuned, binary: ./unlocked}
  - {name: unlocked-patient, base: tuned, binary: ./unlocked-patient}
  - {name: unlocked-gosched, base: tuned, binary: ./unlocked-gosched}
  - {name: sync-later, base: tuned, binary: ./sync-later}
  - {name: no-yield, base: tuned, binary: ./no-yield}
  - {name: recycle, base: tuned, binary: ./tuned, set: {destroy: recycle}}
  - {name: often, base: tuned, binary: ./tuned, set: {flushIntervalMs: "10"}}
  - {name: recycle-often, base: tuned, binary: ./tuned, set: {destroy: recycle, flushIntervalMs: "10"}}
scenarios:
  - {name: sync, scenario: append_sync, writers: 64, set: {commitLogFileBytes: 128MiB}, only: [tuned, own-timers, patient, gosched, unlocked, unlocked-patient, unlocked-gosched]}
  - {name: bounded, scenario: retention, warmup: 1s, duration: 1s, set: {dispatch: "off"}, only: [tuned, sync-later, recycle, often, recycle-often]}
  - {name: paced, scenario: append, rate: 200k, only: [tuned, no-yield]}
