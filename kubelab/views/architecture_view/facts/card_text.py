"""The line on an object's card: the fields that have changed, or else a summary."""

from __future__ import annotations

import re
from collections.abc import Callable

from kubelab.api.helpers.marks import replace_marks
from kubelab.api.objects import Obj, get
from kubelab.explain.health import routes
from kubelab.explain.readers.field_changes import REMOVED, FieldChange
from kubelab.explain.readers.transitions import list_images
from kubelab.explain.traffic.policies import describe_peers
from kubelab.network.policy import PolicyRule, RuleCheck, parse_policy
from kubelab.sim.records.passages import HIDDEN
from kubelab.views.architecture_view.facts.store import summarize_object

# No card has room for more characters than this.
MAX_LENGTH = 120
RECOMMENDED_PREFIX = "app.kubernetes.io/"
# The keys of these maps are the user's own names, which may contain dots.
NAMED_KEY = re.compile(r"(?:^|\.)(data|binaryData|labels|annotations|hard)\.(.+)")
# These fields mean little without the name of the block that they are in.
QUALIFIERS = ("requests", "limits", "selector", "nodeSelector", "matchLabels", "env", "strategy")
# A difference within these lists says less than the rules that result from it.
RULE_LISTS = {"Ingress": ("spec.rules",), "NetworkPolicy": ("spec.ingress", "spec.egress")}
# The fields of a spec that keep a controller from acting on the rest of it.
SWITCH_WORDS = {"paused": "paused", "suspend": "suspended"}


def format_value(value: object) -> str:
    """Write any value on one line, without brackets or quotes."""
    if isinstance(value, dict):
        if "key" in value and "effect" in value:
            return f"{str(value['key']).rpartition('/')[2]}:{value['effect']}"
        if value.keys() == {"name", "value"}:
            return f"{value['name']}={format_value(value['value'])}"
        return ", ".join(_format_field(name, one) for name, one in value.items())[:MAX_LENGTH]
    if isinstance(value, list):
        return ", ".join(filter(None, map(format_value, value)))[:MAX_LENGTH]
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else " ".join(str(value)[:MAX_LENGTH].split())


def _format_field(name: str, value: object) -> str:
    if isinstance(value, dict):
        return f"{name} {format_value(value)}".strip()
    return f"{name}={format_value(value)}"


def _name_field(path: str) -> str:
    if match := NAMED_KEY.search(path):
        return ("label " if match[1] == "labels" else "") + match[2].rpartition("/")[2]
    *blocks, name = path.split(".")
    qualifiers = [one for one in blocks if one in QUALIFIERS or one.endswith(("Probe", "ffinity"))]
    return " ".join([*qualifiers[-1:], name.rpartition("/")[2]])


def describe_change(change: FieldChange) -> str:
    """Write a change as `name: old → new`, or with a plus or a minus sign."""
    name, old, new = _name_field(change.path), change.before, change.after
    if old is None and new is None:
        # These are the values of a Secret.
        return f"− {name}" if change.verb == REMOVED else f"{name} → a new value"
    if isinstance(old, str) and isinstance(new, str) and "\n" in old + new:
        old, new = old.splitlines(), new.splitlines()
    if isinstance(old, list) and isinstance(new, list):
        old, new = [one for one in old if one not in new], [one for one in new if one not in old]
    old, new = replace_marks(old, HIDDEN), replace_marks(new, HIDDEN)
    before, after = ('""' if one == "" else format_value(one) for one in (old, new))
    if name == "image":
        before, after = _shorten_images(before, after)
    if before and after:
        return f"{name}: {before} → {after}"
    return f"{'−' if before or new is None else '+'} {name}: {before or after}".removesuffix(": ")


def describe_changes(obj: Obj, changes: list[FieldChange]) -> str:
    """Write one line for each change, and one for a switch that was already on."""
    paths = [one.path for one in changes]
    if obj["kind"] in RULE_LISTS and any(one.startswith(RULE_LISTS[obj["kind"]]) for one in paths):
        return f"now {summarize(obj)}"
    switches = [
        f"still {word}"
        for field, word in SWITCH_WORDS.items()
        if changes and get(obj, "spec", field) is True and f"spec.{field}" not in paths
    ]
    lines = list(map(describe_change, changes))
    # A card may have no room for its last lines.
    return "\n".join([*lines[:1], *switches, *lines[1:]])


