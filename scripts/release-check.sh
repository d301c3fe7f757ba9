#!/usr/bin/env bash
# The checks that a release must pass in addition to .ci/run.
#
#   scripts/release-check.sh           runs all steps
#   scripts/release-check.sh STEP…     runs only these
#
# It needs what .ci/run needs, and an idle x86-64 machine with at least two CPUs. The Debian packages
# in step_install are installed if they are missing.
set -euo pipefail
source "$(dirname "$0")/../.ci/steps.sh"

last_release=9adcdc04 # 0.8

# Every test must pass in at least one step, except these.
may_skip=(
  TestSync_CleansDirtyPages # skips if another process happens to cause a write-back
  # Skips if other processes query file times often enough.
  TestCheckLength_DoesNotMakeEveryWriteChangeTheInode
)

plan() {
  overlap compile install
  # The container has one CPU. The steps that begin next to it use the other one, or mostly wait.
  overlap container platforms long_report browser torture_{retention,force,expiry} \
    guest torture_{large,repair} long_crashes reopen long_shortages java race benchmarks \
    long_deletion long_positions fuzz_inputs large_store full_disks
  in_turn last_release known_regression known_answers known_causes fio frozen small_volume \
    many_queues large_files techniques every_test
}

step_install() {
  need "${test_tools[@]}" "${java_tools[@]}" runc:runc podman:podman fio:fio mkfs.btrfs:btrfs-progs \
    chromium:chromium qemu-system-x86_64:qemu-system-x86 debootstrap:debootstrap
  [ -n "$(apt-get indextargets)" ] || apt-get -qq update # names the mirror for the guest's image
  scripts/guest/run.sh --image
}

# Other machines

# The tests pass without privileges in a small container on a nearly full disk.
step_container() {
  test_runner=(scripts/machines.sh small+full+threads+umask+user --)
  tests -timeout=30m ./...
}

# The container has CPU 0.
avoid_the_container() { taskset -cp 1 $$ > /dev/null; }

step_platforms() {
  avoid_the_container
  GOOS=darwin GOARCH=arm64 go vet ./...
  GOOS=linux GOARCH=arm64 go build ./cmd/... # the other architecture of a release
  GOARCH=386 tests -run=64Bit ./engine
}

# The store and the lab work on a stock Debian 12, as root and as a user.
step_guest() { scripts/guest/run.sh; }

# The store

scenario=./engine/internal/scenario

# These tests have more cases with -long.
step_long_crashes() {
  tests -run='PowerCut|RacingWithClose|TestModel_|OnceAcrossRestarts|IdenticalFiles|OnStrayFiles|AlwaysWakes' \
    -timeout=30m $scenario -long -rapid.checks=100
}
step_long_shortages() { tests -run='DoesNotPreventOpen|DoNotFillTheDisk|SkipKeepsAll' $scenario -long; }
step_long_positions() { tests -run=TestPositions_Cost $scenario -long; }
step_long_deletion() { tests -run=TestDeletion_IsSafeUnderReadersAndDispatch -parallel=4 $scenario -long; }
step_fuzz_inputs() { tests -run='^FuzzOpen$|OnEveryFile|FilesWithoutAChecksum' $scenario -long; }

# Retention resumes after a shortage.
step_torture_retention() { torture --rounds 40 --seed 3 --max-log 6MiB; }
# Forced deletion loses only the oldest files.
step_torture_force() { torture --rounds 40 --seed 4 --max-log 6MiB --force; }
# No queue uses an offset twice if its records are deleted before it is synced.
step_torture_expiry() { torture --expiry --rounds 40 --seed 2; }
# Large files and high rates lose no acknowledged message.
step_torture_large() { torture --large --rounds 15 --seed 2; }
# Open finishes a killed repair.
step_torture_repair() { torture --commands --rounds 60 --seed 2; }

# Open reads little of a large store, after a kill and after Close.
step_large_store() { tests -run=LittleOfALargeStore -v $scenario -large-log 1; }

# A store with 4,096 queues on a cloud disk loses nothing if it is killed under full load.
step_reopen() { tests -run=AfterAKillUnderFullLoad/tuned-4096 -v ./bench/check/internal/soak -reopen; }

# tests_on TYPE DIR SIZE ARG…: runs tests ARG… with a new file system at DIR, which only they see.
tests_on() {
  local type=$1 dir=$2 size=$3
  shift 3
  truncate -s "$size" "$dir.img"
  "mkfs.$type" -q "$dir.img" > /dev/null
  mkdir "$dir"
  tests -exec="unshare --mount sh -ec 'mount -o loop \$0.img \$0; exec \"\$@\"' $dir" "$@"
  rm "$dir.img"
}

# Puts return on a frozen file system.
step_frozen() { tests_on ext4 "$out/frozen" 4G -run=Frozen -v $scenario -freeze "$out/frozen"; }

# On a 1 GiB volume, a store deletes nothing by default, and writes 5 GiB with forced deletion.
step_small_volume() {
  tests_on ext4 "$out/volume" 1G -run='(KeepsUp|KeepEveryMessage)OnTheGivenVolume' -v $scenario -volume "$out/volume"
}

# Consumers wait while another program fills the disk.
step_full_disks() {
  for type in ext4 xfs btrfs; do
    tests_on $type "$out/$type" 400M -run='FullDisk.*GivenVolume' $scenario -volume "$out/$type"
  done
}

# 100,000 queues work with 4,096 descriptors, while files are deleted.
step_many_queues() {
  go build -o "$out/" ./cmd/loadgen
  echo '{topics: 200, queues: 500, size: 256, rate: 20000, groups: [{}], log: 256MiB, file: 32MiB, duration: 20s}' > "$out/queues.yaml"
  prlimit --nofile=4096 "$out/loadgen" run --workload "$out/queues.yaml" --out "$out/queues"
}

