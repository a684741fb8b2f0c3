#!/bin/sh
# Makes the library's DocC pages.
#   library-docs.sh BUILD OUTPUT     BUILD is the folder of a debug build that has the module Etcd
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
symbols=$(mktemp -d)
trap 'rm -rf "$symbols"' EXIT
target=$(swiftc -print-target-info | sed -n 's/^ *"triple": "\(.*\)",$/\1/p')
modules=
for map in "$root"/Sources/CLibraries/CEtcd*/module.modulemap; do modules="$modules -Xcc -fmodule-map-file=$map"; done
# shellcheck disable=SC2086
swift symbolgraph-extract -module-name Etcd -target "$target" -I "$1/Modules" $modules -module-cache-path "$symbols/cache" \
    -skip-synthesized-members -output-dir "$symbols"
docc convert "$root/Sources/Client/Etcd/Etcd.docc" --additional-symbol-graph-dir "$symbols" --warnings-as-errors --output-path "$2"
