#!/bin/sh
# Runs `swift build`, prints progress and problems only, and keeps the full output in .build/log/NAME.log.
#   build.sh NAME FLAGS...
# With RELEASE_FOR=amd64 or arm64 it builds for that processor, with the libraries of a release.
set -eu
cd "$(dirname "$0")/../.."
name=$1
shift
log=.build/log/$name.log
mkdir -p .build/log
rm -f "$log.status"
printed=0
# Debug information takes time, and would bring the checkout's path into an executable. A later -debug-info-format dwarf turns it on.
set -- -debug-info-format none "$@"
# The compiler spends a seventh of its time in malloc. Huge pages and larger caches save half of that.
export GLIBC_TUNABLES="${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=4000:glibc.malloc.top_pad=67108864}"
if [ -n "${RELEASE_FOR:-}" ]; then set -- sh Sources/Scripts/build-for.sh "$RELEASE_FOR" "$@"; else set -- swift build "$@"; fi
echo "build: $name (full output: $log)"
{ "$@" 2>&1 || echo $? >"$log.status"; } | tee "$log" | while IFS= read -r line; do
    case $line in
    \[*/*\]*)
        # A line of progress every ten seconds is enough.
        now=$(date +%s)
        [ $((now - printed)) -lt 10 ] || { printf '%s\n' "$line"; printed=$now; }
        ;;
    "" | "Building for "* | "Compiling plugin "* | "Building "*"plugin"* | "remark: Incremental compilation has been disabled"*) ;;
    *) printf '%s\n' "$line" ;;
    esac
done
[ ! -f "$log.status" ] || { echo "build: $name failed; the full output is in $log" >&2; exit 1; }
