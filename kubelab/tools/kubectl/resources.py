"""Resolve arguments such as `pods`, `deploy/web`, `-f FILE` and `-l a=b` to objects.

A type can be a plural, singular or short name, optionally with a version and group, or a category
such as `all`. Types that are not built in are looked up through API discovery.

Upstream: k8s.io/cli-runtime/pkg/resource/builder.go and client-go/restmapper.
"""

from __future__ import annotations

import json
import os
from typing import Any, NamedTuple

from kubelab.api import kinds, selectors
from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.kinds import Kind
from kubelab.api.links import is_url
from kubelab.api.objects import Obj, freeze, labels_of, name_of, namespace_of, without
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.apply.patcher import kind_from_discovery
from kubelab.tools.kubectl.cmd.kustomize import kustomize
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.session import Session

BOTH_FORMS = (
    "there is no need to specify a resource type as a separate argument when passing arguments in "
    "resource/name form (e.g. 'kubectl get resource/<resource_name>' instead of "
    "'kubectl get resource resource/<resource_name>'"
)
NOTHING_NAMED = (
    "You must provide one or more resources by argument or filename.\n"
    "Example resource specifications include:\n"
    "   '-f rsrc.yaml'\n   '--filename=rsrc.json'\n   '<resource> <name>'\n   '<resource>'"
)


TEXTS = ("generateName", "name", "namespace", "resourceVersion", "uid")
INVALID = (
    'error validating "{}": error validating data: {}; if you choose to ignore these '
    "errors, turn validation off with --validate=false"
)


class Target(NamedTuple):
    """One named object, or all objects of a kind if the name is empty.

    `obj` and `source` are set if the target comes from a manifest.
    """

    kind: Kind
    namespace: str
    name: str
    obj: Obj | None = None
    source: str = ""

    @property
    def shown(self) -> str:
        """The object's name as kubectl prints it, such as `deployment.apps/web`."""
        return f"{get_kind_word(self.kind)}/{self.name}"


def get_kind_word(kind: Kind) -> str:
    """Return a kind's qualified singular name, such as `pod` or `deployment.apps`."""
    return f"{kind.singular}.{kind.group}" if kind.group else kind.singular


def resolve_kind(session: Session, word: str) -> Kind:
    """Resolve a resource type to its kind."""
    if word.endswith("."):
        # An empty group, as in `svc.` or `deployments.v1.`, means any group.
        name, _, version = word[:-1].partition(".")
        named = resolve_kind(session, name)
        if version in ("", named.version):
            return named
        word = f"{name}.{version}.{named.group}"
    kind = (
        kinds.resolve(word)
        or _discover_kind(session, word)
        or _resolve_by_group_prefix(session, word)
    )
    if kind is None:
        name, _, group = word.partition(".")
        where = f' in group "{group}"' if group else ""
        raise make_command_error(f'the server doesn\'t have a resource type "{name}"{where}')
    return kind


def _resolve_by_group_prefix(session: Session, word: str) -> Kind | None:
    """Resolve a type whose group is abbreviated, such as `deployments.app`."""
    name, _, group = word.lower().partition(".")
    for kind in (*kinds.ALL, *discover_custom_kinds(session)) if group else ():
        if name in (kind.plural, kind.singular, *kind.short_names) and kind.group.startswith(group):
            return kind
    return None


def _sort_keys(value: Any) -> Any:
    """Sort the keys of a manifest as kubectl does, which decides the first error a server finds."""
    if isinstance(value, dict):
        return {key: _sort_keys(value[key]) for key in sorted(value, key=str)}
    return [_sort_keys(item) for item in value] if isinstance(value, list) else value


def _discover_kind(session: Session, word: str) -> Kind | None:
    """Look up a kind that is not built in through API discovery."""
    word = word.lower()
    if word not in session.found:
        session.found[word] = None
        for kind in discover_custom_kinds(session):
            names = (kind.plural, kind.singular, *kind.short_names)
            groups = ("", f".{kind.group}", f".{kind.version}.{kind.group}")
            if word in [name + group for name in names for group in groups]:
                session.found[word] = kind
                break
    return session.found[word]


def discover_custom_kinds(session: Session) -> list[Kind]:
    """Return the kinds in all available API groups that are not built in.

    There is one entry per version, with the group's preferred version first.
    """
    discovered = []
    for group in _get_discovery_field(session, "/apis", "groups"):
        if group["name"] in kinds.list_groups():
            continue
        first = group["preferredVersion"]["version"]
        for version in sorted(group["versions"], key=lambda one: one["version"] != first):
            rows = _get_discovery_field(session, f"/apis/{version['groupVersion']}", "resources")
            discovered += [
                kind_from_discovery(group["name"], version["version"], row, rows)
                for row in rows
                if "/" not in row["name"]
            ]
    return discovered


def discover_custom_versions(session: Session) -> list[str]:
    """Return the available group versions that are not built in."""
    group_versions = [
        version["groupVersion"]
        for group in _get_discovery_field(session, "/apis", "groups")
        for version in group["versions"]
        if group["name"] not in kinds.list_groups()
    ]
    return [
        version
        for version in group_versions
        if _get_discovery_field(session, f"/apis/{version}", "groupVersion")
    ]


