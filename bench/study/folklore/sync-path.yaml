name: folklore-sync-path
doc: "claim: small records are cheaper to write through a mapping"
# Claim:      Many small writes are cheaper through a mapping than through write calls. The source
#             does not specify a flush mode; this study tests synchronous puts.
# Source:     https://github.com/apache/rocketmq/issues/575
# Test:       Measure the bytes written to the block device per synchronous 1 KiB put, and the puts
#             per second, with 1 and with 64 writers. The methods are a mapping with msync, a
#             mapping with fdatasync, and pwrite with fdatasync. Files are sparse, so no zeros are
#             written. One writer stays within the first few MiB of a file, where read-ahead has not
#             yet created large folios; 64 writers get further.
# Prediction: The claim does not hold. A write through a mapping dirties a whole folio, so the
#             device writes tens of KiB per put with either sync call, and less than a quarter of
#             that with pwrite.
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
