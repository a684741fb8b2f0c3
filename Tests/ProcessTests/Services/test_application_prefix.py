"""Programs that take a prefix work for a user who has only the prefix that `etcd-admin add-application` grants."""

import itertools

import pytest

from etcdtest.confd import LISTING, Confd
from etcdtest.machines import Machine, Machines
from etcdtest.metad import Metad
from etcdtest.waiting import until

_numbers = itertools.count()


class Application:
    """Its prefix is `root` with a slash. The key `root` and a neighbour's key exist too."""

    def __init__(self, machine: Machine):
        self.machine, self.name = machine, f"app{next(_numbers)}"
        self.root, self.endpoint = f"/{self.name}", f"https://{machine.address}:2379"
        machine.admin("add-application", self.name, f"{self.root}/")
        self.authority, self.password = (machine.folder / self.name / file for file in ("ca.pem", "password"))
        for key, value in {"": "own", "/port": "8080", "-other/secret": "hidden"}.items():
            self.put(key, value)

    def put(self, key: str, value: str) -> None:
        self.machine.ctl("put", self.root + key, value)

    def grant(self, key: str, *flags: str) -> None:
        self.machine.ctl("role", "grant-permission", self.name, "read", self.root + key, *flags)

    def revoke(self, key: str, *flags: str) -> None:
        self.machine.ctl("role", "revoke-permission", self.name, self.root + key, *flags)

    def ctl(self, *words, **options):
        login = f"{self.name}:{self.password.read_text().strip()}"
        return self.machine.run("etcdctl", f"--endpoints={self.endpoint}", f"--cacert={self.authority}", f"--user={login}", *words, **options)


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    with Machines(tmp_path_factory.mktemp("machines")) as site:
        yield site.found(1)[0]


@pytest.fixture
def app(machine):
    return Application(machine)


@pytest.fixture
def confd(app, tmp_path):
    login = ["--client-ca-keys", app.authority, "--username", app.name, "--password-file", app.password]
    with Confd(tmp_path, "--node", app.endpoint, *login) as made:
        yield made


@pytest.mark.parametrize("backend", ["etcdv3", "etcd"])
@pytest.mark.parametrize("slash", ["", "/"])
def test_confd_reads_the_prefix_and_says_what_it_cannot_read(app, confd, backend, slash):
    file = confd.resource("app", keys=[app.root + slash])
    assert "may read only the keys below this key" in confd.once("--backend", backend)
    assert file.read_text() == f"{app.root}/port=8080\n"
    assert "permission denied" in app.ctl("get", f"{app.root}-other/secret", code=1).stderr


@pytest.mark.parametrize("slash", ["", "/"])
@pytest.mark.parametrize("is_global", [False, True], ids=["keys", "prefix"])
def test_confd_watches_the_prefix(app, confd, slash, is_global):
    file = confd.resource("app", keys=["/" if is_global else app.root + slash])
    confd.start("--watch", *(["--prefix", app.root + slash] if is_global else []))
    key = "/port" if is_global else f"{app.root}/port"
    confd.wait_text(file, f"{key}=8080\n")
    app.put("/port", "9090")
    confd.wait_text(file, f"{key}=9090\n")
    assert "permission denied" not in confd.log() and confd.log().count("may read only") == 1


@pytest.mark.parametrize("call", ['getv "KEY"', 'getv "KEY" "default"', 'exists "KEY"', 'get "KEY"', 'getvs "KEY"'])
def test_confd_does_not_take_an_unreadable_key_for_a_missing_one(app, confd, call):
    file = confd.resource("app", "{{" + call.replace("KEY", app.root) + "}}", keys=[app.root])
    assert "permission denied: the user may read only the keys below" in confd.once(status=1)
    assert not file.exists()


@pytest.mark.parametrize("denied", ["{root}-other", "/"])
def test_confd_writes_nothing_if_one_entry_is_denied(app, confd, denied):
    file = confd.resource("app", keys=[app.root, denied.format(root=app.root)])
    assert "permission denied" in confd.once(status=1)
    assert not file.exists()


def test_confd_writes_nothing_if_only_a_part_of_the_prefix_is_permitted(app, confd):
    app.revoke("/", "--prefix")
    for key in ("", "/port"):
        app.grant(key)
    file = confd.resource("app", keys=[app.root])
    assert "permission denied" in confd.once(status=1)
    assert not file.exists()


@pytest.mark.parametrize("flags", [[], ["--prefix"]], ids=["key", "everything"])
def test_confd_reads_and_watches_the_key_itself_if_it_may(app, confd, flags):
    app.grant("", *flags)
    file = confd.resource("app", keys=[app.root + "/"])
    confd.start("--watch")
    confd.wait_text(file, f"{app.root}=own\n{app.root}/port=8080\n")
    app.put("", "changed")
    confd.wait_text(file, f"{app.root}=changed\n{app.root}/port=8080\n")
    app.put("/port", "9090")
    confd.wait_text(file, f"{app.root}=changed\n{app.root}/port=9090\n")
    assert "may read only" not in confd.log()


def test_confd_follows_changes_of_its_permissions(app, confd):
    file = confd.resource("app", LISTING, keys=[app.root])
    confd.start("--watch")
    confd.wait_text(file, f"{app.root}/port=8080\n")
    app.grant("", "--prefix")
    app.put("/port", "1")
    confd.wait_text(file, f"{app.root}=own\n{app.root}/port=1\n")
    app.put("", "changed")
    confd.wait_text(file, f"{app.root}=changed\n{app.root}/port=1\n")
    app.revoke("", "--prefix")
    for port in ("2", "3"):
        app.put("/port", port)
        confd.wait_text(file, f"{app.root}/port={port}\n")


@pytest.mark.parametrize("slash", ["", "/"])
def test_metad_needs_only_its_prefix_and_that_of_its_rules(app, slash):
    app.machine.admin("add-application", app.name, "/_metad/")
    login = ["--client_ca_keys", str(app.authority), "--basic_auth", "--username", app.name, "--password", app.password.read_text().strip()]
    with Metad(flags=["--backend", "etcdv3", "--nodes", app.endpoint, "--prefix", app.root + slash, *login]).start() as metad:
        until(lambda: metad.manage("GET", "/v1/data").value == {"port": "8080"}, metad.log_tail)
        assert metad.manage("POST", "/v1/data", {"host": "db"}).status == 200
        assert metad.manage("GET", "/v1/data").value == {"host": "db"}
        assert metad.manage("DELETE", "/v1/data").status == 200
    assert app.machine.value(app.root) == "own"
