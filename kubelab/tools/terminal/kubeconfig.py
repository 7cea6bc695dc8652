"""The terminal's kubeconfig, which selects a cluster and a user for each kubectl command.

While the terminal has only the cluster that it was opened for, it shares that cluster's kubeconfig,
so that `Cluster.kubectl` sees the same default namespace. `~/.kube/config` mirrors it in both
directions: kubelab rewrites the file after a change, and kubectl adopts the learner's edits.
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import freeze, thaw
from kubelab.node.programs.shell.language.script import Script
from kubelab.node.runtime.filesystem.files import DiskFull
from kubelab.tools.kubeconfig import access, loader, writer
from kubelab.tools.kubeconfig.loader import ConfigError
from kubelab.tools.kubectl import identity
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.printers import output
from kubelab.tools.terminal.computer import HOME, Computer, get_computer
from kubelab.tools.terminal.files import TerminalFiles

DEFAULT_PATH = f"{HOME}/.kube/config"
LISTS = ("clusters", "contexts", "users")
REFUSED = "The connection to the server {} was refused - did you specify the right host or port?"


def load_default(computer: Computer) -> dict[str, Any]:
    """Return the kubeconfig that applies unless a command names a file."""
    return computer.kubeconfig or computer.home.kubeconfig or identity.build_default_config()


def update_file(computer: Computer) -> None:
    """Write `~/.kube/config` if it is missing or outdated. Edits that are pending are kept."""
    files, config = TerminalFiles(computer.shell), freeze(load_default(computer))
    text, (synced_text, synced_config) = files.text(DEFAULT_PATH), computer.synced_kubeconfig
    if text is None or (text == synced_text and config != synced_config):
        text = output.to_yaml(config)
        # The learner may have put a directory in its place.
        with contextlib.suppress(OSError, DiskFull):
            files.create_file(DEFAULT_PATH, text)
            computer.synced_kubeconfig = (text, config)


def adopt_edits(computer: Computer) -> None:
    """Load `~/.kube/config` if the learner has changed it. Raises CommandError."""
    text = TerminalFiles(computer.shell).text(DEFAULT_PATH)
    if text is not None and text != computer.synced_kubeconfig[0]:
        config = _parse_file(text, DEFAULT_PATH)
        computer.synced_kubeconfig = (text, freeze(config))
        _store_default(computer, config)


def _parse_file(text: str, path: str) -> dict[str, Any]:
    try:
        data = loader.parse_kubeconfig(text or "{}", path)
    except ConfigError as error:
        raise CommandError(f"error: {error}") from None
    empty = {"apiVersion": "v1", "kind": "Config", "current-context": ""}
    return {**empty, **data, **{field: data.get(field) or [] for field in LISTS}}


def _store_default(computer: Computer, config: dict[str, Any]) -> None:
    """Replace the default kubeconfig, and switch to the cluster of its current context."""
    if computer.kubeconfig is None:
        computer.home.kubeconfig = config
    else:
        computer.kubeconfig = config
        name = _find_entry(config, "context", config.get("current-context")).get("cluster", "")
        local = computer.workstation.find_context(name)
        if local is not None and local.is_running:
            computer.workstation.use_context(name)
            computer.switch_cluster(local.cluster)
    update_file(computer)


class Kubeconfig:
    """The kubeconfig of one command line. Its methods raise CommandError."""

    def __init__(self, script: Script, words: Sequence[str]) -> None:
        self.computer, self.files = get_computer(script), TerminalFiles(script)
        self.overrides = identity.parse_overrides(words)
        explicit = self.overrides.kubeconfig
        paths = [explicit] if explicit else self.files.get_variable("KUBECONFIG").split(":")
        # The contents of each file, in order of precedence.
        self.sources = {
            self.files.resolve(path): self._load(path)
            for path in [path for path in paths if path] or [DEFAULT_PATH]
        }
        first, *others = self.sources.values()
        self.merged = loader.merge_contents(self.sources)
        self.data = self.merged.data if others else first

    @property
    def path(self) -> str:
        """The file for new entries: the first that exists, or else the last one."""
        paths = list(self.sources)
        return next((path for path in paths if self.files.text(path) is not None), paths[-1])

    def _load(self, path: str) -> dict[str, Any]:
        if self.files.resolve(path) != DEFAULT_PATH:
            return _parse_file(self.files.text(path) or "", path)
        adopt_edits(self.computer)
        return load_default(self.computer)

    def save(self, config: dict[str, Any]) -> None:
        """Store a changed kubeconfig."""
        changed = self._split(config) if len(self.sources) > 1 else {self.path: config}
        for path, contents in changed.items():
            if path == DEFAULT_PATH:
                _store_default(self.computer, contents)
            else:
                self.files.create_file(path, output.to_yaml(freeze(contents)))

    def _split(self, config: dict[str, Any]) -> dict[str, dict[str, Any]]:
        """Apply each change to the file that its entry came from, and return the changed files."""
        origins = self.merged.origins
        files = {path: thaw(freeze(contents)) for path, contents in self.sources.items()}
        for field in LISTS:
            for name in dict.fromkeys(row["name"] for row in (*self.data[field], *config[field])):
                target = files[origins.get((field, name), self.path)]
                if (row := loader.find_entry(config, field, name)) is None:
                    writer.remove_entry(target, field, name)
                elif row != loader.find_entry(self.data, field, name):
                    writer.set_entry(target, field, row)
        if config["current-context"] != self.data["current-context"]:
            files[self.path]["current-context"] = config["current-context"]
        return {
            path: new for path, new in files.items() if freeze(new) != freeze(self.sources[path])
        }

    def select_cluster(self) -> ClusterLike:
        """Return the cluster that the command addresses."""
        computer, overrides = self.computer, self.overrides
        context = _find_entry(self.data, "context", self.data.get("current-context"))
        if overrides.context:
            context = identity.get_context(self.merged, overrides.context)
        name = str({**context, **overrides.names}.get("cluster", ""))
        server = str(_find_entry(self.data, "cluster", name).get("server") or "")
        local = computer.workstation.find_context(name) if computer.kubeconfig else None
        if local is not None and local.is_running:
            return local.cluster
        if local is None and server == identity.SERVER:
            return computer.cluster
        if local is None and server:
            raise CommandError(
                f"kubelab: this terminal only reaches simulated clusters, not {server}"
            )
        raise CommandError(REFUSED.format(server.rpartition("/")[2] or "localhost:8080"))

    def select_user(self) -> access.User:
        """Return the user whom the command's requests come from."""
        return identity.select_user(self.merged, self.overrides, self.files.text)


