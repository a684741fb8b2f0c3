#!/bin/sh
# Installs what Tests/HelmTests needs of conda-forge, because Debian has no packages of it: Helm 4 into .build/helm, Helm 3 into .build/helm3,
# and the programs of a Kubernetes node into .build/node.
set -eu
conda=$(dirname "$0")/conda.sh
kubernetes=1.34.3

"$conda" helm kubernetes-helm=4.2.0
"$conda" helm3 kubernetes-helm=3.19.0
"$conda" node "kubernetes-server=$kubernetes" "kubernetes-node=$kubernetes" "kubernetes-client=$kubernetes" coredns etcd
