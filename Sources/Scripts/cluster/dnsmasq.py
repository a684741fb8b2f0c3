"""Debian's dnsmasq on an address of the loopback network, and programs that have it as their only DNS server. Both need root."""

import pathlib
import shutil
import subprocess
from collections.abc import Iterable

PROGRAM = shutil.which("dnsmasq") or "/usr/sbin/dnsmasq"


def prepare(address: str, directory: pathlib.Path) -> pathlib.Path:
    """Writes the programs' resolv.conf, and returns it."""
    directory.mkdir(parents=True, exist_ok=True)
    settings = directory / "resolv.conf"
    settings.write_text(f"nameserver {address}\noptions timeout:1 attempts:1\n")
    return settings


def prefix(directory: pathlib.Path) -> list[str]:
    """Goes before a program's words. The program then gets the resolv.conf of `prepare`, through a mount namespace."""
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(directory / "resolv.conf")]


def start(address: str, log: pathlib.Path, hosts: Iterable[tuple[str, str]], services: Iterable[tuple[str, str, int]]) -> subprocess.Popen:
    """`hosts` are (name, address), `services` (name, host, port). The server is ready when its log says "started"."""
    log.unlink(missing_ok=True)
    words = [PROGRAM, "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--user=root", "--pid-file",
             f"--listen-address={address}", "--bind-interfaces", "--local=/test/", "--no-round-robin", f"--log-facility={log}", "--log-queries"]
    words += [f"--host-record={name},{target}" for name, target in hosts]
    words += [f"--srv-host={name},{host},{port}" for name, host, port in services]
    return subprocess.Popen(words, stdin=subprocess.DEVNULL, start_new_session=True)
