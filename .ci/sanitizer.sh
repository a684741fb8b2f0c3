# shellcheck shell=sh
# The functions that races.sh and addresses.sh share. Set `name` before you source this file. It selects the folder in .build.
scratch=.build/${name:?}
# The sanitizer writes one file here for each process with a report, so a report is noticed even if its test passes.
reports=$PWD/$scratch/reports
mkdir -p "$scratch"
# The sanitizer reports a fatal signal, in place of Swift's runtime.
export SWIFT_BACKTRACE=enable=no

# wrapper_flags FILE: compiles this C file, and prints the flags of `swift build` that send calls to its __wrap_ functions.
wrapper_flags() {
    # SwiftPM links again only if the flags change, so the object's name depends on the source.
    object=$scratch/wrappers-$(cksum <"$1" | cut -d' ' -f1).o
    clang -O1 -fPIC -c "$1" -o "$object"
    echo "-Xlinker $object"
    nm "$object" | sed -n 's/.* T __wrap_/-Xlinker --wrap=/p'
}

clear_reports() {
    rm -rf "$reports"
    mkdir -p "$reports"
}

# expect_report TEXT COMMAND...: runs a program with a planted bug, and fails unless the sanitizer reports TEXT.
expect_report() {
    expected=$1
    shift
    clear_reports
    "$@" >"$scratch/probe.log" 2>&1 || true
    if ! grep -rq "Sanitizer: $expected" "$reports"; then
        cat "$scratch/probe.log" >&2
        echo "$name: the sanitizer has not reported \"$expected\" for $*, so it would miss real bugs. Check the flags of this build." >&2
        exit 1
    fi
    echo "$name: found the planted $expected in $*"
}

# run_tests ARGUMENTS...: runs pytest, and fails if a test fails, skips for an unlisted reason, or the sanitizer reports anything.
run_tests() {
    clear_reports
    status=0
    ROUNDS=${ROUNDS:-10} .build/venv/bin/python -m pytest -c Tests/pytest.ini --rootdir Tests -rfEs -p ci_plugin --strict-skips "$@" || status=$?
    if [ -n "$(ls "$reports")" ]; then
        grep -rh SUMMARY "$reports" | swift demangle --simplified | sort | uniq -c >&2
        echo "$name: the sanitizer has written its reports to $scratch/reports" >&2
        exit 1
    fi
    echo "$name: the sanitizer has reported nothing"
    return $status
}
