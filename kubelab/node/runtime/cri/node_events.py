"""External events on a node's machine, handled as a part of `Runtime`.

A process can be killed, the disk can fill up, PIDs can run out, and root can write a file. None of
these go through the CRI. The kubelet notices them at its next check or through a filesystem
notification.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.node.runtime.cri.api import Sandbox
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.filesystem.disk import Disk, normalize_path
from kubelab.sim.kernel import Component

if TYPE_CHECKING:
    from kubelab.network.kernel import Kernel

# The container name that stands for a pod's sandbox, as in Docker's container names.
SANDBOX = "POD"


class NodeEventsMixin(Component):
    """The part of `Runtime` that handles machine faults and the administrator's changes."""

    containers: dict[str, Container]
    sandboxes: dict[str, Sandbox]
    disk: Disk
    pids_gone: bool
    shortage_causes: dict[str, int | None]

    if TYPE_CHECKING:

        @property
        def kernel(self) -> Kernel: ...

        def reload_files(self) -> None: ...

        def force_kill_container(
            self, container: Container, reason: str = "", ended_by: str = "sigkill"
        ) -> None: ...

    def kill(self, namespace: str, pod: str, container: str) -> None:
        """Kill a container's main process from outside. The name POD selects the sandbox."""
        self.note(pod=f"{namespace}/{pod}", container=container)
        if container == SANDBOX:
            for sandbox in list(self.sandboxes.values()):
                if (sandbox.config.namespace, sandbox.config.name) == (namespace, pod):
                    self.end_sandbox(sandbox)
            return
        for candidate in list(self.containers.values()):
            if (
                candidate.pod == f"{namespace}/{pod}"
                and candidate.config.name == container
                and candidate.running
            ):
                self.note(id=candidate.id[:12])
                self.force_kill_container(candidate)

    def end_sandbox(self, sandbox: Sandbox) -> None:
        """Kill everything in a sandbox and release its IP address."""
        for container in list(self.containers.values()):
            if container.sandbox.id == sandbox.id and container.running:
                self.force_kill_container(container, ended_by="sandbox")
        if sandbox.ready:
            self.kernel.detach(sandbox.id)
            self.sandboxes[sandbox.id] = sandbox._replace(ready=False)

    def fill_disk(self, full: bool = True) -> None:
        """Mark the disk as full or not full. The kubelet notices at its next check."""
        self.disk.full = full
        self.shortage_causes["ephemeral-storage"] = self.world.current if full else None
        self.note(disk="full" if full else "free")
        self.world.announce_fault()

    def take_pids(self, gone: bool = True) -> None:
        """Exhaust the node's PIDs, or make them available again."""
        self.pids_gone = gone
        self.shortage_causes["pids"] = self.world.current if gone else None
        self.note(pids="gone" if gone else "free")
        self.world.announce_fault()

    def write_file(self, path: str, text: str | None) -> None:
        """Write a file on the node's disk, or remove it if `text` is None."""
        path = normalize_path(path)
        directory, _, name = path.rpartition("/")
        self.note(file=path, removed=text is None)
        volume = self.disk.ensure_volume(directory or "/")
        if text is None:
            volume.pop(name, None)
        else:
            volume[name] = text
        self.reload_files()
        self.send(f"kubelet/{self.name.partition('/')[2]}", "file_changed", path)
