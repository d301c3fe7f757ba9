name: ways
doc: options that might meet the targets which the study limit shows as missed
seed: 1
blocks: 7
warmup: 50ms
duration: 400ms
cooldown: 20ms
primary: [recover.open.service.p50]
ratios:
  - {name: "max rate, populated", of: {cell: max.populated, metric: append.rate}, to: {cell: max.tuned, metric: append.rate}}
  - {name: "max rate, wide", of: {cell: max.wide, metric: append.rate}, to: {cell: max.tuned, metric: append.rate}}
  - {name: "max rate, pool", of: {cell: max.pool, metric: append.rate}, to: {cell: max.tuned, metric: append.rate}}
  - {name: "max rate, tuned+aa", of: {cell: max.tuned+aa, metric: append.rate}, to: {cell: max.tuned, metric: append.rate}}
  - {name: "max cpu, populated", of: {cell: max.populated, metric: append.cpu}, to: {cell: max.tuned, metric: append.cpu}}
  - {name: "max cpu, wide", of: {cell: max.wide, metric: append.cpu}, to: {cell: max.tuned, metric: append.cpu}}
  - {name: "max cpu, pool", of: {cell: max.pool, metric: append.cpu}, to: {cell: max.tuned, metric: append.cpu}}
  - {name: "max cpu, tuned+aa", of: {cell: max.tuned+aa, metric: append.cpu}, to: {cell: max.tuned, metric: append.cpu}}
  - {name: "1M sojourn.p99.9, populated", of: {cell: 1M.populated, metric: append.sojourn.p99.9}, to: {cell: 1M.tuned, metric: append.sojourn.p99.9}}
  - {name: "1M sojourn.p99.9, wide", of: {cell: 1M.wide, metric: append.sojourn.p99.9}, to: {cell: 1M.tuned, metric: append.sojourn.p99.9}}
  - {name: "1M sojourn.p99.9, pool", of: {cell: 1M.pool, metric: append.sojourn.p99.9}, to: {cell: 1M.tuned, metric: append.sojourn.p99.9}}
  - {name: "1M sojourn.p99.9, tuned+aa", of: {cell: 1M.tuned+aa, metric: append.sojourn.p99.9}, to: {cell: 1M.tuned, metric: append.sojourn.p99.9}}
  - {name: "200k sojourn.p99.9, populated", of: {cell: 200k.populated, metric: append.sojourn.p99.9}, to: {cell: 200k.tuned, metric: append.sojourn.p99.9}}
  - {name: "200k sojourn.p99.9, wide", of: {cell: 200k.wide, metric: append.sojourn.p99.9}, to: {cell: 200k.tuned, metric: append.sojourn.p99.9}}
  - {name: "200k sojourn.p99.9, pool", of: {cell: 200k.pool, metric: append.sojourn.p99.9}, to: {cell: 200k.tuned, metric: append.sojourn.p99.9}}
  - {name: "200k sojourn.p99.9, tuned+aa", of: {cell: 200k.tuned+aa, metric: append.sojourn.p99.9}, to: {cell: 200k.tuned, metric: append.sojourn.p99.9}}
  - {name: "200k hiccup.p99, populated", of: {cell: 200k.populated, metric: hiccup.p99}, to: {cell: 200k.tuned, metric: hiccup.p99}}
  - {name: "200k hiccup.p99, wide", of: {cell: 200k.wide, metric: hiccup.p99}, to: {cell: 200k.tuned, metric: hiccup.p99}}
  - {name: "200k hiccup.p99, pool", of: {cell: 200k.pool, metric: hiccup.p99}, to: {cell: 200k.tuned, metric: hiccup.p99}}
  - {name: "200k hiccup.p99, tuned+aa", of: {cell: 200k.tuned+aa, metric: hiccup.p99}, to: {cell: 200k.tuned, metric: hiccup.p99}}
configs:
  - {name: tuned, base: tuned}
  - {name: often, base: tuned, set: {flushIntervalMs: "50", flushIntervalConsumeQueueMs: "50"}}
  - {name: no-crc, base: tuned, set: {recoverCRC: "off"}}
  - {name: small-index, base: tuned, set: {indexSlots: "100000", indexItems: "400000"}}
  - {name: small-index-pages, base: tuned, set: {indexHugePages: "off"}}
  - {name: populated, base: tuned, set: {populate: file}}
  - {name: wide, base: tuned, set: {populateWindowBytes: 64MiB}}
  - {name: pool, base: tuned, set: {syncPath: pwrite}}
scenarios:
  - {name: killed, scenario: recover_killed, maxBytes: 768MiB, only: [tuned, often, no-crc, small-index]}
  - {name: bare, scenario: recover_bare, maxBytes: 128MiB, only: [tuned, small-index-pages, no-crc, small-index]}
  - {name: max, scenario: append, duration: 250ms, set: {commitLogFileBytes: 512MiB}, only: [tuned, populated, wide, pool]}
  - {name: 1M, scenario: append, rate: 1M, set: {commitLogFileBytes: 512MiB}, only: [tuned, populated, wide, pool]}
  - {name: 200k, scenario: append, rate: 200k, set: {commitLogFileBytes: 128MiB}, only: [tuned, populated, wide, pool]}
