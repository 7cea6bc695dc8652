"""The graph of an app as text, for a terminal and for readers who cannot see its picture."""

from __future__ import annotations

import re

from kubelab.explain.checkup.graph.record import AppGraph, Arrow, Box
from kubelab.explain.sentences import join_sentences, split_title, to_upper
from kubelab.sim.interface.plurals import format_count, join_names

MAX_NAMES = 3


def list_findings(graph: AppGraph) -> list[str]:
    """Return the checkup's findings, followed by the failed test connections."""
    return [*graph.findings, *graph.doubts]


def split_finding(finding: str) -> tuple[str, str]:
    """Split a finding into a title without a period, and the sentences that follow it."""
    statement, _, details = finding.partition(". ")
    title, cause = split_title(statement)
    return re.sub("^requests to", "Requests to", to_upper(title)), join_sentences([cause, details])


def list_parts(box: Box) -> list[str]:
    """Name the Services and the claims of a box."""
    claims = f"claim{'s' * (len(box.claims) > 1)} {join_names(box.claims, MAX_NAMES)}"
    return [*box.services[:MAX_NAMES], *([claims] if box.claims else [])]


def describe_box(box: Box) -> str:
    return ", ".join(dict.fromkeys(filter(None, (box.status, box.mark))))


def describe_calls(graph: AppGraph, box: Box) -> list[str]:
    """Return a line for each arrow from a box, such as `--> db (PGHOST): blocked`."""
    titles = {one.subject: one.title for one in graph.boxes}

    def describe(arrow: Arrow) -> str:
        text = f"{'-->' if arrow.was_sent else '..>'} {titles[arrow.target]}"
        text += f" ({arrow.label})" if arrow.label else ""
        return f"{text}: {arrow.failure}" if arrow.failure else text

    return [describe(one) for one in graph.arrows if one.source == box.subject]


def describe_omitted(graph: AppGraph) -> str:
    return f"{format_count(graph.omitted, 'more part')} not shown" if graph.omitted else ""


def format_graph(graph: AppGraph) -> str:
    """List the boxes, each with its arrows. Without arrows, `kubectl get` says as much."""
    if not graph.arrows:
        return ""
    lines = ["Who calls whom (--> requests were sent, ..> only named):"]
    for box in graph.boxes:
        parts = f" ({', '.join(list_parts(box))})" if list_parts(box) else ""
        lines.append(f"  {box.title}{parts}: {describe_box(box)}")
        lines += [f"    {line}" for line in describe_calls(graph, box)]
    return "\n".join([*lines, f"  {describe_omitted(graph)}"]).rstrip()
