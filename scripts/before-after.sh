#!/usr/bin/env bash
# Measures in five to ten minutes how the working tree differs from an earlier commit:
#
#   scripts/before-after.sh COMMIT [flags for loadgen study]
#
# Old and new runs are interleaved. The old binary runs twice in each block, and the difference
# between those two runs gives the noise floor.
set -euo pipefail
repository=$(dirname "$0")/..
commit=$(git -C "$repository" rev-parse --verify --quiet "${1:-}^{commit}") ||
  { echo "usage: $0 COMMIT [flags for loadgen study]: \"${1:-}\" is not a commit of this repository" >&2; exit 2; }
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# A build records its commit in a clone, but not in a Git worktree.
git clone --quiet --shared --no-checkout "$repository" "$work/old"
git -C "$work/old" checkout --quiet --detach "$commit"
(cd "$work/old" && go build -o loadgen ./cmd/loadgen)
(cd "$repository" && go build -o "$work/loadgen" ./cmd/loadgen)
cat >"$work/before-after.yaml" <<STUDY
name: before-after
blocks: 7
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
  - {name: before, base: tuned, binary: old/loadgen}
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
echo "The study file and the builds are now deleted. To measure more blocks, run this script again with --blocks N." >&2
