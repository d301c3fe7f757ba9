#!/usr/bin/env bash
# Measures the reference results of a release, all from a clean checkout of one commit.
#
#   scripts/references.sh [PART…]      by default, all parts in the order of $all_parts
#
#   COMMIT=rev     the commit to measure; default HEAD. Uncommitted changes are never measured.
#   MEASURE=no     only saves the latest raw result of each part again, even if the part had failed.
#
# Each part replaces results/reference-PART, or the files in profiles/. A part that fails replaces
# nothing and does not stop the others. A soak run that fails a check is saved, but the exit code is
# still 1. The checkout and the complete raw results are kept in results/raw/COMMIT, which Git
# ignores; delete it when you no longer need them.
#
# All parts take many hours, and need root, JDK 17, Maven, jq and an idle machine. Afterwards,
# "go test ./bench/report -run Readme -update" writes the README's charts.
set -euo pipefail

all_parts="main quick async sync repeat cached drawn techniques conditions benchmarks profiles soak"

# prepare makes the checkout and builds the commands in it. All parts run in that directory, so that
# the stores are on the disk of the repository.
prepare() {
  if [ ! -d "$checkout" ]; then
    rm -rf "$checkout.new"
    git clone -q --no-checkout "$root" "$checkout.new"
    git -C "$checkout.new" checkout -q --detach "$commit"
    mv "$checkout.new" "$checkout"
  fi
  cd "$checkout"
  [ -z "$(git status --porcelain)" ] || { echo "$checkout has been modified; see git status there" >&2; exit 2; }
  go build -o results/bin/ ./cmd/loadgen ./cmd/report
  PATH=$checkout/results/bin:$PATH
}

# latest PATTERN prints the newest directory that matches. Result names start with the time.
latest() {
  local found
  found=$(compgen -G "$1" | sort | tail -n 1) || { echo "no raw result matches $PWD/$1" >&2; return 1; }
  echo "$found"
}

# variant NAME LINE… writes the workload small with these lines in place of its size, and prints the path.
variant() {
  { grep -vE '^(name|size):' bench/load/workload/builtin/small.yaml; printf '%s\n' "name: $1" "${@:2}"; } > "results/$1.yaml"
  echo "results/$1.yaml"
}

# measure PART runs the part, and keeps its standard output in results/PART.txt.
measure() {
  local seed out=(--out "results/$1")
  case $1 in
    main) loadgen study rocketmq --disk gp3 --seed 8 "${out[@]}" ;;
    async) loadgen study rocketmq --disk real --disk gp3 "${out[@]}" ;;
    sync) loadgen study rocketmq --disk real --disk gp3 --workload "$(variant small-sync 'size: 1KiB' 'sync: true' 'producers: 256')" "${out[@]}" ;;
    repeat) loadgen study rocketmq --disk real --disk gp3 --seed 7 --workload "$(variant small-8KiB 'size: 8KiB')" "${out[@]}" ;;
    cached) loadgen study rocketmq --seed 9 --pressure memory-limit=2GiB "${out[@]}" ;;
    drawn) # a short check; targets.sh has the whole evaluation
      for seed in {101..108}; do loadgen study drawn --seed "$seed" --disk gp3 --blocks 2 --out "results/drawn/$seed"; done ;;
    benchmarks)
      go test ./bench -run '^$' -bench . -count 6 -timeout 1h -dir "$PWD/results"
      go -C bench/others test -vet=off -run '^$' -bench . -count 6 -timeout 1h -dir "$PWD/results" ;;
    profiles) loadgen run --config tuned --rate 50k --duration 20s --profile cpu,wall "${out[@]}" ;;
    soak) loadgen soak --dir results ;;
    *) loadgen study "$1" "${out[@]}" ;;
  esac | tee "results/$1.txt"
}

