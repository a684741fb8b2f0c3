# shellcheck shell=bash
# Part of node.sh: simulates a host, which is the control plane or a worker, with namespaces and cgroups. A host is identified by its folder.
: "${state:?}" "${self:?}"

# Prints the ID of a host's first process. Its arguments distinguish it from a later process with the same ID.
first_process() {
    local pid
    pid=$(cat "$1/pid" 2>/dev/null) || return 1
    grep -qzxF -- "$1" "/proc/$pid/cmdline" 2>/dev/null || return 1
    echo "$pid"
}

is_running() { first_process "$1" >/dev/null; }

is_inside() { grep -qszxF -- "$1" /proc/1/cmdline; }

# enter HOST COMMAND...
enter() {
    local pid
    pid=$(first_process "$1") || fail "${1##*/} is not running"
    nsenter --target "$pid" --net --mount --uts --pid --wdns="$PWD" "${@:2}"
}

has_only_cgroup_v2() { [ -f /sys/fs/cgroup/cgroup.controllers ]; }

enable_cgroups() { sh "$(dirname "$self")/../Support/enable-cgroups.sh" "$1"; }

# Prints the mount point, the controllers and the parent of the control plane's group, for each hierarchy.
# With cgroup v1, the parent is the caller's group, so the caller's limits also apply to the pods. Version 2 allows no parent that has processes.
hierarchies() {
    local controllers group
    if has_only_cgroup_v2; then
        echo "/sys/fs/cgroup v2 /"
        return
    fi
    while IFS=: read -r _ controllers group; do
        if [ -n "$controllers" ]; then
            echo "/sys/fs/cgroup/${controllers#name=} $controllers $group"
        elif [ -d /sys/fs/cgroup/unified ]; then
            echo "/sys/fs/cgroup/unified v2 $group"
        fi
    done </proc/self/cgroup
}

# enter_cgroups HOST NAME
enter_cgroups() {
    local point parent own file
    while read -r point _ parent; do
        if is_inside "$state"; then
            parent=/
        fi
        own=$point${parent%/}/$2
        mkdir "$own"
        echo "$own" >>"$1/cgroups"
        for file in cpuset.cpus cpuset.mems; do
            [ ! -f "$own/../$file" ] || cat "$own/../$file" >"$own/$file"
        done
        # A host gets the CPU weight of four processes.
        [ ! -f "$own/cpu.shares" ] || echo 4096 >"$own/cpu.shares"
        [ ! -f "$own/cpu.weight" ] || echo 400 >"$own/cpu.weight"
        echo $BASHPID >"$own/cgroup.procs"
    done <"$state/hierarchies"
}

# boot HOST CGROUP FUNCTION: runs the function as the host's first process. When it exits, the kernel removes the host's processes and mounts.
boot() {
    (
        enter_cgroups "$1" "$2"
        exec setsid --fork unshare --cgroup "$self" _call start_first_process "$1" "$3"
    ) </dev/null >>"$1/log/init.log" 2>&1
    await is_running "$1"
}

# start_first_process HOST FUNCTION: runs in the host's cgroup namespace. The first process cannot move its parent, which it does not see.
start_first_process() {
    if has_only_cgroup_v2; then
        enable_cgroups "$(<"$1/cgroups")"
    fi
    exec unshare --net --mount --uts --ipc --pid --fork "$self" _call "$2" "$1"
}

# isolate HOST HOSTNAME: gives the first process the host's own file systems.
isolate() {
    local pid point controllers
    # /proc still belongs to the parent namespace.
    read -r pid _ </proc/self/stat
    mount -t proc proc /proc
    mount -t sysfs sysfs /sys
    mount -t tmpfs tmpfs /run
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while read -r point controllers _; do
        mkdir -p "$point"
        if [ "$controllers" = v2 ]; then
            mount -t cgroup2 cgroup2 "$point"
        else
            mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "$point"
        fi
    done <"$state/hierarchies"
    mount --bind "$1/lib" /var/lib
    mount --bind "$1/log" /var/log
    hostname "$2"
    ip link set lo up
    echo "$pid" >"$1/pid"
}

power_off() {
    local pid group
    if pid=$(first_process "$1"); then
        kill -KILL "$pid"
        await test ! -e "/proc/$pid"
    fi
    touch "$1/cgroups"
    while read -r group; do
        [ ! -d "$group" ] || await find "$group" -depth -type d -delete
    done <"$1/cgroups"
    rm -f "$1/cgroups" "$1/pid"
}

# Starts a daemon on the current host, in the host's cgroups. Less frequent garbage collection leaves more CPU time for the pods.
start_daemon() {
    local point
    GOGC=300 setsid "$@" </dev/null >>"/var/log/$1.log" 2>&1 &
    echo $! >"/run/$1.pid"
    while read -r point _; do
        if has_only_cgroup_v2; then
            point=$point/init
        fi
        echo $! >"$point/cgroup.procs"
    done <"$state/hierarchies"
}

has_daemon() { [ -f "/run/$1.pid" ]; }

signal_daemon() { kill "-$2" "$(<"/run/$1.pid")"; }

kill_daemon() {
    has_daemon "$1" || return 0
    signal_daemon "$1" KILL
    await test ! -e "/proc/$(<"/run/$1.pid")"
    rm "/run/$1.pid"
}
