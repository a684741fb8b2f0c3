"""What the chart makes of the objects that are in the namespace already."""

import pytest
from apiserver import holding
from chart import Refused, render

RESTORE = {"startFromSnapshot.enabled": True, "backup.enabled": True}
NO_ROLE = {"rbac.create": False}
RECORD = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "etcd-cluster"}, "data": {"cluster": "c1-1"}}


def over(objects: list[dict], *settings: dict):
    with holding(objects) as server:
        return render(*settings, server=server)


def claim(name: str) -> dict:
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}}


def test_without_the_role_a_drawn_password_stays_until_another_is_given():
    installed = over([], NO_ROLE)
    assert installed.one("Secret")["data"] != over([], NO_ROLE).one("Secret")["data"]
    assert over([*installed, claim("data-etcd-0")], NO_ROLE).one("Secret")["data"] == installed.one("Secret")["data"]
    assert over([installed.one("Secret")], RESTORE, NO_ROLE).one("Secret")["data"] == installed.one("Secret")["data"]
    assert over(installed, {"auth.rbac.rootPassword": "abc"}).one("Secret")["data"] == {"etcd-root-password": "YWJj"}


def test_a_date_without_a_zone_stops_only_a_restore_that_would_use_it():
    values = {"backup.enabled": True, "startFromSnapshot.at": "2026-12-21T10:00", "auth.rbac.rootPassword": "x"}
    for objects, request in (([], RESTORE), ([RECORD], {"recovery.restore": "c1-1"})):
        with pytest.raises(Refused, match=r"write 2026-12-21T10:00Z for UTC.*2026-12-21T10:00\+01:00"):
            over(objects, values, request)
        assert over(objects, values | {"startFromSnapshot.at": "2026-12-21T10:00-05:00"}, request).one("StatefulSet")
    for request in ({}, {"recovery.restore": "c0-1"}):
        assert over([RECORD], values, request).one("StatefulSet")


def test_only_the_secret_depends_on_the_password():
    def public(password):
        return [one for one in render({"auth.rbac.rootPassword": password, "backup.enabled": True}) if one["kind"] != "Secret"]

    assert public("one") == public("another")


def test_the_pods_are_replaced_only_when_the_password_changes():
    def template(objects, password):
        return over(objects, {"auth.rbac.rootPassword": password}).one("StatefulSet")["spec"]["template"]

    secret = render({"auth.rbac.rootPassword": "old"}).one("Secret")
    secret["metadata"]["annotations"]["etcd-swift/password-revision"] = "7"
    assert {"name": "POD_PASSWORD_REVISION", "value": "7"} in template([secret], "old")["spec"]["containers"][0]["env"]
    assert template([secret], "new") != template([secret], "old")


def test_no_password_is_drawn_for_data_that_has_one():
    with pytest.raises(Refused, match="keeps its root password"):
        over([claim("data-etcd-0"), RECORD])
    with pytest.raises(Refused, match="keeps its root password"):
        over([claim("data-etcd-0")], NO_ROLE)


def test_the_claims_of_a_failed_install_do_not_prevent_the_next_install():
    assert not over([claim("data-etcd-0")]).all("Secret")


@pytest.mark.parametrize("is_installed", [False, True])
def test_a_given_password_does_not_overwrite_the_only_copy_of_another(is_installed):
    secret = render({"auth.rbac.rootPassword": "old"}).one("Secret")
    upgraded = over([secret, *(render() if is_installed else [])], {"auth.rbac.rootPassword": "abc"})
    assert upgraded.one("Secret")["data"] == {"etcd-root-password": "YWJj", "previous-root-passwords": "b2xk"}
    assert over(upgraded, {"auth.rbac.rootPassword": "other"}).one("Secret")["data"]["previous-root-passwords"] == "b2xkCmFiYw=="
    upgraded.one("Secret")["data"]["applied-root-password"] = "YWJj"
    assert over(upgraded, {"auth.rbac.rootPassword": "other"}).one("Secret")["data"]["previous-root-passwords"] == "b2xk"


def test_objects_restored_from_another_namespace_do_not_name_it_and_can_be_upgraded():
    original = render({"backup.enabled": True}, namespace="original")
    assert "original" not in str([original.pod(), original.pod("Deployment")])
    assert over([original.one("StatefulSet")]).one("StatefulSet")


def test_members_without_the_role_are_stopped_only_all_together_or_after_their_removal():
    five = render({"replicaCount": 5}, NO_ROLE)
    for settings in ({}, {"scaleDownFrom": 4}):
        with pytest.raises(Refused, match="from etcd-3 on with etcdctl member remove, then add --set scaleDownFrom=5"):
            over(five, settings)
    for settings in ({"replicaCount": 3, "scaleDownFrom": 5}, {"replicaCount": 0}, {"replicaCount": 7}):
        assert over(five, settings).one("StatefulSet")["spec"]["replicas"] == settings["replicaCount"]


@pytest.mark.parametrize("settings", [{"clusterDomain": "other"}, {"auth.peer.secureTransport": True, "auth.peer.existingSecret": "peers"}])
def test_the_members_addresses_cannot_change(settings):
    with pytest.raises(Refused, match="know each other by addresses such as http://etcd-0"):
        over(render(), settings)


def test_members_with_generated_certificates_keep_the_role_or_are_installed_with_other_certificates():
    record = RECORD | {"data": RECORD["data"] | {"peer-tls": "all"}}
    settings = NO_ROLE | {"auth.rbac.rootPassword": "x"}
    own = {"auth.peer.secureTransport": True, "auth.peer.existingSecret": "peers"}
    with pytest.raises(Refused, match="without the Role they cannot generate certificates"):
        over([record], settings)
    with pytest.raises(Refused, match="addresses such as https://etcd-0"):
        over([record, *render()], own)
    assert over([record], settings, own).one("StatefulSet") and over([RECORD], settings).one("StatefulSet")


def test_the_statefulset_of_another_chart_is_left_alone():
    other = render().one("StatefulSet")
    del other["metadata"]["annotations"]
    with pytest.raises(Refused, match="not of this chart"):
        over([other])


def test_nothing_is_restored_beside_a_volume_of_the_earlier_cluster():
    settings = RESTORE | {"auth.rbac.rootPassword": "x"}
    with pytest.raises(Refused, match="data-etcd-2 may hold a member"):
        over([claim("data-etcd-2")], settings)
    assert over([claim("data-etcd-other-0"), claim("snapshots")], settings).one("Job")
