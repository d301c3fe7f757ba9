name: folklore-spin-lock
doc: "claim: a spin lock beats a mutex, unless writers are many"
# Claim:      The spin lock (useReentrantLockWhenPutMessage=false) gives more throughput with
#             few threads, and the blocking lock with many.
# Source:     https://github.com/apache/rocketmq/issues/601
#             https://github.com/apache/rocketmq/issues/237
# Test:       Puts per second of 2 and of 32 writers in a closed loop. Messages have 128
#             bytes, so that the lock is the limit. The locks are this engine's: Go's mutex
#             spins briefly, and the spin lock yields, which RocketMQ's does not.
# Prediction: It does not hold for these locks: they are within 25 % of each other with 2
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
