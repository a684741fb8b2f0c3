# shellcheck shell=bash
# Part of node.sh: the workers, each with containerd and a kubelet. These functions run on the control plane, unless a comment says otherwise.
: "${state:?}" "${self:?}" "${control_plane:?}" "${workers_max:?}"

workers() { ls -1v "$state/workers"; }

running_workers() {
    local worker
    for worker in $(workers); do
        if is_running "$state/workers/$worker"; then
            echo "$worker"
        fi
    done
}

require_workers() {
    local worker
    for worker in "$@"; do
        grep -qxF -- "$worker" <(workers) || fail "there is no worker '$worker': see 'node.sh workers'"
    done
}

on_worker() { enter "$state/workers/$1" "${@:2}"; }

route_ctr() {
    local worker
    is_inside "$state" || exec "$state/ctr" "$@"
    for worker in $(running_workers); do
        if has_any_task "$worker" "$@"; then
            on_worker "$worker" "$state/ctr" "$@"
            return
        fi
    done
    for worker in $(running_workers); do
        on_worker "$worker" "$state/ctr" "$@"
    done
}

# has_any_task WORKER ID...
has_any_task() { grep -qxFf <(on_worker "$1" "$state/ctr" tasks list --quiet) <(printf '%s\n' "${@:2}"); }

configure_worker() {
    local folder=$state/workers/$1
    cat >"$folder/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:local"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$folder/cni"}
END
    cat >"$folder/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true,
  "ipam": {"type": "host-local", "ranges": [[{"subnet": "$(pod_subnet "$1")"}]]}}]}
END
    cat >"$folder/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
clusterDNS: [$control_plane]
clusterDomain: cluster.local
failSwapOn: false
oomScoreAdj: 0
volumePluginDir: /var/lib/volume-plugins
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
# The kubelet renews its lease every 3 s, so it has six attempts within the node monitor's grace period.
nodeLeaseDurationSeconds: 12
END
}

# Runs on the worker, as its first process.
init_worker() {
    local worker=${1##*/} setting
    isolate "$1" "$worker"
    # The kubelet would change these settings for the whole machine, so it gets ordinary files in their place.
    for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
        cat "/proc/sys/$setting" >"/run/${setting##*/}"
        mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
    done
    mount --make-rshared /
    join_network "$worker"
    cd "$1" || exit
    start_daemon containerd --config containerd.toml
    await "$state/ctr" version
    import_images
    start_daemon kubelet --kubeconfig "$state/kubeconfig" --config kubelet.yaml --node-ip "$(worker_address "$worker")" --housekeeping-interval 1m
    wait
}

add_worker() {
    mkdir -p "$state/workers/$1"/{lib,cni} "$state/log/$1"
    ln -s "$state/log/$1" "$state/workers/$1/log"
    configure_worker "$1"
    create_volumes "$1"
    start_worker "$1"
}

start_worker() {
    if is_running "$state/workers/$1"; then
        return
    fi
    boot "$state/workers/$1" "$1" init_worker
    plug_in "$1"
    # After a short outage, the Node object still has the condition from before the outage.
    await on_worker "$1" busybox wget -qO- http://127.0.0.1:10248/healthz
    await kubectl wait --for=condition=Ready "node/$1"
}

# The link is removed first, because a host that loses power does not close its connections.
kill_worker() {
    unplug "$1"
    power_off "$state/workers/$1"
}

replace_worker() {
    local newest number
    newest=$(workers | tail -n 1)
    number=$((${newest#worker-} + 1))
    ((number <= workers_max)) || fail "all $workers_max addresses for workers have been used"
    kill_worker "$1"
    rm -rf --one-file-system "$state/workers/$1"
    delete_volumes "$1"
    add_worker "worker-$number"
    echo "worker-$number"
}

notice_worker() {
    local remaining
    remaining=$(on_worker "$1" "$self" _call terminate_containers "$2")
    kill_worker "$1"
    [ -z "$remaining" ] || fail "these containers were still running after $2 s: $remaining"
}

# Runs on the worker. Prints the IDs of the running containers, without the pods' sandboxes.
running_containers() {
    local containers tasks
    containers=$("$state/ctr" containers list --quiet 'labels."io.cri-containerd.kind"==container') || return
    tasks=$("$state/ctr" tasks list) || return
    comm -12 <(sort <<<"$containers") <(awk '$3 == "RUNNING" { print $1 }' <<<"$tasks" | sort)
}

# Runs on the worker. Prints the log file of each container that is still running after the given number of seconds.
# This imitates the kubelet's graceful node shutdown, which needs systemd: containers get SIGTERM and are not restarted, and no pod is deleted.
terminate_containers() {
    local end=$((SECONDS + $1)) container remaining
    kill_daemon kubelet
    remaining=$(running_containers)
    for container in $remaining; do
        # The container may have exited in the meantime.
        "$state/ctr" tasks kill --signal SIGTERM "$container" || true
    done
    while [ -n "$remaining" ]; do
        ((SECONDS < end)) || break
        sleep 0.5
        remaining=$(running_containers)
    done
    for container in $remaining; do
        echo "$container" /var/log/containers/*"$container.log"
    done
}
