#!/bin/sh
# Runs the process tests in which threads share most against members that ThreadSanitizer watches, and fails if it reports anything.
# The build has its own folder. Arguments take the place of the usual tests, and go to pytest.
# The sanitizer does not see reference counts. So it also reports an array that two threads have shared and one changes later: hand it over instead.
set -eu
cd "$(dirname "$0")/.."
name=races
# shellcheck source=.ci/sanitizer.sh
. .ci/sanitizer.sh
wrappers=$(wrapper_flags .ci/races-mutex.c)
for product in etcd crash-probe; do
    # shellcheck disable=SC2086
    Sources/Scripts/build.sh $name -c release --scratch-path "$scratch" --sanitize=thread -debug-info-format dwarf $wrappers --product $product
done
export ETCD_UNDER_TEST="$scratch/release/etcd"
export TSAN_OPTIONS="log_path='$reports/race' exitcode=0"
expect_report "data race" "$scratch/release/crash-probe" dataRace
expect_report SEGV "$scratch/release/crash-probe" faultInC namedThread

if [ $# -eq 0 ]; then
    set -- Tests/ProcessTests/Cluster/test_cluster.py Tests/ProcessTests/Member/test_crash.py Tests/ProcessTests/Cluster/test_stalled_disk.py \
        Tests/ProcessTests/Member/test_stop.py Tests/ProcessTests/Member/test_lock_contention.py Tests/ProcessTests/Member/test_reload.py \
        Tests/ProcessTests/Member/test_readers.py Tests/ConformanceTests/test_watch.py Tests/ConformanceTests/test_maintenance.py
fi
run_tests "$@"
