"""kubectl api-resources: list the resource types that the server offers.

Upstream: k8s.io/kubectl/pkg/cmd/apiresources.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import freeze
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.printers import output, tabwriter
from kubelab.tools.kubectl.resources import discover_custom_kinds
from kubelab.tools.kubectl.session import Session


def get_served_kinds(session: Session) -> list[Kind]:
    """Return all kinds in their preferred versions, sorted by group with the core group first."""
    rows: dict[tuple[str, str], Kind] = {}
    for kind in [*kinds.ALL, *discover_custom_kinds(session)]:
        rows.setdefault((kind.group, kind.plural), kind)
    return sorted(rows.values(), key=lambda kind: (kind.group, kind.plural))


def api_resources(session: Session, args: list[str]) -> None:
    """Run `kubectl api-resources`."""
    flags, form = session.flags, session.flags.get_string("output")
    reject_arguments("api-resources", args)
    if form not in ("", "wide", "name", "json", "yaml"):
        raise make_command_error(f"--output {form} is not available")
    order = flags.get_string("sort-by")
    if order not in ("", "name", "kind"):
        raise make_command_error("--sort-by accepts only name or kind")
    rows = []
    for kind in get_served_kinds(session):
        if flags.has("api-group") and kind.group != flags.get_string("api-group"):
            continue
        if flags.has("namespaced") and kind.namespaced != flags.on("namespaced"):
            continue
        if any(verb not in kind.verbs for verb in flags.get_string("verbs").split(",") if verb):
            continue
        categories = [word for word in flags.get_string("categories").split(",") if word]
        if any(word not in kind.categories for word in categories):
            continue
        rows.append(kind)
    if order:
        rows.sort(key=lambda kind: kind.kind if order == "kind" else kind.plural)
    if form == "name":
        session.out += [f"{kind.resource}\n" for kind in rows]
        return
    if form in ("json", "yaml"):
        listed = {
            "kind": "APIResourceList",
            "apiVersion": "v1",
            "groupVersion": "",
            "resources": [_to_api_resource(kind) for kind in rows],
        }
        session.out.append(output.render(freeze(listed), form, as_sent=True))
        return
    head = ["NAME", "SHORTNAMES", "APIVERSION", "NAMESPACED", "KIND"]
    table = [] if flags.on("no-headers") else [head + (["VERBS", "CATEGORIES"] if form else [])]
    for kind in rows:
        row = [
            kind.plural,
            ",".join(kind.short_names),
            kind.api_version,
            "true" if kind.namespaced else "false",
            kind.kind,
        ]
        if form:
            row += [",".join(kind.verbs), ",".join(kind.categories)]
        table.append(row)
    session.out.append(tabwriter.format_rows(table))


def reject_arguments(command: str, args: list[str]) -> None:
    if args:
        raise build_usage_error(command, f"unexpected arguments: [{' '.join(args)}]")


def _to_api_resource(kind: Kind) -> dict[str, Any]:
    """Convert a kind to its APIResource entry."""
    row: dict[str, Any] = {
        "name": kind.plural,
        "singularName": kind.singular,
        "namespaced": kind.namespaced,
    }
    if kind.group:
        row["group"] = kind.group
    row |= {"version": kind.version, "kind": kind.kind, "verbs": list(kind.verbs)}
    if kind.short_names:
        row["shortNames"] = list(kind.short_names)
    if kind.categories:
        row["categories"] = list(kind.categories)
    return row
