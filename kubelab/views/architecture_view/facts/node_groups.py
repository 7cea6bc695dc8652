"""What the map says about node groups: their sizes and bounds, and why they stay as they are."""

from __future__ import annotations

from typing import TypedDict

from kubelab.addons.autoscaler.findings import GroupSize, Obstacle
from kubelab.api.objects import Obj
from kubelab.explain.apps.node_groups import describe_no_scale_up, find_scan, list_labels
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.core.frames.words import plural
from kubelab.views.core.spoilers import hides_drawings


class NodeGroups(TypedDict):
    """The cluster autoscaler's findings.

    Attributes:
        note: The line on its card, in wordings from longest to shortest.
        sizes: Every group with its bounds.
        refusal: Why it adds no node for a pending pod.
        caption: The same, unless an ending says so above the picture.
    """

    note: list[str]
    sizes: str
    refusal: str
    caption: str


def describe_node_groups(
    story: StoryState, pods: list[Obj]
) -> tuple[NodeGroups | None, dict[str, list[str]]]:
    """Describe the groups, if there are any, and give the wordings of why each node stays."""
    cluster, moment = story.cluster, story.cut.end
    if (scan := find_scan(cluster, moment)) is None:
        return None, {}
    is_present = moment == len(cluster.trace)
    now_ns = cluster.world.now if is_present else cluster.trace[moment - 1].ns
    kept = scan.list_current(cluster, moment, pods)
    pending = next(filter(None, map(scan.list_pod_causes, pods)), [])
    if story.ending and story.ending.node_scaling:
        kept |= dict(story.ending.node_scaling.kept)
    if hides_drawings(cluster):
        kept, pending = {}, []
    # The card has room for one group: the one that cannot grow, or else the largest.
    blamed = pending[0].values.get("group") if pending else ""
    groups = sorted(scan.groups, key=lambda one: (one.name != blamed, -one.size))
    note = _describe_group(groups[0], len(groups) - 1)
    if pending and pending[0].obstacle is Obstacle.MAXIMUM:
        note = list_labels(pending[0], now_ns)
    sizes = "; ".join(_describe_group(one, 0)[0] for one in groups)
    refusal = describe_no_scale_up(pending) if pending else ""
    stays = {name: list_labels(cause, now_ns) for name, cause in kept.items()}
    caption = "" if story.ending else refusal
    return NodeGroups(note=note, sizes=sizes, refusal=refusal, caption=caption), stays


def _describe_group(group: GroupSize, others: int) -> list[str]:
    name, size, least, most = group
    more = f" +{others}" if others else ""
    return [
        f"{name}{more}: {plural(size, 'node')}, min {least}, max {most}",
        f"{name}{more}: {plural(size, 'node')} ({least}–{most})",
        f"{name}{more}: {size} ({least}–{most})",
        f"{plural(size, 'node')} ({least}–{most})",
    ]
