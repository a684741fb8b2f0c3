#!/bin/sh
# `swift build` with the C libraries of a release, for the processor ARCH: build-for.sh ARCH FLAGS...
# `setup.sh for-ARCH` unpacks what it needs.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd -P)
architecture=$1
shift
libraries=$root/.build/trixie/$architecture

# The option --sdk reaches only the C compiler.
[ "$architecture" != "$(dpkg --print-architecture)" ] || exec swift build --sdk "$libraries" -Xswiftc -sysroot -Xswiftc "$libraries" "$@"

# Only Debian sid has Swift's runtime for both processors, and a runtime needs the compiler of its own version. That compiler is not emulated. It needs
# sid's libraries, so it sees their folder as the root.
case $architecture in amd64) processor=x86_64 ;; *) processor=aarch64 ;; esac
runtime=$root/.build/cross/runtime-$architecture/usr/libexec/swift/lib/swift
# With -sdk, the linker looks for the runtime among the libraries.
for kind in "" _static; do ln -sfn "$runtime$kind" "$libraries/usr/lib/swift$kind"; done
case " $* " in *" --static-swift-stdlib "*) runtime=${runtime}_static ;; esac
set -- --triple "$processor-unknown-linux-gnu" --sdk "$libraries" -Xswiftc -sdk -Xswiftc "$libraries" -Xswiftc -resource-dir -Xswiftc "$runtime" \
    -Xswiftc -use-ld=lld "$@"

# The mounts end with the namespace, also after an interruption.
namespace=--mount
[ "$(id -u)" = 0 ] || namespace="--mount --map-root-user"
# shellcheck disable=SC2016,SC2086
exec unshare $namespace sh -ec '
    compiler=$0/.build/cross/compiler
    mkdir -p "$compiler/tmp"
    for folder in /proc /dev "$0"; do
        mkdir -p "$compiler$folder"
        mount --rbind "$folder" "$compiler$folder"
    done
    exec unshare --root="$compiler" --wd="$0" /usr/bin/env -i HOME=/tmp PATH=/usr/libexec/swift/bin:/usr/bin \
        ETCD_OPTIMIZE_BY_TABLE="${ETCD_OPTIMIZE_BY_TABLE:-}" swift build "$@"' "$root" "$@"
