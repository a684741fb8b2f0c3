#!/bin/sh
# Prints the commit of an earlier release that Tests/releases.tsv names.
#   release-commit.sh NAME
set -eu
table=$(dirname "$0")/../Tests/releases.tsv
commit=$(awk -F '\t' -v name="$1" 'NR > 1 && $1 == name { print $2 }' "$table")
if [ -z "$commit" ]; then
    echo "Tests/releases.tsv has no release \"$1\": give a name from its first column" >&2
    exit 1
fi
echo "$commit"
