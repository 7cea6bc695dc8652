"""What a lesson in more/ says about a picture is true of the frame that a student reaches.

Each test quotes the lesson, so it also fails if that sentence changes.
"""

from __future__ import annotations

import html
import json
import re

import pytest

from kubelab.views.core.controls import dispatch
from kubelab.views.load_view.summary import list_held_stretches
from tests.learn.student_shell import open_shell
from tests.support.make_outputs import FOLDER, find_notebook
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.slow, pytest.mark.native]

MAX_CHAPTERS = 15
PROJECTED = "teaching/first-lesson.ipynb"
DONE = "**Step** until the story is **Done**"


def read_cells(lesson):
    cells = json.loads(find_notebook(lesson).read_text("utf-8"))["cells"]
    return [(cell["cell_type"], "".join(cell["source"])) for cell in cells]


def read_prose(lesson):
    return "\n".join(source for kind, source in read_cells(lesson) if kind == "markdown")


@pytest.fixture
def reach(monkeypatch):
    """Return the first picture below a quotation, after running the cells that it depends on."""

    def run_cell(cells, index):
        source = cells[index]
        if start := re.search(r'start=(".+?")', source):
            run_cell(cells, next(n for n, s in enumerate(cells) if f"experiment({start[1]}" in s))
        elif "experiment(" not in source:
            run_cell(cells, max(n for n in range(index) if "experiment(" in cells[n]))
        output = shell.run(source)
        assert not output.error, output.text
        return output.value

    def reach(lesson, quotation):
        monkeypatch.chdir(find_notebook(lesson).parent)
        cells = read_cells(lesson)
        assert quotation in read_prose(lesson)
        start = next(n for n, (_, source) in enumerate(cells) if quotation in source)
        code = [source if kind == "code" else "" for kind, source in cells]
        shell.run(
            "\n".join(re.findall(r"^(?:from \S+ )?import (?:\([^)]*\)|.*)", "\n".join(code), re.M))
        )
        return run_cell(code, next(n for n in range(start, len(code)) if "views." in code[n]))

    with open_shell(FOLDER) as shell:
        yield reach
        monkeypatch.undo()


def read_picture(view):
    markup = " ".join(piece.body for piece in view.picture().pieces)
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", markup)).split())


def step_until(view, last):
    """Press Step until a chapter is the current one, and return the labels on the way."""
    assert view.by == "chapter"
    labels = []
    while last not in labels:
        assert len(labels) < MAX_CHAPTERS, labels
        strip = view.step().state()["head"]["chapters"]
        labels.append(strip["items"][strip["at"]][0])
    return labels


def read_lines(figure):
    return {line.get_label(): list(line.get_ydata()) for line in figure.axes[0].lines}


def read_bars(figure):
    return {bars.get_label(): list(bars.datavalues) for bars in figure.axes[0].containers}


@pytest.mark.parametrize(
    ("lesson", "quotation", "chapters", "words"),
    mark_others(
        [
            ("00", "until it says **Done**", ["Scheduled", "Ready", "Done"], ["wants 3, has 3"]),
            ("07", "what the filters make of", ["Filter", "No node"], ["Insufficient cpu"]),
            ("07", "which nodes pass the filters", ["Filter"], ["gpu"]),
            (
                "10",
                "the pod is **Ready**",
                ["Image pull", "Ready"],
                ["sandbox · 10.244", "container main running", "PID 1 http"],
            ),
            ("16", DONE, ["ReplicaSet created", "Done"], ["4 of 4", "0 of 0"]),
            (PROJECTED, DONE, ["Ready", "Done"], ["wants 1, has 1"]),
            (PROJECTED, "follow the scheduler's decision", ["No node"], ["Insufficient cpu"]),
        ],
        "sweep",
        keep=3,
    ),
)
def test_stepping_leads_where_the_text_says(reach, lesson, quotation, chapters, words):
    view = reach(lesson, quotation)
    labels = step_until(view, chapters[-1])
    assert [label for label in dict.fromkeys(labels) if label in chapters] == chapters
    picture = read_picture(view)
    assert all(word in picture for word in words), picture
    if chapters[-1] == "Done":
        pods = [piece for piece in view.picture().pieces if piece.key.startswith("pod/")]
        assert {piece.state for piece in pods} <= {"ready"}


def test_the_errors_stop_five_minutes_before_the_third_replica_returns(reach):
    view = reach("00", "**Replicas** chart returns to three")
    columns = view.frame["columns"]
    errors_end = max(column["to"] for column in columns if column["errors"])
    replaced = max(column["to"] for column in columns if column["pods"] == 2)
    assert 290 < replaced - errors_end < 310 and columns[-1]["pods"] == 3
    for _ in range(3):
        requests = view.run(1).frame["latest"]["requests"]["value"]
        assert f"completed {requests} requests" in view.state()["head"]["sentence"]["text"]


@pytest.mark.parametrize(
    ("lesson", "quotation", "pattern"),
    [
        ("16", "Find the **rollout** marker", "rollout.*refused"),
        ("24", "Find the second **rate** marker", "rate rate"),
        ("24", "after the second **rate** marker", "rate rate web: 2 → 4 web: 4 → 8"),
    ],
)
def test_a_picture_has_the_labels_that_the_text_names(reach, lesson, quotation, pattern):
    picture = read_picture(reach(lesson, quotation))
    assert re.search(pattern, picture), picture


def test_only_one_node_has_room_for_two_cpus(reach):
    assert "At 2 CPUs, only one node has room" in read_prose("07")
    view = reach("07", "what the filters make of").now()
    controls = dispatch.iter_controls(dispatch.list_controls(view))
    view.use(next(one.name for one in controls if one.label == "CPU request"), 2000)
    picture = read_picture(view)
    assert (
        picture.count("has 2.1 of 4 CPU requested, no room for 2") == 2
        and "fits and is chosen" in picture
    )


@pytest.mark.sweep
def test_ndots_trades_one_name_against_another(reach):
    assert read_bars(reach("15", "A lower `ndots` is a trade-off")) == {
        "ndots:1": [1, 3, 1, 1],
        "ndots:2": [1, 2, 4, 1],
        "ndots:5": [1, 2, 4, 4],
    }


def test_latency_grows_slowly_and_then_steeply(reach):
    p95 = read_lines(reach("24", "tries several rates"))["p95"]
    assert p95 == sorted(p95) and p95[-1] - p95[-2] > 3 * (p95[1] - p95[0])


@pytest.mark.sweep
def test_eight_pods_stay_although_two_are_enough(reach):
    assert "In the shaded stretch, two pods would have been enough, but all eight" in read_prose(
        "24"
    )
    view = reach("24", "Eventually the spike ends")
    scaler = view.frame["autoscaler"]
    stretch = list_held_stretches(scaler)[-1]
    assert {one["proposed"] for one in stretch} == {2}
    assert [one["desired"] for one in stretch] == [8] * 20 and scaler["wanted"][-1][1] == 2
    assert "stabilization window of 300 s" in read_picture(view)
