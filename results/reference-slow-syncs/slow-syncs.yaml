name: slow-syncs
# The binaries are copies of one build with prototypes.patch; the name of each switches prototypes on.
# In all of them a sync takes 2 ms longer.
seed: 3
blocks: 8
warmup: 50ms
duration: 300ms
cooldown: 20ms
primary: [append.rate]
ratios:
  - {name: "many service.p50, slow-gosched", of: {cell: many.slow-gosched, metric: append.service.p50}, to: {cell: many.tuned, metric: append.service.p50}}
  - {name: "many service.p50, slow-hybrid", of: {cell: many.slow-hybrid, metric: append.service.p50}, to: {cell: many.tuned, metric: append.service.p50}}
  - {name: "many service.p50, tuned+aa", of: {cell: many.tuned+aa, metric: append.service.p50}, to: {cell: many.tuned, metric: append.service.p50}}
  - {name: "few service.p50, slow-gosched", of: {cell: few.slow-gosched, metric: append.service.p50}, to: {cell: few.tuned, metric: append.service.p50}}
  - {name: "few service.p50, slow-hybrid", of: {cell: few.slow-hybrid, metric: append.service.p50}, to: {cell: few.tuned, metric: append.service.p50}}
  - {name: "few service.p50, tuned+aa", of: {cell: few.tuned+aa, metric: append.service.p50}, to: {cell: few.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, slow-gosched", of: {cell: paced.slow-gosched, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, slow-hybrid", of: {cell: paced.slow-hybrid, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
  - {name: "paced service.p50, tuned+aa", of: {cell: paced.tuned+aa, metric: append.service.p50}, to: {cell: paced.tuned, metric: append.service.p50}}
configs:
  - {name: tuned, base: tuned, binary: ./slow}
  - {name: slow-gosched, base: tuned, binary: ./slow-gosched}
  - {name: slow-hybrid, base: tuned, binary: ./slow-hybrid}
scenarios:
  - {name: many, scenario: append_sync, writers: 64, set: {commitLogFileBytes: 16MiB}, only: [tuned, slow-gosched, slow-hybrid]}
  - {name: few, scenario: append_sync, writers: 8, set: {commitLogFileBytes: 16MiB}, only: [tuned, slow-gosched, slow-hybrid]}
  - {name: paced, scenario: append_sync, writers: 64, rate: 5k, set: {commitLogFileBytes: 16MiB}, only: [tuned, slow-gosched, slow-hybrid]}
