#!/usr/bin/env bash
# Proof against the real RocketMQ: either store opens the directory of the other.
#
#   scripts/interop.sh [v4|v5 …]      both generations without arguments
#
# For each generation: one script with messages of every kind is put into a store by Go
# and by Java, and both must be the same byte by byte but for what a script cannot fix.
# Then a store that one side began and closed, or was killed over right after its last
# put, is opened, checked and continued by the other side, and by the first one again, with
# another table of delays.
# After every step both read everything on copies of the directory: their answers must
# be the same and contain every message that was acknowledged. Java must refuse a store
# that was killed with destroy=recycle. Topics are deleted and created again by either side, and
# `loadgen store repair` must then rebuild the queues that Java has.
#
# Prints a line for each step; ends at the first difference and shows both sides. Exit
# codes: 0 the same; 1 a difference; 3 Java 17, Maven or its registry is missing. Needs
# about 100 MB in TMPDIR; KEEP=1 leaves it there.
set -euo pipefail
cd "$(dirname "$0")/.."

work=$(mktemp -d "${TMPDIR:-/tmp}/interop.XXXXXX")
cleanup() { [ -n "${KEEP:-}" ] && echo "kept: $work" || rm -rf "$work"; }
trap cleanup EXIT

# A virtual machine that lives for seconds: no second compiler, no parallel collector.
export JAVA_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m ${JAVA_OPTIONS:-}"
loadgen=$work/loadgen interop=$work/interop
peer=$PWD/bench/peer/rocketmq/run.sh

generations=("$@")
[ $# -gt 0 ] || generations=(v4 v5)
go build -o "$work/" ./cmd/loadgen ./bench/proof/interop/cmd/interop
for g in "${generations[@]}"; do
  "$peer" "$g" build > /dev/null
  "$peer" "$g" info | sed "s/^/$g  /"
done

# Everything below runs in a folder of its own and prints through log_step; a step that
# fails prints its output and ends its scenario.
log_step() { printf '%s  %-16s %s (%ss)\n' "$g" "$scenario" "$*" "$SECONDS"; }
fail() { log_step "FAILED: $1"; shift; cat "$@" 2> /dev/null | tail -n 25 | cut -c 1-2000; exit 1; }

# put SIDE SCRIPT END [FLAG OF GO…]: one side puts a script into ./store, then closes it or is killed.
put() {
  local side=$1 script=$2 end=$3 code=0 want=0 verb=write
  [ "$end" = close ] || want=137
  [ ! -e store ] || verb=append
  { # bash itself reports a process that was killed
    case $side in
      go) "$interop" apply --release "$g" --end "$end" "${@:4}" "$script" store > "$script.results" 2> log || code=$? ;;
      java) timeout 180 "$peer" "$g" $verb --dir "$PWD/store" --script "$script" --end "$end" > "$script.results" 2> log || code=$? ;;
    esac
  } 2> /dev/null
  [ "$code" = "$want" ] || fail "$side, $verb, ends with $code, want $want" log
  puts+=("$script")
  # The results of a put are compared with what both read afterwards.
  log_step "$side puts $(wc -l < "$script.results") operations, $end"
}

# same WHAT: both sides read a copy of ./store; their answers agree and contain all puts.
same() {
  rm -rf copy.go copy.java
  cp -a store copy.go
  cp -a store copy.java
  "$interop" answers --release "$g" "${puts[0]}" copy.go > answers.go 2> log || fail "go cannot read" log
  timeout 180 "$peer" "$g" read --dir "$PWD/copy.java" --script "${puts[0]}" > answers.java 2> log || fail "java cannot read" log
  "$interop" compare --release "$g" answers.java answers.go > log 2>&1 || fail "answers differ" log
  local lines untimed held=0 n script
  lines=$(sed -n '1s/ .*//p' log)
  untimed=$(sed -n '2p' log)
  for script in "${puts[@]}"; do
    "$interop" acknowledged "$script" "$script.results" answers.go > log 2>&1 || fail "an acknowledged message is lost or changed" log
    n=$(sed 's/ .*//' log)
    held=$((held + n))
  done
  # The copy was closed in order, so an audit finds it clean whatever came before.
  "$loadgen" store verify copy.go > log 2>&1 || fail "go's audit, after go closed it, finds faults" log
  [ "$1" != closed ] || "$loadgen" store verify store > log 2>&1 || fail "go's audit finds faults" log
  log_step "go and java read the same: $lines lines, $held messages as put${untimed:+; $untimed}"
}

