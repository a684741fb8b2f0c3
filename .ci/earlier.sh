#!/bin/sh
# Builds .build/earlier/etcd from the commit from which tests upgrade a cluster, unless it is there.
set -eu
cd "$(dirname "$0")/.."
commit=$(.ci/release-commit.sh oldest)
folder=.build/earlier
[ ! -x "$folder/etcd" ] || exit 0
if ! git cat-file -e "$commit" 2>/dev/null; then
    echo "earlier: this checkout lacks the commit $commit, so the tests of an upgrade from it are skipped; fetch the whole history to run them" >&2
    exit 0
fi
mkdir -p "$folder/source"
git archive "$commit" | tar -x -C "$folder/source"
"$folder/source/.ci/release.sh" etcd
mv "$folder/source/.build/dist/etcd" "$folder/etcd"
rm -rf "$folder/source"
