#!/usr/bin/env bash
# Compares the store of a Git revision ("old") with that of the working tree ("new"): under load, and
# in the jobs at full speed. It also names the functions that gained or lost time under load.
#
#   scripts/compare-revision.sh [REVISION] [flags of loadgen]
#
# The default revision is HEAD. Flags such as --jobs Replay or --rate 5k are passed on. With
# --fail-if-worse, profiles are recorded only if you add --profile.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
revision=HEAD
if [[ $# -gt 0 && $1 != -* ]]; then
  revision=$1
  shift
fi
commit=$(git -C "$root" rev-parse --verify --quiet "$revision^{commit}") ||
  { echo "$0: $revision is not a revision of this repository" >&2; exit 2; }

build=$(mktemp -d)
trap 'rm -rf "$build"' EXIT
# Go records the commit in a program only if it is built in a repository.
git init --quiet "$build/source"
git -C "$build/source" fetch --quiet --depth 1 "$root" "$commit"
git -C "$build/source" checkout --quiet --detach "$commit"
echo "building $revision and the working tree" >&2
# With -trimpath, Go's cache has the packages that both trees share, and those of the last call.
build_loadgen() { go build -C "$1" -trimpath -buildvcs=auto -o "$build/$2" ./cmd/loadgen; }
build_jobs() { go test -C "$1" -trimpath -vet=off -c -o "$build/$2.test" ./bench; }

# Both stores must do the same work, so the old one gets the benchmarks of the working tree. That is
# impossible if they use an API that it lacks.
build_old_jobs() {
  mkdir "$build/mixed"
  ln -s "$root"/{go.mod,go.sum,bench} "$build/source/engine" "$build/mixed"
  build_jobs "$build/mixed" old && return
  echo "note: the jobs do not compile with $revision, so it runs its own, which may do other work" >&2
  build_jobs "$build/source" old
}

build_loadgen "$build/source" old
build_loadgen "$root" new

# The answer ends with this command, and not with the temporary paths.
COMMITLAB_COMMAND="scripts/compare-revision.sh ${commit:0:10}"
[[ $# -eq 0 ]] || COMMITLAB_COMMAND+=$(printf ' %q' "$@")
export COMMITLAB_COMMAND

flags=()
if [[ " $* " != *" --fail-if-worse"* ]]; then
  flags+=(--profile cpu,wall)
  # A profile shows a cost per operation only if the operation is frequent, so the rates are higher than
  # those of the default study. Another workload keeps its own.
  [[ " $* " == *" --workload"* ]] || flags+=(--rate 15k --lookups 1k)
fi
# Older revisions have no jobs.
if [[ -f $build/source/bench/jobs_test.go ]]; then
  build_jobs "$root" new
  build_old_jobs
  flags+=(--benchmarks "$build/old.test,$build/new.test")
fi
"$build/new" study --name revision --config "$build/old,$build/new" "${flags[@]}" "$@"
