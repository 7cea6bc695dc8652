"""Validation of regular, init and ephemeral containers.

Upstream: validateContainers, validateInitContainers and validateEphemeralContainers in
pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.fielderrors import (
    duplicate,
    invalid_value,
    not_allowed,
    required,
    too_many,
    unsupported,
    value_not_found,
)
from kubelab.control_plane.apiserver.validation import formats, security
from kubelab.control_plane.apiserver.validation.environment import validate_env, validate_env_from
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_required_enum,
    validate_required_format,
)
from kubelab.control_plane.apiserver.validation.probes import PROBES, validate_probes_and_lifecycle
from kubelab.control_plane.apiserver.validation.resources import validate_resource_requirements
from kubelab.sim.tree import EMPTY

PROTOCOLS = ("SCTP", "TCP", "UDP")
PULL_POLICIES = ("Always", "IfNotPresent", "Never")
RESTART_ACTIONS = ("Restart", "RestartAllContainers")
RESTART_POLICIES = ("Always", "Never", "OnFailure")
_NO_PROBES = "may not be set for init containers without restartPolicy=Always"
_NOT_EPHEMERAL = "cannot be set for an Ephemeral Container"
_PROPAGATIONS = ("Bidirectional", "HostToContainer", "None")
_RECURSIVE = ("Disabled", "Enabled", "IfPossible")
Volumes = dict[str, Any]


def validate_containers(held: Sequence[Any], spec: Any, volumes: Volumes, field: str) -> Errors:
    """Validate a pod's containers. At least one is required."""
    if not held:
        yield required(field)
        return
    names: list[str] = []
    for index, container in enumerate(held):
        path = f"{field}[{index}]"
        yield from _validate_container_common(container, spec, volumes, path)
        yield from _validate_unique_name(container, names, path)
        yield from validate_probes_and_lifecycle(container, spec, path)
        yield from _validate_restart_policy(container, path)
    yield from _check_host_port_conflicts(held, field)


def validate_init_containers(
    held: Sequence[Any], spec: Any, volumes: Volumes, field: str
) -> Errors:
    """Validate a pod's init containers. Only sidecars may have probes and lifecycle hooks."""
    names = [container.get("name") or "" for container in spec.get("containers") or ()]
    for index, container in enumerate(held):
        path = f"{field}[{index}]"
        yield from _validate_container_common(container, spec, volumes, path)
        yield from _validate_restart_policy(container, path)
        yield from _validate_unique_name(container, names, path)
        # Init containers run one at a time, so their host ports cannot conflict.
        yield from _check_host_port_conflicts([container], field)
        if container.get("restartPolicy") == "Always":
            yield from validate_probes_and_lifecycle(container, spec, path)
            continue
        for probe in ("lifecycle", *PROBES):
            if container.get(probe) is not None:
                yield not_allowed(f"{path}.{probe}", _NO_PROBES)


def validate_ephemeral_containers(
    held: Sequence[Any], spec: Any, volumes: Volumes, field: str
) -> Errors:
    """Validate ephemeral containers, which cannot have ports, probes or resources."""
    others = [
        container.get("name") or ""
        for container in (*(spec.get("containers") or ()), *(spec.get("initContainers") or ()))
    ]
    names = list(others)
    for index, container in enumerate(held):
        path = f"{field}[{index}]"
        yield from _validate_container_common(container, spec, volumes, path)
        yield from validate_image_whitespace(container, path)
        yield from _validate_unique_name(container, names, path)
        target = container.get("targetContainerName")
        if target and target not in others:
            yield value_not_found(f"{path}.targetContainerName", target)
        for key in ("ports", "resources", "resizePolicy", "restartPolicy", *PROBES, "lifecycle"):
            if container.get(key):
                yield not_allowed(f"{path}.{key}", _NOT_EPHEMERAL)
        for place, mount in enumerate(container.get("volumeMounts") or ()):
            for key in ("subPath", "subPathExpr"):
                if mount.get(key):
                    yield not_allowed(f"{path}.volumeMounts[{place}].{key}", _NOT_EPHEMERAL)


def _validate_unique_name(container: Any, names: list[str], path: str) -> Errors:
    name = container.get("name") or ""
    if name in names:
        yield duplicate(f"{path}.name", name)
    elif name:
        names.append(name)


def validate_image_whitespace(container: Any, path: str) -> Errors:
    """Reject whitespace around an image name. This applies to pods but not to templates."""
    image = container.get("image") or ""
    if image.strip() != image:
        yield invalid_value(f"{path}.image", image, "must not have leading or trailing whitespace")


