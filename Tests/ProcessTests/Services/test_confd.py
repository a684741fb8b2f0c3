"""`etcd-confd` for one round: command lines and files of the originals, backends, the written file, commands, and what the log may say."""
# ruff: noqa: F811

import base64
import grp
import json
import os
import pwd
import random
import stat
import subprocess

import pytest

from confd_fixtures import Keys, confd, etcd, keys, needs_root, new_server, ours_only  # noqa: F401
from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.confd import Confd, toml
from etcdtest.dns import Names
from etcdtest.pair import SEED, http
from etcdtest.rpc import Client, authpb
from etcdtest.server import free_port

VALUE = '{{getv "/a"}}'
SECRET = "hunter2-s3cret"


# Command lines and settings

def test_a_resource_sees_whole_path_components_without_its_prefix(confd, keys):
    keys.put_all({"/app": "self", "/app/port": 80, "/app-old/port": 1, "/application": 2, "/db/host": "h", "/other": 3})
    file = confd.resource("a", keys=["/app", "db/", "/app/port"])
    confd.once()
    assert file.read_text() == "/app=self\n/app/port=80\n/db/host=h\n"
    assert stat.S_IMODE(file.stat().st_mode) == 0o644 and os.listdir(confd.out) == ["a"]


@ours_only
def test_the_umask_applies_only_to_a_new_file_without_a_mode(confd):
    new, old = (confd.resource(name, "text", keys=["/"]) for name in ("new", "old"))
    explicit = confd.resource("explicit", "text", keys=["/"], mode="0644")
    old.touch()
    old.chmod(0o664)
    confd.prefix = ["sh", "-c", 'umask 027; exec "$@"', "sh"]
    confd.once()
    assert [stat.S_IMODE(file.stat().st_mode) for file in (new, old, explicit)] == [0o640, 0o664, 0o644]


@ours_only
@pytest.mark.parametrize("form", [
    "-onetime -backend etcdv3 -node NODE", "--onetime=true --backend=etcdv3 -node=http://NODE -basic-auth=false",
    "-onetime -backend etcd -node http://NODE", "-onetime true -node NODE -log-level warning -app-id x",
    "--onetime etcd --node NODE --no-template-cache --read-timeout 2s", "etcd -n NODE --onetime"])
def test_the_command_lines_of_the_originals_work(confd, keys, form):
    keys.put("/a", "1")
    file = confd.resource("a", VALUE, prefix=keys.root, keys=["/a"])
    confd.backend = []
    confd.run(*form.replace("NODE", keys.server.address).split())
    assert file.read_text() == "1"


@ours_only
def test_a_flag_overrides_a_variable_and_that_overrides_the_file(confd, keys):
    keys.put_all({f"/{name}/a": name for name in ("flag", "variable", "file")})
    file = confd.resource("a", VALUE, keys=["/a"])
    confd.backend = []
    confd.settings.write_text(toml({"Backend": "etcdv3", "nodes": [keys.server.endpoint], "prefix": keys.root + "/file", "log_format": "json",
                                    "sync-only": False, "auth_token": "", "intervall": 5}))
    log = confd.once(CONFD_VERSION="0.16.0")
    assert file.read_text() == "file"
    assert "confd.toml:7: intervall is unknown, and is ignored; did you mean interval?" in json.loads(log.splitlines()[0])["msg"]
    confd.once(CONFD_PREFIX=keys.root + "/variable")
    assert file.read_text() == "variable"
    confd.once("-prefix", keys.root + "/flag", CONFD_PREFIX=keys.root + "/variable")
    assert file.read_text() == "flag"


@ours_only
def test_the_prefix_rule_is_that_of_the_original_whose_command_line_is_used(confd, keys):
    keys.put_all({"/a": "replaced", "/own/a": "joined"})
    file = confd.resource("a", VALUE, prefix="/own", keys=["/a"])
    assert "the global prefix replaces" in confd.once() and file.read_text() == "replaced"
    assert "global prefix" not in confd.once("-prefix-rule", "join") and file.read_text() == "joined"
    file.unlink()
    confd.backend = ["etcd", "--node", keys.server.address, "--prefix", keys.root]
    assert "the global prefix is joined" in confd.once() and file.read_text() == "joined"


