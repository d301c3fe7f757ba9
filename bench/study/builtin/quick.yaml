# The default study.
#
#   plain   An ordinary mapping with no tuning, the baseline.
#   locked  plain with warmed and mlocked files.
#   tuned   This engine's defaults.
name: quick
doc: the latencies of plain, locked and tuned at one load; 2 to 4 minutes
configs:
  - {name: plain}
  - {name: locked}
  - {name: tuned}
workload: quick
rate: 5k
