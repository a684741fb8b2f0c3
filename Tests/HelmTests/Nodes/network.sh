# shellcheck shell=bash
# Part of node.sh: the network. Each worker has a link to the control plane's bridge `nodes`, and a subnet for its pods.
# To save CPU time, only the control plane runs kube-proxy. The workers reach Services through their default route.
: "${state:?}"
control_plane=10.244.0.1
services=10.96.0.0/16
api_service=10.96.0.1
workers_max=99

worker_address() { echo "10.244.0.$((100 + ${1#worker-}))"; }

pod_subnet() { echo "10.$((100 + ${1#worker-})).0.0/16"; }

# Adds routes to the pods of all other workers, including workers that are added later.
route_pods() {
    local worker
    for worker in $(seq -f 'worker-%g' $workers_max | grep -vxF "$(hostname)"); do
        echo "route add $(pod_subnet "$worker") via $(worker_address "$worker")"
    done | ip -batch -
    sysctl -qw net.ipv4.ip_forward=1
    # The setting exists only if the kernel has loaded br_netfilter.
    sysctl -qw --ignore net.bridge.bridge-nf-call-iptables=0
}

create_network() {
    echo "nameserver $control_plane" >"$state/resolv.conf"
    mount --bind "$state/resolv.conf" /etc/resolv.conf
    ip link add nodes address 02:00:00:00:00:01 up type bridge
    ip link add cut-off up type bridge
    ip address add $control_plane/24 dev nodes
    ip route add $services dev nodes
    # The control plane must not answer the workers that are cut off.
    ip link set cut-off arp off
    sysctl -qw net.ipv4.conf.{all,nodes}.send_redirects=0
    route_pods
}

# A worker keeps its MAC address across restarts, so the ARP caches of the other hosts stay valid.
plug_in() {
    local mac
    printf -v mac '02:00:00:00:01:%02x' "${1#worker-}"
    ip link add "$1" up master nodes type veth peer name eth0 address "$mac" netns "$(first_process "$state/workers/$1")"
}

unplug() { [ ! -e "/sys/class/net/$1" ] || ip link delete "$1"; }

# Runs on the worker.
join_network() {
    await ip link set eth0 up
    ip address add "$(worker_address "$1")/24" dev eth0
    ip route add default via $control_plane
    route_pods
}

cut_worker() { ip link set "$1" master cut-off; }

heal_worker() { ip link set "$1" master nodes; }

are_services_routed() { kubectl --server "https://$api_service" --request-timeout 2s get --raw /readyz; }
