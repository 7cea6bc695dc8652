"""Describe containers, volumes and pod templates.

For vendor-specific volumes, only the type is shown.

Upstream: describeContainers, describeVolumes and DescribePodTemplate in
k8s.io/kubectl/pkg/describe.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, get
from kubelab.tools.kubectl.printers.prefix_writer import (
    NONE,
    PrefixWriter,
    format_bool,
    format_list,
    format_selector,
    format_time,
)


def describe_containers(
    page: PrefixWriter, label: str, rows: Any, statuses: Any, pod: Any, indent: str
) -> None:
    """Describe containers, including their statuses if available."""
    by_name = {status["name"]: status for status in statuses or ()}
    page.write(0, f"{indent}{label}:" + ("" if rows else f" {NONE}"))
    for container in rows or ():
        status = by_name.get(container["name"])
        _write_basic_info(page, container, status, " " if indent else "")
        for title, field in (("Command", "command"), ("Args", "args")):
            if container.get(field):
                page.write(2, f"{title}:")
                for word in container[field]:
                    for line in word.split("\n"):
                        page.write(3, line)
        if status is not None:
            _write_status(page, status)
        describe_resources(page, container.get("resources"), 2)
        for title in ("Liveness", "Readiness", "Startup"):
            probe = container.get(f"{title.lower()}Probe")
            if probe:
                page.write(2, f"{title}:\t{format_probe(probe)}")
        _write_env(page, container, pod)
        _write_mounts(page, container)


def _write_basic_info(page: PrefixWriter, container: Obj, status: Any, indent: str) -> None:
    page.write(1, f"{indent}{container['name']}:")
    if status is not None:
        page.write(2, f"Container ID:\t{status.get('containerID', '')}")
    page.write(2, f"Image:\t{container.get('image', '')}")
    if status is not None:
        page.write(2, f"Image ID:\t{status.get('imageID', '')}")
    for title, field in (("Port", "containerPort"), ("Host Port", "hostPort")):
        ports = [
            f"{p.get(field, 0)}/{p.get('protocol', 'TCP')}"
            + (f" ({p['name']})" if p.get("name") else "")
            for p in container.get("ports") or ()
        ]
        plural = "s" if len(ports) > 1 else ""
        page.write(2, f"{title}{plural}:\t{', '.join(ports) or NONE}")
    profile = get(container, "securityContext", "seccompProfile")
    if profile:
        page.write(2, f"SeccompProfile:\t{profile['type']}")


def _write_status(page: PrefixWriter, status: Obj) -> None:
    _write_state(page, "State", status.get("state") or {})
    last = status.get("lastState") or {}
    if last.get("terminated"):
        _write_state(page, "Last State", last)
    page.write(2, f"Ready:\t{format_bool(status.get('ready', False))}")
    page.write(2, f"Restart Count:\t{status.get('restartCount', 0)}")


def _write_state(page: PrefixWriter, title: str, state: Any) -> None:
    running, ended = state.get("running"), state.get("terminated")
    if running is not None:
        page.write(2, f"{title}:\tRunning")
        page.write(3, f"Started:\t{format_time(running.get('startedAt'))}")
    elif ended is not None:
        page.write(2, f"{title}:\tTerminated")
        for name, field in (("Reason", "reason"), ("Message", "message")):
            if ended.get(field):
                page.write(3, f"{name}:\t{ended[field]}")
        page.write(3, f"Exit Code:\t{ended.get('exitCode', 0)}")
        if ended.get("signal"):
            page.write(3, f"Signal:\t{ended['signal']}")
        page.write(3, f"Started:\t{format_time(ended.get('startedAt'))}")
        page.write(3, f"Finished:\t{format_time(ended.get('finishedAt'))}")
    else:
        page.write(2, f"{title}:\tWaiting")
        reason = get(state, "waiting", "reason")
        if reason:
            page.write(3, f"Reason:\t{reason}")


def describe_resources(page: PrefixWriter, held: Any, level: int) -> None:
    """Write resource limits and requests."""
    for title in ("Limits", "Requests"):
        amounts = get(held, title.lower()) or {}
        if amounts:
            page.write(level, f"{title}:")
        for name in sorted(amounts):
            page.write(level + 1, f"{name}:\t{amounts[name]}")


def format_probe(probe: Obj) -> str:
    """Format a probe on one line."""
    numbers = (
        f"delay={probe.get('initialDelaySeconds', 0)}s timeout={probe.get('timeoutSeconds', 0)}s "
        f"period={probe.get('periodSeconds', 0)}s "
        f"successThreshold={probe.get('successThreshold', 0)} "
        f"failureThreshold={probe.get('failureThreshold', 0)}"
    )
    if "exec" in probe:
        return f"exec {format_list(get(probe, 'exec', 'command'))} {numbers}"
    if "httpGet" in probe:
        aim = probe["httpGet"]
        scheme = aim.get("scheme", "").lower()
        path = aim.get("path", "")
        return f"http-get {scheme}://{aim.get('host', '')}:{aim.get('port')}{path} {numbers}"
    if "tcpSocket" in probe:
        aim = probe["tcpSocket"]
        return f"tcp-socket {aim.get('host', '')}:{aim.get('port')} {numbers}"
    if "grpc" in probe:
        aim = probe["grpc"]
        return f"grpc <pod>:{aim.get('port')} {aim.get('service', '')} {numbers}"
    return f"unknown {numbers}"


def _write_env(page: PrefixWriter, container: Obj, pod: Any) -> None:
    if container.get("envFrom"):
        page.write(2, "Environment Variables from:")
    for source in container.get("envFrom") or ():
        kind = "ConfigMap" if "configMapRef" in source else "Secret"
        ref = source.get("configMapRef") or source.get("secretRef") or {}
        prefix = f" with prefix '{source['prefix']}'" if source.get("prefix") else ""
        optional = "true" if ref.get("optional") else "false"
        page.write(3, f"{ref.get('name', '')}\t{kind}{prefix}\tOptional: {optional}")
    page.write(2, "Environment:" + ("" if container.get("env") else f"\t{NONE}"))
    for variable in container.get("env") or ():
        source = variable.get("valueFrom")
        if source is None:
            first, *rest = variable.get("value", "").split("\n")
            page.write(3, f"{variable['name']}:\t{first}")
            for line in rest:
                page.write(3, f"\t{line}")
        else:
            page.write(3, f"{variable['name']}:\t{_format_env_source(source, container, pod)}")


def _format_env_source(source: Obj, container: Obj, pod: Any) -> str:
    if "fieldRef" in source:
        ref = source["fieldRef"]
        # kubectl resolves metadata and status fields, but not spec fields.
        path = ref["fieldPath"]
        known = pod is not None and path not in ("spec.nodeName", "spec.serviceAccountName")
        value = _resolve_field_ref(pod, path) if known else ""
        return f"{value} ({ref.get('apiVersion', 'v1')}:{ref['fieldPath']})"
    if "resourceFieldRef" in source:
        resource = source["resourceFieldRef"]["resource"]
        part, _, name = resource.partition(".")
        value = get(container, "resources", part, name, default="")
        if not value and resource in ("limits.cpu", "limits.memory"):
            value = "node allocatable"
        return f"{value} ({resource})"
    is_secret = "secretKeyRef" in source
    ref = source.get("secretKeyRef") or source.get("configMapKeyRef") or {}
    where = f"in secret '{ref.get('name')}'" if is_secret else f"of config map '{ref.get('name')}'"
    optional = "true" if ref.get("optional") else "false"
    return f"<set to the key '{ref.get('key')}' {where}>\tOptional: {optional}"


def _resolve_field_ref(pod: Any, path: str) -> str:
    head, bracket, key = path.partition("['")
    value = get(pod, *head.split("."))
    if bracket:
        value = get(value, key.removesuffix("']"))
    return str(value or "")


def _write_mounts(page: PrefixWriter, container: Obj) -> None:
    mounts = container.get("volumeMounts") or ()
    page.write(2, "Mounts:" + ("" if mounts else f"\t{NONE}"))
    for mount in sorted(mounts, key=lambda item: item["mountPath"]):
        how = "ro" if mount.get("readOnly") else "rw"
        if mount.get("subPath"):
            how += f',path="{mount["subPath"]}"'
        page.write(3, f"{mount['mountPath']} from {mount['name']} ({how})")


VOLUMES: dict[str, tuple[str, tuple[tuple[str, str], ...]]] = {
    "hostPath": (
        "HostPath (bare host directory volume)",
        (("Path", "path"), ("HostPathType", "type")),
    ),
    "emptyDir": (
        "EmptyDir (a temporary directory that shares a pod's lifetime)",
        (("Medium", "medium"), ("SizeLimit", "sizeLimit")),
    ),
    "secret": (
        "Secret (a volume populated by a Secret)",
        (("SecretName", "secretName"), ("Optional", "optional")),
    ),
    "configMap": (
        "ConfigMap (a volume populated by a ConfigMap)",
        (("Name", "name"), ("Optional", "optional")),
    ),
    "persistentVolumeClaim": (
        "PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)",
        (("ClaimName", "claimName"), ("ReadOnly", "readOnly")),
    ),
    "nfs": (
        "NFS (an NFS mount that lasts the lifetime of a pod)",
        (("Server", "server"), ("Path", "path"), ("ReadOnly", "readOnly")),
    ),
}
MISSING = {"optional": "false", "readOnly": "false", "sizeLimit": "<unset>", "type": NONE}


def describe_volumes(page: PrefixWriter, rows: Any, indent: str) -> None:
    if not rows:
        page.write(0, f"{indent}Volumes:\t{NONE}")
        return
    page.write(0, f"{indent}Volumes:")
    for volume in rows:
        page.write(1, f"{' ' if indent else ''}{volume['name']}:")
        kind = next((key for key in volume if key != "name"), "")
        source = volume.get(kind) or {}
        if kind == "projected":
            _write_projected_volume(page, source)
        elif kind == "downwardAPI":
            page.write(2, "Type:\tDownwardAPI (a volume populated by information about the pod)")
            page.write(2, "Items:")
            for item in source.get("items") or ():
                field = get(item, "fieldRef", "fieldPath") or ""
                page.write(3, f"{field} -> {item.get('path')}")
        elif kind in VOLUMES:
            type_, fields = VOLUMES[kind]
            page.write(2, f"Type:\t{type_}")
            for title, field in fields:
                value = source.get(field)
                missing = value is None or value is False
                shown = MISSING.get(field, "") if missing else _format_value(value)
                page.write(2, f"{title}:\t{shown}")
        elif kind:
            page.write(2, f"Type:\t{kind[0].upper()}{kind[1:]}")
        else:
            page.write(1, "<unknown>")


def _format_value(value: Any) -> str:
    return "true" if value is True else str(value)


def _write_projected_volume(page: PrefixWriter, source: Any) -> None:
    page.write(2, "Type:\tProjected (a volume that contains injected data from multiple sources)")
    for part in source.get("sources") or ():
        source_ref = part.get("secret") or part.get("configMap")
        if source_ref is not None:
            title = "SecretName" if "secret" in part else "ConfigMapName"
            page.write(2, f"{title}:\t{source_ref.get('name', '')}")
            page.write(2, f"Optional:\t{'true' if source_ref.get('optional') else 'false'}")
        elif "downwardAPI" in part:
            page.write(2, "DownwardAPI:\ttrue")
        elif "serviceAccountToken" in part:
            seconds = get(part, "serviceAccountToken", "expirationSeconds")
            page.write(2, f"TokenExpirationSeconds:\t{seconds}")


def describe_tolerations(page: PrefixWriter, rows: Any, indent: str = "") -> None:
    """Write a pod's tolerations, sorted by key."""
    texts = []
    for row in sorted(rows or (), key=lambda item: item.get("key", "")):
        text = row.get("key", "")
        text += f"={row['value']}" if row.get("value") else ""
        text += f":{row['effect']}" if row.get("effect") else ""
        if row.get("operator") == "Exists" and not row.get("value"):
            exists = "op=Exists"
            text += f" {exists}" if row.get("key") or row.get("effect") else exists
        if row.get("tolerationSeconds") is not None:
            text += f" for {row['tolerationSeconds']}s"
        texts.append(text)
    page.write_multiline("Tolerations", texts or [NONE], indent)


