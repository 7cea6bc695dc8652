"""Wait conditions: a resource name followed by a `kubectl wait --for` expression.

Examples are `pod/web condition=Ready`, `deployment/web jsonpath={.status.readyReplicas}=3`,
`pod/web delete` and `pod/web create`. A namespace can precede the name, as in `pod/shop/web`.

Upstream: k8s.io/kubectl/pkg/cmd/wait.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from kubelab.api.formats import jsonpath
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get
from kubelab.api.rest import resolve_kind


class WaitCondition(NamedTuple):
    """A parsed wait condition: the target object and the state to wait for."""

    kind: Kind
    namespace: str
    name: str
    what: str
    path: str
    value: str | None

    def is_met(self, obj: Obj | None) -> bool:
        """Check whether an object meets the condition. Pass None if it does not exist."""
        if self.what == "delete":
            return obj is None
        if obj is None:
            return False
        if self.what == "create":
            return True
        if self.what == "condition":
            return self._has_status_condition(obj)
        results = [jsonpath.as_text(item) for item in jsonpath.find_values(self.path, obj)]
        return bool(results) if self.value is None else results == [self.value]

    def _has_status_condition(self, obj: Obj) -> bool:
        for condition in get(obj, "status", "conditions", default=()):
            if condition.get("type", "").lower() == self.path.lower():
                observed = condition.get("observedGeneration")
                generation = get(obj, "metadata", "generation")
                if observed and generation and observed < generation:
                    return False
                return str(condition.get("status", "")).lower() == (self.value or "true").lower()
        return False


def parse(condition: str, row_of: Callable[[str], Kind] = resolve_kind) -> WaitCondition:
    """Parse a wait condition, using `row_of` to look up the kind. Raises ValueError."""
    resource, _, expected = condition.strip().partition(" ")
    expected = expected.strip().removeprefix("--for=").removeprefix("for=")
    parts = resource.split("/")
    if len(parts) not in (2, 3) or not all(parts) or not expected:
        raise ValueError(
            f"invalid condition {condition!r}; expected a form such as 'pod/web "
            f"condition=Ready', 'deployment/web jsonpath={{.status.readyReplicas}}=3' or "
            "'pod/web delete'"
        )
    kind = row_of(parts[0])
    namespace = parts[1] if len(parts) == 3 else "default"
    name = parts[-1]
    verb, equals, rest = expected.partition("=")
    if verb in ("delete", "create") and not equals:
        return WaitCondition(kind, namespace, name, verb, "", None)
    if verb == "condition" and rest:
        path, _, value = rest.partition("=")
        return WaitCondition(kind, namespace, name, verb, path, value or None)
    if verb == "jsonpath" and rest:
        return _parse_jsonpath_condition(kind, namespace, name, rest)
    raise ValueError(
        f"invalid condition {expected!r}; expected condition=TYPE[=STATUS], "
        f"jsonpath={{PATH}}[=VALUE], create or delete"
    )


def _parse_jsonpath_condition(kind: Kind, namespace: str, name: str, rest: str) -> WaitCondition:
    rest = rest.strip("'\"")
    if rest.startswith("{"):
        end = rest.rindex("}") if "}" in rest else len(rest) - 1
        path, tail = rest[: end + 1], rest[end + 1 :]
    else:
        path, equals, tail = rest.partition("=")
        tail = equals + tail
    value = tail[1:].strip("'\"") if tail.startswith("=") else None
    return WaitCondition(kind, namespace, name, "jsonpath", path, value)
