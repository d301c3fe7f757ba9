#!/usr/bin/env bash
# Runs a command of a peer (see bench/peer/doc.go) over one of the Go logs, and builds the
# program first if a source is newer. Exit code 3: Go is missing or could not build it.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
program=$here/target/peer
[ $# -ge 2 ] || { echo "usage: run.sh STORE check|info|bench DIR|dump DIR" >&2; exit 2; }
unavailable() { echo "golang/run.sh: $*" >&2; exit 3; }

if [ ! -x "$program" ] || [ -n "$(find "$here" "$here"/../../../{bench,engine} \
  \( -name '*.go' -o -name go.mod \) ! -name '*_test.go' -newer "$program" -print -quit)" ]; then
  command -v go > /dev/null || unavailable "no go on the PATH"
  if [ "$2" = check ]; then echo "to be built when it is first run, in about 3 min"; exit 0; fi
  go -C "$here" build -buildvcs=false -o "$program" . >&2 ||
    unavailable "go build failed; it needs the Go module proxy once"
fi
exec "$program" "$@"
