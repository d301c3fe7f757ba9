name: recovery
doc: startup time after a clean shutdown and from the commit log alone, compared with a scan of the log; about 3 min
# Compares the time to open a store with the time to read its commit log once. The scenarios are:
#
#   baseline_scan   Reads the log sequentially and computes its CRC, on one CPU.
#   recover         Opens a store after a clean shutdown.
#   recover_bare    Opens a killed store of which only the commit log remains. The whole log is
#                   verified, and the consume queues and the index are rebuilt.
#   rebuild         Rebuilds the deleted consume queues and index of a closed store.
#
# The metric is the time per MiB of log processed, with the whole log in the page cache. The ratios
# compare rates, so 0.5 means half the speed of the scan. The scan's time includes opening and
# closing the files. The no-crc configuration shows how much of the startup time is spent verifying
# record checksums.
seed: 1
blocks: 6
duration: 2s
cooldown: 100ms
limit: 220s
aa: false
primary: [recover.mib.service.p50]
ratios:
  - name: recover to scan
    of: {cell: baseline_scan.tuned, metric: scan.mib.period}
    to: {cell: recover.tuned, metric: recover.mib.service.p50}
    atLeast: 0.5
  - name: recover_bare to scan
    of: {cell: baseline_scan.tuned, metric: scan.mib.period}
    to: {cell: recover_bare.tuned, metric: recover.mib.service.p50}
    atLeast: 0.25
  - name: rebuild to scan
    of: {cell: baseline_scan.tuned, metric: scan.mib.period}
    to: {cell: rebuild.tuned, metric: rebuild.mib.service.p50}
  - name: recover_bare to the scan between its starts
    of: {cell: recover_bare.tuned, metric: scan.mib.service.p50}
    to: {cell: recover_bare.tuned, metric: recover.mib.service.p50}
configs:
  - {name: tuned}
  - {name: no-crc, base: tuned, set: {recoverCRC: "off"}}
scenarios:
  - {scenario: baseline_scan, maxBytes: 512MiB, only: [tuned]}
  - {scenario: recover, maxBytes: 512MiB}
  - {scenario: recover_bare, maxBytes: 512MiB, only: [tuned]}
  - {scenario: dispatch_rebuild, name: rebuild, maxBytes: 512MiB, set: {commitLogFileBytes: 64MiB}, only: [tuned]}
