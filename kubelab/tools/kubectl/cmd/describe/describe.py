"""kubectl describe: show the details of an object, with related objects and events.

The other modules in this package provide describers for specific kinds. Any other kind is shown
field by field.

Upstream: k8s.io/kubectl/pkg/describe and pkg/cmd/describe.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, annotations_of, name_of, namespace_of, uid_of
from kubelab.tools.kubectl.cmd.describe import (
    certificate,
    cluster,
    network,
    policy,
    storage,
    workloads,
)
from kubelab.tools.kubectl.cmd.events import EVENT
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.printers.prefix_writer import PrefixWriter
from kubelab.tools.kubectl.resources import Target, from_files, parse_targets
from kubelab.tools.kubectl.session import Session

NO_TYPE = (
    'You must specify the type of resource to describe. Use "kubectl api-resources" for a complete '
    "list of supported resources."
)
AUTOSCALER = kinds.get_by_qualified_name("autoscaling/v2/HorizontalPodAutoscaler")
Describer = Callable[[Session, PrefixWriter, Obj, Any], None]
DESCRIBERS: dict[str, Describer] = {
    **workloads.DESCRIBERS,
    **network.DESCRIBERS,
    **cluster.DESCRIBERS,
    **policy.DESCRIBERS,
    **storage.DESCRIBERS,
    **certificate.DESCRIBERS,
}


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl describe`."""
    flags = session.flags
    if session.files:
        targets = from_files(session)
    elif args:
        targets = parse_targets(session, args)
    else:
        raise CommandError(f"error: {NO_TYPE}")
    matches: list[tuple[Target, Obj]] = []
    for target in targets:
        try:
            matches += [(target, obj) for obj in _fetch_objects(session, target)]
        except ApiError as error:
            if error.code == 404 and len(args) == 2 and len(targets) == 1:
                _describe_matching_prefix(session, target, error)
                return
            session.record_failure(error)
    # With multiple objects, events are shown only on request.
    alone = len(matches) == 1 and not session.failed
    pages = [_describe_object(session, target, obj, events=alone) for target, obj in matches]
    if pages:
        session.out.append("\n\n".join(pages))
    elif not session.failed:
        everywhere = flags.on("all-namespaces") or not targets[0].kind.namespaced
        where = "" if everywhere else f" in {session.namespace} namespace."
        session.warn(f"No resources found{where}")


def _fetch_objects(session: Session, target: Target) -> list[Obj]:
    """Return the named object, or all objects of the target's kind."""
    flags = session.flags
    namespace = "" if flags.on("all-namespaces") else target.namespace
    if not target.name:
        matches: list[Obj] = session.list(target.kind, namespace, flags.get_string("selector"))
        return matches
    return [session.get(target.kind, target.namespace, target.name)]


def _describe_matching_prefix(session: Session, target: Target, error: ApiError) -> None:
    """Describe the objects whose names start with a name that was not found."""
    alike = session.list(target.kind, target.namespace)
    prefixed = [obj for obj in alike if name_of(obj).startswith(target.name)]
    if not prefixed:
        raise error
    session.out += [_describe_object(session, target, obj, events=False) + "\n" for obj in prefixed]


def _describe_object(session: Session, target: Target, obj: Obj, *, events: bool) -> str:
    page = PrefixWriter(session.now_ns)
    if (
        target.kind.built_in_name == "HorizontalPodAutoscaler"
        and target.kind.version != AUTOSCALER.version
    ):
        obj = session.get(AUTOSCALER, namespace_of(obj), name_of(obj))
    shown = session.flags.on("show-events", default=events)
    reported = _search_events(session, obj) if shown else None
    maker = DESCRIBERS.get(target.kind.built_in_name, describe_generic)
    maker(session, page, obj, reported)
    if page.has_omitted_events and not session.flags.has("show-events"):
        session.has_omitted_events = True
    return page.render()


def _search_events(session: Session, obj: Obj) -> Any:
    fields = [f"involvedObject.name={name_of(obj)}", f"involvedObject.kind={obj.get('kind')}"]
    if namespace_of(obj):
        fields.append(f"involvedObject.namespace={namespace_of(obj)}")
    events = []
    # The events of a static pod carry its own UID, not that of its mirror pod.
    own = annotations_of(obj).get("kubernetes.io/config.mirror") or uid_of(obj)
    # A kubelet that has not seen its Node yet uses the node's name as the UID.
    for uid in (own, name_of(obj)) if obj.get("kind") == "Node" else (own,):
        asked = ",".join([*fields, f"involvedObject.uid={uid}"])
        try:
            with session.ignoring(403):
                events += session.list(EVENT, namespace_of(obj), "", asked)
        except ApiError:
            return []
    events.sort(key=_get_last_timestamp)
    return events


def _get_last_timestamp(event: Obj) -> str:
    """Return the sort key. New-style events, such as the scheduler's, have none and come first."""
    return event.get("lastTimestamp") or ""


# The generic describer.

HIDDEN = ("name", "namespace", "labels", "annotations", "managedFields")
ACRONYMS = ("API", "URL", "UID", "OSB", "GUID")


def describe_generic(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    """Describe an object by listing all of its fields."""
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    rest: dict[str, Any] = {key: value for key, value in obj.items() if key != "metadata"}
    metadata = obj.get("metadata") or {}
    rest["metadata"] = {key: value for key, value in metadata.items() if key not in HIDDEN}
    _write_fields(page, 0, rest)
    page.write_events(events)


def _write_fields(page: PrefixWriter, level: int, fields: Any) -> None:
    for key in sorted(fields):
        value = fields[key]
        if isinstance(value, dict):
            page.write(level, f"{_format_field_label(key)}:")
            _write_fields(page, level + 1, value)
        elif isinstance(value, list):
            page.write(level, f"{_format_field_label(key)}:")
            for item in value:
                if isinstance(item, dict):
                    _write_fields(page, level + 1, item)
                else:
                    page.write(level + 1, _format_value(item))
        else:
            page.write(level, f"{_format_field_label(key)}:\t{_format_value(value)}")


def _format_value(value: Any) -> str:
    if value is None:
        return "<nil>"
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


def _format_field_label(key: str) -> str:
    """Convert `creationTimestamp` to `Creation Timestamp`. Keys with other symbols are kept."""
    if not all(letter.isalpha() or letter == "-" for letter in key):
        return key
    shown = []
    for part in re.findall(
        r"(?:API|URL|UID)s(?![a-z])|[A-Z]+(?=[A-Z][a-z])|[A-Z]?[a-z]+|[A-Z]+|-+", key
    ):
        upper = part.upper()
        shown.append(upper if upper in ACRONYMS else part[:1].upper() + part[1:])
    return " ".join(shown)
