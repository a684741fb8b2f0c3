"""Writes docs/flags.md from the help of the built programs, and docs/metrics.md from what they show at /metrics while they run."""

import pathlib
import re
import textwrap
from collections.abc import Iterable

from etcdtest import names, paths
from etcdtest.metrics import exposed

FLAGS, METRICS = paths.ROOT / "docs/flags.md", paths.ROOT / "docs/metrics.md"
NOTICE = "<!-- Written by Tests/Support/references.py. Change the texts in the programs, and run `make references`. -->"
WIDTH = 160
FLAG_COLUMNS = ("flag", "default", "meaning")

Row = tuple[str, ...]


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def prose(text: str) -> str:
    """Markdown takes no word of it for a tag or for emphasis."""
    parts = " ".join(text.split()).split("`")
    return "`".join(part if number % 2 else re.sub(r"[<*]|(?<!\w)_", r"\\\g<0>", part) for number, part in enumerate(parts))


def link(page: str) -> str:
    return f"[{page}]({page.lower()}.md)"


def paragraph(text: str) -> str:
    return textwrap.fill(text, WIDTH, break_long_words=False, break_on_hyphens=False)


def table(columns: Row, rows: Iterable[Row]) -> str:
    lines = [columns, ("---",) * len(columns), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)


def contents(titles: Iterable[str]) -> str:
    return "\n".join(f"- [{title}](#{re.sub(r'[^a-z0-9_ -]', '', title.lower()).replace(' ', '-')})" for title in titles)


# Flags

def member_flags(text: str) -> list[str]:
    """The help of `etcd` has groups of flags with their meaning on the next line, and lists of flags with a remark."""
    blocks = []
    for title, body in re.findall(r"^(\S.*):\n(  --.*\n(?:  .*\n)*)", text, re.M):
        described = re.findall(r"^  (--\S+) '(.*)'\n((?:    .*\n)+)", body, re.M)
        if described:
            rows = table(FLAG_COLUMNS, ((code(flag), code(default), prose(meaning)) for flag, default, meaning in described))
        else:
            rows = table(("flag", "remark"), ((code(flag), prose(remark)) for flag, remark in re.findall(r"^  (--\S+) +(.*)", body, re.M)))
        blocks += [f"### {title}", rows]
    return blocks


def tool_flags(text: str) -> list[Row]:
    """The tools print a flag as `--name=default<tab>meaning`, or as `--name type  meaning (default …)`."""
    rows: list[Row] = []
    for short, flag, rest in re.findall(r"^ {2}(?:(-\w), | {4})(--[\w.-]+)(.*)", text, re.M):
        if tabbed := re.fullmatch(r"\[?=(.*?)\t+(.*)", rest):
            default, meaning = tabbed[1].strip("[]"), tabbed[2]
        else:
            spaced = re.fullmatch(r"(?: \w+)? {2,}(.*?)(?: \(default (\"[^\"]*\"|\S+)\))?", rest)
            assert spaced, f"the help of {flag} has an unknown form: {rest}"
            default, meaning = (spaced[2] or "").strip("[]"), spaced[1]
        if flag != "--help":
            rows.append((", ".join(code(name) for name in (short, flag) if name), code(default.strip('"')), prose(meaning)))
    return rows


def summary(text: str) -> str:
    named = re.match(r"NAME:\n\t.*? - (.*)", text)
    return prose(named[1] if named else text.splitlines()[0]).rstrip(".") + "."


def command_blocks(words: tuple[str, ...], text: str) -> list[str]:
    own = re.split(r"GLOBAL OPTIONS:|Global Flags:", text)[0]
    # The help of etcdctl leaves some of its global flags out.
    rows = tool_flags(names.output("etcdctl", "options") if words == ("etcdctl",) else re.sub(r"(?ims)^examples:\n.*?\n\n", "", own))
    flags = [table(FLAG_COLUMNS, rows)] if rows else []
    if len(words) == 1:
        return [paragraph(summary(text)), *flags]
    usage = re.search(r"^usage:\n\s+(.*)", text, re.M | re.I)
    assert usage, f"the help of {words} does not say how it is called"
    return [f"### {' '.join(words)}", paragraph(f"{summary(text)} {code(usage[1].strip())}"), *flags]


def flags_page() -> str:
    texts = names.help_texts()
    blocks = [
        "# Flags", NOTICE,
        paragraph(
            f"The commands and flags of every program. `PROGRAM help COMMAND` adds details and examples. {link('Configuration')} says how "
            "a member takes its flags from variables and files. `etcd grpc-proxy start` and `etcd gateway start` have the flags of `etcd-proxy grpc` "
            "and `etcd-proxy gateway`."),
        contents(names.PROGRAMS),
    ]
    for program in names.PROGRAMS:
        blocks.append(f"## {program}")
        if program == "etcd":
            blocks += member_flags(texts[program,])
            continue
        for words in sorted(words for words in texts if words[0] == program):
            is_group = len(words) > 1 and any(other[:-1] == words for other in texts)
            if texts[words] and not is_group and "completion" not in words:
                blocks += command_blocks(words, texts[words])
    return "\n\n".join(blocks) + "\n"


# Metrics

def metrics_page() -> str:
    with names.Services() as services:
        pages = names.metric_pages(services)
    blocks = [
        "# Metrics", NOTICE,
        paragraph(
            f"What the programs export to Prometheus; {link('Monitoring')} says where. The official etcd has no metrics that begin with "
            "`etcd_swift_`. A metric with labels may be absent until there is something to count."),
        contents(pages),
    ]
    for program, text in pages.items():
        helps = dict(re.findall(r"^# HELP (\S+) (.*)$", text, re.M))
        rows = [
            (code(name), kind, ", ".join(map(code, sorted(labels))), prose(helps[name])) for name, (kind, labels) in sorted(exposed(text).items())]
        blocks += [f"## {program}", table(("metric", "type", "labels", "meaning"), rows)]
    return "\n\n".join(blocks) + "\n"


def write(path: pathlib.Path, text: str) -> None:
    path.write_text(text)
    print(f"wrote {path.relative_to(paths.ROOT)}")


if __name__ == "__main__":
    write(FLAGS, flags_page())
    write(METRICS, metrics_page())
