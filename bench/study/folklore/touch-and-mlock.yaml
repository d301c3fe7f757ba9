name: folklore-touch-and-mlock
doc: "claim: touching pages is redundant if they are locked with mlock"
# Claim:      mlock faults in all pages, so writing a byte to each page beforehand adds nothing.
# Source:     https://github.com/apache/rocketmq/issues/5571
# Test:       Compare the p99 own time of a put with both, with each alone and with neither. Every
#             fourth put starts a new page, so one fault per page is visible at p99; one fault per
#             large folio is visible only at p99.9. The claim holds if mlock alone is no worse than
#             both together. Memory is plentiful, and the run is too short for the kernel to write
#             back touched pages because of their age.
# Prediction: The claim does not hold. mlock maps the pages of a shared file read-only, so the first
#             write still faults. Touching alone is as good as both.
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
