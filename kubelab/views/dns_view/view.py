"""The DNS view, which shows which queries a lookup sends and where their answers come from.

By chapter, each stage of a lookup is a step (see lookup_stages.py).
By message, each hop of a query is a step. By decision, each response is a step. While the subject
is a Service rather than a lookup, the view shows where its records come from (see origin.py).

The view lists up to 100 records of an answer, and the A, AAAA and CNAME records of the Services in
the two most relevant namespaces. An IP address becomes a PTR query. A pod's DNS settings are
immutable, so their controls show a preview.

Upstream: comparable to `cat /etc/resolv.conf` and `dig +search +showsearch NAME` in a pod.
"""

from __future__ import annotations

from ipaddress import ip_address
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.references import CLIENT, NameOrObject, choose_client
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.past import find_object
from kubelab.network.addresses import is_address
from kubelab.sim.kernel import Event
from kubelab.views.core.arguments import (
    Misuse,
    require_cluster,
    require_one_of,
    require_string,
    resolve_pod_name,
)
from kubelab.views.core.drawing.chips import CHIP
from kubelab.views.core.drawing.picture import LINK
from kubelab.views.core.frames.account import Component
from kubelab.views.core.stepping import cursors, moves
from kubelab.views.core.stepping.stages import Stages
from kubelab.views.core.stepping.steppers import StageStepper
from kubelab.views.core.view import Kind, View
from kubelab.views.dns_view.account import build_account, find_aside
from kubelab.views.dns_view.controls import (
    build_controls,
    build_selection_controls,
)
from kubelab.views.dns_view.drawing import draw
from kubelab.views.dns_view.episodes import list_episodes
from kubelab.views.dns_view.record_chapters import retell
from kubelab.views.dns_view.subject import build_frame, open_on_way
from kubelab.views.dns_view.words import describe_frame
from kubelab.views.entries import describe_hop
from kubelab.views.request_parts import play
from kubelab.views.request_parts.chapters import (
    PROGRAMS,
    get_lookup_stages,
    get_request_stages,
    is_in_request,
)
from kubelab.views.request_parts.hops import parse_host_port
from kubelab.views.request_parts.lookups import (
    TYPES,
    LookupStepFilter,
    is_followed,
    start_lookup,
)
from kubelab.views.request_parts.records import (
    KUBE_DNS,
)
from kubelab.views.traffic_view import view as traffic

FIRST_VERBS = frozenset(("lookup", *PROGRAMS))


