name: folklore-transient-pool
doc: "claim: the transient pool cuts put latency at the price of loss"
# Claim:      transientStorePoolEnable makes puts faster, and makes it more likely that
#             messages are lost.
# Source:     https://github.com/apache/rocketmq/issues/5088
# Test:       Own p99.9 of a put, and the median time until a message is readable. A message
#             of the pool becomes readable when it reaches the page cache and dies with the
#             process until then, so the added time, multiplied by the rate, is what a kill
#             loses on average. No process is killed here.
# Prediction: It holds: p99.9 falls to less than half, and a message is exposed for about 100
#             ms, half of the commit interval.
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
