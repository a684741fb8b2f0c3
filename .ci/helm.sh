#!/bin/sh
# Installs Helm as .build/helm/bin/helm, for Tests/HelmTests. Debian has no package of it, so it comes from conda-forge.
set -eu
prefix=$(cd "$(dirname "$0")/.." && pwd)/.build/helm
version=4.2.0

case $("$prefix/bin/helm" version --short 2>/dev/null) in
"v$version"+*) exit ;;
esac
for installer in micromamba mamba conda; do
    command -v "$installer" >/dev/null || continue
    echo "setup: installing Helm $version of conda-forge into .build/helm"
    rm -rf "$prefix"
    exec "$installer" create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "kubernetes-helm=$version"
done
if command -v helm >/dev/null; then
    echo "setup: using this machine's Helm $(helm version --short)"
    mkdir -p "$prefix/bin"
    exec ln -sf "$(command -v helm)" "$prefix/bin/helm"
fi
echo "helm.sh: install Helm, or micromamba, mamba or conda, which get it from conda-forge" >&2
exit 1
