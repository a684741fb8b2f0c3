"""`doctor` shows what a backup service reports, and says nothing about backups without one."""

import json
import subprocess

from etcdtest import paths
from etcdtest.backup import Recorder
from etcdtest.metrics import scrape
from etcdtest.waiting import PATIENCE, until


def examine(member) -> dict:
    command = [paths.ETCDCTL, "--endpoints", member.address, "doctor", "--observe=500ms", "-w", "json"]
    return json.loads(subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, check=False).stdout)


def findings(report: dict) -> list[str]:
    return [finding["name"] for finding in report["findings"]]


def test_doctor_shows_the_last_failure_and_then_the_newest_backup(member, tmp_path):
    assert "backups" not in examine(member)
    obstacle = tmp_path / "backups"
    obstacle.touch()
    with Recorder(member.address, obstacle).start() as service:
        failing = until(lambda: "backup-failing" in findings(report := examine(member)) and report, service.log)
        assert "there is no verified backup" in failing["backups"][0]
        assert "etcd_backup_failing 1" in scrape(service)
        obstacle.unlink()
        working = until(lambda: "backup-failing" not in findings(report := examine(member)) and report, service.log)
        assert f"the newest verified backup in {obstacle} has revision 1" in working["backups"][0]
        assert "the last failure was at" in working["backups"][0]
        assert "etcd_backup_failing 0" in scrape(service)
        until(lambda: "etcd_swift_cluster_member{" in scrape(service), "the member among the service's metrics")
