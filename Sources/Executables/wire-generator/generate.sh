#!/bin/sh
# Generates the folders Sources/Core/EtcdWire*/Generated from Sources/Core/EtcdWire/Protos. With --check it changes nothing, and fails if they differ.
# Needs protoc and a built wire-generator (`swift build --product wire-generator`; WIRE_GENERATOR names another one).
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
generator=${WIRE_GENERATOR:-$root/.build/debug/wire-generator}
modules="EtcdWireCore EtcdWireAdmin EtcdWire"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$root/Sources/Core/EtcdWire/Protos" && protoc -I. --descriptor_set_out="$work/set.bin" ./*.proto)
for module in $modules; do mkdir "$work/$module"; done
"$generator" "$work/set.bin" "$work"
for module in $modules; do
    generated=Sources/Core/$module/Generated
    if [ "${1:-}" = --check ]; then
        diff -ru "$root/$generated" "$work/$module" || {
            echo "$generated is not what the .proto files make; run: make generate" >&2
            exit 1
        }
    else
        rm -rf "${root:?}/$generated"
        mv "$work/$module" "$root/$generated"
    fi
done
