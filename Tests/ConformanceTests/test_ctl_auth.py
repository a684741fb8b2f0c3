"""`etcdctl auth`, `user` and `role`, ours and the official 3.5.1 with both servers: the same output and exit status, step by step from an
empty server."""

import os
import pty
import re
import signal
import subprocess
import termios

import pytest

from differences import DIFFERENCES
from etcdtest import ctl, paths
from etcdtest.pair import WITH_USERS, Side
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until

pytestmark = pytest.mark.system

ROOT = ["--user", "root:pw"]
FORMATS = ("simple", "json", "fields", "protobuf", "table")


class S:
    def __init__(self, line, *more, stdin="", env=None):
        self.arguments = line.split() + list(more)
        self.stdin, self.env = stdin, env


@pytest.fixture
def server():
    """Makes empty servers, whose passwords take little time."""
    made = []

    def make(program=paths.REFERENCE):
        side = Side("reference", Server(program, flags=WITH_USERS).start())
        made.append(side)
        return side
    yield make
    for side in made:
        side.close()


def play(client, side, steps):
    masks = ctl.Masks(side)
    results = []
    for step in steps:
        done = ctl.run(client, side, step.arguments, stdin=step.stdin, env=step.env)
        out, err = (text.decode("utf-8", "backslashreplace") for text in (done.stdout, done.stderr))
        if "protobuf" in step.arguments:
            out = f"<{len(done.stdout) > 0}>"
        # The official client hides passwords with a program that wants a terminal. It signs in before each command, and logs it when the
        # server has authentication off.
        err = re.sub(r'(?m)^(stty: .*|{"level".*authentication is not enabled.*)\n', "", err)
        results.append((" ".join(step.arguments), done.returncode, masks.text(ctl.contract_of_help(out)), masks.text(err)))
    return results


def every_format(line, *more, **options):
    return [S(f"{line} -w {w}", *more, **options) for w in FORMATS]


STORIES = {
    # As in the chapter on access control of etcd's documentation.
    "tutorial": [
        S("auth status"), S("auth enable"), S("user add root", stdin="pw\npw\n"), S("role add root"), S("user grant-role root root"),
        S("user get root"), S("role add role0"), S("role grant-permission role0 readwrite foo"), S("user add user0:pw0"),
        S("user grant-role user0 role0"), S("user list"), S("auth enable"), S("auth status", *ROOT), S("put foo bar"),
        S("auth status", "--user=root:wrong"),
        S("put foo bar --user user0:pw0"), S("get foo --user=user0 --password=pw0"), S("get foo1 --user=user0:pw0"), S("get foo --user=user0:wrong"),
        S("get foo", env={"ETCDCTL_USER": "user0:pw0"}), S("get foo", env={"ETCDCTL_USER": "user0", "ETCDCTL_PASSWORD": "pw0"}),
        S("get foo --user user0", stdin="pw0\n"), S("get foo --user nobody:pw0"), S("user list --user user0:pw0"), S("user list", *ROOT),
        S("put foo x --user user0:pw0 -w json"), S("watch foo --user user0:wrong"),
        S("auth disable --user user0:pw0"), S("auth disable", *ROOT), S("auth disable"), S("get foo"), S("get foo", *ROOT)],
    "enabling makes root's role": [S("user add root:pw"), S("auth enable"), S("auth status", *ROOT), S("role list", *ROOT), S("user get root", *ROOT)],
    "users": [
        *[S(f"user add u{n}:pw -w {w}") for n, w in enumerate(FORMATS)], S("user add u0:pw"), S("user add"), S("user add a b"), S("user add :pw"),
        S("user add", ""), S("user add a", stdin="x\ny\n"), S("user add a", stdin="\n"), S("user add a", stdin=""), S("user add a", stdin="x\nx\n"),
        S("user add b --interactive=false", stdin="  x  \n"), S("user add c --new-user-password=pw"), S("user add d:e --new-user-password=pw"),
        S("user add f --no-password"), S("user add g:h --no-password"), S("user add", "ü n"), S("role add r1"), S("role add r2"),
        S("user add j:"),
        *[S(f"user grant-role {u} r1 -w {w}") for u, w in zip("abcfu", FORMATS)], S("user grant-role a r2"), S("user grant-role a r1"),
        S("user grant-role a nosuch"), S("user grant-role nosuch r1"), S("user grant-role a"), S("user grant-role a r1 r2"),
        *every_format("user get a"), *every_format("user get a --detail"), S("user get nosuch"), S("user get"), S("user get a b"), *every_format("user list"),
        S("user list x"), *[S(f"user revoke-role {u} r1 -w {w}") for u, w in zip("abcfu", FORMATS)], S("user revoke-role a r1"), S("user revoke-role a"),
        S("user passwd a", stdin="new\nnew\n"), S("user passwd a", stdin="new\nother\n"), S("user passwd a --interactive=false", stdin="new\n"),
        S("user passwd nosuch --interactive=false", stdin="new\n"), S("user passwd"), S("user passwd a b"),
        *every_format("user passwd a --interactive=false", stdin="x\n"), *[S(f"user delete u{n} -w {w}") for n, w in enumerate(FORMATS)],
        S("user delete u0"), S("user delete"), S("user delete a b"), S("user list"), S("user"), S("user add k:" + "x" * 73)],
    "roles": [
        *[S(f"role add r{n} -w {w}") for n, w in enumerate(FORMATS)], S("role add r0"), S("role add"), S("role add a b"), S("role add", ""),
        *every_format("role grant-permission r0 read a"), S("role grant-permission r0 write b c"), S("role grant-permission r0 readwrite d --prefix"),
        S("role grant-permission r0 READ e --from-key"), S("role grant-permission r0 Write", ""), S("role grant-permission r1 read --prefix", ""),
        S("role grant-permission r2 readwrite --from-key", ""), S("role grant-permission r0 read x --prefix --from-key"),
        S("role grant-permission r0 read x y --prefix"), S("role grant-permission r0 read x y --from-key"), S("role grant-permission r0 read x y"),
        S("role grant-permission r0 read z y"), S("role grant-permission r0 execute x"), S("role grant-permission r0 read"),
        S("role grant-permission nosuch read x"), S("role grant-permission r0 write a"), *[S(f"role get r{n}") for n in range(3)],
        *every_format("role get r0"), S("role get r3"), S("role get nosuch"), S("role get"), S("role get a b"), *every_format("role list"), S("role list x"),
        S("role revoke-permission r0 a"), S("role revoke-permission r0 a"), S("role revoke-permission r0 b c"), S("role revoke-permission r0 d --prefix"),
        S("role revoke-permission r0 e --from-key"), S("role revoke-permission r0", ""), S("role revoke-permission r1 --prefix", ""),
        S("role revoke-permission r2 --from-key -w json", ""), S("role revoke-permission r0 x --prefix --from-key"), S("role revoke-permission r0"),
        S("role revoke-permission nosuch x"), S("role get r0"), *[S(f"role delete r{n} -w {w}") for n, w in enumerate(FORMATS)], S("role delete r0"),
        S("role delete"), S("role delete a b"), S("role list"), S("role")],
    "refused arguments": [S("auth"), S("auth enable x"), S("auth disable x"), S("auth status x"), *every_format("auth status"),
                          S("auth enable -w bogus"), S("auth disable")],
}


