#!/bin/sh
# Runs the process tests in which threads share most against members that ThreadSanitizer watches, and fails if it reports anything.
# The build has its own folder. Arguments take the place of the usual tests, and go to pytest.
# The sanitizer does not see reference counts. So it also reports an array that two threads have shared and one changes later: hand it over instead.
set -eu
cd "$(dirname "$0")/.."
scratch=.build/races
mkdir -p "$scratch"
clang -O1 -fPIC -c .ci/races-mutex.c -o "$scratch/mutex.o"
wrapped=$(nm "$scratch/mutex.o" | sed -n 's/.* T __wrap_/-Xlinker --wrap=/p')
# shellcheck disable=SC2086
Sources/Scripts/build.sh races -c release --scratch-path "$scratch" --sanitize=thread -debug-info-format dwarf -Xlinker "$PWD/$scratch/mutex.o" $wrapped --product etcd
reports=$PWD/$scratch/reports
rm -rf "$reports"
mkdir -p "$reports"
if [ $# -eq 0 ]; then
    set -- Tests/ProcessTests/Cluster/test_cluster.py Tests/ProcessTests/Member/test_crash.py Tests/ProcessTests/Cluster/test_stalled_disk.py \
        Tests/ProcessTests/Member/test_stop.py Tests/ProcessTests/Member/test_lock_contention.py Tests/ProcessTests/Member/test_reload.py \
        Tests/ProcessTests/Member/test_readers.py Tests/ConformanceTests/test_watch.py Tests/ConformanceTests/test_maintenance.py
fi
status=0
ETCD_UNDER_TEST=$scratch/release/etcd TSAN_OPTIONS="log_path=$reports/race exitcode=0" ROUNDS=${ROUNDS:-10} \
    .build/venv/bin/python -m pytest -c Tests/pytest.ini --rootdir Tests -rfEs "$@" || status=$?
if [ -n "$(ls "$reports")" ]; then
    cat "$reports"/* | grep SUMMARY | swift demangle --simplified | sort | uniq -c >&2
    echo "races: ThreadSanitizer has written its reports to $scratch/reports" >&2
    exit 1
fi
[ $status -ne 0 ] || echo "races: none found"
exit $status
