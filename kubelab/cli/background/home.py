"""The private folder of the background process, and the files in it."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import BinaryIO

from kubelab.sim.host import storage
from kubelab.tools.kubeconfig import home_folder


class Home:
    """The folder named by `KUBELAB_HOME`, or else `kubelab/local` in the user's data folder."""

    def __init__(self) -> None:
        self.path = home_folder.get_path()
        # The port, certificate and token of the running process.
        self.address_file = self.path / "process.json"
        self.log_file = self.path / "process.log"
        self.clusters = self.path / "clusters"
        self.docker_file = self.path / "docker.kubelab"
        self.old_docker_file = self.path / "docker.pickle"
        # Format 1 of the registry, which is only read in order to migrate it.
        self.contexts_file = self.path / "contexts.json"
        # The kubeconfig of `kubelab shell`, which never contains a real cluster.
        self.kubeconfig = self.path / "kubeconfig"
        # The page that leads a browser to an address with a token.
        self.redirect_file = self.path / "open.html"
        # The options that lead curl from simulated addresses to their loopback ports.
        self.curl_routes = self.path / "curl" / "routes"
        # The hosts of those options, separated by commas, which curl must reach without a proxy.
        self.curl_hosts = self.path / "curl" / "hosts"

    def create(self) -> None:
        """Create the folder. Raises OSError if another user could change what is in it."""
        home_folder.create(self.path)
        for name in ("clusters", "curl", "shell", "bin", "fallback"):
            (self.path / name).mkdir(mode=0o700, exist_ok=True)

    def try_lock(self) -> BinaryIO | None:
        """Take the lock that the process holds for as long as it lives, or return None.

        The operating system releases the lock when its file is closed or its holder dies, so the
        lock tells a running process from a stale address file.
        """
        return storage.try_lock(self.path / "process.lock")

    def is_process_running(self) -> bool:
        lock = self.try_lock()
        if lock is not None:
            lock.close()
        return lock is None


def build_python_command(module: str) -> list[str]:
    """Return the command that calls a module's `main` in this installation of kubelab.

    Unlike `python -m`, it imports nothing from the working directory, where a lab may well have a
    file named `random.py`.
    """
    root = str(Path(__file__).resolve().parents[3])
    code = (
        f"import sys; sys.path[:] = [p for p in sys.path if p] + [{root!r}]; "
        f"from {module} import main; sys.exit(main())"
    )
    return [sys.executable, "-c", code]
