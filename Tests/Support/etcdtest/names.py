"""The names on which users' programs depend, as the programs under test show them: commands, flags, routes, metrics and compose variables.

Run as a program, it adds the new ones to Tests/Contract/promised-names.tsv. It never removes one.
"""

import contextlib
import http.client
import os
import pathlib
import re
import subprocess
import tempfile
from typing import NamedTuple

from . import paths
from .backup import Backup
from .certificates import Authority, Security
from .cluster import Cluster, Watching
from .contract import table
from .metad import Metad
from .metrics import exposed, scrape
from .pair import answer
from .pair import http as ask
from .proxy import Proxy
from .rpc import Client
from .server import Server, free_port
from .sites import Sites
from .waiting import PATIENCE, until

TABLE = "promised-names.tsv"
RECORD = "PYTHONPATH=Tests/Support .build/venv/bin/python -m etcdtest.names"


class Name(NamedTuple):
    kind: str
    owner: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name} of {self.owner}"


def recorded(*kinds: str) -> set[Name]:
    return {Name(**row) for row in table(TABLE) if not kinds or row["kind"] in kinds}


# Commands and flags

PROGRAMS = {
    "etcd": paths.OURS, "etcdctl": paths.ETCDCTL, "etcdutl": paths.OUR_UTL, "etcd-admin": paths.OUR_UTL.with_name("etcd-admin"),
    "etcd-proxy": paths.PROXY, "etcd-backup": paths.BACKUP, "etcd-discovery": paths.DISCOVERY, "etcd-confd": paths.CONFD,
    "etcd-metad": paths.METAD, "ETCDCTL_API=2 etcdctl": paths.ETCDCTL,
}
# The help of etcd has no list of commands.
COMMANDS_OF_ETCD = ["healthcheck", "gateway", "grpc-proxy"]


