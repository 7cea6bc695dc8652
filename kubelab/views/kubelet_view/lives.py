"""List many pods with one progress row each, starting with the one that has been stuck longest.

Progress is read from each pod's status. Clicking a row opens the full lifecycle of that pod.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get
from kubelab.views.cluster_view.frame import get_pod_state
from kubelab.views.core.evidence import Fact, cite_name, cite_object, compute, constant
from kubelab.views.core.fonts import clip_text
from kubelab.views.core.picture import Picture, draw_rect, draw_text, translate_markup
from kubelab.views.core.shapes import draw_pod as sign
from kubelab.views.core.shapes import get_pod_symbol
from kubelab.views.core.words import Table, Words, plural

STAGES = ("bound", "sandbox", "image", "start", "ready")
MAX_PODS, NARROW = 10, 700


def read_progress(moment: Any, now_ns: int, event: int = 0) -> list[dict[str, Any]]:
    """Return each pod's progress at the time of an event, sorted by how long it has been stuck."""
    out = []
    for pod in moment.list("Pod"):
        metadata = pod["metadata"]
        state, word = get_pod_state(pod)
        true = {
            item.get("type"): item
            for item in get(pod, "status", "conditions") or ()
            if item.get("status") == "True"
        }
        states = [item.get("state") or {} for item in get(pod, "status", "containerStatuses") or ()]
        reasons = [get(item, "waiting", "reason", default="") for item in states]
        started = any("running" in item or "terminated" in item for item in states)
        started = started or "CrashLoopBackOff" in reasons
        pulled = started or (
            bool(reasons)
            and not any(r.startswith(("Err", "Image", "InvalidImage")) for r in reasons)
        )
        passed = (
            bool(get(pod, "spec", "nodeName")),
            "PodReadyToStartContainers" in true or started,
            pulled and ("PodReadyToStartContainers" in true or started),
            started,
            "Ready" in true,
        )
        age = _cite_age(pod, {"value": now_ns, "event": event, "field": ["ns"]})
        seconds = age[0]["value"] if age else 0
        done = state in ("ready", "stopped")
        out.append(
            {
                "name": f"{metadata.get('namespace', '')}/{metadata['name']}",
                "state": state,
                "word": word,
                "passed": list(passed),
                "stuck": 0 if done else int(seconds),
                "node": get(pod, "spec", "nodeName", default=""),
                "done": done,
                "facts": [] if done else age,
            }
        )
    out.sort(key=lambda row: (row["done"], -row["stuck"], row["name"]))
    return out


def _cite_age(pod: Any, now: Fact) -> list[Fact]:
    """Cite how long a pod has had its current readiness, in seconds and in minutes."""
    since = cite_object(pod, "metadata", "creationTimestamp", kind="Pod")
    for index, condition in enumerate(get(pod, "status", "conditions") or ()):
        if condition.get("type") == "Ready" and condition.get("lastTransitionTime"):
            since = cite_object(
                pod, "status", "conditions", index, "lastTransitionTime", kind="Pod"
            )
    # The age of a pod's readiness does not tell how long it has been Terminating.
    if not since["value"] or get(pod, "metadata", "deletionTimestamp"):
        return []
    seconds = compute("age", since, now)
    return [seconds, compute("whole quotient", seconds, constant(60))]


def _count_pods(pods: list[dict[str, Any]]) -> tuple[Fact, Fact]:
    """Cite the number of pods, and the number of those that are not ready."""
    unready = (cite_name("Pod", row["name"]) for row in pods if not row["done"])
    everything = (cite_name("Pod", row["name"]) for row in pods)
    return compute("count", *everything), compute("count", *unready)


