"""A configuration directory for `etcd-confd`, and the processes that a test runs on it."""

import copy
import json
import os
import pathlib
import signal
import subprocess

from . import paths
from .waiting import PATIENCE, until

# Every key that a resource sees, one on a line.
LISTING = '{{range gets "/*"}}{{.Key}}={{.Value}}\n{{end}}{{range gets "/*/*"}}{{.Key}}={{.Value}}\n{{end}}'


def toml(values: dict) -> str:
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items())


class Confd:
    """`backend` are the words of the command line that say where the keys are."""

    def __init__(self, directory: pathlib.Path, *backend):
        self.directory, self.backend = directory, list(backend)
        self.out, self.settings, self.log_path = directory / "out", directory / "confd.toml", directory / "log"
        for name in ("conf.d", "templates", "out"):
            (directory / name).mkdir(parents=True)
        self.settings.write_text("")
        # Goes before the command.
        self.prefix: list[str] = []
        self.program = paths.CONFD
        self.process: subprocess.Popen | None = None

    def called(self, name: str) -> "Confd":
        """The same directory, with the program under another name."""
        other = copy.copy(self)
        other.program = self.directory / name
        other.program.symlink_to(paths.CONFD)
        return other

    def resource(self, name: str, template=LISTING, more="", **values) -> pathlib.Path:
        """Returns the file that it writes."""
        (self.directory / "templates" / f"{name}.tmpl").write_text(template)
        values = {"src": f"{name}.tmpl", "dest": str(self.out / name), **values}
        (self.directory / "conf.d" / f"{name}.toml").write_text("[template]\n" + toml(values) + more)
        return pathlib.Path(values["dest"])

    def _call(self, flags, variables) -> dict:
        words = [*self.prefix, self.program, "-confdir", self.directory, "-config-file", self.settings, *self.backend, *flags]
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("CONFD", "ETCD", "NOTIFY_SOCKET"))}
        return {"args": [str(word) for word in words], "env": inherited | variables, "cwd": self.directory, "stdin": subprocess.DEVNULL}

    def run(self, *flags, status=0, **variables) -> subprocess.CompletedProcess:
        done = subprocess.run(**self._call(flags, variables), capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode == status, done.stderr
        return done

    def once(self, *flags, status=0, **variables) -> str:
        """Returns the log."""
        return self.run("-onetime", *flags, status=status, **variables).stderr

    def start(self, *flags, **variables) -> None:
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(**self._call(flags, variables), stdout=log, stderr=log, start_new_session=True)

    def log(self) -> str:
        return self.log_path.read_text()

    def wait(self, condition, what: str):
        return until(condition, lambda: f"{what}\n{self.log()[-3000:]}", pause=0.01)

    def wait_text(self, path: pathlib.Path, text: str) -> None:
        self.wait(lambda: path.read_text() == text, f"{path} has {text!r}")

    def wait_log(self, text: str, count=1) -> None:
        self.wait(lambda: self.log().count(text) >= count, f"the log has {text!r} {count} times")

    def stop(self, number=signal.SIGTERM) -> int:
        self.process.send_signal(number)
        return self.process.wait(PATIENCE)

    def close(self) -> None:
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                os.killpg(self.process.pid, signal.SIGKILL)
                self.process.wait()

    def __enter__(self) -> "Confd":
        return self

    def __exit__(self, *_) -> None:
        self.close()
