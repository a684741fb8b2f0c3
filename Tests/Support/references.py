"""Writes six pages of docs/reference.

Flags come from the help of the built programs, metrics from their /metrics, and alerts from the rules. The chart's values, doctor's findings and the
exit statuses come from comments in the sources.
"""

import functools
import os
import pathlib
import re
import textwrap
from collections.abc import Iterable

import yaml

from etcdtest import contract, names, paths
from etcdtest.metrics import exposed
from etcdtest.prometheus import RULES

DOCS = paths.ROOT / "docs"
REFERENCE = DOCS / "reference"
FLAGS, METRICS = REFERENCE / "flags.md", REFERENCE / "metrics.md"
CHART_VALUES = paths.ROOT / "Configs/kubernetes/chart/values.yaml"
FINDING_NAMES = paths.ROOT / "Sources/Tools/Doctor/Finding.swift"
NOTICE = "<!-- Written by Tests/Support/references.py. Change the texts at their source, and run `make references`. -->"
WIDTH = 160
# A shorter description is repeated, because that is easier to read than a reference to it.
SHARED_WORDS_MIN = 10
V2 = "ETCDCTL_API=2 etcdctl"
# A flag of upstream etcd is only named, unless its description gives a unit, a limit, a format, a hidden default, a danger or a difference.
WORTH_DESCRIBING = re.compile(r"\b0: \d|[Ss]econds|[Yy]ears|hours|days|at least|\d to \d|jwt,|\$\{|\bhere\b|effect|not given|explicitly|ETCD_|loses")
# Flags that a page of the manual explains, by command and page. The reference links to that page.
EXPLAINED = {
    "etcd": {
        "Failover": "learner-serves-clients leader-priority heartbeat-interval election-timeout",
        "Failover-details": "slow-leader-handover",
        "Sites": "site never-lead",
        "Configuration": "config-file",
        "Configuration-details": "environment-file feature-gates",
        "Cluster-details": "auto-defrag learner-auto-promote",
        "Recovery-details": "auto-disarm-nospace",
        "Performance": "busy-poll-time shared-turns",
        "Resources": "client-threads",
        "Upgrades": "keep-bbolt",
        "Security": "audit-log",
        "Security-details": "json-cert-auth cors host-whitelist",
        "Console": "enable-ui ui-read-only",
    },
    "etcdctl doctor": {"Findings": "certificate-days max-watchers slow-disk slow-link", "Diagnosis": "ignore", "Doctor": "observe"},
    "etcdctl find": {"Usage": "ignore-case show-secrets"},
    "etcdctl import": {"Export": "dry-run prefix prune whole-prefix without-lease"},
    "etcdctl quota set": {"Quotas": "bytes keys warn"},
    "etcdctl site move": {"Sites": "force"},
    "etcdctl site rejoin": {"Sites": "output"},
    "etcdctl site takeover": {"Sites": "dry-run force yes"},
    "etcdctl timeline": {"Diagnosis": "kind since"},
    "etcdctl undo": {"Undo": "all-keys dry-run from identity keep-new kubernetes-namespace match only-missing to without-lease yes"},
    "etcdctl ui": {"Console": "read-only snapshot"},
    "etcd-proxy gateway": {"Proxy-details": "endpoints-auto-sync-interval"},
    "etcd-proxy grpc": {
        "Proxy": "auth-token json-cert-auth", "Proxy-details": "cors endpoints-auto-sync-interval host-whitelist namespace",
    },
    "etcd-backup": {"Backups": "compress continuous encrypt-to user", "S3": "s3-addressing-style s3-cacert s3-endpoint s3-part-mib s3-region"},
    "etcd-backup fetch": {"Backups": "at identity"},
    "etcd-backup list": {"Backups": "identity verify"},
    "etcd-confd": {
        "Confd": "backend file filter interval metrics-addr min-reload-interval onetime prefix-rule reload-signal require-keys "
                 "show-command-output shutdown-timeout stop-signal systemd-notify watch password-file prefix username",
    },
    "etcd-metad": {"Metad": "config listen_manage stale_after trusted_proxies wait_timeout xff"},
}