def _get_discovery_field(session: Session, path: str, field: str) -> Any:
    """Return a field of a discovery document, or an empty tuple if the request fails."""
    try:
        return session.call("GET", path).get(field) or ()
    except (ApiError, AttributeError):
        return ()


def resolve_types(session: Session, words: str) -> list[Kind]:
    """Resolve a list of types, such as `pods,svc`, or a category to kinds."""
    resolved: dict[str, Kind] = {}
    for word in words.split(","):
        members = [kind for kind in kinds.ALL if word in kind.categories]
        if members or kinds.resolve(word) is None:
            members += [kind for kind in discover_custom_kinds(session) if word in kind.categories]
        for kind in members or [resolve_kind(session, word)]:
            resolved.setdefault(kind.resource, kind)
    return list(resolved.values())


def parse_targets(session: Session, args: list[str]) -> list[Target]:
    """Parse arguments into targets. A type without names stands for all of its objects."""
    if not args:
        return []
    if any("/" in arg for arg in args):
        if not all("/" in arg for arg in args):
            raise make_command_error(BOTH_FORMS)
        targets = []
        for arg in args:
            word, _, name = arg.partition("/")
            if "/" in name:
                raise make_command_error(
                    "arguments in resource/name form may not have more than one slash"
                )
            if not word or not name:
                raise make_command_error(
                    "arguments in resource/name form must have a single resource and name"
                )
            targets.append(_build_target(session, resolve_kind(session, word), name))
        return targets
    chosen = resolve_types(session, args[0])
    if len(args) == 1:
        return [_build_target(session, kind, "") for kind in chosen]
    if session.flags.on("all-namespaces") and any(kind.namespaced for kind in chosen):
        raise make_command_error("a resource cannot be retrieved by name across all namespaces")
    return [_build_target(session, kind, name) for kind in chosen for name in args[1:]]


def _build_target(session: Session, kind: Kind, name: str) -> Target:
    if name in (".", "..") or "%" in name:
        why = "contain '%'" if "%" in name else f"be '{name}'"
        raise make_command_error(f'invalid resource name "{name}": [may not {why}]')
    return Target(kind, session.namespace if kind.namespaced else "", name)


# Manifests.


def _read_url(session: Session, url: str) -> str:
    """Download a manifest. Without internet access, a network plugin's has a stand-in."""
    try:
        return filesystem.download_manifest(url)
    except CommandError as error:
        from kubelab.network.plugin_manifests import find_manifest

        try:
            text = None if "server reported" in str(error) else find_manifest(url)
        except LookupError as refusal:
            raise CommandError(str(refusal)) from None
        if text is None:
            raise
    session.warn(f"kubelab: using a built-in stand-in for {url.rpartition('/')[2]}")
    return text


def read_sources(session: Session, path: str) -> list[tuple[str, str]]:
    """Return the name and text of a file, a URL, stdin (`-`) or each file in a directory."""
    if path == "-":
        return [("STDIN", session.stdin)]
    if is_url(path):
        return [(path, _read_url(session, path))]
    if filesystem.is_directory(path):
        paths = [os.path.join(path, name) for name in filesystem.list_directory(path)]
        deep = session.flags.on("recursive")
        return [
            text
            for inner in paths
            if inner.endswith(manifests.SUFFIXES) or (deep and filesystem.is_directory(inner))
            for text in read_sources(session, inner)
        ]
    if not filesystem.exists(path):
        raise make_command_error(f'the path "{path}" does not exist')
    try:
        return [(path, filesystem.read_manifest(path))]
    except manifests.ManifestError as error:
        raise make_command_error(f"error parsing {path}: {error}") from None


def from_files(session: Session) -> list[Target]:
    """Return the targets from `-f` or `-k`. Errors in individual objects are reported later."""
    flags = session.flags
    if flags.has("filename") and flags.has("kustomize"):
        raise make_command_error("only one of -f or -k can be specified")
    objects: list[tuple[str, Obj]] = []
    if flags.has("kustomize"):
        built, warnings = kustomize.build(flags.get_string("kustomize"))
        for text in warnings:
            session.warn(text)
        objects = [(flags.get_string("kustomize"), obj) for obj in built]
    for path in flags.get_list("filename"):
        for source, text in read_sources(session, path):
            objects += [(source, obj) for obj in _parse_objects(session, source, text)]
    if flags.on("record"):
        objects = [(source, session.with_change_cause(obj)) for source, obj in objects]
    wanted = selectors.parse_labels(flags.get_string("selector"))
    targets = []
    for source, obj in objects:
        if wanted.matches(labels_of(obj)):
            try:
                targets.append(_target_from_object(session, freeze(_sort_keys(obj)), source))
            except CommandError as error:
                session.defer_error(error)
    if not targets and session.later:
        raise CommandError("")
    if not targets:
        raise make_command_error("no objects passed to " + flags.command.split()[0])
    return targets


