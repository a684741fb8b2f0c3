#!/bin/sh
# Lets the children of a control group have limits under cgroup v2. Without this, a Docker engine or a kubelet inside a container cannot start a
# container with a memory limit.
#   enable-cgroups.sh [GROUP]     GROUP is a folder, by default /sys/fs/cgroup
# A group can pass its controllers on only while it has no processes, so they move to its child `init`, where the same limits apply to them.
# Several callers may run this at the same time.
set -eu
group=${1:-/sys/fs/cgroup}
[ -f "$group/cgroup.controllers" ] || exit 0

# switch_controllers +|- NAMES
switch_controllers() { echo "$2" | sed "s/[^ ][^ ]*/$1&/g" >"$group/cgroup.subtree_control"; }

move_processes() {
    # An engine that has run here without this script has left controllers on, with which no child accepts a process.
    if grep -q threaded "$group/cgroup.type"; then
        enabled=$(cat "$group/cgroup.subtree_control")
        switch_controllers - "$enabled" || return
    fi
    mkdir -p "$group/init" || return
    processes=$(cat "$group/cgroup.procs")
    for process in $processes; do
        # The process may have exited.
        echo "$process" 2>/dev/null >"$group/init/cgroup.procs" || true
    done
}

enable_controllers() {
    # The root group of the machine has no type, and may keep its processes.
    [ ! -f "$group/cgroup.type" ] || move_processes || return
    switch_controllers + "$(cat "$group/cgroup.controllers")"
}

# A process that has not moved yet can start another one in the group.
for _ in $(seq 100); do
    if reason=$(enable_controllers 2>&1); then exit 0; fi
done
echo "cannot enable the controllers of $group ($reason): run the tests as root, on the machine itself or in a new container with --privileged" >&2
exit 1
