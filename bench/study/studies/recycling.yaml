name: recycling
doc: sustained write throughput with and without recycling of deleted files; about 4 min
# Only the newest part of the commit log is kept, so files are created and deleted continuously. The
# warm-up is long enough for the first files to be recycled. Dispatch is off, because it would
# otherwise be the bottleneck.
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
  - {scenario: retention, name: 1KiB, size: 1KiB, set: {dispatch: "off"}, maxBytes: 16GiB}
  - {scenario: retention, name: 4KiB, size: 4KiB, set: {dispatch: "off"}, maxBytes: 16GiB}
  - {scenario: retention, name: 16KiB, size: 16KiB, set: {dispatch: "off"}, maxBytes: 16GiB}
