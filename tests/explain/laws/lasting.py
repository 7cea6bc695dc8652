"""The law that an ending is still true two minutes later, with every heartbeat simulated."""

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get
from kubelab.explain.story import get_story
from tests.explain.laws.laws import summarize


def observe(cluster):
    """Return the readiness and restarts of each node, and of each pod that is not a Job's."""
    moment = cluster.moment()
    return {
        one["metadata"]["name"]: (
            is_ready(one),
            sum(status["restartCount"] for status in get(one, "status", "containerStatuses") or ()),
        )
        for one in (*moment.list("Node"), *moment.list("Pod"))
        if not get(one, "metadata", "labels", "job-name")
    }


def list_troubled(ending):
    problems = [ending.change.problem, *ending.earlier, *(one.problem for one in ending.effects)]
    return {link.subject.key.rpartition("/")[2] for one in problems if one for link in one.chain}


def check(cluster, chapter):
    ending = chapter.ending
    if not ending.has_looked_ahead:
        return
    fork, troubled = cluster.fork(), list_troubled(ending)
    now = observe(fork)
    fork.run(120, quick=False)
    later = observe(fork)
    for name in sorted(now.keys() | later.keys()):
        old, new = now.get(name), later.get(name)
        is_troubled = any(f"{name}-".startswith(f"{one}-") for one in troubled)
        # A crash loop goes on changing. Whether it has ended shows in the later ending.
        is_looping = is_troubled and old and new and old[1] > 0
        if old != new and not is_looping:
            yield f"{name} goes from {old} to {new} after: {chapter.title}"
    last = get_story(fork, len(fork.trace)).list_chapters(fork)[-1]
    if last.ending and (summarize(last.ending), last.is_failure) != (
        summarize(ending),
        chapter.is_failure,
    ):
        yield f"{chapter.title!r} becomes {last.title!r}"
