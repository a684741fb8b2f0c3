#!/bin/sh
# Installs the API server of Kubernetes, kubeadm and kubectl in .build/kubernetes/bin, for Tests/KubernetesTests. Debian has no package of the server,
# so they come from conda-forge. kubeadm comes with the server.
set -eu
prefix=$(cd "$(dirname "$0")/.." && pwd)/.build/kubernetes
version=1.34.3

[ "$("$prefix/bin/kube-apiserver" --version 2>/dev/null)" != "Kubernetes v$version" ] || [ ! -x "$prefix/bin/kubectl" ] || exit 0
for installer in micromamba mamba conda; do
    command -v "$installer" >/dev/null || continue
    echo "setup: installing Kubernetes $version of conda-forge into .build/kubernetes"
    rm -rf "$prefix"
    exec "$installer" create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "kubernetes-server=$version" \
        "kubernetes-client=$version"
done
echo "kubernetes.sh: install micromamba, mamba or conda, which get the API server from conda-forge" >&2
exit 1
