#!/bin/sh
# Lints shell scripts and JavaScript in the project's folders, or in those that are named. Files in unchecked-scripts.txt are left as they are.
set -eu
cd "$(dirname "$0")/.."
[ $# -gt 0 ] || set -- .ci .github Sources Tests docker compose Configs
checked() { sort -u | grep -vxFf .ci/unchecked-scripts.txt || true; }

{
    find "$@" -name '*.sh'
    find "$@" -type f -perm -u+x -exec awk 'FNR == 1 && /^#!.*[\/ ](ba|da)?sh( |$)/ { print FILENAME }' {} +
} | checked | xargs -r -d '\n' shellcheck

scripts=$(find "$@" -name '*.js' -o -name '*.mjs' | checked)
[ -n "$scripts" ] || exit 0
# It brings Node.js along, so it is installed only if there is something to lint. A Node.js that is not Debian's needs the path.
Sources/Scripts/setup.sh eslint
echo "$scripts" | NODE_PATH=/usr/share/nodejs xargs -d '\n' eslint --no-eslintrc --no-ignore --config .ci/eslintrc.json --format unix
