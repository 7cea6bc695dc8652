"""The PodSecurity admission plugin: the baseline and restricted Pod Security Standards.

A namespace's labels select a level and a version for each mode (enforce, warn and audit). Each
check takes a pod's spec and annotations and returns a description of the violation, or an empty
string. The tables at the end list the versions in which each check applies.

Upstream: k8s.io/pod-security-admission/policy. Audit annotations and exemptions are not simulated.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from kubelab.api.fielderrors import FieldError, invalid_value
from kubelab.api.helpers.security_profiles import (
    APPARMOR_ANNOTATION,
    SECCOMP_CONTAINER_ANNOTATION,
    SECCOMP_POD_ANNOTATION,
    iter_containers,
)
from kubelab.api.helpers.sysctls import is_safe_sysctl
from kubelab.api.objects import EMPTY, NOTHING, Obj, get, memoize_by_identities
from kubelab.api.release import CURRENT

PREFIX = "pod-security.kubernetes.io/"
LEVELS = ("privileged", "baseline", "restricted")
CAPABILITIES = (
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
)
VOLUMES = (
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
)
# The allowed SELinux types, each with the minor version that first allowed it.
SELINUX = {
    "": 0,
    "container_t": 0,
    "container_init_t": 0,
    "container_kvm_t": 0,
    "container_engine_t": 31,
}


class CheckInput(NamedTuple):
    """The input to a check. `minor` is the policy's minor version, such as 30 for v1.30."""

    spec: Obj
    annotations: Obj
    minor: int


def _get_security_context(container: Obj) -> Obj:
    context: Obj = container.get("securityContext") or EMPTY
    return context


def _join_quoted(words: list[str]) -> str:
    return ", ".join(f'"{word}"' for word in words)


def _pluralize(noun: str, items: list[str]) -> str:
    return noun if len(items) == 1 else f"{noun}s"


def _format_containers(names: list[str]) -> str:
    return f"container{'s' if len(names) > 1 else ''} {_join_quoted(names)}"


def _find_containers(spec: Obj, holds: Callable[[Obj], bool]) -> list[str]:
    return [c["name"] for c in iter_containers(spec) if holds(c)]


def _check_privileged(pod: CheckInput) -> str:
    bad = _find_containers(pod.spec, lambda c: _get_security_context(c).get("privileged") is True)
    if not bad:
        return ""
    return f"privileged ({_format_containers(bad)} must not set securityContext.privileged=true)"


def _check_host_namespaces(pod: CheckInput) -> str:
    bad = [f"{f}=true" for f in ("hostNetwork", "hostPID", "hostIPC") if pod.spec.get(f)]
    return f"host namespaces ({', '.join(bad)})" if bad else ""


def _check_host_path_volumes(pod: CheckInput) -> str:
    bad = [v["name"] for v in pod.spec.get("volumes") or NOTHING if v.get("hostPath") is not None]
    return (
        f"hostPath volumes (volume{'s' if len(bad) > 1 else ''} {_join_quoted(bad)})" if bad else ""
    )


def _check_host_ports(pod: CheckInput) -> str:
    bad: list[str] = []
    ports: dict[str, None] = {}
    for container in iter_containers(pod.spec):
        host_ports = [p["hostPort"] for p in container.get("ports") or NOTHING if p.get("hostPort")]
        if host_ports:
            bad.append(container["name"])
            ports.update({str(port): None for port in host_ports})
    if not bad:
        return ""
    uses = "use" if len(bad) > 1 else "uses"
    word = "hostPorts" if len(ports) > 1 else "hostPort"
    return f"hostPort ({_format_containers(bad)} {uses} {word} {', '.join(sorted(ports))})"


