"""Tell what Raft does with the user's requests and faults.

Only a few events are steps of this story. Heartbeats, and the writes that a cluster makes on its
own, are not. An experiment begins with an action on a healthy etcd, and includes all further
actions until every fault has been repaired.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import groupby, takewhile

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.etcd_events import changes_keys
from kubelab.explain import replication
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import ACTION, CHANGE, ENDING, Chapter
from kubelab.explain.chapters.shortening import MAX_CHAPTERS
from kubelab.explain.endings.wording import describe_etcd
from kubelab.explain.index import Index, index_of
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.event_reader import read_action
from kubelab.explain.story import Story, get_story
from kubelab.explain.wording.titles import write_label
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import SECOND, Event

USER_CLIENT = "you/etcd"
CALLS = {"put": "write", "txn": "write", "delete_range": "write", "range": "read"}
# The types of steps. Most are also the labels of their chapters.
FAULT, REQUEST, COMMIT, RESULT, FAILURE = "Fault", "Request", "Committed", "Result", "No result"
TIMEOUT, CANDIDACY, ELECTION, STEP_DOWN = "Timeout", "Candidacy", "Election", "Steps down"
OVERWRITE, CATCH_UP = "Overwritten", "Catches up"
OUTCOMES = (COMMIT, RESULT, FAILURE)
ROLE_STEPS = {"pre-candidate": TIMEOUT, "candidate": CANDIDACY, "leader": ELECTION}
FAULT_LABELS = {"spoil": "Bad link", "wake": "Your timeout"}
MAX_VALUE_LENGTH = 30
# How far after a commit to look for its response.
MAX_REPLY_EVENTS = 200


def classify(event: Event) -> str:
    """Return the type of step that an event can be, or an empty string."""
    detail, verb = event.detail, event.verb
    if event.target == "faults":
        lists = [detail.get(name) or () for name in ("stopped", "started", "between")]
        names = [name for group in (*lists, *(detail.get("groups") or ())) for name in group]
        names += [detail.get("member"), detail.get("sender")]
        is_about_etcd = any(str(name).startswith("etcd-") for name in names)
        return FAULT if is_about_etcd or verb == "heal" else ""
    if event.target == USER_CLIENT:
        if "error" in detail or verb in ("abandon", "undelivered"):
            return FAILURE
        call = CALLS.get(detail.get("method", "")) if verb == "answered" else None
        return RESULT if call == "read" else COMMIT if call else ""
    if not event.target.startswith("etcd-"):
        return ""
    if detail.get("author") in ("you", USER_CLIENT) and "revision" in detail:
        return COMMIT
    if event.actor == USER_CLIENT:
        return REQUEST if verb in CALLS else ""
    if "overwritten" in detail:
        return OVERWRITE
    if detail.get("was", "") != detail.get("role", "") and verb != "start":
        return STEP_DOWN if detail.get("was") == "leader" else ROLE_STEPS.get(detail["role"], "")
    if verb == "append_entries" and detail.get("entries") and "declined" not in detail:
        return CATCH_UP if detail["leader_commit"] > detail["index"] else ""
    return CATCH_UP if verb == "install_snapshot" else ""


class _StepFilter:
    """Recognizes the steps, and those that begin an experiment, given all events in order."""

    def __init__(self) -> None:
        self._reset()

    def _reset(self) -> None:
        self.seen = self.applied = 0
        self.deposed, self.is_cut, self.stopped = "", False, set[str]()

    def __call__(self, event: Event) -> str:
        if event.id <= self.seen:
            self._reset()
        self.seen, step, detail = event.id, classify(event), event.detail
        if not step or (step == TIMEOUT and event.target == self.deposed):
            return ""
        if step == COMMIT and "index" in detail:
            # Every member applies the entry, but only the first one counts.
            if detail["index"] <= self.applied:
                return ""
            self.applied = detail["index"]
        is_action = step == FAULT or detail.get("author") == "you"
        is_action |= event.actor == USER_CLIENT != event.target
        is_first = is_action and not (self.is_cut or self.stopped)
        if step == FAULT:
            self.is_cut = "groups" in detail or (self.is_cut and event.verb != "heal")
            self.stopped.update(detail.get("stopped", ()))
            self.stopped.difference_update(detail.get("started", ()))
        if step == STEP_DOWN or is_action:
            self.deposed = event.target if step == STEP_DOWN else ""
        return "first" if is_first else "later"


def _get_index(cluster: ClusterLike) -> Index:
    return index_of(cluster, "raft", _StepFilter())


def list_steps(cluster: ClusterLike, start: int, end: int) -> list[Event]:
    """Return the steps from one event to another."""
    steps = []
    for ids in _get_index(cluster).ids.values():
        steps += ids[bisect_left(ids, start) : bisect_right(ids, end)]
    return [cluster.trace[number - 1] for number in sorted(steps)]


def list_recent_steps(cluster: ClusterLike, event: int) -> list[Event]:
    """Return the steps up to an event that followed the user's last action."""
    return list_steps(cluster, get_story(cluster, event).start, event)


