"""The README's three stories with Docker Compose alone: its commands, one after the other, must print what it shows."""

import json
import os
import pathlib
import re
import shutil

import pytest

from etcdtest import paths
from etcdtest.topology import WAYS
from etcdtest.waiting import until

PROJECT = "myetcd2"
RESTORE_ALL = """
    $ docker compose run --rm etcd-admin restore backup.db
    Restored etcd0, etcd1, etcd2, etcd3 (as a learner) from backup.db
    The earlier data is kept as 2026-12-26T09-14-20Z: …
    $ docker compose exec etcd0 etcdctl get hello --print-value-only
    world
"""
START_AGAIN = """
    $ docker compose up --detach --wait
    $ docker compose exec etcd0 etcdctl get hello --print-value-only
    world
"""


@pytest.fixture
def clone(tmp_path):
    """A copy of the files that Compose reads, in a folder whose name Compose has to change to PROJECT."""
    folder = tmp_path / "My etcd.2"
    for name in ("compose", "Configs"):
        shutil.copytree(paths.ROOT / name, folder / name)
    shutil.copy(paths.ROOT / "compose.yaml", folder)
    return folder


@pytest.fixture
def shell(engine, clone):
    """Types a command in the clone. It has neither make nor a program of ours."""
    def typed(command, code=0):
        done = engine.run("sh", "-c", f'cd "$0" && {command}', clone, timeout=300)
        assert done.returncode == code, f"{command}\n{done.stdout}\n{done.stderr}\n{logs(engine)}"
        return done.stdout

    yield typed
    engine.empty()


def logs(engine):
    names = engine.docker("ps", "--all", "--format", "{{.Names}}").split()
    return "\n".join(f"{name}:\n{engine.run('docker', 'logs', '--tail=6', name).stderr}" for name in names)


def section(page, heading):
    """The text between a heading and the next one."""
    found = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", (paths.ROOT / page).read_text(), re.M | re.S)
    assert found, f"{page} has no heading {heading}"
    return found[1]


def commands_in(text):
    """The commands, each with a pattern of its output. Ids and times may be others, and an ellipsis stands for any text."""
    for command, shown in re.findall(r"^    \$ ((?:.*\\\n)*.+)\n((?:    [^$].*\n)*)", text, re.M):
        pattern = re.escape(re.sub(r"^    ", "", shown, flags=re.M)).replace("…", ".*")
        pattern = re.sub(r"\d{4}\\-\d\d\\-\d\dT\d\d\\-\d\d\\-\d\d", r"\\S+", re.sub(r"\b[0-9a-f]{16}\b", " *[0-9a-f]+", pattern))
        yield command, pattern


def stories():
    """The README's commands. The whole cluster is restored before it is stopped, and must have its data before the last command deletes it."""
    *examples, stop, delete = commands_in((paths.ROOT / "README.md").read_text())
    return [*examples, *commands_in(RESTORE_ALL), stop, *commands_in(START_AGAIN), delete]


def follow(shell, page, heading, changes=None):
    """A command in a container is repeated until the program there is ready for it.

    `changes` has replacements that adapt the commands and their output, as a reader with another Compose file would.
    """
    text = section(page, heading)
    for written, adapted in (changes or {}).items():
        assert written in text, f"{page} has no {written} under {heading}"
        text = text.replace(written, adapted)
    commands = list(commands_in(text))
    assert commands, f"{page} has no commands under {heading}"
    for command, pattern in commands:
        printed, = until(lambda command=command: [shell(command)], command, pause=0.5) if " exec " in command else [shell(command)]
        assert re.fullmatch(pattern, printed), f"{command}\n{printed}"


def test_the_manuals_single_containers(engine, shell):
    try:
        follow(shell, "docs/reference/images.md", "A single container")
        follow(shell, "docs/reference/images.md", "A root password")
    finally:
        engine.run("docker", "rm", "--force", "s1", "s2")
        engine.run("docker", "volume", "rm", "s1", "s2")


@pytest.mark.bounded(900)
@pytest.mark.parametrize("way", WAYS if os.environ.get("ALL_WAYS") else ["static"])
def test_the_readmes_stories(engine, shell, way):
    compose = "docker compose" if way == "static" else f"BOOTSTRAP={way} docker compose"
    if WAYS[way][1]:
        follow(shell, "docs/guide/compose.md", "The project's name")
        compose = f"docker compose -f compose/{way}.yml"
    commands = stories()
    for word in ("up", "add-learner", "promote", "save", "restore-member", "restore", "down"):
        assert any(word in command.split() for command, _ in commands), f"the README has no {word}"
    for command, pattern in commands:
        assert command.startswith("docker compose "), command
        if "--volumes" in command.split():
            until(lambda: all_four_agree(engine, shell, compose), "all four members agree", pause=1)
            if way == "static":
                follow(shell, "docs/reference/compose-details.md", "confd and metad")
                shell(f"docker compose rm --stop --force confd metad && docker volume rm {PROJECT}_confd")
        printed = shell(command.replace("docker compose", compose))
        assert re.fullmatch(pattern, printed), f"{command}\n{printed}"
    assert engine.docker("ps", "--all", "--quiet") == "" and engine.docker("volume", "ls", "--quiet") == ""


