"""Warnings about valid pod specs and templates that are probably mistakes.

Upstream: pkg/api/pod/warnings.go and pkg/api/node/util.go. The wording and order match.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from kubelab.api import quantity
from kubelab.api.helpers.security_profiles import (
    APPARMOR_ANNOTATION,
    SECCOMP_CONTAINER_ANNOTATION,
    SECCOMP_POD_ANNOTATION,
    iter_containers,
)
from kubelab.control_plane.apiserver.validation import formats
from kubelab.sim.tree import EMPTY, Obj, get

Warnings = Iterator[str]

# Deprecated node labels.
DEPRECATED_NODE_LABELS = {
    "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
    "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
    "failure-domain.beta.kubernetes.io/region": (
        'deprecated since v1.17; use "topology.kubernetes.io/region" instead'
    ),
    "failure-domain.beta.kubernetes.io/zone": (
        'deprecated since v1.17; use "topology.kubernetes.io/zone" instead'
    ),
    "beta.kubernetes.io/instance-type": (
        'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead'
    ),
    "app.kubernetes.io/created-by": "deprecated since v1.9",
    "scheduler.alpha.kubernetes.io/preferAvoidPods": (
        "deprecated since v1.22; use Taints and Tolerations instead"
    ),
    "node-role.kubernetes.io/master": 'use "node-role.kubernetes.io/control-plane" instead',
}
# Volume types that the kubelet no longer supports.
DEPRECATED_VOLUMES = {
    "photonPersistentDisk": "deprecated in v1.11, non-functional in v1.16+",
    "gitRepo": "deprecated in v1.11, and disabled by default in v1.33+",
    "scaleIO": "deprecated in v1.16, non-functional in v1.22+",
    "flocker": "deprecated in v1.22, non-functional in v1.25+",
    "storageOS": "deprecated in v1.22, non-functional in v1.25+",
    "quobyte": "deprecated in v1.22, non-functional in v1.25+",
    "glusterfs": "deprecated in v1.25, non-functional in v1.26+",
    "cephfs": "deprecated in v1.28, non-functional in v1.31+",
    "rbd": "deprecated in v1.28, non-functional in v1.31+",
}
_OLD_ANNOTATIONS = {
    "scheduler.alpha.kubernetes.io/critical-pod": (
        'non-functional in v1.16+; use the "priorityClassName" field instead'
    ),
    "security.alpha.kubernetes.io/sysctls": (
        'non-functional in v1.11+; use the "sysctls" field instead'
    ),
    "security.alpha.kubernetes.io/unsafe-sysctls": (
        'non-functional in v1.11+; use the "sysctls" field instead'
    ),
}
_NO_POD = "a null labelSelector results in matching no pod"
_REQUIRED, _PREFERRED = (
    f"{word}DuringSchedulingIgnoredDuringExecution" for word in ("required", "preferred")
)


def get_warnings_for_pod(template: Obj, path: str = "") -> Warnings:
    """Yield the warnings for a pod, or for a template at a path such as `spec.template.`."""
    spec, annotation_map = template.get("spec") or EMPTY, _get_annotations(template)
    field = f"{path}spec"
    yield from _warn_node_placement(spec, field)
    for key, message in _OLD_ANNOTATIONS.items():
        if key in annotation_map:
            yield f"{path}metadata.annotations[{key}]: {message}"
    yield from _warn_seccomp_annotations(template, path)
    if path:
        # A pod gets this warning earlier, before its annotations are copied to the fields.
        yield from warn_apparmor_annotations(template, path)
    for index, volume in enumerate(spec.get("volumes") or ()):
        yield from _warn_volume(volume, f"{field}.volumes[{index}]")
    for volume in spec.get("volumes") or ():
        yield from _warn_overlapping_paths(volume)
    yield from _warn_duplicates(spec.get("hostAliases") or (), "ip", f"{field}.hostAliases")
    yield from _warn_duplicates(
        spec.get("imagePullSecrets") or (), "name", f"{field}.imagePullSecrets"
    )
    for index, secret in enumerate(spec.get("imagePullSecrets") or ()):
        if not secret.get("name"):
            yield f'{field}.imagePullSecrets[{index}].name: invalid empty name ""'
    yield from warn_fractional_bytes(spec.get("overhead"), f"{field}.overhead")
    containers = [
        (container, f"{field}.{key}[{index}]")
        for key in ("initContainers", "containers", "ephemeralContainers")
        for index, container in enumerate(spec.get(key) or ())
    ]
    for container, location in containers:
        for part in ("limits", "requests"):
            amounts = (container.get("resources") or EMPTY).get(part)
            yield from warn_fractional_bytes(amounts, f"{location}.resources.{part}")
        yield from _warn_duplicate_env(container.get("env") or (), f"{location}.env")
    ports = [
        (port, f"{location}.ports[{index}]")
        for container, location in containers
        for index, port in enumerate(container.get("ports") or ())
    ]
    yield from _warn_duplicate_ports(ports)
    yield from _warn_duplicate_port_names(ports)
    if (spec.get("terminationGracePeriodSeconds") or 0) < 0:
        message = "must be >= 0; negative values are invalid and will be treated as 1"
        yield f"{field}.terminationGracePeriodSeconds: {message}"
    yield from _warn_pod_affinity(spec.get("affinity") or EMPTY, f"{field}.affinity")
    for index, server in enumerate((spec.get("dnsConfig") or EMPTY).get("nameservers") or ()):
        yield from warn_non_canonical_ip(server, f"{field}.dnsConfig.nameservers[{index}]")
    for index, alias in enumerate(spec.get("hostAliases") or ()):
        yield from warn_non_canonical_ip(alias.get("ip") or "", f"{field}.hostAliases[{index}].ip")


def _warn_seccomp_annotations(template: Obj, path: str) -> Warnings:
    spec = template.get("spec") or EMPTY
    owners = {SECCOMP_CONTAINER_ANNOTATION + c.get("name", ""): c for c in iter_containers(spec)}
    for key, owner in {SECCOMP_POD_ANNOTATION: spec, **owners}.items():
        if key in _get_annotations(template) and not get(
            owner, "securityContext", "seccompProfile"
        ):
            advice = 'non-functional in v1.27+; use the "seccompProfile" field instead'
            yield f"{path}metadata.annotations[{key}]: {advice}"


def warn_apparmor_annotations(template: Obj, path: str = "") -> Warnings:
    """Warn about containers whose AppArmor profile is set only by the deprecated annotation."""
    spec, annotations = template.get("spec") or EMPTY, _get_annotations(template)
    if not annotations or get(spec, "securityContext", "appArmorProfile"):
        return
    for container in iter_containers(spec):
        key = APPARMOR_ANNOTATION + container.get("name", "")
        if key in annotations and not get(container, "securityContext", "appArmorProfile"):
            advice = 'deprecated since v1.30; use the "appArmorProfile" field instead'
            yield f"{path}metadata.annotations[{key}]: {advice}"


def _get_annotations(obj: Obj) -> Any:
    return (obj.get("metadata") or EMPTY).get("annotations") or EMPTY


def warn_non_canonical_ip(text: str, field: str) -> Warnings:
    """Warn about an IPv6 address that is not in canonical form."""
    short = formats.canonicalize_ip(text)
    if short != text:
        message = f'IPv6 address "{text}" should be in RFC 5952 canonical format ("{short}")'
        yield f"{field}: {message}"


def warn_fractional_bytes(
    amounts: Any, field: str, names: Iterable[str] = ("memory", "ephemeral-storage")
) -> Warnings:
    """Warn about fractional byte values. For example, `100m` of memory is a tenth of a byte."""
    for name in names:
        amount = (amounts or EMPTY).get(name)
        if amount is not None and quantity.milli_value(amount) % 1000:
            text = quantity.canonicalize(amount)
            yield f'{field}[{name}]: fractional byte value "{text}" is invalid, must be an integer'


def warn_node_selector_terms(found: Iterable[Any], field: str) -> Warnings:
    """Warn about deprecated labels in node selector terms."""
    for index, term in enumerate(found):
        yield from _warn_node_selector_term(term, f"{field}[{index}]")


def _warn_node_selector_term(term: Any, field: str, values: bool = False) -> Warnings:
    for at, rule in enumerate(term.get("matchExpressions") or ()):
        path, key = f"{field}.matchExpressions[{at}]", rule.get("key") or ""
        if key in DEPRECATED_NODE_LABELS:
            yield f"{path}.key: {key} is {DEPRECATED_NODE_LABELS[key]}"
        for index, value in enumerate(rule.get("values") or () if values else ()):
            for message in formats.validate_label_value(value):
                yield f"{path}.values[{index}]: {value} is invalid, {message}"


def _warn_node_placement(spec: Any, field: str) -> Warnings:
    """Warn about the node selector, node affinity and topology spread constraints."""
    for label in spec.get("nodeSelector") or ():
        if label in DEPRECATED_NODE_LABELS:
            yield f"{field}.nodeSelector[{label}]: {DEPRECATED_NODE_LABELS[label]}"
    affinity, path = (
        (spec.get("affinity") or EMPTY).get("nodeAffinity") or EMPTY,
        f"{field}.affinity",
    )
    required_terms = (affinity.get(_REQUIRED) or EMPTY).get("nodeSelectorTerms") or ()
    yield from warn_node_selector_terms(
        required_terms, f"{path}.nodeAffinity.{_REQUIRED}.nodeSelectorTerms"
    )
    for index, rule in enumerate(affinity.get(_PREFERRED) or ()):
        location = f"{path}.nodeAffinity.{_PREFERRED}[{index}].preference"
        yield from _warn_node_selector_term(rule.get("preference") or EMPTY, location, values=True)
    for index, item in enumerate(spec.get("topologySpreadConstraints") or ()):
        location, key = f"{field}.topologySpreadConstraints[{index}]", item.get("topologyKey")
        if key in DEPRECATED_NODE_LABELS:
            yield f"{location}.topologyKey: {key} is {DEPRECATED_NODE_LABELS[key]}"
        if item.get("labelSelector") is None:
            yield f"{location}.labelSelector: {_NO_POD}"


def _warn_pod_affinity(affinity: Any, field: str) -> Warnings:
    """Warn about pod affinity and anti-affinity terms that have no label selector."""
    for key in ("podAffinity", "podAntiAffinity"):
        part = affinity.get(key) or EMPTY
        for index, term in enumerate(part.get(_REQUIRED) or ()):
            if term.get("labelSelector") is None:
                yield f"{field}.{key}.{_REQUIRED}[{index}].labelSelector: {_NO_POD}"
        for index, rule in enumerate(part.get(_PREFERRED) or ()):
            if (rule.get("podAffinityTerm") or EMPTY).get("labelSelector") is None:
                location = f"{field}.{key}.{_PREFERRED}[{index}].podAffinityTerm"
                yield f"{location}.labelSelector: {_NO_POD}"


def _warn_volume(volume: Any, field: str) -> Warnings:
    for key, message in DEPRECATED_VOLUMES.items():
        if volume.get(key) is not None:
            yield f"{field}.{key}: {message}"
    claim = (volume.get("ephemeral") or EMPTY).get("volumeClaimTemplate") or EMPTY
    location = f"{field}.ephemeral.volumeClaimTemplate.spec"
    yield from warn_claim_spec(claim.get("spec") or EMPTY, location)


def warn_claim_spec(spec: Any, field: str) -> Warnings:
    """Warn about a fractional storage request in a claim."""
    amounts = (spec.get("resources") or EMPTY).get("requests")
    yield from warn_fractional_bytes(amounts, f"{field}.resources.requests", ("storage",))


def _warn_overlapping_paths(volume: Any) -> Warnings:
    """Warn about duplicate or nested file paths in a volume."""
    name = volume.get("name") or ""
    for key, kind, of in (("configMap", "ConfigMap", "name"), ("secret", "Secret", "secretName")):
        source = volume.get(key) or EMPTY
        what = f'{kind} "{source.get(of) or ""}"'
        yield from _find_path_collisions(
            name, what, [(item, "") for item in _list_item_paths(source)]
        )
    yield from _find_path_collisions(
        name,
        "DownwardAPI",
        [(path, "") for path in _list_item_paths(volume.get("downwardAPI") or EMPTY)],
    )
    files: list[tuple[str, str]] = []
    for source in (volume.get("projected") or EMPTY).get("sources") or ():
        if not source:
            yield f'volume "{name}" (Projected) has no sources provided'
        for key, kind in (("configMap", "ConfigMap"), ("secret", "Secret")):
            part = source.get(key) or EMPTY
            files += [
                (path, f'{kind} "{part.get("name") or ""}"') for path in _list_item_paths(part)
            ]
        files += [
            (path, "DownwardAPI") for path in _list_item_paths(source.get("downwardAPI") or EMPTY)
        ]
        if source.get("serviceAccountToken"):
            token = source["serviceAccountToken"].get("path") or ""
            files.append((token, "ServiceAccountToken"))
    yield from _find_path_collisions(name, "Projected", files)


def _list_item_paths(source: Any) -> list[str]:
    return [item.get("path") or "" for item in source.get("items") or ()]


def _find_path_collisions(volume: str, what: str, files: list[tuple[str, str]]) -> Warnings:
    seen: list[tuple[str, str]] = []
    for path, source in files:
        path = path.rstrip("/")
        for other, origin in seen:
            above = f"{path}/".startswith(f"{other}/") or f"{other}/".startswith(f"{path}/")
            if path and other and above:
                pair = f"{_format_path(path, source)} with {_format_path(other, origin)}"
                yield f'volume "{volume}" ({what}): overlapping paths: {pair}'
        seen.append((path, source))


def _format_path(path: str, source: str) -> str:
    return f'"{path}" ({source})' if source else f'"{path}"'


def _warn_duplicates(items: Any, key: str, field: str) -> Warnings:
    seen: set[str] = set()
    for index, item in enumerate(items):
        value = item.get(key) or ""
        if value in seen:
            yield f'{field}[{index}].{key}: duplicate {key} "{value}"'
        seen.add(value)


def _warn_duplicate_env(variables: Any, field: str) -> Warnings:
    """Warn about duplicate variables, unless one extends the other, as in `PATH=$(PATH):/opt`."""
    seen: set[str] = set()
    for index, variable in enumerate(variables):
        name, value = variable.get("name") or "", variable.get("value") or ""
        used = f"$({name})"
        extends = variable.get("valueFrom") is None and value != used and used in value
        if name in seen and not extends:
            yield (
                f'{field}[{index}]: hides previous definition of "{name}", '
                "which may be dropped when using apply"
            )
        seen.add(name)


def _warn_duplicate_ports(ports: list[tuple[Any, str]]) -> Warnings:
    """Warn about duplicate or overlapping ports across a pod's containers."""
    seen: dict[tuple[Any, str], list[tuple[str, int, str]]] = {}
    for port, location in ports:
        protocol = port.get("protocol") or "TCP"
        host, ip = port.get("hostPort") or 0, port.get("hostIP") or ""
        if ip and not host:
            prefix = f"Name:{port.get('name') or ''} HostPort:0"
            details = (
                f"{prefix} ContainerPort:{port['containerPort']} Protocol:{protocol} HostIP:{ip}"
            )
            yield f"{location}: hostIP set without hostPort: {{{details}}}"
        others = seen.setdefault((port.get("containerPort"), protocol), [])
        for other, its_host, its_ip in others:
            if (host, ip) == (its_host, its_ip):
                yield f"{location}: duplicate port definition with {other}"
            elif not host or not its_host:
                yield f"{location}: overlapping port definition with {other}"
            elif host == its_host and bool(ip) != bool(its_ip):
                yield f"{location}: dangerously ambiguous port definition with {other}"
        others.append((location, host, ip))


def _warn_duplicate_port_names(ports: list[tuple[Any, str]]) -> Warnings:
    seen: dict[str, str] = {}
    for port, location in ports:
        name = port.get("name") or ""
        if name and name in seen:
            first = seen[name]
            yield (
                f'{location}: duplicate port name "{name}" with {first}, '
                f"services and probes that select ports by name will use {first}"
            )
        elif name:
            seen[name] = location
