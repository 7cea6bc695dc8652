"""kubectl get: print objects as tables or in one of the `-o` formats.

Upstream: k8s.io/kubectl/pkg/cmd/get.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.formats import jsonpath
from kubelab.api.formats.durations import format_age
from kubelab.api.kinds import Kind
from kubelab.api.objects import Arr, Obj, get, name_of
from kubelab.tools.kubectl.cmd import get_watch
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import go_template, output, table, tabwriter
from kubelab.tools.kubectl.resources import Target, from_files, get_kind_word, parse_targets
from kubelab.tools.kubectl.session import Session, quote

TABLE = (
    "application/json;as=Table;v=v1;g=meta.k8s.io,"
    "application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json"
)
NO_TYPE = (
    'You must specify the type of resource to get. Use "kubectl api-resources" for a complete '
    "list of supported resources.\n\nerror: Required resource not specified.\n"
    'Use "kubectl explain <resource>" for a detailed description of that resource '
    "(e.g. kubectl explain pods).\nSee 'kubectl get -h' for help and examples"
)


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl get`."""
    flags = session.flags
    if flags.has("raw"):
        path = flags.get_string("raw")
        is_endless = re.search(r"[?&]watch=(true|1)|/watch/", path) and "timeoutSeconds" not in path
        if is_endless and not hasattr(session.cluster, "settle"):
            # The response of a remote server would never be complete.
            raise make_command_error(output.RAW_STREAM)
        session.out.append(output.format_raw(session.call("GET", path), path))
        return
    if session.files:
        targets = from_files(session)
    elif args:
        targets = parse_targets(session, args)
        if any(target.name for target in targets) and flags.get_string("selector"):
            raise make_command_error("name cannot be provided when a selector is specified")
    else:
        raise CommandError(NO_TYPE)
    form = flags.get_string("output")
    if flags.get_string("sort-by"):
        table.sort_keys({}, flags.get_string("sort-by"))
    if flags.on("watch") or flags.on("watch-only"):
        _validate_template(form)
        if session.files and len(targets) > 1:
            for target in targets:
                _print_tables(session, [target])
            raise make_command_error(get_watch.SINGLE.format(len(targets)))
        get_watch.watch(
            session, targets, _get_selector_params(session, targets[0]), {"Accept": TABLE}
        )
    elif form in ("", "wide"):
        _print_tables(session, targets)
    elif form.partition("=")[0] in (*output.FORMATS, *output.TABLES):
        _validate_template(form)
        _print_objects(session, targets, form)
    else:
        raise output.build_unknown_format_error(form, output.TABLES)


def _validate_template(form: str) -> None:
    """Validate an output template before any request is sent."""
    name, _, template = form.partition("=")
    if name == "jsonpath":
        try:
            jsonpath.compile_template(template)
        except jsonpath.JSONPathError as error:
            raise make_command_error(f"error parsing jsonpath {template}, {error}") from None
    elif name in ("go-template", "template"):
        go_template.validate_template(template)


def _build_request_path(session: Session, target: Target) -> str:
    """Return the request path for a target, including the selectors for a list."""
    flags = session.flags
    everywhere = flags.on("all-namespaces")
    namespace = "" if everywhere and not target.name else target.namespace
    path = build_resource_path(target.kind, namespace, target.name, flags.get_string("subresource"))
    query = _get_selector_params(session, target)
    if not target.name and not flags.get_string("sort-by"):
        query.append(f"limit={flags.get_string('chunk-size', '500')}")
    return f"{path}?{'&'.join(query)}" if query else path


def _get_selector_params(session: Session, target: Target) -> list[str]:
    """Return the label and field selectors as query parameters."""
    names = {"selector": "labelSelector", "field-selector": "fieldSelector"}
    return [
        f"{field}={quote(session.flags.get_string(flag))}"
        for flag, field in names.items()
        if session.flags.get_string(flag) and not target.name
    ]


def _fetch_pages(session: Session, target: Target, headers: Any, query: str = "") -> list[Obj]:
    """Fetch all pages of a list, or the single response for a named object."""
    path = _build_request_path(session, target)
    if query:
        path += ("&" if "?" in path else "?") + query
    pages, token = [], ""
    while True:
        more = f"&continue={quote(token)}" if token else ""
        pages.append(session.call("GET", path + more, None, headers))
        metadata = pages[-1].get("metadata") or {}
        token = metadata.get("continue") or "" if not target.name else ""
        if not token:
            return pages


def _report_error(session: Session, target: Target, error: ApiError) -> None:
    """Report an API error, unless it is a 404 and `--ignore-not-found` is set."""
    flags = session.flags
    if flags.on("ignore-not-found") and error.code == 404:
        return
    if target.name:
        error = session.explain_why_missing(error, target.namespace)
    if not target.name and error.code == 400:
        kind = target.kind
        raise CommandError(
            f'Error from server (BadRequest): Unable to find "{kind.group}/{kind.version}, '
            f'Resource={kind.plural}" that match label selector "{flags.get_string("selector")}", '
            f'field selector "{flags.get_string("field-selector")}": {error.status.get("message")}'
        )
    session.record_failure(error)


