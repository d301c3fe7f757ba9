name: folklore-transient-pool
doc: "claim: the transient pool lowers put latency but risks losing messages"
# Claim:      transientStorePoolEnable makes puts faster, and makes it more likely that messages are
#             lost.
# Source:     https://github.com/apache/rocketmq/issues/5088
# Test:       Measure the p99.9 own time of a put and the median time until a message is readable. A
#             message in the pool becomes readable when it reaches the page cache, and until then it
#             is lost if the process dies. The added delay times the rate is therefore the average
#             loss in a crash. This study does not kill any process.
# Prediction: The claim holds. p99.9 falls by more than half, and each message is at risk for about
#             100 ms, which is half of the commit interval.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 6
warmup: 100ms
duration: 800ms
primary: [append.own.p99.9, readable.service.p50]
configs:
  - {name: mapped, base: rocketmq, set: {commitLogFileBytes: 128MiB}}
  - {name: pool, base: rocketmq-transient, set: {commitLogFileBytes: 128MiB, transientBufferBytes: 128MiB, transientBuffers: "2"}}
scenarios:
  - {scenario: append, rate: 100k}
  - {scenario: dispatch, rate: 20k}
