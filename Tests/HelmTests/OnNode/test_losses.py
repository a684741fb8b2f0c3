"""Lost volumes, and restores."""

import re

import pytest
from chart import CHART

from installation import BACKUPS, QUICK, SMALL, STEP_SECONDS, is_ready


def test_a_minority_is_replaced_and_a_majority_needs_a_value_that_counts_once(etcd, each_helm):
    etcd.install()
    etcd.lose_volumes(0)
    etcd.settle()
    first = etcd.name
    etcd.lose_majority(0, 2)
    etcd.settle()
    etcd.client.await_writes()
    assert etcd.client.revision > 10**12
    etcd.lose_volumes(1, 2)
    etcd.await_event(1, f"recovery.lostCluster={etcd.name}")
    assert etcd.name != first and etcd.name in etcd.kubectl("describe", "pod", "etcd-1")
    etcd.until(lambda: not any(map(is_ready, etcd.pods().values())), "no pod is ready")


def test_after_the_loss_of_all_volumes_a_new_install_waits_until_it_may_begin_empty(etcd):
    etcd.install({"replicaCount": 2})
    etcd.uninstall()
    etcd.kubectl("delete", "persistentvolumeclaim", "--all")
    etcd.helm("install", "etcd", CHART, values=SMALL | QUICK | {"replicaCount": 2})
    etcd.await_event(0, "etcd-0 has no data; etcd-1 has no data")
    with pytest.raises(AssertionError, match=f"but the cluster is {etcd.name}"):
        etcd.upgrade({"recovery.startEmpty": "1-1"})
    gone = etcd.client.forget_after(0)
    etcd.upgrade({"recovery.startEmpty": etcd.name})
    etcd.connect()
    etcd.settle()
    assert not gone & etcd.client.keys()


def test_one_upgrade_restores_a_backup_and_a_missing_one_stops_nothing(etcd, each_helm):
    etcd.install(BACKUPS)
    etcd.upgrade({"recovery.restore": etcd.name, "startFromSnapshot.at": "2001-01-01Z"}, flags=())
    etcd.await_event(0, "the restore has failed")
    etcd.settle()
    etcd.restore()
    etcd.settle()
    assert all(len(list(etcd.volume(number).glob("data.until-*/member/wal"))) == 1 for number in range(3))


def test_a_restore_is_undone_and_its_value_does_not_count_again(etcd):
    etcd.install(BACKUPS | {"replicaCount": 1})
    with etcd.client.paused():
        selection = etcd.await_backup(etcd.client.revision)
    etcd.client.await_writes()
    with etcd.client.paused():
        etcd.upgrade({"recovery.restore": etcd.name} | selection)
        etcd.scale(0)
        etcd.settle()
    (earlier,) = etcd.volume(0).glob("data.until-*")
    earlier.with_name("data").rename(earlier.with_name("restored"))
    earlier.rename(earlier.with_name("data"))
    etcd.kubectl("delete", "configmap", "etcd-cluster")
    etcd.scale(1)
    etcd.settle()
    assert etcd.name.endswith("-2")


def test_a_snapshot_file_is_restored(etcd):
    etcd.install(BACKUPS | {"replicaCount": 1})
    with etcd.client.paused():
        etcd.await_backup(saved := etcd.client.revision)
        etcd.kubectl("exec", "deployment/etcd-backup", "--", "etcd-backup", "fetch", "/backup/my file.db")
    etcd.client.await_writes()
    source = {"existingClaim": "etcd-backup", "snapshotFilename": "my file.db", "bumpRevision": 10**9}
    with etcd.client.paused():
        etcd.upgrade({"recovery.restore": etcd.name, "backup.enabled": False, "startFromSnapshot": source})
        assert not etcd.client.forget_after(saved) & etcd.client.keys()
    etcd.settle()
    assert etcd.client.revision > 10**9


def test_an_option_restores_the_latest_backup_when_no_pod_has_data(etcd):
    etcd.install(BACKUPS | {"recovery.autoRestore": True})
    with etcd.client.paused():
        etcd.await_backup(etcd.client.revision)
        etcd.lose_volumes(0, 1, 2)
    etcd.settle()


def test_backups_alone_prevent_an_empty_cluster(etcd):
    values = SMALL | QUICK | BACKUPS | {"replicaCount": 1}
    etcd.install(values)
    with etcd.client.paused():
        etcd.await_backup(etcd.client.revision)
        etcd.uninstall()
    etcd.kubectl("delete", "persistentvolumeclaim/data-etcd-0", "configmap/etcd-cluster")
    etcd.helm("install", "etcd", CHART, values=values)
    etcd.await_event(0, "recovery.lostCluster=")
    etcd.upgrade({"recovery.lostCluster": re.search(r"lostCluster=([-\w]+)", etcd.kubectl("describe", "pod", "etcd-0"))[1]})
    etcd.connect()
    etcd.settle()


def test_the_job_restores_into_a_new_install(etcd):
    values = SMALL | QUICK | BACKUPS | {"replicaCount": 2}
    etcd.install(values)
    with etcd.client.paused():
        etcd.await_backup(etcd.client.revision)
        etcd.uninstall()
    etcd.kubectl("delete", "persistentvolumeclaim", "data-etcd-0", "data-etcd-1")
    etcd.helm("install", "etcd", CHART, values=values | {"startFromSnapshot.enabled": True})
    etcd.kubectl("wait", "--for=condition=complete", f"--timeout={STEP_SECONDS}s", "job/etcd-restore")
    etcd.upgrade({"startFromSnapshot.enabled": False})
    etcd.connect()
    etcd.settle()
    assert etcd.peer_schemes() == ["https"] * 2


def test_a_survivor_is_forced_by_the_variable(etcd):
    etcd.install()
    with etcd.client.paused():
        etcd.check()
        etcd.lose_volumes(1, 2)
    etcd.kubectl("set", "env", "statefulset/etcd", "ETCD_FORCE_NEW_CLUSTER=true")
    etcd.delete_pods(0)
    etcd.settle()
