"""Check every frame of a view against the trace.

    audit = Audit()
    for seed in seeds():
        world = random_world(seed)
        audit.check(views.etcd(world.cluster), since=world.start, context=world)
    audit.assert_true(claimed={"txn", "compact"})

The audit reads the trace and the store itself. It verifies that each fact equals its source, that
each arrow touches the pieces that stand for its sender and receiver, that each highlighted actor
is the one its fact names, and that each number in the drawing belongs to a fact of its piece.
"""

from __future__ import annotations

import json
import re
from collections import Counter, defaultdict
from fnmatch import fnmatchcase
from functools import lru_cache
from html import unescape

from kubelab.explain.readers.stored_fields import flatten_value
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import OPERATIONS, describe_source
from kubelab.views.core.drawing.picture import HEIGHT, MIN_FONT_SIZE, STACK_BELOW
from kubelab.views.core.stepping import cursors
from kubelab.views.scheduler_view.preview import load_decision

TEXT = re.compile(r'<text[^>]* font-size="([\d.]+)"[^>]*>(.*?)</text>', re.S)
# A number with an optional unit. Digits inside a name or an IP address do not count.
NUMBER = re.compile(r"(?<![\w.:/…-])(\d+(?:\.\d+)?)(?:m|ms|s|%|[KMGT]iB?)?(?![\w/…-]|[.:]\w)")
# A number may be shown in another unit: cores for millicores, seconds for nanoseconds, and so on.
UNITS = (1, 1e3, 1e6, 1e9, 2**10, 2**20, 2**30, 1e-2, 1e-3)
# How far from the edge of its piece an arrow may end.
MAX_GAP = 6


def read_source(cluster, fact, moment, original=None):
    """Look up the true value of a fact. `original` is the other cluster of a comparison."""
    if "inputs" in fact:
        values = [read_source(cluster, one, moment, original) for one in fact["inputs"]]
        return OPERATIONS[fact["operation"]](values)
    if "field" not in fact:
        return fact["value"]
    event = fact.get("event") or moment
    if "side" in fact:
        # Both sides of a comparison finish the instant, on a copy if they have not reached it.
        cluster = run_to(original if fact["side"] == "original" else cluster, event)
    elif event > moment and event != get_desk(cluster).since:
        raise LookupError(f"event {event} has not happened yet")
    if "key" in fact:
        value = read_key(cluster, fact["key"], fact["revision"], fact["field"] == ["count"])
    elif "component" in fact:
        return read_memory(cluster, event, fact["component"], fact["field"])
    elif fact["field"] == ["store", "revision"]:
        return cluster.at(event=event).revision
    elif "record" in fact:
        value = {"detail": load_decision(cluster, event, fact["record"]).detail}
    elif "object" in fact:
        kind, namespace, name = fact["object"]
        value = cluster.at(event=event).get(kind, name, namespace or "default")
    else:
        value = cluster.trace[event - 1]._asdict()
    for part in fact["field"]:
        try:
            value = value[part]
        except (KeyError, IndexError, TypeError):
            return None
    return value


@lru_cache(maxsize=4)
def run_to(cluster, event):
    """Return the cluster, or a copy of it, whose trace contains an event."""
    if event > len(cluster.trace):
        cluster = cluster.fork()
        while event > len(cluster.trace):
            cluster.run(1)
    return cluster


@lru_cache(maxsize=4)
def fork_at(cluster, event):
    return cluster.fork(event)


@lru_cache(maxsize=4)
def list_faults(cluster, size):
    return [event.id for event in cluster.trace if event.target == "faults"]


def read_memory(cluster, event, component, field):
    """Read a component's attribute just after an event, from a fork that was rewound to it."""
    if field == ["stopped"]:
        # Only faults change this, so all events between two faults can share one fork.
        faults = list_faults(cluster, len(cluster.trace))
        event = min((fault - 1 for fault in faults if fault > event), default=len(cluster.trace))
    world = (cluster if event >= len(cluster.trace) else fork_at(cluster, event)).world
    value = world.components[component] if component else world
    for part in field:
        value = value[part] if isinstance(part, int) else getattr(value, part)
    return value


@lru_cache(maxsize=256)
def read_key(cluster, key, revision, is_count):
    """Return the fields of an etcd key, or the number of keys that begin with it."""
    kvs = cluster.at(revision=revision).keys(key)
    if is_count:
        return {"count": len(kvs)}
    (kv,) = (kv for kv in kvs if kv.key.decode("utf-8", "replace") == key)
    numbers = {name: getattr(kv, name) for name in ("create_revision", "mod_revision", "version")}
    return numbers | {"value": defaultdict(str, flatten_value(kv))}


def is_backed(shown, facts):
    """Whether a number as displayed is the value of one of the facts, or a part of its text."""
    tolerance = 0.5 * 10 ** -len(shown.partition(".")[2]) + 1e-9
    for value in (fact["value"] for fact in facts):
        if isinstance(value, int | float):
            scaled = [abs(value) / unit for unit in UNITS]
            # Without this condition, any value in a large enough unit would round to zero.
            if any(
                abs(one - float(shown)) <= tolerance and (float(shown) or not value)
                for one in scaled
            ):
                return True
        elif value is not None and shown in re.findall(r"\d+(?:\.\d+)?", str(value)):
            return True
    return False


