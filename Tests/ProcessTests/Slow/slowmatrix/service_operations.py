"""Operations of the services that upstream etcd lacks. They are compared with upstream's etcdctl, which fetches the same data."""

from etcdtest import paths
from etcdtest.confd import Confd
from etcdtest.metrics import values

from .deployment import Deployment


def _prepare(deployment: Deployment) -> None:
    deployment.start()
    deployment.fill()
    deployment.slow_down()


def _load_and_watch(deployment: Deployment, *load: str) -> None:
    etcdctl = deployment.etcdctl()
    etcdctl.run(*load)
    etcdctl.spawn("watch", "watch", "/app/last", f"--rev={deployment.put('/app/last', 'second')}")
    etcdctl.wait_output("watch", "second")


def backup(deployment: Deployment) -> None:
    """A continuous backup saves a snapshot, and then stores a change."""
    _prepare(deployment)
    if deployment.is_upstream:
        return _load_and_watch(deployment, "snapshot", "save", "snapshot.db")
    url = f"http://{deployment.client.address}:8080"
    deployment.client.spawn("backup", paths.BACKUP, f"--endpoints={deployment.endpoints}", "--to=backups", "--continuous", f"--listen-urls={url}",
                            *deployment.trust())

    def metric(name: str) -> float:
        return sum(values(deployment.request(url + "/metrics"), name).values())

    deployment.wait(lambda: metric("etcd_backup_verified_total"), "a backup is verified")
    revision = deployment.put("/app/last", "second")
    deployment.wait(lambda: metric("etcd_backup_changes_revision") >= revision, "the change is stored")


def confd(deployment: Deployment) -> None:
    _prepare(deployment)
    if deployment.is_upstream:
        return _load_and_watch(deployment, "get", "--prefix", "/app")
    nodes = [f"--node={member.endpoint}" for member in deployment.members]
    with Confd(deployment.client.directory, "--backend=etcdv3", *nodes, *deployment.trust("--client-ca-keys")) as service:
        output = service.resource("last", '{{getv "/app/last"}}', keys=["/app"])
        service.prefix = deployment.client.prefix
        service.start("--watch", "--backend-timeout=90s", no_proxy="*", NO_PROXY="*")
        deployment.follow(output.read_text)


def metad(deployment: Deployment) -> None:
    _prepare(deployment)
    if deployment.is_upstream:
        return _load_and_watch(deployment, "get", "--prefix", "/app")
    address = deployment.client.address
    nodes = [f"--nodes={member.endpoint}" for member in deployment.members]
    deployment.client.spawn("metad", paths.METAD, "--backend=etcdv3", *nodes, "--prefix=/app", f"--listen={address}:8080",
                            f"--listen_manage={address}:8081", *deployment.trust("--client_ca_keys"))
    deployment.follow(lambda: deployment.request(f"http://{address}:8081/v1/data/last"))
