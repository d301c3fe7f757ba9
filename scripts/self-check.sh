#!/usr/bin/env bash
# Validates the measurement method on this machine by running studies whose true result is known.
#
#   scripts/self-check.sh equal N
#       Runs N studies of two identical configurations, about 5 s each. At most 1 in 20 should
#       conclude "better" or "worse".
#   scripts/self-check.sh control N DELAY
#       Runs N lookup studies, about 15 s each, with a delay such as 80ns added to one
#       configuration. Each should detect the delay or report a larger minimum detectable effect.
#
# The script prints each study's conclusion. Run it on both an idle and a busy machine.
set -euo pipefail
usage() { echo "usage: $0 equal N | control N DELAY" >&2; exit 2; }
[ $# -ge 2 ] || usage
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -o "$work/" ./cmd/loadgen ./cmd/report

append='scenario: append, maxBytes: 60MiB, set: {commitLogFileBytes: 64MiB}'
lookup='scenario: lookup, maxBytes: 16MiB, set: {commitLogFileBytes: 32MiB, indexSlots: "100000"}'
loads=("$append, rate: 100k, duration: 150ms" "$append, duration: 20ms, warmup: 2ms" "$lookup, duration: 100ms")
metrics=(append.own.p99 append.rate lookup.own.p50)

for seed in $(seq "$2"); do
  case $1/$# in
    equal/2) blocks=7 configs='{name: tuned}, {name: same, base: tuned}' load=${loads[seed % 3]} metric=${metrics[seed % 3]} ;;
    control/3) blocks=10 configs='{name: tuned}' load="$lookup, duration: 400ms, control: $3" metric=lookup.own.p50 ;;
    *) usage ;;
  esac
  echo "{name: $1, seed: $seed, blocks: $blocks, warmup: 20ms, cooldown: 10ms, primary: [$metric], configs: [$configs], scenarios: [{$load}]}" > "$work/study.yaml"
  "$work/loadgen" study "$work/study.yaml" --quiet --out "$work/$seed" > /dev/null || echo "exit code $?"
  "$work/report" "$work/$seed"/* --full | sed -n '/^Conclusions/,/^$/p' | tail -n +3 | tr -s ' \n' ' '
  echo
done