def all_four_agree(engine, shell, compose):
    """And port 2379 lists them."""
    scheme = "https" if "tls" in compose else "http"
    ctl = f"{compose} exec etcd0 etcdctl --endpoints {scheme}://proxy:2379"
    members = json.loads(shell(f"{ctl} member list -w json"))["members"]
    assert sorted(one["clientURLs"][0] for one in members) == [f"{scheme}://etcd{number}:2379" for number in range(4)]
    statuses = json.loads(shell(f"{ctl} endpoint status --cluster -w json"))
    assert len(statuses) == 4 and len({(one["Status"]["header"]["cluster_id"], one["Status"]["header"]["revision"]) for one in statuses}) == 1
    published = re.findall(r"(\S+)->2379", engine.docker("ps", "--format", "{{.Ports}}"))
    assert sorted(published) == [f"127.0.0.1:{port}" for port in (12379, 22379, 2379, 32379, 42379)]
    if scheme == "http":
        for port in (2379, 12379):
            for field, status in (("Origin: http://localhost:8000", "403"), ("Host: rebound.example", "421"), (f"Host: {PROJECT}-proxy-1", "200")):
                words = ["--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}", "--header", field]
                words += ["--user-agent", "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"] * (status == "421")
                assert engine.do("curl", *words, "--json", '{"key": "YQ=="}', f"http://127.0.0.1:{port}/v3/kv/range") == status
            assert "<!doctype html>" in engine.do("curl", "--silent", "--fail", "--noproxy", "*", f"http://127.0.0.1:{port}/ui/").lower()
    return True


@pytest.mark.bounded(900)
def test_a_site_is_lost_and_comes_back(engine, shell, clone):
    """The manual's commands. In between, east gets a write that west lacks, all containers are replaced twice, and a standby loses its volume."""
    compose = "docker compose -f compose/sites.yml"
    east, west = [f"etcd{number}" for number in range(3)], [f"etcd{number}" for number in range(3, 6)]

    def ctl(port, *arguments):
        return engine.run(paths.ETCDCTL, f"--endpoints=127.0.0.1:{port}", "--command-timeout=2s", *arguments)

    def serves(voters):
        """At the proxy's port, and at that of each voter."""
        until(lambda: ctl(2379, "put", "through", "the proxy").returncode == 0, lambda: logs(engine))
        for name in voters:
            until(lambda name=name: ctl(f"{int(name[-1]) + 1}2379", "get", "hello").stdout == "hello\nwest\n", lambda: logs(engine))
        members = json.loads(ctl(2379, "member", "list", "-w", "json").stdout)["members"]
        assert {one["name"]: not one.get("isLearner") for one in members} == {name: name in voters for name in east + west}

    def anew(lost_volume=""):
        shell(f"{compose} down --timeout=0")
        if lost_volume:
            engine.docker("volume", "rm", f"{PROJECT}-sites_{lost_volume}")
        shell(f"{compose} up --detach")

    follow(shell, "docs/guide/compose.md", "The project's name")
    commands = list(commands_in(section("docs/reference/sites.md", "Fail over and back")))
    for word in ("up", "status", "kill", "takeover", "start", "rejoin", "move"):
        assert any(word in command.split() for command, _ in commands), f"the manual has no {word}"
    for command, pattern in commands:
        words = command.split()
        if "status" in words:
            until(lambda command=command, pattern=pattern: re.fullmatch(pattern, shell(command), re.S), lambda: logs(engine))
            continue
        if "kill" in words:
            assert ctl(62379, "put", "hello", "east").stdout == "OK\n", "a standby serves"
            shell(f"{compose} kill {' '.join(west)}")
            until(lambda: ctl(12379, "put", "only", "east").returncode == 0, "a write without the standby")
        printed = shell(command)
        assert re.fullmatch(pattern, printed, re.S), f"{command}\n{printed}"
        if "kill" in words:
            shell(f"{compose} start {' '.join(west)}")
        elif "put" in words:
            serves(west)
        elif "start" in words:
            for replaced in (False, True):
                if replaced:
                    anew()
                until(lambda: "shut out" in ctl(12379, "get", "hello").stderr, lambda: logs(engine))
                serves(west)
        elif "rejoin" in words:
            assert (clone / "lost-writes.json").exists() and ctl(2379, "get", "only").stdout == ""
            shell(f"{compose} run --rm etcdctl import lost-writes.json")
    anew(lost_volume="etcd5")
    until(lambda: ctl(62379, "get", "only").stdout == "only\neast\n", lambda: logs(engine))
    serves(east)
    assert ctl(2379, "get", "only").stdout == "only\neast\n"
    shell(f"{compose} down --volumes --timeout=0")
    assert engine.docker("ps", "--all", "--quiet") == "" and engine.docker("volume", "ls", "--quiet") == ""


