"""Our Compose project among others: an application's, one of the same name, a second clone's, and that of earlier files."""

import contextlib
import json
import os
import re
import subprocess

import pytest

from etcdtest import paths, releases
from etcdtest.topology import WAYS
from etcdtest.waiting import throughout, until
from test_docker_stories import section
from user_checkout import Checkout

only_long = pytest.mark.skipif(not os.environ.get("ALL_WAYS"), reason="it starts several clusters, so only `make test-long` runs it")

APPLICATION = """
include: [etcd-swift/compose/static.yml]
services:
  app:
    image: etcd-swift
    command: etcdctl --endpoints=proxy:2379 put greeting hello
    depends_on: {proxy: {condition: service_healthy}}
"""


@pytest.fixture
def checkout(engine, tmp_path):
    with contextlib.closing(Checkout(tmp_path / "etcd-swift", engine)) as checkout:
        yield checkout


def services(checkout, compose):
    return json.loads(checkout.do(f"{compose} config --format json"))["services"]


def test_an_application_gets_a_cluster_with_the_settings_of_the_file(checkout, tmp_path):
    (tmp_path / "compose.yaml").write_text("name: app\n" + APPLICATION)
    checkout.set(ETCD1_LOG_FORMAT="console", ETCD_DATA_DIR="/tmp", ETCD_LOG_LEVL="debug")
    assert "\nOK\n" in checkout.do("cd .. && docker compose run --rm app")
    notice = until(lambda: checkout.do("docker logs app-proxy-1 2>/dev/null"), "the notice")
    assert notice.startswith("etcd is ready.") and "http://127.0.0.1:2379/ui" in notice
    assert checkout.do(notice.partition("Try:")[2]) == "OK\n"
    log = checkout.do("docker logs app-etcd0-1")
    assert "ETCD_DATA_DIR of compose/.env or the shell is ignored" in log and "variable ETCD_LOG_LEVL" in log and log.count("unrecognized") == 1
    assert log.startswith("{") and not checkout.do("docker logs app-etcd1-1").startswith("{")
    for port in (2379, 12379):
        curl = f"curl --silent --location --noproxy '*' http://127.0.0.1:{port}/"
        assert "<!doctype html>" in checkout.do(f"{curl} --header 'Accept: text/html'").lower()
        assert checkout.do(curl).startswith("404")


@pytest.mark.parametrize("way", [*WAYS, "sites"])
def test_up_waits_for_the_startup_check_with_every_file(checkout, way):
    found = services(checkout, f"docker compose -p etcd -f compose/{way}.yml")
    assert found["cluster-ready"]["depends_on"]["startup-check"]["condition"] == "service_healthy"
    assert all(found["startup-check"]["depends_on"][name]["restart"] for name in ("etcd0", "etcd1", "etcd2"))


@pytest.mark.parametrize("way", ["static", "discovery"])
def test_the_manuals_command_makes_a_file_that_a_swarm_accepts(checkout, way):
    command = re.search(r"```sh\n(.*?)```", section("docs/reference/compose-details.md", "Swarm"), re.S)[1]
    command = command.replace("static", way).replace("stack deploy --compose-file - etcd", "stack config --compose-file -")
    assert "name: etcd_etcd0" in checkout.do(command)
    assert "depends_on" in checkout.refused(command.replace(" -f compose/swarm.yml", ""))


@pytest.mark.parametrize("compose", ["docker compose", "ETCD_MEMBER_IMAGE=other docker compose -p etcd -f compose/tls.yml"])
def test_no_setting_for_all_members_splits_the_cluster_or_takes_the_log_out_of_its_volume(checkout, compose):
    checkout.set(ETCD_FORCE_NEW_CLUSTER="true", ETCD_WAL_DIR="/tmp/wal")
    variables = services(checkout, compose)["etcd1"]["environment"]
    assert variables["ETCD_FORCE_NEW_CLUSTER"] == variables["ETCD_WAL_DIR"] == ""
    assert variables["ETCDCOMPOSE_IGNORED"].split() == ["FORCE_NEW_CLUSTER", "WAL_DIR"]


def test_the_fourth_member_of_another_image_starts_only_when_asked_for(checkout):
    checkout.set(ETCD_MEMBER_IMAGE="other")
    assert "etcd3" not in services(checkout, "docker compose")
    variables = services(checkout, "docker compose --profile learner")["etcd3"]["environment"]
    # Upstream etcd rejects an empty variable alongside its flag. Docker removes a variable without a value.
    assert variables["ETCD_FORCE_NEW_CLUSTER"] is None and variables["ETCD_WAL_DIR"] is None


@pytest.mark.bounded(900)
def test_up_fails_if_no_member_can_start_with_a_file_that_is_given(checkout):
    checkout.set(ETCD_LOG_LEVEL="verbose")
    assert "startup-check" in checkout.refused("docker compose -p etcd -f compose/discovery.yml up --detach").splitlines()[-1]
    assert "ETCD_LOG_LEVEL" in checkout.do("docker logs etcd-startup-check-1")


