#!/bin/sh
# Runs process and conformance tests against programs that are built with AddressSanitizer, and fails if it reports anything.
# The build has its own folder. Arguments take the place of the usual tests, and go to pytest.
set -eu
cd "$(dirname "$0")/.."
name=addresses
# shellcheck source=.ci/sanitizer.sh
. .ci/sanitizer.sh
wrappers=$(wrapper_flags .ci/addresses-blocks.c)
for product in etcd-suite crash-probe; do
    # shellcheck disable=SC2086
    BUILD_NAME=$name .ci/debug-build.sh --scratch-path "$scratch" --sanitize=address --disable-index-store -Xswiftc -gline-tables-only $wrappers \
        --product $product
done
export ETCD_PROGRAMS="$PWD/$scratch/programs"
mkdir -p "$ETCD_PROGRAMS"
for program in etcd etcdctl etcdutl etcd-admin etcd-backup etcd-confd etcd-discovery etcd-metad etcd-proxy etcd-suite; do
    ln -f "$scratch/debug/etcd-suite" "$ETCD_PROGRAMS/$program"
done

# The programs exit without freeing their memory, so leaks are not reported. A failed assertion is reported.
export ASAN_OPTIONS="log_path='$reports/report' detect_leaks=0 handle_abort=1 handle_sigill=1 handle_sigtrap=1"
probe=$scratch/debug/crash-probe
expect_report heap-buffer-overflow "$probe" bufferOverrun
expect_report heap-buffer-overflow "$probe" largeBufferOverrun namedThread
expect_report heap-use-after-free "$probe" releasedBuffer
expect_report SEGV "$probe" faultInC namedThread

if [ $# -eq 0 ]; then
    # The first test limits memory, which the sanitizer multiplies. The others have transactions so large that they can time out in this build.
    unsuitable="does_not_read_costs_little or lists_sorts_and_compares or sends_gzip_gets_gzip"
    set -- -n "${JOBS:-3}" -m "not timed" -k "not ($unsuitable)"
    for file in compact delete encodings gateway maintenance tokens transport v2_keys watch; do
        set -- "$@" "Tests/ConformanceTests/test_$file.py"
    done
    for file in Cluster/test_cluster Member/test_bad_input Member/test_crash Member/test_readers Member/test_stored_formats Member/test_tls \
        Services/test_confd_secrets Services/test_proxy_watch Tools/test_etcdutl Tools/test_packed_snapshots; do
        set -- "$@" "Tests/ProcessTests/$file.py"
    done
fi
run_tests "$@"