def update_contexts(computer: Computer, before: Sequence[str], was_current: object) -> None:
    """Add and remove contexts after a stand-in has run. `before` names the earlier clusters."""
    clusters, current = computer.workstation.clusters, computer.workstation.current
    if list(before) == list(clusters) and current is was_current:
        return
    config = thaw(freeze(load_default(computer)))
    for name in clusters:
        added = identity.build_default_config(name)
        for field in LISTS if name not in before else ():
            kept = [row for row in config.get(field) or () if row["name"] != name]
            config[field] = [*kept, *added[field]]
    for field in LISTS:
        rows = config.get(field) or ()
        config[field] = [
            row for row in rows if row["name"] in clusters or row["name"] not in before
        ]
    is_stopped = was_current is not None and was_current in clusters.values()
    if current is None or (is_stopped and was_current not in computer.workstation.list_running()):
        # Like minikube, leave no current context, so that kubectl does not reach another cluster.
        config["current-context"] = ""
    else:
        config["current-context"] = current.context
        computer.switch_cluster(current.cluster)
    computer.kubeconfig = config
    update_file(computer)


def _find_entry(config: dict[str, Any], kind: str, name: str | None) -> dict[str, Any]:
    rows = [row for row in config.get(f"{kind}s") or () if row["name"] == name]
    return dict(rows[0].get(kind) or {}) if rows else {}
