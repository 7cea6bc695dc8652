"""Write a dump to a file atomically. See `files.py` for the format.

The file is compressed unless its name ends in `.json`.
"""

from __future__ import annotations

import errno
import gzip
import json
import os
import tempfile
from pathlib import Path

from kubelab.sim.host import storage
from kubelab.tools.imported.dump import Dump
from kubelab.tools.imported.files import to_document

SIGNATURE = b'{"apiVersion":"v1","kind":"List",'


def save(dump: Dump, path: str | os.PathLike[str]) -> int:
    """Write a dump and return its size in bytes. Raises OSError on failure."""
    data = json.dumps(to_document(dump), separators=(",", ":"), ensure_ascii=False).encode(
        "utf-8", "surrogatepass"
    )
    target = Path(path)
    if target.suffix != ".json":
        data = gzip.compress(data, 6, mtime=0)
    storage.save_file(target, data, SIGNATURE)
    return len(data)


def check_writable(path: str | os.PathLike[str]) -> None:
    """Raise OSError if the file is not writable, so that a save can fail early."""
    target = Path(path)
    storage.refuse_read_only(target)
    if target.is_dir():
        raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), str(path))
    if not target.exists() or target.is_file():
        try:
            tempfile.TemporaryFile(dir=target.resolve().parent).close()
        except OSError as error:
            raise OSError(error.errno, error.strerror, str(target)) from None
