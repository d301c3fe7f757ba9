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
# All parts together take about twelve hours on an idle machine. They need root, JDK 17, Maven
# and mkfs.xfs. They also need 16 GiB of free memory and 40 GiB of free disk.
# Afterwards, "go test ./bench/report -run Readme -update" writes the chart and the tables of the
# READMEs.
set -euo pipefail

all_parts="quick equal memory rate stores-ext4 stores-xfs stores-gp3 ablation-ext4 ablation-xfs techniques techniques-large"
all_parts+=" production discard own-disk writer queues benchmarks tails profiles soak"
all_parts+=" peers-2gib peers-128mib peers-small-folios"
all_parts+=" rocketmq-ext4 rocketmq-gp3 rocketmq-disks rocketmq-4mib broker-read-ahead broker-threads"
all_parts+=" sparse-ext4 sparse-gp3 sparse-disks sparse-4mib"
ext4=real,fs=ext4
ext4_4mib=real,fs=ext4,readahead=4MiB
# With 2 GiB, single messages of 100 B would take hours.
large_jobs='(Write|Replay|Find|Restart)//=1024$/=1$|(Write|Replay)//=100$/=100$'
declare -A disks=([ext4]=$ext4 [xfs]=real,fs=xfs,readahead=4MiB [gp3]=gp3)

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
  # The results record the commit, even if GOFLAGS says otherwise, and no directory of the build.
  go build -buildvcs=true -trimpath -o results/bin/ ./cmd/loadgen ./cmd/report ./bench/check
  PATH=$checkout/results/bin:$PATH
}

# latest NAME prints the newest raw result in results/NAME. Result names start with the time.
latest() {
  local found
  found=$(compgen -G "results/$1/2*Z-*" | sort | tail -n 1) || { echo "$PWD/results/$1 has no result" >&2; return 1; }
  echo "$found"
}

# on_ext4 OPTIONS COMMAND… runs a command while a new ext4 with these mount options is at $mounted.
# It makes the file system as "--disk real,fs=ext4" does, for the parts that cannot use that flag.
# $features adds features of ext4.
on_ext4() (
  local image=$PWD/results/ext4.image device
  mounted=$(mktemp -d -p /var/tmp) # where every user can reach it
  trap 'umount -q "$mounted" || true; rmdir "$mounted"; rm -f "$image"' EXIT
  fallocate -l 32G "$image"
  mkfs.ext4 -q -b 4096 -I 256 -N 131072 -m 0 ${features:+-O "$features"} \
    -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$image"
  mount -o "loop,noinit_itable,$1" "$image" "$mounted"
  device=$(findmnt -no SOURCE "$mounted")
  losetup --direct-io=on "$device"
  blockdev --setra 256 "$device" # 128 KiB
  "${@:2}"
)