Row = tuple[str, ...]


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def prose(text: str) -> str:
    """Markdown takes no word of it for a tag or for emphasis."""
    parts = " ".join(text.split()).split("`")
    return "`".join(part if number % 2 else re.sub(r"[<*]|(?<!\w)_", r"\\\g<0>", part) for number, part in enumerate(parts))


def page_path(page: str) -> pathlib.Path:
    (path,) = DOCS.rglob(f"{page.lower()}.md")
    return path


def link(page: str) -> str:
    return f"[{page.replace('-details', ' in detail')}]({os.path.relpath(page_path(page), REFERENCE)})"


def paragraph(text: str) -> str:
    return textwrap.fill(text, WIDTH, break_long_words=False, break_on_hyphens=False)


def table(columns: Row, rows: Iterable[Row]) -> str:
    lines = [columns, ("---",) * len(columns), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)


def bullets(items: Iterable[str]) -> str:
    return "\n".join(textwrap.fill(f"- {item}", WIDTH, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False) for item in items)


def anchor(title: str) -> str:
    return re.sub(r"[^a-z0-9_ -]", "", title.lower()).replace(" ", "-")


def contents(titles: Iterable[str]) -> str:
    return bullets(f"[{title}](#{anchor(title)})" for title in titles)


# Flags

def flag_row(spellings: Iterable[str], default: str, meaning: str) -> Row:
    return " or ".join(code(name) for name in spellings if name), "" if default in ("", "false", "0", "0s") else f" ({code(default)})", prose(meaning)


def long_name(row: Row) -> str:
    return row[0].split("`")[-2]


@functools.cache
def upstream_flags() -> dict[str, set[str]]:
    """The commands of upstream etcd, under the names that they have here, with their flags."""
    proxies = {"command: etcd grpc-proxy start": "etcd-proxy grpc", "command: etcd gateway start": "etcd-proxy gateway"}
    pairs = [(proxies.get(row["section"], "etcd"), row["flag"]) for row in contract.table("flags-etcd.tsv")]
    for row in [*contract.table("ctl.tsv"), *contract.table("ctl-v2.tsv")]:
        pairs.append((f"{row.get('program', V2)} {row['command']}".removesuffix(" (global)"), row["flag"]))
    flags: dict[str, set[str]] = {}
    for command, flag in pairs:
        flags.setdefault(command, set()).add(flag)
    return flags


def is_as_upstream(command: str, row: Row) -> bool:
    if command.startswith(V2):
        return True
    return long_name(row) in upstream_flags().get(command, ()) and not WORTH_DESCRIBING.search(row[2])


def shortened(command: str, row: Row) -> Row:
    """The row with a link in place of its description if a page has that, and with none if upstream etcd has the same flag."""
    for page, flags in EXPLAINED.get(command, {}).items():
        if long_name(row).removeprefix("--") in flags.split():
            assert long_name(row) in page_path(page).read_text(), f"the page {page} does not explain {row[0]}"
            return *row[:2], f"see {link(page)}"
    return (*row[:2], "") if is_as_upstream(command, row) else row


def flag_list(rows: Iterable[Row]) -> str:
    """Flags with the same description share one item. Those without one come first."""
    flags: dict[str, list[str]] = {"": []}
    for name, default, meaning in rows:
        flags.setdefault(meaning, []).append(name + default)
    return bullets(", ".join(group) + (meaning and f": {meaning}") for meaning, group in flags.items() if group)


