# The latencies at the size of a real broker. locked is left out, because it would lock half of this
# memory. For a fair trial, give it a larger --memory, and a --log-size above that.
name: production
doc: the latencies of plain, random, file and tuned with files of 1 GiB and 4 GiB of memory; 45 minutes
configs:
  - {name: plain}
  - {name: random}
  - {name: file}
  - {name: tuned}
workload: production
fitDisks: true
latencies: [append.deleting, lookup.deleting]
