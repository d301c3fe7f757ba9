name: folklore-index-pages
doc: "claim: large pages help an index"
# Claim:      An index that is read at random is faster on pages of 2 MiB, because it misses
#             the TLB less often.
# Source:     https://github.com/aerospike/aerospike-server/pull/92
#             https://github.com/duckdb/duckdb/pull/25869
# Test:       Own p50 of lookups among half a million keys, with and without MADV_HUGEPAGE for
#             the index file. A lookup that misses reads nothing but the index. The sources
#             have anonymous memory; for a file the advice needs a file system with large
#             folios.
# Prediction: It holds, modestly: misses are 10 to 30 % faster, and hits, which also read the
#             log, gain less.
# Verdict:    results/FOLKLORE.md
seed: 1
cooldown: 20ms
blocks: 7
warmup: 100ms
duration: 300ms
primary: [lookup.own.p50]
configs:
  - {name: small, base: tuned, set: {indexHugePages: "off"}}
  - {name: large, base: tuned, set: {indexHugePages: "on"}}
scenarios:
  - {scenario: lookup, size: 64, maxBytes: 100MiB, set: {commitLogFileBytes: 128MiB}}
  - {scenario: lookup_miss, size: 64, maxBytes: 100MiB, set: {commitLogFileBytes: 128MiB}}
