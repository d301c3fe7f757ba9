# shellcheck shell=bash
# Sourced by the run.sh of a peer on a Java virtual machine, which sets here (the folder of its
# pom.xml), target (where Maven builds) and perhaps profile. It answers the commands check and
# build, and for any other leaves an up-to-date $target/peer.jar. Exit code 3: see missing.
shared=$(dirname "${BASH_SOURCE[0]}")
missing() { echo "${here##*/}/run.sh: $*" >&2; exit 3; }

command -v java > /dev/null || missing "no java on the PATH; install a JDK from 17 on (Debian: openjdk-17-jdk-headless)"
# In little memory java crashes, and would leave a log of it where it was called.
release=$(java -XX:ErrorFile=/dev/null -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p' | head -1) || true
[ "${release:-0}" -ge 17 ] || missing "java is version ${release:-unknown}, want 17 or newer"

stamp=$target/built
tools() {
  command -v mvn > /dev/null || missing "no mvn on the PATH; install Maven (Debian: maven)"
  command -v javac > /dev/null || missing "no javac on the PATH; install a JDK, not only a runtime"
}
build() {
  tools
  mkdir -p "$target"
  # Two processes may find it stale at once; the second one then has nothing to do.
  exec 9> "$target/lock"
  flock 9
  if stale; then
    mvn -B -q -f "$here/pom.xml" ${profile:+-P "$profile"} package > "$target/maven.log" 2>&1 ||
      { tail -n 25 "$target/maven.log" >&2; missing "mvn failed, see $target/maven.log; it needs Maven Central once"; }
    touch "$stamp"
  fi
  exec 9>&-
}
stale() {
  [ ! -e "$stamp" ] || [ -n "$(find "$here/pom.xml" "$here/src" "$shared" -newer "$stamp" -print -quit)" ]
}
if [ "$1" = check ]; then
  if ! stale; then echo "built"; else tools; echo "to be built with Maven when it is first run"; fi
  exit 0
fi
if stale; then build; fi
if [ "$1" = build ]; then echo "$target"; exit 0; fi
