"""Requests between pods, drawn as dots that flow along the pod network.

They come from single requests, such as those of `curl`, and from the ticks of running loads.
"""

from __future__ import annotations

from itertools import islice, takewhile
from typing import TypedDict

from kubelab.explain.index import Index
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.trace import Trace
from kubelab.views.architecture_view.layout import Layout
from kubelab.views.core import diagram
from kubelab.views.core.evidence import Fact, cite
from kubelab.views.core.picture import LINES, Picture, draw_path

# A request stays visible for this long after it has finished.
WINDOW_NS = 2 * SECOND
MAX_REQUESTS = 50


class Flow(TypedDict):
    """Requests from one pod to another. If no pod answered, the server's value is empty."""

    client: Fact
    server: Fact
    failed: bool


def is_finished_request(event: Event) -> bool:
    if event.target == "load":
        return "flows" in event.detail
    return event.target.startswith("tools/") and "answered_by" in event.detail


def find_flows(trace: Trace, index: Index, moment: int) -> list[Flow]:
    """Return a flow for each pair of pods between which a request has just finished."""
    events = (
        trace[number - 1] for number in islice(index.iter_backward("request", moment), MAX_REQUESTS)
    )
    flows: dict[tuple[str, str, bool], Flow] = {}
    for event in takewhile(lambda event: trace[moment - 1].ns - event.ns <= WINDOW_NS, events):
        if event.target == "load":
            for row, (source, target, failed) in enumerate(event.detail["flows"]):
                client, server = cite(event, "flows", row, 0), cite(event, "flows", row, 1)
                flows.setdefault(
                    (source, target, failed), {"client": client, "server": server, "failed": failed}
                )
            continue
        client, server = cite(event, "pod"), cite(event, "answered_by")
        failed = bool(event.detail.get("error")) or (event.detail.get("status") or 0) >= 500
        flow: Flow = {"client": client, "server": server, "failed": failed}
        flows.setdefault((client["value"], server["value"], failed), flow)
    return list(flows.values())


def draw_flows(picture: Picture, layout: Layout, flows: list[Flow]) -> None:
    for flow in flows:
        client, server = (
            layout.find(str(end["value"])) for end in (flow["client"], flow["server"])
        )
        if client is None or not client.network_spur or (server is None and not flow["failed"]):
            continue
        points = layout.find_network_route(client, server)
        tone = diagram.get_deep_shade("alarm" if flow["failed"] else "controllers")
        dots = draw_path(diagram.build_route_path(points), stroke=tone, width=6, dash="0 16")
        key = f"flow/{client.key}/{server.key if server else ''}/{flow['failed']}"
        if key not in picture.keys:
            body = f'<g class="kl-flow" stroke-linecap="round">{dots}</g>'
            state = "failed" if flow["failed"] else "ready"
            facts = (flow["client"], flow["server"])
            picture.add(key, 0, 0, body, layer=LINES, kind="flow", state=state, facts=facts)
            picture.shapes["flow"] = None
