#!/usr/bin/env bash
# Runs a peer command (see bench/peer/doc.go) against one of the Go logs, after rebuilding the peer
# if its sources changed. The exit code is 3 if Go is missing or the build fails.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
program=$here/target/peer
[ $# -ge 2 ] || { echo "usage: run.sh STORE check|info|bench DIR|dump DIR" >&2; exit 2; }
unavailable() { echo "golang/run.sh: $*" >&2; exit 3; }

if [ ! -x "$program" ] || [ -n "$(find "$here"/../../../{bench,engine} \
  \( -name '*.go' -o -name go.mod \) ! -name '*_test.go' -newer "$program" -print -quit)" ]; then
  command -v go > /dev/null || unavailable "no go on the PATH"
  if [ "$2" = check ]; then echo "will be built on first use, in about 3 min"; exit 0; fi
  go -C "$here" build -buildvcs=false -o "$program" . >&2 ||
    unavailable "go build failed; the first build needs access to the Go module proxy"
fi
exec "$program" "$@"