def output(program: str, *words: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("ETCD", "DISCOVERY", "CONFD"))}
    environment |= dict(setting.split("=") for setting in program.split()[:-1])
    done = subprocess.run([PROGRAMS[program], *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, env=environment, timeout=PATIENCE)
    return done.stdout + done.stderr


def _flags(text: str) -> set[str]:
    """Those of a list of flags, and those of a line that shows how the program is called."""
    text = re.sub(r"(?ims)^examples:\n.*?\n\n", "", text)
    listed = re.findall(r"^(?:  (-\w), | {2}| {6})(--\w[\w.-]*)(?=[ =[\n])", text, re.M)
    called = re.findall(r"^  etcd (?:\w+ \[)?(--[\w-]+)", text, re.M)
    return {flag for pair in listed for flag in pair if flag} | set(called)


def _subcommands(text: str) -> set[str]:
    listing = re.search(r"^(?:COMMANDS|Available Commands):\n((?:.+\n)+)", text, re.M)
    return {line.split()[0] for line in listing[1].splitlines()} if listing else set()


def help_texts() -> dict[tuple[str, ...], str]:
    """The help of every program and command, by the program and the command's words. The command `help` has an empty one."""
    texts = {}

    def visit(program: str, *words: str) -> None:
        text = texts[program, *words] = output(program, *words, "--help") if program == "etcd" else output(program, "help", *words)
        if words:
            usage = " ".join([program.split()[-1], *words])
            assert re.search(rf"^\s+{re.escape(usage)}\b", text, re.M), f"there is no help for the command {program} {words}:\n{text}"
        for word in COMMANDS_OF_ETCD if (program, words) == ("etcd", ()) else _subcommands(text):
            if word == "help":
                texts[program, word] = ""
            else:
                visit(program, *words, word)

    for program in PROGRAMS:
        visit(program)
    return texts


def commands() -> tuple[set[Name], set[Name]]:
    """All commands with their own flags, and the flags that commands have from those above them."""
    own, inherited = set(), set()
    for (program, *words), text in help_texts().items():
        owner = " ".join([program, *words])
        if words:
            own.add(Name("command", program, " ".join(words)))
        first, *others = re.split(r"GLOBAL OPTIONS:|Global Flags:", text)
        own.update(Name("flag", owner, flag) for flag in _flags(first))
        inherited.update(Name("flag", owner, flag) for flag in _flags("".join(others)))
    # This list also has the flags that the help leaves out.
    own.update(Name("flag", "etcdctl", flag) for flag in _flags(output("etcdctl", "options")))
    return own, inherited


def compose_variables() -> set[Name]:
    text = "".join(path.read_text() for path in [paths.ROOT / "compose.yaml", *(paths.ROOT / "compose").rglob("*.y*ml")])
    text = re.sub(r"(?m)^\s*#.*", "", text)
    replaced = re.findall(r"(?<!\$)\$\{?([A-Z]\w*)", text)
    # A variable without a value is passed on to the container.
    passed_on = re.findall(r"^\s+(?:- ([A-Z]\w*_\w+)|([A-Z]\w*_\w+):)$", text, re.M)
    return {Name("variable", "compose", name) for name in [*replaced, *map("".join, passed_on)] if name != "PWD"}


# Routes and metrics

class Discovery(Server):
    ready_text = ""

    def arguments(self) -> list[str]:
        return [str(self.binary), "--listen-urls", self.endpoint, "--data-dir", str(self.data), "--tokens", "token=3"]


class ConfdWithPages(Server):
    """An etcd-confd with one resource, whose command gives it the metrics of commands too."""

    ready_text = ""

    def __init__(self, node: str):
        super().__init__(paths.CONFD, label="confd", flags=["--backend", "etcdv3", "--node", node, "--watch"], security=False)
        resource = f'[template]\nsrc = "a.tmpl"\ndest = "{self.directory}/a"\nkeys = ["/confd"]\ncheck_cmd = "true"\n'
        for name, text in {"conf.d/a.toml": resource, "templates/a.tmpl": "a\n", "confd.toml": ""}.items():
            (self.directory / name).parent.mkdir(exist_ok=True)
            (self.directory / name).write_text(text)

    def arguments(self) -> list[str]:
        files = ["--confdir", str(self.directory), "--config-file", str(self.directory / "confd.toml")]
        return [str(self.binary), *files, "--metrics-addr", self.address, *self.flags]

    def rendered(self) -> "ConfdWithPages":
        """Starts it, and waits until its file is written."""
        self.start()
        until(lambda: ask(self.endpoint + "/ready")[0] == 200, self.log_tail)
        return self


class Services(contextlib.ExitStack):
    """Every program that serves, with the settings that give it all its routes and metrics."""

    def __enter__(self) -> "Services":
        with contextlib.ExitStack() as stack:
            folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            self.scrapers = {name: f"127.0.0.1:{free_port()}" for name in ("etcd", "etcd-proxy")}
            self.member = stack.enter_context(Server(paths.OURS, flags=["--listen-metrics-urls", f"http://{self.scrapers['etcd']}"]))
            self.discovery = stack.enter_context(Discovery(paths.DISCOVERY))
            authority = Authority(folder)
            tracing = ["--enable-distributed-tracing", "--distributed-tracing-address", f"127.0.0.1:{free_port()}"]
            self.secure = stack.enter_context(Server(paths.OURS, flags=tracing, security=Security(authority, authority.issue("member"))))
            self.grpc_proxy = stack.enter_context(Proxy("grpc", [self.member.address], "--metrics-addr", f"http://{self.scrapers['etcd-proxy']}"))
            self.http_proxy = stack.enter_context(Proxy("http", [self.member.address]))
            self.lost_proxy = stack.enter_context(Proxy("http", [f"127.0.0.1:{free_port()}"]))
            self.backup = stack.enter_context(Backup(self.member.address, folder / "backups", "--continuous"))
            for server in (self.member, self.discovery, self.secure, self.grpc_proxy, self.http_proxy, self.lost_proxy, self.backup):
                server.start()
            for url in (self.discovery.endpoint + "/health", self.grpc_proxy.endpoint + "/version", self.http_proxy.endpoint + "/version"):
                until(lambda url=url: ask(url)[0] == 200, url)
            self.confd = stack.enter_context(ConfdWithPages(self.member.address)).rendered()
            self.metad = stack.enter_context(Metad(self.member.address, flags=["--prefix", "/metad"])).loaded()
            self.cluster = stack.enter_context(Cluster(["ours", "ours"], flags=["--metrics", "extensive"])).start()
            self.sites = Sites(stack.enter_context(Cluster(["ours"])), standbys=1).start()
            self.push(stack.pop_all())
        return self


def _literals(pattern: str) -> set[str]:
    """No program lists its routes. So it is asked for every string of the sources that could be one."""
    text = "".join(path.read_text() for path in (paths.ROOT / "Sources").rglob("*.swift") if "Generated" not in path.parts)
    return set(re.findall(f'"({pattern})"', text))


# Values for the placeholders in paths.
PLACES = {"{key}": "a", "{user}": "a", "{role}": "a", "{token}": "token"}


def _has_path(address: str, path: str) -> bool:
    """A route that wants another method refuses a GET, but not with 404. A proxy that finds its member too slow tells nothing about the route."""
    def status() -> int | None:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE)) as connection:
            connection.request("GET", re.sub(r"{\w+}", lambda place: PLACES[place[0]], path))
            found = connection.getresponse().status
            return None if found in (502, 503, 504) else found
    return until(status, f"an answer for {path} at {address}") != 404