def member_flags(text: str) -> list[str]:
    """The help of `etcd` has groups of flags with their meaning on the next line, and lists of flags with a remark."""
    blocks = []
    for title, body in re.findall(r"^(\S.*):\n(  --.*\n(?:  .*\n)*)", text, re.M):
        described = re.findall(r"^  (--\S+) '(.*)'\n((?:    .*\n)+)", body, re.M)
        remarks = [
            (flag, "", "now without `experimental-`" if remark == f"now {flag.replace('experimental-', '')}" else remark)
            for flag, remark in re.findall(r"^  (--\S+) +(.*)", body, re.M)]
        rows = [flag_row([flag], default, meaning) for flag, default, meaning in described or remarks]
        blocks += [f"### {title}", flag_list(shortened("etcd", row) if described else row for row in rows)]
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
            rows.append(flag_row([short, flag], default.strip('"'), meaning))
    return rows


def summary(text: str) -> str:
    named = re.match(r"NAME:\n\t.*? - (.*)", text)
    return prose(named[1] if named else text.splitlines()[0]).rstrip(".") + "."


def own_flags(words: tuple[str, ...], text: str) -> list[Row]:
    own = re.split(r"GLOBAL OPTIONS:|Global Flags:", text)[0]
    # The help of etcdctl leaves some of its global flags out.
    return tool_flags(names.output("etcdctl", "options") if words == ("etcdctl",) else re.sub(r"(?ims)^examples:\n.*?\n\n", "", own))


def arguments(words: tuple[str, ...], text: str) -> str:
    usage = re.search(rf"^usage:\n\s+\S+ {' '.join(words[1:])}(.*)", text, re.M | re.I)
    assert usage, f"the help of {words} does not say how it is called"
    return re.sub(r" \[(flags|options)\]", "", usage[1]).strip()


def described_once(title: str, rows: list[Row], sections: dict[Row, str]) -> str:
    """`sections` remembers where each flag was first described. Later commands refer to that place."""
    own, shared = [], {}
    for row in rows:
        first = sections.setdefault(row, title)
        shared.setdefault(first if shortened(title, row) == row else title, []).append(row)
    references = []
    for first, group in shared.items():
        if first == title or sum(len(meaning.split()) for _, _, meaning in group) < SHARED_WORDS_MIN:
            own += group
        else:
            references += [(name, "", f"see [{first}](#{anchor(first)})") for name, _, _ in group]
    return flag_list([shortened(title, row) for row in rows if row in own] + references)


def tool_blocks(program: str, texts: dict[tuple[str, ...], str], sections: dict[Row, str]) -> list[str]:
    """A command gets a section only if it has flags to describe. The others share two lists."""
    blocks = [paragraph(summary(texts[program,])), described_once(program, own_flags((program,), texts[program,]), sections)]
    upstream, plain, detailed = [], [], []
    for words, text in sorted(texts.items()):
        if words[0] != program or len(words) == 1 or not text or "completion" in words or words[1:] == ("version",):
            continue
        title, is_group = " ".join(words), any(other[:-1] == words for other in texts)
        rows = own_flags(words, text)
        if is_group and not rows:
            continue
        call = code(" ".join([*words[1:], "…" if is_group else arguments(words, text)]).strip())
        if title in upstream_flags() and all(is_as_upstream(title, row) for row in rows):
            upstream.append(call + (": " if rows else "") + ", ".join(name + default for name, default, _ in rows))
        elif rows:
            usage = "Its subcommands have these flags too." if is_group else code(arguments(words, text))
            detailed += [f"### {title}", paragraph(f"{summary(text)} {usage}"), described_once(title, rows, sections)]
        else:
            plain.append(f"{call}: {summary(text)}")
    if upstream:
        blocks += ["These commands and their flags are the same as in upstream etcd:", bullets(upstream)]
    if plain:
        blocks += ["These commands have no flags of their own:", bullets(plain)]
    return [block for block in blocks + detailed if block]


