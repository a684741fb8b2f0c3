#!/bin/sh
# Prepares the files of the image etcd-swift:compat in the folder $1: those of docker/tree.sh, the folders of the official and the bitnami image,
# and Debian's static BusyBox and bash.
set -eu
root=$(cd "$(dirname "$0")/.." && pwd)
tree=$1
shells=$root/.build/shells
emulator=
# Those of a release lie beside its libraries, and may be for another processor.
if [ -n "${RELEASE_FOR:-}" ]; then
    shells=$root/.build/trixie/$RELEASE_FOR
    [ ! -f "$root/.build/cross/qemu-$RELEASE_FOR" ] || emulator=$root/.build/cross/qemu-$RELEASE_FOR
fi

download() { (cd "$1" && apt-get -qq -o APT::Sandbox::User=root download busybox-static bash-static); }

# Unpacked and not installed: busybox-static would replace this machine's busybox.
if [ ! -d "$shells" ]; then
    mkdir -p "$root/.build"
    work=$(mktemp -d "$shells.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    download "$work" 2>/dev/null || { apt-get -qq update || true; download "$work"; } || {
        echo "Debian's packages busybox-static and bash-static can't be downloaded; run \`apt-get update\` as root, and try again" >&2
        exit 1
    }
    for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/files"; done
    # Another build may have been faster.
    mv -T "$work/files" "$shells" 2>/dev/null || [ -d "$shells" ]
fi

umask 022
sh "$root/docker/tree.sh" "$tree"
cd "$tree"

# As in Debian, all four folders for programs are one.
mkdir -p usr/bin usr/share/doc root home/nonroot run
ln -s usr/bin bin
ln -s usr/bin sbin
ln -s bin usr/sbin
cp "$(find "$shells" -type f -path '*/bin/busybox')" usr/bin/busybox
cp "$(find "$shells" -type f -path '*/bin/bash-static')" usr/bin/bash
for applet in $(${emulator:+"$emulator"} usr/bin/busybox --list); do [ -e "usr/bin/$applet" ] || ln -s busybox "usr/bin/$applet"; done
for package in busybox-static bash-static; do cp "$shells/usr/share/doc/$package/copyright" "usr/share/doc/$package.copyright"; done
mkdir usr/share/common-licenses
cp /usr/share/common-licenses/GPL-2 /usr/share/common-licenses/GPL-3 usr/share/common-licenses
# User 1001 has no entry, as in the bitnami image: so it gets the group 0, which may write many mounted folders.
printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\nnonroot:x:65532:65532:nonroot:/home/nonroot:/bin/sh\n' >etc/passwd
printf 'root:x:0:\nnobody:x:65534:\nnonroot:x:65532:\n' >etc/group

# A new volume gets the permissions of the folder at which it is mounted. With these, every user can use it.
mkdir -p var/etcd var/lib/etcd bitnami/etcd/data
chmod 1777 var/etcd var/lib/etcd bitnami bitnami/etcd bitnami/etcd/data
ln -s ../run var/run

# By opt/bitnami/etcd/bin/etcd the member knows this image (BitnamiSettings.swift).
mkdir -p opt/bitnami/etcd/bin opt/bitnami/etcd/conf opt/bitnami/scripts/etcd
for program in etcd etcdctl etcdutl; do ln -s "/usr/local/bin/$program" opt/bitnami/etcd/bin; done
script() {
    printf '#!/bin/sh\n%s\n' "$2" >"opt/bitnami/scripts/etcd/$1.sh"
    chmod 755 "opt/bitnami/scripts/etcd/$1.sh"
}
script entrypoint 'exec "$@"'
# The member does the set-up when it is called by this path.
script setup 'exit 0'
script run 'exec /usr/local/bin/etcd "$@"'
script healthcheck 'exec etcd healthcheck --quorum'
