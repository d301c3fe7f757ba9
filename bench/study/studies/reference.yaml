name: reference
doc: the reference workload on RocketMQ 5.5.1, on its Go model and on tuned; about 20 min, needs Java and Maven
# Shows whether the real RocketMQ has busy puts while consumers catch up, how far the Go model of its
# settings is from it, and whether tuned keeps producers and tailing consumers unaffected.
#
# There is no A/A pair, which would add five minutes. The default study shows the noise of the same
# metrics. With Holm's correction, three comparisons against one baseline need seven blocks.
seed: 1
blocks: 7
warmup: 1s
cooldown: 200ms
aa: false
primary: [append/catchup.response.p99]
configs:
  - {name: java, base: rocketmq-java, set: {generation: v5}}
  - {name: java-transient, base: rocketmq-java-transient, set: {generation: v5}}
  - {name: rocketmq}
  - {name: tuned}
scenarios:
  - {scenario: broker, workload: reference}
ratios:
  - name: "tuned: put p99, catch-up to steady"
    of: {cell: broker.tuned, metric: append/catchup.response.p99}
    to: {cell: broker.tuned, metric: append/steady.response.p99}
    atMost: 2
  - name: "tuned: end-to-end p99, catch-up to steady"
    of: {cell: broker.tuned, metric: end_to_end/catchup.response.p99}
    to: {cell: broker.tuned, metric: end_to_end/steady.response.p99}
    atMost: 2
  - name: "tuned: steady put p99, to the hiccup p99 plus 0.5 ms"
    of: {cell: broker.tuned, metric: append/steady.response.p99}
    to: {cell: broker.tuned, metric: steady.hiccup_p99}
    plus: 500us
    atMost: 2
  - name: "catch-up put p99, tuned to java"
    of: {cell: broker.tuned, metric: append/catchup.response.p99}
    to: {cell: broker.java, metric: append/catchup.response.p99}
    atMost: 0.0333
  - name: "catch-up put p99, tuned to java-transient"
    of: {cell: broker.tuned, metric: append/catchup.response.p99}
    to: {cell: broker.java-transient, metric: append/catchup.response.p99}
    atMost: 0.125
  - name: "steady lookup p99, tuned to java"
    of: {cell: broker.tuned, metric: lookup/steady.response.p99}
    to: {cell: broker.java, metric: lookup/steady.response.p99}
    atMost: 0.2