# measure PART runs the part, and keeps its standard output in results/PART.txt.
measure() {
  local out=(--out "results/$1") half=(--workload scripts/half.yaml)
  local sparse=(--workload scripts/sparse-queues.yaml --blocks 6)
  local production=(loadgen study production "${out[@]}") ablation=(loadgen study scripts/ablation.yaml "${out[@]}")
  local stores=("${production[@]}" "${half[@]}" --config "plain,file,rocketmq,tuned")
  case $1 in
    memory) "${stores[@]}" --vary memory=512MiB,1GiB,2GiB,4GiB --blocks 6 --disk $ext4 ;;
    rate) "${stores[@]}" --rate 200,1k,5k,20k --duration 10s --blocks 6 --disk $ext4 ;;
    stores-*) "${stores[@]}" --disk "${disks[${1#*-}]}" ;;
    ablation-ext4) "${ablation[@]}" --disk $ext4 ;;
    ablation-xfs) "${ablation[@]}" --config tuned,no-prefaulting,no-direct-io --disk "${disks[xfs]}" ;;
    techniques) on_ext4 defaults as_nobody techniques study techniques ;;
    techniques-large) loadgen study techniques --workload large --disk $ext4 "${out[@]}" ;;
    production) "${production[@]}" --blocks 6 --disk $ext4 ;;
    discard) on_ext4 discard measure_discard ;;
    own-disk) "${production[@]}" --config plain,tuned --blocks 6 ;; # ours has discard and no journal
    writer) "${production[@]}" "${half[@]}" --config plain,tuned --pressure page-writer=100MB/s --blocks 6 --disk $ext4 ;;
    queues) "${production[@]}" --workload scripts/2000-queues.yaml --config plain,tuned --disk $ext4 ;;
    rocketmq-*) measure_rocketmq "${1#rocketmq-}" "${out[@]}" ;;
    sparse-ext4) measure_rocketmq ext4 "${sparse[@]}" --config rocketmq,pool,warm-up,no-read-ahead,flush-100ms "${out[@]}" ;;
    sparse-gp3) measure_rocketmq gp3 "${sparse[@]}" --config rocketmq,no-mmap,flush-100ms "${out[@]}" ;;
    sparse-*) measure_rocketmq "${1#sparse-}" "${sparse[@]}" "${out[@]}" ;;
    broker-*) measure_broker "${1#broker-}" "${out[@]}" ;;
    equal) loadgen --config plain,plain,plain,plain,plain,plain,plain,plain --blocks 6 "${out[@]}" ;;
    quick) on_ext4 defaults as_nobody quick ;;
    peers-2gib) on_ext4 defaults measure_peers 2048 "$large_jobs" ;;
    peers-128mib) on_ext4 defaults measure_peers 128 'Write|Replay|Find|Restart' ;;
    # The feature encrypt turns off large folios, as folios=small does. Nothing is encrypted.
    peers-small-folios) features=encrypt on_ext4 defaults measure_peers 128 Write ;;
    benchmarks | tails | profiles | soak) on_ext4 defaults "measure_$1" ;;
  esac | tee "results/$1.txt"
}

# measure_rocketmq KIND FLAG… runs the study rocketmq-settings, or a part of it.
measure_rocketmq() {
  local study=(loadgen study rocketmq-settings "${@:2}")
  case $1 in
    ext4) "${study[@]}" --disk $ext4 ;;
    gp3) "${study[@]}" --blocks 6 --disk gp3 ;;
    disks) "${study[@]}" --blocks 6 --config rocketmq --disk $ext4 --disk $ext4_4mib --disk real,fs=xfs ;;
    4mib) "${study[@]}" --blocks 6 --config rocketmq,no-read-ahead --disk $ext4_4mib ;;
  esac
}

# measure_broker KIND FLAG… runs the workload of rocketmq-settings on a whole broker. The rate is
# lower, because the network and the protocol need CPU time too.
measure_broker() {
  local study=(loadgen study rocketmq-settings --rate 1k --duration 24s --blocks 6 --disk "$ext4" "${@:2}")
  case $1 in
    read-ahead) "${study[@]}" --config broker --disk $ext4_4mib ;;
    threads) "${study[@]}" --config broker,broker --set sendMessageThreadPoolNums=1,16 ;;
  esac
}

measure_discard() {
  loadgen study production --config plain,tuned --blocks 6 --dir "$mounted" --out results/discard
}

# as_nobody PART ARG… runs loadgen as a user without privileges, as in the README's quick start.
as_nobody() {
  cp results/bin/loadgen "$mounted"
  chown nobody "$mounted"
  prlimit --memlock=$((8 << 20)) setpriv --reuid=nobody --regid=65534 --clear-groups \
    env -i -C "$mounted" HOME="$mounted" ./loadgen "${@:2}" --out "$1"
  cp -r "$mounted/$1" results
}

measure_benchmarks() {
  local flags=(-run '^$' -bench . -rounds 6 -timeout 0 -dir "$mounted")
  go test ./bench "${flags[@]}"
  go -C bench/others test -vet=off "${flags[@]}" -bench 'Append|Get|Lookup'
}

