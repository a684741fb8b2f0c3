"""HAProxy or nginx in front of three members, with the configurations in Configs."""

import shutil

from . import paths
from .cluster import Cluster
from .server import Server, free_port

# In HTTP/2 mode, HAProxy resets single streams when a member fails, instead of closing the client's connection.
BALANCERS = ("haproxy", "haproxy-h2", "nginx")
HAPROXY_TLS = "default-server check-ssl verify none"


class Balancer(Server):
    """`members` are a cluster, or client addresses. `edits` are replacements in the configuration; the default is that for members without TLS."""

    ready_text = ""

    def __init__(self, kind: str, members: Cluster | list[str], edits: dict[str, str] | None = None) -> None:
        program = kind.removesuffix("-h2")
        super().__init__(shutil.which(program) or f"/usr/sbin/{program}", label=kind, security=False)
        self.json_address = f"{self.host}:{free_port()}" if kind == "nginx" else self.address
        text = (paths.ROOT / "Configs" / ("nginx.conf" if kind == "nginx" else "haproxy.cfg")).read_text()
        folders = "".join(f"{name}_temp_path {name}; " for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        if edits is None:
            edits = {} if kind == "nginx" else {HAPROXY_TLS: ""}
        for old, new in edits.items():
            assert old in text, f"the configuration has no {old!r}"
            text = text.replace(old, new)
        addresses = members if isinstance(members, list) else [member.address for member in members.members]
        changes = {"*:2379": self.address, "*:8379": self.json_address}
        changes |= {"access_log off;": f"access_log off; {folders}", "maxconn 4000": "maxconn 200"}
        changes |= {f"10.0.0.{number}:2379": address for number, address in enumerate(addresses, 1)}
        if kind == "haproxy-h2":
            changes |= {"mode tcp": "mode http", "default-server check": "default-server proto h2 check"}
        for old, new in changes.items():
            text = text.replace(old, new)
        self.configuration = self.directory / "configuration"
        self.configuration.write_text(text)

    def arguments(self) -> list[str]:
        if self.label != "nginx":
            return [str(self.binary), "-db", "-f", str(self.configuration)]
        foreground = "daemon off; master_process off; pid pid;"
        return [str(self.binary), "-p", str(self.directory), "-e", "stderr", "-c", str(self.configuration), "-g", foreground]
