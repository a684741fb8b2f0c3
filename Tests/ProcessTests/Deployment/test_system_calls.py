"""Holds the programs against `SystemCallFilter=` of Configs/etcd.service: all calls that their code has, and those of a run."""

import contextlib
import ctypes
import functools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

import pytest

from etcdtest import manifest, paths, utl
from etcdtest.rpc import Client

# Units that people have copied have these lines, and no `SystemCallErrorNumber=`: a forbidden call ends the member.
INSTALLED = ["@system-service", "~@privileged"]
# Functions of the C library whose call has another name, as far as some unit could forbid it.
CALLS_OF = {"adjtime": "adjtimex", "initgroups": "setgroups", "seteuid": "setresuid", "setegid": "setresgid", "umount": "umount2",
            "klogctl": "syslog"}


@functools.cache
def groups() -> dict[str, list[str]]:
    text = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True).stdout
    return {name: re.findall(r"^ +([@\w-]+)$", body, re.MULTILINE) for name, body in re.findall(r"^(@\S+)\n((?: .*\n)*)", text, re.MULTILINE)}


def expand(name: str) -> set[str]:
    return set().union(*map(expand, groups()[name])) if name.startswith("@") else {name}


def allowed() -> set[str]:
    """By the unit, and by its copies."""
    def by(values):
        calls = expand("@default")
        for value in values:
            named = set().union(*map(expand, value.lstrip("~").split()))
            calls = calls - named if value.startswith("~") else calls | named
        return calls
    return by(INSTALLED) & by(re.findall(r"^SystemCallFilter=(.*)$", (paths.ROOT / "Configs/etcd.service").read_text(), re.MULTILINE))


def imported(files) -> set[str]:
    text = subprocess.run(["nm", "--undefined-only", "--format=just-symbols", *files], capture_output=True, text=True, check=True).stdout
    return {CALLS_OF.get(name, name) for name in text.split()}


def test_the_code_has_no_call_that_the_unit_forbids():
    sources = paths.ROOT / "Sources"
    build = next(folder for folder in (paths.BUILD / "static/release", paths.BUILD / "debug") if (folder / "Member.build").is_dir())
    objects = {file for module in sources.glob("*/*") for file in (build / f"{module.name}.build").glob("*.o")}
    exceptions = {
        # Only etcd-admin gives files to another user. It does so as root, and is no service.
        "lchown": "Tools/Restoration/Members/FileOwner.swift",
        # etcd-confd sets the owners of the files that it renders. The unit is not for it.
        "fchown": "Services/Confd/Files/DestinationFile.swift",
        # The init container of the chart gives a volume to the member's group. It exits before any member starts, and no unit runs it.
        "chown": "Member/Pods/PodPreparation.swift",
    }
    own = set()
    for call, path in exceptions.items():
        # An unoptimized module has all its code in one object, so the sources show which file makes the call.
        module = sources.joinpath(*path.split("/")[:2])
        assert {file for file in module.rglob("*.swift") if re.search(rf"\b{call}\b", file.read_text())} == {sources / path}
        of_module = set((build / f"{module.name}.build").glob("*.o"))
        own |= imported(of_module) - {call}
        objects -= of_module
    own |= imported(objects)
    by_number = {name for file in sources.glob("CLibraries/*/*.[ch]") for name in re.findall(r"\bSYS_(\w+)", file.read_text())}
    linked = manifest.linked_libraries()
    archives = [subprocess.check_output(["clang", f"-print-file-name=lib{name}.a"], text=True).strip() for name in linked | {"re2"}]
    runtime = pathlib.Path(shutil.which("swiftc")).resolve().parents[1] / "lib/swift_static/linux"
    libraries = imported([*archives, runtime / "libswiftCore.a", runtime / "libswift_Concurrency.a"])
    assert "fdatasync" in own and "futex" in by_number and "msync" in libraries
    # Some functions of the C library are calls on other processors only.
    number = ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_name
    forbidden = {name for name in expand("@known") - allowed() if number(name.encode()) >= 0}
    assert "mincore" in forbidden
    found = (own | by_number | libraries) & forbidden
    assert not found


def filtered() -> list[str]:
    """Goes before a program that is to run under the filter, loaded as systemd does it."""
    return ["env", f"PYTHONPATH={os.pathsep.join(sys.path)}", sys.executable, __file__, ",".join(allowed())]


def test_the_filter_ends_a_program_that_makes_a_forbidden_call():
    program = [sys.executable, "-c", "import ctypes; ctypes.CDLL(None).mincore(0, 0, 0)"]
    done = subprocess.run(["prlimit", "--core=0", *filtered(), *program], check=False)
    assert done.returncode == -signal.SIGSYS


@pytest.mark.parametrize("flags", [[], ["--peer-auto-tls", "--enable-v2", "--audit-log", "audit"]], ids=["plain", "more"])
def test_the_programs_run_under_the_filter(stopped, tmp_path, flags):
    stopped.prefix, stopped.flags = filtered(), ["--snapshot-count", "20", *flags]
    stopped.peer_scheme = "https" if flags else stopped.peer_scheme
    with contextlib.closing(Client(stopped.start().address)) as client:
        utl.fill(client)
        client.call("Defragment")
    stopped.signal(signal.SIGHUP)
    utl.run(*filtered(), paths.ETCDCTL, "--endpoints", stopped.address, "snapshot", "save", tmp_path / "snapshot")
    assert stopped.stop() == 0
    assert stopped.start().stop() == 0
    utl.run(*filtered(), paths.OUR_UTL, "snapshot", "restore", tmp_path / "snapshot", "--data-dir", tmp_path / "restored")


if __name__ == "__main__":
    KILL_PROCESS, ALLOW = 0x8000_0000, 0x7FFF_0000
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(ctypes.c_uint32(KILL_PROCESS)))
    for number in (seccomp.seccomp_syscall_resolve_name(name.encode()) for name in sys.argv[1].split(",")):
        if number >= 0:
            seccomp.seccomp_rule_add(context, ctypes.c_uint32(ALLOW), number, 0)
    assert seccomp.seccomp_load(context) == 0
    os.execv(sys.argv[2], sys.argv[2:])
