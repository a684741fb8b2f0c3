"""The files of compose/examples that run on one machine, each copied alone into an empty folder."""

import contextlib
import json
import re
import shutil

import pytest

import manual
from etcdtest import paths, releases
from etcdtest.waiting import until
from test_compose_page import BACKUPS, RECOVERY, RESTORE, Reader
from test_compose_project import only_long
from test_connect_page import example
from user_checkout import Checkout

EXAMPLES = paths.ROOT / "compose/examples"
# The guide shows the restore for the repository's cluster. If all volumes are lost, no earlier data is kept.
RESTORE_CHANGES = {
    "single.yml": {"etcd0, etcd1, etcd2…": "etcd from backup.db", "The earlier data is kept as …": "…"},
    "cluster.yml": {
        "restore backup.db": "restore --keep-members backup.db", "etcd0, etcd1, etcd2…": "… from backup.db", "The earlier data is kept as …": "…"},
}


@pytest.fixture
def checkout(engine, tmp_path):
    with contextlib.closing(Checkout(tmp_path / "etcd-swift", engine)) as checkout:
        checkout.environment |= {"ETCDCTL_COMMAND_TIMEOUT": "60s", "ETCDCTL_DIAL_TIMEOUT": "60s"}
        checkout.use_web_proxy()
        yield checkout


def copy(name, checkout):
    """Later commands of `checkout` run in the folder that has only this file."""
    checkout.folder = checkout.folder.parent / "shop"
    checkout.folder.mkdir()
    return shutil.copy(EXAMPLES / name, checkout.folder / "compose.yaml")


@pytest.mark.parametrize("name", ["single.yml", "cluster.yml", "machine.yml"])
def test_a_file_is_self_contained_and_takes_only_names_that_begin_with_etcd(checkout, name):
    text = copy(name, checkout).read_text()
    assert not re.search(r"(?m)^ *(extends|include):|(?<!MACHINE_IP):\+", text)
    (checkout.folder / ".env").write_text("ETCD_NAME=m1\nMACHINE_IP=10.0.0.1\nETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380\n")
    project = json.loads(checkout.do("docker compose --profile '*' config --format json"))
    assert all(name.startswith("etcd") for name in [*project["services"], *project["volumes"]])
    assert all(service["logging"]["options"]["max-size"] for name, service in project["services"].items() if name != "etcd-admin")
    member = "etcd0" if name == "cluster.yml" else "etcd"
    assert not project["services"][member]["environment"].get("ETCD_AUTO_COMPACTION_RETENTION")
    advice = manual.PAGES["machines-details.md"].read_text().partition("### ")[2] if name == "machine.yml" else text
    setting = re.search(r"ETCD_AUTO_COMPACTION_RETENTION=\w+", advice)[0]
    project = json.loads(checkout.do(f"echo {setting} >> .env && docker compose config --format json"))
    assert project["services"][member]["environment"]["ETCD_AUTO_COMPACTION_RETENTION"] == "1h"


@pytest.mark.bounded(600)
def test_one_member_keeps_its_data_and_takes_a_password(checkout):
    copy("single.yml", checkout)
    checkout.do("docker compose up --detach --wait && etcdctl put hello world")
    checkout.do("docker compose exec etcd etcdctl doctor --observe 500ms --ignore slow-disk && docker compose down")
    (checkout.folder / ".env").write_text("ETCD_ROOT_PASSWORD='pa$s word'\n")
    checkout.do("docker compose up --detach --wait")
    assert "user name is empty" in checkout.refused("etcdctl get hello")
    assert checkout.do("docker compose exec etcd etcdctl get hello 2>/dev/null") == "hello\nworld\n"
    reader = Reader(checkout)
    reader.follow(BACKUPS, "Save a snapshot with Compose")
    reader.etcdctl("put hello later", "etcd")
    assert "run --rm etcd-admin restore" in checkout.refused("docker compose exec etcd etcdutl snapshot restore /tmp/backup.db")
    reader.follow(RESTORE, "Restore with Compose on one machine", changes=RESTORE_CHANGES["single.yml"])
    assert reader.etcdctl("get hello", "etcd") == "hello\nworld\n"