def describe_topology_spread(page: PrefixWriter, rows: Any, indent: str = "") -> None:
    """Write a pod's topology spread constraints."""
    texts = []
    for row in sorted(rows or (), key=lambda item: item["topologyKey"]):
        text = f"{row['topologyKey']}:{row['whenUnsatisfiable']} when max skew {row['maxSkew']}"
        text += " is exceeded"
        if row.get("labelSelector"):
            text += f" for selector {format_selector(row['labelSelector'])}"
        texts.append(text)
    if texts:
        page.write_multiline("Topology Spread Constraints", texts, indent)


def describe_pod_template(page: PrefixWriter, held: Any) -> None:
    metadata, spec = held.get("metadata") or {}, held.get("spec") or {}
    page.write(0, "Pod Template:")
    page.write_labels("Labels", metadata.get("labels"), "  ")
    if metadata.get("annotations"):
        page.write_annotations("Annotations", metadata["annotations"], "  ")
    if spec.get("serviceAccountName"):
        page.write(1, f"Service Account:\t{spec['serviceAccountName']}")
    if spec.get("initContainers"):
        describe_containers(page, "Init Containers", spec["initContainers"], None, None, "  ")
    describe_containers(page, "Containers", spec.get("containers"), None, None, "  ")
    describe_volumes(page, spec.get("volumes"), "  ")
    describe_topology_spread(page, spec.get("topologySpreadConstraints"), "  ")
    if spec.get("priorityClassName"):
        page.write(1, f"Priority Class Name:\t{spec['priorityClassName']}")
    page.write_labels("Node-Selectors", spec.get("nodeSelector"), "  ")
    describe_tolerations(page, spec.get("tolerations"), "  ")


def format_pod_template(held: Any) -> str:
    """Format a pod template as `rollout history` does, without aligning the tabs."""
    page = PrefixWriter(0)
    describe_pod_template(page, held)
    return "".join(page.parts)
