"""Measures the processor time that an application spends for a call, with the library and with etcd's Go client, against one member of ours.

    library.py [--application FOLDER]

It builds the application for release, unless the folder of such a build is given. The Go client is that of Debian's package
golang-etcd-server-dev. Prints a table with the medians of three rounds.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from etcdtest import application, paths  # noqa: E402
from etcdtest.server import Server  # noqa: E402

GO_PATH = pathlib.Path("/usr/share/gocode")
# The call, the number of tasks, and the number of calls.
LOADS = [("get", 1, 20_000), ("put", 1, 5_000), ("get", 100, 200_000), ("put", 100, 100_000)]


def build_go_client(folder: pathlib.Path, name: str = "go_client") -> pathlib.Path:
    if not (GO_PATH / "src/go.etcd.io/etcd/clientv3").exists():
        sys.exit(f"{GO_PATH} has no etcd client: install Debian's packages golang-go and golang-etcd-server-dev")
    program, source = folder / name, pathlib.Path(__file__).with_name(f"{name}.go")
    subprocess.run(["go", "build", "-o", program, source], check=True, env={**os.environ, "GO111MODULE": "off", "GOPATH": str(GO_PATH)})
    return program


def microseconds(*words: object) -> float:
    return float(subprocess.run([str(word) for word in words], check=True, capture_output=True, text=True).stdout.split()[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--application", type=pathlib.Path)
    built = parser.parse_args().application
    with tempfile.TemporaryDirectory() as name, Server(paths.OURS) as server:
        folder = pathlib.Path(name)
        go_client = build_go_client(folder)
        scenarios = (built or application.build(folder, "release", "Scenarios")) / "Scenarios"
        server.start()
        print("| CPU for a call, µs | Swift | Go | Swift ÷ Go |\n| --- | ---: | ---: | ---: |")
        for load in LOADS:
            rounds = [(microseconds(scenarios, "load", server.address, *load), microseconds(go_client, server.address, *load)) for _ in range(3)]
            swift, go = (statistics.median(times) for times in zip(*rounds, strict=True))
            print(f"| {load[0]}, {load[1]} at a time | {swift:.1f} | {go:.1f} | {swift / go:.2f} |", flush=True)


if __name__ == "__main__":
    main()
