"""The private folder with the registry of clusters and the files of the background process."""

from __future__ import annotations

import os
from pathlib import Path

from kubelab.sim.host import storage

HOME_VARIABLE = "KUBELAB_HOME"


def get_path() -> Path:
    """Return the folder named by `KUBELAB_HOME`, or else `local` in kubelab's data folder."""
    return Path(os.environ.get(HOME_VARIABLE) or storage.get_data_folder() / "local").absolute()


def create(path: Path) -> None:
    """Create the folder. Raises OSError if another user could change what is in it."""
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    if hasattr(os, "getuid"):
        status = path.stat()
        if status.st_uid != os.getuid() or status.st_mode & 0o002:
            raise OSError(
                f"{path} must belong to you and must not be writable by other users; "
                f"set {HOME_VARIABLE} to another folder"
            )
        path.chmod(0o700)
