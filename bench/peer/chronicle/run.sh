#!/usr/bin/env bash
# Runs the Chronicle Queue peer (see bench/peer/doc.go), building it with Maven on first use:
#
#   run.sh plain|pretouch check|info|bench DIR|dump DIR
#
# The variant pretouch runs Chronicle's pretoucher in a thread. JAVA_OPTIONS is passed to the JVM.
# The exit code is 3 if Java 17 or Maven is missing or the build fails.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[[ $# -ge 2 && $1 =~ ^(plain|pretouch)$ ]] || { echo "usage: run.sh plain|pretouch check|info|bench DIR|dump DIR" >&2; exit 2; }
variant=$1
shift

target=$here/target
profile=
# shellcheck source=../java/build.sh
. "$here/../java/build.sh"

# Chronicle needs reflective access to these packages, which Java 9 and later hide.
opens=()
for package in java.io java.lang java.lang.reflect java.util sun.nio.ch jdk.internal.misc jdk.internal.ref; do
  opens+=("--add-opens=java.base/$package=ALL-UNNAMED")
done
# shellcheck disable=SC2086 # JAVA_OPTIONS is several words
exec java ${JAVA_OPTIONS:-} -Duser.home="$target/home" "${opens[@]}" \
  -cp "$target/peer.jar:$target/lib/*" commitlab.Chronicle "$variant" "$@"
