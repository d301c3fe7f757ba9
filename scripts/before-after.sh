#!/usr/bin/env bash
# Checks in about ten minutes whether the working tree is slower than OLD_BINARY, a loadgen binary
# built from an earlier commit:
#
#   git worktree add /tmp/old COMMIT && (cd /tmp/old && go build -o loadgen ./cmd/loadgen)
#   scripts/before-after.sh /tmp/old/loadgen [flags for loadgen study]
#
# Old and new runs are interleaved. The old binary runs twice in each block, and the difference
# between those two runs gives the noise floor. Both binaries use the default warm-up times and a
# GOMAXPROCS equal to the number of CPUs.
set -euo pipefail
[ $# -ge 1 ] && [ -x "$1" ] || { echo "usage: $0 OLD_BINARY [flags of loadgen study]: OLD_BINARY is a build of cmd/loadgen" >&2; exit 2; }
old=$(realpath "$1")
shift
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -o "$work/loadgen" ./cmd/loadgen
cat >"$work/before-after.yaml" <<STUDY
name: before-after
blocks: 7
procs: $(nproc)
duration: 800ms
cooldown: 100ms
limit: 12m
primary:
  - append.rate
  - append.service.p50
  - append.service.p99.9
  - dispatch_message.service.p50
  - lookup.service.p50
  - lookup.service.p99.9
  - recover.mib.service.p50
  - expire.service.p50
configs:
  - {name: before, base: tuned, binary: "$old"}
  - {name: after, base: tuned}
scenarios:
  - {scenario: append, maxBytes: 1GiB}
  - {scenario: append_sync, writers: 64, maxBytes: 512MiB}
  - {scenario: dispatch_rebuild, maxBytes: 128MiB}
  - {scenario: lookup, maxBytes: 128MiB}
  - {scenario: recover, maxBytes: 128MiB}
  - {scenario: recover_killed, maxBytes: 128MiB}
  - {scenario: recover_bare, maxBytes: 128MiB}
  - {scenario: destroy, maxBytes: 128MiB, set: {commitLogFileBytes: 64MiB}}
STUDY
"$work/loadgen" study "$work/before-after.yaml" "$@"
