"""Build the gallery: a page for each What if… question, which plays a recording, and an index."""

from __future__ import annotations

import json
import re
from html import escape
from pathlib import Path
from typing import Any, NamedTuple

from kubelab import learn
from kubelab.learn.packs.course import NOTEBOOK_FILES
from kubelab.learn.whatif.menu import GROUPS, Group
from kubelab.views.core import export
from kubelab.views.core.palette import DARK, LIGHT
from kubelab.views.core.picture import Picture
from website import frame

# The least width of a page at which each recording is shown, and the width at which it is drawn.
# A blog's column is often a little too narrow for a wide picture, which still beats a tall one.
WIDTHS = {0: 340, 600: 720, 800: 800}
# A recording cannot press these controls. The others stay, because they show a value.
BUTTONS = ("button", "form", "menu")
# A command is one line, or several if it has a here-document.
COMMAND = re.compile(r".*<<EOF\n(?:.*\n)*?EOF|.+")
ABOUT = "Predict what a Kubernetes cluster will do, and then step through what really happens."
# The pages that earlier releases had under views/, and the question that replaces each.
OLD_PAGES = {
    "cluster": "api-server/stored",
    "controllers": "controllers/delete-pod",
    "dns": "dns/other-namespace",
    "election": "etcd/leader-dies",
    "etcd": "etcd/race",
    "kubelet": "kubelet/crash",
    "lost-node": "tour/power-cut",
    "owners": "controllers/delete-pod",
    "rollout": "controllers/rolling-update",
    "scheduler": "scheduler/too-big",
    "traffic": "kube-proxy/stopped",
}


class Recording(NamedTuple):
    """A question, its steps as JSON for the player, and two of their pictures."""

    id: str
    title: str
    group: Group
    question: str
    commands: str
    suggestion: str
    steps: str
    beginning: Picture
    outcome: Picture


def build(site: Path) -> dict[str, Recording]:
    """Write the gallery, and return the recording of each question."""
    recordings = {
        name: record(name, group) for group in GROUPS.values() for name in group.questions
    }
    for recording in recordings.values():
        _write_question(site / "gallery" / recording.id, recording)
    _write_index(site, recordings)
    for name, target in {"index": "", **OLD_PAGES}.items():
        redirect = f'<meta http-equiv="refresh" content="0; url=../gallery/{target}">'
        frame.write(site / f"views/{name}.html", f"<!DOCTYPE html>{redirect}")
    for name, target in OLD_PAGES.items():
        frame.write(site / f"views/{name}.svg", recordings[target].outcome.svg(LIGHT))
    return recordings


def record(name: str, group: Group) -> Recording:
    """Play a question on a cluster of its own. Raise ValueError if it reaches no verdict."""
    view = learn.what_if(name, tabs=False)
    played = export.play_question(view, list(WIDTHS.values()))
    widest = played[max(played)]
    question, verdict = widest[0]["head"]["experiment"], widest[-1]["head"]["verdicts"][""]
    if not verdict:
        raise ValueError(f"stepping through {name} does not lead to a verdict")
    suggestion = verdict["suggestion"]
    # A suggestion needs a live cluster, so the page shows it next to the link to one.
    for each in widest[-1]["head"]["verdicts"].values():
        each["suggestion"] = ""
    records = []
    for least, width in WIDTHS.items():
        for state in played[width]:
            _remove_buttons(state)
        records.append({"width": least, "steps": export.record_states(played[width], view.by)})
    return Recording(
        name,
        group.questions[name],
        group,
        widest[0]["head"]["sentence"]["text"].strip(),
        question["commands"],
        suggestion,
        json.dumps(records, separators=(",", ":")).replace("<", "\\u003c"),
        widest[1]["picture"],
        widest[-1]["picture"],
    )


def _remove_buttons(state: dict[str, Any]) -> None:
    controls = state["head"]["controls"].get("picture", ())
    keys = {f"control/{control['name']}" for control in controls if control["type"] in BUTTONS}
    for picture in filter(None, (state["picture"], state["before"])):
        picture.pieces = [piece for piece in picture.pieces if piece.key not in keys]


def format_colors(group: Group) -> str:
    """Return the attribute that gives an element the colors of a group."""
    return f'style="--tint:var(--kl-tint-{group.color});--deep:var(--kl-deep-{group.color})"'


def render_player(recording: Recording) -> str:
    """Return a question's commands, its recording and the link to a live cluster."""
    name, alt = recording.id, escape(recording.outcome.alt)
    parts = escape(recording.suggestion).split("`")
    suggestion = "".join(f"<code>{one}</code>" if at % 2 else one for at, one in enumerate(parts))
    commands = "".join(f"<code>{escape(one)}</code>" for one in COMMAND.findall(recording.commands))
    return f"""\
<figure class="player">
<pre tabindex="0" aria-label="The commands">{commands}</pre>
<div class="view"><noscript><p>{escape(recording.question)} Stepping needs JavaScript.</p>
<img src="{{{{root}}}}gallery/{name}/light.svg" alt="{alt}"></noscript></div>
<figcaption><span class="before">This is a recording of a simulated cluster.</span>
<span class="after">{suggestion and "<b>Next, on a live cluster:</b>"} {suggestion}</span>
<a class="button primary" href="{{{{root}}}}play/#question={name}">Try it live</a></figcaption>
<script type="application/json">{recording.steps}</script></figure>"""


def _write_question(folder: Path, recording: Recording) -> None:
    name, title, group = recording.id, recording.title, recording.group
    others = "".join(
        f'<a href="../../{one}/"{" aria-current=page" if one == name else ""}>{escape(text)}</a>'
        for one, text in group.questions.items()
    )
    values = {
        "colors": format_colors(group),
        "anchor": group.color,
        "group": escape(group.title),
        "title": escape(title),
        "others": others,
        "notebook": NOTEBOOK_FILES[name.partition("/")[0]],
        "player": render_player(recording),
    }
    page = frame.page(
        title,
        frame.fill_template("question.html", values),
        root="../../../",
        layout="question",
        here="gallery/",
        description=recording.question,
        preview=f"gallery/{name}/preview.png",
    )
    frame.write(folder / "index.html", page)
    frame.write(folder / "light.svg", recording.outcome.svg(LIGHT))
    frame.write(folder / "dark.svg", recording.outcome.svg(DARK))
    # A preview is large enough to read, so it must not give the answer away.
    (folder / "preview.png").write_bytes(frame.draw_preview(title, recording.beginning))


def _write_index(site: Path, recordings: dict[str, Recording]) -> None:
    links, sections = [], []
    for group in GROUPS.values():
        title, colors = escape(group.title), format_colors(group)
        cards = "".join(_render_card(recordings[name]) for name in group.questions)
        links.append(f'<a href="#{group.color}" {colors}>{title}</a>')
        sections.append(
            f'<section id="{group.color}" class="cards group" {colors}>'
            f"<h2>{title}</h2>{cards}</section>"
        )
    body = f'<p class="lead">{ABOUT}</p><nav class="groups">{"".join(links)}</nav>'
    page = frame.page(
        "What if…", body + "".join(sections), root="../", here="gallery/", description=ABOUT
    )
    frame.write(site / "gallery/index.html", page)


def _render_card(recording: Recording) -> str:
    name = recording.id
    pictures = "".join(
        f'<img class="{theme}" src="{name}/{theme}.svg" alt="" loading="lazy">'
        for theme in ("light", "dark")
    )
    return f'<a href="{name}/">{pictures}<b>{escape(recording.title)}</b></a>'
