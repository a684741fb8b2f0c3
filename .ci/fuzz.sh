#!/bin/sh
# Searches with libFuzzer for bytes from outside that break a rule of Tests/FuzzTests. The build has its own folder, because libFuzzer
# and AddressSanitizer need their own code in every module.
#   fuzz.sh              each target for MINUTES minutes (10) or FUZZ_SECONDS seconds, or only the one that TARGET names
#   fuzz.sh FILE...      runs these inputs of TARGET, such as one that was found
#   fuzz.sh build        only builds
# What a search has learnt stays in .build/fuzz/corpus, and the next one begins with it. An input that breaks a rule is in .build/fuzz/found.
set -eu
cd "$(dirname "$0")/.."
scratch=.build/fuzz
fuzz=$scratch/debug/fuzz
fail() { echo "fuzz: $*" >&2; exit 1; }

# check_time NAME VALUE: libFuzzer reads "2m" as 2 seconds, and has no time limit with 0.
check_time() {
    case $2 in
    0* | *[!0-9]* | ???????*) fail "$1 is \"$2\": give a whole number from 1 to 999999, without a unit or a leading zero" ;;
    esac
}
check_time MINUTES "${MINUTES:-}"
check_time FUZZ_SECONDS "${FUZZ_SECONDS:-}"
seconds=${FUZZ_SECONDS:-$((${MINUTES:-10} * 60))}

all=$(tr -d '\n,' <Tests/FuzzTests/FuzzTarget.swift | sed 's/.*static let all = \[\([^]]*\)\].*/\1/' | xargs)
targets=$(printf %s "${TARGET:-$all}" | tr -s ' \t\n' '\n' | grep .) || fail "TARGET is blank: choose from $all, or leave it out"
for target in $targets; do
    case " $all " in
    *" $target "*) ;;
    *) fail "TARGET has \"$target\", which is no fuzz target: choose from $all" ;;
    esac
done

# SwiftPM passes several --sanitize flags on in a random order, and the Swift compiler uses only the last -sanitize. So one flag names both.
LIBFUZZER=1 BUILD_NAME=fuzz .ci/debug-build.sh --scratch-path "$scratch" --sanitize=fuzzer -Xswiftc -sanitize=fuzzer,address -Xcc -fsanitize=address \
    --disable-index-store -Xswiftc -gline-tables-only --product fuzz
[ "${1:-}" != build ] || exit 0

# libFuzzer shows where the process ended, and keeps the input. Swift's own report would take its place.
export SWIFT_BACKTRACE=enable=no
export LSAN_OPTIONS=suppressions=.ci/fuzz-leaks.txt:print_suppressions=0
mkdir -p "$scratch/found" "$scratch/tmp"
export TMPDIR=$PWD/$scratch/tmp
if [ $# -gt 0 ]; then exec "$fuzz" "$@"; fi

if ! PLANTED_OVERRUN=1 "$fuzz" -runs=0 2>&1 | grep -q "AddressSanitizer: heap-buffer-overflow"; then
    fail "AddressSanitizer has not reported the planted overrun, so it would miss real bugs. Check the flags of this build."
fi
if ! nm "$scratch"/debug/EtcdBase.build/*.o | grep -q __sanitizer_cov_8bit_counters_init; then
    fail "the Swift code has no coverage counters, so libFuzzer would search blindly. Check the flags of this build."
fi

failed=
for target in $targets; do
    corpus=$scratch/corpus/$target
    known=Tests/FuzzTests/Corpus/$target
    log=.build/log/fuzz-$target.log
    mkdir -p "$corpus"
    TARGET=$target SEEDS=$corpus "$fuzz" -runs=0 >"$log" 2>&1 || { cat "$log"; exit 1; }
    [ ! -d "$known" ] || cp "$known"/* "$corpus"
    set -- "$corpus"
    [ ! -s "$corpus.words" ] || set -- "$@" -dict="$corpus.words"
    echo "fuzz: $target for $seconds seconds (log: $log)"
    # The limit on a single allocation finds code that trusts a length which an input only claims.
    if TARGET=$target "$fuzz" "$@" -max_total_time="$seconds" -max_len=4096 -timeout=10 \
        -rss_limit_mb=2048 -malloc_limit_mb=2048 -use_value_profile=1 -artifact_prefix="$scratch/found/$target-" >"$log" 2>&1; then
        tail -n 1 "$log"
    else
        failed="$failed $target"
        grep -a -E 'Fatal error|ERROR|SUMMARY|Test unit written' "$log" || tail -n 20 "$log"
    fi
done
rm -rf "$scratch/tmp"
[ -z "$failed" ] || { echo "fuzz: a rule was broken in:$failed" >&2; exit 1; }
