#!/bin/sh
# Upgrades running clusters from the last release, member by member, while clients write. A skipped test is a failure.
# LAST_PROGRAMS: a folder with the programs of that release. Without it, they are built from the release's commit.
set -eu
cd "$(dirname "$0")/.."
fail() { echo "upgrade: $*" >&2; exit 1; }

[ -n "${LAST_PROGRAMS:-}" ] || .ci/earlier.sh
export ETCD_EARLIER="${LAST_PROGRAMS:-.build/last}/etcd"
[ -x "$ETCD_EARLIER" ] || fail "there is no program $ETCD_EARLIER: set LAST_PROGRAMS to a folder with the last release, or leave it out"
results=.build/log/upgrade.xml
.build/venv/bin/python -m pytest -c Tests/pytest.ini --rootdir Tests -rfEsP --junitxml "$results" \
    Tests/ProcessTests/Cluster/test_failover_mixed.py -k "rolling_upgrade and earlier"
grep -q ' skipped="0"' "$results" || fail "a test was skipped, for the reason above"