@ours_only
@pytest.mark.parametrize("words, complaint", [
    (["-backend", "consul"], '--backend is "consul": this program reads only from'), (["vault", "--unheard-of"], 'the backend "vault": this program'),
    (["-log-level", "loud"], '--log-level is "loud": give one of debug'), (["-watch", "false"], "--flag=false"),
    (["-username", "u"], "one is missing"), (["-reload-signal", "HUP"], "name the application"), (["-metrics-addr", "9100"], "host:port")])
def test_a_wrong_command_line_is_refused_with_advice(confd, words, complaint):
    assert complaint in confd.once(*words, status=2)


def test_the_version_is_printed_as_by_the_other_programs():
    for word in ("-version", "--version", "version"):
        assert subprocess.check_output([paths.CONFD, word], text=True).startswith("etcd-confd version: ")


@ours_only
def test_resource_files_are_read_as_people_save_them(confd, keys):
    keys.put("/a", "1")
    (confd.directory / "templates/a.tmpl").write_text(VALUE)
    folder = confd.directory / "conf.d"
    text = f'\ufeff[Template]\r\nSRC = "a.tmpl"\r\nDest = \'{confd.out}/a\'\r\nKeys = [\r\n  "/a",\r\n]\r\nreload-cmd = "false"\r\nmode = "600"'
    # The layout of a Kubernetes volume.
    (folder / "..2026_12_26").mkdir()
    (folder / "..2026_12_26/a.toml").write_text(text)
    (folder / "deep").mkdir()
    (folder / "deep/a.toml").symlink_to("../..2026_12_26/a.toml")
    (folder / "a.toml.bak").write_text("not TOML")
    log = confd.once()
    assert (confd.out / "a").read_text() == "1" and stat.S_IMODE((confd.out / "a").stat().st_mode) == 0o600
    assert "a.toml:7: reload-cmd is unknown, and is ignored; did you mean reload_cmd?" in log and "both write" not in log


@ours_only
@pytest.mark.parametrize("line, complaint", [
    ("keys = '/a'", "b.toml:4: keys must be a list of strings"), ("mode = 644", "mode must be octal digits in quotes"),
    ("mode = '0999'", "mode must be octal"), ("uid = 'root'", "names go in owner"), ("debounce = '5'", "a time with its unit"),
    ("keys = [", "b.toml:"), ("lang = 'pongo2'", "no other template language"), ("check_cmd = '{{.src'", "check_cmd"),
    ("[backend]\nbackend = 'redis'", "reads only from")])
def test_one_bad_resource_file_keeps_a_single_round_from_writing_anything(confd, line, complaint):
    confd.resource("a", "text")
    confd.resource("b", "text", more=line + "\n")
    assert complaint in confd.once(status=1)
    assert os.listdir(confd.out) == []


@ours_only
def test_a_missing_confdir_is_an_error(confd):
    assert "--confdir must name" in confd.once("-confdir", confd.out, status=1)


@ours_only
def test_the_checks_find_their_faults_and_write_nothing(confd, keys):
    confd.resource("a", '{"a": {{getv "/a/b"}}}', keys=["/a"], output_format="json", reload_cmd="touch out/ran")
    mock = confd.directory / "mock.json"
    for flag in ("--check-config", "--validate", "--preflight"):
        confd.run(flag)
    for data, status in (({"a": {"b": 1}}, 0), ({"/a/b": "1"}, 0), ({"/a/b": "x"}, 1), ({}, 1)):
        mock.write_text(json.dumps(data))
        confd.run("--validate", "--mock-data", mock, status=status)
    assert "has no keys" in confd.run("--preflight", "--require-keys", status=1).stderr
    confd.resource("b", "{{if}}")
    confd.run("--check-config")
    assert "b.tmpl:1:" in confd.run("--validate", status=1).stderr
    confd.run("--validate", "--resource", "a.toml")
    confd.resource("b", "", dest=str(confd.out / "no/b"))
    assert "no directory" in confd.run("--check-config", status=1).stderr
    assert os.listdir(confd.out) == []


# Backends