# save PART turns the raw result into a reference, and replaces the old one if that succeeds.
save() {
  local new=$checkout/results/new-$1
  rm -rf "$new"
  mkdir "$new"
  case $1 in
    quick | async | sync | repeat | cached | techniques | conditions) summarize "$(latest "results/$1/2*Z-*")" "$new" ;;
    *) "save_$1" "$new" ;;
  esac
  if [ "$1" = profiles ]; then
    mv "$new"/* "$root/profiles/"
  else
    rm -rf "$root/results/reference-$1"
    mv "$new" "$root/results/reference-$1"
  fi
}

# summarize RESULT DIRECTORY copies what report needs: the plan, and the summary of each step with
# its main latencies.
summarize() {
  local file minor='"append.deleting", "append.other", "destroy.service", "lookup.service"'
  for file in "$1"/study.json "$1"/runs/*/*/run.json; do
    jq -c "del(.steps[]?.latency[$minor], .steps[]?.backlog, .deletions_ns)" "$file" |
      install -D -m 644 /dev/stdin "$2/${file#"$1"/}"
  done
}

# The main reference also keeps the HTML report, and the interval logs of the five main latencies.
# run.json holds the length and the CRC-32 of its log, which are also the last two words of gzip's output.
save_main() {
  local run crc bytes
  cd "$(latest 'results/main/2*Z-*')"
  cp study.json report.html "$1"
  for run in runs/*/*; do
    mkdir -p "$1/$run"
    grep -E '^([#"]|Tag=step[0-9]+\.(append|dispatch|lookup|destroy|end_to_end),)' "$run/latency.hlog" > "$1/$run/latency.hlog"
    read -r crc bytes < <(gzip -1 < "$1/$run/latency.hlog" | tail -c 8 | od -An -tu4)
    jq -c ".log_crc32 = $crc | .log_bytes = $bytes" "$run/run.json" > "$1/$run/run.json"
  done
}

save_drawn() {
  local dir
  for dir in results/drawn/*; do summarize "$(latest "$dir/2*Z-*")" "$1/${dir##*/}"; done
}

save_benchmarks() {
  { echo "commit: $commit"; cat results/benchmarks.txt; } > "$1/benchmarks.txt"
  (cd "$1"; go tool benchstat -col /config -table filesystem benchmarks.txt > benchstat.txt)
}

save_profiles() {
  local kind
  for kind in cpu wall; do
    report profile --kind "$kind" "$(latest 'results/profiles/2*Z-*')" -proto -output "$1/tuned.$kind.pprof"
  done
}

save_soak() { { echo "commit: $commit"; cat results/soak.txt; } > "$1/report.txt"; }

# attempt COMMAND… runs a command and sets $code. Bash would ignore "set -e" in a command whose
# status is tested directly.
attempt() {
  set +e
  (set -e; "$@")
  code=$?
  set -e
}

# run_part PART measures and saves one part, and sets $outcome.
run_part() {
  code=0
  outcome=saved
  [ "${MEASURE:-yes}" = no ] || attempt measure "$1"
  # A failed check of the soak run is a result. Other errors with code 1 leave no such verdict.
  if [ "$1" = soak ] && [ "$code" = 1 ] && grep -q ' FAILED ' results/soak.txt; then
    code=0 outcome="saved, but a check FAILED"
  fi
  case $code in
    0) attempt save "$1"
       [ "$code" = 0 ] || outcome="NOT SAVED: fix the cause, then run this part with MEASURE=no" ;;
    130) exit 130 ;;
    *) outcome="NOT SAVED: loadgen exited with code $code; MEASURE=no saves what it measured" ;;
  esac
}

main() {
  local part summary='' started
  # shellcheck disable=SC2086 # a list of words
  [ $# -gt 0 ] || set -- $all_parts
  for part; do
    [[ " $all_parts " = *" $part "* ]] ||
      { echo "unknown part \"$part\"; want any of: $all_parts" >&2; exit 2; }
  done
  root=$(cd "$(dirname "$0")/.." && pwd -P)
  commit=$(git -C "$root" rev-parse --verify "${COMMIT:-HEAD}^{commit}")
  checkout=$root/results/raw/${commit:0:12}
  prepare
  for part; do
    echo "== $part at ${commit:0:12}, $(date +%T)"
    started=$SECONDS
    run_part "$part"
    summary+="$part ($((SECONDS - started)) s): $outcome"$'\n'
    echo "== $part: $outcome"
  done
  printf '\n%sRaw results: %s/results\n' "$summary" "$checkout"
  [[ $summary != *"NOT SAVED"* && $summary != *FAILED* ]]
}

# The whole line is read before it runs, so this file may be edited during a measurement.
main "$@"; exit
