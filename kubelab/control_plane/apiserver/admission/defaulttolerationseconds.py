"""The DefaultTolerationSeconds admission plugin.

A pod that does not already tolerate the not-ready and unreachable taints gets a 300-second
toleration for each. When that expires, the taint eviction controller evicts the pod.

Upstream: plugin/pkg/admission/defaulttolerationseconds.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from typing import Any

from kubelab.api.objects import NOTHING, Arr, Obj
from kubelab.control_plane.apiserver.admission.interfaces import AdmissionRequest
from kubelab.sim.tree import memoize_by_identity

KEYS = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


def add_default_tolerations(request: AdmissionRequest) -> Obj:
    """Add the two default tolerations if they are missing."""
    obj = request.obj
    existing = obj["spec"].get("tolerations") or NOTHING
    full = _make_toleration_adder(request.server.toleration_seconds)(existing)
    return obj if full is existing else Obj(obj, spec=Obj(obj["spec"], tolerations=full))


@lru_cache(maxsize=16)
def _make_toleration_adder(seconds: tuple[int, int]) -> Callable[[Any], Any]:
    """Return a memoized function that adds the tolerations, so that similar pods share a list."""

    @memoize_by_identity
    def add_tolerations(existing: Any) -> Any:
        missing = [
            Obj(key=key, operator="Exists", effect="NoExecute", tolerationSeconds=length)
            for key, length in zip(KEYS, seconds, strict=True)
            if not any(_tolerates_taint(toleration, key) for toleration in existing)
        ]
        return Arr([*existing, *missing]) if missing else existing

    return add_tolerations


def _tolerates_taint(toleration: Obj, key: str) -> bool:
    about = toleration.get("key") in (key, None, "")
    return about and toleration.get("effect") in ("NoExecute", None, "")