def _validate_restart_policy(container: Any, path: str) -> Errors:
    """Validate a container's restart policy and its exit code rules."""
    policy, rules = container.get("restartPolicy"), container.get("restartPolicyRules") or ()
    if policy is None:
        if rules:
            message = "must specify restartPolicy when restart rules are used"
            yield required(f"{path}.restartPolicy", message)
    elif policy not in RESTART_POLICIES:
        yield unsupported(f"{path}.restartPolicy", policy, RESTART_POLICIES)
    if len(rules) > 20:
        yield too_many(f"{path}.restartPolicyRules", len(rules), 20)
    for index, rule in enumerate(rules):
        inner = f"{path}.restartPolicyRules[{index}]"
        if rule.get("action") not in RESTART_ACTIONS:
            yield unsupported(f"{inner}.action", rule.get("action") or "", RESTART_ACTIONS)
        codes = rule.get("exitCodes")
        if codes is None:
            yield required(f"{inner}.exitCodes", "must be specified")
        elif codes.get("operator") not in ("In", "NotIn"):
            operator = codes.get("operator") or ""
            yield unsupported(f"{inner}.exitCodes.operator", operator, ["In", "NotIn"])


def _validate_container_common(container: Any, spec: Any, volumes: Volumes, path: str) -> Errors:
    name = container.get("name") or ""
    yield from validate_required_format(f"{path}.name", name, formats.validate_dns1123_label)
    if not container.get("image"):
        yield required(f"{path}.image")
    policy = container.get("terminationMessagePolicy")
    if policy not in ("File", "FallbackToLogsOnError"):
        allowed = ["File", "FallbackToLogsOnError"]
        yield unsupported(f"{path}.terminationMessagePolicy", policy or "", allowed)
    yield from _validate_container_ports(container.get("ports") or (), f"{path}.ports")
    yield from validate_env(container.get("env") or (), f"{path}.env")
    yield from validate_env_from(container.get("envFrom") or (), f"{path}.envFrom")
    yield from _validate_volume_mounts(container, volumes, f"{path}.volumeMounts")
    yield from _validate_volume_devices(container, volumes, f"{path}.volumeDevices")
    yield from validate_required_enum(
        f"{path}.imagePullPolicy", container.get("imagePullPolicy"), PULL_POLICIES
    )
    claims = [claim.get("name") for claim in spec.get("resourceClaims") or ()]
    yield from validate_resource_requirements(
        container.get("resources") or EMPTY, f"{path}.resources", claims
    )
    yield from _validate_resize_policy(
        container.get("resizePolicy") or (), spec, f"{path}.resizePolicy"
    )
    context = container.get("securityContext")
    yield from security.validate_security_context(context, spec, f"{path}.securityContext")


def _validate_resize_policy(policies: Sequence[Any], spec: Any, field: str) -> Errors:
    names: list[str] = []
    for index, item in enumerate(policies):
        name, policy = item.get("resourceName") or "", item.get("restartPolicy") or ""
        if name in names:
            yield duplicate(f"{field}[{index}]", name)
        names.append(name)
        for value, allowed in (
            (name, ["cpu", "memory"]),
            (policy, ["NotRequired", "RestartContainer"]),
        ):
            yield from validate_required_enum(field, value, allowed)
        if spec.get("restartPolicy") == "Never" and policy != "NotRequired":
            message = "must be 'NotRequired' when `restartPolicy` is 'Never'"
            yield invalid_value(field, policy, message)


def _validate_container_ports(ports: Sequence[Any], field: str) -> Errors:
    names: list[str] = []
    for index, port in enumerate(ports):
        path = f"{field}[{index}]"
        name, number = port.get("name") or "", port.get("containerPort") or 0
        if name:
            problems = formats.check_port_name(name)
            yield from iter_invalid_errors(f"{path}.name", name, problems)
            if not problems and name in names:
                yield duplicate(f"{path}.name", name)
            names.append(name)
        yield from validate_required_format(
            f"{path}.containerPort", number, formats.check_port_number
        )
        host = port.get("hostPort") or 0
        if host:
            yield from iter_invalid_errors(
                f"{path}.hostPort", host, formats.check_port_number(host)
            )
        protocol = port.get("protocol") or "TCP"
        if protocol not in PROTOCOLS:
            yield unsupported(f"{path}.protocol", protocol, PROTOCOLS)


