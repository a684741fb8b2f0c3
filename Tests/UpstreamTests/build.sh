#!/bin/sh
# build.sh SUITE...: builds e2e, integration or kubernetes from what `setup.sh upstream-suites` has unpacked. Only copies of those files are changed.
# Each Go package leaves the program suite.test and the list tests.txt below .build/upstream/go/src.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
upstream=$(cd "$here/../../.build/upstream" && pwd)
sid=$upstream/sid
tree=$upstream/go/src

unset GOROOT GOFLAGS
export GOPATH="$upstream/go:$sid/usr/share/gocode" GOCACHE="$upstream/cache" GO111MODULE=off GOTOOLCHAIN=local GOENV=off CGO_ENABLED=0

# compile FOLDER ARGUMENT...: the tests mostly wait, so only the standard library is worth optimizing.
compile() {
    folder=$1
    shift
    "$sid/usr/bin/go" test -c -vet=off -ldflags='-s -w' -gcflags='all=-N -l -dwarf=false' -gcflags='std=-dwarf=false' -o "$folder/suite.test" "$@"
    "$folder/suite.test" -test.list='^Test' >"$folder/tests.txt" 2>&1
}

# Copies the folder $1 of etcd's tests with the files that they read, and enters it.
copy_etcd_tests() {
    original=$sid/usr/src/etcd
    rm -rf "$tree/etcd/tests/$1"
    mkdir -p "$tree/etcd/tests"
    cp "$original/etcd.conf.yml.sample" "$tree/etcd"
    cp -R "$original/tests/$1" "$original/tests/fixtures" "$original/tests/go.mod" "$tree/etcd/tests"
    cd "$tree/etcd/tests/$1"
    find . -name '*.go' -exec sed -i -E -f "$here/Adapters/etcd.sed" {} +
}

e2e() {
    copy_etcd_tests e2e
    cp "$here"/Adapters/e2e/*.go .
    compile . .
}

# The other packages have only examples, or test a server, a proxy or a store inside the test's process.
integration() {
    copy_etcd_tests integration
    find . -name '*.go' -exec sed -i -E 's#"go.etcd.io/etcd/tests/(v3/)?integration#"etcd/tests/integration#' {} +
    sed -i -E -f "$here/Adapters/integration/cluster.sed" cluster.go
    sed -i 's/Members\[0\]\.s}/Members[0].s.EtcdServer}/' hashkv_test.go
    cp "$here"/Adapters/integration/*.go .
    for package in . client clientv3 clientv3/concurrency clientv3/connectivity clientv3/experimental/recipes clientv3/lease clientv3/naming; do
        compile "./$package" "./$package"
    done
}

# Many packages import the test server, so an overlay replaces it where it is.
kubernetes() {
    server=$sid/usr/share/gocode/src/k8s.io/apiserver/pkg/storage/etcd3/testserver
    mkdir -p "$tree/kubernetes"
    cd "$tree/kubernetes"
    sed 's/embed\.StartEtcd(/startProgram(/' "$server/test_server.go" >test_server.go
    cat >overlay.json <<END
{"Replace": {
    "$server/test_server.go": "$PWD/test_server.go",
    "$server/program.go": "$here/Adapters/kubernetes/program.go"
}}
END
    for package in storage/etcd3 storage/cacher registry/generic/registry; do
        compile "./${package##*/}" -overlay overlay.json "k8s.io/apiserver/pkg/$package"
    done
}

# etcd's results hold as long as the packages, the adapters and the way to run a test stay the same.
inputs=$(cat "$sid/var/lib/dpkg/status" "$here"/*.sh "$here/attempt.py" "$here"/Adapters/*.sed "$here"/Adapters/*/* | sha256sum)
if [ "$(cat "$upstream/inputs" 2>/dev/null)" != "$inputs" ]; then
    rm -rf "$upstream/results" "$upstream/go"
    echo "$inputs" >"$upstream/inputs"
fi

for suite in "$@"; do
    [ ! -e "$upstream/go/$suite.built" ] || continue
    echo "building the suite $suite"
    case $suite in
    e2e) e2e ;;
    integration) integration ;;
    kubernetes) kubernetes ;;
    *)
        echo "build.sh: unknown suite \"$suite\"" >&2
        exit 2
        ;;
    esac
    touch "$upstream/go/$suite.built"
done
