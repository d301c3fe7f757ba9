#!/usr/bin/env bash
# Runs the studies that compare the store's defaults with their targets; see results/TARGETS.md.
#
#   scripts/targets.sh DIR [PART…]      by default, all parts in the order of $all_parts
#
# Each study gets a directory under DIR, whose disk counts as the real one. The same command resumes
# an interrupted evaluation, with the loadgen that it built at first. All parts take many
# hours, and need root, JDK 17, Maven and an idle machine.
set -euo pipefail

all_parts="drawn catch-up deletion writes"
# The store was tuned on the seeds 1 to 16, 101 and 104. Whoever tunes it on one of the others must
# evaluate it on new ones.
seeds=${SEEDS:-101 102 103 104 105 106 107 108 113 115 117 119}

# study NAME ARGUMENT… runs or resumes a study. A run that fails is a result too.
study() {
  echo "== $1, $(date +%T)"
  "$out/loadgen" study --resume --quiet --out "$out/$1" "${@:2}" || { [ $? = 1 ] && failed+=" $1"; }
}

# workload NAME FIELDS writes a workload with 64 queues, and prints its path.
workload() {
  echo "{name: $1, topics: 16, queues: 4, $2}" > "$out/$1.yaml"
  echo "$out/$1.yaml"
}

drawn() {
  local seed
  for seed in $seeds; do
    study "drawn-$seed-gp3" drawn --seed "$seed" --disk gp3 --config rocketmq,tuned
    study "drawn-$seed-gp3-plain" drawn --seed "$seed" --disk gp3 --config plain --blocks 2
    study "drawn-$seed-real" drawn --seed "$seed" --disk real --blocks 2
  done
}

# The ladder is fitted to the disk's limit in MB/s. The log is so large that the lagging group's own
# records do not fit in memory.
catch-up() {
  local size topics limit log steps percent name
  while read -r size topics limit log; do
    steps='' name=catch-up-$size-$topics-of-16
    for percent in 25 36 50 66 82 100 120; do steps+="{catchUp: $((limit * percent * 10))kB/s},"; done
    study "$name" --disk gp3 --config rocketmq,tuned --blocks 2 --workload "$(workload "$name" "size: $size,
      groups: [{name: tailing}, {name: lagging, topics: $topics, lag: oldest}], lookups: 20,
      log: $log, file: 64MiB, memory: 160MiB, rate: 1MB/s, duration: 2s, steps: [${steps%,}]")" < /dev/null
  done << END
1KiB  16 114 512MiB
1KiB   4  35 512MiB
1KiB   1  10   1GiB
8KiB  16 128 512MiB
8KiB   4  64   1GiB
8KiB   1  34   3GiB
16KiB 16 129 512MiB
16KiB  4  88   1GiB
16KiB  1  60   3GiB
END
}

# The rates are about half of the highest with bodies of 1 KiB.
deletion() {
  local fields="groups: [{name: tailing}], lookups: 20, log: 2GiB, file: 1GiB, memory: 256MiB, duration: 30s"
  study deletion-async --disk gp3 --config tuned --blocks 2 --workload "$(workload deletion-async "$fields, rate: 50k")"
  study deletion-sync --disk gp3 --config tuned --blocks 2 --workload "$(workload deletion-sync "$fields, rate: 30k, sync: true, producers: 2048")"
}

# During the first step, the kernel writes what the fill has left dirty.
writes() {
  study writes --disk gp3 --config rocketmq,tuned --blocks 2 --workload "$(workload writes "groups: [{name: tailing}],
    log: 256MiB, file: 64MiB, memory: 512MiB, duration: 2m,
    steps: [{rate: 100, duration: 40s}, {rate: 100}, {rate: 1k}, {rate: 5k, duration: 1m}]")"
}

main() {
  local part failed=''
  [ $# -gt 0 ] || { echo "usage: $0 DIR [PART…]; the parts are: $all_parts" >&2; exit 2; }
  mkdir -p "$1"
  out=$(cd "$1" && pwd)
  shift
  # shellcheck disable=SC2086 # a list of words
  [ $# -gt 0 ] || set -- $all_parts
  for part; do
    [[ " $all_parts " = *" $part "* ]] || { echo "unknown part \"$part\"; want any of: $all_parts" >&2; exit 2; }
  done
  [ -e "$out/loadgen" ] || go -C "$(dirname "$0")/.." build -o "$out/loadgen" ./cmd/loadgen
  for part; do "$part"; done
  [ -z "$failed" ] || { echo "these studies had errors:$failed" >&2; exit 1; }
}

main "$@"; exit