# turns FIRST SECOND END: FIRST creates a store, SECOND continues it, then FIRST again.
turns() {
  puts=()
  local state=closed
  [ "$3" = close ] || state=killed
  put "$1" a.script "$3"
  same $state
  put "$2" b.script "$3"
  same $state
  put "$1" c.script close
  same closed
}

# recycled: Java refuses a store that was killed with destroy=recycle, until Go has recovered it.
recycled() {
  puts=()
  put go a.script kill --recycle
  timeout 180 "$peer" "$g" read --dir "$PWD/store" --script a.script > /dev/null 2> log || true
  grep -q 'the store does not load' log || fail "java does not refuse files that may hold older records" log
  log_step "java refuses the store"
  put go b.script close
  same closed
}

# deleted FILLER DELETER [expire]: FILLER fills topics. DELETER deletes them and creates some again,
# one with fewer queues and one twice. Then FILLER puts to all of them. With expire the first log
# file is deleted before the topics are.
deleted() {
  puts=()
  "$interop" steps recreated/1/170 deleted/2/10 fewer/3/9 twice/2/8 kept/1/2 > fill.script
  # The topic kept comes last: RocketMQ dispatches the log after the end of its queues again,
  # deleted or not.
  "$interop" steps delete/{recreated,deleted,fewer,twice} twice/2/6 recreated/1/3 fewer/1/2 delete/twice twice/1/1 kept/1/2 > delete.script
  "$interop" steps {recreated,deleted,fewer,twice,kept}/3/6 > more.script
  put "$1" fill.script close
  if [ -n "${3:-}" ]; then
    rm store/commitlog/00000000000000000000
    puts=()
  fi
  put "$2" delete.script close
  same closed
  repaired
  put "$1" more.script close
  same closed
  repaired
}

# recreated_killed: Java is killed after it has deleted a topic and created it again.
recreated_killed() {
  puts=()
  "$interop" steps recreated/2/170 delete/recreated recreated/2/3 > delete.script
  "$interop" steps recreated/2/4 > more.script
  put java delete.script kill
  same killed
  put go more.script close
  same closed
  repaired
}

# repaired: after a repair of a copy of ./store Go answers what Java answered in the last step.
repaired() {
  rm -rf copy.go
  cp -a store copy.go
  "$loadgen" store repair copy.go > log 2>&1 || fail "repair fails" log
  "$interop" answers --release "$g" "${puts[0]}" copy.go > answers.go 2> log || fail "go cannot read after a repair" log
  "$interop" compare --release "$g" answers.java answers.go > log 2>&1 || fail "answers differ after a repair" log
  log_step "go reads the same after a repair"
}

# bytes: both sides create a store from the same script.
bytes() {
  for script in a.script even.script; do
    for side in go java; do
      puts=()
      put $side $script close
      mv store store.$side.$script
    done
    "$interop" bytes store.go.$script store.java.$script > log 2>&1 || fail "bytes differ" log
    log_step "$(cat log)"
  done
}

# run NAME COMMAND…: a scenario in a folder of its own.
run() (
  scenario=$1
  shift
  local extension=()
  # Where processes are killed queues have extensions, which are harder to continue then.
  [[ $scenario != *-killed ]] || extension=(--extension)
  # What waits keeps its time when the table of delays changes. The levels in use get longer:
  # RocketMQ delivers at once what is due later than the new delay from now.
  local longer=(--delay-levels "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 2h 3h")
  mkdir -p "$work/$g/$scenario"
  cd "$work/$g/$scenario"
  "$interop" generate --seed 1 --operations 400 "${extension[@]}" > a.script
  "$interop" generate --seed 2 --operations 150 "${extension[@]}" "${longer[@]}" > b.script
  "$interop" generate --seed 3 --operations 150 "${extension[@]}" "${longer[@]}" > c.script
  "$interop" generate --seed 4 --operations 400 --no-rewritten > even.script
  "$@"
)

all() {
  run bytes bytes
  run java-first turns java go close
  run java-killed turns java go kill
  run go-first turns go java close
  run go-killed turns go java kill
  run go-recycled recycled
  run java-deletes deleted go java
  run java-expired deleted java java expire
  # Go continues the queue offsets of a deleted topic. Until a log file has expired RocketMQ reports
  # the pre-fill entries as the queue's minimum, a known difference (H29 in engine/doc.go).
  run go-deletes deleted java go expire
  run recreated-killed recreated_killed
}

# The generations run side by side: most of a step is a store that sleeps before it ends.
pids=()
for g in "${generations[@]}"; do
  all &
  pids+=($!)
done
code=0
for pid in "${pids[@]}"; do wait "$pid" || code=1; done
[ $code = 0 ] && echo "the same in all (${SECONDS}s)"
exit $code