@pytest.mark.bounded(900)
def test_up_fails_if_no_member_can_start_but_not_if_one_cannot(checkout):
    checkout.set(ETCD_QUOTA_BACKEND_BYTES="8GB")
    assert "startup-check" in checkout.refused("docker compose up --detach").splitlines()[-1]
    assert 'invalid value "8GB" for ETCD_QUOTA_BACKEND_BYTES' in checkout.do("docker compose logs startup-check")
    # A new cluster needs all its members.
    checkout.set(ETCD_QUOTA_BACKEND_BYTES="")
    checkout.do("docker compose up --detach --wait")
    checkout.set(ETCD1_QUOTA_BACKEND_BYTES="8GB")
    checkout.do("docker compose up --detach")
    until(lambda: checkout.do("etcdctl put hello world"), checkout.logs, pause=1)
    (checkout.folder / "compose.override.yaml").write_text("services: {etcd2: {environment: {ETCD_LOG_LEVEL: verbose}}}\n")
    checkout.refused("docker compose -f compose.yaml -f compose.override.yaml up --detach")


def project(checkout, compose):
    return json.loads(checkout.do(f"{compose} config --format json"))["name"]


def test_the_readmes_commands_address_the_project_of_the_clones_folder(checkout):
    commands = set(re.findall(r"(?m)^    (?:\$ )?(.*docker compose(?: -\S+ \S+)*) ", (paths.ROOT / "README.md").read_text()))
    assert len(commands) == 3
    assert {project(checkout, command) for command in [*commands, "cd compose && docker compose"]} == {"etcd-swift"}
    helpers = {name for command in commands for name in services(checkout, command) if name in ("discovery", "dns")}
    assert helpers == {"discovery", "dns"}


@pytest.mark.parametrize("way", [*WAYS, "sites"])
def test_a_file_that_is_given_needs_a_name_and_shares_nothing_with_other_projects(checkout, way):
    compose = f"docker compose -f compose/{way}.yml"
    assert "add ETCD_PROJECT=NAME to both .env and compose/.env" in checkout.refused(f"{compose} down --volumes")
    checkout.name_project("My.Shop")
    found = json.loads(checkout.do(f"{compose} --profile '*' config --format json"))
    name = "myshop" + {"tls": "-tls", "sites": "-sites"}.get(way.partition("-")[0], "")
    assert found["name"] == name and project(checkout, "docker compose") == "myshop"
    assert all(one["name"].startswith(f"{name}_") and not one.get("ipam") for one in [*found["volumes"].values(), *found["networks"].values()])
    assert not any("container_name" in service for service in found["services"].values())
    assert project(checkout, found["services"]["etcd0"]["environment"]["ETCDCOMPOSE_COMMAND"]) == name


def test_bootstrap_selects_no_file_that_has_a_project_of_its_own(checkout):
    for way in ("tls", "sites"):
        assert f"bootstrap/{way}.yml" in checkout.refused(f"BOOTSTRAP={way} docker compose config")


def test_a_name_that_only_some_commands_would_see_is_refused(checkout):
    checkout.set(ETCD_PROJECT="etcd")
    assert "Add the same line to .env" in checkout.refused("docker compose up --detach")
    assert "put the same line into .env" in checkout.refused("make up")
    checkout.do("echo ETCD_PROJECT=other > .env")
    assert "put the same line into .env" in checkout.refused("make up")
    assert checkout.do("docker volume ls --quiet") == ""


@pytest.mark.parametrize(("entered", "name"), [("_My Shop.v2", "myshopv2"), ("link", "link")])
def test_make_finds_the_cluster_that_compose_has_created_and_another_clone_does_not(engine, checkout, tmp_path, entered, name):
    first = Checkout(tmp_path / "_My Shop.v2", engine)
    (tmp_path / "link").symlink_to(first.folder)
    enter = f"cd '../{entered}' &&"
    first.do(f"{enter} BOOTSTRAP=discovery docker compose create")
    checkout.do("docker compose down --volumes && make down VOLUMES=1")
    assert checkout.do("docker volume ls --quiet").split() == [f"{name}_{one}" for one in ("discovery", "etcd0", "etcd1", "etcd2", "etcd3")]
    assert "-f compose/discovery.yml" in first.do(f"{enter} make down VOLUMES=1")
    assert checkout.do("docker volume ls --quiet; docker ps --all --quiet") == ""


def test_make_asks_for_a_name_if_the_folder_gives_none(engine, tmp_path):
    assert "add ETCD_PROJECT=NAME" in Checkout(tmp_path / "数据", engine).refused("make up")


@pytest.mark.parametrize("volume", ["etcd_etcd1", "etcd-tls_etcd0"])
def test_make_starts_no_empty_cluster_beside_the_volumes_of_the_project_etcd(checkout, volume):
    checkout.do(f"docker volume create {volume}")
    for verb in ("up", "up TLS=1", "down VOLUMES=1"):
        assert "add ETCD_PROJECT=etcd to both .env and compose/.env" in checkout.refused(f"make {verb}")
    checkout.name_project("etcd-swift")
    checkout.do("make down VOLUMES=1")
    assert checkout.do("docker volume ls --quiet") == f"{volume}\n"