@pytest.mark.parametrize("name", STORIES)
def test_a_command_s_output_and_status_are_the_official_ones(server, name):
    wanted = play("official", server(), STORIES[name])
    for client, program in (("ours", paths.REFERENCE), ("official", paths.OURS), ("ours", paths.OURS)):
        differences = [pair for pair in zip(wanted, play(client, server(program), STORIES[name])) if pair[0] != pair[1]]
        assert not differences, f"{client} etcdctl with {program}:\n" + "\n".join(
            f"official: {expected}\nours:     {actual}" for expected, actual in differences)


# Official commands with other results, each with its reason.

def outputs(server, *lines):
    """What the last command prints, for each client."""
    results = {}
    for client in ("official", "ours"):
        side = server()
        for line, stdin in lines:
            done = ctl.run(client, side, line, stdin=stdin)
        results[client] = (done.returncode, done.stdout.decode())
    return results["official"], results["ours"]


@pytest.mark.parametrize("name, lines", {
    "enabling authentication when the role root exists": [(["user", "add", "root:pw"], ""), (["role", "add", "root"], ""), (["auth", "enable"], "")],
    "a password from an empty input": [(["user", "add", "i", "--interactive=false"], "")],
    "a permission with a third key": [(["role", "add", "r"], ""), (["role", "grant-permission", "r", "read", "x", "y", "z"], "")],
    "what the role root permits": [(["role", "add", "root"], ""), (["role", "get", "root"], "")],
    "a permission from the first key on": [(["role", "add", "r"], ""), (["role", "grant-permission", "r", "read", "", "z"], ""), (["role", "get", "r"], "")],
}.items(), ids=lambda value: value if isinstance(value, str) else "")
def test_where_ours_differs_with_a_reason(server, name, lines):
    expected = DIFFERENCES[name]
    assert outputs(server, *lines) == (expected.reference, expected.ours), expected.reason