def flags_page() -> str:
    texts = names.help_texts()
    blocks = [
        "# Flags", NOTICE,
        paragraph(
            f"This page lists the commands and flags of every program. {link('Configuration')} explains how "
            "a member reads flags from environment variables and files. `etcd grpc-proxy start` and `etcd gateway start` accept the same flags "
            "as `etcd-proxy grpc` and `etcd-proxy gateway`."),
        paragraph(
            "A flag without a description works as in upstream etcd, apart from [the known differences](../../COMPATIBILITY.md). "
            "`etcd --help` and `PROGRAM help COMMAND` describe every flag. Defaults are shown in parentheses, unless they are empty, zero or "
            "false. The commands `version` and `completion` are not listed."),
        contents(names.PROGRAMS),
    ]
    sections: dict[Row, str] = {}
    for program in names.PROGRAMS:
        blocks += [f"## {program}", *(member_flags(texts[program,]) if program == "etcd" else tool_blocks(program, texts, sections))]
    return "\n\n".join(blocks) + "\n"


# Metrics

def metric_rows(text: str) -> list[Row]:
    helps = dict(re.findall(r"^# HELP (\S+) (.*)$", text, re.M))
    return [(code(name), kind, ", ".join(map(code, sorted(labels))), prose(helps[name])) for name, (kind, labels) in sorted(exposed(text).items())]


def metric_blocks(rows: list[Row]) -> list[str]:
    """A metric of upstream etcd is only named."""
    upstream = {code(row["metric"]) for row in contract.table("metrics.tsv")}
    described, kinds = [], {}
    for name, kind, labels, meaning in rows:
        if name in upstream:
            kinds.setdefault(kind, []).append(name + (labels and f" ({labels})"))
        else:
            described.append(f"{name} ({kind}{labels and '; ' + labels}): {meaning}")
    return [bullets(described), *(paragraph(f"{kind.capitalize()}s of upstream etcd: {', '.join(group)}.") for kind, group in sorted(kinds.items()))]


def listed_metrics() -> dict[str, set[str]]:
    """The names in each section of the present page."""
    listed = {}
    for section in METRICS.read_text().split("\n## ")[1:]:
        title, text = section.split("\n", 1)
        upstream = "".join(re.findall(r"(?ms)^\w+ of upstream etcd:.*?(?:\n\n|\Z)", text))
        listed[title] = {*re.findall(r"(?m)^- `(\w+)`", text), *re.findall(r"`(\w+)`", re.sub(r"\([^)]*\)", "", upstream))}
    return {program: own | listed["All programs"] for program, own in listed.items()}


def metrics_page() -> str:
    with names.Services() as services:
        programs = {program: metric_rows(text) for program, text in names.metric_pages(services, listed_metrics()).items()}
    shared = [row for row in programs["etcd"] if all(row in rows for rows in programs.values())]
    sections = {"All programs": shared} | {program: [row for row in rows if row not in shared] for program, rows in programs.items()}
    blocks = [
        "# Metrics", NOTICE,
        paragraph(
            f"This page lists the Prometheus metrics of each program, with their types and labels in parentheses. {link('Monitoring')} explains "
            "where to scrape them. Metrics that begin with `etcd_swift_` do not exist in upstream etcd. A metric with labels may be absent "
            "until it has a value to report. Metrics that upstream etcd also exports are listed without a description; "
            "the `# HELP` lines of `/metrics` describe them."),
        contents(sections),
    ]
    for title, rows in sections.items():
        blocks += [f"## {title}", *metric_blocks(rows)]
    return "\n\n".join(blocks) + "\n"


# Alerts

def with_links(text: str) -> str:
    """The path of a page, with or without an anchor, becomes a link that shows the heading."""
    def titled(path: re.Match[str]) -> str:
        titles = re.findall(r"^#+ (.*)", (DOCS / path[2]).read_text(), re.M)
        found = [title for title in titles if path[3] in (None, anchor(title))]
        assert found, f"there is no heading {path[0]}"
        return f"[{found[0]}]({os.path.relpath(DOCS / path[1], REFERENCE)})"

    return re.sub(r"docs/(([\w/-]+\.md)(?:#([\w-]+))?)", titled, prose(text))


