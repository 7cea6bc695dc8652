"""Edit the Corefile from the DNS view: check its text, and store it."""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, thaw
from kubelab.explain.records.corefile import (
    COREFILE,
    can_reload,
    find_corefile_error,
    list_running_servers,
)
from kubelab.explain.records.holds import find_subject
from kubelab.network.dns import config
from kubelab.network.dns.corefile import DEFAULT_COREFILE, NAME, CorefileError
from kubelab.network.dns.plugins.hosts import Hosts
from kubelab.sim.records.differences import ALL_NODES, LOOPING
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.controls.manifest_files import ManifestCommand
from kubelab.views.core.controls.pod_edits import format_kubectl
from kubelab.views.core.inspection.facts import format_yaml

FILE = "Corefile"
MAX_LENGTH = 100_000
SKIPPED = "CoreDNS will skip this entry, because it does not begin with an IP address."
RESTART = format_kubectl("kube-system", "rollout", "restart", "deployment", "coredns")
KEPT_METADATA = ("name", "namespace", "labels", "annotations")


def build_editor(
    cluster: ClusterLike, draft: str | None, line: int, preview: Callable[[str], object]
) -> Control:
    """Return the control that opens the Corefile at a line. `draft` is the previewed text."""

    def list_fields() -> list[Control]:
        text = get(_get_config_map(cluster), "data", FILE, default="")
        return [Control("text", FILE, "area", text, text=draft or "", file=(FILE, line))]

    def submit(_: object, text: str) -> None:
        text = text.removeprefix("\ufeff").replace("\r\n", "\n")
        for _, error in list_errors(cluster, text):
            raise Misuse(error)
        preview(text)

    return Control(
        "edit-corefile",
        "Edit the Corefile…",
        "form",
        text="Preview",
        previews=True,
        fields=list_fields,
        apply=submit,
        check=lambda text: list_errors(cluster, text) or list_skipped_entries(text),
    )


def list_errors(cluster: ClusterLike, text: str) -> list[tuple[int, str]]:
    """Return the error with which CoreDNS would not start, if any, and its line or 0."""
    if len(text) > MAX_LENGTH:
        return [(0, f"The Corefile must have at most {MAX_LENGTH:,} characters.")]
    error = find_corefile_error(cluster, text.removeprefix("\ufeff"))
    # An error gives its place as FILE:LINE, or else kubelab adds it in parentheses.
    place = re.search(rf"(?:{FILE}:|\(line )(\d+)", error)
    return [(int(place[1]) if place else 0, f"CoreDNS would not start: {error}")] if error else []


def list_skipped_entries(text: str) -> list[tuple[int, str]]:
    """Return the line of each hosts entry that CoreDNS would skip, and a warning."""
    # A Corefile that imports files only loads in its container.
    with suppress(CorefileError):
        hosts = config.load(text).list_plugins(Hosts)
        return [(entry.line, SKIPPED) for one in hosts for entry in one.skipped]
    return []


def find_loop_line(cluster: ClusterLike) -> int:
    """Return the line of the Corefile that has led to a forwarding loop, or 0."""
    differences = cluster.world.differences.get(NAME, ALL_NODES)
    return next((one.line for one in differences if one.actual == LOOPING), 0)


def is_edited(config_map: Obj) -> bool:
    return bool(get(config_map, "data", FILE) != DEFAULT_COREFILE)


def list_commands(cluster: ClusterLike, text: str) -> list[str]:
    """Return the commands that store a Corefile, and restart CoreDNS if it would not reload."""
    stored = _get_config_map(cluster)
    metadata = {key: value for key, value in stored["metadata"].items() if key in KEPT_METADATA}
    manifest = {**stored, "metadata": metadata, "data": {**stored.get("data", {}), FILE: text}}
    replace = ManifestCommand.build("replace", format_yaml(thaw(Obj(manifest))), "coredns")
    return [replace, RESTART] if needs_restart(cluster) else [replace]


def needs_restart(cluster: ClusterLike) -> bool:
    servers = list_running_servers(cluster)
    return not (servers and all(map(can_reload, servers)))


def _get_config_map(cluster: ClusterLike) -> Obj:
    stored = find_subject(cluster.moment(), COREFILE)
    if not stored:
        raise Misuse(
            f"the ConfigMap {COREFILE.key} does not exist, so there is no Corefile to edit"
        )
    return stored
