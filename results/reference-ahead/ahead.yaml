name: ahead
doc: prefetch where there is time between two puts, and recovery workers where most of a start is the scan
seed: 1
blocks: 20
cooldown: 5ms
primary: [append.own.p50, recover.open.service.p50]
configs:
  - {name: tuned}
  - {name: no-prefetch, base: tuned, set: {prefetch: "off"}}
  - {name: one-worker, base: tuned, set: {recoveryWorkers: "1"}}
scenarios:
  - {scenario: append, rate: 200k, warmup: 20ms, duration: 100ms, only: [tuned, no-prefetch]}
  - {scenario: recover, maxBytes: 255MiB, duration: 400ms, set: {recoverFrom: first}, only: [tuned, one-worker]}
