"""Adds the contexts of local clusters to kubeconfig files, and removes them again.

An entry that kubelab wrote carries an extension that names its home folder and the context that was
current before. Entries without it, such as those of a real minikube, are never changed.

Upstream: pkg/minikube/kubeconfig in k8s.io/minikube, which marks its entries in the same way.
"""

from __future__ import annotations

import base64
import json
import os
from functools import partial
from typing import Any

from kubelab import storage
from kubelab.cli.background.home import Home
from kubelab.client.kubeconfig import loader, writer
from kubelab.client.kubeconfig.loader import LIST_FIELDS, ConfigError, find_entry
from kubelab.serve.server import Server

EXTENSION = "kubelab"


def build_entries(name: str, server: Server, namespace: str = "") -> dict[str, Any]:
    """Return the cluster, user and context entries of a served cluster, by kubeconfig field."""
    assert server.authority is not None
    authority = base64.b64encode(server.authority.pem).decode()
    context = {"cluster": name, "user": name, **({"namespace": namespace} if namespace else {})}
    return {
        "clusters": {
            "name": name,
            "cluster": {"server": server.url, "certificate-authority-data": authority},
        },
        "users": {"name": name, "user": {"token": server.token}},
        "contexts": {"name": name, "context": context},
    }


def _find_mark(data: Any, name: str) -> Any:
    """Return kubelab's extension of a cluster entry, or None if another program wrote the entry."""
    cluster = (find_entry(data, "clusters", name) or {}).get("cluster") or {}
    rows = cluster.get("extensions") or ()
    return next((row.get("extension") for row in rows if row.get("name") == EXTENSION), None)


def check_name_is_free(path: str, name: str) -> None:
    """Raise ConfigError if a file is invalid or has another program's entry with this name."""
    if os.path.exists(path):
        _check_entries(loader.read(path), path, name)


def _check_entries(data: Any, path: str, name: str) -> None:
    if _find_mark(data, name) is not None:
        return
    # `kubectl config delete-cluster` leaves the other two entries behind, and they are harmless.
    context = (find_entry(data, "contexts", name) or {}).get("context") or {}
    users = [
        (row.get("context") or {}) for row in data.get("contexts") or () if row["name"] != name
    ]
    if (
        find_entry(data, "clusters", name) is not None
        or context.get("cluster", name) != name
        or (find_entry(data, "users", name) and any(row.get("user") == name for row in users))
    ):
        raise ConfigError(
            f"{path} already has an entry named {name!r} that kubelab did not create; rename it, "
            "or use `kubelab shell`, which has a kubeconfig of its own"
        )


class Contexts:
    """Remembers to which files each context was added, and its default namespace in each."""

    def __init__(self, home: Home) -> None:
        self.home = home
        try:
            self.files: dict[str, dict[str, str]] = json.loads(home.contexts_file.read_bytes())
        except (OSError, ValueError):
            self.files = {}

    def add(self, path: str, name: str, server: Server) -> None:
        """Add a context to a file and make it current. Raises ConfigError or OSError."""
        namespace = self.files.setdefault(name, {}).setdefault(path, "")
        self._save()

        def change(data: Any) -> None:
            _check_entries(data, path, name)
            current, mark = data.get("current-context") or "", _find_mark(data, name)
            previous = current if current != name else (mark or {}).get("previous-context", "")
            existing = (find_entry(data, "contexts", name) or {}).get("context") or {}
            entries = build_entries(name, server, existing.get("namespace") or namespace)
            extension = {"home": str(self.home.path), "previous-context": str(previous)}
            if mark is not None and current != name:
                _pass_on_previous_context(data, name, mark)
            entries["clusters"]["cluster"]["extensions"] = [
                {"name": EXTENSION, "extension": extension}
            ]
            data.setdefault("apiVersion", "v1")
            data.setdefault("kind", "Config")
            for field, row in entries.items():
                writer.set_entry(data, field, row)
            data["current-context"] = name

        writer.edit(path, change)

    def remove(self, name: str) -> list[str]:
        """Remove a context from all files, and return the problems that prevented it."""
        problems = []
        for path in self.files.get(name, ()):
            try:
                if os.path.exists(path) and _find_mark(loader.read(path), name) is not None:
                    writer.edit(path, partial(self._remove_entries, path, name))
            except (ConfigError, OSError) as error:
                problems.append(f"the context {name} could not be removed: {error}")
        self._save()
        return problems

    def _remove_entries(self, path: str, name: str, data: Any) -> None:
        mark = _find_mark(data, name)
        if mark is None or mark.get("home") != str(self.home.path):
            return
        context = (find_entry(data, "contexts", name) or {}).get("context") or {}
        self.files[name][path] = str(context.get("namespace") or "")
        _pass_on_previous_context(data, name, mark)
        for field in LIST_FIELDS:
            writer.remove_entry(data, field, name)
        if data.get("current-context") == name:
            data["current-context"] = mark.get("previous-context", "")

    def forget(self, name: str) -> None:
        self.files.pop(name, None)
        self._save()

    def _save(self) -> None:
        storage.write_file(self.home.contexts_file, json.dumps(self.files), storage.PRIVATE)


def _pass_on_previous_context(data: Any, name: str, mark: Any) -> None:
    """Make the contexts that would fall back to this one fall back to its predecessor."""
    for row in data.get("clusters") or ():
        other = _find_mark(data, row["name"])
        if other is not None and other.get("previous-context") == name:
            other["previous-context"] = mark.get("previous-context", "")
