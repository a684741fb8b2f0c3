#!/bin/sh
# Builds all programs and unit tests into .build/debug. Arguments, such as --product NAME, select a part.
set -eu
cd "$(dirname "$0")/.."
[ $# -gt 0 ] || set -- --build-tests
# Warnings are errors only with the toolchain that this code is written for: each release of Swift has its own, and C's types differ between processors.
case $(swift --version 2>&1) in *"Swift version 6.3"*x86_64*) set -- -Xswiftc -warnings-as-errors "$@" ;; esac
exec Sources/Scripts/build.sh tests -Xswiftc -use-ld=lld "$@"
