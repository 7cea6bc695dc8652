"""Validation of APIServices.

Upstream: k8s.io/kube-aggregator/pkg/apis/apiregistration/validation.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.fielderrors import invalid_value, required
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import Errors, iter_invalid_errors
from kubelab.sim.tree import EMPTY, Obj


def validate_api_service(obj: Obj) -> Errors:
    """Validate an APIService, whose name must match its version and group."""
    spec, name = obj.get("spec") or EMPTY, obj["metadata"].get("name") or ""
    group, version = spec.get("group") or "", spec.get("version") or ""
    if name != f"{version}.{group}":
        message = f'must be `spec.version+"."+spec.group`: "{version}.{group}"'
        yield invalid_value("metadata.name", name, message)
    if group:
        yield from iter_invalid_errors(
            "spec.group", group, formats.validate_dns1123_subdomain(group)
        )
    if not version:
        yield required("spec.version")
    for key, limit in (("groupPriorityMinimum", 20_000), ("versionPriority", 1_000)):
        rank = spec.get(key) or 0
        if not 0 < rank <= limit:
            yield invalid_value(f"spec.{key}", rank, f"must be positive and less than {limit}")
    service = spec.get("service")
    has_ca_bundle, skips_verification = (
        bool(spec.get("caBundle")),
        bool(spec.get("insecureSkipTLSVerify")),
    )
    if service is None:
        if has_ca_bundle:
            message = "local APIServices may not have a caBundle"
            yield invalid_value("spec.caBundle", f"{len(spec['caBundle'])} bytes", message)
        if skips_verification:
            message = "local APIServices may not have insecureSkipTLSVerify"
            yield invalid_value("spec.insecureSkipTLSVerify", True, message)
        return
    for key in ("namespace", "name"):
        if not service.get(key):
            yield required(f"spec.service.{key}")
    for problem in formats.check_port_number(service.get("port", 443)):
        yield invalid_value("spec.service.port", service["port"], f"port is not valid: {problem}")
    if has_ca_bundle and skips_verification:
        yield invalid_value(
            "spec.insecureSkipTLSVerify", True, "may not be true if caBundle is present"
        )


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    ("apiregistration.k8s.io", "APIService"): validate_api_service,
}
