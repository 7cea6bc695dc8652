"""The scheduling rules for a draft. Each returns new values for fields of a spec."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.helpers.nodeaffinity import PREFERRED, REQUIRED
from kubelab.api.objects import EMPTY, Obj, freeze, get, labels_of
from kubelab.api.patching.patch import merge_patch
from kubelab.control_plane.scheduler.backend.cache import ZONE_LABELS
from kubelab.explain.readers.rejections import HOSTNAME
from kubelab.views.core.arguments import Misuse, require_one_of
from kubelab.views.scheduler_view.draft import SPREAD
from kubelab.views.scheduler_view.requirements import DEFAULT_TOLERATIONS

Fields = dict[str, object]
STRENGTHS = ("must", "prefers to", "must not", "prefers not to")
DOMAINS = {"zone": ZONE_LABELS[0], "node": HOSTNAME}
# Labels with these endings do not identify a workload.
GENERATED_LABELS = (
    "-hash",
    "/pod-name",
    "/pod-index",
    "-uid",
    "-generation",
    "completion-index",
    "kubelab-scene",
)


def get_workload_labels(pod: Obj) -> dict[str, str]:
    return {k: v for k, v in labels_of(pod).items() if not k.endswith(GENERATED_LABELS)}


def list_own_tolerations(pod: Obj) -> list[Obj]:
    """List a pod's tolerations, except for those that admission adds to every pod."""
    return [
        one
        for one in pod["spec"].get("tolerations") or ()
        if one.get("key") not in DEFAULT_TOLERATIONS or one.get("tolerationSeconds") != 300
    ]


def _parse_label(text: str) -> tuple[str, str]:
    key, sign, value = text.strip().partition("=")
    if not (key and sign):
        raise Misuse(f"a label must have the form key=value, such as disk=ssd, got {text!r}")
    return key, value


def add_node_selector(pod: Obj, label: str) -> Fields:
    key, value = _parse_label(label)
    return {"nodeSelector": {**pod["spec"].get("nodeSelector", {}), key: value}}


def add_toleration(pod: Obj, taint: str) -> Fields:
    pair, _, effect = taint.strip().partition(":")
    key, _, value = pair.partition("=")
    entry = {
        "key": key,
        "operator": "Equal" if value else "Exists",
        "value": value,
        "effect": effect,
    }
    return {"tolerations": [*list_own_tolerations(pod), {k: v for k, v in entry.items() if v}]}


def _set_affinity(pod: Obj, kind: str, when: str, value: object) -> Fields:
    patch = freeze({kind: {when: value}})
    return {"affinity": merge_patch(pod["spec"].get("affinity") or EMPTY, patch)}


def add_node_affinity(pod: Obj, strength: str, label: str) -> Fields:
    key, value = _parse_label(label)
    operator = "NotIn" if "not" in require_one_of(strength, STRENGTHS, "strength") else "In"
    rule = {"key": key, "operator": operator, "values": [value]}
    old = get(pod, "spec", "affinity", "nodeAffinity") or EMPTY
    if strength.startswith("prefers"):
        term = {"weight": 100, "preference": {"matchExpressions": [rule]}}
        return _set_affinity(pod, "nodeAffinity", PREFERRED, [*old.get(PREFERRED, ()), term])
    # The terms are alternatives, so a further requirement belongs in each of them.
    terms = [
        {**term, "matchExpressions": [*term.get("matchExpressions", ()), rule]}
        for term in get(old, REQUIRED, "nodeSelectorTerms") or [EMPTY]
    ]
    return _set_affinity(pod, "nodeAffinity", REQUIRED, {"nodeSelectorTerms": terms})


def add_pod_affinity(pod: Obj, strength: str, domain: str, label: str) -> Fields:
    is_anti = "not" in require_one_of(strength, STRENGTHS, "strength")
    kind, when = "podAntiAffinity" if is_anti else "podAffinity", REQUIRED
    term: Fields = {
        "labelSelector": {"matchLabels": dict([_parse_label(label)])},
        "topologyKey": domain,
    }
    if strength.startswith("prefers"):
        when, term = PREFERRED, {"weight": 100, "podAffinityTerm": term}
    return _set_affinity(pod, kind, when, [*(get(pod, "spec", "affinity", kind, when) or ()), term])


def add_spread(pod: Obj, strength: str, domain: str, skew: str) -> Fields:
    if not (labels := get_workload_labels(pod)):
        raise Misuse("a spread constraint counts pods by their labels, so label this pod first")
    rule = {
        "topologyKey": domain,
        "maxSkew": int(skew),
        "whenUnsatisfiable": "DoNotSchedule" if strength == "must" else "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels},
    }
    others = [one for one in pod["spec"].get(SPREAD, ()) if one["topologyKey"] != domain]
    return {SPREAD: [*others, rule]}


RULES: dict[str, tuple[str, Callable[..., Fields]]] = {
    "selector": ("Node selector…", add_node_selector),
    "toleration": ("Toleration…", add_toleration),
    "node-affinity": ("Node affinity…", add_node_affinity),
    "pod-affinity": ("Pod (anti-)affinity…", add_pod_affinity),
    "spread": ("Topology spread…", add_spread),
}
