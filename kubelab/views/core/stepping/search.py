"""Advance a cluster until a view has something new to show, however long that takes.

Each search is a generator that yields after each batch of events. The caller can therefore redraw
the page in between, or abandon the search.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapters.chapter import CHAPTER, ENDING, REPEAT, WAIT, Chapter, Position
from kubelab.explain.chapters.outline import WAVE_GAP_NS
from kubelab.explain.chapters.shortening import MAX_CHAPTERS
from kubelab.explain.records.waits import DEADLINE, EVICTION, MIN_WAIT_NS, Wait, list_pending_waits
from kubelab.explain.story import Story, get_story
from kubelab.sim.kernel import SECOND
from kubelab.sim.running import idle, time_skip

Search = Iterator[None]

# Heartbeats are skipped in a wait that is longer than the first time, by the second at once.
LONG_WAIT_NS, MAX_SKIP_NS = 900 * SECOND, 6 * 3600 * SECOND
# One Step gives up after this many timers without a result, or this many events after its wait.
MAX_WAITS, MAX_CHAPTER_EVENTS = 8, 60_000
# The story is read once for this many events.
MAX_BATCH_EVENTS = 100
# A timer that is longer than a pod's default grace period is slow.
MAX_BRIEF_WAIT_NS = 30 * SECOND


def can_run_ahead(cluster: ClusterLike) -> bool:
    """Check whether the cluster's future is simulated, rather than read from somewhere else."""
    return hasattr(cluster.world, "work") and not cluster.history.followed


def batch(cluster: ClusterLike) -> AbstractContextManager[None]:
    """Install the signal handlers once for a whole search. Ctrl-C still acts between two events."""
    return cluster.history.batch_run() if can_run_ahead(cluster) else nullcontext()


def complete(search: Search) -> None:
    """Run a search without pausing."""
    for _ in search:
        pass


def has_ended(cluster: ClusterLike) -> bool:
    chapters = get_story(cluster, len(cluster.trace)).list_chapters(cluster)
    return bool(chapters) and chapters[-1].kind == ENDING


def run_work(cluster: ClusterLike, ns: int, is_found: Callable[[], object]) -> Search:
    """Handle events while work is due before a time, unless something is found first."""
    while not is_found() and idle.has_work_before(cluster.world, ns):
        if not cluster.step(1):  # type: ignore[attr-defined]
            return
        yield


def run_to(
    cluster: ClusterLike, ns: int, is_found: Callable[[], object], slack_ns: int = 0
) -> Search:
    """Handle the events up to a time, or until at most `slack_ns` after something is found."""
    while not is_found() and (due := cluster.world.next_time()) and due <= ns:
        cluster.history.step_until(min(due + slack_ns, ns), MAX_BATCH_EVENTS if slack_ns else 1)
        yield


def cross(
    cluster: ClusterLike, ns: int, is_found: Callable[[], object], slack_ns: int = 0
) -> Search:
    """Like `run_to`, but skip the heartbeats in the middle of a long wait."""
    if ns - cluster.world.now > LONG_WAIT_NS:
        yield from run_to(cluster, cluster.world.now + idle.QUIET_NS, is_found, slack_ns)
    while ns - cluster.world.now > LONG_WAIT_NS and not is_found():
        if time_skip.is_degraded(cluster.world):
            break
        cluster.history.run_to(min(ns - MIN_WAIT_NS, cluster.world.now + MAX_SKIP_NS), quick=True)
        yield
    yield from run_to(cluster, ns, is_found, slack_ns)


def cross_waits(cluster: ClusterLike, is_found: Callable[[], object]) -> Search:
    """Let the pending timers expire, one after another, until something is found."""
    for _ in range(MAX_WAITS):
        pending = [one for one in list_pending_waits(cluster.world) if one.timer is not DEADLINE]
        if not pending or is_found():
            return
        yield from cross(cluster, pending[0].until_ns + MIN_WAIT_NS, is_found)
        if all(wait.timer.recurs for wait in pending):
            return


def finish_wave(cluster: ClusterLike) -> Search:
    """Advance until no further milestone can join the chapters that have just begun."""
    story = get_story(cluster, len(cluster.trace))
    while (due := cluster.world.next_time()) and due <= story.wave_ends_ns:
        if story.is_cycling(cluster):
            return
        cluster.history.step_until(story.wave_ends_ns, MAX_BATCH_EVENTS)
        story.read_until(cluster, len(cluster.trace))
        yield


def watch_for_wave(cluster: ClusterLike, story: Story) -> Callable[[], bool]:
    """Return a function that reports whether a story has had another wave of milestones."""
    count = len(story.waves)

    def has_new_wave() -> bool:
        story.read_until(cluster, len(cluster.trace))
        return len(story.waves) > count

    return has_new_wave


def run_story(cluster: ClusterLike, is_found: Callable[[], object]) -> Search:
    """Advance from the present until something is found, or the story is over."""
    if not is_found():
        yield from follow_story(cluster, (len(cluster.trace), 0, CHAPTER), is_found)


