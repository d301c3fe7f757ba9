name: folklore-sync-path
doc: "claim: a mapping is the cheaper way to write small records"
# Claim:      Many small writes are cheaper through a mapping than through write calls. The
#             source does not name a flush mode; this study asks it of durable puts.
# Source:     https://github.com/apache/rocketmq/issues/575
# Test:       Bytes that the block device wrote per durable put of 1 KiB, and puts per second,
#             of 1 and of 64 writers: a mapping with msync, a mapping with fdatasync, and
#             pwrite with fdatasync. Files are sparse, so no zeros are written. One writer
#             stays within the first few MiB of a file, where read-ahead has not yet made the
#             folios large; 64 get beyond them.
# Prediction: It does not hold: a store dirties a whole folio, so the device writes some tens
#             of KiB per put after either sync, and less than a quarter of that after pwrite.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 400ms
duration: 500ms
primary: [append.written]
ratios:
  - name: written, msync to pwrite, one
    of: {cell: one.msync, metric: append.written}
    to: {cell: one.pwrite, metric: append.written}
    atMost: 1
  - name: rate, msync to pwrite, one
    of: {cell: one.msync, metric: append.rate}
    to: {cell: one.pwrite, metric: append.rate}
    atLeast: 1
  - name: written, msync to pwrite, many
    of: {cell: many.msync, metric: append.written}
    to: {cell: many.pwrite, metric: append.written}
    atMost: 1
  - name: rate, msync to pwrite, many
    of: {cell: many.msync, metric: append.rate}
    to: {cell: many.pwrite, metric: append.rate}
    atLeast: 1
configs:
  - {name: msync, base: rocketmq}
  - {name: fdatasync, base: rocketmq, set: {syncPath: fdatasync}}
  - {name: pwrite, base: rocketmq, set: {syncPath: pwrite}}
scenarios:
  - {scenario: append_sync, name: one, writers: 1}
  - {scenario: append_sync, name: many, writers: 64}
