#!/usr/bin/env bash
# Searches for new failures by running each fuzz target with coverage-guided fuzzing.
#
#   scripts/fuzz.sh [DURATION]
#
# DURATION applies to each target. It is a time such as 2m or a count such as 5000x, and defaults to
# 30s. Go writes a failing input to the package's testdata/fuzz directory; give the file a
# descriptive name and commit it with the fix. A failure that reports only "context deadline
# exceeded" comes from the fuzzer's own time limit, which a count avoids.
set -euo pipefail
[ $# -le 1 ] || { echo "usage: $0 [DURATION]" >&2; exit 2; }
cd "$(dirname "$0")/.."
failed=()
for pkg in $(go list ./engine/... ./bench/...); do
  tests=$(go test "$pkg" -list '^Fuzz')
  for target in $(grep '^Fuzz' <<< "$tests"); do
    echo "== $pkg $target"
    go test "$pkg" -run '^$' -fuzz "^$target\$" -fuzztime "${1:-30s}" || failed+=("$target")
  done
done
[ ${#failed[@]} = 0 ] || { echo "failed: ${failed[*]}" >&2; exit 1; }
