#!/bin/sh
# isolate.sh TREE PACKAGE COMMAND...: runs a command in the folder PACKAGE of a copy of TREE, because tests leave sockets and data there.
# The caller gives it new namespaces for the network, mounts and processes, and an empty folder $TMPDIR.
set -eu
tree=$1
package=$2
shift 2

ip link set lo up
mount -t tmpfs scratch "$TMPDIR"

# Tests make up host names. Not even the query for one is addressed to another machine.
echo "nameserver 127.0.0.1" >"$TMPDIR/resolv.conf"
mount --bind "$TMPDIR/resolv.conf" /etc/resolv.conf

cp -R --symbolic-link "$tree" "$TMPDIR/tree"
cd "$TMPDIR/tree/$package"
exec "$@"
