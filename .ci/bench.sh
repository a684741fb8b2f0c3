#!/bin/sh
# The four benchmarks of `make bench`, after the optimized build. `make help-bench` lists the variables.
# A benchmark exits with 3 if ONLY selects none of its rows. This script exits with 3 only if all four do.
set -u
cd "$(dirname "$0")/.." || exit
python=${PYTHON:?is not set: run make bench}
only=${ONLY:-}

$python Tests/Benchmark/bench.py ${QUICK:+--quick} --only "$only" ${KEYS:+--keys "$KEYS"} ${TRIALS:+--trials "$TRIALS"}
full_load=$?
case $full_load in
0 | 3) ;;
*) exit $full_load ;;
esac
$python Tests/Benchmark/ordinary/run.py ${QUICK:+--quick} --only "$only"
ordinary=$?
$python Tests/Benchmark/pods/run.py ${QUICK:+--quick} --only "$only" ${GIGABYTES:+--gigabytes "$GIGABYTES"}
pods=$?
$python Tests/Benchmark/calls/run.py ${QUICK:+--rounds 1} --only "$only"
calls=$?

case $full_load$ordinary$pods$calls in
3333) exit 3 ;;
[03][03][03][03]) ;;
*) exit 1 ;;
esac
