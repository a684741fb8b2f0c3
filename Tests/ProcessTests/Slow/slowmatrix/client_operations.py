"""Operations of etcdctl, directly at a follower or through a proxy on the client host."""

import re

from etcdtest.server import Server
from etcdtest.waiting import throughout

from .deployment import Deployment, Etcdctl


def start_proxy(deployment: Deployment, mode: str) -> str:
    """Returns the proxy's URL. Both implementations get upstream's command line."""
    address = f"{deployment.client.address}:2379"
    common = ["start", f"--listen-addr={address}", f"--endpoints={deployment.endpoints}"]
    commands = {
        "grpc-proxy": ["grpc-proxy", *common, f"--advertise-client-url={address}", *deployment.trust()],
        "gateway": ["gateway", *common],
        "http-proxy": ["--proxy=on", "--enable-v2", "--proxy-dial-timeout=5000", f"--listen-client-urls=http://{address}",
                       deployment.initial_cluster],
    }
    if security := deployment.security:
        # Upstream's proxy accepts a CA only together with a certificate, whose common name is empty: "/CN=/O=proxy".
        identity = security.authority.issue("/O=proxy", file="proxy")
        commands["grpc-proxy"] += [f"--cert={identity.certificate}", f"--key={identity.key}"]
    deployment.client.spawn(mode, deployment.etcd, *commands[mode])
    deployment.wait(lambda: deployment.observer.connect(deployment.client.address, 2379), "the proxy listens").close()
    passes_tls_through = mode == "gateway" and deployment.condition.tls
    return f"{'https' if passes_tls_through else 'http'}://{address}"


def connect_slowly(deployment: Deployment, proxy: str | None = None) -> Etcdctl:
    deployment.slow_down()
    return deployment.etcdctl(proxy and start_proxy(deployment, proxy))


def put(deployment: Deployment, proxy: str | None = None) -> None:
    deployment.start()
    etcdctl = connect_slowly(deployment, proxy)
    for number in range(3):
        etcdctl.run("put", "key", str(number))


def large_put(deployment: Deployment, proxy: str | None = None) -> None:
    deployment.start()
    value = deployment.large_value()
    connect_slowly(deployment, proxy).run("put", "large", stdin=value)
    deployment.wait(lambda: deployment.local_value(deployment.follower, "large") == value, "the follower has the value")


def read(deployment: Deployment) -> None:
    deployment.start()
    etcdctl = connect_slowly(deployment)
    for _ in range(3):
        assert etcdctl.run("get", "key") == "key\nvalue\n"


def http_proxy_put_and_read(deployment: Deployment) -> None:
    deployment.start()
    deployment.slow_down()
    url = start_proxy(deployment, "http-proxy")
    value = deployment.large_value()[::2].encode()
    deployment.wait(lambda: deployment.request(url + "/v3/kv/put", {"key": b"large", "value": value}), "the put")
    assert len(deployment.wait(lambda: deployment.request(url + "/v3/kv/range", {"key": b"large"}), "the read")) > len(value)


def login(deployment: Deployment) -> None:
    deployment.start()
    deployment.call(deployment.leader, "auth/user/add", name="root", password="a-long-password")
    deployment.call(deployment.leader, "auth/user/grant", user="root", role="root")
    deployment.call(deployment.leader, "auth/enable")
    # The dial timeout also limits the login.
    assert connect_slowly(deployment).run("get", "key", "--user=root:a-long-password", "--dial-timeout=30s") == "key\nvalue\n"


def watch(deployment: Deployment, proxy: str | None = None) -> None:
    """One watch gets a large event. Afterwards it continues, and so does the watch of another client."""
    deployment.start()
    revision = deployment.put("/watched/small", "before")
    etcdctl = connect_slowly(deployment, proxy)
    prefixes = {"watch": "/watched/", "other-watch": "/watched/small"}
    for name, prefix in prefixes.items():
        etcdctl.spawn(name, "watch", "--prefix", prefix, f"--rev={revision}")
    for name in prefixes:
        etcdctl.wait_output(name, "before")
    value = deployment.large_value()
    deployment.put("/watched/large", value)
    deployment.put("/watched/small", "after")
    for name in prefixes:
        etcdctl.wait_output(name, "after")
    etcdctl.wait_output("watch", value)


def renewal(deployment: Deployment) -> None:
    deployment.start()
    lease = int(deployment.call(deployment.leader, "lease/grant", TTL=600)["ID"])
    assert "TTL(600)" in connect_slowly(deployment).run("lease", "keep-alive", "--once", f"{lease:x}")


def keep_alive(deployment: Deployment, proxy: str | None = None) -> None:
    deployment.start()
    etcdctl = connect_slowly(deployment, proxy)
    lease = etcdctl.run("lease", "grant", "15").split()[1]
    # Upstream derives the limit for the first renewal from the dial timeout.
    etcdctl.spawn("keep-alive", "lease", "keep-alive", "--dial-timeout=10s", lease)
    # The renewals are a third of the TTL apart, so the fourth comes after the lease would have expired.
    etcdctl.wait_output("keep-alive", "keepalived with TTL", count=4)


def lock(deployment: Deployment) -> None:
    deployment.start()
    etcdctl = connect_slowly(deployment)
    etcdctl.spawn("lock", "lock", "--ttl=15", "mutex")
    key = deployment.wait(lambda: re.search(r"^mutex/\w+$", etcdctl.host.log("lock"), re.M), "the lock is acquired")[0]
    throughout(18, lambda: deployment.local_value(deployment.follower, key) is not None, "the lock is held", pause=1)


def lock_during_large_put(deployment: Deployment, proxy: str | None = None) -> None:
    """The renewals share a link with a put that takes longer than their lease."""
    deployment.start()
    etcdctl = connect_slowly(deployment, proxy)
    etcdctl.spawn("lock", "lock", "--ttl=10", "mutex")
    key = deployment.wait(lambda: re.search(r"^mutex/\w+$", etcdctl.host.log("lock"), re.M), "the lock is acquired")[0]
    etcdctl.run("put", "large", stdin=deployment.large_value())
    assert deployment.local_value(deployment.leader, key) is not None, "the lock was lost"


def snapshot_save(deployment: Deployment, proxy: str | None = None) -> None:
    deployment.start()
    deployment.fill()
    connect_slowly(deployment, proxy).run("snapshot", "save", "snapshot.db")


def make_mirror(deployment: Deployment) -> None:
    deployment.start()
    deployment.fill()
    mirror = deployment.client.start(Server(deployment.etcd, ports=(2379, 2380), security=False))
    connect_slowly(deployment).spawn("make-mirror", "make-mirror", "--prefix=/app", mirror.endpoint)
    deployment.follow(lambda: deployment.local_value(mirror, "/app/last"))
