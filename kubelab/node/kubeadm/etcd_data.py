"""etcd's data directory.

A running member keeps its data in memory, and its database file holds a marker. Like an open file,
the marker follows a move and is lost if the file is replaced. When the member stops, it writes its
data to wherever the marker is, so it never overwrites a restored snapshot.

Upstream: server/etcdserver/bootstrap.go and server/storage in etcd.
"""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.node.kubeadm import review
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.process import Process
from kubelab.sim.records.differences import DATA, EMPTY_DATA, Difference, list_notices

# The path of etcd's database within its data directory.
DATABASE = "member/snap/db"
MARKER = "kubelab: the bytes of an open database are not simulated; use etcdctl snapshot save"


class DataDirectory:
    """The directory of one etcd process, whose component is `member`."""

    def __init__(self, process: Process, member: str, flags: Mapping[str, str]) -> None:
        self.process, self.member, self.flags = process, member, flags
        self.path = normalize_path(flags.get("data-dir") or f"{flags.get('name', 'default')}.etcd")
        self.file = f"{self.path}/{DATABASE}"
        self.has_started_empty = False
        self.folder = self.file.rpartition("/")[0]
        self.marker = f"{MARKER} (container {process.container_id[:13]})\n"

    def exists(self) -> bool:
        return self.process.files.is_directory(self.folder)

    def open(self) -> None:
        """Give the member the data in the directory. Raises ValueError with etcd's error."""
        files, runtime = self.process.files, self.process.runtime
        text, known = files.text(self.file), runtime.world.differences.get("etcd", runtime.node)
        try:
            if text is None and (error := self._check_membership()):
                raise ValueError(error)
            if text != runtime.world.components[self.member].kept:
                self._load(text)
            elif any(one.setting == EMPTY_DATA for one in known):
                self.has_started_empty = True
            else:
                review.record_data(runtime)
        except ValueError as problem:
            self.record(DATA, None if text is None else "invalid", str(problem))
            raise
        try:
            files.make_directory(self.folder)
            self._mark()
        except OSError:
            raise ValueError(f"cannot access data directory: {self.path} is not writable") from None

    def reopen(self) -> None:
        """Continue in a saved cluster. Files from earlier releases have no marker yet."""
        runtime = self.process.runtime
        runtime.generated_files[DATABASE] = self.marker
        if runtime.world.components[self.member].kept != self.marker and self.exists():
            self._mark()

    def _mark(self) -> None:
        runtime = self.process.runtime
        self.process.files.write(self.file, self.marker)
        runtime.generated_files[DATABASE] = runtime.world.components[self.member].kept = self.marker

    def _check_membership(self) -> str:
        """Return the error for a member without data that its peers do not expect."""
        parts, name = self.process.runtime.world.components, self.member
        others = (parts[one] for one in list(parts) if one.startswith("etcd-") and one != name)
        peer = next((one for one in others if not one.stopped), None)
        joins = self.flags.get("initial-cluster-state") == "existing"
        if peer is None:
            return "cannot fetch cluster info from peer urls" if joins else ""
        if not joins and "," not in self.flags.get("initial-cluster", ""):
            return "kubelab: a second etcd cluster is not simulated"
        if name not in peer.ids:
            return "error validating peerURLs: member count is unequal"
        if name in peer.published:
            return f"member {peer.ids[name]:x} has already been bootstrapped"
        return ""

    def _load(self, text: str | None) -> None:
        runtime, name = self.process.runtime, self.member
        world, previous = runtime.world, runtime.world.components[name]
        joins = text is None and self.flags.get("initial-cluster-state") == "existing"
        is_marker = text is not None and text.startswith(MARKER)
        fresh = type(previous)(name, members=(name,), joining=joins)
        if text and not is_marker:
            try:
                fresh.restore(text.encode())
            except (ValueError, LookupError, TypeError):
                raise ValueError(f"failed to open database {self.file}: invalid database") from None
        review.record_data(runtime)
        has_peers = "," in self.flags.get("initial-cluster", "") or (
            text is not None and len(previous.raft.members) > 1
        )
        if is_marker or (has_peers and not joins):
            # The member keeps its previous data, and catches up from any others.
            if previous.kept:
                self.record(DATA, None if text is None else "replaced", is_simulated=False)
            return
        if not (text or joins) and DATABASE in runtime.generated_files:
            self.record(EMPTY_DATA, "empty")
        fresh.replace_namesake(world)
        if not joins and len(previous.written):
            fresh.mark_replacement()

    def record(
        self, setting: str, state: str | None, error: str = "", *, is_simulated: bool = True
    ) -> None:
        """Record what has become of the data."""
        runtime = self.process.runtime
        self.has_started_empty = setting == EMPTY_DATA
        values = "the cluster's data", state, is_simulated, error
        difference = Difference("etcd", runtime.node, self._get_host_path(), setting, *values)
        review.record_data(runtime, difference)
        for line in list_notices([difference]):
            self.process.log(line)

    def _get_host_path(self) -> str:
        mounts = {mount.container_path: mount.host_path for mount in self.process.config.mounts}
        return mounts.get(self.path, self.path)

    def fill_copies(self) -> None:
        """Give any new copy of the open database the data that the member has now."""
        if self.process.files.text(self.file) == self.marker and len(self._find_markers()) > 1:
            self.close()
            self._mark()

    def close(self) -> None:
        """Write the member's data to its database, wherever that is now."""
        member = self.process.runtime.world.components[self.member]
        text = member.kept = member.save_snapshot().decode()
        for files, key in self._find_markers():
            old = files[key]
            files[key] = modes.with_permissions(text, modes.get_mode(old), modes.get_owner(old))

    def _find_markers(self) -> list[tuple[dict[str, str], str]]:
        volumes = self.process.runtime.disk.volumes.values()
        return [(files, key) for files in volumes for key in files if files[key] == self.marker]
