name: prefault
doc: what it changes that the host still backs the pages that a run gets
seed: 1
blocks: 8
warmup: 100ms
duration: 1s
primary: [append.own.p99.99]
ratios:
  - {name: "rate, prefault to none", of: {cell: closed-prefault.tuned, metric: append.rate}, to: {cell: closed.tuned, metric: append.rate}}
  - {name: "rate to baseline_memcpy, none", of: {cell: closed.tuned, metric: append.rate}, to: {cell: memcpy.tuned, metric: write.rate}, atLeast: 0.9}
  - {name: "rate to baseline_memcpy, prefault", of: {cell: closed-prefault.tuned, metric: append.rate}, to: {cell: memcpy.tuned, metric: write.rate}, atLeast: 0.9}
  - {name: "rocketmq p99.99, prefault to none", of: {cell: 200k-prefault.rocketmq, metric: append.own.p99.99}, to: {cell: 200k.rocketmq, metric: append.own.p99.99}}
  - {name: "1M/s sojourn p99.9 to 1 ms, none", of: {cell: 1M.tuned, metric: append.sojourn.p99.9}, plus: 1ms, atMost: 1}
  - {name: "1M/s sojourn p99.9 to 1 ms, prefault", of: {cell: 1M-prefault.tuned, metric: append.sojourn.p99.9}, plus: 1ms, atMost: 1}
  - {name: "hiccup p99, prefault to none", of: {cell: 200k-prefault.tuned, metric: hiccup.p99}, to: {cell: 200k.tuned, metric: hiccup.p99}}
configs: [{name: rocketmq}, {name: tuned}]
scenarios:
  - {scenario: append, name: 200k, rate: 200k}
  - {scenario: append, name: 200k-prefault, rate: 200k, prefault: 384MiB}
  - {scenario: append, name: closed, maxBytes: 1GiB, only: [tuned]}
  - {scenario: append, name: closed-prefault, maxBytes: 1GiB, prefault: 1280MiB, only: [tuned]}
  - {scenario: baseline_memcpy, name: memcpy, maxBytes: 1GiB, only: [tuned]}
  - {scenario: append, name: 1M, rate: 1M, duration: 700ms, only: [tuned]}
  - {scenario: append, name: 1M-prefault, rate: 1M, duration: 700ms, prefault: 1GiB, only: [tuned]}
