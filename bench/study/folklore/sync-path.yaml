name: folklore-sync-path
doc: "claim: a mapping is the cheaper way to write small records"
# Claim:      Many small writes are cheaper through a mapping than through write calls. The
#             source does not name a flush mode; this study asks it of durable puts.
# Source:     https://github.com/apache/rocketmq/issues/575
# Test:       Bytes that the block device wrote per durable put of 1 KiB, and puts per second,
#             of one writer: a mapping with msync, a mapping with fdatasync, and pwrite with
#             fdatasync. Files are sparse, so no zeros are written. The ratios have the bytes
#             themselves.
# Prediction: It does not hold: a store dirties a whole folio, so the device writes some tens
#             of KiB per put after either sync, and less than a quarter of that after pwrite.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 500ms
duration: 800ms
primary: [append.written]
ratios:
  - name: written, msync to pwrite
    of: {cell: sync.msync, metric: append.written}
    to: {cell: sync.pwrite, metric: append.written}
    atMost: 1
  - name: rate, msync to pwrite
    of: {cell: sync.msync, metric: append.rate}
    to: {cell: sync.pwrite, metric: append.rate}
    atLeast: 1
configs:
  - {name: msync, base: rocketmq}
  - {name: fdatasync, base: rocketmq, set: {syncPath: fdatasync}}
  - {name: pwrite, base: rocketmq, set: {syncPath: pwrite}}
scenarios:
  - {scenario: append_sync, name: sync, writers: 1, set: {commitLogFileBytes: 64MiB}}
