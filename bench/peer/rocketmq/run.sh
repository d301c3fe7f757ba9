#!/usr/bin/env bash
# Runs the program of this folder over the store of one RocketMQ generation:
#
#   run.sh v4|v5 build           builds it if its sources are newer; prints where it is
#   run.sh v4|v5 check           prints whether it could run, without building it
#   run.sh v4|v5 command args…   runs a command of commitlab.Main (see there)
#
# JAVA_OPTIONS goes to the virtual machine. Exit code 3: Java 17 or Maven is missing, or
# Maven could not build (no registry?); otherwise the program's own.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)

generation=${1:-}
[ "$generation" = v4 ] || [ "$generation" = v5 ] || { echo "usage: run.sh v4|v5 build|command args…" >&2; exit 2; }
shift
[ $# -gt 0 ] || { echo "usage: run.sh v4|v5 build|command args…" >&2; exit 2; }

target=$here/target/$generation
profile=$generation
# shellcheck source=../java/build.sh
. "$here/../java/build.sh"

# Both generations unmap files through the buffer's cleaner, which Java hides since 9,
# and log below the user's home.
# shellcheck disable=SC2086 # JAVA_OPTIONS is several words
exec java ${JAVA_OPTIONS:-} -Duser.home="$target/home" \
  --add-opens java.base/java.nio=ALL-UNNAMED \
  --add-opens java.base/sun.nio.ch=ALL-UNNAMED \
  --add-opens java.base/jdk.internal.ref=ALL-UNNAMED \
  --add-exports java.base/jdk.internal.ref=ALL-UNNAMED \
  --add-exports java.base/sun.nio.ch=ALL-UNNAMED \
  -cp "$target/peer.jar:$target/lib/*" commitlab.Main "$@"
