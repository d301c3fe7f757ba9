name: folklore-spin-lock
doc: "claim: a spin lock is faster than a mutex, except with many writers"
# Claim:      The spin lock (useReentrantLockWhenPutMessage=false) gives higher throughput with few
#             threads, and the blocking lock with many.
# Source:     https://github.com/apache/rocketmq/issues/601
#             https://github.com/apache/rocketmq/issues/237
# Test:       Measure the puts per second of 2 and of 32 writers in a closed loop. Messages are 128
#             bytes, so that the lock is the bottleneck. The test uses this engine's locks: Go's
#             mutex spins briefly, and the spin lock yields, unlike RocketMQ's.
# Prediction: The claim does not hold for these locks. They are within 25 % of each other with 2
#             writers, and the spin lock is no faster with 32.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 100ms
duration: 400ms
primary: [append.rate]
configs:
  - {name: mutex, base: rocketmq}
  - {name: spin, base: rocketmq, set: {appendLock: spin}}
factors:
  writers: [2, 32]
scenarios:
  - {scenario: append, size: 128, maxBytes: 1GiB}
