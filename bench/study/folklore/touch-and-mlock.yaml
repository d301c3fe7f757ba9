name: folklore-touch-and-mlock
doc: "claim: touching and mlock are redundant together"
# Claim:      mlock faults all pages in, so storing a byte to each of them beforehand adds
#             nothing.
# Source:     https://github.com/apache/rocketmq/issues/5571
# Test:       Own p99 of a put with both, with each alone and with neither. Every fourth put
#             begins a page, so a fault for each page shows there; a fault for each large
#             folio shows only at p99.9. The claim holds if mlock alone is no worse than both.
#             Memory is plentiful, and the run is too short for the kernel to write touched
#             pages back by age.
# Prediction: It does not hold: mlock maps the pages of a shared file read-only, and the first
#             store still faults. Touching alone is as good as both.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 100ms
duration: 800ms
primary: [append.own.p99]
configs:
  - {name: both, base: rocketmq-warm}
  - {name: mlock, base: rocketmq-warm, set: {warmUp: "off"}}
  - {name: touch, base: rocketmq-warm, set: {memoryLock: "off"}}
  - {name: neither, base: rocketmq-warm, set: {warmUp: "off", memoryLock: "off"}}
scenarios:
  - {scenario: append, rate: 100k, set: {commitLogFileBytes: 128MiB}}
