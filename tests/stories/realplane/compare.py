"""Compare results field by field, after masking the values that vary between runs."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import Any

SAFE = "[bcdfghjklmnpqrstvwxz2456789]"
MASKS = [
    (re.compile(pattern), text)
    for pattern, text in (
        (r"(?s)-----BEGIN.*-----END [A-Z ]+-----\n?", "<pem>"),
        (r"\bLS0tLS1CRUdJTi[\w+/=]+", "<pem>"),
        (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "<uid>"),
        (r"\b20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", "<time>"),
        (r"\b20\d\d-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)? \+0000( UTC)?", "<time>"),
        (r"\b\w{3}, \d\d \w{3} 20\d\d [\d:]{8} \+0000", "<time>"),
        (r"((resourceVersion|Resource Version):\s+)\S+", r"\1<version>"),
        (r"(resource version: )\d+( \(\d+\))?", r"\1<version>"),
        (r"\b3[0-2]\d{3}(?=/(TCP|UDP))", "<port>"),
        (r"k8s.io/kubernetes/(?=pkg/)", ""),
        (r"/tmp/(LIVE|MERGED)-\d+", r"/tmp/\1"),
        # 1.36 does not show the type of a value that violates a rule.
        (
            r'Invalid value: \\*"(array|boolean|integer|number|object|string)\\*": ',
            "Invalid value: ",
        ),
        (r"\b\d{1,3}(\.\d{1,3}){3}\b(:\d{4,5}$)?", "<ip>"),
        (rf"(?<![a-z0-9]){SAFE}{{8,10}}(?![a-z0-9])", "<hash>"),
        (rf"(?<=-){SAFE}{{5}}(?![a-z0-9])", "<rand>"),
        (r"(?<=-)\d{8}\b", "<minute>"),
    )
]
AGE = re.compile(r"\b(\d+[smhd])+\b")
# kubectl's version skew warning and client-go's own log lines.
NOISE = re.compile(r"Warning: version difference|E\d{4} ")
DROPPED = {
    "managedFields",
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "selfLink",
    "continue",
}
UNORDERED = {
    "addresses",
    "causes",
    "conditions",
    "endpoints",
    "items",
    "notReadyAddresses",
    "ownerReferences",
    "subsets",
    "taints",
}
# The pod and node conditions to compare. The kubelets own the rest of the status.
SHOWN = {"PodScheduled", "DisruptionTarget", "Ready"}
TOLD = ("phase", "reason", "message", "qosClass", "nominatedNodeName")
CHANGED = "endpoints.kubernetes.io/last-change-trigger-time"


def fixed(value: Any) -> str:
    """Serialize a value in a canonical form."""
    return json.dumps(value, sort_keys=True, ensure_ascii=False)


def order(value: Any) -> str:
    """Return the sort key for an item in an unordered list."""
    if not isinstance(value, dict):
        return str(value)
    return str((value.get("metadata") or {}).get("name", "")) + fixed(value)


def mask(value: Any, key: str = "") -> Any:
    """Mask the parts of a value that vary between runs."""
    if isinstance(value, dict):
        if value.get("causes"):
            causes = [f"{each.get('field')}: {each['message']}" for each in value["causes"]]
            value = {**value, "causes": causes}
        elif (value.get("details") or {}).get("causes"):
            # The message repeats the causes, some of them in Go's random map order.
            value = {**value, "message": value["message"].partition(": ")[0]}
        return {mask(k): mask(v, k) for k, v in value.items() if k not in DROPPED}
    if isinstance(value, list):
        items = [mask(each, "cells" if key == "cells" else "") for each in value]
        return sorted(items, key=order) if key in UNORDERED else items
    if key in ("nodePort", "healthCheckNodePort") and value:
        return "<port>"
    if key == "cells":
        return AGE.sub("<age>", value) if isinstance(value, str) else value
    if isinstance(value, str):
        for pattern, text in MASKS:
            value = pattern.sub(text, value)
    return value


def look(plural: str, answer: Any) -> Any:
    """Prepare a list for comparison. Events, pods and nodes are summarized."""
    items = answer.get("items") or []
    if plural == "events":
        return told_events(items)
    for item in items:
        meta, spec, status = item["metadata"], item.get("spec"), item.get("status")
        if plural.startswith("endpoint") and set(meta.get("annotations") or ()) == {CHANGED}:
            del meta["annotations"]
        if plural == "endpointslices":
            # The number of writes depends on timing, and the order of ports depends on hashes.
            del meta["generation"]
            item["ports"] = sorted(item.get("ports") or (), key=fixed)
        if plural == "replicasets":
            # The number of scaling steps also depends on timing.
            del meta["generation"], status["observedGeneration"]
        if plural == "nodes":
            item["metadata"] = {key: meta.get(key) for key in ("name", "labels")}
            item["spec"] = {key: spec[key] for key in ("taints", "unschedulable") if key in spec}
        if plural in ("pods", "nodes"):
            conditions = [each for each in status.get("conditions", ()) if each["type"] in SHOWN]
            shown = [shown_condition(each) for each in conditions]
            told = {key: status[key] for key in TOLD if key in status}
            item["status"] = {"conditions": shown, **told}
    return mask(items, "items")


def shown_condition(condition: Any) -> Any:
    """Return a pod or node condition without its timestamps."""
    if condition["type"] == "Ready":
        return f"Ready {condition['status']}"
    return {key: condition.get(key) for key in ("type", "status", "reason", "message")}


def told_events(items: list[Any]) -> list[str]:
    """Return the distinct Events, excluding those from kubelets."""
    lines = []
    for each in items:
        about = each.get("involvedObject") or {}
        writer = (each.get("reportingComponent"), (each.get("source") or {}).get("component"))
        if "kubelet" not in writer:
            name = mask(f"{about.get('kind')}/{about.get('name')}")
            said = mask(each.get("message"))
            lines.append(f"{name} {each['type']} {each['reason']} {said}")
    return sorted({*lines})


def telling(seen: list[Any], nodes: bool) -> Iterator[tuple[str, Any]]:
    """Normalize a story's results for comparison."""
    text = json.dumps(seen)
    for step in json.loads(text if nodes else re.sub(r"node-\d", "<node>", text)):
        saw = step["saw"]
        if step["step"].startswith("see "):
            saw = {plural: look(plural, answer) for plural, answer in saw.items()}
        elif step["step"].startswith("kubectl "):
            saw = printed(step["step"], *saw)
        elif step["step"].startswith("get pods/"):
            saw = look("pods", {"items": [saw["answer"]]})
        else:
            saw = mask(saw)
        yield step["step"], saw


