name: peer
doc: RocketMQ's own store beside this engine with RocketMQ's settings and with its own; needs Java and Maven
seed: 1
blocks: 7
warmup: 300ms
duration: 1s
cooldown: 100ms
primary: [append.own.p99.99, lookup.own.p50]
configs: [{name: tuned}, {name: rocketmq}, {name: rocketmq-java}]
scenarios:
  - {scenario: append, rate: 200k}
  - {scenario: lookup, maxBytes: 64MiB, duration: 400ms}
