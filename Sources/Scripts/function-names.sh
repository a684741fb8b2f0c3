#!/bin/sh
# Copies an executable, and reduces its symbol table to one readable name for each function. Crash reports, profiles, perf and gdb use these names.
#   function-names.sh INPUT OUTPUT
set -eu
export LC_ALL=C
# The Swift toolchain has llvm-objcopy. GNU objcopy cannot give two functions the same name.
PATH=$(dirname "$(readlink -f "$(command -v swift)")"):$PATH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Of several names for one address, the shortest is usually the best known: `read`, and not `__libc_read`.
# A protocol witness (TW) or a closure's forwarder (TA) of a few bytes ends in a jump, so no stack shows it.
readelf --symbols --wide "$1" | awk '$4 == "FUNC" && $3 != 0 && !($NF ~ /^\$s.*T[WA]$/ && $3 ~ /^1?[0-9]$/) { print $2, length($NF), $NF }' |
    sort -k1,1 -k2,2n -k3,3 | awk '!address[$1]++ && !name[$3]++ { print $3 }' >"$work/kept"
swift demangle --simplified <"$work/kept" >"$work/swift"
c++filt --no-params <"$work/swift" >"$work/readable"
# In the list of new names, `#` would begin a comment.
# The compiler's accessors and helpers for types get no name. They return at once, and their names would take 3 % of the file.
generated='type metadata accessor|(lazy protocol|base) witness table accessor|associated (type|conformance)|variable initialization expression'
generated="$generated|(assign|initialize|initializeBuffer)With|(get|store|destructiveInject)EnumTag|destructiveProjectEnumData"
generated="$generated|instantiation function|outlined |destroy for |dispatch thunk "
paste -d ' ' "$work/kept" "$work/readable" | tr -d '#' | grep -vE "^[^ ]+ ($generated)" >"$work/renamed"
cut -d ' ' -f 1 "$work/renamed" >"$work/named"

llvm-objcopy --strip-all --keep-section=.symtab --keep-symbols="$work/named" "$1" "$2"
llvm-objcopy --redefine-syms="$work/renamed" "$2"
