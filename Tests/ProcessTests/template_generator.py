"""Draws templates for test_confd_templates.py: mostly valid ones, and the same with a slip of the hand. They use only functions that
template_oracle.go has, and none that asks the network."""

import json
import random
import re
import struct

DOCUMENT = {"name": "web", "port": 8080, "big": 12345678, "ratio": 0.25, "on": True, "none": None, "tags": ["a", "<b>", 3, None], "deep": {"x": {}}}
KEYS = {
    b"/app/name": b"shop", b"/app/port": b"8080", b"/app/empty": b"", b"/app/on": b"true", b"/app/json": json.dumps(DOCUMENT).encode(),
    b"/app/text": "Grüße, 世界\r\n\t\"<&>' 😀".encode(), b"/app/bytes": b"a\xff\xc3(\x00\x7f", b"/app/list": b'[1, "two", [3], {"k": null}]',
    b"/app/db/host": b"10.0.0.1", b"/app-2/x": b"dash", b"/up/a": b"z:1", b"/up/b": b"y:2", b"/up/bb": b"x:3", b"/up/b/c": b"w:4",
    "/up/é".encode(): b"v:5", b"/up/*": b"star", b"/top": b"level",
}  # fmt: skip
STRINGS = r"""
    "" "a" "abc" "a,b,,c" "," "Hello\x20World" "/a/b/../c/" "12" "-7" "+3" "true" "é" "ßǆİ" "\u00a0\u2028" "\xff" "\101\t\n" "\U0001F600" "}}" "{{"
    `a\b` `"` "`" "it's" "<a&b=c>" "YWJj" "YQ==" "YQ" "\\" "\x00\x7f" "name" "tags" "none"
""".split()
INTEGERS = "0 1 2 3 -1 +2 7 10 65 255 -42 0x1F 0XfE 0o17 017 0b101 1_000 0x_f 'a' '\\n' '世' '\\'' '\\x80' 128512 9223372036854775807".split()
FLOATS = "0.0 -0.0 1.0 1.5 -2.25 .5 5. 1e3 1e6 1E21 1e-7 123456.789 0.000012345 2.5 0.125 99.995 0x1p-2 0x1.8P3 1_0.0_1 5e-324 1e308 09.5".split()
ODD = "nil . $ 2i 1+2i -1.5-0i 0i 9223372036854775808 -9223372036854775808 -0x1e 1e400 08 1__0 0x 0x1.8 1_ 'ab' '' .Key .x.y $.z".split()
TEXTS = ["", " ", "\n", "text", "  two  words \r\n", "}}", "{ { ", "é", "\t-", "\udcfe"]
GLOBS = r"/up/* /up/? /up/b* /*/* /* /up/[a-b] /up/[^a]* /up/\* /up/*/c /up/b[/]c /*p*/*e /app/*t*t /none/* /up/[ /up/[]a] /up/[a-] * /top".split()
JSON_PARTS = r"""{ } [ ] , : "a" "b" "\ud83d\ude00" "\ud83d" "\u00e9\/" "\x" 1 -0 1.5e3 1e21 1e-7 01 1. 1e999 true null nul""".split() + [" "]
LAYOUT_PARTS = """2006 06 January Jan Janet 01 1 Monday Mon Month 02 2 _2 __2 002 _2006 15 03 3 04 4 05 5 PM pm MST -07 -0700 -07:00 -070000
    -07:00:00 Z07 Z0700 Z07:00 .000 .999 ,000000 .999999999 .0001 - : T x 0 7 _""".split()
SLIPS = [*"{}()|.,:=$\"'`-\\ \n01e_x", "{{", "}}", "{{end}}", "{{else}}", "{{break}}", "/*", "*/", " -}}", "{{- ", ":=", " nil", "\r", "é"]


