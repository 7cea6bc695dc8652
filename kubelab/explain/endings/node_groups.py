"""Why the cluster autoscaler has added no node for a story's pods, or keeps one that they left."""

from __future__ import annotations

from kubelab.addons.autoscaler.findings import FINDINGS_KEY, Cause
from kubelab.explain import forks
from kubelab.explain.apps.node_groups import IN_USE, Scan, find_scan, group_by_node
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import NodeScaling
from kubelab.explain.health.inference import get_subject
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running.idle import QuietRun

# The time within which the autoscaler scans again.
NEXT_SCAN_NS = 10 * SECOND


def find_node_scaling(story: Comparison) -> NodeScaling | None:
    """Return why the node groups stay as they are, unless the learner has to find that out."""
    cluster = story.cluster
    scan = find_scan(cluster, len(cluster.trace))
    if scan is None or story.action is None or story.now.problems.hides_causes:
        return None
    pods = story.now.list_kind("Pod")
    own = (pod for pod in pods if story.reach.includes(get_subject(pod)))
    pending = next(filter(None, map(scan.list_pod_causes, own)), [])
    old, new = group_by_node(story.before.list_kind("Pod")), group_by_node(pods)
    touched = _list_touched_nodes(story, scan, old, new)
    causes = scan.list_current(cluster, len(cluster.trace), pods)
    if touched - causes.keys() and forks.can_run(cluster):
        causes = _preview_scan(story) | causes
    kept = [
        (node, cause)
        for node, cause in causes.items()
        if node in touched
        if cause.obstacle not in IN_USE or len(new.get(node, ())) < len(old.get(node, ()))
    ]
    kept.sort(key=lambda one: one[1].obstacle in IN_USE)
    return NodeScaling(tuple(pending), tuple(kept), cluster.world.now)


def _list_touched_nodes(
    story: Comparison, scan: Scan, old: dict[str, set[str]], new: dict[str, set[str]]
) -> set[str]:
    """Return the nodes of the groups that the story, or the user in it, has had to do with."""
    is_offer = story.action is not None and story.action.verb == "offer"
    namespaces = {
        one.key.partition("/")[0] for one in story.writes if one.kind == "PodDisruptionBudget"
    }
    touched = set()
    for node in scan.findings["members"]:
        before, now = old.get(node, set()), new.get(node, set())
        has_changed = any(story.reach.includes(Subject("Pod", key)) for key in before ^ now)
        subjects = {Subject("Node", node), *(Subject("Pod", key) for key in now)}
        is_guarded = any(key.partition("/")[0] in namespaces for key in now)
        if is_offer or has_changed or is_guarded or subjects & story.touched:
            touched.add(node)
    return touched


def _preview_scan(story: Comparison) -> dict[str, Cause]:
    """Run the next scan on a fork, because a story can be over before the autoscaler has looked."""
    twin = forks.fork_disposable(story.cluster)
    for event in QuietRun(twin.world, forks.MAX_EVENTS).iter_until(twin.world.now + NEXT_SCAN_NS):
        if FINDINGS_KEY in event.detail:
            return Scan(event).list_current(twin, event.id, story.now.list_kind("Pod"))
    return {}
