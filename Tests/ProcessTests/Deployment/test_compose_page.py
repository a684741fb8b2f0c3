"""The manual's commands for the repository's Compose cluster. The test causes each failure before it follows the recovery."""

import contextlib
import re

import pytest

from etcdtest.waiting import until
from test_docker_stories import follow
from user_checkout import Checkout

COMPOSE, BACKUPS, RESTORE, RECOVERY = (f"docs/guide/{name}.md" for name in ("compose", "backups", "restore", "recovery"))


class Reader:
    def __init__(self, checkout):
        self.checkout = checkout

    def standard_output(self, command):
        return self.checkout.do(f"{{ {command}\n}} 2> errors.txt || {{ cat errors.txt; false; }}")

    def follow(self, page, *headings, changes=None):
        for heading in headings:
            follow(self.standard_output, page, heading, changes)

    def etcdctl(self, words, service="etcd0"):
        return until(lambda: [self.standard_output(f"docker compose exec {service} etcdctl {words}")], self.checkout.logs, pause=0.5)[0]

    def await_health(self, service, wanted):
        command = f"docker inspect --format '{{{{.State.Health.Status}}}}' clone-{service}-1"
        until(lambda: self.checkout.do(command).strip() == wanted, self.checkout.logs, pause=1)

    def lose_volume(self, service):
        self.checkout.do(f"docker compose rm --stop --force {service} && docker volume rm clone_{service}")


@pytest.fixture
def reader(engine, tmp_path):
    with contextlib.closing(Checkout(tmp_path / "clone", engine)) as checkout:
        checkout.set(ETCD_BCRYPT_COST=4)
        checkout.environment |= {"ETCDCTL_COMMAND_TIMEOUT": "60s", "ETCDCTL_DIAL_TIMEOUT": "60s"}
        yield Reader(checkout)


@pytest.mark.bounded(1200)
def test_the_common_tasks_and_a_lost_password(reader):
    reader.follow(COMPOSE, "Start and stop", "Get etcdctl on the host")
    reader.checkout.do("docker compose --profile backup up --detach --wait backup")
    reader.follow(COMPOSE, "Set a password")
    reader.await_health("backup", "unhealthy")
    reader.follow(COMPOSE, "Log in from an application")
    reader.follow(BACKUPS, "Save a snapshot with Compose", "Schedule backups with Compose on one machine")
    reader.follow(RESTORE, "Restore with Compose on one machine")
    reader.follow(COMPOSE, "The fourth member")
    assert reader.etcdctl("member list").count("started") == 3
    reader.etcdctl("user passwd root --interactive=false <<< forgotten")
    reader.follow("docs/reference/compose-details.md", "The password is lost")
    assert reader.etcdctl("get hello") == "hello\nworld\n"
    # Without a quorum no login works, so doctor knows the members only by their IDs.
    reader.checkout.do("docker compose stop etcd1 etcd2")
    report = reader.checkout.refused("docker compose exec etcd0 etcdctl doctor --observe 1s")
    commands = re.findall(r"(?m)^ +(docker compose .*)", report)
    assert commands == ["docker compose -p clone start", "docker compose -p clone exec etcd0 etcdctl cluster status"], report
    reader.checkout.do(commands[0])
    assert reader.etcdctl("get hello") == "hello\nworld\n"


@pytest.mark.bounded(1200)
def test_a_full_quota_a_lost_volume_and_a_lost_majority(reader):
    checkout = reader.checkout
    checkout.set(ETCD_QUOTA_BACKEND_BYTES=1_000_000)
    checkout.do("docker compose up --detach --wait")
    until(lambda: "space exceeded" in checkout.run("printf %400000s | etcdctl put large").stdout, checkout.logs)
    checkout.do("docker compose up --detach --force-recreate --no-deps proxy cluster-ready")
    assert "cluster-ready" in checkout.refused("docker compose up --detach --wait").splitlines()[-1]
    notice = until(lambda: checkout.do("docker logs clone-proxy-1 2>/dev/null"), checkout.logs)
    assert "NOSPACE" in notice and "is ready" not in notice
    report = checkout.refused(notice.partition("the fix:")[2].strip() + " --observe 1s")
    first_command = next(line for line in report.splitlines() if line.strip().startswith("docker compose"))
    checkout.do(f"{first_command} && etcdutl snapshot status before-compaction.db")
    checkout.do(next(line for line in report.splitlines() if "etcdctl defrag" in line))
    reader.follow(RECOVERY, "Raise the quota with Compose")

    reader.lose_volume("etcd1")
    checkout.do("docker compose up --detach")
    advice = "docker compose -p clone run --rm etcd-admin restore-member etcd1"
    until(lambda: advice in checkout.do("docker compose logs etcd1"), checkout.logs, pause=1)
    reader.follow(RECOVERY, "Replace a member with Compose on one machine")
    assert reader.etcdctl("get hello", "etcd1") == "hello\nworld\n"

    reader.etcdctl("put last write")
    reader.lose_volume("etcd1")
    reader.lose_volume("etcd2")
    reader.follow(RECOVERY, "Rebuild with Compose on one machine")
    assert reader.etcdctl("get last", "etcd2") == "last\nwrite\n"


@pytest.mark.bounded(1200)
def test_the_data_moves_to_a_cluster_with_tls_that_an_application_reaches(reader):
    reader.follow(COMPOSE, "Start and stop", "Get etcdctl on the host")
    try:
        reader.follow(COMPOSE, "The project's name", "Move your data to a cluster with TLS", "Connect an application with TLS")
    finally:
        reader.checkout.run("docker compose -f compose/tls.yml down --volumes")
