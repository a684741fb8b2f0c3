#!/bin/sh
# Lint and format. Generated code is left as its generator writes it.
set -eu
cd "$(dirname "$0")/.."
swift_files() {
    find Package.swift Sources Tests -name '*.swift' -not -path '*/Generated/*' -print0
}
python_files() {
    find Tests .ci Sources/Scripts -name '*.py' -print0
}
# Files that are older than these checks are listed in unchecked-python.txt, and are left as they are.
checked_python_files() {
    find Tests .ci Sources/Scripts -name '*.py' | grep -vxFf .ci/unchecked-python.txt | sort
}
case ${1:-} in
check)
    swift_files | xargs -0 swift format lint --parallel --configuration .swift-format --strict
    python_files | xargs -0 python3 -c 'import ast, sys; [ast.parse(open(f).read(), f) for f in sys.argv[1:]]'
    checked_python_files | xargs -r .build/venv/bin/ruff check --quiet --config .ci/ruff.toml
    checked_python_files | grep -v '^Tests/' | MYPYPATH=Tests/Support:Sources/Scripts/cluster xargs -r .build/venv/bin/mypy --no-error-summary \
        --disallow-untyped-defs --follow-imports=silent --cache-dir .build/mypy
    for script in .ci/*.sh .ci/run Sources/Scripts/*.sh docker/*.sh Sources/Executables/wire-generator/generate.sh; do sh -n "$script"; done
    .ci/lint-scripts.sh
    echo "check: no complaints"
    ;;
fix)
    swift_files | xargs -0 swift format format --configuration .swift-format --in-place
    checked_python_files | xargs -r .build/venv/bin/ruff check --quiet --config .ci/ruff.toml --fix
    ;;
*)
    echo "format.sh: check or fix" >&2
    exit 2
    ;;
esac