def test_the_backend_etcd_is_the_api_that_has_the_keys(confd, keys):
    confd.backend[1] = "etcd"
    file = confd.resource("a", VALUE, keys=["/a"])
    keys.put_v2("/a", "two")
    assert "taken as etcdv2" in confd.once() and file.read_text() == "two"
    keys.put("/a", "three")
    assert "both the v2 API and the v3 API have keys" in confd.once(status=1) and file.read_text() == "two"
    confd.once("-backend", "etcdv3")
    assert file.read_text() == "three"
    confd.once("-backend", "etcdv2")
    assert file.read_text() == "two"
    http(f"{keys.server.endpoint}/v2/keys{keys.root}/a", "DELETE")
    assert "taken as etcdv3" in confd.once() and file.read_text() == "three"
    assert "the v2 API has no key" in confd.once("-backend", "etcdv2", status=1)
    keys.put_v2("/other", "")
    confd.resource("a", keys=["/b"])
    assert "neither API has keys" in confd.once(status=1) and file.read_text() == "three"
    http(f"{keys.server.endpoint}/v2/keys{keys.root}/b?dir=true", "PUT")
    assert "taken as etcdv2" in confd.once() and file.read_text() == ""


@pytest.mark.parametrize("kind", ["ours", "official"])
def test_the_backend_etcd_is_v3_without_a_v2_api_and_transactions_shrink_to_the_limit(tmp_path, kind):
    with new_server(kind, "--enable-v2=false", "--max-txn-ops", "10") as server, Confd(tmp_path, "-node", server.start().endpoint) as confd:
        file = confd.resource("a", '{{len (gets "/*")}}', keys=[f"/{number}" for number in range(30)])
        assert "do not serve the v2 API" in confd.once() and file.read_text() == "0"
        keys = Keys(server, "")
        for number in range(30):
            keys.put(f"/{number}", "")
        confd.once()
        assert file.read_text() == "30"


@ours_only
def test_a_resource_can_have_a_backend_of_its_own(confd, keys):
    keys.put("/a", "global")
    with new_server("ours") as other:
        Keys(other.start(), keys.root).put("/a", "own")
        first = confd.resource("a", VALUE, keys=["/a"])
        second = confd.resource("b", VALUE, keys=["/a"], more="[backend]\n" + toml({"backend": "etcd", "nodes": [other.address]}))
        confd.once()
    assert (first.read_text(), second.read_text()) == ("global", "own")


@pytest.mark.parametrize("backend", ["etcd", "etcdv2", "etcdv3", "metad"])
def test_without_a_backend_the_file_stays(tmp_path, backend):
    with Confd(tmp_path, "-backend", backend, "-node", f"127.0.0.1:{free_port()}", "-dial-timeout", "200ms") as confd:
        file = confd.resource("a", keys=["/a"])
        file.write_text("old")
        assert "refused" in confd.once(status=1) and file.read_text() == "old"


@pytest.mark.parametrize("kind", ["ours", "official"])
def test_tls_with_a_client_certificate(tmp_path, kind):
    (tmp_path / "tls").mkdir()
    authority = Authority(tmp_path / "tls")
    me = authority.issue("confd")
    security = Security(authority, authority.issue("member"), me)
    with new_server(kind, security=security) as server, Confd(tmp_path, "-node", server.start().address, "-dial-timeout", "2s") as confd:
        Client(server.address, credentials=security.credentials).call("Put", key=b"/a", value=b"three")
        http(server.endpoint + "/v2/keys/a", "PUT", b"value=two", context=security.context)
        file = confd.resource("a", VALUE, keys=["/a"])
        identity = ["-client-cert", me.certificate, "-client-key", me.key]
        assert "certificate" in confd.once("-backend", "etcdv2", *identity, status=1)
        for backend, text in (("etcdv2", "two"), ("etcdv3", "three")):
            confd.once("-backend", backend, *identity, CONFD_CLIENT_CAKEYS=str(authority.certificate))
            assert file.read_text() == text
        confd.once("-backend", "etcdv2", *identity, "-client-insecure")
        assert file.read_text() == "two"


