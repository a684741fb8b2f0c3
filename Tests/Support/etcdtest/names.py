"""The commands, flags and metrics that the programs under test show, from which references.py writes the manual's pages."""

import contextlib
import os
import pathlib
import re
import subprocess
import tempfile

from . import paths
from .backup import Backup
from .certificates import Authority, Security
from .cluster import Cluster, Watching
from .machines import Machines
from .metad import Metad
from .metrics import exposed, scrape
from .pair import http as ask
from .proxy import Proxy
from .server import Server, free_port
from .sites import Sites
from .waiting import PATIENCE, until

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


def flags() -> set[str]:
    """Of all programs and commands. The manual describes the subcommands of etcd in words, so theirs are left out."""
    texts = [text for (program, *words), text in help_texts().items() if program != "etcd" or not words]
    # `options` also lists the flags that the help leaves out.
    return {flag for text in [*texts, output("etcdctl", "options")] for flag in _flags(text)}


# Metrics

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
    """Every program that serves, with the settings that give it all its metrics."""

    def __enter__(self) -> "Services":
        with contextlib.ExitStack() as stack:
            folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            self.member = stack.enter_context(Server(paths.OURS))
            self.discovery = stack.enter_context(Discovery(paths.DISCOVERY))
            authority = Authority(folder)
            tracing = ["--enable-distributed-tracing", "--distributed-tracing-address", f"127.0.0.1:{free_port()}"]
            self.secure = stack.enter_context(Server(paths.OURS, flags=tracing, security=Security(authority, authority.issue("member"))))
            self.grpc_proxy = stack.enter_context(Proxy("grpc", [self.member.address]))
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
            self.waiting = stack.enter_context(Server(paths.OURS, security=False))
            self.waiting.founding_flags = lambda: ["--initial-cluster", f"default={self.waiting.peer_url},other=http://127.0.0.1:{free_port()}"]
            self.waiting.spawn()
            until(lambda: ask(self.waiting.endpoint + "/livez")[0] == 200, self.waiting.log_tail)
            site = stack.enter_context(Machines(folder))
            [founder], self.learner = site.found(1, "--insecure"), site.machine(2)
            self.learner.join(founder.invite(self.learner))
            self.learner.start().await_line("a third member has to catch up first")
            self.learner.admin("move", f"m1={site.network}.11")
            self.push(stack.pop_all())
        return self


def metric_pages(services: Services, awaited: dict[str, set[str]]) -> dict[str, str]:
    """What each program shows at /metrics.

    Some metrics appear only with what they count, and a moment later. All of these are caused here, so that none appears by chance.
    `awaited` has the names that each program is expected to show."""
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

    def shown() -> dict[str, str]:
        return {
            "etcd": "".join(map(scrape, (services.waiting, leader, services.secure, services.sites.east[0])))
            + ask(f"http://{services.learner.address}:2379/metrics")[2],
            "etcd-proxy": "".join(proxy.get("/proxy/metrics")[2] for proxy in proxies),
            "etcd-discovery": scrape(services.discovery), "etcd-backup": scrape(services.backup), "etcd-confd": scrape(services.confd),
            "etcd-metad": services.metad.manage("GET", "/metrics").body.decode(),
        }

    with contextlib.closing(Watching(leader)), contextlib.closing(Watching(services.grpc_proxy)):
        until(lambda: leader.metric("etcd_swift_client_watches"), "the watch among the metrics")
        until(lambda: leader.metric("etcd_swift_prefix_quota_limit_keys"), "the quota among the metrics")
        until(lambda: services.sites.east[0].metric("etcd_swift_standby_connected"), "the standby among the metrics")
        # A metric that was removed stays away, and the page then changes.
        with contextlib.suppress(AssertionError):
            until(lambda: all(awaited.get(program, set()) <= exposed(text).keys() for program, text in shown().items()), "all metrics", pause=0.2)
        return shown()
