"""Normalize imported pod templates to the form that kubelab's API server would store.

Controllers compare a workload's template with those of its ReplicaSets or revisions. Other
Kubernetes versions store the same template differently, with other defaults, unknown fields or
`creationTimestamp: null`. The templates would then never match, and the controllers would roll out
forever. To prevent that, all templates are decoded again on import.

Upstream: the API server decodes and defaults everything that it reads from etcd.
"""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api import kinds
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, with_, without

# Decodes and defaults an object as the API server does.
Decode = Callable[[Kind, Obj], Obj]
TEMPLATE = ("spec", "template")
# The paths that controllers compare, by kind.
COMPARED = {
    "Deployment": (TEMPLATE,),
    "ReplicaSet": (TEMPLATE,),
    "DaemonSet": (TEMPLATE,),
    "StatefulSet": (TEMPLATE, ("spec", "volumeClaimTemplates")),
}


def normalize(obj: Obj, decode: Decode) -> Obj:
    """Return the object with normalized templates, or the same object if nothing changes."""
    kind = obj["kind"]
    if kind == "ControllerRevision":
        return _normalize_revision(obj, decode)
    if kind not in COMPARED or obj["apiVersion"] != "apps/v1":
        return obj
    ours = decode(kinds.get_by_qualified_name(f"apps/v1/{kind}"), obj)
    for path in COMPARED[kind]:
        if (part := get(ours, *path)) is not None and part != get(obj, *path):
            obj = with_(obj, path, part)
    return obj


def _normalize_revision(obj: Obj, decode: Decode) -> Obj:
    """Normalize the template patch in a ControllerRevision. Operators' revisions may have none."""
    template = get(obj, "data", *TEMPLATE)
    if not isinstance(template, Obj) or "$patch" not in template:
        return obj
    spec = Obj(template=without(template, ("$patch",)))
    owner = normalize(Obj(apiVersion="apps/v1", kind="DaemonSet", spec=spec), decode)
    ours = {"$patch": template["$patch"], **get(owner, *TEMPLATE)}
    return obj if ours == template else with_(obj, ("data", *TEMPLATE), ours)
