"""Edit a kubeconfig file while preserving its other entries, comments and permissions.

The file is edited under the same lock that kubectl uses, and is replaced atomically.

Upstream: client-go's tools/clientcmd/config.go; kind's pkg/cluster/internal/kubeconfig.
"""

from __future__ import annotations

import codecs
import contextlib
import os
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from kubelab.api.formats import manifests
from kubelab.sim.host import storage
from kubelab.tools.kubeconfig import splicing
from kubelab.tools.kubeconfig.loader import (
    LIST_FIELDS,
    ConfigError,
    Kubeconfig,
    find_entry,
    read,
    validate_config,
)

LOCK_TIMEOUT_SECONDS = 3.0
# With O_TEMPORARY, Windows deletes the lock when it is closed or its process dies.
LOCK_FLAGS = os.O_CREAT | os.O_EXCL | os.O_WRONLY | getattr(os, "O_TEMPORARY", 0)
# Elsewhere, a lock with these contents is valid only while its process has an flock on it.
LOCK_SIGNATURE = b"kubelab\n"
ENCODINGS = {
    codecs.BOM_UTF8: "utf-8",
    codecs.BOM_UTF16_LE: "utf-16-le",
    codecs.BOM_UTF16_BE: "utf-16-be",
    b"": "utf-8",
}


def edit(path: str, change: Callable[[Any], object]) -> None:
    """Load a file, let `change` modify its contents, and save it. Raises ConfigError or OSError."""
    os.makedirs(os.path.dirname(os.path.abspath(path)), exist_ok=True)
    with lock_file(path):
        # Edit the target of a symlink instead of replacing the link.
        path = os.path.realpath(path)
        is_new = not os.path.exists(path)
        old, data = ({}, {}) if is_new else (read_for_editing(path), read(path))
        change(data)
        if data != old:
            content = b"" if is_new else Path(path).read_bytes()
            mark = next(filter(content.startswith, ENCODINGS))
            text = splicing.rewrite(manifests.decode_text(content), old, data)
            mode = None if content else storage.PRIVATE
            storage.write_file(path, mark + text.encode(ENCODINGS[mark]), mode)


def read_for_editing(path: str) -> dict[str, Any]:
    """Read a file like `loader.read`, but report a syntax error in more detail than kubectl."""
    try:
        return read(path)
    except ConfigError:
        try:
            validate_config(yaml.load(manifests.read_file(path), yaml.BaseLoader), path)
        except (yaml.YAMLError, manifests.ManifestError, RecursionError) as error:
            # The indented lines quote the file, which contains credentials.
            lines = [line.strip() for line in str(error).splitlines() if line[:4].strip()]
            message = " ".join(lines).replace('in "<unicode string>",', "at").rstrip(":")
            raise ConfigError(f'error loading config file "{path}": {message}') from None
        raise


@contextlib.contextmanager
def lock_file(path: str) -> Iterator[None]:
    """Hold the file's lock. Raises ConfigError if another process does not release it in time."""
    lock, deadline = f"{path}.lock", time.monotonic() + LOCK_TIMEOUT_SECONDS
    while True:
        try:
            # client-go uses mode 0, but Windows cannot delete a read-only file.
            handle = os.open(lock, LOCK_FLAGS, 0o600)
            break
        except FileExistsError:
            if time.monotonic() > deadline:
                raise ConfigError(
                    f"{path} is locked by another program; if none is running, remove {lock}"
                ) from None
            remove_stale_lock(path)
            time.sleep(0.05)
        except OSError as error:
            raise OSError(error.errno, error.strerror, path) from None
    try:
        if sys.platform != "win32":
            with contextlib.suppress(OSError, ImportError):
                import fcntl

                fcntl.flock(handle, fcntl.LOCK_EX)
                os.write(handle, LOCK_SIGNATURE)
        yield
    finally:
        if sys.platform != "win32":
            Path(lock).unlink(missing_ok=True)
        os.close(handle)


def remove_stale_lock(path: str) -> None:
    """Remove a file's lock if a kubelab process died while holding it. Other locks stay."""
    if sys.platform != "win32":
        with contextlib.suppress(OSError, ImportError), open(f"{path}.lock", "r+b") as file:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            is_current = os.path.samestat(os.fstat(file.fileno()), os.stat(file.name))
            if is_current and file.read(100) == LOCK_SIGNATURE:
                os.remove(file.name)


def set_entry(data: Any, field: str, row: Any) -> None:
    """Add an entry to a list, replacing any entry with the same name."""
    rows = data.get(field)
    if not rows:
        data[field] = [row]
        return
    for index, existing in enumerate(rows):
        if existing["name"] == row["name"]:
            rows[index] = row
            return
    rows.append(row)


def remove_entry(data: Any, field: str, name: str) -> None:
    """Remove the named entry from a list."""
    row = find_entry(data, field, name)
    if row is not None:
        data[field].remove(row)


def save(config: Kubeconfig, changed: dict[str, Any]) -> None:
    """Write each changed entry to the file that it came from, and new ones to the default file."""
    changes: dict[str, list[tuple[str, str, Any]]] = {}
    for field in LIST_FIELDS:
        names = [row["name"] for rows in (config.data, changed) for row in rows.get(field) or ()]
        for name in dict.fromkeys(names):
            row = find_entry(changed, field, name)
            if row != find_entry(config.data, field, name):
                file = config.origins.get((field, name)) or _choose_file(
                    config, changed, field, row
                )
                changes.setdefault(file, []).append((field, name, row))
    chosen, before = changed.get("current-context") or "", config.data["current-context"]
    if chosen != before:
        files_with_context = [file for file in config.files if _read_current_context(file)]
        file = (
            config.get_default_file() if chosen or not files_with_context else files_with_context[0]
        )
        changes.setdefault(file, []).append(("current-context", "", chosen))
    for file, rows in changes.items():
        edit(file, partial(_apply_changes, rows))


def _choose_file(config: Kubeconfig, changed: Any, field: str, row: Any) -> str:
    """Choose the file for a new entry. A renamed entry stays in its original file."""
    for existing in config.data[field]:
        if (
            existing[field[:-1]] == row[field[:-1]]
            and find_entry(changed, field, existing["name"]) is None
        ):
            return config.origins[field, existing["name"]]
    return config.get_default_file()


def _read_current_context(file: str) -> str:
    return str(read(file).get("current-context") or "") if os.path.exists(file) else ""


def _apply_changes(rows: list[tuple[str, str, Any]], data: Any) -> None:
    for key, value in (("apiVersion", "v1"), ("kind", "Config")):
        data.setdefault(key, value)
    for field, name, row in rows:
        if field == "current-context":
            data[field] = row
        elif row is None:
            remove_entry(data, field, name)
        else:
            set_entry(data, field, row)
