"""Run a real etcd server for a test, with its own data directory and free ports."""

from __future__ import annotations

import contextlib
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.records import Failure
from kubelab.control_plane.etcd.remote.connection import Connection

START_SECONDS = 15


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port


class RealEtcd:
    """A server that can be stopped and restarted with the same address and data."""

    def __init__(self, directory: str) -> None:
        binary = shutil.which("etcd")
        if binary is None:
            pytest.skip("no etcd here to compare with: apt-get install etcd-server")
        client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        self.address = client.removeprefix("http://")
        self.store = f"etcd://{self.address}"
        self.command = [
            binary,
            "--data-dir",
            directory,
            "--listen-client-urls",
            client,
            "--advertise-client-urls",
            client,
            "--listen-peer-urls",
            peer,
            "--initial-advertise-peer-urls",
            peer,
            "--initial-cluster",
            f"default={peer}",
        ]
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Start the server and wait until it responds."""
        quiet = subprocess.DEVNULL
        self.process = subprocess.Popen(self.command, stdout=quiet, stderr=quiet)
        deadline = time.monotonic() + START_SECONDS
        other = Connection(self.address)
        while isinstance(other.call("range", records.RangeRequest(b"\0")), Failure):
            assert time.monotonic() < deadline, "etcd does not come up"
            time.sleep(0.05)
        other.close()

    def stop(self, *, crash: bool = False) -> None:
        """Stop the server, either gracefully or by killing it."""
        if self.process is not None:
            self.process.kill() if crash else self.process.terminate()
            self.process.wait(10)
            self.process = None


@contextlib.contextmanager
def stoppable_etcd() -> Iterator[RealEtcd]:
    """Provide a new server that is not started yet. Skip the test if etcd is not installed."""
    memory = Path("/dev/shm")
    with tempfile.TemporaryDirectory(dir=memory if memory.is_dir() else None) as directory:
        server = RealEtcd(directory)
        try:
            yield server
        finally:
            server.stop()


@contextlib.contextmanager
def real_etcd() -> Iterator[str]:
    """Provide the address of a new, running server."""
    with stoppable_etcd() as server:
        server.start()
        yield server.address