# measure_peers MIB PATTERN runs jobs at full speed on all stores.
measure_peers() {
  bench/target/rocketmq/run.sh peers build > /dev/null # or else the benchmarks would run without Java
  go -C bench/others test -vet=off -run '^$' -bench "$2" -job-mib "$1" -rounds 6 -timeout 0 -dir "$mounted"
}

# measure_tails repeats three benchmarks with enough operations for a p99.9.
measure_tails() {
  local bench=(go test ./bench -run '^$' -dir "$mounted") configs='config=(plain|tuned)$'
  for _ in {1..6}; do
    "${bench[@]}" -bench "AppendSync\$/$configs/writers=1\$" -benchtime 10000x
    "${bench[@]}" -bench "GetCold\$/$configs" -benchtime 10000x
    "${bench[@]}" -bench "Dispatch\$/$configs" -benchtime 20000x
  done
}

measure_profiles() {
  local config load=(--workload quick --rate 20k --duration 30s --dir "$mounted")
  cp results/bin/loadgen "$mounted" # a CPU profile records the path of its program
  for config in plain tuned; do
    "$mounted/loadgen" run --config $config "${load[@]}" --profile cpu,wall --out results/profiles/$config
  done
  loadgen explain --config plain,tuned "${load[@]}" --out results/profiles/stalls
}

measure_soak() { check soak --dir "$mounted"; }

# save PART turns the raw result into a reference, and replaces the old one if that succeeds.
save() {
  local new=$checkout/results/new-$1 to=$root/results/reference-$1
  rm -rf "$new"
  mkdir "$new"
  case $1 in
    quick | benchmarks | tails | profiles | soak) "save_$1" "$new" ;;
    peers-*) save_peers "$new" "$1" ;;
    *) save_summaries "$1" "$new" ;;
  esac
  case $1 in
    benchmarks | peers-* | tails | soak) to=$root/results/reference-benchmarks ;;
    profiles) to=$root/profiles ;;
    *) rm -rf "$to" ;; # the part has this directory to itself
  esac
  mkdir -p "$to"
  mv "$new"/* "$to"
}

# save_summaries PART DIRECTORY keeps what the tables need: the plan, and a line for each run.
# Histograms would make every clone much larger, so only one study keeps them.
save_summaries() {
  local raw histograms=false
  [ "$1" != stores-ext4 ] || histograms=true
  raw=$(latest "$1")
  cp "$raw/study.json" "$2"
  go run ./scripts/summarize -histograms=$histograms "$raw" > "$2/runs.jsonl"
  report "$2" > /dev/null # fails if the reference cannot be read
}

# Each of the following functions writes the files of its part to the directory $1.

save_quick() {
  local raw
  raw=$(latest quick)
  cp -r "$raw"/{study.json,runs} "$1"
  rm -f "$1"/runs/*/*/store.log
}

save_benchmarks() {
  { echo "commit: $commit"; cat results/benchmarks.txt; } > "$1/benchmarks.txt"
  (cd "$1"; go tool benchstat -col /config -table filesystem benchmarks.txt > benchstat.txt)
}

save_peers() {
  { echo "commit: $commit"; cat "results/$2.txt"; } > "$1/$2.txt"
  (cd "$1"; go tool benchstat -col /config -filter '.unit:/sec/' "$2.txt" > "$2-benchstat.txt")
}

save_tails() { { echo "commit: $commit"; cat results/tails.txt; } > "$1/tails.txt"; }

save_profiles() {
  local config kind raw stalls
  stalls=$(latest profiles/stalls)
  for config in plain tuned; do
    raw=$(latest profiles/$config)
    for kind in cpu wall; do
      report profile --kind $kind "$raw" -proto -output "$1/$config.$kind.pprof"
    done
    cp "$stalls/$config.stalls.pprof" "$1"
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
    *) outcome="NOT SAVED: the command exited with code $code; MEASURE=no saves what it measured" ;;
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
