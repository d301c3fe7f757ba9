name: folklore-warm-up-io
doc: "claim: file warm-up doubles the I/O"
# Claim:      With synchronous flush, a warmed-up file is written twice: once with zeros and once
#             with messages.
# Source:     https://github.com/apache/rocketmq/issues/522
# Test:       Measure the bytes written to the block device per put, over many small files, with and
#             without touching the pages. Both configurations use mlock and MADV_WILLNEED, because
#             these affect the folio size. The claim holds if the ratio is at least 1.8. RocketMQ
#             syncs during the warm-up; here, the next fdatasync of the file writes the touched
#             pages. With large messages, little I/O comes from rewriting partly filled pages.
# Prediction: Warm-up writes one extra byte for each byte stored. That doubles the I/O for large
#             messages, and is negligible compared with the write amplification of small ones.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 6
warmup: 100ms
duration: 700ms
primary: [append.written]
ratios:
  - name: written, warm to cold, 1 MiB
    of: {cell: large.warm, metric: append.written}
    to: {cell: large.cold, metric: append.written}
    atLeast: 1.8
  - name: written, warm to cold, 1 KiB
    of: {cell: small.warm, metric: append.written}
    to: {cell: small.cold, metric: append.written}
    atLeast: 1.8
configs:
  - {name: cold, base: rocketmq-warm, set: {syncPath: fdatasync, warmUp: "off"}}
  - {name: warm, base: rocketmq-warm, set: {syncPath: fdatasync}}
scenarios:
  - {scenario: append_sync, name: large, writers: 8, size: 1MiB, set: {commitLogFileBytes: 16MiB}, maxBytes: 512MiB}
  - {scenario: append_sync, name: small, writers: 16, set: {commitLogFileBytes: 2MiB, maxBodyBytes: 64KiB}}