def alerts_page() -> str:
    rules = [rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"] if "alert" in rule]
    # An alert with two severities has two rules with the same texts.
    rows = {(code(rule["alert"]), with_links(rule["annotations"]["action"])) for rule in rules}
    blocks = [
        "# Alerts", NOTICE,
        paragraph(
            "This page lists what to do for each Prometheus alert. When an alert about members fires, run `etcdctl doctor` first: it often "
            f"reports the cause and the commands that fix it ({link('Diagnosis')})."),
        paragraph(
            "Each alert's summary says what is wrong, and identifies the affected member or service. "
            f"[{RULES.name}](../../{RULES.relative_to(paths.ROOT)}) has the thresholds, and {link('Monitoring')} says how to load it."),
        table(("alert", "what to do"), sorted(rows)),
        paragraph(
            "Learners do not count towards the quorum. The rules remember the role of a learner that is down, but only if Prometheus has "
            "scraped it before. Otherwise they treat it as a voter, unless it is a standby. Upstream etcd 3.5 does not export its list of peers. "
            "With that version, the rules remember the role for one day, and `etcdNextFailureStopsWrites` never fires."),
    ]
    return "\n\n".join(blocks) + "\n"


# Chart values

def chart_rows() -> list[Row]:
    """A comment describes all values up to the next comment. The comment at the top of the file is about the file."""
    groups: list[tuple[list[str], list[str]]] = []
    parents: list[str] = []
    for line in CHART_VALUES.read_text().partition("\n\n")[2].splitlines():
        if line.lstrip().startswith("#"):
            if not groups or groups[-1][0]:
                groups.append(([], []))
            groups[-1][1].append(line.strip().removeprefix("#"))
        elif line:
            entry = re.fullmatch(r"((?:  )*)([\w./]+):(?: (.+))?", line)
            assert entry, f"this line of {CHART_VALUES.name} has an unknown form: {line}"
            parents[len(entry[1]) // 2:] = [entry[2]]
            if default := entry[3]:
                groups[-1][0].append(code(".".join(parents)) + ("" if default in ('""', "{}", "[]", "false") else f" ({code(default)})"))
    return [(", ".join(values), with_links(" ".join(comment))) for values, comment in groups]


def chart_values_page() -> str:
    blocks = [
        "# Values of the Helm chart", NOTICE,
        paragraph(
            f"These values configure the Helm chart, which {link('Kubernetes')} introduces. Defaults are shown in parentheses, unless they are "
            "empty or false. Values are never evaluated as templates. If a password or an image tag looks like a number, quote it or pass it with "
            "`--set-string`."),
        table(("values", "meaning"), chart_rows()),
        paragraph(
            "The chart also inherits `global.imageRegistry`, `global.imagePullSecrets`, `global.defaultStorageClass` and `global.storageClass` "
            "from a parent chart."),
    ]
    return "\n\n".join(blocks) + "\n"


# Findings

def finding_rows() -> list[Row]:
    cases = FINDING_NAMES.read_text().partition("enum Name")[2].partition("\n    }")[0]
    rows = []
    for comment, case, name in re.findall(r'((?: +///.*\n)*) +case (\w+)(?: = "(.*)")?', cases):
        parts = re.fullmatch(r"(.+) - Severity: (.+?)(?: - Threshold: (.+))?", " ".join(comment.replace("///", "").split()))
        assert parts, f"the finding {case} needs a comment with its condition and its severity"
        rows.append((code(name or case), parts[2], with_links(parts[1]), parts[3] or ""))
    return rows


def findings_page() -> str:
    blocks = [
        "# Findings of doctor", NOTICE,
        paragraph(
            f"This page lists the problems that `etcdctl doctor` reports. {link('Diagnosis')} shows how to run it. Each cause produces one "
            "finding. For example, a member that lags because of its disk is reported only as `slow-disk`. Any finding becomes critical if the "
            "problem leaves the cluster unable to survive another failure."),
        "The last column shows the alert or other source that the threshold is based on.",
        table(("name", "severity", "condition", "source of the threshold"), finding_rows()),
    ]
    return "\n\n".join(blocks) + "\n"


# Exit statuses

def exit_rows() -> list[Row]:
    """Each row is a paragraph of a doc comment, of the form `Exit status N (PROGRAMS): MEANING`."""
    rows = []
    for source in (paths.ROOT / "Sources").rglob("*.swift"):
        for comment in re.findall(r"/// Exit status ((?:\d|any ).*(?:\n */// .+)*)", source.read_text()):
            parts = re.fullmatch(r"(\d+|128 \+ N|any) \((.+?)\): (.+)", " ".join(comment.replace("///", "").split()))
            assert parts, f"an exit status in {source.name} has an unknown form: {comment}"
            rows.append((parts[1], parts[2], with_links(parts[3])))
    # By number, and within a number the row for all programs first.
    return sorted(rows, key=lambda row: (row[0] == "any", len(row[0]), row[0], row[1].startswith("`"), row[1]))


def exit_statuses_page() -> str:
    blocks = [
        "# Exit statuses", NOTICE,
        paragraph(
            "This page lists the exit statuses of all programs, for use in scripts. For example, `etcdctl cluster status` exits with 1 if the "
            "cluster has no quorum. When a program fails, it writes the reason to standard error."),
        paragraph(
            "Status 0 means that a command completed, that a service was stopped by SIGTERM, or that a member was removed from its cluster. As in "
            "upstream etcd, `get` and `del` exit with 0 even if the key does not exist, and `txn` exits with 0 even if it prints `FAILURE`."),
        "**A write that times out may still be applied.** If a write must not happen twice, read the key before you retry.",
        table(("status", "program", "meaning"), exit_rows()),
        "## Special cases", "Connections and passwords:",
        bullets([
            "If a member does not respond, `etcdctl` exits with 1, not 2.",
            "If the password is wrong, `endpoint health` and `member can-stop` exit with 1, and `snapshot save` exits with 5."]),
        "Individual `etcdctl` commands:",
        bullets([
            "`check` exits with 3 if keys already exist under its prefix.",
            "`watch -i` exits with 3 when it reaches the end of its input. If one of its watches is denied permission, it continues while it has "
            "other watches.",
            "`etcdctl top` exits with 4 if a member does not collect request counts. For example, upstream members do not collect them.",
            "The v2 command `cluster-health` exits with 5 if a member is unhealthy."]),
        "Signals:",
        bullets([
            "`etcd-backup --once` and `etcd-confd --onetime` also exit with 128 + N when signal N interrupts them. `etcd-admin` does the same "
            "after it has undone an interrupted restore.",
            with_links(
                "After a crash or SIGQUIT, a program dies of the signal, which shells and Docker show as 128 + N. Upstream etcd exits with 2. "
                "See docs/reference/report-a-bug.md."),
            "When a signal interrupts `elect` or `ui`, the exit status is 0. The same applies to `lock` if it was started without a command."]),
    ]
    return "\n\n".join(blocks) + "\n"


# By file name. The page of flags reads the page of findings, so it is written later.
PAGES = {
    "findings": findings_page, "flags": flags_page, "metrics": metrics_page, "alerts": alerts_page, "chart-values": chart_values_page,
    "exit-statuses": exit_statuses_page,
}


def write(path: pathlib.Path, text: str) -> None:
    path.write_text(text)
    print(f"wrote {path.relative_to(paths.ROOT)}")


if __name__ == "__main__":
    for name, page in PAGES.items():
        write(REFERENCE / f"{name}.md", page())