def run_until_slow_wait(cluster: ClusterLike) -> Search:
    """Advance until the story is over, or would have to wait for a slow or recurring timer."""
    world, start_ns = cluster.world, cluster.world.now
    while world.now < start_ns + MAX_BRIEF_WAIT_NS + MIN_WAIT_NS:
        story = get_story(cluster, len(cluster.trace))
        chapters = story.list_chapters(cluster)
        if not chapters or chapters[-1].kind == ENDING:
            return
        # A recurring timer, such as a back-off, is neither worth waiting for nor harmful to pass.
        waits = [one for one in list_pending_waits(world) if not one.timer.recurs]
        is_quiet = world.now > max(story.wave_ends_ns, start_ns) + MIN_WAIT_NS
        if (is_quiet or chapters[-1].kind == WAIT) and all(map(is_slow, waits)):
            return
        if find_due_slow_wait(cluster):
            return
        cluster.history.run_to(world.now + SECOND)
        yield


def find_due_slow_wait(cluster: ClusterLike) -> Wait | None:
    """Return a slow timer that expires within a second, which may be an earlier action's."""
    world = cluster.world
    due = (one for one in list_pending_waits(world) if one.until_ns <= world.now + SECOND)
    return next((one for one in due if is_slow(one) and not one.timer.recurs), None)


def is_slow(wait: Wait) -> bool:
    since_ns = wait.hold.since_ns if wait.hold else wait.since_ns
    return wait.until_ns - since_ns > MAX_BRIEF_WAIT_NS + SECOND


def follow_story(cluster: ClusterLike, passed: Position, is_found: Callable[[], object]) -> Search:
    """Complete the chapters after a position, until something is found or the story is over."""
    for _ in range(2 * MAX_CHAPTERS):
        yield from find_next_chapter(cluster, passed)
        chapters = get_story(cluster, len(cluster.trace)).list_chapters(cluster)
        if not chapters or chapters[-1].kind == ENDING or is_found():
            return
        if chapters[-1].position <= passed and chapters[-1].kind != WAIT:
            return
        passed = max(passed, chapters[-1].position)


def _is_next_long_wait(shown: Chapter, last: Chapter, now_ns: int) -> bool:
    """Check whether the wait that was shown has only led to another, which needs its own step."""
    if not (shown.wait and last.wait and last.kind == WAIT):
        return False
    return last.wait.timer != shown.wait.timer and last.wait.until_ns > now_ns + idle.QUIET_NS


def find_next_chapter(cluster: ClusterLike, position: Position) -> Search:
    """Advance until a chapter after a position is complete, or the story is over."""
    if not can_run_ahead(cluster):
        for _ in range(MAX_CHAPTER_EVENTS):
            if not cluster.step(1):  # type: ignore[attr-defined]
                break
            yield
        return
    size = len(cluster.trace)
    story = get_story(cluster, size)
    shown = [one for one in story.list_chapters(cluster)[-1:] if one.position <= position]
    if shown and shown[0].kind == ENDING:
        return
    # The wait that the user has seen, and has now asked to cross.
    crossed_ns = shown[0].wait.until_ns + SECOND if shown and shown[0].wait else 0
    # A step covers one round of an endless cycle. Evictions end when the node has no pods left.
    cycle = (one for one in story.list_waits(cluster) if one.timer not in (DEADLINE, EVICTION))
    next_round_ns = next((wait.until_ns for wait in cycle if wait.timer.recurs), time_skip.FAR_NS)
    while len(cluster.trace) - size < MAX_CHAPTER_EVENTS:
        yield from finish_wave(cluster)
        world, story = cluster.world, get_story(cluster, len(cluster.trace))
        chapters, due = story.list_chapters(cluster), world.next_time()
        new = [one for one in chapters if one.position > position and one.kind != ENDING]
        is_growing = new and new[0].kind == REPEAT and len(new) == 1
        if due is None or (new and not (is_growing and world.now < next_round_ns + MIN_WAIT_NS)):
            return
        if story.is_cycling(cluster):
            return
        if chapters and chapters[-1].kind == WAIT and not crossed_ns:
            # The wait began earlier, but has only now become apparent.
            return
        is_crossing = due <= crossed_ns
        if shown and chapters and not is_crossing:
            if _is_next_long_wait(shown[0], chapters[-1], world.now):
                return
        if is_crossing:
            until = min([crossed_ns, *(w.until_ns + SECOND for w in story.list_waits(cluster))])
        elif chapters and chapters[-1].kind == ENDING:
            return
        else:
            until = min(world.get_next_foreground_time() or time_skip.FAR_NS, world.now + SECOND)
        # A new wave lasts at least as long as a batch, so no batch runs past its end.
        yield from cross(cluster, max(until, due), watch_for_wave(cluster, story), WAVE_GAP_NS)
        size = len(cluster.trace) if is_crossing else size
