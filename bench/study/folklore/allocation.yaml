name: folklore-allocation
doc: "claim: populating, fallocate or zeros: preparing a file speeds up its writes"
# Claim:      Writes through a mapping are faster if fallocate has reserved the blocks;
#             writing zeros is as good; MAP_POPULATE removes the faults.
# Source:     https://github.com/rui314/mold/pull/1161
#             https://github.com/camunda/camunda/pull/9816
#             https://github.com/google/gvisor/pull/7977
# Test:       Own p99.9 of a put into a file prepared in each way, against a sparse one. The
#             preparation is not timed. The store populates with MADV_POPULATE_WRITE, which is
#             the best case of the claim: MAP_POPULATE leaves the pages of a shared file
#             read-only, as mlock does in folklore-touch-and-mlock.
# Prediction: Populating cuts p99.9 at least fivefold. Zeros help less, by leaving the pages
#             cached. fallocate alone changes it by less than a factor of 2.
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
