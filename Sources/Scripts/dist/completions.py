"""The scripts with which shells complete commands and flags."""

from checkout import ask
from helptext import Help


def script(help: Help, shell: str) -> str:
    """`help` is that of the program, and `shell` is bash, zsh or fish."""
    program = help.words[0]
    if program != "etcd":
        return ask(program, "completion", shell)
    # `etcd` has only flags, and no command that prints a script.
    flags = [*help.flags, "help", "version"]
    words = " ".join(f"--{flag}" for flag in flags)
    return {
        "bash": f'# bash completion for etcd\ncomplete -o default -W "{words}" etcd\n',
        "zsh": f"#compdef etcd\ncompadd -- {words} || _files\n",
        "fish": "".join(f"complete -c etcd -l {flag}\n" for flag in flags),
    }[shell]