def test_a_password_on_standard_input_may_have_spaces(server):
    side = server()
    ctl.run("ours", side, ["user", "add", "root", "--interactive=false"], stdin=" two words \n")
    assert ctl.run("ours", side, ["auth", "enable"]).returncode == 0
    for client in ("official", "ours"):
        assert ctl.run(client, side, ["user", "list", "--user=root", "--password=two words"]).stdout == b"root\n"


def test_a_watch_goes_on_when_its_member_has_forgotten_the_token(server):
    """Members keep simple tokens in memory alone. The official client's watch ended then (etcd 11954)."""
    side = server()
    for line in (["user", "add", "root:pw"], ["auth", "enable"]):
        assert ctl.run("ours", side, line).returncode == 0
    running = ctl.Running("ours", side, ["watch", "-i", *ROOT])
    for key in ("a", "b"):
        running.type(f"watch {key} --rev=1\n")
        assert ctl.run("ours", side, ["put", key, "1", *ROOT]).returncode == 0
        running.wait_for(lambda out: f"PUT\n{key}\n1\n".encode() in out, f"the first event of {key}")
        side.server.stop()
        side.server.start()
    assert ctl.run("ours", side, ["put", "a", "2", *ROOT]).returncode == 0
    running.wait_for(lambda out: b"PUT\na\n2\n" in out, "the second event of a")
    out, err = running.interrupt()
    assert out.count(b"PUT") == 3 and b"cancel" not in err


@pytest.mark.parametrize("program", [paths.REFERENCE, paths.OURS], ids=["reference", "ours"])
def test_no_write_fails_while_users_and_roles_change(server, program):
    """Each change makes all tokens invalid that were given out before it."""
    side = server(program)
    for line in (["user", "add", "root:pw"], ["auth", "enable"]):
        assert ctl.run("ours", side, line).returncode == 0
    running = ctl.Running("ours", side, ["check", "datascale", "--load=s", "--command-timeout=60s", *ROOT])
    changes = 0
    while running.process.poll() is None:
        assert ctl.run("ours", side, ["role", "add", f"r{changes}", *ROOT]).returncode == 0
        changes += 1
    out, err = running.finish()
    assert running.process.returncode == 0 and b"PASS" in out and changes > 3, (changes, out, err)


def test_a_command_that_needs_no_user_works_without_a_quorum(clusters):
    """The official client signs in first, which needs one: its operators cannot look at a member in trouble."""
    cluster = clusters("3.5.16", "3.5.16", "3.5.16")
    first = Side("reference", cluster.members[0])
    for line in (["user", "add", "root:pw"], ["auth", "enable"]):
        assert ctl.run("ours", first, line).returncode == 0
    for member in cluster.members[1:]:
        member.kill()
    done = ctl.run("ours", first, ["endpoint", "status", *ROOT])
    first.client.close()
    assert done.returncode == 0 and first.server.address in done.stdout.decode()


# Passwords on a terminal.

class Typed:
    """Ours on a terminal of its own."""

    def __init__(self, side, arguments):
        self.terminal, self.inside = pty.openpty()
        os.set_blocking(self.terminal, False)
        self.output = ""
        self.process = subprocess.Popen(
            [paths.ETCDCTL, *arguments, "--endpoints", side.server.address], stdin=self.inside, stdout=self.inside, stderr=self.inside,
            env=ctl.environment(side=side))

    def wait_for(self, text):
        def look():
            try:
                self.output += os.read(self.terminal, 4096).decode()
            except BlockingIOError:
                pass
            return text in self.output
        until(look, lambda: f"{text!r} in {self.output!r}")

    def type(self, text):
        os.write(self.terminal, text.encode())

    def shows_input(self):
        return bool(termios.tcgetattr(self.inside)[3] & termios.ECHO)

    def close(self):
        status = self.process.wait(timeout=PATIENCE)
        shown = self.shows_input()
        os.close(self.inside)
        os.close(self.terminal)
        return status, shown


def test_a_terminal_does_not_show_a_password(server):
    typed = Typed(server(), ["user", "add", "alice"])
    for question in ("Password of alice: ", "Type password of alice again for confirmation: "):
        typed.wait_for(question)
        assert not typed.shows_input()
        typed.type("secret\n")
    typed.wait_for("User alice created")
    assert typed.close() == (0, True)
    assert re.sub(r"\r", "", typed.output) == (
        "Password of alice: \nType password of alice again for confirmation: \nUser alice created\n")


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=lambda number: number.name)
def test_a_terminal_shows_input_again_when_the_question_is_interrupted(server, number):
    typed = Typed(server(), ["get", "a", "--user=alice"])
    typed.wait_for("Password: ")
    typed.type("half")
    typed.process.send_signal(number)
    assert typed.close() == (-number, True)
