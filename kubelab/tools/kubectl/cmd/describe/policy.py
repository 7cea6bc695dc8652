"""Describers for roles, bindings, PodDisruptionBudgets and HorizontalPodAutoscalers.

Upstream: k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import Obj, get, name_of
from kubelab.tools.kubectl.printers.prefix_writer import (
    PrefixWriter,
    format_list,
    format_selector,
    format_time,
)
from kubelab.tools.kubectl.session import Session


def _describe_role(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    page.write(0, "PolicyRule:\n  Resources\tNon-Resource URLs\tResource Names\tVerbs")
    page.write(1, "---------\t-----------------\t--------------\t-----")
    for resource, urls, names, verbs in build_rule_rows(obj.get("rules") or ()):
        page.write(
            1, f"{resource}\t{format_list(urls)}\t{format_list(names)}\t{format_list(verbs)}"
        )


Rule = tuple[str, tuple[str, ...], tuple[str, ...], tuple[str, ...]]


def build_rule_rows(rules: Any) -> list[Rule]:
    """Return one row per resource, merging the verbs from all rules that cover it."""
    merged: dict[tuple[str, str, str, str], list[str]] = {}
    paths: list[tuple[tuple[str, str, str, str], list[str]]] = []
    for rule in rules:
        verbs = list(rule.get("verbs") or ())
        about = [
            (group, resource, name, "")
            for group in rule.get("apiGroups") or ()
            for resource in rule.get("resources") or ()
            for name in rule.get("resourceNames") or ("",)
        ]
        paths += [(("", "", "", path), verbs) for path in rule.get("nonResourceURLs") or ()]
        for key in about:
            merged_verbs = merged.setdefault(key, [])
            merged_verbs += [verb for verb in verbs if verb not in merged_verbs]
    rows = sorted([*merged.items(), *paths], key=lambda item: _get_rule_sort_key(*item))
    return [
        (
            _combine_resource_group(resource, group),
            (path,) if path else (),
            (name,) if name else (),
            tuple(verbs),
        )
        for (group, resource, name, path), verbs in rows
    ]


def _combine_resource_group(resource: str, group: str) -> str:
    """Combine a resource and its group, as in `deployments.apps/scale`."""
    if not group:
        return resource
    name, slash, subresource = resource.partition("/")
    return f"{name}.{group}{slash}{subresource}"


def _get_rule_sort_key(about: tuple[str, str, str, str], verbs: list[str]) -> str:
    """Return a rule's sort key: its string form, which starts with the verbs."""
    group, resource, name, path = about
    groups = [] if path else [group]
    resources = [resource] if resource else []
    return (
        f"{format_list(verbs)},APIGroups:{format_list(groups)},Resources:{format_list(resources)},"
        f"ResourceNames:{format_list([name] if name else [])},NonResourceURLs:{format_list([path])}"
    )