def _check_added_capabilities(spec: Obj, allowed: tuple[str, ...]) -> str:
    bad: list[str] = []
    added: dict[str, None] = {}
    for container in iter_containers(spec):
        capabilities = get(_get_security_context(container), "capabilities", "add", default=NOTHING)
        wrong = [word for word in capabilities if word not in allowed]
        if wrong:
            bad.append(container["name"])
            added.update(dict.fromkeys(wrong))
    if not bad:
        return ""
    return (
        f"{_format_containers(bad)} must not include {_join_quoted(sorted(added))} in "
        "securityContext.capabilities.add"
    )


def _check_capabilities_baseline(pod: CheckInput) -> str:
    bad = _check_added_capabilities(pod.spec, CAPABILITIES)
    return f"non-default capabilities ({bad})" if bad else ""


def _check_capabilities_restricted(pod: CheckInput) -> str:
    kept = _find_containers(
        pod.spec,
        lambda c: (
            "ALL" not in get(_get_security_context(c), "capabilities", "drop", default=NOTHING)
        ),
    )
    offenders = []
    if kept:
        offenders.append(
            f'{_format_containers(kept)} must set securityContext.capabilities.drop=["ALL"]'
        )
    added = _check_added_capabilities(pod.spec, ("NET_BIND_SERVICE",))
    if added:
        offenders.append(added)
    return f"unrestricted capabilities ({'; '.join(offenders)})" if offenders else ""


def _check_privilege_escalation(pod: CheckInput) -> str:
    bad = _find_containers(
        pod.spec, lambda c: _get_security_context(c).get("allowPrivilegeEscalation") is not False
    )
    if not bad:
        return ""
    must = "must set securityContext.allowPrivilegeEscalation=false"
    return f"allowPrivilegeEscalation != false ({_format_containers(bad)} {must})"


def _describe_setters(spec: Obj, wrong: Callable[[Obj], bool]) -> str:
    """List the security contexts that match a predicate, as in `pod and container "a"`."""
    offenders = ["pod"] if wrong(_get_security_context(spec)) else []
    bad = _find_containers(spec, lambda c: wrong(_get_security_context(c)))
    return " and ".join([*offenders, _format_containers(bad)] if bad else offenders)


def _check_host_process(pod: CheckInput) -> str:
    offenders = _describe_setters(
        pod.spec, lambda context: bool(get(context, "windowsOptions", "hostProcess"))
    )
    if not offenders:
        return ""
    return f"hostProcess ({offenders} must not set securityContext.windowsOptions.hostProcess=true)"


def _check_apparmor_profile(pod: CheckInput) -> str:
    kinds: dict[str, None] = {}

    def is_forbidden(context: Obj) -> bool:
        kind = get(context, "appArmorProfile", "type", default="RuntimeDefault")
        if kind not in ("RuntimeDefault", "Localhost"):
            kinds[kind] = None
            return True
        return False

    offenders = _describe_setters(pod.spec, is_forbidden)
    annotations = sorted(
        f"{key}={json.dumps(value)}"
        for key, value in pod.annotations.items()
        if key.startswith(APPARMOR_ANNOTATION)
        and value not in ("", "runtime/default")
        and not value.startswith("localhost/")
    )
    if annotations:
        offenders = " and ".join(filter(None, [offenders, _pluralize("annotation", annotations)]))
    if not offenders:
        return ""
    values = [*sorted(kinds), *annotations]
    many = "s" if len(values) > 1 else ""
    must = f"must not set AppArmor profile type to {_join_quoted(values)}"
    return f"forbidden AppArmor profile{many} ({offenders} {must})"


def _list_probe_hosts(container: Obj) -> list[str]:
    """Return the hosts that a container's probes and lifecycle hooks specify."""
    hooks = container.get("lifecycle") or EMPTY
    handlers = [container.get(f"{name}Probe") for name in ("liveness", "readiness", "startup")]
    handlers += [hooks.get("postStart"), hooks.get("preStop")]
    hosts = [
        get(action, way, "host")
        for action in handlers
        if action
        for way in ("httpGet", "tcpSocket")
    ]
    return [host for host in hosts if host]


