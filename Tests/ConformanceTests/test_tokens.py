"""JSON web tokens (`--auth-token jwt,…`): each server has to accept what the other has signed with the same key. The official 3.5 has no
EdDSA; Tests/Core/AuthTests has tokens of another implementation for that."""

import subprocess

import pytest

from differences import DIFFERENCES
from etcdtest import paths
from etcdtest.pair import WITH_USERS, Pair
from etcdtest.server import Server
from etcdtest.users import Users
from etcdtest.waiting import until

KEYS = {
    "RS": ["RSA", "-pkeyopt", "rsa_keygen_bits:2048"], "PS": ["RSA", "-pkeyopt", "rsa_keygen_bits:2048"],
    "ES256": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"],
    "ES512": ["EC", "-pkeyopt", "ec_paramgen_curve:P-521"]}
FLAGS = [*WITH_USERS, "--unsafe-no-fsync"]


def make_key(path, method):
    if method.startswith("HS"):
        path.write_bytes(b"a secret that both members have\n")
        return
    kind = KEYS.get(method) or KEYS[method[:2]]
    subprocess.run(["openssl", "genpkey", "-algorithm", *kind, "-out", path], check=True, capture_output=True)


@pytest.mark.parametrize("method", ["RS256", "PS384", "ES256", "ES512", "HS512"])
def test_a_signed_token_is_accepted_by_a_member_of_the_other_kind(tmp_path, method):
    make_key(tmp_path / "key", method)
    pair = Pair(flags=[*FLAGS, f"--auth-token=jwt,sign-method={method},priv-key={tmp_path / 'key'},ttl=10m"]).start()
    try:
        users = Users(pair)
        users.enable()
        other = {"reference": "ours", "ours": "reference"}
        tokens = {label: users.tokens[other[label], "root"] for label in other}
        assert all(token.count(".") == 2 for token in tokens.values())
        assert pair.call("Put", metadata=lambda side: [("token", tokens[side.label])], key=b"a", value=b"1").code == "OK"
        assert pair.call("Put", metadata=lambda side: [("token", tokens[side.label][:-10])], key=b"a", value=b"1").code == "UNAUTHENTICATED"
        users.call("root", "UserAdd", name="alice", password="alice")
        expected = DIFFERENCES["a signed token after a change of other users"]
        assert [a.code for a in users.answers("root", "Put", key=b"a", value=b"2")] == [expected.reference, expected.ours]
    finally:
        pair.close()


def test_a_member_with_the_public_key_alone_gives_out_no_tokens(tmp_path):
    make_key(tmp_path / "key", "RS256")
    subprocess.run(["openssl", "pkey", "-in", tmp_path / "key", "-pubout", "-out", tmp_path / "public"], check=True)
    pair = Pair(flags=[*FLAGS, f"--auth-token=jwt,sign-method=RS256,pub-key={tmp_path / 'public'}"]).start()
    try:
        pair.ok("UserAdd", name="root", password="root")
        pair.ok("UserGrantRole", user="root", role="root")
        pair.ok("AuthEnable")
        assert pair.call("Authenticate", name="root", password="root").details == "auth: token signing attempted with verify-only key"
    finally:
        pair.close()


def test_keys_are_read_again_when_their_files_change(tmp_path):
    make_key(tmp_path / "key", "ES256")
    make_key(tmp_path / "next", "ES256")
    pair = Pair(flags=[*FLAGS, f"--auth-token=jwt,sign-method=ES256,priv-key={tmp_path / 'key'}"]).start()
    try:
        users = Users(pair)
        users.enable()
        ours = pair.ours

        def is_accepted(token):
            return ours.client.call("Range", key=b"a", metadata=[("token", token)]) is not None
        first = users.tokens["ours", "root"]
        (tmp_path / "key").write_text("nothing that is a key")
        until(lambda: "changed keys for tokens cannot be used" in ours.server.log() or not is_accepted(first), "the broken file is noticed")
        assert is_accepted(first)
        (tmp_path / "next").rename(tmp_path / "key")

        def is_refused():
            try:
                return not is_accepted(first)
            except Exception as error:
                return "invalid auth token" in str(error)
        until(is_refused, "the old key is given up")
        assert is_accepted(ours.client.call("Authenticate", name="root", password="root").token)
    finally:
        pair.close()


@pytest.mark.parametrize("setting, reason", [
    ("jwt,sign-method=RS256,priv-key=/nowhere/key", "/nowhere/key"), ("jwt,sign-method=none,priv-key=/dev/null", 'there is no sign-method none'),
    ("jwt,sign-method=RS256,priv-key=/dev/null", "missing key data"), ("jwt", "jwt needs sign-method"), ("paper", "of the kind simple or jwt")])
def test_a_member_does_not_start_without_its_keys(setting, reason):
    server = Server(paths.OURS, flags=[f"--auth-token={setting}"])
    try:
        server.spawn()
        assert server.wait_exit() == 1
        assert reason in server.log()
    finally:
        server.close()
