#!/bin/sh
# Builds the programs of the last release in .build/last, unless they are there. Tests/releases.tsv names the commit.
set -eu
cd "$(dirname "$0")/.."
folder=.build/last
commit=$(.ci/release-commit.sh last)
if [ -x "$folder/etcd" ] && grep -qsx "$commit" "$folder/commit"; then exit 0; fi
if ! git cat-file -e "$commit" 2>/dev/null; then
    echo "earlier: this checkout lacks the commit $commit; fetch the whole history to run the tests of an upgrade from it" >&2
    exit 1
fi
rm -rf "$folder"
mkdir -p "$folder/source"
git archive "$commit" | tar -x -C "$folder/source"
COMMIT=$commit "$folder/source/Sources/Scripts/release.sh" etcd-suite
mv "$folder/source/.build/dist/etcd-suite" "$folder/etcd"
for tool in etcdctl etcdutl etcd-admin etcd-backup etcd-proxy; do ln "$folder/etcd" "$folder/$tool"; done
echo "$commit" >"$folder/commit"
rm -rf "$folder/source"
