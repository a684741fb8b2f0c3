#!/bin/sh
# Builds all programs and unit tests into .build/debug. The argument `programs` leaves the tests out, and flags such as --product NAME select a part.
# BUILD_NAME names the log of a build that has its own --scratch-path.
set -eu
cd "$(dirname "$0")/.."
case ${1:-} in
"") set -- --build-tests ;;
programs) shift ;;
esac
# Warnings are errors only with the toolchain that this code is written for: each release of Swift has its own, and C's types differ between processors.
case $(swift --version 2>&1) in *"Swift version 6.3"*x86_64*) set -- -Xswiftc -warnings-as-errors "$@" ;; esac
# One compiler for each module: SwiftPM's default of three or more reads the imports and expands the macros in each.
for flag in -whole-module-optimization -disable-batch-mode -no-emit-module-separately-wmo -num-threads 2; do set -- "$@" -Xswiftc "$flag"; done
# SwiftPM needs an index of the tests, but none of the system's modules.
set -- "$@" -Xswiftc -index-ignore-system-modules -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify
exec Sources/Scripts/build.sh "${BUILD_NAME:-tests}" -Xswiftc -use-ld=lld "$@"
