"""The services refuse a password file from which a member would take another password than an editor shows."""

import pytest

from etcdtest import paths, utl

COMMANDS = {
    "etcd-backup": ["--once", "--to=backups", "--user=root"],
    "etcd-confd": ["--onetime", "--backend=etcdv3", "--username=root"],
}


@pytest.mark.parametrize("program", COMMANDS)
@pytest.mark.parametrize(("content", "cause"), [
    (b"\xef\xbb\xbfhunter2\n", "byte order mark"), ("hunter2".encode("utf-16"), "byte order mark"), (b"hunter2\n# root\n", "more than one line"),
    (b"hunter2\xe9", "not UTF-8"),
])
def test_an_ambiguous_password_file_is_refused_with_its_cause(program, content, cause, tmp_path):
    (tmp_path / "password").write_bytes(content)
    done = utl.run(paths.OURS.with_name(program), *COMMANDS[program], "--password-file=password", code=2, cwd=tmp_path)
    assert cause in done.stderr and "hunter2" not in done.stderr
