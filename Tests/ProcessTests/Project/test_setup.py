"""setup.sh waits while another program uses apt. The real apt-get runs on a root folder of the test, with one package and without dpkg."""

import contextlib
import fcntl
import hashlib
import os
import subprocess

import pytest

from etcdtest import paths
from etcdtest.waiting import PATIENCE, until

LOCKS = ["var/lib/apt/lists/lock", "var/cache/apt/archives/lock", "var/lib/dpkg/lock-frontend", "var/lib/dpkg/lock"]


class Machine:
    def __init__(self, root):
        self.root, self.output, self.dpkg_calls = root, root / "output", root / "dpkg-calls"
        for folder in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial", "var/log/apt", "etc/apt/apt.conf.d", "etc/apt/preferences.d"):
            (root / folder).mkdir(parents=True)
        package = b"only dpkg would read this"
        files = {
            "mirror/lintian.deb": package.decode(),
            "mirror/Packages": "Package: lintian\nVersion: 1\nArchitecture: all\nFilename: lintian.deb\n"
                               f"Size: {len(package)}\nSHA256: {hashlib.sha256(package).hexdigest()}\n",
            "etc/apt/sources.list": f"deb [trusted=yes] copy:{root}/mirror ./\n",
            "var/lib/dpkg/status": "",
            "apt.conf": f'Dir "{root}/";\nDir::State::status "{root}/var/lib/dpkg/status";\nDir::Bin::dpkg "{root}/bin/dpkg";\n'
                        'APT::Sandbox::User "root";\n',
            "bin/dpkg": f'#!/bin/sh\necho "$@" >>{self.dpkg_calls}\n', "bin/dpkg-query": "#!/bin/sh\nexit 1\n", "bin/sudo": '#!/bin/sh\nexec "$@"\n',
        }
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)

    @contextlib.contextmanager
    def setting_up(self, package="lintian", **variables):
        environment = os.environ | {"APT_CONFIG": f"{self.root}/apt.conf", "PATH": f"{self.root}/bin:{os.environ['PATH']}"} | variables
        with self.output.open("w") as output:
            process = subprocess.Popen([paths.ROOT / "Sources/Scripts/setup.sh", package], stdout=output, stderr=output, env=environment)
        try:
            yield process
        finally:
            process.kill()
            process.wait()

    def lock(self, name: str):
        """Is held until the file is closed."""
        file = (self.root / name).open("w")
        fcntl.lockf(file, fcntl.LOCK_EX)
        return file

    @property
    def has_installed(self) -> bool:
        return self.dpkg_calls.exists() and "--unpack" in self.dpkg_calls.read_text()


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


@pytest.mark.parametrize("name", LOCKS)
def test_it_waits_for_a_lock_and_then_installs(machine, name):
    with machine.lock(name) as held, machine.setting_up() as process:
        until(lambda: process.poll() is not None or "waiting" in machine.output.read_text(), machine.output.read_text)
        assert f"waiting up to 600 s for apt's lock {machine.root / name}" in machine.output.read_text()
        assert not machine.has_installed
        held.close()
        assert process.wait(PATIENCE) == 0, machine.output.read_text()
    assert machine.has_installed


def test_it_gives_up_and_names_the_holder(machine):
    with machine.lock(LOCKS[2]), machine.setting_up(APT_WAIT_SECONDS="0") as process:
        assert process.wait(PATIENCE) == 1
    assert f"gave up waiting for apt's lock {machine.root / LOCKS[2]}. It is held by process {os.getpid()}" in machine.output.read_text()
    assert not machine.has_installed


@pytest.mark.parametrize(("package", "limit", "error"), [
    ("eslint", "600", "Unable to locate package eslint"), ("lintian", "5m", 'APT_WAIT_SECONDS is "5m"'),
])
def test_it_does_not_wait_after_another_error(machine, package, limit, error):
    with machine.setting_up(package, APT_WAIT_SECONDS=limit) as process:
        assert process.wait(PATIENCE) == 1
    assert error in machine.output.read_text() and "waiting" not in machine.output.read_text()