def _parse_objects(session: Session, source: str, text: str) -> list[Obj]:
    """Parse the objects in a text. An invalid document is reported later and skipped."""
    objects: list[Obj] = []
    try:
        for document in manifests.iter_documents(text):
            why = _validate_document(session, source, document)
            if why:
                session.defer_error(make_command_error(why))
            else:
                objects += manifests.expand_list(document)
    except manifests.ManifestError as error:
        session.defer_error(make_command_error(f"error parsing {source}: {error}"))
    return objects


def _validate_document(session: Session, source: str, document: Any) -> str:
    """Return kubectl's error for a document that is not a valid object, or ""."""
    why = manifests.validate_document(document)
    checks = session.flags.get_string("validate", "strict").lower() not in ("false", "ignore")
    if why and checks and session.flags.command.partition(" ")[0] in ("apply", "create", "replace"):
        return INVALID.format(source, why)
    if not isinstance(document, dict):
        into = "Go value of type unstructured.detector"
        why = f"json: cannot unmarshal {get_go_type(document)} into {into}"
    elif why:
        field = "apiVersion" if "kind" not in why else "Kind"
        shown = json.dumps(document, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
        why = f"Object '{field}' is missing in '{shown}'"
    else:
        why = _validate_metadata(document.get("metadata"))
    return f'unable to decode "{source}": {why}' if why else ""


def get_go_type(value: Any) -> str:
    """Return the name that Go's JSON decoder uses for a value's type."""
    names = {bool: "bool", str: "string", list: "array", dict: "object"}
    return names.get(type(value), "number")


def _validate_metadata(metadata: Any) -> str:
    """Return Go's decoding error for the first metadata field with the wrong type, or ""."""
    template = "json: cannot unmarshal {} into Go struct field {} of type {}"
    if metadata is None:
        return ""
    if not isinstance(metadata, dict):
        return template.format(
            get_go_type(metadata), "metadataOnlyObject.metadata", "v1.ObjectMeta"
        )
    for field in sorted(metadata):
        value, where = metadata[field], f"ObjectMeta.metadata.{field}"
        if field in ("annotations", "labels") and value is not None:
            if not isinstance(value, dict):
                return template.format(get_go_type(value), where, "map[string]string")
            for item in value.values():
                if item is not None and not isinstance(item, str):
                    return template.format(get_go_type(item), where, "string")
        elif field in TEXTS and value is not None and not isinstance(value, str):
            return template.format(get_go_type(value), where, "string")
    return ""


def find_kind(session: Session, api_version: str, name: str) -> Kind | None:
    """Return the built-in or custom kind with an API version and a name such as `Pod`."""
    if kind := kinds.find(api_version, name):
        return kind
    # The REST mapper also knows each kind in lowercase. The server then rejects such an object.
    served = (*kinds.ALL, *discover_custom_kinds(session))
    candidates = [one for one in served if one.api_version == api_version]
    return next((one for one in candidates if name in (one.kind, one.kind.lower())), None)


def _target_from_object(session: Session, obj: Obj, source: str) -> Target:
    kind = find_kind(session, obj["apiVersion"], obj["kind"])
    if kind is None:
        raise make_command_error(
            f'resource mapping not found for name: "{name_of(obj)}" namespace: '
            f'"{namespace_of(obj)}" from "{source}": no matches for kind "{obj["kind"]}" in '
            f'version "{obj["apiVersion"]}"\nensure CRDs are installed first'
        )
    namespace = ""
    if kind.namespaced:
        namespace = namespace_of(obj) or session.namespace
        requested = session.flags.get_string("namespace")
        if requested and namespace != requested:
            raise make_command_error(
                f'the namespace from the provided object "{namespace}" does not match the '
                f"namespace \"{requested}\". You must pass '--namespace={namespace}' to perform "
                "this operation."
            )
    else:
        obj = without(obj, ("metadata", "namespace"))
    return Target(kind, namespace, name_of(obj), obj, source)


def select_targets(session: Session, args: list[str], *, everything: bool = False) -> list[Target]:
    """Return the targets of a write, selected by file, name, selector or `--all`."""
    flags = session.flags
    if session.files:
        return from_files(session)
    if not args:
        raise make_command_error(NOTHING_NAMED)
    targets = parse_targets(session, args)
    selector = flags.get_string("selector")
    fields = flags.get_string("field-selector")
    if selector and flags.on("all"):
        raise make_command_error("cannot set --all and --selector at the same time")
    if all(target.name for target in targets):
        if selector or flags.on("all"):
            raise make_command_error("name cannot be provided when a selector is specified")
        return targets
    if not (selector or fields or flags.on("all") or everything):
        raise make_command_error("resource(s) were provided, but no name was specified")
    return [
        Target(target.kind, namespace_of(obj), name_of(obj), obj)
        for target in targets
        for obj in session.list(
            target.kind, "" if flags.on("all-namespaces") else target.namespace, selector, fields
        )
    ]


def fetch_targets(session: Session, targets: list[Target]) -> list[tuple[Target, Obj]]:
    """Fetch the current object for each target, reporting any that are missing."""
    fetched = []
    for target in targets:
        try:
            fetched.append((target, session.get(target.kind, target.namespace, target.name)))
        except (ApiError, CommandError) as error:
            session.record_failure(error)
    return fetched
