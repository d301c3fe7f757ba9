name: dispatch
doc: the cost of building queues and index compared with append, and dispatch latency at 200,000 messages per second; about 2 min
# Measures how soon a new message can be read, and the cost of creating its consume queue entry and
# its index items. The scenarios are:
#
#   rebuild   Rebuilds the deleted consume queues and index of a closed store from its commit log.
#   append    Appends the same messages with dispatch turned off.
#   paced     Writes 200,000 messages per second and times each one until it is readable.
seed: 1
blocks: 7
warmup: 1s
duration: 1500ms
cooldown: 100ms
limit: 235s
primary: [readable.service.p99]
ratios:
  - name: rebuild rate to append rate
    of: {cell: append.tuned, metric: append.period}
    to: {cell: rebuild.tuned, metric: dispatch_message.service.p50}
    atLeast: 0.5
  - name: readable to hiccup, p99
    of: {cell: paced.tuned, metric: readable.service.p99}
    to: {cell: paced.tuned, metric: hiccup.p99}
configs:
  - {name: rocketmq}
  - {name: tuned}
# Each of the 100,000 keys is shared by a few messages. Every message also has a unique key.
scenarios:
  - {scenario: append, keys: 100000, uniqueKeys: true, maxBytes: 1GiB, only: [tuned]}
  - {scenario: dispatch_rebuild, name: rebuild, keys: 100000, uniqueKeys: true, maxBytes: 256MiB, only: [tuned]}
  - {scenario: dispatch, name: paced, rate: 200k, keys: 100000, uniqueKeys: true}
