name: put-path
doc: the defaults that the study defaults cannot tell from noise, in many more and shorter blocks
seed: 1
blocks: 70
warmup: 5ms
duration: 30ms
cooldown: 5ms
primary: [append.own.p50, recover.open.service.p50]
configs:
  - {name: tuned}
  - {name: exact, base: tuned, set: {clock: exact}}
  - {name: spin, base: tuned, set: {appendLock: spin}}
  - {name: no-prefetch, base: tuned, set: {prefetch: "off"}}
  - {name: one-worker, base: tuned, set: {recoveryWorkers: "1"}}
scenarios:
  - {scenario: append, maxBytes: 128MiB, only: [tuned, exact, spin, no-prefetch]}
  - {scenario: recover, maxBytes: 47MiB, warmup: 0s, duration: 100ms, set: {commitLogFileBytes: 24MiB, indexSlots: "10000"}, only: [tuned, one-worker]}