def _shorten_images(old: str, new: str) -> tuple[str, str]:
    """Leave out the registry, and then the repository, if both images have the same one."""
    for separator in "/:":
        if old.rpartition(separator)[0] == new.rpartition(separator)[0]:
            old, new = old.rpartition(separator)[2], new.rpartition(separator)[2]
    return old, new


def _read(obj: object, *path: str | int) -> str:
    return format_value(get(obj, *path))


def _list(obj: object, *path: str) -> list[object]:
    items = get(obj, *path)
    return list(items) if isinstance(items, list | dict) else []


def name_images(obj: Obj) -> str:
    return ", ".join(image.rpartition("/")[2] for image in list_images(obj))


def _summarize_pod(obj: Obj) -> str:
    priority = get(obj, "spec", "priority")
    return f"priority {priority}" if priority else name_images(obj)


def _describe_selector(selector: object) -> str:
    """Write a selector without the prefix of the recommended labels, which would fill a card."""
    if not isinstance(selector, dict):
        return format_value(selector)
    # All Services of a Helm release have the same instance, so it comes last.
    keys = sorted(selector, key=lambda key: key == f"{RECOMMENDED_PREFIX}instance")
    return format_value({key.replace(RECOMMENDED_PREFIX, "…/"): selector[key] for key in keys})


def list_selector(obj: Obj | None) -> list[str]:
    """Return the labels that a Service selects, unless its summary starts with its type."""
    if get(obj, "kind") != "Service" or get(obj, "spec", "type") != "ClusterIP":
        return []
    selector = get(obj, "spec", "selector")
    if get(obj, "spec", "clusterIP") == "None" or not isinstance(selector, dict):
        return []
    return [f"{key.rpartition('/')[2]}={value}" for key, value in selector.items()]


def _summarize_service(obj: Obj) -> str:
    if alias := _read(obj, "spec", "externalName"):
        return f"alias for {alias}"
    selector = _describe_selector(get(obj, "spec", "selector"))
    text = f"selects {selector}" if selector else "no selector"
    form = "headless" if get(obj, "spec", "clusterIP") == "None" else _read(obj, "spec", "type")
    return text if form == "ClusterIP" else f"{form}, {text}"


def _summarize_policy(obj: Obj) -> str:
    policy = parse_policy(obj)
    parts = [str(policy.pods) or "all pods"]
    for rules, word, side in ((policy.ingress, "in", "from"), (policy.egress, "out", "to")):
        if rules and all(any(rule) for rule in rules):
            parts.append(f"{side} {' or '.join(map(_summarize_policy_rule, rules))}")
        elif rules is not None:
            parts.append(f"{'everything' if rules else 'nothing'} {word}")
    return ", ".join(parts)


def _summarize_policy_rule(rule: PolicyRule) -> str:
    records = (RuleCheck("", "", peer).to_record() for peer in rule.peers or (None,))
    peers = " or ".join(map(describe_peers, records))
    return f"{peers} on {', '.join(map(str, rule.ports))}" if rule.ports else peers


def _summarize_quota(obj: Obj) -> str:
    return ", ".join(
        f"{name}: {_read(obj, 'status', 'used', name) or '?'} of {_read(obj, 'spec', 'hard', name)}"
        for name in map(str, _list(obj, "spec", "hard"))
    )


def _summarize_autoscaler(obj: Obj) -> str:
    size = f"{_read(obj, 'spec', 'minReplicas')}–{_read(obj, 'spec', 'maxReplicas')} pods"
    targets = ", ".join(map(_describe_target, _list(obj, "spec", "metrics")))
    return f"{size}, target {targets}" if targets else size


def _describe_target(metric: object) -> str:
    kind = _read(metric, "type")
    source = get(metric, kind[:1].lower() + kind[1:])
    amount = _read(source, "target", "averageValue") or _read(source, "target", "value")
    amount = amount or f"{_read(source, 'target', 'averageUtilization')}%"
    return f"{amount} {_read(source, 'name') or _read(source, 'metric', 'name')}"


def _describe_backends(obj: Obj) -> list[str]:
    return [
        f"{one.address} to {one.service.partition('/')[2]}:{one.port}".rstrip(":")
        for one in routes.list_backends(obj)
    ]


