# shellcheck shell=bash
# Part of node.sh: the API server with its store, the controllers, kube-proxy and CoreDNS.
: "${state:?}" "${control_plane:?}" "${services:?}" "${api_service:?}"

configure_control_plane() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens
    openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -days 365 -subj /CN=one-node \
        -addext "subjectAltName=IP:$control_plane,IP:$api_service,DNS:kubernetes.default.svc" 2>/dev/null
    cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: one, cluster: {server: "https://$control_plane:6443", certificate-authority: "$state/api.crt"}}]
users: [{name: one, user: {token: "$token"}}]
contexts: [{name: one, context: {cluster: one, user: one}}]
current-context: one
END
    chmod 600 kubeconfig tokens
    cat >Corefile <<END
.:53 {
    bind $control_plane
    errors
    reload 5s
    kubernetes cluster.local in-addr.arpa {
        kubeconfig $state/kubeconfig one
        ttl ${DNS_TTL:-30}
    }
    cache 30
}
END
}

init_control_plane() {
    environment
    isolate "$state" control-plane
    create_network
    cd "$state" || exit
    configure_control_plane
    start_daemon etcd --data-dir store --unsafe-no-fsync --listen-client-urls http://127.0.0.1:12379 \
        --advertise-client-urls http://127.0.0.1:12379 --listen-peer-urls http://127.0.0.1:12380
    start_api
    # Masquerading makes replies return through the control plane, which has translated the Service's address.
    # kube-proxy first waits 30 s for a Node object, which the control plane does not have.
    start_daemon kube-proxy --kubeconfig kubeconfig --bind-address "$control_plane" --masquerade-all --conntrack-max-per-core 0 --oom-score-adj 0
    start_daemon coredns -conf Corefile
    wait
}

is_api_ready() { [ -f "$state/Corefile" ] && kubectl get --raw /readyz; }

start_api() {
    cd "$state" || exit
    if has_daemon kube-apiserver; then
        signal_daemon kube-apiserver CONT
    else
        start_daemon kube-apiserver --etcd-servers http://127.0.0.1:12379 --bind-address "$control_plane" --advertise-address "$control_plane" \
            --service-cluster-ip-range "$services" --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens \
            --authorization-mode RBAC --service-account-key-file api.key --service-account-signing-key-file api.key \
            --service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP \
            --default-not-ready-toleration-seconds 10 --default-unreachable-toleration-seconds 10 --enable-priority-and-fairness=false
    fi
    await is_api_ready
    has_daemon kube-scheduler || start_controllers
}

start_controllers() {
    start_daemon kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --service-account-private-key-file api.key \
        --root-ca-file api.crt --flex-volume-plugin-dir /var/lib/volume-plugins --kube-api-qps 200 --kube-api-burst 200 \
        --node-monitor-grace-period 20s --node-monitor-period 2s --node-eviction-rate 10
    start_daemon kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
}

# In a real cluster the controllers exit when they cannot renew their leases. If they kept running, they would blame the workers for the outage.
stop_controllers() { for_each kill_daemon kube-controller-manager kube-scheduler; }

stop_api() {
    stop_controllers
    kill_daemon kube-apiserver
}

freeze_api() {
    stop_controllers
    signal_daemon kube-apiserver STOP
}
