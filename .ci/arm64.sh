#!/bin/sh
# Tests the build for arm64 on an x86-64 machine, under qemu-user. It needs Linux 6.7.
#   arm64.sh                    both of these
#   arm64.sh process [ARGS]     the three stories, and Tests/ARM64Tests; or what the arguments of pytest select
#   arm64.sh unit [ARGS]        the unit tests; the arguments go to Swift Testing
# The emulator keeps this machine's order of memory accesses and its size of pages, so it cannot find mistakes in either.
set -eu
cd "$(dirname "$0")/.."
root=$(pwd -P)
export RELEASE_FOR=arm64

# Runs a command, in which programs for arm64 can be started like any other. Only its own namespace knows the emulator.
emulated() {
    # The first 20 bytes of an ELF file for arm64, and which of their bits count.
    magic='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
    mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
    # shellcheck disable=SC2016
    env -u RELEASE_FOR unshare --user --map-root-user --mount sh -ec '
        mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || { echo "arm64: this needs Linux 6.7 or later, with binfmt_misc" >&2; exit 1; }
        printf %s "$0" >/proc/sys/fs/binfmt_misc/register
        exec "$@"' ":arm64:M::$magic:$mask:$root/.build/cross/qemu-arm64:PF" "$@"
}

process() {
    Sources/Scripts/release.sh etcd-suite
    programs=$root/.build/dist-arm64
    for name in etcd etcdctl etcdutl etcd-admin etcd-backup etcd-discovery etcd-proxy etcd-confd etcd-metad; do
        ln -sf etcd-suite "$programs/$name"
    done
    [ $# -gt 0 ] || set -- Tests/ARM64Tests Tests/ProcessTests/Deployment/test_stories.py::test_the_three_stories
    emulated env ETCD_UNDER_TEST="$programs/etcd" ETCDCTL_UNDER_TEST="$programs/etcdctl" ETCDUTL_UNDER_TEST="$programs/etcdutl" \
        .build/venv/bin/python -m pytest -c Tests/pytest.ini --rootdir Tests -o "pythonpath=Support ProcessTests" "$@"
}

unit() {
    libraries=$root/.build/trixie/arm64/usr/lib
    # Debian has the module _Testing_Foundation without its library. The tests use nothing of it, so an empty one does.
    printf '!<arch>\n' >"$libraries/aarch64-linux-gnu/lib_Testing_Foundation.a"
    # shellcheck disable=SC2086
    Sources/Scripts/build.sh tests-arm64 --scratch-path .build/tests-arm64 --build-tests ${BUILD_FLAGS:-} \
        -Xlinker "--dynamic-linker=$libraries/ld-linux-aarch64.so.1"
    selection=$#
    set -- env LD_LIBRARY_PATH="$libraries/aarch64-linux-gnu" \
        "$root/.build/tests-arm64/debug/etcdPackageTests.xctest" --testing-library swift-testing --no-parallel "$@"
    if [ "$selection" -gt 0 ]; then emulated "$@"; return; fi
    # A process for each module: Debian's Foundation aborts on a descriptor above 1023, which the tests of all modules together reach.
    modules=$(emulated "$@" --list-tests)
    echo "$modules" | cut -d. -f1 | sort -u | emulated xargs -P "$(nproc)" -I @MODULE@ "$@" --filter '^@MODULE@\.'
}

case ${1:-} in
"") process; unit ;;
process | unit) "$@" ;;
*) echo "arm64.sh: \"$1\" is unknown: write process, unit or nothing" >&2; exit 2 ;;
esac
