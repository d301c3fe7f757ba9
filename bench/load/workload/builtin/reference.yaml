# A broker whose log is twice the size of its memory. One consumer group reads recent messages.
# Another starts at the oldest message, and its reads compete with the producers for the page cache
# and the disk.
#
# To describe your own load, copy this file and run: loadgen run --workload FILE
# Every field is optional. many-queues.yaml and durable.yaml show more fields.
name: reference

topics: 16
queues: 4         # per topic
size: 1KiB        # of each body; every message also has a unique key
arrivals: 1ms     # the puts of each millisecond arrive together

groups:
  - name: tailing    # reads every queue and verifies each body as soon as it is visible
  - name: lagging    # starts again when a third of its lag is left
    topics: 4        # the first 4 of the 16
    lag: oldest      # or a size of log (512MiB)
catchUp: 100MB/s     # of bodies, for each lagging group
lookups: 100         # by key, per second, spread evenly over the log

log: 2GiB     # written before the run; retention then deletes files to keep this size
file: 256MiB  # size of a log file
memory: 1GiB  # for the process and its page cache; omit it for no limit

duration: 5s  # of each step
rate: max     # search for the highest rate; or 5k, 50MB/s or [5k, 10k, 20k]
# peak: 30000 would make the answer compare the highest rate with that of your real traffic.

# Steps can also be listed one by one. An omitted field has the value above.
#
# rate: 20k
# steps:
#   - {catchUp: 0}
#   - {catchUp: 100MB/s}
#   - {catchUp: 200MB/s, duration: 10s}
