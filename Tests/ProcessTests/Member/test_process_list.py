"""What a security scanner reads in a member's arguments and environment: the TLS settings in force, and no password."""

import pathlib
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority
from test_reload import read_again


def listed(member, part: str) -> list[str]:
    return pathlib.Path(f"/proc/{member.process.pid}/{part}").read_text().rstrip("\0").split("\0")


def shown(member) -> dict[str, str]:
    """The settings that are written with `=`. The environment has each of them too."""
    flags = dict(word.removeprefix("--").split("=", 1) for word in listed(member, "cmdline") if word.startswith("--") and "=" in word)
    assert {f"ETCD_{name.upper().replace('-', '_')}={value}" for name, value in flags.items()} <= set(listed(member, "environ"))
    return flags


@pytest.mark.parametrize("kind", ["environment-file", "config-file"])
def test_the_settings_of_a_file_are_shown_while_they_are_in_force(stopped, tmp_path, kind):
    authority = Authority(tmp_path)
    own, file = authority.issue("member"), tmp_path / "settings"
    stopped.scheme, stopped.flags = "https", [f"--{kind}", str(file)]
    # Beside a configuration file without one, only the default is accepted.
    stopped.data = pathlib.Path("default.etcd")
    secure = {"cert-file": str(own.certificate), "key-file": str(own.key), "peer-auto-tls": "true"}
    checking = secure | {"trusted-ca-file": str(authority.certificate), "client-cert-auth": "true"}

    def write(settings):
        if kind == "config-file":
            addresses = {"listen-client-urls": stopped.endpoint, "advertise-client-urls": stopped.endpoint, "listen-peer-urls": stopped.peer_url}
            file.write_text("".join(f"{name}: {value}\n" for name, value in (settings | addresses).items()))
        else:
            file.write_text("".join(f"ETCD_{name.upper().replace('-', '_')}={value}\n" for name, value in settings.items()))

    write(secure)
    assert shown(stopped.start()) == secure
    # The first of these needs a restart, and the second names a file that cannot be used.
    for settings, in_force in [(checking | {"peer-auto-tls": "false"}, checking), (secure | {"key-file": "/nowhere"}, checking), (secure, secure)]:
        write(settings)
        read_again(stopped)
        assert shown(stopped) == in_force


def test_passwords_are_masked_and_still_count(stopped):
    stopped.environment = {"ETCD_ROOT_PASSWORD": "secret-1", "HTTPS_PROXY": "http://user:secret-4@127.0.0.1:9"}
    stopped.flags = ["--bcrypt-cost=4", "--discovery-password", "secret-2", "--join-user=root:secret-3"]
    stopped.start()
    words = listed(stopped, "cmdline") + listed(stopped, "environ")
    assert "secret-" not in " ".join(words) and "--join-user=root:xxxxx" in words
    assert "secret-" not in subprocess.check_output(["ps", "-ww", "-o", "args", "-p", str(stopped.process.pid)], text=True)
    subprocess.run([paths.ETCDCTL, "--endpoints", stopped.address, "--user", "root:secret-1", "--command-timeout=60s", "put", "k", "v"], check=True)


@pytest.mark.parametrize("words", [
    [paths.OURS, "--discovery", "http://user:secret@127.0.0.1:9/token"], [paths.OURS, "--listen-peer-urls", "ftp://user:secret@127.0.0.1:9"],
    [paths.OURS, "--discovery", "http://127.0.0.1:9/token", "--discovery-proxy", "user:secret@127.0.0.1:9"],
    [paths.ETCDCTL, "--endpoints", "127.0.0.1:9", "member", "add", "m", "--peer-urls", "ftp://user:secret@127.0.0.1:9"]])
def test_an_error_shows_no_password_of_a_url(words, tmp_path):
    done = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode != 0 and "user:xxxxx@" in done.stderr and "secret" not in done.stderr, done.stderr


def test_a_command_line_that_tells_the_truth_stays_as_it_is(member):
    assert listed(member, "cmdline") == member.arguments()
