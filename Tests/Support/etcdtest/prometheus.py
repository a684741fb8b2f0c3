"""A real Prometheus that scrapes the tests' servers, configured as in compose/monitoring.yml."""

import json
import pathlib
import re
import subprocess
import urllib.parse

from . import paths
from .pair import http
from .server import Server

CONFIGURATION = paths.ROOT / "Configs/prometheus.yaml"
RULES = paths.ROOT / "Configs/prometheus-rules.yaml"


def promtool(*arguments: str | pathlib.Path, **options) -> subprocess.CompletedProcess:
    # The tests of the rules compute days of samples, which takes minutes beside the other suites.
    return subprocess.run([paths.BUILD / "promtool", *arguments], capture_output=True, text=True, timeout=600, **options)


class Prometheus(Server):
    """`targets` says where the servers listen that Configs/prometheus.yaml names, such as `{"etcd0:2381": "127.0.0.1:4001"}`.

    `text` takes the place of that file. Its relative paths are in `directory`.
    """

    ready_text = "Server is ready to receive web requests"

    def __init__(self, targets: dict[str, str], text: str = ""):
        super().__init__(paths.BUILD / "prometheus", label="prometheus", security=False)
        text = text or CONFIGURATION.read_text().replace("/etc/prometheus/rules.yaml", str(RULES))
        for named, actual in targets.items():
            assert named in text, f"the configuration does not name {named}"
            text = text.replace(named, actual)
        (self.directory / "prometheus.yaml").write_text(re.sub(r"_interval: 10s", "_interval: 1s", text))

    def arguments(self) -> list[str]:
        return [
            str(self.binary), f"--config.file={self.directory}/prometheus.yaml", f"--storage.tsdb.path={self.directory}/data",
            f"--web.listen-address={self.address}"]

    def ask(self, path: str, **parameters):
        """The data of an answer; an error of Prometheus fails the test with its text."""
        answer = json.loads(http(f"{self.endpoint}/api/v1/{path}?{urllib.parse.urlencode(parameters)}")[2])
        assert answer["status"] == "success", f"{parameters}: {answer['error']}"
        return answer["data"]

    def query(self, expression: str) -> list[dict]:
        found = self.ask("query", query=expression)
        return found["result"]