def test_with_two_sites_every_client_knows_all_members_and_the_variables_reach_them(shell):
    variables = "ETCD_PROJECT=etcd ETCD_LEARNER_SERVES_CLIENTS=false ETCD_QUOTA_BACKEND_BYTES=7 ETCD_BIND_ADDRESS=0.0.0.0"
    services = json.loads(shell(f"{variables} docker compose -f compose/sites.yml --profile '*' config --format json"))["services"]
    members = [f"etcd{number}" for number in range(6)]
    for name in ("proxy", "etcdctl", "etcd-admin", "backup", "confd", "metad"):
        assert ",".join(f"http://{member}:2379" for member in members) in json.dumps(services[name]), name
    for name in members:
        settings = services[name]["environment"]
        assert (settings["ETCD_LEARNER_SERVES_CLIENTS"], settings["ETCD_QUOTA_BACKEND_BYTES"]) == ("false", "7")
        assert name in settings["NO_PROXY"].split(",") and services[name]["ports"][0]["host_ip"] == "0.0.0.0"


@pytest.mark.parametrize("has_file", [True, False])
def test_a_bare_docker_compose_gives_the_services_the_variables_of_the_env_file(shell, clone, has_file):
    text = "".join(path.read_text() for path in (clone / "compose").glob("*.yml"))
    assert not re.findall(r"(?m)^ +(?:- [A-Z]\w*_\w+|[A-Z]\w*_\w+:)$", text), "Compose does not look up a bare name in compose/.env"
    given = {"ETCDCTL_USER": "root:a=b c", "AWS_REGION": "north", "CONFD_PREFIX": "/app", "ETCD_CORS": "http://a.test"} if has_file else {}
    (clone / "compose/.env").unlink()
    if has_file:
        (clone / "compose/.env").write_text("".join(f"{name}={value}\n" for name, value in given.items()))
    files = ("", f"-p {PROJECT} -f compose/static.yml")
    bare, named = (json.loads(shell(f"docker compose {file} --profile '*' config --format json"))["services"] for file in files)
    assert {name: service["environment"] for name, service in bare.items() if "environment" in service} == {
        name: service["environment"] for name, service in named.items() if "environment" in service}
    for service, name in (("etcd-admin", "ETCDCTL_USER"), ("backup", "AWS_REGION"), ("confd", "CONFD_PREFIX")):
        assert bare[service]["environment"][name] == given.get(name, "")


@pytest.mark.bounded(900)
def test_a_snapshot_is_restored_where_all_volumes_are_lost(engine, shell):
    def compose(arguments, code=0):
        return shell(f"cd compose && ETCD_BIND_ADDRESS=127.0.0.2 ETCD1_PORT=4001 docker compose {arguments}", code)

    compose("up --detach --wait")
    assert engine.do(paths.ETCDCTL, "--endpoints=127.0.0.2:4001", "put", "key", "saved") == "OK\n"
    compose("exec etcd1 etcdctl snapshot save /tmp/backup.db")
    compose("cp etcd1:/tmp/backup.db 'my backup.db'")
    shell("chown 1234 'compose/my backup.db' && chmod 600 'compose/my backup.db'")
    compose("--profile backup up --detach backup")
    compose('--profile "*" down --volumes')
    assert engine.docker("ps", "--all", "--quiet") == ""
    compose("run --rm etcd-admin restore nosuch.db", code=1)
    assert "No member had data here" in compose("run --rm etcd-admin restore 'my backup.db'")
    compose("up --detach --wait")
    assert engine.do(paths.ETCDCTL, "--endpoints=127.0.0.2:2379", "get", "key") == "key\nsaved\n"
    # A member that is started on an empty volume is refused by the others, again and again, until it is restored.
    compose("rm --stop --force etcd2")
    engine.docker("volume", "rm", f"{PROJECT}_etcd2")
    compose("up --detach")
    compose("run --rm etcd-admin restore-member etcd2")
    compose("up --detach --wait --force-recreate etcd2")
    assert compose("exec etcd2 etcdctl get key") == "key\nsaved\n"


def test_the_cluster_works_where_docker_passes_a_proxy_into_containers(engine, shell, tmp_path):
    settings = json.loads(pathlib.Path(engine.environment["DOCKER_CONFIG"], "config.json").read_text())
    # Nothing listens there.
    settings["proxies"] = {"default": {"httpProxy": "http://127.0.0.1:9", "httpsProxy": "http://127.0.0.1:9"}}
    (tmp_path / "config.json").write_text(json.dumps(settings))
    compose = f"DOCKER_CONFIG={tmp_path} BOOTSTRAP=discovery docker compose"
    shell(f"{compose} up --detach --wait")
    assert "HTTP_PROXY=http://127.0.0.1:9" in engine.docker("inspect", f"{PROJECT}-etcd0-1")
    assert shell(f"{compose} exec etcd0 etcdctl --endpoints proxy:2379 put key value") == "OK\n"
    assert "added to cluster" in shell(f"{compose} run --rm etcd-admin add-learner etcd3")
