name: folklore-pre-touch
doc: "claim: pre-touching pages brings p99 below 100 µs"
# Claim:      RocketMQ's file warm-up removes the jitter of writes to a mapping and brings their p99
#             below 100 µs.
# Source:     https://github.com/openmessaging/dledger/issues/151
# Test:       Measure the p99 own time of a put with and without file warm-up, and divide each by
#             100 µs. The claim holds if only the warmed store is below 100 µs. The source gives no
#             message size, so two sizes are tested. The file is warmed up before the measurement
#             starts.
# Prediction: It depends on the message size. Puts of 1 KiB are below 100 µs even without warm-up,
#             and puts of 32 KiB only with it.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 6
warmup: 100ms
duration: 800ms
primary: [append.own.p99]
ratios:
  - name: p99 to 100 µs, cold, 1KiB
    of: {cell: 1KiB.cold, metric: append.own.p99}
    plus: 100us
    atMost: 1
  - name: p99 to 100 µs, warm, 1KiB
    of: {cell: 1KiB.warm, metric: append.own.p99}
    plus: 100us
    atMost: 1
  - name: p99 to 100 µs, cold, 32KiB
    of: {cell: 32KiB.cold, metric: append.own.p99}
    plus: 100us
    atMost: 1
  - name: p99 to 100 µs, warm, 32KiB
    of: {cell: 32KiB.warm, metric: append.own.p99}
    plus: 100us
    atMost: 1
configs:
  - {name: cold, base: rocketmq}
  - {name: warm, base: rocketmq-warm}
scenarios:
  - {scenario: append, name: 1KiB, rate: 100k, set: {commitLogFileBytes: 128MiB}}
  - {scenario: append, name: 32KiB, size: 32KiB, rate: 4k, set: {commitLogFileBytes: 128MiB}}
