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
# SwiftPM passes several --sanitize flags on in a random order, which would recompile everything. The second one therefore goes to the compilers.
LIBFUZZER=1 BUILD_NAME=fuzz .ci/debug-build.sh --scratch-path "$scratch" --sanitize=fuzzer -Xswiftc -sanitize=address -Xcc -fsanitize=address \
    --disable-index-store -Xswiftc -gline-tables-only --product fuzz
[ "${1:-}" != build ] || exit 0

# libFuzzer shows where the process ended, and keeps the input. Swift's own report would take its place.
export SWIFT_BACKTRACE=enable=no
export LSAN_OPTIONS=suppressions=.ci/fuzz-leaks.txt:print_suppressions=0
mkdir -p "$scratch/found" "$scratch/tmp"
export TMPDIR=$PWD/$scratch/tmp
if [ $# -gt 0 ]; then exec "$fuzz" "$@"; fi

if ! PLANTED_OVERRUN=1 "$fuzz" -runs=0 2>&1 | grep -q "AddressSanitizer: heap-buffer-overflow"; then
    echo "fuzz: AddressSanitizer has not reported the planted overrun, so it would miss real bugs. Check the flags of this build." >&2
    exit 1
fi

seconds=${FUZZ_SECONDS:-$((${MINUTES:-10} * 60))}
failed=
all=$(tr -d '\n,' <Tests/FuzzTests/FuzzTarget.swift | sed 's/.*static let all = \[\([^]]*\)\].*/\1/')
for target in ${TARGET:-$all}; do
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
