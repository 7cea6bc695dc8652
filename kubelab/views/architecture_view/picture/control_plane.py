"""Draw the top of the map: you, the control plane's components and the API server."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.explain.apps.node_groups import AUTOSCALER
from kubelab.sim.links import get_role
from kubelab.views.architecture_view.facts.obstacles import Refusal
from kubelab.views.architecture_view.frame import Frame
from kubelab.views.architecture_view.layout import Box, Layout
from kubelab.views.architecture_view.picture import column, pods
from kubelab.views.architecture_view.picture.pieces import (
    EXPIRED,
    add_component,
    choose_wording,
    draw_outline,
    get_state,
    has_large_formula,
    is_lit,
)
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.diagram import draw_card, draw_label, draw_verdict, get_deep_shade
from kubelab.views.core.drawing.evidence import Fact, compute, constant
from kubelab.views.core.drawing.fonts import measure_text, shorten_name, wrap_text
from kubelab.views.core.drawing.marks import REFUSED, draw_badge, measure_badge
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.drawing.picture import GROUND, Picture, draw_rect, draw_text
from kubelab.views.core.frames.words import plural

TITLES = {
    "controller-manager": "Controller manager",
    "scheduler": "Scheduler",
    "etcd": "etcd",
    "apiserver": "API server",
}
STAGES = ("authentication", "authorization", "admission", "validation", "watch cache")
# Every cluster has these add-ons, so they get a card only while they matter.
QUIET_ADD_ONS = ("kubeadm", "metrics-server")
REPLICA_SIZE = 20
BAR_TITLE_WIDTH = 100
# A projector or a slide enlarges the picture by at least 1.3 at 1280 x 720, which makes this 22 px.
LARGE_FORMULA_SIZE = 17
FORMULA_PITCH = 20


def list_cards(data: Frame) -> list[str]:
    """Return the roles that get a card in the top row."""
    add_ons = ["add-ons"] if _list_add_ons(data) else []
    return ["you", "controller-manager", "scheduler", *add_ons]


def _list_add_ons(data: Frame) -> list[str]:
    """List the add-ons that matter, starting with the one that the card names."""
    names = [one["name"] for one in data["components"]["add-ons"]]
    groups = (data["involved"], data["selection"][1:], data["stopped"])
    notable = [name for group in groups for name in names if name in group]
    return list(dict.fromkeys([*notable, *(one for one in names if one not in QUIET_ADD_ONS)]))


def draw_control_plane(picture: Picture, layout: Layout, data: Frame) -> None:
    you, also = layout.cards["you"], ("you/etcd", "faults")
    is_active = is_lit(data, ("you", *also))
    body = diagram.draw_component(
        you.w,
        you.h,
        "You",
        "you",
        lines=["kubectl"] if you.w > 56 and not has_large_formula(data) else [],
        active=is_active,
    )
    add_component(picture, data, you, "you", body, also=also)
    _draw_controller_manager(picture, layout.cards["controller-manager"], data)
    _draw_scheduler(picture, layout.cards["scheduler"], data)
    if "add-ons" in layout.cards:
        _draw_add_ons(picture, layout.cards["add-ons"], data)
    _draw_api_server(picture, layout.bar, data)


def _list_replicas(data: Frame, role: str) -> list[str]:
    return [one["name"] for one in data["components"][role]]


def _find_trouble(data: Frame, role: str) -> str:
    """Say why no replica of a component can do its job, or return an empty string."""
    names = _list_replicas(data, role)
    states = [get_state(data, name) for name in names]
    if not names:
        return ""
    if "running" not in states:
        return min(states, key=(EXPIRED, "idle without its Lease", "stopped", "not started").index)
    running = [name for name in names if get_state(data, name) == "running"]
    if all(name in data["no_quorum"] for name in running):
        return "no quorum"
    return "cut off" if all(name in data["isolated"] for name in running) else ""


def _add_card(
    picture: Picture,
    box: Box,
    data: Frame,
    role: str,
    *,
    title: str = "",
    has_title: bool = True,
    note: str = "",
    extra: str = "",
    facts: Sequence[Fact] = (),
) -> None:
    """Add a component with its replicas. Its trouble, if it has any, replaces the `note`."""
    names, trouble = _list_replicas(data, role), _find_trouble(data, role)
    title = data.get("stand_ins", {}).get(role) or title or TITLES[role]
    tone = get_actor(role) if is_lit(data, names) else ""
    radius, is_bar = min(box.h / 2, 12) if box.h < 30 else 8, role == "apiserver"
    is_outlined = bool(tone) and role not in ("apiserver", "etcd")
    body = draw_card(0, 0, box.w, box.h, tone=tone, active=is_outlined, radius=radius)
    ink, note_ink = (get_deep_shade(tone), "ink") if tone else ("ink", "muted")
    if trouble == "not started":
        body, ink, note_ink = draw_outline(box.w, box.h, radius), "muted", "muted"
    elif trouble:
        body = draw_card(0, 0, box.w, box.h, failed=True, radius=radius)
        ink = note_ink = "deep-alarm"
    chips = len(names) * (REPLICA_SIZE + 3) if len(names) > 1 else 0
    if is_bar:
        words = ": ".join(filter(None, (title, trouble or _describe_replicas(data, role))))
        words, room = (title, BAR_TITLE_WIDTH - 16) if extra else (words, box.w - 2 * chips)
        x, anchor = (12, "start") if extra else (box.w / 2, "middle")
        body += draw_label(x, 16.5, words, room, bold=True, fill=ink, anchor=anchor)
    elif role == "etcd":
        end = box.w - 10 - chips
        room = end - 16 - measure_text(title, 13, True)
        body += draw_label(10, 16.5, title, end - 10, bold=True, fill=ink)
        if trouble or measure_text(note, 12) <= room:
            body += draw_label(
                end, 16.5, trouble or note, room, size=12, fill=note_ink, anchor="end"
            )
    elif has_title:
        if measure_text(title, 12, True) > box.w - 20 - chips:
            title = title.removesuffix(" controller").replace(
                TITLES["controller-manager"], "Controllers"
            )
        body += draw_label(12, 19, title, box.w - 20 - chips, bold=True, fill=ink)
        body += draw_label(12, 37, trouble or note, box.w - 18, fill=note_ink)
    if len(names) == 1:
        add_component(picture, data, box, names[0], body + extra, facts=facts, layer=GROUND)
        return
    key, stands_for = f"group/{role}", tuple(names)
    facts = [*facts, constant(len(_find_lost_replicas(data, role)))]
    fields = {"stands_for": stands_for, "facts": tuple(facts), "layer": GROUND}
    picture.put(key, box.x, box.y, box.w, box.h, body + extra, **fields)
    for at, replica in enumerate(data["components"][role]):
        x = box.right - 6 - chips + at * (REPLICA_SIZE + 3)
        chip = Box(
            x, box.y + (1.5 if role in ("apiserver", "etcd") else 4), REPLICA_SIZE, REPLICA_SIZE
        )
        # After a member has been removed, the others keep the numbers in their names.
        suffix = replica["name"].removeprefix("etcd-")
        _add_replica(picture, chip, data, replica, int(suffix) if suffix.isdecimal() else at + 1)


def _add_replica(picture: Picture, box: Box, data: Frame, replica: Frame, number: int) -> None:
    """Add one of several replicas as a numbered circle, which is filled if it is the leader."""
    name, tone = replica["name"], get_deep_shade(get_actor(replica["name"]))
    state, middle = get_state(data, name), box.w / 2
    leads = replica["leader"] is not None and state != "stopped"
    state = "cut off" if state == "running" and name in data["isolated"] else state
    is_out = state in ("stopped", "cut off", EXPIRED)
    edge = "deep-alarm" if is_out else tone if leads or is_lit(data, [name]) else "edge"
    body = draw_rect(
        0,
        0,
        box.w,
        box.h,
        radius=middle,
        fill=edge if leads else "paper",
        stroke=edge,
        dash="3 2" if is_out or state == "not started" else "",
    )
    if state == "stopped":
        body += draw_verdict(middle, middle, passed=False, r=6)
    else:
        ink = "paper" if leads else "ink"
        body += draw_text(middle, 14.5, str(number), size=12, fill=ink, anchor="middle", bold=leads)
    facts = [constant(number), *([replica["leader"]] if leads else [])]
    add_component(picture, data, box, name, body, state="leader" if leads else state, facts=facts)


def _find_lost_replicas(data: Frame, role: str) -> dict[str, str]:
    """Return the state of each replica that is stopped or cut off."""
    return {
        name: "stopped" if name in data["stopped"] else "cut off"
        for name in _list_replicas(data, role)
        if get_state(data, name) == "stopped" or name in data["isolated"]
    }


def _describe_replicas(data: Frame, role: str) -> str:
    """Name the replica that is stopped or cut off, or count them if there are several."""
    lost = _find_lost_replicas(data, role)
    if not lost:
        return ""
    state = " or ".join(dict.fromkeys(lost.values()))
    if len(lost) > 1:
        return f"{len(lost)} {'members' if role == 'etcd' else 'replicas'} {state}"
    return f"{next(iter(lost)) if role == 'etcd' else 'a replica'} is {state}"


def _draw_controller_manager(picture: Picture, box: Box, data: Frame) -> None:
    role, controller, count = "controller-manager", data["controller"], data["workloads"]
    is_acting = is_lit(data, _list_replicas(data, role))
    title = controller[:1].upper() + controller[1:] if is_acting else ""
    note = data["reconciled"] if is_acting else _describe_replicas(data, role)
    if (
        data["is_autoscaling"]
        and data["workload"]
        and data["workload"]["name"] in data["arithmetic"]
    ):
        note = ""
    if data["workload"] and not note and not _find_trouble(data, role):
        row = Box(box.x + 8, box.y + 24, box.w - 16, 18)
        lines = _fit_formula(data, row.w - 4) if not is_acting or data["is_autoscaling"] else []
        _add_card(picture, box, data, role, title=title, has_title=len(lines) < 2)
        _add_workload(picture, row, data, lines, is_acting=is_acting)
        return
    idle = f"{count['value']} workloads are ready" if count["value"] else "no workload yet"
    _add_card(picture, box, data, role, title=title, note=note or idle, facts=[count])


def _get_formula_size(data: Frame) -> float:
    return LARGE_FORMULA_SIZE if has_large_formula(data) else 13


def _fit_formula(data: Frame, room: float) -> list[str]:
    """Return an HPA's formula in one line or, in place of the card's title, in two."""
    wordings, size = data["arithmetic"].get(data["workload"]["name"], []), _get_formula_size(data)
    single = [[one] for one in wordings if measure_text(one, size) <= room]
    # The last wording has no spaces or units, which is too hard to read from afar.
    if single[has_large_formula(data) :] or len(_list_replicas(data, "controller-manager")) > 1:
        return next(iter(single), [])
    double = [lines for one in wordings if len(lines := wrap_text(one, room, size)) == 2]
    return next(iter([*double, *single]), [])


def _add_workload(
    picture: Picture, row: Box, data: Frame, formula: list[str], *, is_acting: bool
) -> None:
    """Add an HPA's formula, or else the line that compares a workload's pods with those wanted."""
    workload, earlier = data["workload"], data.get("before", {}).get("workload")
    text, facts = workload["text"], workload["facts"]
    if earlier and earlier["name"] == workload["name"] and earlier["has"] and workload["has"]:
        before, now = earlier["has"]["value"], workload["has"]["value"]
        text = text.replace(f"has {now}", f"has {before} → {now}") if before != now else text
        facts = [*facts, earlier["has"]]
    name = workload["name"].partition("/")[2]
    short = shorten_name(name, max(row.w - measure_text(text, 13) - 17, 30), 13)
    words = choose_wording([f"{short}: {text}", text, text.rpartition(", ")[2]], row.w - 8, 13)
    label, lines = f"{workload['kind']} {name}: {text}", formula or [words]
    size, ink = 13.0, "ink" if is_acting else "muted"
    arithmetic = data["arithmetic"].get(workload["name"])
    if arithmetic and (not is_acting or data["is_autoscaling"]):
        facts = [*facts, *map(constant, arithmetic)]
        label = f"{workload['kind']} {name}, {arithmetic[0]}"
    if formula and has_large_formula(data):
        size, ink = LARGE_FORMULA_SIZE, "ink"
    w, above = max(measure_text(one, size) for one in lines) + 8, FORMULA_PITCH * (len(lines) - 1)
    body = f'<rect width="{w:.0f}" height="{row.h + above:.0f}" fill="transparent"/>'
    for at, line in enumerate(lines):
        body += draw_text(4, 6.5 + size / 2 + at * FORMULA_PITCH, line, size=size, fill=ink)
    dots = [] if above else workload["dots"]
    for at, style in enumerate(dots if w + 15 * len(dots) <= row.w else ()):
        x = row.w - 15 * (len(dots) - at - 0.5)
        body += diagram.draw_heptagon(x, 9, r=6.5, tone=workload["tone"], style=style)
    picture.put(
        "workload",
        row.x,
        row.y - above,
        w,
        row.h + above,
        body,
        kind=workload["kind"],
        name=workload["name"],
        state=workload["text"],
        label=label,
        facts=tuple(facts),
    )


def _draw_scheduler(picture: Picture, box: Box, data: Frame) -> None:
    count, waiting = data["unscheduled"], data["tray"]
    idle = "" if has_large_formula(data) else "no pod is waiting"
    note = _describe_replicas(data, "scheduler") or idle
    if waiting:
        note = f"{count['value']} waiting" if count["value"] else "0 in its queue"
    rejected = [pod["rejection"] for pod in waiting if pod["rejection"]]
    extra, facts = "", [count]
    if rejected and not _find_trouble(data, "scheduler"):
        facts.append(compute("count", *rejected))
        note, words = "", f"{len(rejected)} {'fits' if len(rejected) == 1 else 'fit'} no node"
        extra = draw_label(12, 37, words, min(110, box.w - 16), fill="deep-alarm")
    _add_card(picture, box, data, "scheduler", note=note, extra=extra, facts=facts)
    left = min(124, box.w - 44)
    top = 24 if len(_list_replicas(data, "scheduler")) > 1 else 3
    area = Box(box.x + left, box.y + top, box.w - left - 6, box.h - top - 3)
    if left < 110 and top < 24:
        # The note needs the whole width of a narrow card.
        left = min(88, box.w - 18)
        area = Box(box.x + left, box.y + 5, box.w - left - 4, 18)
    pods.draw_waiting_pods(picture, area, data, waiting)


def _draw_add_ons(picture: Picture, box: Box, data: Frame) -> None:
    """Draw one card for the other API clients. It names the one that takes part in the step."""
    name, *others = _list_add_ons(data)
    if name == AUTOSCALER:
        _draw_cluster_autoscaler(picture, box, data, others)
        return
    title, is_stopped = name.split("/", 1)[-1], name in data["stopped"]
    note = {"operator": "your controller", "outside": "your program"}.get(get_role(name), "add-on")
    note = f"and {len(others)} more" if others else note
    # A real control plane program must not look like the simulated one beside it.
    note = "stopped" if is_stopped else "the real one" if name.startswith("outside/kube-") else note
    body = diagram.draw_component(
        box.w,
        box.h,
        title,
        get_actor(name),
        lines=[note],
        active=is_lit(data, [name]),
        stopped=is_stopped,
    )
    add_component(picture, data, box, name, body, also=others, facts=[constant(note)])


def _draw_cluster_autoscaler(picture: Picture, box: Box, data: Frame, others: list[str]) -> None:
    """Draw the cluster autoscaler with the size and the bounds of a node group."""
    groups, is_stopped = data.get("node_groups"), AUTOSCALER in data["stopped"]
    room = box.w - 18
    title = choose_wording(("Cluster autoscaler", "CA"), room, bold=True)
    note = choose_wording(groups["note"], room) if groups else "stopped" if is_stopped else ""
    tone = "alarm" if is_stopped else get_actor(AUTOSCALER) if is_lit(data, [AUTOSCALER]) else ""
    body = draw_card(0, 0, box.w, box.h, tone=tone, active=bool(tone), failed=is_stopped, radius=8)
    body += draw_label(12, 19, title, room, bold=True, fill=get_deep_shade(tone) if tone else "ink")
    is_refusing = is_stopped or (groups and groups["refusal"])
    body += draw_label(12, 37, note, room, fill="deep-alarm" if is_refusing else "muted")
    state = "; ".join(filter(None, (groups["sizes"], groups["refusal"]))) if groups else ""
    facts = [constant(note)]
    add_component(picture, data, box, AUTOSCALER, body, also=others, state=state, facts=facts)


def draw_etcd(picture: Picture, box: Box, data: Frame) -> None:
    """Draw etcd with its cards. Its menu lists the objects that have no room."""
    is_tall = box.h > column.ROOMY_HEIGHT
    top, bottom = (27, 22) if is_tall else (23, 4)
    area = Box(box.x + 6, box.y + top, box.w - 12, box.h - top - bottom)
    placed = column.place_cards(data["cards"], area)
    folded = len(data["card_names"]) - len(placed)
    more = plural(folded, "more object") if folded else ""
    revision, replicas = data["last_write"], _describe_replicas(data, "etcd")
    note, facts = (f"revision {revision['value']}", [revision]) if revision else ("empty", [])
    extra, footer = "", replicas or more
    if is_tall and not (footer or placed) and data["nodes"]:
        footer = "Your objects will appear here."
    if footer and is_tall:
        extra = draw_label(10, box.h - 8, footer, box.w - 20, size=12, fill="muted")
    elif footer:
        note = footer
    if stored := data["stored"]:
        note, facts = stored["text"], [stored["count"]]
    _add_card(picture, box, data, "etcd", note=note, extra=extra, facts=[*facts, constant(folded)])
    column.draw_cards(picture, placed)
    if placed and len(placed) == len(data["cards"]):
        column.draw_pod_count(picture, placed, area, data["other_pods"])


def _draw_refusal(refusal: Refusal, end: float) -> str:
    """Say at the right end of the API server which request it has refused, and on whose account."""
    by = f"by {refusal['refuser']}" if refusal["refuser"] else ""
    wordings = [": ".join(filter(None, (by, refusal["request"]))), by or refusal["request"]]
    words = choose_wording(wordings, end - BAR_TITLE_WIDTH - measure_badge(REFUSED) - 5)
    x = end - measure_text(words, 12)
    return draw_badge(x - 5, 12, REFUSED) + draw_text(x, 16, words, size=12, fill="deep-alarm")


def _draw_api_server(picture: Picture, box: Box, data: Frame) -> None:
    """Draw the API server as a bar, which opens into the stages that a step is about."""
    names = _list_replicas(data, "apiserver")
    outcomes: dict[str, str] = next(iter(data["stages"].values()), {})
    stages = [stage for stage in STAGES if stage in outcomes]
    # A refusal ends the request, and validating admission can refuse it after validation.
    stages.sort(key=lambda stage: outcomes[stage] == "failed")
    if data["selection"][1] in names and not stages:
        stages = list(STAGES)
    elif data["is_whole"]:
        stages = stages if "failed" in outcomes.values() else []
    x, extra = box.w - 12 - (len(names) > 1) * len(names) * (REPLICA_SIZE + 3), ""
    # The step of a refusal shows how far the request got, and later pictures keep its mark.
    is_refused = data["refusal"] and not data["refusal"]["is_timeout"]
    if is_refused and not stages and not _find_trouble(data, "apiserver"):
        extra = _draw_refusal(data["refusal"], x)
    for stage in reversed(stages if not _find_trouble(data, "apiserver") else []):
        outcome = outcomes.get(stage)
        x -= measure_text(stage, 12) + (28 if outcome else 14)
        if x < BAR_TITLE_WIDTH - 10:
            break
        ink = "deep-alarm" if outcome == "failed" else "ink" if outcome else "muted"
        extra += draw_text(x + (28 if outcome else 14), 16.5, stage, size=12, fill=ink)
        if outcome in ("passed", "failed"):
            extra += draw_verdict(x + 17, 12, passed=outcome == "passed", r=6)
    _add_card(picture, box, data, "apiserver", extra=extra)