def _has_method(client: Client, path: str) -> bool:
    """The request is no valid message, so that no method does anything."""
    def code() -> str | None:
        call = client.channel.unary_stream(path)(b"\xff", timeout=PATIENCE)
        found = answer(lambda: next(call, None)).code
        call.cancel()
        return None if found in ("UNAVAILABLE", "DEADLINE_EXCEEDED") else found
    return until(code, f"an answer for {path}") != "UNIMPLEMENTED"


def _possible_paths() -> set[str]:
    found = {one.name for one in recorded("path")} | _literals(r"(?:/[a-z][\w-]*)+") | {"/", "/{token}"}
    # etcd-metad compares these name by name.
    found |= {"/self", "/v1/data", "/v1/mapping", "/v1/rule"}
    for row in table("http.tsv"):
        if re.fullmatch(r"(/(\w+|{key}|{user}|{role}))+", row["path"]):
            found.add(row["path"])
    found |= {row["path"].replace("/v3/", prefix) for row in table("gateway.tsv") for prefix in ("/v3/", "/v3beta/")}
    found |= {f"{prefix}usage/{call}" for call in ("children", "search", "top") for prefix in ("/v3/", "/v3beta/")}
    checks = ("data_corruption", "serializable_read", "linearizable_read", "non_learner")
    return found | {f"/{page}/{check}" for page in ("livez", "readyz") for check in checks}


