#!/usr/bin/env bash
# Records the CPU and wall-clock profiles that profiles/README.md describes, scaled to 1,000,000
# operations. It takes about four minutes and needs an idle machine.
# Usage: scripts/profiles.sh [flags for loadgen run]
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -o "$work" ./cmd/loadgen ./cmd/report
for scenario in append append_sync dispatch lookup destroy; do
  "$work/loadgen" run --quiet --scenario "$scenario" --config tuned --profile cpu,wall --out "$work/$scenario" "$@" >/dev/null
  for kind in cpu wall; do
    "$work/report" profile --kind "$kind" "$work/$scenario" -proto -output "profiles/$scenario.$kind.pprof"
  done
  rm -r "${work:?}/$scenario"
done
