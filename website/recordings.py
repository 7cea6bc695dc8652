"""Record a question, and render the player that the gallery, the lessons and the front page use."""

from __future__ import annotations

import json
import re
from html import escape
from pathlib import Path
from typing import Any, NamedTuple

from kubelab.learn.whatif import menu
from kubelab.learn.whatif.files import read_script_files
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.views.core.drawing.palette import DARK, LIGHT
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.exports import export
from kubelab.views.core.exports.still import render_code_spans
from website import frame

# The least width of a page at which each recording is shown, and the width at which it is drawn.
# A blog's column is often a little too narrow for a wide picture, which still beats a tall one.
WIDTHS = {0: 340, 600: 720, 800: 800}
# A recording cannot press these controls. The others stay, because they show a value.
BUTTONS = ("button", "form", "menu")
# A command is one line, or several if it has a here-document.
COMMAND = re.compile(r".*<<EOF\n(?:.*\n)*?EOF|.+")


class Recording(NamedTuple):
    """A question, its steps as JSON for the player, and what a page says about it."""

    id: str
    # Without its question and verdict, a recording is only a story, which plays by itself.
    asks: bool
    title: str
    question: str
    # The letter of the right option.
    answer: str
    commands: str
    # The text of each file that the commands name.
    files: dict[str, str]
    suggestion: str
    steps: str
    # The steps and the answer as HTML.
    explanation: str
    # The cluster before the commands, which cannot give the answer away.
    beginning: Picture
    outcome: Picture


def get_steps_path(name: str, *, asks: bool = True) -> str:
    """Return the path of a recording's JSON in the site."""
    return f"gallery/{name}/{'steps' if asks else 'story'}.json"


def record(name: str, *, asks: bool = True) -> Recording:
    """Play a question on a cluster of its own. Raise ValueError if it reaches no verdict."""
    item = menu.load_question(name, 0)
    with pause_gc():
        view = menu.open_listed(name)
        played = export.play_question(view, list(WIDTHS.values()))
    first, *story = played[max(played)]
    verdicts = story[-1]["head"]["verdicts"]
    verdict = verdicts[""]
    if "answer" not in verdict:
        raise ValueError(f"stepping through {name} does not lead to a verdict")
    # A suggestion needs a live cluster, so the page shows it next to the link to one.
    for each in verdicts.values():
        each["suggestion"] = ""
    records = []
    for least, width in WIDTHS.items():
        states = played[width] if asks else played[width][1:]
        for state in states:
            _remove_buttons(state)
            if not asks:
                state["head"].pop("experiment")
                state["head"].pop("verdicts", None)
        records.append({"width": least, "steps": export.record_states(states, view.by)})
    question = " ".join(item.text.split())
    sentences = [state["head"]["sentence"]["text"] for state in story]
    explanation = (
        f"<p>{render_code_spans(question)}</p>"
        f"<p><b>{escape(verdict['answer'])}</b> {render_code_spans(verdict['because'])}</p>"
        f"<ol>{''.join(f'<li>{render_code_spans(one)}</li>' for one in sentences)}</ol>"
    )
    for one in verdict.get("evidence", ()):
        explanation += render_listing(f"$ {one['command']}\n{one['output']}")
    return Recording(
        id=name,
        asks=asks,
        title=item.title,
        question=question,
        answer=next(key for key, one in verdicts.items() if one["choice"] == one["answer"]),
        commands=first["head"]["experiment"]["commands"],
        files=read_script_files(item.broken, item),
        suggestion=item.suggestion,
        steps=json.dumps(records, separators=(",", ":")),
        explanation=explanation,
        beginning=first["picture"],
        outcome=story[-1]["picture"],
    )


def _remove_buttons(state: dict[str, Any]) -> None:
    controls = state["head"]["controls"].get("picture", ())
    keys = {f"control/{control['name']}" for control in controls if control["type"] in BUTTONS}
    for picture in filter(None, (state["picture"], state["before"])):
        picture.pieces = [piece for piece in picture.pieces if piece.key not in keys]


def publish(site: Path, name: str, *, asks: bool = True) -> Recording:
    """Record a question, and write its steps and its thumbnails into the site."""
    recording = record(name, asks=asks)
    frame.write(site / get_steps_path(name, asks=asks), recording.steps)
    frame.write(site / f"gallery/{name}/light.svg", recording.beginning.svg(LIGHT))
    frame.write(site / f"gallery/{name}/dark.svg", recording.beginning.svg(DARK))
    return recording


def render_listing(text: str) -> str:
    """Return code or output, which the keyboard can scroll."""
    return f'<pre tabindex="0"><code>{escape(text.rstrip())}</code></pre>'


def render_file(name: str, text: str) -> str:
    """Return a folded file, whose name is its anchor."""
    summary = f"<summary><code>{escape(name)}</code></summary>"
    return f'<details class="file" id="{escape(name)}">{summary}{render_listing(text)}</details>'


def render_player(recording: Recording) -> str:
    """Return a question's commands, the place for its recording and the link to a live cluster."""
    name, alt = recording.id, escape(recording.beginning.alt)
    digest = frame.compute_digest(recording.steps.encode())
    suggestion = render_code_spans(recording.suggestion)
    commands = "".join(f"<code>{escape(one)}</code>" for one in COMMAND.findall(recording.commands))
    return f"""\
<figure class="player{"" if recording.asks else " story"}" id="{name}"
data-answer="{recording.answer}"
data-steps="{{{{root}}}}{get_steps_path(name, asks=recording.asks)}?{digest}">
<pre tabindex="0" aria-label="The commands">{commands}</pre>
<div class="view"><p>{render_code_spans(recording.question) if recording.asks else ""}</p>
<noscript><p>Stepping needs JavaScript.</p>
<img src="{{{{root}}}}gallery/{name}/light.svg" alt="{alt}"></noscript></div>
<figcaption><span class="before">This is a recording of a simulated cluster.</span>
<span class="after">{suggestion and "<b>Next, on a live cluster:</b>"} {suggestion}</span>
<a class="button primary" href="{{{{root}}}}play/#question={name}">Try it live</a></figcaption>
</figure>"""