def dns(
    cluster: ClusterLike,
    name: str | None = None,
    *,
    pod: NameOrObject | None = None,
    type: str = "A",
    namespace: str | None = None,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show a DNS lookup from a pod, query by query.

    The picture shows the way through the Service kube-dns to one CoreDNS pod, the queries in order,
    and the records that CoreDNS has. Click DNAT to see the hops of the current query, or an answer
    to see the Service and the endpoints that it comes from. Click the plugin that answered to see
    each plugin's line in the Corefile, which you can edit there. That picture opens by itself if a
    line that you have changed decides the result.

    Unless you give a name, up to three other lookups since the previous display appear as chips. A
    change to a Service or its endpoints between two lookups has its own steps.

    To make a preview real, press Apply, which recreates the pod or patches its workload. A change
    to a node is real at once.

    Args:
        cluster: The cluster.
        name: The name to look up. By default, the view follows the lookups that pods make, and
            continues into their requests.
        pod: The pod that does the lookup. The default is `client`, or else any running pod.
        namespace: The namespace of the pod, if its name does not include one.
        type: The record type. For `PTR`, the name can be an IP address.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the view
            opens on the story so far. Its buttons step by chapter, and `step` by message.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.dns(c, "web", pod="pod/client").back()
    """
    record = require_one_of(require_string(type, "a type of record").upper(), TYPES, "type")
    name = name and require_string(name, "a host")
    if name and record == "PTR" and is_address(name):
        name = f"{ip_address(name).reverse_pointer}."
    if pod is None:
        # Without a name, each frame chooses among the pods of its own moment.
        can_choose = name and hasattr(cluster, "moment")
        pod = f"pod/{choose_client(cluster.moment(), namespace)}" if can_choose else CLIENT
    require_cluster(cluster, KIND.name)
    return View(
        cluster,
        KIND,
        {
            "name": name,
            "pod": resolve_pod_name(cluster, pod, namespace, running=True),
            "type": record,
            "hide": play,
            "requests": not name,
        },
        by=by,
        play=play,
        projector=projector,
    )


class StepFilter(traffic.RequestStepFilter):
    """Selects the steps of lookups and, if the view continues into them, of requests."""

    def __init__(self, cluster: ClusterLike, by: str, options: dict[str, Any]) -> None:
        super().__init__(cluster, by, options)
        self.is_lookup_step = LookupStepFilter(cluster, by, options)

    def __call__(self, event: Event) -> bool:
        # Most events neither begin nor continue a lookup or a request.
        cause = event.cause
        if not (
            event.verb in FIRST_VERBS
            or cause in self.members
            or cause in self.is_lookup_step.members
            or cause in self.calls.depths
        ):
            return False
        is_request_step = super().__call__(event)
        if event.id in self.calls.depths:
            return False
        return self.is_lookup_step(event) or is_request_step

    def _is_wanted(self, event: Event) -> bool:
        options, detail = self.options, event.detail
        if not options.get("requests") or not detail.get("pod") or event.actor == "load":
            return False
        if is_followed(self.is_lookup_step.cluster, event, options):
            return True
        host = detail.get("host") or parse_host_port(detail.get("url", ""))[0]
        is_named = host == options.get("name") or is_address(host)
        return not options.get("name") or (detail["pod"] == options["pod"] and is_named)


def count_parts(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> int:
    """Count the parts of an event. Only in a request is each rule a step."""
    if event.verb == "lookup":
        return len(get_lookup_stages(cluster, event, is_quiz=bool(options.get("hide"))).labels)
    parts = traffic.count_parts(cluster, event, options)
    return parts if parts == 1 or is_in_request(cluster, event) else 1


def get_stages(cluster: ClusterLike, event: Event, options: dict[str, Any]) -> Stages:
    if is_in_request(cluster, event):
        return get_request_stages(cluster, event, count_parts(cluster, event, options))
    return get_lookup_stages(cluster, event, is_quiz=bool(options.get("hide")))


def build_frame_before(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's packet travels, or None if nothing travels."""
    if data["origin"]:
        return None
    if data["scene"] is not None:
        return traffic.build_frame_before(data)
    return data["arrow"] and {**data, "arrow": None, "hops": []}


def get_title(data: dict[str, Any]) -> str:
    """Return the view's title."""
    return f"dns · {data['name'] or 'any name'} from {data['pod']}"


def apply_input(view: View, name: str, value: str) -> View:
    """Change the name, the type or the client without starting a lookup."""
    if name not in ("name", "type", "pod"):
        raise Misuse(f"the DNS view has no input {name!r}")
    if name == "pod" and "/" not in value:
        value = f"default/{value}"
    return view.change(**{name: value.strip() or None})


def on_pick(view: View, kind: str, name: str) -> bool:
    """Handle a click on another lookup, the network box, an answer or a Service's name."""
    if kind == CHIP:
        _show_lookup(view, name)
        return False
    if (kind, name) == (LINK, "hops"):
        view.options = {**view.options, "expanded": True}
        view.refresh()
        return True
    if (kind, name) == (LINK, "chain"):
        shown = view.inner if view.inner and view.inner.is_preview else view
        shown.options = {**shown.options, "chain": (shown.frame["lookup"], True), "file": False}
        view.refresh()
        return True
    if kind == "answer":
        view.select("Service", name.partition(" ")[0])
        return True
    if kind == "Service" and name != KUBE_DNS and not view.frame["scene"]:
        view.options = {**view.options, "opened": (name, view.cursor.event), "file": False}
        return False
    if kind == "lookup":
        view.go_to(lambda view: moves.go_to_event(view, int(name)))
        return True
    labels, inside, _ = name.partition(".svc.")
    service, _, namespace = ".".join(labels.split(".")[-2:]).partition(".")
    key = f"{namespace}/{service}"
    moment = view.cluster.at(event=view.cursor.event)
    if kind != "query" or not inside or find_object(moment, "Service", key) is None:
        return False
    view.select("Service", key)
    return True


def _show_lookup(view: View, target: str) -> None:
    """Turn to the lookup of a chip. The clock stays, so that the later lookups remain as chips."""
    view.desk.selection = None
    if any(chip["target"] == target for chip in view.frame["chips"]):
        chosen = int(target), view.cursor.event
        view.options = {**view.options, "chosen": chosen, "opened": None, "expanded": False}
        cursor = view.cursor._replace(shows=STEP, chapter=None)
        view.cursor = cursors.focus_on(view, cursor, int(target))


KIND = Kind(
    "dns",
    get_title,
    build_frame,
    draw,
    describe_frame,
    StepFilter,
    count_parts,
    action=("Ask", start_lookup),
    controls=build_controls,
    selection_controls=build_selection_controls,
    use=apply_input,
    play=play.RESOLVER,
    pick=on_pick,
    before=build_frame_before,
    stages=get_stages,
    list_episodes=list_episodes,
    is_general=lambda options: not options.get("name"),
    retell=retell,
    open_at=open_on_way,
    stepper=StageStepper,
    component=Component(("coredns", "resolver"), build_account, find_aside),
    panels={"hop": describe_hop},
)
