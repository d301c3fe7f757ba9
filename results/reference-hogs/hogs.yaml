name: hogs
doc: own time at rest and beside four processes that only compute
seed: 1
blocks: 14
warmup: 100ms
duration: 1s
cooldown: 20ms
primary: [append.own.p99.99]
ratios:
  - {name: "own p99.99, hogs to quiet", of: {cell: hogs.tuned, metric: append.own.p99.99}, to: {cell: quiet.tuned, metric: append.own.p99.99}, atMost: 1.5}
  - {name: "service p99.99, hogs to quiet", of: {cell: hogs.tuned, metric: append.service.p99.99}, to: {cell: quiet.tuned, metric: append.service.p99.99}}
configs: [{name: rocketmq}, {name: tuned}]
scenarios:
  - {scenario: append, name: quiet, rate: 200k}
  - {scenario: append, name: hogs, rate: 200k, pressure: cpu-hog=4}
