#!/bin/sh
# Builds the programs of a release from which tests upgrade a cluster, unless they are there. Tests/releases.tsv names the commits.
#   earlier.sh         etcd of the oldest release, in .build/earlier
#   earlier.sh last    the programs of the last release, in .build/last; fails if the checkout lacks that commit
set -eu
cd "$(dirname "$0")/.."
release=${1:-oldest}
case $release in
oldest) folder=.build/earlier scripts=.ci product=etcd tools= ;;
last) folder=.build/last scripts=Sources/Scripts product=etcd-suite tools="etcdctl etcdutl etcd-admin etcd-backup etcd-proxy" ;;
*) echo "earlier: the release is \"$release\": write oldest or last" >&2; exit 2 ;;
esac
commit=$(.ci/release-commit.sh "$release")
# The row `last` changes with each release.
is_current() { [ "$release" = oldest ] || grep -qsx "$commit" "$folder/commit"; }
if [ -x "$folder/etcd" ] && is_current; then exit 0; fi
if ! git cat-file -e "$commit" 2>/dev/null; then
    echo "earlier: this checkout lacks the commit $commit; fetch the whole history to run the tests of an upgrade from it" >&2
    [ "$release" = oldest ] || exit 1
    exit 0
fi
rm -rf "$folder"
mkdir -p "$folder/source"
git archive "$commit" | tar -x -C "$folder/source"
COMMIT=$commit "$folder/source/$scripts/release.sh" "$product"
mv "$folder/source/.build/dist/$product" "$folder/etcd"
for tool in $tools; do ln "$folder/etcd" "$folder/$tool"; done
echo "$commit" >"$folder/commit"
rm -rf "$folder/source"
