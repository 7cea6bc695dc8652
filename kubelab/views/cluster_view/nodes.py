"""Draw a node as a frame with its components, its requested CPU and its pods."""

from __future__ import annotations

from typing import Any

from kubelab.views.cluster_view.sources import count_objects
from kubelab.views.cluster_view.story import UNREADY, get_trace_names
from kubelab.views.core import diagram
from kubelab.views.core.evidence import count_rest
from kubelab.views.core.fonts import clip_text, measure_text, shorten_host_name, shorten_names
from kubelab.views.core.picture import GROUND, STACK_BELOW, Picture, draw_text, translate_markup
from kubelab.views.core.shapes import (
    draw_chip,
    draw_highlighted,
    draw_pod,
    draw_share_bar,
    get_pod_symbol,
    measure_chip,
)

# The maximum number of pod rows. Any further pods are only counted.
MAX_PODS = 6
# The height of a pod that is drawn on two lines.
POD_ROW_HEIGHT = 30
# The height of a card's header, and of a pod that is drawn on a single line.
HEADER_HEIGHT, DENSE_ROW_HEIGHT = 44, 15
# The status of a pod that was force deleted while its kubelet was out of contact.
UNLISTED = "still running, API says deleted"


def draw_card(
    picture: Picture,
    data: dict[str, Any],
    node: dict[str, Any],
    place: tuple[float, float, float],
    most: int,
) -> None:
    """Draw a node at `place`. `most` is the largest pod count of any card, so that heights
    match.
    """
    x, y, w = place
    across = 2 if w >= 340 or (w >= 240 and most > 3) else 1
    rows = -(-min(max(most, 3 * across), MAX_PODS) // across)
    dense = rows > 3 and picture.width >= STACK_BELOW
    h = HEADER_HEIGHT + (DENSE_ROW_HEIGHT if dense else POD_ROW_HEIGHT) * rows + 4
    is_ready, m = node["state"] == "ready", 8
    body = diagram.draw_panel(w, h, tone="" if is_ready else "alarm", dashed=not is_ready)
    cpu = next((bar for bar in node["bars"] if bar["resource"] == "cpu"), None)
    name = shorten_host_name(node["name"], w - 2 * m, 12, True)
    body += draw_text(m, 28, name, size=12, bold=True)
    room = w - 2 * m - measure_text(name, 12, True) - 6
    note = next((note for note in _describe_node(node, cpu) if measure_text(note, 11) <= room), "")
    ink = diagram.get_deep_shade("alarm") if not is_ready else "ink" if node["taints"] else "muted"
    body += draw_text(w - m, 28, note, size=11, anchor="end", fill=ink)
    previous = next((row for row in data["was"]["nodes"] if row["name"] == node["name"]), node)
    if cpu:
        old = next(
            (bar["share"] for bar in previous["bars"] if bar["resource"] == "cpu"), cpu["share"]
        )
        body += draw_share_bar(m, 34, w - 2 * m, cpu["share"], old)
    picture.put(
        f"no/{node['name']}",
        x,
        y,
        w,
        h,
        body,
        "share node",
        layer=GROUND,
        kind="Node",
        name=node["name"],
        state=node["state"],
        label=f"Node {node['name']}, {node['word']}, {len(node['pods'])} pods",
        facts=tuple(data["cpu"].get(node["name"], ())),
    )
    _draw_components(picture, data, node, place)
    _draw_pods(picture, data, node, (x, y + HEADER_HEIGHT, w), across, previous, dense=dense)


def _describe_node(node: dict[str, Any], cpu: dict[str, Any] | None) -> tuple[str, ...]:
    """Return the most important fact about a node, in wordings from longest to shortest."""
    if node["word"] != "Ready":
        return node["word"].replace(",", ", "), "cordoned" if node[
            "state"
        ] == "ready" else "NotReady"
    if node["taints"]:
        keys = ", ".join(dict.fromkeys(key.rpartition("/")[2] for key in node["taints"]))
        return f"taint: {keys}", "tainted"
    return (f"{cpu['text']} CPU requested", f"{cpu['text']} CPU") if cpu else ()


def _draw_components(
    picture: Picture, data: dict[str, Any], node: dict[str, Any], place: tuple[float, float, float]
) -> None:
    """Draw the kubelet, the runtime and kube-proxy on the top edge of a node.

    If they do not all fit, the components that take part in the step come first.
    """
    x, y, w = place
    active = {data["acts"], *data["also"]}
    after = data.get("after", data)
    involved = active | {row[3] for row in after["sent"]}
    involved |= {key.removeprefix("actor/") for key, _ in after["hands"]}
    stand_ins = data.get("stand_ins", {})
    labels = {role: stand_ins.get(role, role) for role in ("kubelet", "runtime", "kube-proxy")}
    titles = {role: clip_text(label, w - 26, 11, True) for role, label in labels.items()}
    widths = {role: measure_chip(title, 11) for role, title in titles.items()}
    names = {role: f"{role}/{node['name']}" for role in widths}
    ranked = sorted(
        widths, key=lambda role: (names[role] not in involved, names[role] not in after["down"])
    )
    while len(ranked) > 1 and sum(widths[role] + 4 for role in ranked) > w - 8:
        ranked.pop()
    left = x + 6
    for role in (role for role in widths if role in ranked):
        name, tone = names[role], "proxy" if role == "kube-proxy" else "kubelet"
        stopped = name in data["down"]
        picture.put(
            f"actor/{name}",
            left,
            y - 10,
            widths[role],
            22,
            draw_chip(titles[role], tone, acts=name in active, h=22, size=11, stopped=stopped),
            "component",
            kind="component",
            name=name,
            actor=tone,
            ring=name in active,
            state="stopped" if stopped else "ready",
            label=f"{labels[role]} {node['name']}",
            stands_for=get_trace_names(name),
        )
        left += widths[role] + 4


def _rank_pod(row: dict[str, Any], actions: Any, known: dict[str, Any]) -> tuple[bool, ...]:
    """Rank pods for a full node: those in the step, then changed, failing and unready ones."""
    name, state = row["name"], row["state"]
    is_fine = state not in ("failed", "unreported")
    return name not in actions, known.get(name) == row, is_fine, state != "working"


def _draw_pods(
    picture: Picture,
    data: dict[str, Any],
    node: dict[str, Any],
    place: tuple[float, float, float],
    across: int,
    previous: dict[str, Any],
    *,
    dense: bool,
) -> None:
    """Draw each pod with its name and either its status or the action that is in progress."""
    x, y, w = place
    known = {row["name"]: row for row in previous["pods"]}
    rows = sorted(node["pods"], key=lambda row: _rank_pod(row, data["doing"], known))
    shown = rows if len(rows) <= MAX_PODS else rows[: MAX_PODS - 1]
    shown = [row for row in node["pods"] if row in shown]
    m, pitch = 6, DENSE_ROW_HEIGHT if dense else POD_ROW_HEIGHT
    pw = (w - 2 * m - 4 * (across - 1)) / across
    r, left = (6, 17) if dense else (9, 23) if pw < 150 else (13, 32)
    # The status follows the name on the same line, or has a line of its own.
    name_room = (pw - left) * 0.56 if dense else pw - left
    status_x, status_y = (left + name_room + 4, 11) if dense else (left, 25)
    room = pw - status_x
    names = _shorten_names(data, shown, name_room)
    for number, row in enumerate(shown):
        old = known.get(row["name"])
        state = get_pod_state(row)
        fresh = old is None or any(old[name] != row[name] for name in ("word", "state", "ip"))
        ip = (row["ip"],) if row["ip"] and row["word"] == "ContainerCreating" else ()
        caption = UNREADY if (row["state"], row["word"]) == ("working", "Running") else row["word"]
        word = choose_text_that_fits((*ip, *list_status_wordings(caption)), room, 11, fresh)
        body = translate_markup(r + 1, pitch / 2, draw_pod(state, r, row["tone"])) + draw_text(
            left, 11, names[row["name"]], size=11, bold=True
        )
        done = _shorten_action(data["doing"].get(row["name"], ""), room)
        tone = "you" if data["acts"].startswith(("you", "tools/")) else "kubelet"
        body += (
            draw_highlighted(status_x, status_y, done, tone, 11)
            if done
            else draw_text(
                status_x, status_y, word, size=11, bold=fresh, fill="ink" if fresh else "muted"
            )
        )
        picture.put(
            # A StatefulSet's replacement has the same name as the pod that still runs.
            f"{'unlisted' if row['word'] == UNLISTED else 'po'}/{row['name']}",
            x + m + number % across * (pw + 4),
            y + number // across * pitch,
            pw,
            pitch,
            body,
            f"pod-{state}",
            kind="Pod",
            name=row["name"],
            state=row["state"],
            ring=fresh,
            label=f"Pod {row['short']}, {row['word']}",
            facts=tuple(data["doing_facts"]) if done else (),
        )
    if len(rows) > len(shown):
        at = len(shown)
        caption = f"and {len(rows) - len(shown)} more"
        listed = [row for row in rows if row["word"] != UNLISTED]
        total = count_objects(data["read_at"], "Pod", listed)
        picture.put(
            f"more/{node['name']}",
            x + m + 4 + at % across * (pw + 4),
            y + at // across * pitch,
            pw,
            pitch,
            draw_text(0, pitch / 2 + 4, caption, size=11, fill="muted"),
            facts=(count_rest(total, len(shown) - (len(rows) - len(listed))),),
        )


def _shorten_names(data: dict[str, Any], rows: list[dict[str, Any]], room: float) -> dict[str, str]:
    """Shorten pod names, in the same way for all pods of an owner across all nodes."""
    out: dict[str, str] = {}
    for row in rows:
        if row["name"] in out:
            continue
        family = [
            sibling
            for node in data["cards"]
            for sibling in node["pods"]
            if row["owner"] and sibling["owner"] == row["owner"]
        ] or [row]
        names = shorten_names([sibling["short"] for sibling in family], room, 11, True)
        out |= {
            sibling["name"]: clip_text(name, room, 11, True)
            for sibling, name in zip(family, names, strict=True)
        }
    return out


# Shorter alternatives for statuses that do not fit, longest first.
SHORT_STATUSES = {
    "ContainerCreating": ("creating",), "CrashLoopBackOff": ("crash loop", "crashes"),
    "ImagePullBackOff": ("no image",), "ErrImagePull": ("no image",),
    "PodInitializing": ("starting",), "Terminating": ("stopping",),
    "CreateContainerConfigError": ("config error", "bad config", "config"), "Completed": ("done",),
    "Ready, SchedulingDisabled": ("cordoned",), UNREADY: ("not ready",),
    "InvalidImageName": ("bad image name", "bad name"),
    "Init:CrashLoopBackOff": ("init crashes", "init fails"), "Init:Error": ("init fails",),
    "CreateContainerError": ("cannot create", "not started"), "SchedulingGated": ("gated",),
    "RunContainerError": ("cannot run", "not started"), "ErrImageNeverPull": ("no image",),
    "ContainerStatusUnknown": ("unknown",), "ContainerCannotRun": ("cannot run", "not started"),
    "still running": ("still runs", "runs"), "not running": ("down",), "node is off": ("off",),
}  # fmt: skip


def list_status_wordings(status: str) -> tuple[str, ...]:
    """Return a pod's status and its shorter alternatives, longest first."""
    reality = status.partition(", API says")[0]
    return status, reality, *SHORT_STATUSES.get(reality, ())


def choose_text_that_fits(words: tuple[str, ...], room: float, size: float, bold: bool) -> str:
    """Return the first wording that fits, or a truncated form of the last one."""
    fits = (word for word in words if measure_text(word, size, bold) <= room)
    return next(fits, None) or clip_text(words[-1], room, size, bold)


# Shorter alternatives for actions that do not fit.
SHORT_ACTIONS = {"makes a sandbox": "sandbox", "sends a request": "requests"}


def _shorten_action(words: str, room: float) -> str:
    """Shorten the description of an action by dropping words from its end."""
    words = words.removeprefix("reports ")
    if measure_text(words, 11, True) + 4 > room:
        words = SHORT_ACTIONS.get(words, words)
    while words and measure_text(words, 11, True) + 4 > room:
        words = words.rpartition(" ")[0]
    return words


def get_pod_state(row: dict[str, Any]) -> str:
    """Return the symbol for a pod's row."""
    return get_pod_symbol(row["state"], row["word"])
