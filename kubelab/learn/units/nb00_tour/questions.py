"""Questions for notebook 00, the tour: two different failures of the same cluster."""

from __future__ import annotations

from kubelab.api.objects import get
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names
from kubelab.learn.units.nb02_components import questions
from kubelab.learn.units.nb17_node_failure import questions as nb17
from kubelab.learn.units.setups import build_settled

# Each pod requests half a CPU.
WEB = [worlds.build_deployment("web", 3, cpu="500m"), worlds.build_service("web")]


def answer_placement(c: Cluster) -> str | None:
    """Return the node that the scheduler chose for the client pod."""
    event = traces.find_scheduling_attempt(c, "client")
    return str(c.trace[event - 1].detail.get("node") or ELSE) if event else None


def find_placement_cause(c: Cluster) -> tuple[int, ...]:
    """Find the event in which the scheduler chose the node."""
    event = traces.find_scheduling_attempt(c, "client")
    return (event,) if event else ()


def explain_placement(c: Cluster) -> str:
    """Explain the choice with the scores of the nodes."""
    attempt = c.scheduler.explain("default/client").to_dict()
    if not attempt["node"]:
        return f"client is Pending. The scheduler reports: {attempt['message']}"
    if len(attempt["totals"]) < 2:
        return f"It was assigned to {attempt['node']}, the only node that it fits on."
    rows = sorted(attempt["totals"].items(), key=lambda row: -row[1])
    message = join_names(f"{node} {points}" for node, points in rows)
    return (
        f"It was assigned to {attempt['node']}. The scores were {message}. They are based on what "
        "the pods on a node request, not on what they use."
    )


def stage_placement(seed: int) -> Cluster:
    """Create three web pods and then a client."""
    c = build_settled(WEB, seed)
    c.apply(worlds.build_client_pod())
    c.settle()
    return c


def answer_replacement_time(c: Cluster) -> str | None:
    """Determine when the pod on the failed node was replaced."""
    result = nb17.answer_replacement_delay(c)
    if result not in ("late", "notready"):
        return result
    seconds = traces.get_seconds_between(c, nb17.find_power_failure(c)[0], nb17.find_replacement(c))
    return result if seconds < 60 or 330 <= seconds <= 385 else ELSE


def answer_without_scheduler(c: Cluster) -> str | None:
    """Determine what happens to a new pod while the scheduler is down."""
    result = questions.list_outage_pods(c)
    if result is None:
        return None
    fresh, _ = result
    return "waits" if len(fresh) == 1 and not get(fresh[0], "spec", "nodeName") else ELSE


explain_replacement_time = nb17.explain_replacement_delay
stage_replacement_time = nb17.stage_replacement_delay
find_replacement_time_cause = nb17.find_replacement_delay_cause
explain_without_scheduler = questions.explain_scheduler_outage
stage_without_scheduler = questions.stage_scheduler_outage
find_without_scheduler_cause = questions.find_scheduler_outage_cause
