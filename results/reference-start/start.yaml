name: start
doc: options that might shorten the start after a kill
seed: 1
blocks: 7
duration: 300ms
cooldown: 20ms
primary: [recover.open.service.p50]
configs:
  - {name: tuned}
  - {name: often, base: tuned, set: {flushIntervalMs: "50", flushIntervalConsumeQueueMs: "50"}}
  - {name: no-crc, base: tuned, set: {recoverCRC: "off"}}
  - {name: small-index, base: tuned, set: {indexSlots: "100000", indexItems: "400000"}}
scenarios:
  - {scenario: recover_killed, maxBytes: 768MiB}