def _summarize_ingress(obj: Obj) -> str:
    text = ", ".join(_describe_backends(obj)) or "no Service"
    return text if get(obj, "status", "loadBalancer", "ingress") else f"{text}, no address"


def _summarize_route(obj: Obj) -> str:
    redirects = [
        f"{address} redirects"
        for rule in routes.list_rows(obj, "spec", "rules")
        if any("requestRedirect" in one for one in routes.list_rows(rule, "filters"))
        for address in routes.list_addresses(obj, rule)
    ]
    return ", ".join([*_describe_backends(obj), *redirects]) or "no Service"


def _summarize_gateway(obj: Obj) -> str:
    listeners = [
        f"{one.get('protocol')} on {one.get('hostname', 'port ')}{':' * ('hostname' in one)}"
        f"{one.get('port')}"
        for one in routes.list_rows(obj, "spec", "listeners")
    ]
    return ", ".join(listeners) or _summarize_fields(obj)


def _summarize_storage(obj: Obj) -> str:
    size = get(obj, "spec", "capacity") or get(obj, "spec", "resources", "requests")
    phase, storage_class = get(obj, "status", "phase"), get(obj, "spec", "storageClassName")
    return format_value([phase, get(size, "storage"), storage_class])


def _summarize_role(obj: Obj) -> str:
    rules = _list(obj, "rules")
    return "; ".join(f"{_read(one, 'verbs')} {_read(one, 'resources')}" for one in rules)


def _summarize_binding(obj: Obj) -> str:
    names = format_value([get(one, "name") for one in _list(obj, "subjects")])
    return f"grants {_read(obj, 'roleRef', 'name')} to {names or 'no user'}"


def _summarize_fields(obj: Obj) -> str:
    fields = obj.get("spec") or obj
    skipped = ("apiVersion", "kind", "metadata", "status", "selector")
    return format_value({name: one for name, one in fields.items() if name not in skipped})


SUMMARIES: dict[str, Callable[[Obj], str]] = {
    **dict.fromkeys(
        ("Deployment", "StatefulSet", "ReplicationController"),
        lambda obj: f"{_read(obj, 'spec', 'replicas')} × {name_images(obj)}",
    ),
    **dict.fromkeys(("Job", "Namespace"), lambda obj: summarize_object(obj)[0]),
    **dict.fromkeys(("PersistentVolumeClaim", "PersistentVolume"), _summarize_storage),
    **dict.fromkeys(("Role", "ClusterRole"), _summarize_role),
    **dict.fromkeys(("RoleBinding", "ClusterRoleBinding"), _summarize_binding),
    "StorageClass": lambda obj: f"{_read(obj, 'volumeBindingMode')}, {_read(obj, 'provisioner')}",
    "Pod": _summarize_pod,
    "Node": lambda obj: f"{_read(obj, 'status', 'capacity', 'cpu') or '?'} CPUs",
    "DaemonSet": lambda obj: f"{name_images(obj)}, one per node",
    "CronJob": lambda obj: f"schedule {_read(obj, 'spec', 'schedule')}",
    "ConfigMap": lambda obj: (
        _read(obj, "data") or format_value(_list(obj, "binaryData")) or "no data"
    ),
    "LimitRange": lambda obj: _read(obj, "spec", "limits"),
    "Secret": lambda obj: f"keys: {format_value(_list(obj, 'data')) or 'none'}",
    "CustomResourceDefinition": lambda obj: f"defines {_read(obj, 'spec', 'names', 'kind')}",
    "Service": _summarize_service,
    "NetworkPolicy": _summarize_policy,
    "ResourceQuota": _summarize_quota,
    "HorizontalPodAutoscaler": _summarize_autoscaler,
    "Ingress": _summarize_ingress,
    "HTTPRoute": _summarize_route,
    "Gateway": _summarize_gateway,
}


def summarize(obj: Obj) -> str:
    """Say in a few words what an object asks for."""
    text = SUMMARIES.get(obj["kind"], _summarize_fields)(obj)
    if obj["kind"] == "Job":
        # Its summary already has the condition Suspended.
        return text
    switches = [word for field, word in SWITCH_WORDS.items() if get(obj, "spec", field) is True]
    if obj.get("immutable") is True and obj["kind"] in ("ConfigMap", "Secret"):
        switches.append("immutable")
    return ", ".join([*switches, text])[:MAX_LENGTH]
