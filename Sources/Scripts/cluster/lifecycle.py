"""`make up` and `make down`."""

import os
import sys

import interruption
from building import build
from certificates import Certificates
from console import say
from processes import relative
from running_cluster import Cluster
from settings import settings
from variables import overruled


def up(cluster: Cluster) -> None:
    if before := cluster.past.interrupted:
        sys.exit("`make restore` was interrupted while it replaced the members' data: run it again, or put back what they had before with "
                 f"`make restore FILE={relative(before)}`")
    build(cluster)
    cluster.engine.introduce()
    for name in overruled(cluster.topology.scheme == "https", cluster.is_local):
        say(f"{name} of compose/.env is ignored: each member has its own value")
    start_founders(cluster)
    start_joined(cluster)
    cluster.print_status()
    _print_notice(cluster)


def start_founders(cluster: Cluster, program: str = "") -> None:
    cluster.engine.check_ports()
    cluster.past.found("local" if cluster.is_local else "docker", cluster.topology.way)
    cluster.engine.start_founders(program)


def start_joined(cluster: Cluster) -> None:
    """Starts the further members that the founders list, and waits for all."""
    cluster.wait_healthy()
    members = cluster.list_members()
    listed = [place for place in cluster.topology.places if cluster.listed(place, members)]
    for place in listed:
        if not place.founder:
            cluster.engine.start(place)
    cluster.wait_healthy(*listed)


def _print_notice(cluster: Cluster) -> None:
    variables = Certificates(cluster.directory).variables() if cluster.topology.scheme == "https" else {}
    secrets = "".join(f"  export {name}={value}\n" for name, value in variables.items())
    asks_for_password = "ETCDCTL_USER" in os.environ and not variables
    command = f"{relative(cluster.etcdctl)} --endpoints={cluster.topology.url}{' --user=root' if asks_for_password else ''}"
    say(f"""
The cluster is up. Talk to it with any etcd client, for example:
{secrets}\
  {command} put hello world
  {command} get hello
{_console_hint(cluster)}\
Next: make learner, make promote, make snapshot FILE=backup.db, make chaos, make help. `make down` stops it and keeps its data.""")


def _console_hint(cluster: Cluster) -> str:
    """A line on where the console is; empty if it is off."""
    if cluster.topology.scheme == "https":
        return f"A browser has no client certificate, so open the console with: {relative(cluster.etcdctl)} --endpoints={cluster.topology.url} ui\n"
    is_off = settings(os.environ).get("ETCD_ENABLE_UI", "true").lower() in ("false", "f", "0")
    return "" if is_off else f"The console is at {cluster.topology.url}/ui\n"


def down(cluster: Cluster, volumes: bool) -> None:
    # Some members without their data would be neither the old cluster nor a new one.
    with interruption.held():
        cluster.engine.down(volumes)
    if volumes and any(cluster.past.before.glob("*")):
        say(f"what restores and upgrades have replaced stays in {relative(cluster.past.before)}; delete it when you no longer need it")


def removes_data(volumes: str | None) -> bool:
    """Of what `make down` was told. Data is removed only if that is clear."""
    if volumes not in (None, "1"):
        sys.exit(f"VOLUMES is {volumes}: write VOLUMES=1 to remove the members' data, or leave it out to keep it")
    return volumes == "1"
