"""An index of the pods that use each claim, updated on every pod change.

Upstream: PodPVCIndex in pkg/controller/util/node. It is not an informer index here, because a pod
can use several claims.
"""

from __future__ import annotations

from kubelab.api.client.informer import HandlerFilter
from kubelab.api.objects import NOTHING, Obj, get, key_of, name_of, namespace_of
from kubelab.control_plane.controllers.util.pods import is_terminal, is_terminating


def get_claim_keys(pod: Obj) -> list[str]:
    """Return the keys of the claims that a pod's volumes refer to."""
    keys = []
    for volume in pod["spec"].get("volumes") or NOTHING:
        claim = volume.get("persistentVolumeClaim")
        if claim:
            keys.append(f"{namespace_of(pod)}/{claim['claimName']}")
        elif volume.get("ephemeral"):
            keys.append(f"{namespace_of(pod)}/{name_of(pod)}-{volume['name']}")
    return keys


def is_pod_terminated(pod: Obj) -> bool:
    """Check whether a pod has ended, or has been deleted while none of its containers runs."""
    fields = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
    states = [one.get("state") or {} for name in fields for one in get(pod, "status", name) or ()]
    is_idle = all("waiting" in state or "terminated" in state for state in states)
    return is_terminal(pod) or (is_terminating(pod) and is_idle)


def uses_claims(pod: Obj) -> bool:
    """Check whether a pod has volume claims or resource claims."""
    for volume in pod["spec"].get("volumes") or NOTHING:
        if "persistentVolumeClaim" in volume or "ephemeral" in volume:
            return True
    return bool(pod["spec"].get("resourceClaims"))


PODS_WITH_CLAIMS = HandlerFilter(uses_claims, (True,))


class PodClaims:
    """The pods that use each claim."""

    def __init__(self) -> None:
        self.users: dict[str, dict[str, None]] = {}

    def apply_change(self, old: Obj | None, new: Obj | None) -> list[str]:
        """Apply a pod change, and return the keys of the claims that the pod uses."""
        pod = new if new is not None else old
        assert pod is not None
        claims = get_claim_keys(pod)
        for claim in claims:
            if new is not None:
                self.users.setdefault(claim, {})[key_of(pod)] = None
            else:
                self.users.get(claim, {}).pop(key_of(pod), None)
                if not self.users.get(claim, True):
                    del self.users[claim]
        return claims

    def get_pods_using_claim(self, claim: str) -> list[str]:
        """Return the keys of the pods that use a claim."""
        return list(self.users.get(claim, ()))
