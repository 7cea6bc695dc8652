"""Default a Service's IP families and check them against the cluster's.

The default policy is SingleStack. PreferDualStack uses a second family if the cluster has one, and
RequireDualStack fails without it. A Service gains or releases its second address through a policy
change, and an unchanged PreferDualStack Service is left as it is. A headless Service without a
selector may use both families in any cluster, because it is not allocated an address.

Upstream: initIPFamilyFields in pkg/registry/core/service/storage/alloc.go, and
ValidateServiceClusterIPsRelatedFields in pkg/apis/core/validation.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.errors import FieldError
from kubelab.api.fielderrors import invalid_value
from kubelab.api.objects import NOTHING, Obj, freeze, get, merge_fields, with_

SINGLE, PREFER, REQUIRE = "SingleStack", "PreferDualStack", "RequireDualStack"
OTHER = {"IPv4": "IPv6", "IPv6": "IPv4"}


def get_ip_family(address: str) -> str:
    """Return `IPv4` or `IPv6` for an address."""
    return "IPv6" if ":" in address else "IPv4"


def init_ip_families(
    service: Obj, old: Obj | None, configured: tuple[str, ...]
) -> tuple[Obj, list[FieldError]]:
    """Set a Service's IP families. `configured` lists the cluster's, with the default first."""
    spec = service["spec"]
    if spec.get("type") == "ExternalName":
        return service, []
    addresses = [ip for ip in get(spec, "clusterIPs", default=NOTHING) if ip]
    families = list(get(spec, "ipFamilies", default=NOTHING))
    policy = spec.get("ipFamilyPolicy")
    if _is_unchanged_prefer_dual_stack(policy, addresses, families, old):
        return service, []
    is_headless_selectorless = addresses[:1] == ["None"] and not spec.get("selector")
    policy = policy or (get(old, "spec", "ipFamilyPolicy") if old is not None else None)
    policy = policy or (REQUIRE if is_headless_selectorless else SINGLE)
    errors = _validate_cluster_ips(addresses, families)
    errors += _validate_downgrade(policy, addresses, families, old)
    if policy == SINGLE and old is not None:
        # Changing only the policy to SingleStack releases the secondary address and family.
        if addresses == list(get(old, "spec", "clusterIPs", default=NOTHING)):
            addresses = addresses[:1]
        if families == list(get(old, "spec", "ipFamilies", default=NOTHING)):
            families = families[:1]
    errors += _validate_single_stack(policy, addresses, families)
    for at, address in enumerate(addresses):
        if address == "None":
            break
        if at >= len(families):
            family = get_ip_family(address)
            if family not in configured:
                text = f"{family} is not configured on this cluster"
                errors.append(invalid_value(f"spec.clusterIPs[{at}]", freeze(addresses), text))
            else:
                families.append(family)
    if not errors:
        errors = (
            [] if is_headless_selectorless else _validate_configured(policy, families, configured)
        )
    if errors:
        return service, errors
    families = families or [configured[0]]
    if (
        policy != SINGLE
        and len(families) == 1
        and (is_headless_selectorless or len(configured) == 2)
    ):
        families.append(OTHER[families[0]])
    changed = merge_fields(spec, ipFamilies=families, ipFamilyPolicy=policy)
    if addresses:
        changed = merge_fields(changed, clusterIPs=addresses)
    return with_(service, ("spec",), changed), []


def _is_unchanged_prefer_dual_stack(
    policy: str | None, addresses: list[str], families: list[str], old: Obj | None
) -> bool:
    """Check whether a PreferDualStack Service's IP fields are unchanged."""
    if old is None or policy != PREFER or get(old, "spec", "ipFamilyPolicy") != PREFER:
        return False
    same = addresses == list(get(old, "spec", "clusterIPs", default=NOTHING))
    return same and families == list(get(old, "spec", "ipFamilies", default=NOTHING))


