"""Helpers for reading API objects in a solution, so that a lab is not about parsing."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from typing import Any, TypeVar, cast

from kubelab.api import selectors
from kubelab.api.helpers import podresources, tolerations
from kubelab.api.objects import Obj, freeze, get, labels_of

Manifest = Mapping[str, Any]
T = TypeVar("T")


def require_object(value: object, kind: str) -> Obj:
    """Return a value as an object of the given kind, or raise TypeError."""
    if isinstance(value, dict) and value.get("kind") == kind and get(value, "metadata", "name"):
        obj: Obj = freeze(value)
        return obj
    raise TypeError(f"expected a {kind}, got {describe_value(value)}")


def unwrap_enum(value: T) -> T:
    """Return the string or number that an enum member equals, and any other value as it is.

    Such a member passes a host's validation, but it is formatted and serialized differently.
    """
    return cast(T, value.value) if isinstance(value, Enum) and value == value.value else value


def describe_value(value: object) -> str:
    """Describe a value briefly, for an error message."""
    if isinstance(value, dict) and "kind" in value:
        return f"the {value['kind']} {get(value, 'metadata', 'name')}"
    if value is None or isinstance(value, (str, int, float)):
        return repr(value)[:80]
    return f"a {next((t for t in (dict, list) if isinstance(value, t)), type(value)).__name__}"


def get_requests(pod: Manifest) -> dict[str, int]:
    """Add up the CPU and memory that a pod's containers request.

    Args:
        pod: A Pod.

    Returns:
        A dictionary with `cpu` in millicores and `memory` in bytes.

    Raises:
        TypeError: The argument is not a Pod.

    Example:
        >>> from kubelab import diy
        >>> diy.get_requests(c.get("pod/client"))
        {'cpu': 0, 'memory': 0}
    """
    return _select_amounts(podresources.get_pod_requests(require_object(pod, "Pod")))


def get_allocatable(node: Manifest) -> dict[str, int]:
    """Return the CPU and memory that a node offers to pods, including what is already in use.

    Args:
        node: A Node.

    Returns:
        A dictionary with `cpu` in millicores and `memory` in bytes.

    Raises:
        TypeError: The argument is not a Node.

    Example:
        >>> from kubelab import diy
        >>> diy.get_allocatable(c.get("node/node-1"))["cpu"]
        4000
    """
    allocatable = get(require_object(node, "Node"), "status", "allocatable")
    return _select_amounts(podresources.parse_amounts(allocatable))


def _select_amounts(amounts: Mapping[str, int]) -> dict[str, int]:
    return podresources.to_node_units({name: amounts.get(name, 0) for name in ("cpu", "memory")})


def matches(selector: Manifest, obj: Manifest) -> bool:
    """Check whether an object's labels match a label selector.

    Args:
        selector: A selector with `matchLabels` or `matchExpressions`, as in a ReplicaSet, or a
            plain dictionary of labels, as in a Service or a `nodeSelector`.
        obj: A pod, a node or any other object.

    Returns:
        Whether the object matches. An empty selector matches every object.

    Raises:
        TypeError: The arguments are not a selector and an object.

    Example:
        >>> from kubelab import diy
        >>> diy.matches({"run": "client"}, c.get("pod/client"))
        True
    """
    if not isinstance(selector, dict) or "metadata" in selector:
        raise TypeError(f"the first argument must be a selector, got {describe_value(selector)}")
    if not isinstance(obj, dict) or "metadata" not in obj:
        raise TypeError(f"the second argument must be a whole object, got {describe_value(obj)}")
    if "matchLabels" in selector or "matchExpressions" in selector:
        return selectors.compile_selector(selector).matches(labels_of(obj))
    return selector.items() <= labels_of(obj).items()


def tolerates(toleration: Manifest, taint: Manifest) -> bool:
    """Check whether one toleration of a pod applies to one taint of a node.

    Args:
        toleration: An item of a pod's `spec.tolerations`.
        taint: An item of a node's `spec.taints`.

    Returns:
        Whether the key, value and effect match. `tolerationSeconds` is not considered.

    Raises:
        TypeError: An argument is not a single toleration or taint.

    Example:
        >>> from kubelab import diy
        >>> diy.tolerates({"operator": "Exists"}, {"key": "gpu", "effect": "NoSchedule"})
        True
    """
    for name, value in (("toleration", toleration), ("taint", taint)):
        if not isinstance(value, dict) or "metadata" in value:
            raise TypeError(f"expected a single {name}, got {describe_value(value)}")
    return tolerations.tolerates_taint(
        tolerations.parse_tolerations([toleration])[0], tolerations.parse_taints([taint])[0]
    )
