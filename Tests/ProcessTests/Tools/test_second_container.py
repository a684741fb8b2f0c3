"""The tools that read a running member's directory work from another container, where they have the member's process ID."""

import subprocess

from etcdtest import paths, utl
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE

AS_PROCESS_ONE = ["unshare", "--pid", "--fork", "--kill-child"]


def test_a_tool_reads_the_database_of_a_member_with_its_own_process_id(tmp_path):
    client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    data = f"--data-dir={tmp_path}/data"
    command = [*AS_PROCESS_ONE, paths.OURS, data, f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}"]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as member:
        try:
            put = [paths.ETCDCTL, f"--endpoints={client}", f"--command-timeout={PATIENCE}s", "put", "key", "value"]
            utl.run(*put)
            assert "No custom content" in utl.run(*AS_PROCESS_ONE, paths.OUR_UTL, "check", "v2store", data).stdout
            backup = [*AS_PROCESS_ONE, paths.OUR_UTL, "backup", data, f"--backup-dir={tmp_path}/copy", "--with-v3=false"]
            utl.run(*backup)
            assert (tmp_path / "copy/member/wal").is_dir()
            assert "exists" in utl.run(*backup, code=1).stderr
            utl.run(*put)
        finally:
            member.kill()
