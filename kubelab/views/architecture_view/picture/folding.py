"""Fold a node's pods into a few lines, so that those which matter keep their names."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.views.architecture_view.facts.pod_rows import PodRow, Relevance

Line = list[PodRow]


def list_shared_notes(pod: PodRow) -> list[str]:
    """Return the wordings of a note that tells replicas apart even when they are folded."""
    return list(pod["note"]) if pod["has_news"] and pod["state"] == "ready" else []


def _get_likeness(pod: PodRow) -> tuple[str, ...]:
    return pod["app"], pod["state"], pod["word"], *list_shared_notes(pod)[:1]


def are_alike(line: Line) -> bool:
    """Check whether one name and one status describe all pods of a line."""
    return len(set(map(_get_likeness, line))) == 1


def group_replicas(pods: Sequence[PodRow], relevance: Relevance) -> list[Line]:
    """Give each pod a line, which it shares with its replicas unless it is more relevant."""
    lines: dict[object, Line] = {}
    for at, pod in enumerate(pods):
        key = _get_likeness(pod) if pod["relevance"] >= relevance else at
        lines.setdefault(key, []).append(pod)
    return list(lines.values())


def fold_pods(pods: Sequence[PodRow], room: int) -> list[Line]:
    """Return at most `room` lines. Other apps fold first, and then the story's own replicas."""
    if len(pods) <= room:
        return [[pod] for pod in pods]
    own = sum(pod["relevance"] < Relevance.OTHER for pod in pods)
    lines = group_replicas(pods, Relevance.OTHER if own < room else Relevance.STEP)
    if len(lines) <= room:
        return lines
    ranked = sorted(range(len(lines)), key=lambda at: min(pod["relevance"] for pod in lines[at]))
    named, rest = sorted(ranked[: room - 1]), sorted(ranked[room - 1 :])
    return [*(lines[at] for at in named), [pod for at in rest for pod in lines[at]]]
