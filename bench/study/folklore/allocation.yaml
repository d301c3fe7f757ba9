name: folklore-allocation
doc: "claim: preparing a file (populate, fallocate or zero-fill) speeds up writes to it"
# Claim:      Writes through a mapping are faster if fallocate has reserved the blocks. Writing
#             zeros is just as good, and MAP_POPULATE removes the page faults.
# Source:     https://github.com/rui314/mold/pull/1161
#             https://github.com/camunda/camunda/pull/9816
#             https://github.com/google/gvisor/pull/7977
# Test:       Compare the p99.9 own time of a put into a sparse file and into files prepared in each
#             way. The preparation is not timed. The store populates with MADV_POPULATE_WRITE, which
#             is the best case for the claim, because MAP_POPULATE leaves the pages of a shared file
#             read-only (as mlock does in folklore-touch-and-mlock).
# Prediction: Populating makes p99.9 at least 5 times lower. Zero-filling helps less, by leaving the
#             pages in the cache. fallocate alone changes p99.9 by less than a factor of 2.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 100ms
duration: 800ms
primary: [append.own.p99.9]
configs:
  - {name: sparse, base: rocketmq}
  - {name: fallocate, base: rocketmq, set: {allocate: fallocate}}
  - {name: zeros, base: rocketmq, set: {allocate: zerofill}}
  - {name: populate, base: rocketmq, set: {populate: file}}
scenarios:
  - {scenario: append, rate: 100k, set: {commitLogFileBytes: 128MiB}}