def describe_step(cluster: ClusterLike, event: Event) -> Caption | None:
    """Describe a step, unless the event's own sentence says enough."""
    step, detail, member = classify(event), event.detail, event.target
    if step == ELECTION:
        why = f"A majority has voted for it, and term {detail['term']} begins."
        return Caption(f"{member} is elected as the etcd leader", why)
    if step == REQUEST:
        if "lost" not in detail or "index" not in detail or "revision" in detail:
            return None
        title = f"{member} appends your {CALLS[event.verb]} to its log as entry {detail['index']}"
        return Caption(title, f"However, the entry does not reach {join_names(detail['lost'])}.")
    if step == COMMIT and member == USER_CLIENT:
        steps = reversed(list_recent_steps(cluster, event.id))
        commit = next((one for one in steps if "author" in one.detail), None)
        caption = commit and describe_step(cluster, commit)
        return caption._replace(title=f"{caption.title}, and you get an OK") if caption else None
    if step == COMMIT:
        why = "A majority has it in its log" if "index" in detail else "One member is a quorum"
        if not changes_keys(detail):
            return Caption("Your request is committed", f"{why}. It changes no key.")
        stored = f"it becomes revision {detail['revision']} of {detail['key']}"
        return Caption("Your write is committed", f"{why}, so {stored}.")
    if "overwritten_writes" in detail:
        title = f"{event.actor} overwrites your write on {member}"
        if detail["leader_commit"] >= detail["overwritten_writes"][0][0]:
            title = f"Your write is lost. {event.actor} overwrites it on {member}"
        return Caption(title, "It was never committed, so you never got an OK for it.")
    if step == RESULT:
        return _describe_read(cluster, event)
    return _describe_failure(cluster, event) if step == FAILURE else None


def _describe_read(cluster: ClusterLike, response: Event) -> Caption | None:
    trace, member = cluster.trace, response.actor
    steps = reversed(list_recent_steps(cluster, response.id))
    request = next((one for one in steps if (one.verb, one.target) == ("range", member)), response)
    for number in range(response.id, request.id - 1, -1):
        served = trace[number - 1].detail
        if "count" in served and served.get("key") == request.detail.get("key"):
            break
    else:
        return None
    key, revision = served["key"], served.get("at", served["revision"])
    result = format_count(served["count"], "key")
    if (kv := read_key_at(cluster, revision, key)) and isinstance(kv.value, bytes):
        value = kv.value.decode("utf-8", "replace")
        result = f"“{value}”" if len(value) <= MAX_VALUE_LENGTH else result
    how = "after a majority has confirmed the leader" if "waits" in request.detail else "alone"
    why = f"{member} reads {key} at revision {revision}, and answers {how}."
    return Caption(f"Your read returns {result}", why)


def _describe_failure(cluster: ClusterLike, event: Event) -> Caption:
    call = cluster.trace[(event.cause or event.id) - 1]
    noun = CALLS.get(event.detail.get("method") or call.detail.get("method", call.verb), "request")
    error = event.detail.get("error", "").removeprefix("etcdserver: ")
    if event.verb == "undelivered":
        return Caption(
            f"Your {noun} fails",
            f"{event.detail['unanswered']} cannot be reached.",
            is_failure=True,
        )
    if error and "timed out" not in error:
        return Caption(f"Your {noun} fails", f"{event.actor} answers: {error}.", is_failure=True)
    member = call.detail.get("member", event.actor)
    why = f"{member} gets no confirmation from a majority in time."
    may_commit = " The write may still take effect later." * (noun == "write")
    title = f"Your {noun} times out on {member}, without a result"
    return Caption(title, why + may_commit, is_failure=True)


def _find_reply(cluster: ClusterLike, commit: Event) -> Event | None:
    """Return the response that the API server gets for a replicated write."""
    trace, call = cluster.trace, commit.detail.get("call_event")
    if "index" not in commit.detail or commit.detail.get("author") != "you":
        return None
    for number in range(commit.id, min(commit.id + MAX_REPLY_EVENTS, len(trace))):
        event = trace[number]
        if event.verb == "answered" and event.target == commit.detail["client"] and event.cause:
            if trace[event.cause - 1].detail.get("call_event") == call:
                return event
    return None


def _find_new_leader(steps: Sequence[Event]) -> str:
    """Return the member that has been elected since the last fault, if any."""
    recent = takewhile(lambda one: classify(one) != FAULT, reversed(steps))
    return next((one.target for one in recent if classify(one) == ELECTION), "")


