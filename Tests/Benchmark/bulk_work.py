"""Compares the CPU time that two builds of the tools need for bulk work, which is little affected by other load on the machine.

    bulk_work.py [--keys N] [--rounds N] [--only TEXT] BEFORE AFTER

BEFORE and AFTER are folders of programs. They take turns, against one member of BEFORE. Each figure is the least of the rounds.
Exits with 1 if a row takes more than 1.2 times as long, plus 2 ms for the start of an unoptimized command.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

import load  # noqa: E402

from etcdtest import ops  # noqa: E402
from etcdtest.backup import Recorder  # noqa: E402
from etcdtest.confd import Confd  # noqa: E402
from etcdtest.rpc import Client  # noqa: E402
from etcdtest.server import Server  # noqa: E402

RATIO_MAX = 1.2
START_SECONDS = 0.002
VALUE_BYTES = 128
# What a template prints for each key, by its `output_format`.
CHECKED_LINES = {"toml": 'k{{base .Key}} = "{{.Value}}"', "yaml": 'k{{base .Key}}: "{{.Value}}"'}
# Takes a folder of programs, and returns CPU seconds.
Work = Callable[[pathlib.Path], float]


def cpu_seconds(process: subprocess.Popen) -> tuple[float, int]:
    """Waits for the process. Also returns its exit status."""
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    return usage.ru_utime + usage.ru_stime, process.returncode


class Workbench:
    """A member with keys, its snapshot and its export. Commands run in `folder`, where `out` is removed before each."""

    def __init__(self, member: Server, folder: pathlib.Path, keys: int) -> None:
        self.member = member
        self.folder = folder
        self.keys = keys
        self.environment = os.environ | {"ETCDCTL_ENDPOINTS": member.address, "ETCDCTL_COMMAND_TIMEOUT": "120s"}
        with contextlib.closing(Client(member.address)) as client:
            load.load_keys(client, keys, VALUE_BYTES)
            for first in range(0, keys // 10, 100):
                client.call("Txn", success=[ops.put(b"/services/%d" % number, b"10.0.0.1:80") for number in range(first, first + 100)])
        self.run(member.binary.parent, "etcdctl snapshot save snapshot.db")
        self.run(member.binary.parent, "etcdctl export --output export.json")
        subprocess.run(["age-keygen", "-o", folder / "key.txt"], check=True, capture_output=True)
        self.recipient = subprocess.check_output(["age-keygen", "-y", folder / "key.txt"], text=True).strip()
        subprocess.run(["zstd", "--quiet", "snapshot.db"], cwd=folder, check=True)
        subprocess.run(["age", "-r", self.recipient, "-o", "packed", "snapshot.db.zst"], cwd=folder, check=True)
        confd = Confd(folder / "confd")
        confd.resource("list", '{{range gets "/services/*"}}{{.Key}}={{.Value}}\n{{end}}', keys=["/services"])
        for form, line in CHECKED_LINES.items():
            Confd(folder / form).resource(form, '{{range gets "/services/*"}}' + line + "\n{{end}}", keys=["/services"], output_format=form)

    def start(self, programs: pathlib.Path, command: str, output: int = subprocess.DEVNULL) -> subprocess.Popen:
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        program, *arguments = command.split()
        return subprocess.Popen([programs / program, *arguments], cwd=self.folder, env=self.environment, stdout=output, stderr=subprocess.DEVNULL)

    def run(self, programs: pathlib.Path, command: str) -> float:
        seconds, status = cpu_seconds(self.start(programs, command))
        assert status == 0, f"{programs}: {command} has exited with {status}"
        return seconds

    def watch(self, programs: pathlib.Path) -> float:
        process = self.start(programs, "etcdctl watch --rev 1 --prefix registry/", subprocess.PIPE)
        assert process.stdout
        for _ in range(3 * self.keys):
            assert process.stdout.readline()
        process.kill()
        return cpu_seconds(process)[0]

    def record(self, programs: pathlib.Path) -> float:
        with Server(self.member.binary) as member, tempfile.TemporaryDirectory() as place, Recorder(member.start().address, place) as recorder:
            recorder.binary = programs / "etcd-backup"
            recorder.start().wait_backups()
            before = recorder.cpu_seconds()
            with contextlib.closing(Client(member.address)) as client:
                load.load_keys(client, self.keys, VALUE_BYTES)
                recorder.wait_stored(load.revision(client))
            return recorder.cpu_seconds() - before

    def rows(self) -> dict[str, Work]:
        address = self.member.address
        confd = f"etcd-confd --onetime --backend etcdv3 --node {address}"
        commands = [
            "etcdctl version", "etcdctl get /absent",
            *(f"etcdctl get --prefix registry/ -w {form}" for form in ("simple", "json", "fields", "protobuf")),
            "etcdctl export", "etcdctl import export.json", "etcdctl find 0", "etcdctl snapshot save saved.db",
            "etcdutl snapshot restore snapshot.db --data-dir out", "etcdutl snapshot status snapshot.db", "etcdutl inspect snapshot.db",
            "etcdutl inspect keys snapshot.db", "etcdutl inspect get snapshot.db registry/ --prefix -w json",
            "etcdutl snapshot restore packed --identity key.txt --data-dir out",
        ]
        rows = {command: command for command in commands} | {
            "etcd-backup --once": f"etcd-backup --once --endpoints {address} --to out",
            "etcd-backup --once, packed": f"etcd-backup --once --endpoints {address} --to out --compress --encrypt-to {self.recipient}",
        } | {
            f"etcd-confd --onetime, {name}": f"{confd} --confdir {name} --config-file {name}/confd.toml"
            for name in ["confd", *CHECKED_LINES]
        }
        works: dict[str, Work] = {name: lambda programs, command=command: self.run(programs, command) for name, command in rows.items()}
        return works | {"etcdctl watch": self.watch, "etcd-backup --continuous": self.record}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=200_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="", help="the rows with this text; separate several texts with vertical bars")
    parser.add_argument("folders", nargs=2, type=lambda text: pathlib.Path(text).absolute())
    options = parser.parse_args()
    is_too_slow = False
    with Server(options.folders[0] / "etcd") as member, tempfile.TemporaryDirectory() as folder:
        bench = Workbench(member.start(), pathlib.Path(folder), options.keys)
        print("| work | before, ms | after, ms | ratio |\n| --- | ---: | ---: | ---: |")
        for name, work in bench.rows().items():
            if not any(text in name for text in options.only.split("|")):
                continue
            rounds = [[work(programs) for programs in options.folders] for _ in range(options.rounds)]
            before, after = map(min, zip(*rounds, strict=True))
            is_too_slow |= after > before * RATIO_MAX + START_SECONDS
            print(f"| {name} | {before * 1000:.1f} | {after * 1000:.1f} | {after / before:.2f} |", flush=True)
    return int(is_too_slow)


if __name__ == "__main__":
    sys.exit(main())
