"""Validation of probes and lifecycle hooks.

Upstream: validateProbe, validateHandler and validateLifecycle in pkg/apis/core/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_non_negative,
)

PROBES = ("livenessProbe", "readinessProbe", "startupProbe")
_ACTIONS = ("exec", "httpGet", "tcpSocket", "grpc", "sleep")
_COUNTS = (
    "initialDelaySeconds",
    "timeoutSeconds",
    "periodSeconds",
    "successThreshold",
    "failureThreshold",
)


def validate_probes_and_lifecycle(container: Any, spec: Any, path: str) -> Errors:
    """Validate the hooks and probes of a regular or sidecar container."""
    grace = spec.get("terminationGracePeriodSeconds")
    if container.get("lifecycle") is not None:
        for hook in ("postStart", "preStop"):
            if container["lifecycle"].get(hook) is not None:
                handler, inner = container["lifecycle"][hook], f"{path}.lifecycle.{hook}"
                yield from _validate_handler(handler, grace, inner)
    for name in PROBES:
        probe = container.get(name)
        if probe is None:
            continue
        yield from _validate_probe(probe, grace, f"{path}.{name}")
        threshold = probe.get("successThreshold")
        if name != "readinessProbe":
            if threshold != 1:
                yield invalid_value(f"{path}.{name}.successThreshold", threshold, "must be 1")
        elif probe.get("terminationGracePeriodSeconds") is not None:
            probe_grace = probe["terminationGracePeriodSeconds"]
            message = "must not be set for readinessProbes"
            yield invalid_value(
                f"{path}.{name}.terminationGracePeriodSeconds", probe_grace, message
            )


def _validate_probe(probe: Any, grace: int | None, path: str) -> Errors:
    yield from _validate_handler(probe, grace, path)
    for key in _COUNTS:
        yield from validate_non_negative(probe.get(key), f"{path}.{key}")
    probe_grace = probe.get("terminationGracePeriodSeconds")
    if probe_grace is not None and probe_grace <= 0:
        yield invalid_value(
            f"{path}.terminationGracePeriodSeconds", probe_grace, "must be greater than 0"
        )


def _validate_handler(handler: Any, grace: int | None, path: str) -> Errors:
    """Validate that a probe or hook has exactly one valid action."""
    action_count = 0
    for key in _ACTIONS:
        action = handler.get(key)
        if action is None:
            continue
        if action_count:
            yield not_allowed(f"{path}.{key}", "may not specify more than 1 handler type")
            continue
        action_count += 1
        yield from _validate_action(key, action, grace, f"{path}.{key}")
    if not action_count:
        yield required(path, "must specify a handler type")


def _validate_action(key: str, action: Any, grace: int | None, path: str) -> Errors:
    if key == "exec":
        if not action.get("command"):
            yield required(f"{path}.command")
        return
    if key == "sleep":
        seconds = action.get("seconds") or 0
        if grace is not None and not 0 <= seconds <= grace:
            message = f"must be non-negative and less than terminationGracePeriodSeconds ({grace})"
            yield invalid_value(path, seconds, message)
        return
    if key == "httpGet" and not action.get("path"):
        yield required(f"{path}.path")
    port = action.get("port", 0)
    yield from iter_invalid_errors(f"{path}.port", port, formats.check_port(port))
    if key == "httpGet":
        if action.get("scheme") not in ("HTTP", "HTTPS"):
            yield unsupported(f"{path}.scheme", action.get("scheme") or "", ["HTTP", "HTTPS"])
        for header in action.get("httpHeaders") or ():
            name = header.get("name") or ""
            yield from iter_invalid_errors(
                f"{path}.httpHeaders", name, formats.check_header_name(name)
            )
