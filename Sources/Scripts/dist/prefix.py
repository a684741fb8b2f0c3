"""The files of an installation, as they lie below a prefix such as /usr or /usr/local."""

import os
import pathlib

import completions
import helptext
import manuals
from checkout import NAME, PROGRAMS, ROOT, SUITE


def write(path: pathlib.Path, content: str | bytes, mode: int = 0o644) -> None:
    """Replaces the file in one step, so that a running program keeps the old one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(f".{path.name}.new")
    new.write_bytes(content.encode() if isinstance(content, str) else content)
    new.chmod(mode)
    new.replace(path)


def copy(source: pathlib.Path, target: pathlib.Path) -> None:
    """A file or a folder, without the permissions that it has in the checkout."""
    for path in sorted(source.rglob("*")) if source.is_dir() else [source]:
        if path.is_file():
            write(target / path.relative_to(source), path.read_bytes())


def add_programs(folder: pathlib.Path, *, symbolic: bool) -> None:
    """One executable under the names of all programs."""
    first, *others = PROGRAMS
    write(folder / first, SUITE.read_bytes(), 0o755)
    for program in others:
        (folder / program).unlink(missing_ok=True)
        if symbolic:
            (folder / program).symlink_to(first)
        else:
            os.link(folder / first, folder / program)


def add_service(folder: pathlib.Path, prefix: pathlib.PurePath) -> None:
    """The units, which start the programs below `prefix`, and the sample of the member's settings."""
    for name in ("etcd.service", "etcd-backup.service"):
        unit = (ROOT / "Configs" / name).read_text()
        write(folder / "lib/systemd/system" / name, unit.replace("ExecStart=/usr/bin/", f"ExecStart={prefix / 'bin'}/"))
    copy(ROOT / "Configs/etcd.env", folder / "share" / NAME / "etcd.env")


def add_help(folder: pathlib.Path, version: str, zsh_folder: str = "site-functions") -> None:
    """Manual pages and completions."""
    for program in PROGRAMS:
        helps = helptext.read(program)
        write(folder / f"share/man/man1/{program}.1", manuals.page(helps, version))
        places = {
            "bash": f"bash-completion/completions/{program}",
            "zsh": f"zsh/{zsh_folder}/_{program}",
            "fish": f"fish/vendor_completions.d/{program}.fish",
        }
        for shell, place in places.items():
            write(folder / "share" / place, completions.script(helps[0], shell))


def add_documents(folder: pathlib.Path) -> None:
    """With the names that they have in the checkout, so that their links to each other work."""
    for name in ("README.md", "CHANGELOG.md", "COMPATIBILITY.md", "SECURITY.md", "docs", "Configs"):
        copy(ROOT / name, folder / name)
