#!/usr/bin/env bash
# A file written through io_uring as a peer (bench/peer/doc.go), built with Cargo when it is first run:
#
#   run.sh check|info|bench DIR|dump DIR
#
# Exit code 3: Rust or io_uring is missing, or Cargo could not build (no registry?).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
missing() { echo "uring/run.sh: $*" >&2; exit 3; }

[ "$(uname -s)" = Linux ] || missing "io_uring needs Linux, and this is $(uname -s)"
program=$here/target/release/uring-peer
if [ ! -e "$program" ] || [ -n "$(find "$here"/Cargo.* "$here/src" -newer "$program" -print -quit)" ]; then
  command -v cargo > /dev/null || missing "no cargo on the PATH; install Rust (https://rustup.rs)"
  if [ "${1:-}" = check ]; then echo "to be built with Cargo when it is first run"; exit 0; fi
  cargo build --quiet --release --locked --manifest-path "$here/Cargo.toml" --target-dir "$here/target" < /dev/null ||
    missing "cargo failed; it needs a C linker, and crates.io once"
  touch "$program"
fi
RUST_LIB_BACKTRACE=0 exec "$program" "$@"
