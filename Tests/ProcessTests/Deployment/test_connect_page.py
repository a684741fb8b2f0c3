"""The programs of docs/guide/connect.md. `test_compose_examples` runs its Compose file."""

import os
import pathlib
import re
import subprocess
import sys

import pytest

from etcdtest import paths
from user_checkout import Checkout

PRINTED = "changed to hello\nholding the lock\n"


def example(language, port=2379):
    page = (paths.ROOT / "docs/guide/connect.md").read_text()
    return re.search(rf"```{language}\n(.*?)```", page, re.S).group(1).replace("2379", str(port))


def port_of(member):
    return member.address.rpartition(":")[2]


def test_the_shell(member, tmp_path):
    script = f"set -e; export ETCDCTL_ENDPOINTS={member.address}\n{example('sh')}"
    assert Checkout(tmp_path).run(script, ctrl_c=lambda printed: "hello\n" in printed).stdout == "OK\nPUT\ngreeting\nhello\n"


def test_python(member):
    assert subprocess.check_output([sys.executable, "-c", example("python", port_of(member))], text=True) == PRINTED


@pytest.mark.bounded(1500)
@pytest.mark.skipif(not os.environ.get("ALL_WAYS"), reason="it compiles Debian's client, so only `make test-long` runs it")
def test_go(member, tmp_path):
    library = pathlib.Path("/usr/share/gocode")
    source = example("go", port_of(member))
    # Debian 12 has the client of 3.4, with the same calls under another path.
    if (library / "src/go.etcd.io/etcd/clientv3").exists():
        source = source.replace("client/v3", "clientv3")
    (tmp_path / "main.go").write_text(source)
    environment = os.environ | {"GO111MODULE": "off", "GOPATH": str(library)}
    assert subprocess.check_output(["go", "run", "main.go"], cwd=tmp_path, env=environment, text=True) == PRINTED
