"""Find kubeconfig files and merge them.

A file given with a flag is used alone. Otherwise the files listed in KUBECONFIG are merged, and
`~/.kube/config` is the fallback. Earlier files take precedence, and missing files are ignored.
Relative paths are resolved against the directory of the file that contains them.

Upstream: client-go's tools/clientcmd/loader.go.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.credentials import clientcmd
from kubelab.api.formats import manifests
from kubelab.api.objects import freeze, thaw

KUBECONFIG_ENV_VAR = "KUBECONFIG"
DEFAULT_PATH = "~/.kube/config"
LIST_FIELDS = ("clusters", "users", "contexts")


class ConfigError(ValueError):
    """Raised when a kubeconfig is invalid or cannot be used."""


class Kubeconfig(NamedTuple):
    """The merged configuration, and the file that each entry came from."""

    data: dict[str, Any]
    files: tuple[str, ...]
    origins: dict[tuple[str, str], str]

    def get_entry(self, field: str, name: str) -> dict[str, Any] | None:
        """Return the named cluster, user or context, or None if it does not exist."""
        entry = find_entry(self.data, field, name)
        return None if entry is None else entry.get(field[:-1]) or {}

    def get_base_directory(self, field: str, name: str) -> str:
        """Return the directory that an entry's relative paths are resolved against."""
        return os.path.dirname(os.path.abspath(self.origins.get((field, name), self.files[0])))

    def get_default_file(self) -> str:
        """Return the file for new entries: the first that exists, or else the last one."""
        return get_default_file(self.files)


def get_default_file(files: Sequence[str]) -> str:
    return next(filter(os.path.exists, files), files[-1])


def find_entry(data: Any, field: str, name: str) -> Any:
    """Return the named entry in `clusters`, `users` or `contexts`, or None."""
    return next((row for row in data.get(field) or () if row["name"] == name), None)


def get_loading_precedence(explicit: str = "") -> tuple[str, ...]:
    """Return the kubeconfig paths in order of precedence."""
    if explicit:
        return (explicit,)
    named = [file for file in os.environ.get(KUBECONFIG_ENV_VAR, "").split(os.pathsep) if file]
    return tuple(dict.fromkeys(named)) or (os.path.expanduser(DEFAULT_PATH),)


def load(explicit: str = "") -> Kubeconfig:
    """Load and merge the kubeconfig files. Raises ConfigError or OSError."""
    return merge(get_loading_precedence(explicit))


def merge(files: Sequence[str]) -> Kubeconfig:
    """Load and merge the given files. Raises ConfigError or OSError."""
    return merge_contents({file: read(file) if os.path.exists(file) else {} for file in files})


def merge_contents(files: Mapping[str, Mapping[str, Any]]) -> Kubeconfig:
    """Merge the contents of files, given by path. The first file that sets a value wins."""
    data: dict[str, Any] = {"apiVersion": "v1", "kind": "Config", "current-context": ""}
    origins: dict[tuple[str, str], str] = {}
    lists: dict[str, list[Any]] = {field: [] for field in LIST_FIELDS}
    for file, contents in files.items():
        data["current-context"] = data["current-context"] or contents.get("current-context") or ""
        for field in LIST_FIELDS:
            for row in contents.get(field) or ():
                if (field, row["name"]) not in origins:
                    origins[field, row["name"]] = file
                    lists[field].append(row)
    for field, rows in lists.items():
        data[field] = sorted(rows, key=lambda row: row["name"])
    return Kubeconfig(data, tuple(files), origins)


def read(path: str) -> dict[str, Any]:
    """Read and validate one kubeconfig file. Raises ConfigError or OSError."""
    try:
        data: dict[str, Any] = validate_config(
            manifests.load_configuration(manifests.read_file(path)), path
        )
        return data
    except manifests.ManifestError as error:
        raise ConfigError(f'error loading config file "{path}": {error}') from None


def parse_kubeconfig(text: str, path: str) -> Any:
    """Parse a kubeconfig. Raises ConfigError."""
    try:
        return thaw(_parse_cached(text, path))
    except manifests.ManifestError as error:
        raise ConfigError(f'error loading config file "{path}": {error}') from None


@lru_cache(maxsize=64)
def _parse_cached(text: str, path: str) -> Any:
    """Parse a kubeconfig into an immutable tree, cached because every command reads it."""
    return freeze(validate_config(manifests.load_configuration(text), path))


def validate_config(data: Any, path: str) -> Any:
    """Check that `data` is structured like a kubeconfig, and return it. Raises ConfigError."""
    if problem := clientcmd.check_structure(data):
        raise ConfigError(f'error loading config file "{path}": {problem}')
    return data