@pytest.mark.parametrize("kind", ["ours", "official"])
def test_a_login_needs_no_basic_auth_and_its_password_stays_hidden(tmp_path, kind):
    with new_server(kind, "--bcrypt-cost", "4") as server, Confd(tmp_path, "-node", server.start().address, "-log-level", "debug") as confd:
        keys = Keys(server, "")
        keys.put("/a", "three")
        keys.put_v2("/a", "two")
        guest = {"role": "guest", "revoke": {"kv": {"read": ["/*"], "write": ["/*"]}}}
        headers = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(b"root:secret").decode()}
        for path, body in (("users/root", {"user": "root", "password": "secret"}), ("enable", {}), ("roles/guest", guest)):
            assert http(f"{server.endpoint}/v2/auth/{path}", "PUT", json.dumps(body).encode(), headers)[0] in (200, 201)
        keys.client.call("RoleAdd", name="reader")
        keys.client.call("RoleGrantPermission", name="reader", perm=authpb.Permission(key=b"/a", range_end=b"/b"))
        for user in ("root", "reader"):
            keys.client.call("UserAdd", name=user, password=SECRET)
            keys.client.call("UserGrantRole", user=user, role=user)
        keys.client.call("AuthEnable")
        file = confd.resource("a", VALUE, keys=["/a"], reload_cmd="env > environment")
        log = confd.once("etcdv3", status=1) + confd.once("etcdv2", status=1)
        log += confd.once("etcdv3", "-username", "reader", "-password", SECRET + "x", status=1)
        log += confd.once("etcdv3", "-username", "reader", CONFD_PASSWORD=SECRET)
        assert file.read_text() == "three" and SECRET not in log + (tmp_path / "environment").read_text()
        confd.start("etcdv3", "-watch", "-username", "reader", CONFD_PASSWORD=SECRET)
        confd.wait_log("the file is up to date")
        token = keys.client.call("Authenticate", name="root", password=SECRET).token
        keys.client.call("Put", key=b"/a", value=b"watched", metadata=[("token", token)])
        confd.wait_text(file, "watched")
        confd.stop()
        (tmp_path / "password").write_bytes(b"secret\r\n")
        confd.once("etcdv2", "-username", "root", "-password-file", "password")
        assert file.read_text() == "two"


@needs_root
@ours_only
def test_the_nodes_can_come_from_srv_records(confd, keys):
    keys.put("/a", "1")
    file = confd.resource("a", VALUE, keys=["/a"])
    names = Names()
    try:
        names.serve([("m.cluster.test", "127.0.0.1")], [("_etcdv3._tcp.cluster.test", "m.cluster.test", keys.server.client_port)])
        confd.prefix, confd.backend[3] = names.prefix, f"127.0.0.1:{free_port()}"
        assert "no SRV records" in confd.once("-srv-domain", "other.test", status=1)
        confd.once("-srv-domain", "cluster.test")
    finally:
        names.close()
    assert file.read_text() == "1"


# The file

@ours_only
def test_an_unchanged_file_is_left_alone_and_a_changed_one_keeps_its_mode(confd, keys):
    keys.put("/a", "1")
    file = confd.resource("a", VALUE, keys=["/a"], check_cmd="echo check >> ran", reload_cmd="echo reload >> ran")
    file.write_text("old")
    file.chmod(0o640)
    confd.once()
    first = file.stat()
    confd.once()
    assert file.stat().st_ino == first.st_ino and stat.S_IMODE(first.st_mode) == 0o640
    keys.put("/a", "2")
    confd.once("-sync-only", "-keep-stage-file")
    assert file.read_text() == (confd.out / ".a.staged").read_text() == "2"
    assert (confd.directory / "ran").read_text() == "check\nreload\n"


@needs_root
@ours_only
def test_owner_and_group_are_names_and_numbers_override_them(confd):
    first = confd.resource("a", "text", owner="daemon", group="nogroup", mode="04750")
    second = confd.resource("b", "text", owner="daemon", uid=1234, gid=4321)
    confd.resource("c", "text", owner="nobody-at-all")
    assert '/etc/passwd has no \\"nobody-at-all\\"' in confd.once(status=1)
    found = first.stat()
    assert (found.st_uid, found.st_gid, stat.S_IMODE(found.st_mode)) == (pwd.getpwnam("daemon").pw_uid, grp.getgrnam("nogroup").gr_gid, 0o4750)
    assert (second.stat().st_uid, second.stat().st_gid) == (1234, 4321)


@needs_root
@ours_only
def test_an_owner_that_cannot_be_set_gets_a_warning_and_causes_no_further_reload(confd):
    file = confd.resource("a", "text", uid=1234, reload_cmd="echo >> ran")
    confd.prefix = ["setpriv", "--bounding-set", "-chown"]
    for _ in range(2):
        assert "may not give the file to its owner" in confd.once()
    assert file.stat().st_uid == 0 and (confd.directory / "ran").read_text() == "\n" and os.listdir(confd.out) == ["a"]