def _check_host_port_conflicts(container_list: Sequence[Any], field: str) -> Errors:
    taken: list[str] = []
    for index, container in enumerate(container_list):
        for place, port in enumerate(container.get("ports") or ()):
            if not port.get("hostPort"):
                continue
            text = f"{port.get('protocol') or 'TCP'}/{port.get('hostIP') or ''}/{port['hostPort']}"
            if text in taken:
                yield duplicate(f"{field}[{index}].ports[{place}].hostPort", text)
            else:
                taken.append(text)


def _validate_volume_mounts(container: Any, volumes: Volumes, field: str) -> Errors:
    paths: list[str] = []
    devices = {item.get("name"): item for item in container.get("volumeDevices") or ()}
    device_paths = [item.get("devicePath") for item in devices.values()]
    for index, mount in enumerate(container.get("volumeMounts") or ()):
        path = f"{field}[{index}]"
        name, where = mount.get("name") or "", mount.get("mountPath") or ""
        if not name:
            yield required(f"{path}.name")
        if name not in volumes:
            yield value_not_found(f"{path}.name", name)
        if not where:
            yield required(f"{path}.mountPath")
        if where in paths:
            yield invalid_value(f"{path}.mountPath", where, "must be unique")
        paths.append(where)
        if name in devices:
            yield invalid_value(f"{path}.name", name, "must not already exist in volumeDevices")
        if where in device_paths:
            message = "must not already exist as a path in volumeDevices"
            yield invalid_value(f"{path}.mountPath", where, message)
        yield from _validate_mount_options(mount, container, field, path)


def _validate_mount_options(mount: Any, container: Any, field: str, path: str) -> Errors:
    """Validate a mount's options. Like upstream, most errors use the path of the whole list."""
    sub_path, pattern = mount.get("subPath") or "", mount.get("subPathExpr") or ""
    yield from iter_invalid_errors(
        f"{field}.subPath", sub_path, formats.check_descending_path(sub_path)
    )
    if pattern and sub_path:
        message = "subPathExpr and subPath are mutually exclusive"
        yield invalid_value(f"{path}.subPathExpr", pattern, message)
    yield from iter_invalid_errors(
        f"{field}.subPathExpr", pattern, formats.check_descending_path(pattern)
    )
    propagation, field_ = mount.get("mountPropagation"), f"{field}.mountPropagation"
    if propagation is not None and propagation not in _PROPAGATIONS:
        yield unsupported(field_, propagation, _PROPAGATIONS)
    privileged = (container.get("securityContext") or EMPTY).get("privileged")
    if propagation == "Bidirectional" and not privileged:
        message = "Bidirectional mount propagation is available only to privileged containers"
        yield not_allowed(field_, message)
    recursive, field_ = mount.get("recursiveReadOnly"), f"{field}.recursiveReadOnly"
    if recursive in _RECURSIVE[1:]:
        if not mount.get("readOnly"):
            yield not_allowed(field_, "may only be specified when readOnly is true")
        if propagation not in (None, "None"):
            message = "may only be specified when mountPropagation is None or not specified"
            yield not_allowed(field_, message)
    elif recursive not in (None, "Disabled"):
        yield unsupported(field_, recursive, _RECURSIVE)


def _validate_volume_devices(container: Any, volumes: Volumes, field: str) -> Errors:
    """Validate a container's raw block devices."""
    names: list[str] = []
    paths: list[str] = []
    mounts = {
        item.get("name"): item.get("mountPath") for item in container.get("volumeMounts") or ()
    }
    for index, device in enumerate(container.get("volumeDevices") or ()):
        path = f"{field}[{index}]"
        name, where = device.get("name") or "", device.get("devicePath") or ""
        if not name:
            yield required(f"{path}.name")
        if name and name in names:
            yield invalid_value(f"{path}.name", name, "must be unique")
        if name not in volumes:
            yield value_not_found(f"{path}.name", name)
        elif not {"persistentVolumeClaim", "ephemeral"} & volumes[name].keys():
            message = (
                "can only use volume source type of PersistentVolumeClaim or Ephemeral for block "
                "mode"
            )
            yield invalid_value(f"{path}.name", name, message)
        if not where:
            yield required(f"{path}.devicePath")
        if where in paths:
            yield invalid_value(f"{path}.devicePath", where, "must be unique")
        if formats.check_no_backsteps(where):
            yield invalid_value(f"{path}.devicePath", where, "can not contain backsteps ('..')")
        if name in mounts:
            yield invalid_value(f"{path}.name", name, "must not already exist in volumeMounts")
        if where in mounts.values():
            message = "must not already exist as a path in volumeMounts"
            yield invalid_value(f"{path}.devicePath", where, message)
        names.append(name)
        paths.append(where)
