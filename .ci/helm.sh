#!/bin/sh
# Installs what Tests/HelmTests needs of conda-forge, because Debian has no packages of it: Helm 4 into .build/helm, Helm 3 into .build/helm3,
# and the programs of a Kubernetes node into .build/node.
set -eu
build=$(cd "$(dirname "$0")/.." && pwd)/.build
kubernetes=1.34.3

# provide FOLDER PACKAGE...
provide() {
    prefix=$build/$1
    shift
    [ "$(cat "$prefix/packages" 2>/dev/null)" != "$*" ] || return 0
    installer=$(command -v micromamba || command -v mamba || command -v conda) || {
        echo "helm.sh: install micromamba, mamba or conda, which get Helm and Kubernetes from conda-forge" >&2
        exit 1
    }
    echo "setup: installing $* of conda-forge"
    rm -rf "$prefix"
    "$installer" create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@"
    echo "$*" >"$prefix/packages"
}

provide helm kubernetes-helm=4.2.0
provide helm3 kubernetes-helm=3.19.0
provide node "kubernetes-server=$kubernetes" "kubernetes-node=$kubernetes" "kubernetes-client=$kubernetes" coredns etcd
