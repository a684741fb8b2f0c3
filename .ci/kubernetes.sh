#!/bin/sh
# Installs the API server of Kubernetes, kubeadm and kubectl in .build/kubernetes/bin, for Tests/KubernetesTests. Debian has no package of the server,
# so they come from conda-forge. kubeadm comes with the server.
set -eu
version=1.34.3

exec "$(dirname "$0")/conda.sh" kubernetes "kubernetes-server=$version" "kubernetes-client=$version"