@pytest.mark.bounded(900)
def test_a_cluster_grows_to_five_members_as_its_comment_says(checkout):
    file = copy("cluster.yml", checkout)
    start, put, add, promote = re.findall(r"(?m)^#   (docker .*)", file.read_text())
    checkout.do(f"{start} && {put}")

    def join(name):
        checkout.do(f"{add} && {promote}".replace("etcd3", name))
        assert "world" in until(lambda: checkout.do(f"docker compose exec {name} etcdctl get hello"), checkout.logs, pause=1)

    join("etcd3")
    service = re.search(r"(?m)^  etcd3:\n(    .*\n)+", file.read_text())[0]
    text = file.read_text()
    for fourth, separator in ((service, ""), ("etcd3=http://etcd3:2380", ","), ('"etcd3:/members/etcd3"', ", ")):
        text = text.replace(fourth, fourth + separator + fourth.replace("etcd3", "etcd4"))
    file.write_text(text + "  etcd4:\n")
    checkout.do(start)
    join("etcd4")
    checkout.do(f"docker compose rm --stop --force etcd1 && docker volume rm {checkout.folder.name}_etcd1")
    checkout.do(re.search(r"`(docker compose run .* restore-member etcd1)`", text)[1])
    checkout.do(start)
    assert "world" in until(lambda: checkout.do("docker compose exec etcd1 etcdctl get hello"), checkout.logs, pause=1)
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


@only_long
@pytest.mark.bounded(1800)
@pytest.mark.parametrize("name", ["single.yml", "cluster.yml"])
def test_a_deployment_of_an_earlier_release_is_backed_up_and_restored(checkout, name):
    """The cluster has a password, a promoted learner and a replaced member."""
    file, reader, is_cluster = copy(name, checkout), Reader(checkout), name == "cluster.yml"

    def restore():
        reader.follow(RESTORE, "Restore with Compose on one machine", changes=RESTORE_CHANGES[name])

    def assert_state(value, voters=4):
        assert reader.etcdctl("get hello", "etcd") == f"hello\n{value}\n"
        until(lambda: len(re.findall(r", started, .*false", reader.etcdctl("member list", "etcd"))) == (voters if is_cluster else 1), checkout.logs)

    (checkout.folder / ".env").write_text("ETCD_ROOT_PASSWORD='pa$s word'\n")
    checkout.do(f"git -C {paths.ROOT} show {releases.COMMITS['compose-examples']}:compose/examples/{name} > compose.yaml")
    # Without the web proxy, which that file does not bypass.
    checkout.do(f"DOCKER_CONFIG={checkout.engine.environment['DOCKER_CONFIG']} docker compose up --detach --wait")
    checkout.do("etcdctl --user 'root:pa$s word' put hello world")
    shutil.copy(EXAMPLES / name, file)
    checkout.do("docker compose up --detach --wait")
    if is_cluster:
        checkout.do("docker compose run --rm etcd-admin add-learner etcd3 && docker compose run --rm etcd-admin promote etcd3")
        assert "; 4 members examined" in checkout.run("docker compose exec etcd etcdctl doctor --observe 1s").stdout
    reader.follow(BACKUPS, "Save a snapshot with Compose")
    reader.etcdctl("put hello later", "etcd")
    if is_cluster:
        checkout.do("docker compose rm --stop --force etcd1 && docker volume rm shop_etcd1")
        with_snapshot = {"restore-member etcd1": "restore-member etcd1 backup.db", "the leader sends it all data": "…"}
        reader.follow(RECOVERY, "Replace a member with Compose on one machine", changes=with_snapshot)
        assert reader.etcdctl("get hello", "etcd1") == "hello\nlater\n"
    checkout.refused("head -c -1000 backup.db > cut.db && docker compose run --rm etcd-admin restore cut.db")
    assert_state("later")
    restore()
    assert_state("world")
    reader.follow(RESTORE, "Undo a restore on one machine")
    assert_state("later")
    checkout.do("docker compose down")
    checkout.do(re.search(r"# +restore: +(.*)", file.read_text())[1])
    assert_state("world")
    checkout.do("docker compose down --volumes")
    restore()
    assert_state("world", voters=3)
