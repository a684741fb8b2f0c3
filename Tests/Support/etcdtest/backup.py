"""The service etcd-backup as a process."""

from . import paths
from .metrics import scrape, values
from .server import Server
from .waiting import until


class Backup(Server):
    """`cluster`: the endpoints that it saves. `to`: where it keeps the backups."""

    ready_text = "serving metrics"

    def __init__(self, cluster: str, to, *flags: str):
        super().__init__(paths.BACKUP, label="backup", flags=("--endpoints", cluster, "--to", str(to), *flags), security=False)

    def arguments(self) -> list[str]:
        return [*self.prefix, str(self.binary), "--listen-urls", self.endpoint, *self.flags]

    def metric(self, name: str) -> dict[frozenset, float]:
        return values(scrape(self), name)


class Recorder(Backup):
    """etcd-backup --continuous."""

    def __init__(self, cluster: str, to, *flags: str):
        super().__init__(cluster, to, "--continuous", *flags)

    def number(self, name: str) -> float:
        return sum(self.metric(name).values())

    @property
    def revision(self) -> int:
        """The last one that is stored."""
        return int(self.number("etcd_backup_changes_revision"))

    def wait_stored(self, revision: int) -> None:
        until(lambda: self.revision >= revision, lambda: f"revision {revision} is stored:\n{self.log_tail()}")

    def wait_backups(self, count: int = 1) -> "Recorder":
        """Counts those of this process."""
        until(lambda: self.number("etcd_backup_verified_total") >= count, lambda: f"{count} backups:\n{self.log_tail()}")
        return self
