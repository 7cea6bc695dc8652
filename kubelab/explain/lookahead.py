"""Run a fork for two more minutes, to see whether a story is really over.

If something new happens there, such as a retry that succeeds, the story goes on. On a busy cluster,
the fork stops after `MAX_EVENTS`. Where `forks.can_run` allows no fork, the ending describes only
the present.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.apps.reach import ActionReach
from kubelab.explain.endings.comparison import State
from kubelab.explain.endings.traffic import measure_traffic
from kubelab.explain.records.corefile import COREFILE, can_reload, list_outdated_servers
from kubelab.sim import fork
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.running import idle

if TYPE_CHECKING:
    from kubelab.explain.story import Story

# Some changes have no milestone, so the fork is also compared with the present at these times.
CHECK_SECONDS = (4, 12, 32, 64, 100, 120)
MAX_EVENTS = 2600
# A watch resumes within this time after a partition has healed.
CATCH_UP_NS = 60 * SECOND
# A kubelet updates a mounted file within 90 s, and CoreDNS checks its Corefile every 30 s.
MAX_RELOAD_NS = 125 * SECOND


class Outlook(NamedTuple):
    """The time by which a fork had news, or else whether it stayed quiet to the end."""

    news_ns: int = 0
    is_quiet: bool = False
    # The apps and nodes beyond the action's reach that made progress there, and until when.
    unfinished: Mapping[Subject, int] = {}


def find_reload_deadline(cluster: ClusterLike, story: Story) -> int:
    """Return the time by which CoreDNS should load a Corefile that a story has changed, or 0.

    This needs no fork, which a busy cluster would use up long before.
    """
    writes = [one.ns for one in story.milestones if one.is_user and one.subject == COREFILE]
    if writes and any(map(can_reload, list_outdated_servers(cluster))):
        return writes[-1] + MAX_RELOAD_NS
    return 0


@pause_gc()
def look_ahead(cluster: ClusterLike, story: Story) -> Outlook:
    twin, now = forks.fork_disposable(cluster), cluster.world.now
    reader, reach = fork.copy(story.reader), fork.copy(story.reach)
    unfinished: dict[Subject, int] = {}
    is_retrying, run = bool(story.list_waits(cluster)), idle.QuietRun(twin.world, MAX_EVENTS)
    end_ns = now + CHECK_SECONDS[-1] * SECOND
    states = [_summarize(cluster, story, reach, end_ns)]
    for seconds in CHECK_SECONDS:
        for event in run.iter_until(now + seconds * SECOND):
            if "zone_changes" in event.detail and _is_catching_up(cluster, story, event.ns):
                return Outlook(event.ns + 1)
            reach.read(twin, event)
            for milestone in reader.read(twin, event):
                if not reach.admit(twin, milestone):
                    if not (reach.includes(milestone.target) or reach.is_endless(milestone.target)):
                        unfinished[reach.get_workload(milestone.target)] = event.ns
                elif story.cycles.is_news(milestone, is_retrying=is_retrying):
                    return Outlook(event.ns + 1)
        states.append(_summarize(twin, story, reach, end_ns))
        if run.is_spent:
            break
    # A fork that has run out of events cannot confirm what its last check shows.
    if states[0] != states[-1] and (run.is_spent or states[-1] == states[-2]):
        return Outlook(now + CHECK_SECONDS[states.index(states[-1]) - 1] * SECOND)
    return Outlook(0, not run.is_spent and states[0] == states[-1], unfinished)


def _is_catching_up(cluster: ClusterLike, story: Story, ns: int) -> bool:
    """Check whether CoreDNS may still be hearing, at a time, of what it missed in a partition."""
    action = cluster.trace[story.start - 1]
    return bool(action.verb == "heal" and ns - action.ns < CATCH_UP_NS)


def _summarize(cluster: ClusterLike, story: Story, reach: ActionReach, end_ns: int) -> object:
    """Return what is wrong, whether requests fail, and the waits that outlast the look."""
    state, traffic = State(cluster), measure_traffic(cluster, story.start, len(cluster.trace))
    causes = {(state.get_owner(key), one.root_cause.reason) for key, one in state.failures.items()}
    # These come and go with a CronJob's runs, or with the rounds of a crash loop.
    causes = {one for one in causes if one[0].kind not in ("CronJob", "Service")}
    causes = {one for one in causes if reach.includes(one[0])}
    # An autoscaler's error about pods that are starting can give way to a lasting one.
    errors = {
        one.text
        for key, one in state.failures.items()
        if one.reason == Reason.NO_METRICS and reach.includes(key)
    }
    waits = [
        one.timer
        for one in story.list_waits(cluster)
        if one.until_ns > end_ns and one.hold and reach.includes(one.hold.subject)
    ]
    timers = {one for one in waits if not one.recurs and one.reason != Reason.PROGRAM}
    # Requests that were sent during a brief outage may fail only after it has ended.
    requests = traffic and (traffic.cut_off, traffic.spared, traffic.failed > 0)
    return causes, errors, requests, timers