def conclude(cluster: ClusterLike) -> Caption:
    """Say what became of the user's last request or fault, and what state etcd is in now."""
    state, steps = describe_etcd(cluster), list_recent_steps(cluster, len(cluster.trace))
    for event in reversed(steps):
        step = classify(event)
        if "overwritten_writes" in event.detail:
            return Caption(
                "Your write is lost, because it was never committed", f"{state}.", is_failure=True
            )
        if step in OUTCOMES and (caption := describe_step(cluster, event)):
            if step == FAILURE and (leader := _find_new_leader(steps)):
                caption = caption._replace(
                    title=f"{caption.title}, but a majority has elected {leader}"
                )
            return caption._replace(why=f"{state}.")
        if step == ELECTION and classify(steps[0]) == FAULT:
            took = f"{(event.ns - steps[0].ns) / SECOND:.1f} s"
            return Caption(f"{event.target} has become the leader, after {took}", f"{state}.")
    return Caption(state)


def list_chapters(cluster: ClusterLike, story: Story) -> list[Chapter]:
    """Return the chapters of the experiment that a story belongs to."""
    firsts, size = _get_index(cluster).ids.get("first", []), len(cluster.trace)
    before, after = bisect_left(firsts, story.start), bisect_right(firsts, story.seen)
    start = firsts[before] if before < after else firsts[before - 1] if before else 0
    steps = list_steps(cluster, start, firsts[after] - 1 if after < len(firsts) else size)
    if not steps or steps[-1].id < story.start:
        steps = []
    steps = [one for one in steps if classify(one) != CANDIDACY]
    # A write through the API server has no step before its commit, which may never come.
    events = [story.start, story.seen, *(one.id for one in steps)]
    replicated = replication.list_chapters(cluster, min(events), max(events))
    runs = _group_steps(steps, sorted(one.end for one in replicated))
    chapters = [_build_chapter(cluster, run) for run in runs[-MAX_CHAPTERS:]]
    if len(runs) > MAX_CHAPTERS:
        replicated = [one for one in replicated if one.end >= chapters[0].start]
    chapters = _add_replication(chapters, replicated)
    latest = get_story(cluster, size).list_chapters(cluster) if after == len(firsts) else []
    if latest and latest[-1].kind == ENDING:
        begins = min(chapters[-1].end + 1, size) if chapters else latest[-1].start
        chapters.append(latest[-1]._replace(start=begins, is_failure=conclude(cluster).is_failure))
    return chapters


def _group_steps(steps: Sequence[Event], breaks: Sequence[int]) -> list[list[Event]]:
    """Join neighboring steps of one type, unless one of the events in `breaks` separates them."""

    def get_key(step: Event) -> int | tuple[str, int]:
        if step.actor.startswith("you"):
            return step.id
        return classify(step), bisect_left(breaks, step.id)

    return [list(run) for _, run in groupby(steps, get_key)]


def _add_replication(chapters: list[Chapter], replicated: list[Chapter]) -> list[Chapter]:
    by_end = {one.end: one for one in chapters}
    for chapter in replicated:
        own = by_end.setdefault(chapter.end, chapter)
        if own.kind == ACTION:
            # The leader appends a request as it arrives, so one chapter tells both.
            by_end[own.end] = own._replace(title=chapter.title, why=own.why or chapter.why)
    return [by_end[event] for event in sorted(by_end)]


def find_result(cluster: ClusterLike) -> int:
    """Return the event at which the user's latest request got its result, or 0."""
    steps = reversed(list_recent_steps(cluster, len(cluster.trace)))
    return next((one.id for one in steps if classify(one) in OUTCOMES), 0)


def _build_chapter(cluster: ClusterLike, steps: list[Event]) -> Chapter:
    event = steps[-1]
    label = step = classify(event)
    if step == FAULT:
        label = FAULT_LABELS.get(event.verb) or write_label(read_action(cluster, event))
    elif event.actor == USER_CLIENT and event.verb in CALLS:
        label = f"Your {CALLS[event.verb]}"
    caption = describe_step(cluster, event) or Caption(cluster.tell(event).rstrip("."))
    if step == REQUEST and "forwarded" in event.detail and not caption.why:
        caption = caption._replace(why="Only the leader can add an entry to the log.")
    if step == COMMIT and (reply := _find_reply(cluster, event)):
        title = f"{caption.title}, and {reply.actor} answers the API server"
        event, caption = reply, caption._replace(title=title)
    kind = ACTION if step in (FAULT, REQUEST) else CHANGE
    chapter = Chapter(caption.title, label, kind, steps[0].id, event.id, event.ns, caption.why)
    return chapter._replace(actor=event.target, is_failure=caption.is_failure)
