"""The templates of etcd-confd: generated ones against Go's text/template, and tables for the functions, the messages and the limits."""

import base64
import contextlib
import dataclasses
import gzip
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

import pytest
import yaml

from etcdtest import paths
from etcdtest.dns import Names
from etcdtest.pair import SEED
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.yaml_texts import LOOKALIKES, PLAIN
from template_generator import DOCUMENT, KEYS, Generator

ALL_KEYS = KEYS | {b"/secret": b"hunter2["}


@pytest.fixture(scope="module")
def etcd():
    with Server(paths.OURS, label="ours") as server:
        server.start()
        with contextlib.closing(Client(server.address)) as client:
            for key, value in ALL_KEYS.items():
                client.call("Put", key=key, value=value)
        yield server


def encoded(template: str) -> bytes:
    return template.encode(errors="surrogateescape")


@dataclasses.dataclass
class Confd:
    """Renders many templates in one run. Template N is the file N.tmpl."""

    directory: pathlib.Path
    member: Server
    log: str = ""

    def render(self, templates, *flags, files=None, environment=None, prefix=()) -> list[bytes | None]:
        """None for a template that has failed."""
        for name in ("conf.d", "templates/parts", "out"):
            (self.directory / name).mkdir(parents=True)
        for name, text in ({f"{number}.tmpl": text for number, text in enumerate(templates)} | (files or {})).items():
            (self.directory / "templates" / name).write_bytes(encoded(text))
        outputs = [self.directory / "out" / str(number) for number in range(len(templates))]
        for output in outputs:
            resource = f'[template]\nsrc = "{output.name}.tmpl"\ndest = "{output}"\nkeys = ["/"]\n'
            (self.directory / "conf.d" / f"{output.name}.toml").write_text(resource)
        words = [*prefix, paths.CONFD, "-onetime", "-backend", "etcdv3", "-node", self.member.address, "-confdir", self.directory, *flags]
        run = subprocess.run(words, env=os.environ | (environment or {}), stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.log = run.stdout.decode(errors="replace")
        results = [output.read_bytes() if output.exists() else None for output in outputs]
        assert run.returncode == (1 if None in results else 0), self.log[-2000:]
        return results

    def error(self, number: int) -> str:
        """From the file's name to the end of the line, without the escapes of the log."""
        # A pattern that begins with plain text is searched many times faster.
        found = re.search(rf"{number}\.tmpl:(?<!\w{number}\.tmpl:).*", self.log)
        return found[0].replace('\\"', '"') if found else ""

    def check(self, table: dict[str, str], *flags, **options) -> None:
        results = self.render(list(table), *flags, **options)
        outputs = [self.error(number) if result is None else result.decode() for number, result in enumerate(results)]
        assert dict(zip(table, outputs, strict=True)) == table

    def check_failures(self, table: dict[str, str], *flags, **options) -> None:
        results = self.render(list(table), *flags, **options)
        wrong = {text[:80]: self.error(n) for n, (text, part) in enumerate(table.items()) if results[n] is not None or part not in self.error(n)}
        assert not wrong


@pytest.fixture
def confd(etcd, tmp_path):
    return Confd(tmp_path / "confd", etcd)


# Go as the oracle


@pytest.fixture(scope="module")
def oracle(tmp_path_factory):
    directory = tmp_path_factory.mktemp("oracle")
    (directory / "memkv").mkdir()
    shutil.copy(pathlib.Path(__file__).with_name("template_oracle.go"), directory / "memkv")
    (directory / "go.mod").write_text("module oracle\ngo 1.19\n")
    (directory / "main.go").write_text('package main\nimport "oracle/memkv"\nfunc main() { memkv.Main() }\n')
    subprocess.run(["go", "build", "-o", "oracle"], cwd=directory, env=os.environ | {"GOCACHE": str(directory / "cache")}, check=True)
    return directory / "oracle"


def ask_go(oracle, templates, environment) -> list[dict]:
    def text(data: bytes) -> str:
        return base64.b64encode(data).decode()

    request = {"Keys": [[text(key), text(value)] for key, value in sorted(ALL_KEYS.items())], "Templates": [text(encoded(t)) for t in templates]}
    return json.loads(subprocess.check_output([oracle], input=json.dumps(request).encode(), env=os.environ | environment))


def compare(confd, oracle, templates, **environment) -> float:
    """Returns the share of the templates that Go renders."""
    answers = ask_go(oracle, templates, environment)
    results = confd.render(templates, environment=environment)
    differences = []
    for number, (template, answer, result) in enumerate(zip(templates, answers, results, strict=True)):
        expected = None if answer["Error"] else base64.b64decode(answer["Output"] or "")
        # Go 1.19 cannot range over an integer yet, and does not look into a list's element that is an index of `slice`.
        is_old = re.search(r"can't iterate over -?\d+$|cannot index slice/array with type interface", answer["Error"])
        if result != expected and not is_old:
            differences.append(f"{template!r}\n  Go:   {answer['Error'] or expected!r}\n  ours: {confd.error(number) or result!r}")
        elif result is None:
            assert re.match(r"\d+\.tmpl:\d+:\d+: ", confd.error(number)), template
    if differences:
        pytest.fail(f"{len(differences)} differ, the shortest:\n" + "\n".join(sorted(differences, key=len)[:3]))
    return sum(not answer["Error"] for answer in answers) / len(answers)


@pytest.mark.parametrize(("kind", "count", "valid_min"), [("template", 1500, 0.4), ("damaged", 1500, 0.1), ("printf", 400, 1), ("json", 400, 0.2)])
def test_generated_templates_give_the_output_of_go_or_fail_where_it_fails(confd, oracle, kind, count, valid_min):
    draw = getattr(Generator(f"{SEED}/{kind}"), kind)
    assert compare(confd, oracle, [draw() for _ in range(count)]) >= valid_min


@pytest.mark.parametrize("zone", ["UTC", "America/St_Johns", "No/Such_Zone"])
def test_times_are_those_of_go(confd, oracle, zone):
    generator = Generator(f"{SEED}/{zone}")
    assert compare(confd, oracle, [generator.time() for _ in range(40)], TZ=zone) == 1


# What the oracle lacks


def test_the_language_has_the_additions_since_go_1_19(confd):
    confd.check({
        "{{range 3}}{{.}}{{end}}": "012",
        "{{range $i := len `ab`}}{{$i}}{{end}}": "01",
        "{{range -1}}x{{else}}none{{end}}": "none",
        "{{range 1000000000000 | add 0}}{{if eq . 2}}{{break}}{{end}}{{.}}{{end}}": "01",
        "{{with ``}}a{{else with 0}}b{{else with $x := `c`}}{{.}}{{$x}}{{else}}d{{end}}": "cc",
        "{{$i := 0}}{{$e := 0}}{{range $i, $e = split `a,b` `,`}}{{end}}{{$i}}{{$e}}": "1b",
        '{{toJson "\\b\\f"}}': '"\\b\\f"',
    })  # fmt: skip


def test_text_outside_actions_is_copied_byte_for_byte(confd):
    confd.check({"": "", "\ufeffa\r\n{{if true -}}\r\nb\r\n{{- end}}\r\n": "\ufeffa\r\nb\r\n", "{{print\r\n`a\r\nb`}}": "a\nb"})


def test_keys_are_listed_as_confd_lists_them(confd):
    confd.check({
        "{{ls `/up`}} {{ls `/up/`}}": "[* a b bb é] [* a b bb é]",
        "{{ls `/up/b`}} {{ls `/up/b/`}} {{ls `/up/a`}}": "[b c] [c] [a]",
        "{{ls `/u`}} {{ls `up`}} {{ls ``}} {{ls `/up//`}}": "[] [] [] [up]",
        "{{lsdir `/app`}} {{lsdir `/up/`}} {{lsdir `/up/b`}} {{lsdir `/up//`}}": "[db] [b] [] []",
        "{{ls `/`}} {{lsdir `/`}}": "[app app-2 secret top up] [app app-2 up]",
        "{{exists `/app/db`}} {{exists `/app/empty`}} [{{getv `/app/empty` `default`}}]": "false true []",
        "{{(gets `/up/?`).Len}} {{getvs `/up/?`}}": "4 [star v:5 y:2 z:1]",
    })  # fmt: skip


def test_each_function_gives_its_documented_result(confd):
    table = {
        "{{$l := split `a,b` `,`}}{{reverse $l}} {{$l}}": "[b a] [a b]",
        "{{$l := split `ccc,a,bb` `,`}}{{sortByLength $l}} {{$l}}": "[a bb ccc] [ccc a bb]",
        "{{reverse (sortKVByLength (gets `/up/b*`))}} {{reverse (gets `/up/b*`)}}": "[{/up/bb x:3} {/up/b y:2}] [{/up/b y:2} {/up/bb x:3}]",
        "{{seq 2 4}} {{seq 1 0}} {{div -9223372036854775808 -1}} {{mod -9223372036854775808 -1}}": "[2 3 4] [] -9223372036854775808 0",
        "{{max 1 `2.5`}} {{min (getv `/app/port`) 9000}}": "2.5 8080",
        "{{default `d` ``}} {{default `d` 0}} {{`v` | default `d`}} {{default 1 .missing}}": "d d v 1",
        "{{coalesce `` 0 (list) `x` `y`}} {{coalesce ``}} {{ternary `y` `n` false}}": "x <no value> n",
        "{{empty nil}} {{empty (dict)}} {{empty 0.0}} {{empty ` `}} {{empty (get `/top`)}}": "true true true false false",
        '{{indent 2 "a\\nb"}}|{{nindent 1 `a`}}|{{indent 2 ``}}|{{indent -1 `a`}}': "  a\n  b|\n a||a",
        "{{squote `it's`}} {{repeat 3 `ab`}}{{repeat -1 `c`}}": "'it''s' ababab",
        "{{snakecase `HTTPServer fooBar`}} {{kebabcase `_a__B2Go`}} {{camelcase `my-HTTP_server`}}": "http_server_foo_bar a-b2-go myHttpServer",
        "{{$m := dict `b` 1 `a` 2}}{{keys $m}} {{values $m}} {{pluck `a` $m (dict) $m}} {{toJson (pluck `z` $m)}}": "[a b] [2 1] [2 2] null",
        "{{$l := list 1}}{{append $l 2}} {{$l}} {{append nil 3}}": "[1 2] [1] [3]",
        "{{filter `^b` (ls `/up`)}} {{filter `:1$` (gets `/up/*`)}}": "[b bb] [{/up/a z:1}]",
        "{{toYaml (list `123e45678` `tRue`)}}": '- "123e45678"\n- "tRue"\n',
        "{{toYaml (dict `a` (list 1 (dict `b` `x` `c` (list))) `d` (dict `e` `true`))}}": 'a:\n- 1\n- b: x\n  c: []\nd:\n  e: "true"\n',
        "{{getenv `SET`}} {{getenv `EMPTY` `d`}} [{{getenv `NOT_SET_AT_ALL`}}]": "é d []",
        "{{hostname}}": socket.gethostname(),
        f"{{{{fileExists `{confd.directory}`}}}} {{{{fileExists `{confd.directory}/none`}}}}": "true false",
        "{{lookupIfaceIPV4 `lo`}} [{{lookupIfaceIPV4 `none0`}}{{lookupIfaceIPV6 `none0`}}]": "127.0.0.1 []",
        "{{lookupIP `127.0.0.1`}} {{lookupIPV6 `0::1`}} {{lookupIPV4 `::1`}}": "[127.0.0.1] [::1] []",
        "{{include `parts/a` (dict `x` 1) | toUpper}} {{include `parts/../parts/b`}}": "A1 SHOP shop",
    }
    confd.check(table, environment={"SET": "é", "EMPTY": ""}, files={"parts/a": "a{{.x}} {{include `parts/b`}}", "parts/b": "{{getv `/app/name`}}"})


def test_yaml_reads_back_as_the_same_value(confd):
    strings = ["", "no", "~", "1", "0x1F", "1_000", "1.5", "10:30", "2020-01-02", "10.0.0.1", "- a", "a: b", "a:", "a #b", "#", " a", "a ", "'", "*x",
               "a\nb", "a\n\nb\n", "a\n\n", " a\nb", "\n", "\t", "é\u2028", "---", "[a]"]  # fmt: skip
    values = [DOCUMENT, strings, {text: [[text]] for text in strings}, *strings]
    results = confd.render([f"{{{{toYaml (fromJson `{json.dumps(value)}`)}}}}" for value in values])
    assert [yaml.safe_load(result) for result in results] == values


def test_yaml_quotes_only_what_a_reader_could_take_for_another_type(confd):
    [result] = confd.render([f"{{{{toYaml (fromJson `{json.dumps({text: [text] for text in LOOKALIKES + PLAIN})}`)}}}}"])
    assert yaml.safe_load(result) == {text: [text] for text in LOOKALIKES + PLAIN}
    quoted = {token.value for token in yaml.scan(result) if isinstance(token, yaml.ScalarToken) and not token.plain}
    plain = {token.value for token in yaml.scan(result) if isinstance(token, yaml.ScalarToken) and token.plain}
    assert (quoted, plain) == (set(LOOKALIKES), set(PLAIN))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
def test_names_are_looked_up_and_sorted(confd):
    table = {
        "{{lookupIP `web.test`}} {{lookupIPV4 `web.test`}} {{lookupIPV6 `web.test`}}": "[127.0.0.10 127.0.0.2 ::1] [127.0.0.10 127.0.0.2] [::1]",
        "{{range lookupSRV `http` `tcp` `web.test`}}{{.Target}}:{{.Port}}/{{.Priority}}/{{.Weight}} {{end}}": "a.test.:81/0/0 b.test.:80/0/0 ",
        "{{$s := index (lookupSRV `` `` `_http._tcp.web.test`) 0}}{{$s}} {{eq $s.Port 81}}": "{a.test. 81 0 0} true",
        "{{lookupIP `none.test`}} {{lookupSRV `a` `tcp` `none.test`}} {{lookupIP ``}}": "[] [] []",
    }
    with contextlib.closing(Names()) as names:
        services = [("_http._tcp.web.test", "b.test", 80), ("_http._tcp.web.test", "a.test", 81)]
        names.serve(hosts=[("web.test", address) for address in ("127.0.0.2", "127.0.0.10", "::1")], services=services)
        confd.check(table, prefix=names.prefix)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
@pytest.mark.parametrize("fault", ["down", "refuses", "refuses the search domain"])
def test_a_lookup_without_an_answer_fails_and_does_not_show_a_value(confd, fault):
    # The server knows the domain "test", and refuses all others.
    name = "web.example" if fault == "refuses" else "web.test"
    calls = ["lookupIP", "lookupIPV4", "lookupIPV6", "lookupSRV `http` `tcp`"]
    table = {f"{{{{{call} `{name}`}}}}": f'the lookup of "{name}" failed: DNS server' for call in calls}
    with contextlib.closing(Names()) as names:
        if fault != "down":
            names.serve()
        if fault == "refuses the search domain":
            names.settings.write_text(names.settings.read_text() + "search example\n")
        confd.check_failures(table | {"{{lookupIP (printf `%x.example` (getv `/secret`))}}": 'of "<hidden>" failed'}, prefix=names.prefix)


def test_encrypted_values_are_read_with_the_keyring(member, client, tmp_path):
    home = tmp_path / "g"
    home.mkdir(mode=0o700)

    def gpg(*words, data=None) -> bytes:
        return subprocess.run(["gpg", "--homedir", home, "--batch", *words], input=data, capture_output=True, check=True).stdout

    try:
        gpg("--passphrase", "", "--quick-generate-key", "app", "rsa2048", "encr")
        (tmp_path / "keyring").write_bytes(gpg("--armor", "--export-secret-keys"))
        for key, value in {b"/c/a": b"one", b"/c/b": b"two"}.items():
            client.call("Put", key=key, value=base64.b64encode(gpg("--encrypt", "--recipient", "app", data=gzip.compress(value))))
    finally:
        subprocess.run(["gpgconf", "--homedir", home, "--kill", "gpg-agent"], check=True)
    client.call("Put", key=b"/plain", value=b"hunter2")
    confd = Confd(tmp_path / "confd", member)
    templates = ["{{cgetv `/c/a`}} {{cget `/c/b`}} {{cgets `/c/*`}}", "{{cgetvs `/c/*`}}", "{{cgetv `/plain`}}"]
    pairs, values, plain = confd.render(templates, "-secret-keyring", tmp_path / "keyring")
    assert pairs == b"one {/c/b two} [{/c/a one} {/c/b two}]" and values in (b"[one two]", b"[two one]")
    assert plain is None and 'cannot decrypt "/plain"' in confd.error(2) and "hunter2" not in confd.log


# Failures


def test_an_error_names_its_place_and_cause(confd):
    table = {
        "a\r\né {{getv `/app/nome`}}": ':2:5: error calling getv: key does not exist: "/app/nome"',
        "{{range ls `/app`}}{{getv (printf `/app/%s/port` .)}}{{end}}": 'key does not exist: "/app/bytes/port"',
        "\n\n {{if true}}\n": ":3:2: unexpected EOF: this {{if}} has no {{end}}",
        "{{toupper `a`}}": ':1:3: function "toupper" not defined; did you mean "toUpper"?',
        "{{add 1 (getv `/app/port`)}}": ":1:9: wrong type for an argument of add; expected int; got string",
        "{{eq (json (getv `/app/json`)).port 8080}}": "float64 and int; write the constant with a decimal point",
        "{{range $i, $e := 3}}{{end}}": "range over an integer takes only one variable",
        "{{if 1}}{{else with 2}}{{end}}": ':1:16: unexpected "with"',
        "{{cgetv `/top`}}": "-secret-keyring",
        "{{include `parts/bad`}}": ":1:3: error calling include: parts/bad:2:3: error calling div: division by zero",
        "{{include `parts/none`}}": '"parts/none": cannot read the template',
        "{{include `parts/self`}}": '"parts/self" includes itself',
        "{{include `../conf.d/0.toml`}}": "is not a file in the templates directory",
        "\udcff\udcfe{\0{\0": "UTF-16",
    }
    confd.check_failures(table, files={"parts/bad": "\n{{div 1 0}}", "parts/self": "{{include `parts/self`}}"})


def test_no_error_shows_a_value(confd):
    uses = ["atoi $s", "parseBool $s", "json $s", "base64Decode $s", "getv $s", "get (print `/app/` (toUpper $s))", "gets $s", "include $s",
            "regexMatch $s ``", "max $s 1", "eq (list $s) (list $s)", "lt $s 1", "$s.x", "call $s", "map (list $s) 1", "index (list) $s",
            "range $s}}{{end", "add $s 1", "filter `` $s"]  # fmt: skip
    confd.check_failures({f"{{{{$s := getv `/secret`}}}}{{{{{use}}}}}": ":1:" for use in uses})
    assert "hunter" not in confd.log.lower()


def test_a_template_past_a_limit_is_refused(confd):
    table = {
        '{{define "t"}}{{template "t"}}{{end}}{{template "t"}}': "maximum depth of 2000",
        '{{define "t"}}{{range 1}}{{with 1}}{{template "t"}}{{end}}{{end}}{{end}}{{template "t"}}': "maximum depth of 2000",
        '{{define "t"}}{{' + "not (" * 490 + "1" + ")" * 490 + '}}{{template "t"}}{{end}}{{template "t"}}': "maximum depth of 2000",
        "{{" + "(" * 5000 + "}}": "limit of 500 levels",
        "{{if 1}}" * 5000: "limit of 500 levels",
        "{{$l := list}}{{range 5000}}{{$l = list $l}}{{end}}": "limit of 500 levels",
        "{{fromJson (repeat 100000 `[`)}}": "limit of 500 levels",
        "{{seq -9223372036854775808 9223372036854775807}}": "limit of 2000000 elements",
        "{{repeat 9223372036854775807 `ab`}}": "limit of 64 MiB",
        "{{indent 9223372036854775807 `a`}}": "limit of 64 MiB",
        "{{join (split (repeat 1000 `a`) ``) (repeat 1000000 `b`)}}": "limit of 64 MiB",
        "{{replace (repeat 1000 `a`) `a` (repeat 1000000 `b`) -1}}": "limit of 64 MiB",
        "{{$s := `a`}}{{range 99}}{{$s = print $s $s}}{{end}}": "limit of 64 MiB",
        "{{range 99}}{{repeat 1000000 `a`}}{{end}}": "output is longer than the limit of 64 MiB",
        "{{$l := list}}{{range 99}}{{$l = list $l $l}}{{end}}": "limit of 1024 MiB",
        "{{$s := repeat 60000000 `a`}}{{range 1000000}}{{$n := len $s}}{{end}}": "limit of 100000000 steps",
        "{{datetime.AddDate 9999 0 0}}": "years 1 to 9999",
        " " * (8 << 20) + "x": "limit of 8 MiB",
    }
    confd.check_failures(table)


def test_appending_takes_constant_time_and_changes_no_earlier_list(confd):
    confd.check({
        "{{$l := list}}{{range 50000}}{{$l = append $l .}}{{end}}{{len $l}} {{index $l 49999}}": "50000 49999",
        "{{$a := list 1}}{{$b := append $a 2}}{{$c := append $a 3}}{{$d := append $b $b}}{{$a}}{{$b}}{{$c}}{{$d}}": "[1][1 2][1 3][1 2 [1 2]]",
        "{{$l := list 1 2}}{{range $l}}{{$l = append $l .}}{{end}}{{$l}}": "[1 2 1 2]",
    })


def test_a_template_within_the_limits_is_rendered(confd):
    deepest = "{{$l := list}}{{range 499}}{{$l = list $l}}{{end}}{{len (print $l)}} {{len (toJson (fromJson (toJson $l)))}} {{len (toYaml $l)}}"
    countdown = '{{define "t"}}{{if .}}{{template "t" sub . 1}}{{else}}' + deepest + '{{end}}{{end}}{{template "t" 990}}'
    confd.check({countdown: "1000 1000 1001", "{{if 0}}" + "{{else if 0}}" * 5000 + "{{else}}last{{end}}": "last"})


def nested_groups(depth):
    return "{{regexMatch `" + "(" * depth + "a" + ")" * depth + "` `a`}}"


def chain_of_includes():
    """Each file includes the next one from inside its deepest block."""
    files = {f"parts/{number}": "{{if 1}}" * 150 + f"{{{{include `parts/{number + 1}`}}}}" + "{{end}}" * 150 for number in range(10)}
    return {**files, "parts/10": "last"}


def test_the_deepest_regular_expression_and_include_fit_the_stack(confd):
    confd.check({nested_groups(100): "true", "{{include `parts/1`}}": "last"}, files=chain_of_includes())


def test_a_deeper_regular_expression_or_include_is_refused(confd):
    table = {nested_groups(20_000): "nested more than 100 deep", "{{include `parts/0`}}": "more than 10 deep"}
    confd.check_failures(table, files=chain_of_includes())