def _print_tables(session: Session, targets: list[Target]) -> None:
    """Print the targets as tables. Consecutive targets of the same kind share a table."""
    printed = session.flags.on("server-print", default=True)
    query = "includeObject=Object" if session.flags.get_string("sort-by") and printed else ""
    tables: list[tuple[Kind, list[Obj]]] = []
    answered = False
    for target in targets:
        try:
            pages = _fetch_pages(session, target, {"Accept": TABLE} if printed else None, query)
        except ApiError as error:
            _report_error(session, target, error)
            continue
        answered = True
        if pages[0].get("kind") != "Table":
            pages = [_as_table(page, session.now_ns) for page in pages]
        if tables and tables[-1][0] == target.kind:
            tables[-1][1].extend(pages)
        else:
            tables.append((target.kind, pages))
    several = len({kind.resource for kind, _ in tables}) > 1
    if session.flags.get_string("sort-by") and several:
        # The real kubectl cannot sort tables of multiple kinds either.
        path = session.flags.get_string("sort-by").strip("{}")
        raise make_command_error(
            f'couldn\'t find any field with path "{{{path}}}" in the list of objects'
        )
    if session.flags.get_string("sort-by") and not _is_sortable(session, tables):
        tables = []
    shown = [(kind, pages) for kind, pages in tables if any(page["rows"] for page in pages)]
    for at, (kind, pages) in enumerate(shown):
        if at:
            session.print()
        prefix = get_kind_word(kind) if several or session.flags.on("show-kind") else ""
        session.out.append(table.format_table_text(pages, session.flags, prefix=prefix))
    if not shown and not session.failed and answered and not session.flags.on("ignore-not-found"):
        session.warn(_format_no_resources_message(session, targets))


def _is_sortable(session: Session, tables: list[tuple[Kind, list[Obj]]]) -> bool:
    """Check whether the `--sort-by` path matches anything in at least one object."""
    path = session.flags.get_string("sort-by")
    rows = [row for _, pages in tables for page in pages for row in page["rows"]]
    return any(table.sort_keys(row["object"], path)[0] for row in rows)


def _format_no_resources_message(session: Session, targets: list[Target]) -> str:
    namespaced = any(target.kind.namespaced for target in targets)
    if namespaced and not session.flags.on("all-namespaces"):
        return f"No resources found in {session.namespace} namespace."
    return "No resources found"


def _as_table(body: Obj, now_ns: int) -> Obj:
    """Build a table of names and ages from a response that is not a Table."""
    items = body.get("items") if "items" in body else [body]
    columns = [{"name": "Name", "format": "name"}, {"name": "Age"}]
    rows = [
        {
            "cells": [
                name_of(item),
                format_age(get(item, "metadata", "creationTimestamp"), now_ns),
            ],
            "object": item,
        }
        for item in items or ()
    ]
    return Obj(kind="Table", columnDefinitions=columns, rows=rows)


def _print_objects(session: Session, targets: list[Target], form: str) -> None:
    flags = session.flags
    objects: list[Obj] = []
    kinds: list[Kind] = []
    for target in targets:
        try:
            pages = _fetch_pages(session, target, None)
        except ApiError as error:
            _report_error(session, target, error)
            continue
        items = [item for page in pages for item in page["items"]] if not target.name else pages
        head = {"apiVersion": target.kind.api_version, "kind": target.kind.kind}
        objects += [Obj({**head, **item}) for item in items]
        kinds += [target.kind] * len(items)
    if flags.get_string("sort-by"):
        path = flags.get_string("sort-by")
        if len(objects) > 1 and not any(table.sort_keys(obj, path)[0] for obj in objects):
            raise make_command_error(
                f'couldn\'t find any field with path "{jsonpath.normalize_relaxed_path(path)}" in '
                "the list of "
                "objects"
            )
        order = sorted(range(len(objects)), key=lambda at: table.sort_keys(objects[at], path))
        objects, kinds = [objects[at] for at in order], [kinds[at] for at in order]
    if form == "name":
        for kind, obj in zip(kinds, objects, strict=True):
            session.print(f"{get_kind_word(kind)}/{name_of(obj)}")
        return
    if not objects and session.failed:
        return
    if form.startswith("custom-columns"):
        name, _, template = form.partition("=")
        if name == "custom-columns-file":
            template = table.read_columns_file(template)
        lines: list[list[str]] = []
        try:
            lines.extend(
                table.iter_custom_lines(template, objects, headers=not flags.on("no-headers"))
            )
        finally:
            session.out.append(tabwriter.format_rows(lines))
        return
    single = len(targets) == 1 and targets[0].name
    if single and not objects:
        return
    body = objects[0] if single else _as_list(objects)
    managed = flags.on("show-managed-fields")
    missing = flags.on("allow-missing-template-keys", True)
    session.out.append(output.render(body, form, managed=managed, missing=missing))


def _as_list(objects: list[Obj]) -> Obj:
    return Obj(apiVersion="v1", kind="List", metadata=Obj(resourceVersion=""), items=Arr(objects))
