#!/usr/bin/env bash
# Measures the reference results of a release, all from a clean checkout of one commit.
#
#   scripts/references.sh [PART…]      by default, all parts in the order of $all_parts
#
#   COMMIT=rev     the commit to measure; default HEAD. Uncommitted changes are never measured.
#   MEASURE=no     only saves the latest raw result of each part again, even if the part had failed.
#
# Each part replaces its files in results/reference-* or profiles/. A part that fails replaces
# nothing and does not stop the others. A soak run that fails a check is saved, but the exit code is
# still 1. The checkout and the complete raw results are kept in results/raw/COMMIT, which Git
# ignores; delete it when you no longer need them.
#
# All parts take several hours, and need root, JDK 17, Maven, jq and an idle machine. Afterwards,
# "go test ./bench/report -run Readme -update" writes the chart and the tables of the READMEs.
set -euo pipefail

all_parts="quick rocketmq capacity techniques conditions production benchmarks profiles soak"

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

# measure PART runs the part, and keeps its standard output in results/PART.txt.
measure() {
  local config out=(--out "results/$1")
  case $1 in
    rocketmq) loadgen study rocketmq --workload quick --rate 10k --duration 8s "${out[@]}" ;;
    capacity) loadgen study rocketmq --disk gp3 "${out[@]}" ;;
    benchmarks)
      go test ./bench -run '^$' -bench . -count 6 -timeout 1h -dir "$PWD/results"
      go -C bench/others test -vet=off -run '^$' -bench . -count 6 -timeout 1h -dir "$PWD/results" ;;
    profiles)
      for config in plain tuned; do
        loadgen run --config $config --workload quick --rate 20k --duration 30s --profile cpu,wall --out results/profiles/$config
      done
      loadgen run --workload quick --rate 20k --duration 15s --pressure page-writer=100MB/s --profile wall --out results/profiles/writer ;;
    soak) loadgen soak --dir results ;;
    *) loadgen study "$1" "${out[@]}" ;;
  esac | tee "results/$1.txt"
}

# save PART turns the raw result into a reference, and replaces the old one if that succeeds.
save() {
  local new=$checkout/results/new-$1 to=$root/results/reference-$1
  rm -rf "$new"
  mkdir "$new"
  case $1 in
    techniques | conditions) to=$root/results/reference-techniques/$1 ;;
    soak) to=$root/results/reference-benchmarks ;;
    profiles) to=$root/profiles ;;
  esac
  case $1 in
    benchmarks | profiles | soak) "save_$1" "$new" ;;
    quick) cp -r "$(latest 'results/quick/2*Z-*')"/{study.json,report.html,runs} "$new"; rm -rf "$new"/runs/*/*/store.log "$to" ;;
    *) summarize "$(latest "results/$1/2*Z-*")" "$new"; rm -rf "$to" ;;
  esac
  mkdir -p "$to"
  mv "$new"/* "$to"
}

# summarize RESULT DIRECTORY copies what report needs: the plan, and the summary of each step.
summarize() {
  local file
  for file in "$1"/study.json "$1"/runs/*/*/run.json; do
    jq -c 'del(.steps[]?.backlog, .deletions_ns)' "$file" | install -D -m 644 /dev/stdin "$2/${file#"$1"/}"
  done
}

save_benchmarks() {
  { echo "commit: $commit"; cat results/benchmarks.txt; } > "$1/benchmarks.txt"
  (cd "$1"; go tool benchstat -col /config -table filesystem benchmarks.txt > benchstat.txt)
}

save_profiles() {
  local name
  for name in {plain,tuned}.{cpu,wall} writer.wall; do
    report profile --kind "${name#*.}" "$(latest "results/profiles/${name%.*}/2*Z-*")" -proto -output "$1/$name.pprof"
  done
}

save_soak() { cp results/soak.txt "$1"; }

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