def _check_host_probes(pod: CheckInput) -> str:
    bad = _find_containers(pod.spec, lambda c: bool(_list_probe_hosts(c)))
    if not bad:
        return ""
    hosts = sorted({host: None for c in iter_containers(pod.spec) for host in _list_probe_hosts(c)})
    uses = "use" if len(bad) > 1 else "uses"
    what = _pluralize("probe or lifecycle host", hosts)
    return (
        f"probe or lifecycle host ({_format_containers(sorted(bad))} {uses} {what} "
        f"{_join_quoted(hosts)})"
    )


def _has_user_namespace(pod: CheckInput) -> bool:
    """Check for a user namespace, where v1.35 and later allow root because it is unprivileged."""
    return pod.minor >= 35 and pod.spec.get("hostUsers") is False


def _is_windows(pod: CheckInput) -> bool:
    """Check for a Windows pod, which v1.25 and later exempt from Linux-only checks."""
    return pod.minor >= 25 and get(pod.spec, "os", "name") == "windows"


def _check_run_as_non_root(pod: CheckInput) -> str:
    inherited = get(pod.spec, "securityContext", "runAsNonRoot")
    denied = _find_containers(
        pod.spec, lambda c: _get_security_context(c).get("runAsNonRoot") is False
    )
    unset = _find_containers(
        pod.spec, lambda c: _get_security_context(c).get("runAsNonRoot") is None
    )
    offenders = []
    if inherited is False:
        offenders.append("pod")
    if denied:
        offenders.append(_format_containers(denied))
    if offenders:
        text = f"{' and '.join(offenders)} must not set securityContext.runAsNonRoot=false"
        return f"runAsNonRoot != true ({text})"
    if inherited is not True and unset:
        text = f"pod or {_format_containers(unset)} must set securityContext.runAsNonRoot=true"
        return f"runAsNonRoot != true ({text})"
    return ""


def _check_run_as_user(pod: CheckInput) -> str:
    offenders = ["pod"] if get(pod.spec, "securityContext", "runAsUser") == 0 else []
    bad = _find_containers(pod.spec, lambda c: _get_security_context(c).get("runAsUser") == 0)
    if bad:
        offenders.append(_format_containers(bad))
    return f"runAsUser=0 ({' and '.join(offenders)} must not set runAsUser=0)" if offenders else ""


def _describe_seccomp_setters(spec: Obj, allowed: tuple[str, ...]) -> str:
    offenders, values = [], dict[str, None]()
    profile_type = get(spec, "securityContext", "seccompProfile", "type")
    if profile_type is not None and profile_type not in allowed:
        offenders.append("pod")
        values[profile_type] = None
    bad = []
    for container in iter_containers(spec):
        profile_type = get(_get_security_context(container), "seccompProfile", "type")
        if profile_type is not None and profile_type not in allowed:
            bad.append(container["name"])
            values[profile_type] = None
    if bad:
        offenders.append(_format_containers(bad))
    if not offenders:
        return ""
    return (
        f"{' and '.join(offenders)} must not set securityContext.seccompProfile.type to "
        f"{_join_quoted(sorted(values))}"
    )


def _check_seccomp_baseline(pod: CheckInput) -> str:
    if pod.minor < 19:
        return _check_seccomp_annotations(pod)
    bad = _describe_seccomp_setters(pod.spec, ("RuntimeDefault", "Localhost"))
    return f"seccompProfile ({bad})" if bad else ""


def _check_seccomp_annotations(pod: CheckInput) -> str:
    keys = [SECCOMP_CONTAINER_ANNOTATION + c["name"] for c in iter_containers(pod.spec)]
    bad = sorted(
        f"{key}={json.dumps(value)}"
        for key, value in pod.annotations.items()
        if key in (SECCOMP_POD_ANNOTATION, *keys)
        and value not in ("runtime/default", "docker/default")
        and not value.startswith("localhost/")
    )
    return (
        f"seccompProfile (forbidden {_pluralize('annotation', bad)} {', '.join(bad)})"
        if bad
        else ""
    )