def routes(services: Services) -> set[Name]:
    member = services.member
    for path, body in (("keys/a", b"value=1"), ("auth/roles/a", b'{"role":"a"}'), ("auth/users/a", b'{"user":"a","password":"a"}')):
        kind = "x-www-form-urlencoded" if path == "keys/a" else "json"
        assert ask(f"{member.endpoint}/v2/{path}", "PUT", body, {"Content-Type": f"application/{kind}"})[0] == 201
    # Without them, etcd-metad answers 404.
    services.metad.write("PUT", "/v1/data/node/name", "a")
    services.metad.write("PUT", "/v1/mapping/127.0.0.1/node", "/node")
    with_grpc = {"etcd": member.address, "etcd-proxy grpc": services.grpc_proxy.address, "etcd-discovery": services.discovery.address}
    listeners = with_grpc | {
        "etcd --listen-peer-urls": f"{member.host}:{member.peer_port}", "etcd --listen-metrics-urls": services.scrapers["etcd"],
        "etcd-proxy grpc --metrics-addr": services.scrapers["etcd-proxy"], "etcd-proxy http": services.http_proxy.address,
        "etcd-backup": services.backup.address, "etcd-confd --metrics-addr": services.confd.address,
        "etcd-metad": services.metad.address, "etcd-metad --listen_manage": f"127.0.0.1:{services.metad.peer_port}",
    }
    found, possible = set(), _possible_paths()
    for owner, address in listeners.items():
        assert not _has_path(address, "/no/such/path"), owner
        found |= {Name("path", owner, path) for path in possible if _has_path(address, path)}
    methods = {one.name for one in recorded("method")} | {row["full_path"] for row in table("rpc.tsv") if row["full_path"].startswith("/")}
    methods |= {"/" + name.lstrip("/") for name in _literals(r"/?(?:\w+\.)+[A-Z]\w+/[A-Z]\w+")}
    for owner, address in with_grpc.items():
        with contextlib.closing(Client(address)) as client:
            assert not _has_method(client, "/etcdserverpb.KV/NoSuchMethod"), owner
            found |= {Name("method", owner, method) for method in methods if _has_method(client, method)}
    return found


def _metric_names(pages: dict[str, str]) -> set[Name]:
    return {Name("metric", owner, name) for owner, text in pages.items() for name in exposed(text)}


def metrics(services: Services) -> set[Name]:
    return _metric_names(metric_pages(services))


def metric_pages(services: Services) -> dict[str, str]:
    """What each program shows at /metrics.

    Some metrics appear only with what they count, and a moment later. All of these are caused here, so that none appears by chance."""
    leader = services.cluster.leader()
    for path in ("/readyz", "/v2/keys/", "/v2/keys/none"):
        ask(leader.endpoint + path)
    leader.put(b"a")
    leader.get(b"a")
    leader.put(b"__etcd/quota/limited/", b'{"keys":1,"bytes":1}')
    leader.answer("MemberPromote", ID=leader.id)
    leader.call("Alarm", action="ACTIVATE", alarm="NOSPACE", memberID=leader.id)
    ask(services.lost_proxy.endpoint + "/version")
    proxies = (services.grpc_proxy, services.http_proxy, services.lost_proxy)
    promised = recorded("metric")

    def shown() -> dict[str, str]:
        return {
            "etcd": scrape(leader) + scrape(services.secure) + scrape(services.sites.east[0]),
            "etcd-proxy": "".join(proxy.get("/proxy/metrics")[2] for proxy in proxies),
            "etcd-discovery": scrape(services.discovery), "etcd-backup": scrape(services.backup), "etcd-confd": scrape(services.confd),
            "etcd-metad": services.metad.manage("GET", "/metrics").body.decode(),
        }

    with contextlib.closing(Watching(leader)), contextlib.closing(Watching(services.grpc_proxy)):
        until(lambda: leader.metric("etcd_swift_client_watches"), "the watch among the metrics")
        until(lambda: leader.metric("etcd_swift_prefix_quota_limit_keys"), "the quota among the metrics")
        until(lambda: services.sites.east[0].metric("etcd_swift_standby_connected"), "the standby among the metrics")
        # The caller reports those that stay away.
        with contextlib.suppress(AssertionError):
            until(lambda: promised <= _metric_names(shown()), "all recorded metrics", pause=0.2)
        return shown()


def record() -> None:
    with Services() as services:
        found = commands()[0] | compose_variables() | routes(services) | metrics(services)
    before = recorded()
    rows = [Name._fields, *sorted(before | found)]
    (paths.ROOT / "Tests/Contract" / TABLE).write_text("".join("\t".join(row) + "\n" for row in rows))
    for name in sorted(found - before):
        print(f"added: {name}")


if __name__ == "__main__":
    record()
