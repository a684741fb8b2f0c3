#!/bin/sh
# Installs packages of conda-forge that Debian does not have, unless they are already there.
# Usage: conda.sh FOLDER PACKAGE...   The programs are then in .build/FOLDER/bin.
set -eu
prefix=$(cd "$(dirname "$0")/.." && pwd)/.build/$1
shift

[ "$(cat "$prefix/packages" 2>/dev/null)" != "$*" ] || exit 0
installer=$(command -v micromamba || command -v mamba || command -v conda) || {
    echo "conda.sh: install micromamba, mamba or conda, which get $* from conda-forge" >&2
    exit 1
}
echo "setup: installing $* of conda-forge"
rm -rf "$prefix"
"$installer" create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@"
echo "$*" >"$prefix/packages"