def _check_seccomp_restricted(pod: CheckInput) -> str:
    bad = _describe_seccomp_setters(pod.spec, ("RuntimeDefault", "Localhost"))
    if bad:
        return f"seccompProfile ({bad})"
    if get(pod.spec, "securityContext", "seccompProfile", "type") is not None:
        return ""
    unset = _find_containers(
        pod.spec, lambda c: get(_get_security_context(c), "seccompProfile", "type") is None
    )
    if not unset:
        return ""
    must = 'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"'
    return f"seccompProfile (pod or {_format_containers(unset)} {must})"


def _check_restricted_volumes(pod: CheckInput) -> str:
    bad, types = [], dict[str, None]()
    for volume in pod.spec.get("volumes") or NOTHING:
        wrong = [source for source in volume if source not in ("name", *VOLUMES)]
        if wrong:
            bad.append(volume["name"])
            types.update(dict.fromkeys(wrong))
    if not bad:
        return ""
    many = len(bad) > 1
    uses = f"volume{'s' if many else ''} {_join_quoted(bad)} {'use' if many else 'uses'}"
    kinds = f"restricted volume type{'s' if len(types) > 1 else ''} {_join_quoted(sorted(types))}"
    return f"restricted volume types ({uses} {kinds})"


def _check_proc_mount(pod: CheckInput) -> str:
    bad = _find_containers(
        pod.spec, lambda c: _get_security_context(c).get("procMount") not in (None, "Default")
    )
    if not bad:
        return ""
    return (
        f"procMount ({_format_containers(bad)} must not set securityContext.procMount to "
        '"Unmasked")'
    )


def _check_selinux_options(pod: CheckInput) -> str:
    def is_allowed_type(type_: str) -> bool:
        return type_ in SELINUX and SELINUX[type_] <= pod.minor

    def is_forbidden(context: Obj) -> bool:
        options = context.get("seLinuxOptions") or EMPTY
        return bool(options.get("user") or options.get("role")) or not is_allowed_type(
            options.get("type", "")
        )

    setters = _describe_setters(pod.spec, is_forbidden)
    if not setters:
        return ""
    options = [
        _get_security_context(owner).get("seLinuxOptions") or EMPTY
        for owner in (pod.spec, *iter_containers(pod.spec))
    ]
    types = sorted({o["type"] for o in options if not is_allowed_type(o.get("type", ""))})
    details = [f"{_pluralize('type', types)} {_join_quoted(types)}"] if types else []
    details += [
        f"{key} may not be set" for key in ("user", "role") if any(o.get(key) for o in options)
    ]
    return (
        f"seLinuxOptions ({setters} set forbidden securityContext.seLinuxOptions: "
        f"{'; '.join(details)})"
    )


def _check_sysctls(pod: CheckInput) -> str:
    sysctls = get(pod.spec, "securityContext", "sysctls", default=NOTHING)
    bad = [row["name"] for row in sysctls if not is_safe_sysctl(row["name"], pod.minor)]
    return f"forbidden sysctls ({', '.join(bad)})" if bad else ""


class Check(NamedTuple):
    """One check of a level.

    Attributes:
        run: Returns the violation, or an empty string.
        since: The first minor version that has the check.
        exempts: Selects the pods that always pass.
        overrides: The baseline check that this restricted check replaces.
    """

    run: Callable[[CheckInput], str]
    since: int = 0
    exempts: Callable[[CheckInput], bool] | None = None
    overrides: Callable[[CheckInput], str] | None = None


