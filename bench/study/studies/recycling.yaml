name: recycling
doc: sustained write throughput with and without recycling of deleted files; about 4 min
# Only the newest part of the commit log is kept, so files are created and deleted continuously. The
# warm-up is long enough for the first files to be recycled. There are no consumers. With small
# messages, dispatch may be the bottleneck.
#
# In both configurations, sustained throughput cannot exceed that of the disk. If the disk is the
# bottleneck, put the store in memory (--dir under /dev/shm) to see the effect of recycling itself.
# The larger a message is, the more of its put time is spent on allocating pages.
seed: 1
blocks: 6
warmup: 1500ms
duration: 1500ms
cooldown: 100ms
limit: 6m
primary: [append.rate]
configs:
  - {name: background, base: tuned, set: {destroy: background}}
  - {name: recycle, base: tuned, set: {destroy: recycle}}
scenarios:
  - {name: 1KiB, workload: {size: 1KiB, rate: max, file: 64MiB}}
  - {name: 4KiB, workload: {size: 4KiB, rate: max, file: 64MiB}}
  - {name: 16KiB, workload: {size: 16KiB, rate: max, file: 64MiB}}