class Generator:
    def __init__(self, seed: str):
        self.random = random.Random(seed)
        self.variables: list[tuple[str, str]] = []
        self.dot = "any"
        self.loops = 0
        self.defined: list[str] = []

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def some(self, draw, most: int, separator: str = "") -> str:
        return separator.join(draw() for _ in range(self.random.randint(0, most)))

    # Expressions

    CALLS = {
        "string": [
            "getv <key>", "getv <key> <string>", "base <string>", "dir <string>", "toUpper <string>", "toLower <string>", "nospace <string>",
            "join <strings> <string>", "replace <string> <string> <string> <small>", "trimPrefix <string> <string>", "trimSuffix <string> <string>",
            "quote <string>", "base64Encode <string>", "base64Decode <string>", "sha256sum <string>", "print <any> <any> <any>", "print",
            "println <any> <any>", "printf <format> <any> <any>", "html <any> <any>", "js <any>", "urlquery <any>", "toJson <any>",
            "toPrettyJson <any>", "slice <string> <small>", "slice <string> 0 <small>", "index <strings> <small>", "<pair>.Key", "<pair>.Value",
            "or <string> <string>", "regexFind <regexp> <string>", "regexReplaceAll <regexp> <string> `[$1|${0}]`",
        ],
        "int": ["add <int> <int>", "sub <int> <int>", "mul <int> <int>", "div <int> <int>", "mod <int> 2.0", "len <string>", "len <strings>",
                "len <map>", 'atoi (getv "/app/port")', "atoi <string>"],
        "bool": ["not <any>", "eq <int> <int> <int>", "eq <string> <string>", "eq <any> <any>", "ne <any> nil", "ne <float> <float>",
                 "lt <int> <int>", "le <string> <string>", "gt <float> <float>", "ge <int> (index `abc` 1)", "lt <any> <any>", "exists <key>",
                 "contains <string> <string>", "hasKey <map> <string>", "parseBool <string>", "regexMatch <regexp> <string>"],
        "strings": ["split <string> <string>", "getvs <glob>", "keys <map>", "sortByLength <strings>", "slice (split `a,b,c` `,`) <small> <small>"],
        "pair": ["get <key>"],
        "pairs": ["gets <glob>", "sortKVByLength <pairs>"],
        "map": ['json (getv "/app/json")', "map <string> <any> `name` <any>", "map", "json `null`"],
        "list": ["list <any> <any>", "list", 'jsonArray (getv "/app/list")', "seq <small> <small>", "slice (list 1 `b` nil) 1 <small> <small>"],
        "other": ["and <any> <any>", "or <any> <any> <any>", "or <any> (div 1 0)", "<map>.name", "<map>.tags", "<map>.none", "<map>.deep.x.y",
                  "<map>.big", "<map>.none.x", "index <map> <string>", "index <map> `tags` <small>", "index <string> <small>", "index <any>",
                  "index <list> <small>", "len <any>", "call <any>"],
    }  # fmt: skip
    KINDS = [*CALLS, "float", "string", "int"]

    def literal(self, kind: str) -> str | None:
        match kind:
            case "string" | "int" | "float" | "bool":
                return self.pick(*{"string": STRINGS, "int": INTEGERS, "float": FLOATS, "bool": ["true", "false"]}[kind])
            case "small":
                return self.pick("0", "0", "1", "1", "2", "3", "-1")
            case "key":
                return "`" + self.pick(b"/missing", *KEYS).decode() + "`"
            case "glob":
                return f"`{self.pick(*GLOBS)}`"
            case "format":
                return "`" + self.directive() + self.pick("", "|", "%%") + self.directive() + "`"
            case "regexp":
                return f"`{self.pick('', '', '(?i)', '(?s)', '(?U)', '^')}{self.regexp(2)}{self.pick('', '', '$')}`"
        return None

    def operand(self, kind: str, depth: int) -> str:
        if kind == "any":
            return self.pick(*ODD[:7]) if self.chance(0.08) else self.operand(self.pick(*self.KINDS), depth)
        if kind in self.KINDS and self.chance(0.01):
            return self.pick(*ODD, *STRINGS[:3], *FLOATS[:4])
        known = [name for name, known_kind in [*self.variables, (".", self.dot)] if known_kind == kind]
        if known and self.chance(0.5):
            return self.pick(*known)
        literal = self.literal(kind)
        return literal if literal and (kind not in self.CALLS or depth <= 0 or self.chance(0.5)) else f"({self.pipeline(kind, depth - 1)})"

    def pipeline(self, kind: str, depth: int = 2) -> str:
        if kind not in self.CALLS:
            return self.operand(kind, depth)
        words = [re.sub(r"<(\w+)>", lambda found: self.operand(found[1], depth), word) for word in self.pick(*self.CALLS[kind]).split(" ")]
        if len(words) > 1 and words[-1].count("(") == words[-1].count(")") and self.chance(0.25):
            return words[-1] + self.pick(" | ", "|") + " ".join(words[:-1])
        return self.pick(" ", " ", "  ", "\n\t").join(words).replace("..Key", ".Key").replace("..Value", ".Value")

    def directive(self) -> str:
        def index() -> str:
            return self.pick("[1]", "[2]", "[3]", "[0]", "[x]", "[") if self.chance(0.04) else ""

        width = self.pick("", "", "", "1", "6", "12", "24") if self.chance(0.97) else "*"
        precision = self.pick("", "", "", "", ".", ".0", ".1", ".2", ".5", ".14", ".20") if self.chance(0.97) else ".*"
        flags = self.some(lambda: self.pick(*"+-# 0"), 2)
        return "%" + flags + index() + width + precision + index() + self.pick(*"vvvvssddqqxxXbcoOUeEffFggGtTw!é")

    def regexp(self, depth: int) -> str:
        """Never matches the empty string, so that it may be repeated."""

        def atom() -> str:
            if depth > 0 and self.chance(0.25):
                return f"({self.pick('', '?:')}{self.regexp(depth - 1)}|{self.regexp(depth - 1)})"
            return self.pick("a", "b", "l", ",", "é", ".", r"\d", r"\w", r"\s", r"\W", "[a-c]", "[^,]", "[[:upper:]]", r"\pL", r"\.")

        return atom() + self.pick("", "+", "+?", "{1,2}") + self.some(lambda: atom() + self.pick("", "*", "?", "*?", r"\b"), 2)

    # Actions

    def action(self, inside: str) -> str:
        return self.pick("{{", "{{", "{{ ", "{{- ", "{{-\n") + inside + self.pick("}}", "}}", " }}", " -}}", "  -}}")

    def nodes(self, depth: int, dot: str | None = None) -> str:
        outer = (list(self.variables), self.dot)
        self.dot = dot or self.dot
        text = "".join(self.pick(*TEXTS) + self.node(depth) for _ in range(self.random.randint(1, 2))) + self.pick(*TEXTS)
        self.variables, self.dot = outer
        return text

    def node(self, depth: int) -> str:
        kind = self.pick(*self.KINDS)
        match self.random.randrange(12 if depth > 0 else 8):
            case 0:
                source = self.pipeline(kind, 1)
                name = self.pick("$a", "$b", "$é_1")
                self.variables = [variable for variable in self.variables if variable[0] != name] + [(name, kind)]
                return self.action(name + self.pick(" := ", ":=") + source)
            case 1 if self.variables:
                name, kind = self.pick(*self.variables)
                return self.action(f"{name} = {self.pipeline(kind, 1)}") + self.action(name)
            case 2 if self.loops:
                return self.action("if " + self.pipeline("bool", 1)) + self.action(self.pick("break", "continue")) + self.action("end")
            case 3 if self.defined:
                return self.action(f'template "{self.pick(*self.defined)}" {self.pick("", self.pipeline(kind, 1))}')
            case 4:
                return self.pick("{{/* a }} comment */}}", "{{- /*\n*/ -}}", self.action("."), self.action("$"))
            case 8 | 9:
                return self.choice(kind, depth - 1)
            case 10 | 11:
                return self.loop(depth - 1)
        return self.action(self.pipeline(kind, self.pick(0, 1, 2)))

    def ending(self, depth: int) -> str:
        return (self.action("else") + self.nodes(depth) if self.chance(0.4) else "") + self.action("end")

    def choice(self, kind: str, depth: int) -> str:
        if self.chance(0.4):
            return self.action("with " + self.pick("", "$w := ") + self.pipeline(kind, 1)) + self.nodes(depth, kind) + self.ending(depth)
        more = self.some(lambda: self.action("else if " + self.pipeline("bool", 1)) + self.nodes(depth), 1)
        return self.action("if " + self.pipeline(kind, 1)) + self.nodes(depth) + more + self.ending(depth)

    def loop(self, depth: int) -> str:
        kind, element = self.pick(("strings", "string"), ("pairs", "pair"), ("map", "other"), ("list", "other"))
        declaration, shown = self.pick(("", ""), ("$e := ", "{{$e}}"), ("$i, $e := ", "{{$i}}={{$e}}"), ("$i ,$e:=", "{{$e.x}}"))
        head = self.action("range " + declaration + self.pipeline(kind, 1)) + shown
        self.loops += 1
        body = self.nodes(depth, element)
        self.loops -= 1
        return head + body + self.ending(depth)

    # Whole templates

    def template(self) -> str:
        self.defined, text = [], ""
        for name in self.random.sample(["t", "u", "t"], self.pick(0, 0, 0, 1, 2)):
            opening = self.pick(f'define "{name}"', f"block `{name}` {self.pipeline('string', 0)}")
            is_blank = self.chance(0.2)
            text += self.action(opening) + (" " if is_blank else self.nodes(1)) + self.action("end")
            # A blank definition can be replaced by one that calls itself, and Go takes minutes to unwind endless recursion in a loop.
            self.defined += [] if is_blank else [name]
        return text + self.nodes(2)

    def damaged(self) -> str:
        text = self.template()
        start = self.random.randrange(len(text))
        return text[:start] + self.pick("", self.pick(*SLIPS)) + text[start + self.pick(0, 1, 1, 2, 5) :]

    def printf(self) -> str:
        def value() -> str:
            bits = struct.unpack("d", struct.pack("Q", self.random.randrange(0x7FF << 52)))[0]
            decimal = round(self.random.uniform(-2, 2) * 10 ** self.random.randint(-3, 8), self.random.randint(0, 5))
            plain = self.pick(*STRINGS), self.pick(*INTEGERS), self.pick(*FLOATS), repr(bits), repr(decimal), "nil", "1.5-2i", "true", "(index `é` 1)"
            return self.pick(*plain, "(gets `/up/?`)", '(json (getv "/app/json"))', "(seq 1 0)", "(seq 9 11)", "(list nil `x` 1.0)")

        return "".join(f"{{{{printf `{self.directive()}` {value()} {self.pick('', '', '', value())}}}}}\n" for _ in range(10))

    def json(self) -> str:
        def document(depth: int) -> str:
            if depth == 0 or self.chance(0.3):
                return self.pick(*JSON_PARTS[6:])
            if self.chance(0.5):
                return "[" + self.some(lambda: document(depth - 1), 2, ", ") + self.pick("]", "]", " ]", self.pick(*JSON_PARTS))
            return "{" + self.some(lambda: self.pick(*JSON_PARTS[6:9]) + ":" + document(depth - 1), 2, ",") + "}"

        return f"{{{{$v := {self.pick('fromJson', 'fromJson', 'json', 'jsonArray')} `{document(2)}`}}}}{{{{$v}}}} {{{{toPrettyJson $v}}}}"

    def time(self) -> str:
        """A drawn instant: the present, rounded down to a multiple of 200 years, which is in the year 2000, and moved on."""
        start = f"((datetime.Truncate {200 * 365 * 86400 * 10**9}).Add {self.random.randrange(36 * 365 * 86400 * 1000) * 10**6})"
        layout = "".join(self.pick(*LAYOUT_PARTS) + self.pick("", " ") for _ in range(6))
        uses = ["$t", "$t.UTC", f"$t.Format `{layout}`", f"$t.UTC.Format `{layout}`", "$t.AddDate 1 -14 40", "$t.Round 3.6e12", "toJson $t",
                "$t.Sub ($t.Add -90061500000000)", "($t.Sub ($t.Add 5.4e12)).Hours", "$t.Before ($t.Add 1)", "$t.Equal $t.UTC", "$t.Location",
                "printf `%v %d %02d %s %T` $t.Month $t.Month $t.Day $t.Weekday $t.Unix", "eq $t.Month 3", "$t.Month.String", "$t.UnixNano",
                "print $t.Year $t.YearDay $t.Hour $t.Minute $t.Second $t.Nanosecond $t.UnixMilli $t.UnixMicro $t.IsZero"]  # fmt: skip
        return f"{{{{$t := {start}}}}}" + "".join(f"{{{{{use}}}}}\n" for use in uses)
