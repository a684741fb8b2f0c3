"""Which variables the programs get that the verbs start. A shell may have some for another cluster."""

import os
import pathlib
import sys
from collections.abc import Mapping

from settings import of_files, settings
from topology import DOMAIN, Place

# Each member has its own value of these, as in compose/common.yml.
OF_TOPOLOGY: tuple[str, ...] = (
    "NAME", "DATA_DIR", "LEADER_PRIORITY", "LISTEN_CLIENT_URLS", "LISTEN_PEER_URLS", "ADVERTISE_CLIENT_URLS", "INITIAL_ADVERTISE_PEER_URLS",
    "FORCE_NEW_CLUSTER", "WAL_DIR")
OF_TLS: tuple[str, ...] = tuple(side + name for side in ("", "PEER_") for name in ("CERT_FILE", "KEY_FILE", "TRUSTED_CA_FILE", "CLIENT_CERT_AUTH"))
# Local processes get these as flags.
OF_BOOTSTRAP: tuple[str, ...] = ("INITIAL_CLUSTER", "INITIAL_CLUSTER_STATE", "INITIAL_CLUSTER_TOKEN", "DISCOVERY", "DISCOVERY_SRV")


def prepare_for_tools(values: Mapping[str, str]) -> None:
    """Leaves only the login and the consistency of a snapshot, of what etcdctl would read from this process's environment."""
    for name in [name for name in os.environ if name.startswith("ETCDCTL_") and name != "ETCDCTL_CONSISTENCY"]:
        del os.environ[name]
    if login := _login(values):
        os.environ["ETCDCTL_USER"] = login


def _login(values: Mapping[str, str]) -> str:
    user = values.get("ETCDCTL_USER", "")
    if user and values.get("ETCDCTL_PASSWORD"):
        return f"{user}:{values['ETCDCTL_PASSWORD']}"
    if user and ":" not in user:
        sys.exit(f"ETCDCTL_USER is {user}, without a password: write ETCDCTL_USER={user}:PASSWORD")
    file = pathlib.Path(values.get("ETCD_ROOT_PASSWORD_FILE", ""))
    password = file.read_text().rstrip("\r\n") if file.is_file() else values.get("ETCD_ROOT_PASSWORD")
    return user or (f"root:{password}" if password else "")


def overruled(has_tls: bool, is_local: bool) -> list[str]:
    """The settings of the file that cannot be the same for all members."""
    given = of_files(os.environ)
    names = OF_TOPOLOGY + (OF_TLS if has_tls else ()) + (OF_BOOTSTRAP if is_local else ())
    return [f"ETCD_{name}" for name in names if given.get(f"ETCD_{name}")]


def file_variables(place: Place) -> dict[str, str]:
    """For a local member. It picks its own from them, as it does in a container (ComposeEnvironment.swift)."""
    values = settings(os.environ)
    left_out = overruled(place.scheme == "https", is_local=True)
    found = {name: values[name] for name in of_files(os.environ) if name.startswith("ETCD") and name not in left_out}
    return found | {"ETCD_NAME": place.name, "ETCDCOMPOSE_IGNORED": "", "ETCDCOMPOSE_ROOT_PASSWORD": values.get("ETCD_ROOT_PASSWORD", "")}


def failover_variables(values: Mapping[str, str], place: Place) -> dict[str, str]:
    """What compose/common.yml passes on to the member, for a local process. Those that are off are left out."""
    found = {name: values.get(name, "") for name in ("ETCD_LEARNER_SERVES_CLIENTS", "ETCD_SPARE_AFTER", "ETCD_SLOW_LEADER_HANDOVER")}
    found["ETCD_LEADER_PRIORITY"] = values.get(f"{place.name.upper()}_LEADER_PRIORITY", "")
    return {name: value for name, value in found.items() if value not in ("", "0", "false")}


def console_variables(values: Mapping[str, str], prefix: str) -> dict[str, str]:
    """The same for the console and for web pages. `prefix` is ETCD for a member, and ETCD_PROXY for the proxy."""
    found = {name: values.get(f"ETCD_{name}", "") for name in ("ENABLE_UI", "UI_READ_ONLY", "CORS")}
    found["HOST_WHITELIST"] = f"{values.get('ETCD_HOST_WHITELIST') or '*'},localhost,*.{DOMAIN},{values.get('ETCD_HOSTS', '')}"
    return {f"{prefix}_{name}": value for name, value in found.items() if value not in ("", "false")}