def _describe_binding(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write(0, f"Name:\t{name_of(obj)}")
    page.write_labels_and_annotations(obj)
    role = obj.get("roleRef") or {}
    page.write(0, f"Role:\n  Kind:\t{role.get('kind')}\n  Name:\t{role.get('name')}")
    page.write(0, "Subjects:\n  Kind\tName\tNamespace")
    page.write(1, "----\t----\t---------")
    for row in obj.get("subjects") or ():
        page.write(1, f"{row['kind']}\t{row['name']}\t{row.get('namespace', '')}")


def _describe_pdb(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    page.write_header(obj)
    for title, field in (("Min available", "minAvailable"), ("Max unavailable", "maxUnavailable")):
        if get(obj, "spec", field) is not None:
            page.write(0, f"{title}:\t{obj['spec'][field]}")
    selector = get(obj, "spec", "selector")
    page.write(0, f"Selector:\t{format_selector(selector) if selector else '<unset>'}")
    page.write(0, "Status:")
    for title, field in (
        ("Allowed disruptions", "disruptionsAllowed"),
        ("Current", "currentHealthy"),
        ("Desired", "desiredHealthy"),
        ("Total", "expectedPods"),
    ):
        page.write(2, f"{title}:\t{get(obj, 'status', field, default=0)}")
    page.write_events(events)


def _describe_hpa(session: Session, page: PrefixWriter, obj: Obj, events: Any) -> None:
    spec, status = obj.get("spec") or {}, obj.get("status") or {}
    target = spec["scaleTargetRef"]
    page.write_header(obj)
    page.write_labels_and_annotations(obj)
    page.write(0, f"CreationTimestamp:\t{format_time(obj['metadata'].get('creationTimestamp'))}")
    page.write(0, f"Reference:\t{target['kind']}/{target['name']}")
    page.write(0, "Metrics:\t( current / target )")
    current = status.get("currentMetrics") or ()
    for at, metric in enumerate(spec.get("metrics") or ()):
        page.write(1, _format_metric(metric, get(current, at)))
    page.write(0, f"Min replicas:\t{spec.get('minReplicas', '<unset>')}")
    page.write(0, f"Max replicas:\t{spec.get('maxReplicas')}")
    if spec.get("behavior"):
        page.write(0, "Behavior:")
        for title, field in (("Scale Up", "scaleUp"), ("Scale Down", "scaleDown")):
            _write_scaling_rules(page, title, spec["behavior"].get(field))
    have, desired = status.get("currentReplicas", 0), status.get("desiredReplicas", 0)
    page.write(0, f"{target['kind']} pods:\t{have} current / {desired} desired")
    if status.get("conditions"):
        page.write(0, "Conditions:")
        page.write(1, "Type\tStatus\tReason\tMessage")
        page.write(1, "----\t------\t------\t-------")
        for row in status["conditions"]:
            cells = (row["type"], row["status"], row.get("reason", ""), row.get("message", ""))
            page.write(1, "\t".join(cells))
    page.write_events(events)


def _write_scaling_rules(page: PrefixWriter, title: str, rules: Any) -> None:
    """Write an autoscaler's scaling rules for one direction."""
    if not rules:
        return
    page.write(1, f"{title}:")
    if rules.get("stabilizationWindowSeconds") is not None:
        seconds = rules["stabilizationWindowSeconds"]
        page.write(2, f"Stabilization Window: {seconds} seconds")
    if not rules.get("policies"):
        return
    page.write(2, f"Select Policy: {rules.get('selectPolicy', 'Max')}")
    page.write(2, "Policies:")
    for row in rules["policies"]:
        period = f"Period: {row['periodSeconds']} seconds"
        page.write(3, f"- Type: {row['type']}\tValue: {row['value']}\t{period}")


def _format_metric(metric: Obj, status: Any) -> str:
    field = metric["type"][0].lower() + metric["type"][1:]
    part, current = metric.get(field) or {}, get(status, field, "current", default={})
    target = part.get("target") or {}
    if metric["type"] in ("Resource", "ContainerResource"):
        where = f' of container "{part["container"]}"' if "container" in part else ""
        head = f"resource {part.get('name')}{where} on pods"
        if "averageValue" in target:
            shown = current.get("averageValue", "<unknown>")
            return f"{head}:\t{shown} / {target['averageValue']}"
        share = current.get("averageUtilization")
        shown = "<unknown>" if share is None else f"{share}% ({current.get('averageValue')})"
        desired = target.get("averageUtilization")
        aim = "<auto>" if desired is None else f"{desired}%"
        return f"{head}  (as a percentage of request):\t{shown} / {aim}"
    name = get(part, "metric", "name")
    key = "averageValue" if "averageValue" in target else "value"
    shown = current.get(key, "<unknown>")
    if metric["type"] == "Pods":
        return f'"{name}" on pods:\t{shown} / {target.get(key)}'
    about = part.get("describedObject")
    where = f" on {about['kind']}/{about['name']}" if about else ""
    how = "target average value" if key == "averageValue" else "target value"
    return f'"{name}"{where} ({how}):\t{shown} / {target.get(key)}'


DESCRIBERS = {
    "Role": _describe_role,
    "ClusterRole": _describe_role,
    "RoleBinding": _describe_binding,
    "ClusterRoleBinding": _describe_binding,
    "PodDisruptionBudget": _describe_pdb,
    "HorizontalPodAutoscaler": _describe_hpa,
}
