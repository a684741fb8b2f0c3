#!/bin/bash
# Starts a Kubernetes cluster with the image of .build/dist, runs these tests on it, and deletes it. The arguments go to pytest.
# LAST_PROGRAMS: a folder with the programs of the last release, for the test that upgrades its chart. The default is .build/dist.
set -eu
cd "$(dirname "$0")/../../.."
work=$(mktemp -d)
chmod 755 "$work"
export ONE_NODE=$work/node VOLUMES=$((100 + 4 * ${DRAWS:-0}))
node=Tests/HelmTests/node.sh
trap '$node down && rm -rf "$work"' EXIT
$node up
docker/tree.sh "$work/image"
$node load etcd-swift:latest "$work/image"
$node load etcd-swift:last "${LAST_PROGRAMS:-.build/dist}"
mkdir "$work/official"
cp "$(PYTHONPATH=Tests/Support .build/venv/bin/python -c 'from etcdtest import paths; print(paths.ETCD_351)')" "$work/official/etcd"
$node load official:local "$work/official"
pytest=(.build/venv/bin/python -m pytest -c Tests/pytest.ini --rootdir Tests -o "pythonpath=Support HelmTests" Tests/HelmTests/OnNode)
status=0
# Pytest exits with 5 if the arguments select no test of a run.
$node run "${pytest[@]}" -n "${JOBS:-10}" --dist worksteal -m "not alone" "$@" || [ $? = 5 ] || status=1
$node run "${pytest[@]}" -m alone "$@" || [ $? = 5 ] || status=1
exit $status