# locked and tuned run with files of 1 GiB under a memory limit.
step_large_files() {
  go build -o "$out/" ./cmd/loadgen
  echo '{size: 16KiB, rate: 1000, groups: [{}], lookups: 100, log: 2GiB, file: 1GiB, memory: 3GiB}' > "$out/large.yaml"
  "$out/loadgen" study --config locked,tuned --workload "$out/large.yaml" --blocks 1 --out "$out/large"
  for config in locked tuned; do # the exit code is 0 even if a store is killed for memory
    has '"status": *"ok"' "$out"/large/*/runs/$config/1/run.json
    has '"memory_limit_bytes": *[1-9]' "$out"/large/*/runs/$config/1/run.json
  done
}

# The store is not clearly slower than that of the last release. The result is kept.
step_last_release() { scripts/compare-revision.sh $last_release --fail-if-worse 50 --out "$logs/last_release"; }

# The lab

step_race() { tests -race -timeout=30m ./bench/generator ./bench/target ./bench/result; }

# Studies find the known latencies, capacity, hidden overload, stall and slow dispatcher of test stores.
step_known_answers() { tests -run=KnownAnswers -parallel=3 -v ./bench/study -known-answers; }

# This step plants a sleep in Store.Query, without changing any file. The comparison with HEAD must name
# it as the largest change of the lookups. It is long enough to stand out on a busy machine.
step_known_regression() {
  sed -e 's/^package engine$/&; import planted "time"/' \
    -e '/^func (s \*Store) Query(/s/$/ planted.Sleep(2 * planted.Millisecond)/' engine/query.go > "$out/query.go"
  line=$(grep -n planted.Sleep "$out/query.go" | cut -d: -f1)
  echo "{\"Replace\": {\"$PWD/engine/query.go\": \"$out/query.go\"}}" > "$out/overlay.json"

  COLUMNS=200 GOFLAGS="${GOFLAGS:-} -overlay=$out/overlay.json" scripts/compare-revision.sh HEAD --quiet --out "$out" \
    --jobs 'load|Find' --job-time 0s --blocks 7 --duration 700ms --rate 2k --lookups 500 --log-size 16MiB --memory 0 | tee "$out/answer.txt"
  grep -A1 '^lookups take .* more in new' "$out/answer.txt" |
    has -E "waiting +engine\.\(\*Store\)\.Query → time\.Sleep \(query\.go:$line\)"
  has '“Find” took over 10× as long' "$out/answer.txt"
  has 'href="profiles/new/wall-vs-old.html"' "$out"/*-revision/report.html
  has time.Sleep "$out"/*-revision/profiles/new/wall-vs-old.html
}

# explain names the known causes of test programs.
step_known_causes() { tests -run=KnownCauses -v ./bench/explain -known-causes; }

# fio measures the limits of emulated disks.
step_fio() { tests -run=Fio -v ./bench/machine/disk -fio; }

# The lab drives RocketMQ 4.9 and 5, and reads a broker.conf as they do.
step_java() {
  tests -run=Java -v ./bench/target/rocketmq -java
  tests -run=Java -v ./bench/target/brokerconf -java
}

# The benchmarks run, and benchstat and report compare their results.
step_benchmarks() {
  go test -vet=off ./bench -run '^$' -bench . -benchtime 100ms -job-mib 8 -dir "$out" -hlog "$out/hlog" |
    tee "$out/bench.txt"
  go -C bench/others mod tidy -diff
  # vet would also analyse the other libraries.
  go -C bench/others test -vet=off -run '^$' -short -benchtime 1x -dir "$out" \
    -bench 'Append|Get|Lookup|Write//=100$/=100$|Replay//=100$/=100$|Find|Restart//=100$' | tee "$out/others.txt"
  go tool benchstat -col /config -table filesystem "$out/bench.txt" "$out/others.txt" > "$out/benchstat.txt"
  has 'plain.*locked.*tuned.*file.*pebble.*raft-wal' "$out/benchstat.txt"
  has 'tuned.*rocketmq.*kafka' "$out/benchstat.txt"
  go run ./cmd/report compare "$out/hlog/plain" "$out/hlog/tuned"
  go run ./cmd/report compare "$out/hlog" "$out/hlog" --format json > /dev/null
}

# The report of a run of 24 hours is small, and shows one stall.
step_long_report() {
  avoid_the_container
  tests -run=OfALongRun -v ./bench/report -run-length 24h
}

step_browser() {
  avoid_the_container
  tests -tags=browser -run=Browser -v ./bench/report -screenshots "${SCREENSHOTS:-$out}"
}

# The README's study of mlock and madvise works without privileges.
step_techniques() {
  loadgen_as_nobody study techniques --blocks 1
  has_lines 7 '^(mlock|warm-up|prefault|willneed|sequential|random|hugepage) vs plain: ' "$out/answer.txt"
  has '^mlock vs plain: as an estimate' "$out/answer.txt" # so its files were locked
  has 'loadgen study techniques --workload large$' "$out/answer.txt"
}

# Every test has passed somewhere. The container has listed them all. Those that it had to skip, and
# that no other step has run, are now run as root. This step uses the latest results of the others,
# even if they are from an earlier call of this script.
step_every_test() {
  [ -s "$logs/container.json" ] || { echo "run the other steps first"; return 1; }
  repeat_skipped_tests
  silent tests_that_never_ran "$logs"/*.json
  silent fuzz_targets_without_inputs
}

run_steps "$@"
