name: reads
blocks: 7
warmup: 50ms
duration: 250ms
cooldown: 20ms
limit: 140s
primary: [dispatch_message.service.p50, readable.service.p50, lookup.own.p50, get.own.p50, append.own.p99]
configs:
  - {name: before, base: tuned, binary: loadgen-01bee9c}
  - {name: after, base: tuned}
scenarios:
  - {scenario: dispatch_rebuild, maxBytes: 64MiB, warmup: 0s}
  - {scenario: dispatch, rate: 50k, duration: 400ms}
  - {scenario: lookup, maxBytes: 64MiB}
  - {scenario: get, maxBytes: 64MiB}
  - {scenario: append, rate: 200k, warmup: 1s, duration: 400ms}