# Violations are reported in this order, which is the alphabetical order of upstream's check IDs.
BASELINE = (
    Check(_check_apparmor_profile),
    Check(_check_capabilities_baseline),
    Check(_check_host_namespaces),
    Check(_check_host_path_volumes),
    Check(_check_host_ports),
    Check(_check_host_probes, since=34),
    Check(_check_privileged),
    Check(_check_proc_mount, exempts=_has_user_namespace),
    Check(_check_selinux_options),
    Check(_check_seccomp_baseline),
    Check(_check_sysctls),
    Check(_check_host_process),
)
RESTRICTED = (
    Check(_check_privilege_escalation, since=8, exempts=_is_windows),
    Check(
        _check_capabilities_restricted,
        since=22,
        exempts=_is_windows,
        overrides=_check_capabilities_baseline,
    ),
    Check(_check_proc_mount, since=35, overrides=_check_proc_mount),
    Check(_check_restricted_volumes, overrides=_check_host_path_volumes),
    Check(_check_run_as_non_root, exempts=_has_user_namespace),
    Check(_check_run_as_user, since=23, exempts=_has_user_namespace),
    Check(
        _check_seccomp_restricted, since=19, exempts=_is_windows, overrides=_check_seccomp_baseline
    ),
)
CHECKS: dict[str, tuple[Check, ...]] = {
    "privileged": (),
    "baseline": BASELINE,
    "restricted": (*BASELINE, *RESTRICTED),
}


def find_violations(
    spec: Obj, level: str, version: str = "latest", annotations: Obj = EMPTY
) -> list[str]:
    """Return the ways in which a pod violates a level, in a version such as `v1.30`."""
    if not CHECKS[level]:
        return []
    match = re.fullmatch(r"v1\.([0-9]{1,9})", version)
    minor = min(int(match[1]), CURRENT.number) if match else CURRENT.number
    pod = CheckInput(spec, annotations, minor)
    checks = [check for check in CHECKS[level] if check.since <= pod.minor]
    overridden = [check.overrides for check in checks]
    return [
        violation
        for check in checks
        if not (check in BASELINE and check.run in overridden)
        and not (check.exempts and check.exempts(pod))
        and (violation := check.run(pod))
    ]


def is_significant_update(door: str, old: Obj, new: Obj) -> bool:
    """Check whether an update changes a pod's images or adds ephemeral containers.

    All other fields were checked when the pod was created.
    """
    if door:
        return door == "ephemeralcontainers"
    return [c.get("image") for c in iter_containers(old.get("spec") or EMPTY)] != [
        c.get("image") for c in iter_containers(new.get("spec") or EMPTY)
    ]


@memoize_by_identities
def get_level_and_version(namespace: Obj, mode: str) -> tuple[str, str]:
    """Return the level and version that a namespace sets for enforce, warn or audit mode."""
    labels = get(namespace, "metadata", "labels", default=EMPTY)
    if mode == "warn" and f"{PREFIX}warn" not in labels:
        # By default, warn about templates whose pods would be rejected.
        level, version = get_level_and_version(namespace, "enforce")
        return level, labels.get(f"{PREFIX}warn-version", version)
    level = labels.get(f"{PREFIX}{mode}", "privileged")
    version = labels.get(f"{PREFIX}{mode}-version", "latest")
    return (level if level in LEVELS else "restricted"), version


def validate_labels(labels: Obj) -> Iterator[FieldError]:
    """Validate the Pod Security labels of a namespace."""
    for mode in ("enforce", "audit", "warn"):
        level, version = f"{PREFIX}{mode}", f"{PREFIX}{mode}-version"
        if level in labels and labels[level] not in LEVELS:
            text = f"must be one of {', '.join(LEVELS)}"
            yield invalid_value(f"metadata.labels[{level}]", labels[level], text)
        version_label = labels.get(version, "latest")
        if version_label != "latest" and re.fullmatch(r"v1\.(0|[1-9]\d*)", version_label) is None:
            yield invalid_value(
                f"metadata.labels[{version}]", version_label, 'must be "latest" or "v1.x"'
            )