def printed(step: str, code: int, out: str, errors: str) -> dict[str, Any]:
    """Return the lines of kubectl's output without ages and column padding."""
    lines = [
        [" ".join(AGE.sub("<age>", line).split()) for line in mask(text).splitlines()]
        for text in (out, errors)
    ]
    if re.match("kubectl (get(?!.* -o )|drain|describe (limitrange|namespace))", step):
        lines[0].sort()
    errors_said = [line for line in lines[1] if not NOISE.match(line)]
    return {"exit": code, "out": lines[0], "errors": errors_said}


def differences(real: Any, lab: Any, at: str = "") -> Iterator[str]:
    """Produce the path, the real value and kubelab's value for every field that differs."""
    if real == lab:
        return
    if isinstance(real, dict) and isinstance(lab, dict):
        for key in sorted({**real, **lab}):
            yield from differences(
                real.get(key, "(nothing)"), lab.get(key, "(nothing)"), f"{at}.{key}"
            )
        return
    if isinstance(real, list) and isinstance(lab, list):
        if len(real) == len(lab) and not any(isinstance(each, str) for each in real):
            for index, (ours, theirs) in enumerate(zip(real, lab, strict=True)):
                yield from differences(ours, theirs, f"{at}[{index}]")
            return
        counts = [Counter(map(fixed, each)) for each in (real, lab)]
        if counts[0] != counts[1]:
            yield from (f"{at}: only real {x}" for x in (counts[0] - counts[1]).elements())
            yield from (f"{at}: only kubelab {x}" for x in (counts[1] - counts[0]).elements())
            return
    yield f"{at}: real {fixed(real)}, kubelab {fixed(lab)}"


def compare(
    story: dict[str, Any], real: list[Any], lab: list[Any], anywhere: dict[str, str]
) -> tuple[list[str], int]:
    """Return the differences, and the number accepted by the story or by `anywhere`.

    An `accept` entry of the story that no longer matches anything is reported as a difference.
    """
    nodes, own = story.get("nodes", False), story.get("accept", {})
    accept = {**own, **anywhere}
    found, needed = [], Counter[str]()
    sides = zip(telling(real, nodes), telling(lab, nodes), strict=True)
    for number, ((step, ours), (_, theirs)) in enumerate(sides, 1):
        for line in differences(ours, theirs):
            line = f"{number} {step.strip()} › {line}"
            pattern = next((each for each in accept if re.search(each, line)), None)
            if pattern is None:
                found.append(line)
            else:
                needed[pattern] += 1
    found += [f"accepted, and no longer there: {each}" for each in own if not needed[each]]
    return found, needed.total()