@ours_only
def test_the_target_of_a_link_is_replaced_and_directories_are_made_on_request(confd):
    link = confd.resource("a", "text")
    link.symlink_to("../target")
    deep = confd.resource("b", "text", dest=str(confd.out / "x/y/b"), make_directories=True)
    confd.resource("c", "text", dest=str(confd.out / "missing/c"))
    os.mkfifo(confd.resource("d", "text"))
    long = confd.resource("e", "text", dest=str(confd.out / ("e" * 255)))
    log = confd.once(status=1)
    assert link.is_symlink() and (confd.directory / "target").read_text() == deep.read_text() == long.read_text() == "text"
    assert "there is no directory" in log and "is not a regular file" in log


@needs_root
@ours_only
@pytest.mark.parametrize("before", ["true", "mount --bind out out && mount -o remount,bind,ro out"], ids=["writable", "read-only directory"])
def test_a_mounted_file_is_rewritten_in_place(confd, before):
    file, source = confd.resource("a", "new", check_cmd="grep new {{.src}}"), confd.directory / "source"
    file.touch()
    source.write_text("a longer old text")
    confd.prefix = ["unshare", "--mount", "sh", "-c", before + ' && mount --bind source out/a && exec "$@"', "sh"]
    confd.once(TMPDIR=str(confd.directory))
    assert source.read_text() == "new" and not list(confd.directory.rglob(".a*"))


@ours_only
def test_the_file_is_synced_before_it_is_checked_and_its_directory_after_the_rename(confd):
    confd.resource("a", "text", check_cmd=["/bin/true"], reload_cmd=["/bin/echo"])
    confd.prefix = ["strace", "-f", "-y", "-o", "trace", "-e", "trace=fsync,rename,renameat,renameat2,execve"]
    confd.once()
    trace = (confd.directory / "trace").read_text()
    places = [trace.index(part) for part in (".a.confd-stage-", 'execve("/bin/true"', "rename", f"<{confd.out}>", 'execve("/bin/echo"')]
    assert places == sorted(places) and trace.count("fsync(") == 2


@ours_only
def test_require_keys_keeps_an_empty_prefix_from_emptying_the_file(confd, keys):
    keys.put("/a/x", "1")
    file = confd.resource("a", keys=["/a", "/b"], require_keys=True)
    file.write_text("old")
    assert "/b has no keys" in confd.once(status=1) and file.read_text() == "old"
    confd.resource("a", keys=["/a", "/b"], require_keys=["/a"])
    confd.once("-require-keys")
    assert file.read_text() == "/a/x=1\n"


@ours_only
def test_noop_prints_a_diff_that_patch_accepts_and_changes_nothing(confd):
    chance = random.Random(SEED)
    texts = {}
    for number in range(30):
        old = [f"line {chance.randrange(9)}\n" for _ in range(chance.randrange(40))]
        new = [line if chance.random() < 0.85 else chance.choice(["", "new\n", line + "more\n"]) for line in old] + [chance.choice(["", "end"])]
        file = confd.resource(f"f{number}", "".join(new), check_cmd="touch out/ran", reload_cmd="touch out/ran")
        file.write_text("".join(old))
        file.chmod(0o644)
        texts[file] = "".join(old), "".join(new)
    diff = confd.run("-onetime", "-noop").stdout
    assert {file: file.read_text() for file in confd.out.iterdir()} == {file: old for file, (old, _) in texts.items()}
    subprocess.run(["patch", "--fuzz=0", f"-p{len(confd.out.parts)}"], input=diff, text=True, cwd=confd.out, check=True, capture_output=True)
    assert {file: file.read_text() for file in confd.out.iterdir()} == {file: new for file, (_, new) in texts.items()}


@ours_only
@pytest.mark.parametrize("form, good, bad", [
    ("json", '{"a": [1, "x"]}\n', ['{"a":\n VALUE}', "{}\n{}", '["VALUE",\n]']),
    ("yaml", "a: 1\n---\n- b\n", ["a: 1\nb: VALUE: x", "---\n--- [VALUE}", "\n" + "[" * 101 + "]" * 101]),
    ("toml", "[a]\nb = 1\n", ["[a]\nb = VALUE"]),
    ("xml", '<?xml version="1.0"?><!-- < --><a b="&lt;"><c/>&#x41;<![CDATA[&]]></a>',
     ["<a>\n</VALUE>", "<a>\n&VALUE</a>", "\n<a b=VALUE/>", "\n<a>"])])