def _validate_cluster_ips(addresses: list[str], families: list[str]) -> list[FieldError]:
    """Validate that the ClusterIPs match the listed families, with at most one per family."""
    if addresses[:1] == ["None"]:
        if len(addresses) > 1:
            text = "'None' must be the first and only value"
            return [invalid_value("spec.clusterIPs", freeze(addresses), text)]
        return []
    if len(addresses) > 2:
        return [invalid_value("spec.clusterIPs", freeze(addresses), "may only hold up to 2 values")]
    errors = []
    if len(addresses) == 2 and get_ip_family(addresses[0]) == get_ip_family(addresses[1]):
        text = "may specify no more than one IP for each IP family"
        errors.append(invalid_value("spec.clusterIPs", freeze(addresses), text))
    for at, (address, family) in enumerate(zip(addresses, families, strict=False)):
        if get_ip_family(address) != family:
            message = f"expected an {family} value as indicated by `ipFamilies[{at}]`"
            errors.append(invalid_value(f"spec.clusterIPs[{at}]", address, message))
    return errors


def _validate_downgrade(
    policy: str, addresses: list[str], families: list[str], old: Obj | None
) -> list[FieldError]:
    """Reject removing the secondary address or family unless the policy is SingleStack."""
    if old is None or policy == SINGLE:
        return []
    errors = []
    for values, field, what in (
        (addresses, "clusterIPs", "cluster IP"),
        (families, "ipFamilies", "IP family"),
    ):
        if values and len(values) < len(get(old, "spec", field, default=NOTHING)):
            text = f"must be 'SingleStack' to release the secondary {what}"
            errors.append(invalid_value("spec.ipFamilyPolicy", policy, text))
    return errors


def _validate_single_stack(
    policy: str, addresses: list[str], families: list[str]
) -> list[FieldError]:
    """Reject two addresses or families under the SingleStack policy."""
    errors = []
    for values, what in ((addresses, "cluster IPs"), (families, "IP families")):
        if policy == SINGLE and len(values) == 2:
            text = (
                f"must be 'RequireDualStack' or 'PreferDualStack' when multiple {what} are "
                "specified"
            )
            errors.append(invalid_value("spec.ipFamilyPolicy", policy, text))
    return errors


def _validate_configured(
    policy: str, families: list[str], configured: tuple[str, ...]
) -> list[FieldError]:
    """Reject IP families that the cluster does not have."""
    errors = []
    if policy == REQUIRE and len(configured) < 2:
        text = "this cluster is not configured for dual-stack services"
        errors.append(invalid_value("spec.ipFamilyPolicy", policy, text))
    for at, family in enumerate(families):
        if family not in configured:
            text = "not configured on this cluster"
            errors.append(invalid_value(f"spec.ipFamilies[{at}]", family, text))
    return errors


def validate_ip_family_update(before: Any, after: Any) -> list[FieldError]:
    """Validate an update to a Service's ClusterIPs and IP families."""
    if "ExternalName" in (before.get("type"), after.get("type")):
        return []
    headless = [get(spec, "clusterIPs", 0) == "None" for spec in (before, after)]
    if all(headless):
        return []
    errors = []
    for field in ("clusterIPs", "ipFamilies"):
        if field == "ipFamilies" and headless[0] is not headless[1]:
            continue
        old = list(get(before, field, default=NOTHING))
        new = list(get(after, field, default=NOTHING))
        if not new:
            # Omitted values are copied from the old object.
            continue
        shared = range(min(len(old), len(new))) if len(old) == len(new) else range(bool(old))
        for at in shared:
            if old[at] != new[at]:
                place = at if field == "clusterIPs" else 0
                text = "may not change once set"
                errors.append(invalid_value(f"spec.{field}[{place}]", freeze(new), text))
        if len(old) > len(new) and after.get("ipFamilyPolicy") != SINGLE:
            what = "clusterIP" if field == "clusterIPs" else "ipFamily"
            text = f"must be set to 'SingleStack' when releasing the secondary {what}"
            errors.append(invalid_value("spec.ipFamilyPolicy", after.get("ipFamilyPolicy"), text))
    return errors
