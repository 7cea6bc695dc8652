"""Edit a kubeconfig file while preserving its other entries, comments and permissions.

The file is edited under the same lock that kubectl uses, and is replaced atomically. A server can
add a temporary context (`TemporaryContext`), which restores the previous contents when the server
exits.

Upstream: client-go's tools/clientcmd/config.go; kind's pkg/cluster/internal/kubeconfig.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from kubelab import storage
from kubelab.api import manifests
from kubelab.client.kubeconfig.loader import (
    LIST_FIELDS,
    ConfigError,
    Kubeconfig,
    find_entry,
    read,
    validate_config,
)

LOCK_TIMEOUT_SECONDS = 3.0


def edit(path: str, change: Callable[[Any], object]) -> None:
    """Load a file, let `change` modify its contents, and save it. Raises ConfigError or OSError."""
    os.makedirs(os.path.dirname(os.path.abspath(path)), exist_ok=True)
    with lock_file(path):
        # Edit the target of a symlink instead of replacing the link.
        path = os.path.realpath(path)
        try:
            text = manifests.read_file(path) if os.path.exists(path) else ""
        except manifests.ManifestError as error:
            raise ConfigError(f'error loading config file "{path}": {error}') from None
        data, written = _parse_for_editing(text, path)
        change(data)
        storage.write_file(path, written(data), None if os.path.exists(path) else storage.PRIVATE)


def _parse_for_editing(text: str, path: str) -> tuple[Any, Callable[[Any], str]]:
    """Parse a file, and return its contents and a serializer for the same format."""
    with contextlib.suppress(ValueError):
        data = json.loads(text or "{}")
        return validate_config(data, path), lambda data: json.dumps(data, indent=2) + "\n"
    from ruamel.yaml import YAML
    from ruamel.yaml.error import YAMLError

    yaml = YAML()
    yaml.preserve_quotes = True
    yaml.width = 1 << 20
    try:
        data = yaml.load(text.removeprefix("\ufeff"))
    except YAMLError as error:
        message = " ".join(str(error).split())
        raise ConfigError(f'error loading config file "{path}": {message}') from None

    def written(data: Any) -> str:
        out = io.StringIO()
        yaml.dump(data, out)
        return out.getvalue()

    return validate_config({} if data is None else data, path), written


@contextlib.contextmanager
def lock_file(path: str) -> Iterator[None]:
    """Hold the file's lock. Raises ConfigError if another process does not release it in time."""
    lock, deadline = f"{path}.lock", time.monotonic() + LOCK_TIMEOUT_SECONDS
    while True:
        try:
            # client-go uses mode 0, but Windows cannot delete a read-only file.
            os.close(os.open(lock, os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o600))
            break
        except FileExistsError:
            if time.monotonic() > deadline:
                raise ConfigError(
                    f"{path} is locked by another program; if none is running, remove {lock}"
                ) from None
            time.sleep(0.05)
        except OSError as error:
            raise OSError(error.errno, error.strerror, path) from None
    try:
        yield
    finally:
        os.remove(lock)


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


class TemporaryContext:
    """A context that is temporarily added to a file and made the current context."""

    def __init__(self, path: str, name: str, cluster: Any, user: Any) -> None:
        self.path, self.name = path, name
        self.rows = {
            "clusters": {"name": name, "cluster": cluster},
            "users": {"name": name, "user": user},
            "contexts": {"name": name, "context": {"cluster": name, "user": name}},
        }
        # The entries to restore. None for a newly created file, which is left as it is.
        self.before: dict[str, Any] | None = None
        edit(path, self._add_context)

    def _add_context(self, data: Any) -> None:
        if data:
            self.before = {field: find_entry(data, field, self.name) for field in LIST_FIELDS}
            self.before["current-context"] = data.get("current-context") or ""
        for key, value in (("apiVersion", "v1"), ("kind", "Config")):
            data.setdefault(key, value)
        for field, row in self.rows.items():
            set_entry(data, field, row)
        data["current-context"] = self.name

    def end(self) -> None:
        """Remove the context, unless it has been modified. Raises the same errors as `edit`."""
        if self.before is not None and os.path.exists(self.path):
            edit(self.path, self._remove_context)

    def _remove_context(self, data: Any) -> None:
        assert self.before is not None
        if find_entry(data, "clusters", self.name) != self.rows["clusters"]:
            return
        for field in LIST_FIELDS:
            if self.before[field] is None:
                remove_entry(data, field, self.name)
            else:
                set_entry(data, field, self.before[field])
        if data.get("current-context") == self.name:
            data["current-context"] = self.before["current-context"]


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