def draw(data: dict[str, Any], width: float) -> Picture:
    """Draw a row for each of the first pods, and count the rest."""
    picture = Picture(height=0, width=width)
    pods = data["pods"]
    if not pods:
        hint = "There are no pods yet. Apply one, then press Step."
        picture.put("hint", 0, 0, width, 24, draw_text(0, 18, hint, size=15))
        return picture
    stuck = sum(not row["done"] for row in pods)
    head = f"{plural(len(pods), 'pod')}, {stuck} not ready"
    head += "; sorted by waiting time" if stuck > 1 else ""
    picture.put(
        "head",
        0,
        0,
        width,
        24,
        draw_text(0, 15, head, size=13, fill="muted"),
        facts=_count_pods(pods),
    )
    top = 28.0
    high = 31.0 if width >= NARROW else 52.0
    for row in pods[:MAX_PODS]:
        picture.put(
            f"po/{row['name']}",
            0,
            top,
            width,
            high - 3,
            _draw_row(row, width),
            f"pod-{get_pod_symbol(row['state'], row['word'])}",
            kind="Pod",
            name=row["name"],
            state=row["state"],
            label=f"Pod {row['name']}, {row['word']}",
            facts=tuple(row["facts"]),
        )
        top += high
    if len(pods) > MAX_PODS:
        left = pods[MAX_PODS:]
        bad = sum(not row["done"] for row in left)
        caption = f"and {len(left)} more, {bad} of them not ready"
        picture.put(
            "rest", 0, top, width, 20, draw_text(0, 15, caption, size=13), facts=_count_pods(left)
        )
    return picture


def _draw_row(row: dict[str, Any], width: float) -> str:
    """Draw a pod's name, stages and status."""
    narrow = width < NARROW
    status = "Not ready" if row["word"] == "Running" else row["word"]
    caption = f"{status} for {_format_duration(row['stuck'])}" if row["stuck"] else row["word"]
    if width < 1000:
        caption = caption.partition(", API says")[0]
    body = draw_rect(0, 0, width, 46 if narrow else 28, fill="soft", radius=6)
    body += translate_markup(
        16, 14, sign(get_pod_symbol(row["state"], row["word"]), 9, row["tone"])
    )
    third = width - 150 if narrow else width * 0.28
    name = row["name"].removeprefix("default/")
    body += draw_text(32, 19, clip_text(name, third - 36, 13, True), size=13, bold=True)
    x, y, w = (32.0, 30.0, (width - 40) / 5) if narrow else (third, 5.0, 76.0)
    at = row["passed"].index(False) if False in row["passed"] else len(STAGES)
    for number, name in enumerate(STAGES):
        here = number == at and not row["done"]
        passed, bad = row["passed"][number], here and row["state"] == "failed"
        body += draw_rect(
            x + w * number,
            y,
            w - 4,
            10 if narrow else 18,
            radius=4,
            fill="fill" if passed else "paper",
            stroke="alarm" if bad else "edge",
            width=3 if bad else 1,
            dash="" if passed or bad else "4 3",
        )
        if not narrow:
            body += draw_text(x + w * number + 36, 18, name, size=12, anchor="middle", bold=here)
    if narrow:
        return body + draw_text(width - 8, 19, clip_text(caption, 150, 12), size=12, anchor="end")
    left = third + 76 * 5 + 12
    return body + draw_text(left, 19, clip_text(caption, width - left - 8, 13), size=13)


def _format_duration(seconds: int) -> str:
    return f"{seconds} s" if seconds < 120 else f"{seconds // 60} min"


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and a table of the pods."""
    pods = data["pods"]
    stuck = [row for row in pods if not row["done"]]
    alt = f"{plural(len(pods), 'pod')}, {len(stuck)} not ready."
    if stuck and stuck[0]["stuck"]:
        alt += f" Not ready for the longest time: {stuck[0]['name']}, {stuck[0]['word']}."
    lines = tuple(
        (
            row["name"],
            row["word"],
            row["node"] or "none",
            _format_duration(row["stuck"]) if row["stuck"] else "",
        )
        for row in pods
    )
    heads = ("pod", "status", "node", "stuck for")
    return Words(alt=alt, tables=(Table("Pods", heads, lines),) if lines else ())