def represents(piece, fact):
    return any(fnmatchcase(str(fact["value"]), pattern) for pattern in piece.stands_for)


def touches(piece, x, y):
    return (
        piece.x - MAX_GAP <= x <= piece.x + piece.w + MAX_GAP
        and piece.y - MAX_GAP <= y <= piece.y + piece.h + MAX_GAP
    )


def find_arrow_problems(picture, arrow):
    if len(arrow.facts) < 2:
        yield "the arrow does not cite its sender and receiver"
        return
    numbers = [float(one) for one in re.findall(r"-?[\d.]+", arrow.way)]
    for key, fact, point in zip(arrow.ends, arrow.facts, (numbers[:2], numbers[-2:]), strict=False):
        end = picture.piece(key)
        if "event" not in fact:
            yield f"the end at {key} does not come from an event"
        elif end is None or not represents(end, fact):
            yield f"{key} does not stand for {fact['value']!r} ({describe_source(fact)})"
        elif arrow.state == "dropped" and key == arrow.ends[1]:
            if touches(end, *point):
                yield f"the message was dropped, but the arrow reaches {key}"
        elif not touches(end, *point):
            yield f"the arrow does not touch {key}"


def find_problems(cluster, picture, moment, *, original=None):
    """Yield a sentence for everything in a picture that the trace does not support."""
    # A control shows an input, which is no claim about the cluster.
    for piece in (one for one in picture.pieces if one.kind != "control"):
        problems = []
        for fact in (*piece.facts, *filter(None, [piece.acts])):
            try:
                true = read_source(cluster, fact, moment, original)
            except Exception as error:
                problems.append(f"cannot read {describe_source(fact)}: {error}")
                continue
            if (
                true != fact["value"]
                and json.loads(json.dumps(true, default=repr)) != fact["value"]
            ):
                problems.append(f"{describe_source(fact)} is {true!r}, not {fact['value']!r}")
        if piece.ends:
            problems += find_arrow_problems(picture, piece)
        if piece.acts and not represents(piece, piece.acts):
            problems.append(f"it is highlighted, but the actor is {piece.acts['value']!r}")
        for size, markup in TEXT.findall(piece.body):
            words = unescape(re.sub("<[^>]+>", " ", markup))
            words = re.sub(r"(?<=\d),(?=\d{3}\b)", "", words)
            if float(size) < MIN_FONT_SIZE:
                problems.append(f"{words!r} is only {size} px")
            problems += [
                f"no fact supports the {shown} in {words!r}"
                for shown in NUMBER.findall(words)
                if not is_backed(shown, piece.facts)
                and not (piece.scroll and int(shown) == count_hidden_items(piece.scroll))
            ]
        yield from (f"{piece.key}: {problem}" for problem in problems)


def frames(view, since=0):
    """Move a view to each part of each of its steps after an event, and yield its cursor."""
    if view.is_plain:
        view.climb("message")
    cursor, pinned = view.cursor, view.pinned
    view.pinned = True
    try:
        for stop in [stop for stop in view.stops.ids if stop > since]:
            for part in range(view.parts(stop) if view.by == "message" else 1):
                view.cursor = cursors.at_stop(view, stop)._replace(part=part)
                yield view.cursor
    finally:
        view.cursor, view.pinned = cursor, pinned


class Audit:
    """Collects problems, and counts the types of events that were drawn, over many views.

    Args:
        classify: Maps an event to its type, or to several types. The default is its verb.
        fit: Whether every picture must fit into a notebook cell.
    """

    def __init__(self, classify=lambda event: event.verb, *, fit=True):
        self.classify, self.fit = classify, fit
        self.problems = []
        self.drawn = Counter()
        self.frames = self.arrows = self.facts = 0

    def check(self, view, *, since=0, context="", also=None):
        """Check each frame. `also(view, frame, picture)` may return more problems."""
        cluster = view.cluster
        for cursor in frames(view, since):
            frame = view.frame
            state = view.state(frame)
            picture = state["picture"]
            original = view.options.get("original")
            problems = list(find_problems(cluster, picture, cursor.event, original=original))
            if self.fit and view.width >= STACK_BELOW and picture.height > HEIGHT:
                problems.append(f"the picture is {picture.height} px high, but {HEIGHT} px fit")
            if also is not None:
                problems += also(view, frame, picture) or ()
            self.problems += [f"{context} at event {cursor.focus}: {one}" for one in problems]
            types = self.classify(cluster.trace[cursor.focus - 1])
            self.drawn.update([types] if isinstance(types, str) else types)
            self.frames += 1
            self.arrows += sum(piece.ends is not None for piece in picture.pieces)
            self.facts += sum(len(piece.facts) for piece in picture.pieces)

    def assert_true(self, claimed=()):
        """Fail if anything was false, or if a type of event that the view draws never occurred."""
        print(f"{self.frames} frames, {self.arrows} arrows, {self.facts} facts: {dict(self.drawn)}")
        assert self.frames, "the view has no frames"
        assert not self.problems, f"{len(self.problems)} problems:\n" + "\n".join(
            self.problems[:20]
        )
        missing = sorted(set(claimed) - set(self.drawn))
        assert not missing, f"these types of events never occurred: {missing}"


def count_hidden_items(scroll):
    rows = range(scroll.first, scroll.first + scroll.size)
    return sum(item // scroll.per_row not in rows for item in range(scroll.items))
