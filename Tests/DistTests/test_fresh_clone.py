"""The README's first command, in a clone of the last commit and on an engine without our image: docker/Dockerfile builds it."""

import contextlib
import os
import re
import subprocess
import time

import dockerengine
from etcdtest import paths
from etcdtest.waiting import until
from test_docker_stories import logs, stories

BUILD_SECONDS = 3600


@contextlib.contextmanager
def online(engine):
    """The engine has a network of its own, and the build needs Debian's packages."""
    command = ["slirp4netns", "--configure", "--mtu=65520", "--netns-type=path", f"/proc/{engine.process.pid}/ns/net", "tap0"]
    with subprocess.Popen(command) as link:
        try:
            until(lambda: engine.do("ip", "route", "show", "default"), "the engine's route")
            yield
        finally:
            link.terminate()


def test_compose_builds_the_image_and_the_stories_run(tmp_path):
    subprocess.run(["git", "clone", "--quiet", paths.ROOT, tmp_path], check=True)
    with contextlib.closing(dockerengine.Engine()) as engine:
        def typed(command):
            done = engine.run("sh", "-c", f'cd "$0" && {command}', tmp_path, timeout=BUILD_SECONDS)
            assert done.returncode == 0, f"{command}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}\n{logs(engine)}"
            return done.stdout

        if tool := os.environ.get("SWIFT_IMAGE_TOOL"):
            subprocess.run([tool], env=engine.environment, check=True)
        (up, _), *others = stories()
        with online(engine):
            began = time.monotonic()
            assert "the first build takes" in typed(up + " 2>&1")
        print(f"{up}: {time.monotonic() - began:.0f} s")
        for command, pattern in others:
            assert re.fullmatch(pattern, printed := typed(command)), f"{command}\n{printed}"

        for name in ("README.md", "Makefile", "Tests/Core/BaseTests/BackoffTests.swift", "Sources/Client/Etcd/Etcd.docc/Etcd.md"):
            (tmp_path / name).write_text((tmp_path / name).read_text() + "\n")
        again = typed("docker compose build 2>&1")
        assert "Using cache" in again and "the first build takes" not in again
