name: never-worse
doc: tuned against the rocketmq configuration in every built-in workload, at 192 MiB, 1 GiB and without a memory limit; about 17 min
# The workloads keep their rates, queues and log sizes. Their phases are shortened to 2 or 3 s in
# total, so that 150 runs end in a reasonable time. The log files of reference and durable have a
# quarter of their usual size, so that every run still starts and deletes about two. The last
# scenario adds the workload small at its own, lower memory limit, for the busy puts.
#
# Each of the 120 comparisons has a margin of 25 %, and one of these outcomes:
#
#   within the margin   The whole 95 % interval is below the margin.
#   unresolved          The estimate is below the margin, but the interval contains it.
#   worse               The interval is above the margin, and a t-test on the logarithms of the
#                       ratios confirms that at 5 % for all comparisons together (Bonferroni).
#   possibly by chance  The estimate is above the margin, but that is not confirmed.
#
# The target is missed if a comparison is worse. It is inconclusive if one is above the margin
# possibly by chance, or has too few runs. Otherwise it is met, although an unresolved comparison can
# still hide a loss. A run has only two to four rolls and deletions, and 200 to 300 lookups.
#
# The load generator's histograms and any transient buffers come on top of the memory limit. With
# the 64 producers of durable, the histograms take 170 MiB, and tuned has 32 MiB of buffers.
seed: 1
blocks: 6
warmup: 200ms
cooldown: 10ms
aa: false
primary: [append/catchup.response.p99]
configs:
  - {name: rocketmq}
  - {name: tuned}
scenarios:
  - {name: small-192MiB, workload: small, memory: 192MiB}
  - {name: small-1GiB, workload: small, memory: 1GiB}
  - {name: small-unlimited, workload: small, memory: none}
  - {name: reference-192MiB, workload: reference, memory: 192MiB, duration: 3s, set: {commitLogFileBytes: 64MiB}}
  - {name: reference-1GiB, workload: reference, memory: 1GiB, duration: 3s, set: {commitLogFileBytes: 64MiB}}
  - {name: reference-unlimited, workload: reference, memory: none, duration: 3s, set: {commitLogFileBytes: 64MiB}}
  - {name: many-queues-192MiB, workload: many-queues, memory: 192MiB, duration: 2s}
  - {name: many-queues-1GiB, workload: many-queues, memory: 1GiB, duration: 2s}
  - {name: many-queues-unlimited, workload: many-queues, memory: none, duration: 2s}
  - {name: durable-192MiB, workload: durable, memory: 192MiB, duration: 2s, set: {commitLogFileBytes: 16MiB}}
  - {name: durable-1GiB, workload: durable, memory: 1GiB, duration: 2s, set: {commitLogFileBytes: 16MiB}}
  - {name: durable-unlimited, workload: durable, memory: none, duration: 2s, set: {commitLogFileBytes: 16MiB}}
  - {name: small-160MiB, workload: small, only: [tuned]}
targets:
  - name: no busy puts
    ratios:
      - {name: steady, of: {cell: "*.tuned", metric: steady.busy_share}, rule: zero}
      - {name: catch-up, of: {cell: "*.tuned", metric: catchup.busy_share}, rule: zero}
  - name: never worse than rocketmq
    ratios:
      - {name: append p50, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: append.response.p50}, to: {cell: "*.rocketmq", metric: append.response.p50}}
      - {name: steady append p99, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: append/steady.response.p99}, to: {cell: "*.rocketmq", metric: append/steady.response.p99}}
      - {name: catch-up append p99, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: append/catchup.response.p99}, to: {cell: "*.rocketmq", metric: append/catchup.response.p99}}
      - {name: dispatch p50, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: dispatch.response.p50}, to: {cell: "*.rocketmq", metric: dispatch.response.p50}}
      - {name: steady dispatch p99, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: dispatch/steady.response.p99}, to: {cell: "*.rocketmq", metric: dispatch/steady.response.p99}}
      - {name: catch-up dispatch p99, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: dispatch/catchup.response.p99}, to: {cell: "*.rocketmq", metric: dispatch/catchup.response.p99}}
      - {name: lookup p50, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: lookup.response.p50}, to: {cell: "*.rocketmq", metric: lookup.response.p50}}
      - {name: lookup p99, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: lookup.response.p99}, to: {cell: "*.rocketmq", metric: lookup.response.p99}}
      - {name: roll p50, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: roll.response.p50}, to: {cell: "*.rocketmq", metric: roll.response.p50}}
      - {name: destroy p50, rule: notWorse, atMost: 1.25,
         of: {cell: "*.tuned", metric: destroy.response.p50}, to: {cell: "*.rocketmq", metric: destroy.response.p50}}