def test_output_format_refuses_a_result_without_quoting_it(confd, keys, form, good, bad):
    keys.put("/a", SECRET)
    file = confd.resource("a", good, keys=["/a"], output_format=form)
    confd.once()
    for text in bad:
        confd.resource("a", text.replace("VALUE", VALUE), keys=["/a"], output_format=form)
        log = confd.once(status=1)
        assert f"not valid {form.upper()} at line 2" in log and SECRET not in log and file.read_text() == good


# Commands

@ours_only
def test_a_failed_check_keeps_the_file_and_its_output_is_shown_only_on_request(confd, keys):
    keys.put("/a", SECRET)
    file = confd.resource("a", VALUE, keys=["/a"], check_cmd="cat {{.src}}; cat {{ .src }} >&2; exit 3", reload_cmd="touch out/ran")
    confd.resource("b", '{{atoi (getv "/a")}}', keys=["/a"])
    file.write_text("old")
    done = confd.run("-onetime", "-log-level", "debug", status=1)
    assert "check_cmd failed: exit status 3" in done.stderr and "b.tmpl:1:" in done.stderr and SECRET not in done.stderr + done.stdout
    assert file.read_text() == "old" and os.listdir(confd.out) == ["a"]
    assert confd.once("-show-command-output", status=1).count(SECRET) == 2


@ours_only
def test_resources_run_in_order_and_share_one_reload_after_the_last_of_them(confd):
    for name, reload in (("a", "one"), ("b", "two"), ("c", "one"), ("d", "{{.dest}}"), ("e", "'{{.ID}}'")):
        confd.resource(name, "text", check_cmd=f"echo {name} >> ran", reload_cmd=f"echo {reload} >> ran")
    confd.once()
    assert (confd.directory / "ran").read_text().split() == ["a", "b", "two", "c", "one", "d", str(confd.out / "d"), "e", "{{.ID}}"]


@ours_only
def test_a_failure_stops_the_others_only_with_fail_fast(confd):
    confd.resource("a", "text", reload_cmd="touch ran")
    confd.resource("b", VALUE)
    last = confd.resource("c", "text", reload_cmd="touch ran")
    confd.once("--failure-mode", "fail-fast", status=1)
    assert not last.exists() and (confd.directory / "ran").exists()
    confd.once(status=1)
    assert last.exists()


@ours_only
def test_the_next_process_repeats_a_failed_reload(confd):
    confd.resource("a", "text", reload_cmd="echo try >> ran; test -e mended")
    confd.once(status=1)
    (confd.directory / "mended").touch()
    confd.once()
    confd.once()
    assert (confd.directory / "ran").read_text() == "try\ntry\n" and os.listdir(confd.out) == ["a"]


@ours_only
def test_a_reload_may_leave_a_daemon_behind(confd):
    confd.resource("a", "text", reload_cmd="sleep 1000 & echo $! > pid")
    confd.once()
    os.kill(int((confd.directory / "pid").read_text()), 9)


@needs_root
@ours_only
def test_simple_commands_work_without_a_shell(confd):
    confd.resource("a", "text", check_cmd="cp {{.src}} 'a b'\\ \"c\"", reload_cmd=["cp", "{{.dest}}", "$d *"])
    confd.resource("b", "text", check_cmd="true && true")
    confd.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind confd.toml "$(realpath /bin/sh)" && exec "$@"', "sh"]
    assert "the command needs a shell" in confd.once(status=1)
    assert (confd.directory / "a b c").read_text() == (confd.directory / "$d *").read_text() == "text"


@ours_only
def test_a_mode_that_makes_sense_only_in_decimal_is_decimal(confd):
    modes = {"644": 0o644, "0600": 0o600, "416": 0o640, "420": 0o644, "384": 0o600, "256": 0o400, "755": 0o755, "0416": 0o416}
    files = {text: confd.resource(text, "text", mode=text) for text in modes}
    confd.once()
    assert {text: stat.S_IMODE(file.stat().st_mode) for text, file in files.items()} == modes


@needs_root
@ours_only
def test_a_user_cannot_point_a_link_at_the_file_of_another(confd):
    link, target = confd.resource("a", "new", uid=1234), confd.directory / "target"
    target.write_text("old")
    link.symlink_to(target)
    os.lchown(link, 1234, 1234)
    assert "another user's link" in confd.once(status=1) and target.read_text() == "old"
    os.chown(target, 1234, 1234)
    confd.once()
    assert target.read_text() == "new"