def test_make_deletes_nothing_of_another_project_or_clone(engine, checkout, tmp_path):
    def other_project(service):
        (tmp_path / "other.yml").write_text(
            f"name: etcd-swift\nservices: {{{service}: {{image: etcd-swift, volumes: ['data:/etcd-data']}}}}\nvolumes: {{data: }}\n")
        checkout.do("docker compose -f ../other.yml create")

    other_project("store")
    checkout.do("docker compose create")
    assert f"was started from {checkout.folder}" in Checkout(tmp_path / "elsewhere/etcd-swift", engine).refused("make down VOLUMES=1")
    checkout.do("make down VOLUMES=1")
    assert checkout.do("docker volume ls --quiet; docker start $(docker ps --all --format '{{.Names}}')") == "etcd-swift_data\netcd-swift-store-1\n"
    other_project("etcd1")
    assert "ETCD_PROJECT=NAME" in checkout.refused("make down VOLUMES=1")


@only_long
@pytest.mark.bounded(1500)
def test_the_volumes_of_the_project_etcd_open_with_and_without_a_file(checkout, tmp_path):
    commit = releases.COMMITS["project-etcd"]
    subprocess.run(f"git -C {paths.ROOT} archive {commit} compose compose.yaml | tar -x -C {tmp_path}", shell=True, check=True)
    checkout.do("cd .. && export ETCD_PROJECT=etcd && docker compose up --detach --wait && etcdctl put a b && docker compose down")
    assert "ETCD_PROJECT=etcd" in checkout.refused("make up")
    checkout.name_project("etcd")
    for up in ("docker compose up --detach --wait", "docker compose -f compose/static.yml up --detach --wait", "make up"):
        checkout.do(up)
        assert checkout.do("etcdctl --command-timeout=30s get a 2>/dev/null") == "a\nb\n"
        checkout.do("docker compose down")


@only_long
@pytest.mark.bounded(1500)
@pytest.mark.parametrize("way", ["static", "tls-dns"])
@pytest.mark.parametrize("release", ["earlier-deployment", "project-etcd"])
def test_a_cluster_of_earlier_files_comes_up_whole(checkout, tmp_path, way, release):
    subprocess.run(f"git -C {paths.ROOT} archive {releases.COMMITS[release]} compose | tar -x -C {tmp_path}", shell=True, check=True)
    compose = f"docker compose -f compose/{way}.yml"
    for words in ("up -d --wait", "run --rm admin add-learner etcd3", "up -d etcd3", "run --rm admin promote etcd3", "exec etcd0 etcdctl put a b"):
        checkout.do(f"cd .. && ETCD_PROJECT=etcd {compose} {words}")
    checkout.name_project("etcd")
    checkout.do(f"{compose} up --detach --wait && {compose} stop etcd1")
    assert checkout.do(f"{compose} exec etcd3 etcdctl --command-timeout=30s get a 2>/dev/null") == "a\nb\n"


@only_long
@pytest.mark.bounded(1500)
@pytest.mark.parametrize("way", ["bare", "static", "tls"])
def test_the_services_sign_in_with_the_password_and_up_ends_a_long_outage(checkout, way):
    compose = "docker compose" if way == "bare" else f"docker compose -f compose/{way}.yml"
    checkout.name_project("etcd-swift")
    checkout.set(ETCD_ROOT_PASSWORD="pa$s word")
    checkout.do(f"{compose} --profile backup --profile confd --profile metad up --detach --wait")
    for key in ("/metad/zone", "/services/web/1"):
        checkout.do(f"{compose} exec etcd0 etcdctl put {key} value")
    until(lambda: checkout.run(f"{compose} exec backup etcd-backup fetch /tmp/backup.db").returncode == 0, checkout.logs, pause=1)
    until(lambda: "value" in checkout.run("curl --silent --noproxy '*' http://127.0.0.1:9611/v1/data").stdout, checkout.logs, pause=1)
    until(lambda: "value" in checkout.run(f"{compose} cp confd:/var/lib/confd/web.conf -").stdout, checkout.logs, pause=1)
    checkout.do(f"{compose} stop etcd0 etcd1")
    until(lambda: "the cluster has no leader" in checkout.do(f"{compose} logs etcd2"), checkout.logs, pause=2)
    throughout(60, lambda: "unhealthy" not in checkout.do("docker ps"), checkout.logs, pause=2)
    checkout.do(f"{compose} up --detach --wait && {compose} exec etcd0 etcdctl put a b")


@only_long
@pytest.mark.bounded(1500)
def test_make_up_starts_a_restored_member_that_docker_would_try_only_later(checkout):
    checkout.do("make up && docker compose rm --stop --force etcd1 && docker volume rm etcd-swift_etcd1 && docker compose up --detach etcd1")
    # The tenth pause is 51 seconds.
    until(lambda: int(checkout.do("docker inspect --format '{{.RestartCount}}' etcd-swift-etcd1-1")) >= 10, checkout.logs, deadline=400, pause=2)
    checkout.do("docker compose run --rm etcd-admin restore-member etcd1 && make up")
