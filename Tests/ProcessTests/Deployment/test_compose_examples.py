"""The files of compose/examples that run on one machine, each copied alone into an empty folder."""

import contextlib
import json
import re
import shutil

import pytest

from etcdtest import paths
from etcdtest.waiting import until
from test_connect_page import example
from user_checkout import Checkout

EXAMPLES = paths.ROOT / "compose/examples"


@pytest.fixture
def checkout(engine, tmp_path):
    with contextlib.closing(Checkout(tmp_path / "etcd-swift", engine)) as checkout:
        checkout.environment |= {"ETCDCTL_COMMAND_TIMEOUT": "60s", "ETCDCTL_DIAL_TIMEOUT": "60s"}
        yield checkout


def copy(name, checkout):
    """Later commands of `checkout` run in the folder that has only this file."""
    checkout.folder = checkout.folder.parent / "shop"
    checkout.folder.mkdir()
    return shutil.copy(EXAMPLES / name, checkout.folder / "compose.yaml")


@pytest.mark.parametrize("name", ["single.yml", "cluster.yml", "machine.yml"])
def test_a_file_is_self_contained_and_takes_only_names_that_begin_with_etcd(checkout, name):
    text = copy(name, checkout).read_text()
    assert not re.search(r"(?m)^ *(extends|include):|:\+", text)
    (checkout.folder / ".env").write_text("ETCD_NAME=m1\nMACHINE_IP=10.0.0.1\nETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380\n")
    project = json.loads(checkout.do("docker compose config --format json"))
    assert all(name.startswith("etcd") for name in [*project["services"], *project["volumes"]])


@pytest.mark.bounded(600)
def test_one_member_keeps_its_data_and_takes_a_password(checkout):
    copy("single.yml", checkout)
    checkout.do("docker compose up --detach --wait && etcdctl put hello world && docker compose down")
    (checkout.folder / ".env").write_text("ETCD_ROOT_PASSWORD='pa$s word'\n")
    checkout.do("docker compose up --detach --wait")
    assert "user name is empty" in checkout.refused("etcdctl get hello")
    assert checkout.do("docker compose exec etcd etcdctl get hello 2>/dev/null") == "hello\nworld\n"


@pytest.mark.bounded(900)
def test_a_cluster_grows_to_five_members_as_its_comment_says(checkout):
    file = copy("cluster.yml", checkout)
    start, put, add, promote = re.findall(r"(?m)^#   (docker .*)", file.read_text())
    checkout.do(f"{start} && {put}")

    def join(name):
        added = until(lambda: checkout.do(add.replace("etcd3", name)), checkout.logs, pause=1)
        until(lambda: checkout.do(promote.replace("ID", re.search(r"Member +(\w+) added", added)[1])), checkout.logs, pause=1)
        assert "world" in until(lambda: checkout.do(f"docker compose exec {name} etcdctl get hello"), checkout.logs, pause=1)

    join("etcd3")
    service = re.search(r"(?m)^  etcd3:\n(    .*\n)+", file.read_text())[0]
    file.write_text(file.read_text().replace(service, service + service.replace("etcd3", "etcd4")) + "  etcd4:\n")
    checkout.do(start)
    join("etcd4")
    lost = re.search(r"(\w+), started, etcd1,", checkout.do("etcdctl member list"))[1]
    for removal in re.findall(r"`(docker \w+ rm .*?)`", file.read_text()):
        checkout.do(removal.replace("PROJECT", checkout.folder.name))
    until(lambda: "etcd1" not in checkout.run(f"etcdctl member remove {lost}; etcdctl member list").stdout, checkout.logs, pause=1)
    checkout.do(start)
    join("etcd1")
    checkout.do("docker compose stop etcd0 etcd1")
    until(lambda: checkout.do("etcdctl put through proxy"), checkout.logs, pause=1)


@pytest.mark.bounded(600)
def test_a_mistyped_setting_of_the_cluster_fails_up(checkout):
    file = copy("cluster.yml", checkout)
    file.write_text(file.read_text().replace("    ETCD_DATA_DIR:", "    ETCD_QUOTA_BACKEND_BYTES: 8GB\n    ETCD_DATA_DIR:"))
    checkout.refused("docker compose up --detach")
    assert 'invalid value "8GB" for ETCD_QUOTA_BACKEND_BYTES' in checkout.do("docker compose logs etcd-check")


@pytest.mark.bounded(600)
def test_an_application_includes_the_cluster_as_the_manual_shows(checkout, tmp_path):
    (tmp_path / "compose.yaml").write_text("name: app\n" + example("yaml"))
    assert "OK" in checkout.do("cd .. && docker compose up --exit-code-from app --attach app")
