name: folklore-warm-up-io
doc: "claim: warm-up doubles the I/O"
# Claim:      With synchronous flush, a file that is warmed up is written twice: once as zeros
#             and once as messages.
# Source:     https://github.com/apache/rocketmq/issues/522
# Test:       Bytes that the block device wrote per put, over many small files, with and
#             without the touching of pages; mlock and MADV_WILLNEED stay, since they change
#             the size of folios. The claim holds if the ratio is at least 1.8. RocketMQ syncs
#             while it warms up; here the next sync of the whole file (fdatasync) writes the
#             touched pages. Large messages keep the rewriting of half-filled pages small.
# Prediction: Warm-up adds one byte for each byte stored. That doubles the I/O of large
#             messages, and is lost in the write amplification of small ones.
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
