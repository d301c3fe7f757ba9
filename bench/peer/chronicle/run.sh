#!/usr/bin/env bash
# Chronicle Queue as a peer (bench/peer/doc.go), built with Maven when it is first run:
#
#   run.sh plain|pretouch check|info|bench DIR|dump DIR
#
# With pretouch a thread runs Chronicle's pretoucher. JAVA_OPTIONS goes to the virtual machine.
# Exit code 3: Java 17 or Maven is missing, or Maven could not build (no registry?).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[[ $# -ge 2 && $1 =~ ^(plain|pretouch)$ ]] || { echo "usage: run.sh plain|pretouch check|info|bench DIR|dump DIR" >&2; exit 2; }
variant=$1
shift

target=$here/target
profile=
# shellcheck source=../java/build.sh
. "$here/../java/build.sh"

# Chronicle reaches into these packages, which Java hides since 9.
opens=()
for package in java.io java.lang java.lang.reflect java.util sun.nio.ch jdk.internal.misc jdk.internal.ref; do
  opens+=("--add-opens=java.base/$package=ALL-UNNAMED")
done
# shellcheck disable=SC2086 # JAVA_OPTIONS is several words
exec java ${JAVA_OPTIONS:-} -Duser.home="$target/home" "${opens[@]}" \
  -cp "$target/peer.jar:$target/lib/*" commitlab.Chronicle "$variant" "$@"
