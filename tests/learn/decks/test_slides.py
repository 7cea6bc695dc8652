"""Slides are generated from the lessons, and agree with them."""

from __future__ import annotations

import json
import re
from html import unescape

import pytest

from kubelab import views
from kubelab.etcd import EtcdCluster
from kubelab.learn import predict, what_if
from kubelab.learn.__main__ import main
from kubelab.learn.decks import execution, frames, markup, plan, slides
from kubelab.learn.decks.outline import Outline
from kubelab.learn.decks.records import Cell
from kubelab.learn.lessons.loading import load_lesson
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.lesson_choice import choose_lesson
from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

NOTEBOOKS = ROOT / "notebooks"


@pytest.fixture(autouse=True)
def needs_markdown():
    pytest.importorskip("mistune")


def write_lesson(path, *cells):
    """Write a notebook from cells that are given as a type, a source and any tags."""
    cells = [{"cell_type": k, "source": s, "metadata": {"tags": tags}} for k, s, *tags in cells]
    path.write_text(json.dumps({"cells": cells}), "utf-8")
    return path


def list_captions(slide):
    return re.findall(r"<figcaption><b>(.*?)</b>", re.sub(r"</?span.*?>", "", slide.body))


@pytest.mark.sweep
@pytest.mark.native
def test_own_lesson_steps_through_its_story_without_changing_the_cluster(tmp_path, capsys):
    start = "from kubelab import Cluster, views\nc = Cluster(nodes=2)\nc.settle()\nprint('secret')"
    create = "c.kubectl('create deployment web --image=nginx')\nsize = len(c.trace)"
    lesson = write_lesson(
        tmp_path / "own.ipynb",
        ("markdown", "# Les pods\r\n\r\nUne leçon."),
        ("code", start, "no-slide"),
        ("markdown", "## Créer\nUn **pod** démarre."),
        ("code", f"{create}\nviews.architecture(c)"),
        ("code", "1 / 0"),
        ("code", "print('moved by', len(c.trace) - size)"),
        ("markdown", "<details><summary>Pourquoi</summary>\n\nLe kubelet agit.", "explanation"),
        ("markdown", "## Devoirs\n\n### Deux pods", "exercises"),
        ("code", "print('secret')"),
        ("markdown", "secret", "solution"),
        ("markdown", "## À retenir\n\n- Tout"),
    )
    deck = slides.build_slides(lesson)
    titles = list(dict.fromkeys(slide.title for slide in deck))
    assert titles == ["Les pods", "Créer", "Devoirs", "À retenir"]
    (story,) = filter(None, map(list_captions, deck))
    assert re.search("You create.*ReplicaSet.*scheduler assigns.*Ready", " ".join(story))
    assert "moved by 0" in str(deck) and "Deux pods" in str(deck) and "secret" not in str(deck)
    assert any("Le kubelet agit." in slide.body for slide in deck)
    assert "own.ipynb, cell 5: ZeroDivisionError" in capsys.readouterr().err
    assert list(tmp_path.iterdir()) == [lesson]


def read_lectures():
    syllabus = (ROOT / "docs/teaching/syllabus.md").read_text("utf-8")
    weeks = re.findall(r"(?m)^\| \d+ \| [^|]+ \| ([\w, -]+) \| `", syllabus)
    assert len(weeks) == 12
    return [[choose_lesson(name) for name in week.split(", ")] for week in weeks]


def test_each_week_fits_into_its_lecture():
    for week in read_lectures():
        assert 45 <= sum(load_lesson(lesson.folder).minutes for lesson in week) <= 90, week


def test_deck_is_self_contained_and_keeps_text_as_text(tmp_path):
    cells = [{"cell_type": "markdown", "source": "# A <b> lesson\n\n<script>alert(1)</script>"}]
    (tmp_path / "own.ipynb").write_text(json.dumps({"cells": cells}), "utf-8-sig")
    assert main(["slides", str(tmp_path / "own.ipynb"), str(tmp_path)]) == 0
    page = (tmp_path / "own.html").read_text("utf-8")
    assert "A &lt;b&gt; lesson" in page and "<script>alert" not in page and "http" not in page


def test_references_to_the_notebook_stay_in_the_notes(tmp_path):
    text = (
        "The next cell pings it. Use the rule above to predict the result. "
        "It uses the layer below. The function `ping` below waits. Keep `x` below the limit. "
        "Then run the cell again."
    )
    lesson = write_lesson(tmp_path / "a.ipynb", ("markdown", f"# A\n\nB.\n\n## Ping\n\n{text}"))
    slide = slides.build_slides(lesson)[-1]
    assert re.findall("<p>(.*?)</p>", slide.body) == [
        "This example pings it.",
        "Use the previous rule to predict the result.",
        "It uses the layer below.",
        "The function <code>ping</code> waits.",
        "Keep <code>x</code> below the limit.",
    ]
    assert text in slide.notes


def test_the_source_of_a_mermaid_diagram_gets_no_slide(tmp_path):
    text = "# A\n\nB.\n\n## Flow\n\nC.\n\n```mermaid\ngraph LR\n\nA --> B\n```\n\n```sh\nls\n```"
    lesson = write_lesson(tmp_path / "a.ipynb", ("markdown", text))
    bodies = "".join(slide.body for slide in slides.build_slides(lesson))
    assert "graph LR" not in bodies and ">ls</pre>" in bodies


@pytest.mark.parametrize("name", ["missing.ipynb", "empty.ipynb", "."])
def test_bad_source_is_explained(tmp_path, capsys, name):
    (tmp_path / "empty.ipynb").touch()
    assert main(["slides", str(tmp_path / name), str(tmp_path / "out")]) == 1
    assert capsys.readouterr().err.startswith("error: ")


def test_projected_question_is_large_and_has_no_answer():
    html = predict("07.a", projector=True).html()
    assert "font-size:26px" in html and "4) " in html and "predict(" not in html


def test_a_caption_shows_backticks_as_code_and_escapes_the_rest():
    frame = dict.fromkeys(("label", "svg", "alt", "clock", "evidence"), "")
    html = markup.render_frames(
        [{**frame, "headline": [[("Run `ls <a>`.", "")], [("<i> is `text`.", "")]]}]
    )
    assert "<b>Run <code>ls &lt;a&gt;</code>.</b> &lt;i&gt; is <code>text</code>." in html


def test_the_command_names_the_deck_that_it_wrote(tmp_path, capsys):
    lesson = write_lesson(tmp_path / "mine.ipynb", ("markdown", "# Pods\n\nA pod runs containers."))
    assert main(["slides", str(lesson), str(tmp_path)]) == 0
    assert capsys.readouterr().out == f"{tmp_path / 'mine.html'}: 1 deck of slides\n"


def test_view_that_is_rewound_to_the_first_election_shows_its_steps():
    etcd = EtcdCluster(members=3, seed=3)
    etcd.run(3)
    captions = [frame["what"] for frame in frames.record_view(views.raft(etcd).first())]
    assert re.search("pre-votes.*is elected.*leads term", " ".join(captions))


def outline_code(*cells, tags=()):
    """Return the HTML for code cells that are given as a source and any outputs."""
    outline = Outline(NOTEBOOKS, slides.SLIDE_LABELS)
    for source, *outputs in cells:
        outline.add_cell(Cell(True, source, frozenset(tags), frozenset(), tuple(outputs)))
    return "".join(slide.body for slide in outline.slides)


@pytest.mark.parametrize(
    "source",
    [
        "%%terminal\ncat > app.py <<'EOF'\nimport SUBJECT\nEOF",
        "%%writefile app.py\nimport SUBJECT",
        "class SUBJECT:\n    pass",
        'policy = """\napiVersion: v1\nkind: SUBJECT\n"""',
    ],
)
def test_a_silent_cell_is_shown_if_it_defines_a_file_class_or_manifest(source):
    html = outline_code(("c.settle()",), (source,))
    assert "SUBJECT" in html and "settle" not in html


def test_python_is_shown_as_its_commands_unless_the_cell_is_tagged():
    source = (
        'c = experiment("a", start="b")\nc.faults.stop("etcd-1")\nc.apply("web.yaml")\n'
        "c.kubectl('get pods')\n%kubectl get nodes\nprint(len(c.trace))"
    )
    listings = re.findall(r"(?s)<pre.*?>(.*?)</pre>", outline_code((source, {"text": "12"})))
    commands = "stop etcd-1\nkubectl apply -f web.yaml\nkubectl get pods\nkubectl get nodes"
    assert listings == [
        f"{commands}\n# Some of the output comes from Python code that is not shown.",
        "12",
    ]
    assert "len(c.trace)" in outline_code((source,), tags={"show-code"})


def test_an_experiment_with_a_chart_is_not_also_shown_on_the_map():
    question = {"id": "a", "text": "?", "options": ["x"], "first_label": "1"}
    frame = dict.fromkeys(("label", "svg", "alt", "clock", "evidence", "what", "why"), "")
    frame["headline"] = [[], []]
    answer = {"question": question, "correct": 0, "reason": "", "evidence": "", "feedback": [""]}
    ask, check = ("", {"question": question}), ("", {"answer": answer | {"story": [frame]}})
    chart = "", {"image": "data:,"}
    assert "<figure>" not in outline_code(ask, chart, check)
    assert "<figure>" in outline_code(chart, ask, check)


def test_the_command_takes_several_lessons(tmp_path, capsys):
    lessons = [str(write_lesson(tmp_path / f"{n}.ipynb", ("markdown", "# A"))) for n in "ab"]
    assert main(["slides", *lessons, str(tmp_path)]) == 0
    assert sorted(path.stem for path in tmp_path.glob("*.html")) == ["a", "b"]
    assert main(["slides", *lessons]) == 1
    assert "the last argument" in capsys.readouterr().err


def test_a_lecture_comes_after_the_lectures_that_it_builds_on():
    order = [lesson.id for week in read_lectures() for lesson in week]
    assert [name for name in order if name in course.MAIN_LESSONS] == list(course.MAIN_LESSONS)
    for at, name in enumerate(order):
        cells = execution.read_cells(NOTEBOOKS / course.NOTEBOOK_FILES[name])
        objectives = "".join(cell.source for cell in cells if "objectives" in cell.tags)
        earlier = map(course.find_lesson_id, re.findall(r"([\w-]+\.ipynb)\)", objectives))
        assert not set(earlier) & set(order[at:]), name


def test_a_class_is_shown_before_the_chart_that_uses_it():
    html = outline_code(("class Solar:\n    pass\nviews.plot(data)", {"image": "data:,"}))
    assert html.index("class Solar") < html.index("<img") and "views.plot" not in html


@pytest.mark.parametrize("name", ["solo.yaml", "08-spread.yaml"])
def test_a_long_manifest_is_split_between_its_sections(name):
    text = f"# {name}\n" + (NOTEBOOKS / "manifests" / name).read_text("utf-8")
    columns = re.findall(r"(?s)<pre.*?>(.*?)</pre>", "".join(markup.render_listing(text, "code")))
    assert len(columns) == 2 and columns[1].startswith("  template:")


def test_a_challenge_does_not_refer_to_controls_that_a_slide_lacks(tmp_path):
    text = "# A\n\nB.\n\n## Challenge\n\nSolve this one with the controls around the picture."
    lesson = write_lesson(tmp_path / "a.ipynb", ("markdown", f"{text}\n\n- Find a node."))
    slide = slides.build_slides(lesson)[-1]
    assert "Find a node" in slide.body and "controls" not in slide.body


def test_a_folded_conclusion_gives_the_same_slides_and_the_plan_marks_an_optional_vote():
    question = "scheduler/too-big"
    answer = frames.record_experiment(what_if(question, tabs=False), question)

    def build(conclusion, *tags):
        outline, none = Outline(NOTEBOOKS, slides.SLIDE_LABELS), frozenset()
        outputs = ({"experiment": answer},)
        outline.add_cell(Cell(True, f"%%experiment {question}\n", frozenset(tags), none, outputs))
        outline.add_cell(Cell(False, conclusion, none, none))
        outline.end_section()
        return outline.slides

    text = "**Pods are indivisible.** No node has room."
    deck = build(f"<details>\n<summary>Conclusion</summary>\n\n{text}\n\n</details>")
    assert deck == build(text)
    assert ["indivisible" in slide.body for slide in deck] == [False, False, True]
    *earlier, last = deck[1].body.split("<figure>")
    assert "$ kubectl" in last and "$ kubectl" not in "".join(earlier)
    assert "Can be skipped" not in plan.render_plan(deck, 30, [])
    assert "Can be skipped" in plan.render_plan(build(text, "optional"), 30, [])


@pytest.mark.sweep
def test_the_plan_of_the_project_has_every_version_of_a_file_once_and_in_order():
    folder = course.CORE_FOLDER / "project"
    page = slides.build_pages(NOTEBOOKS / "project.ipynb", packs.find_lesson(str(folder)))["plan"]
    pack, printed = packs.read_pack(folder), set()
    for name, section in zip(pack.order, page.split("<h2>Task: ")[1:], strict=True):
        item = packs.load_item(pack, name)
        boxes = re.findall(r"(?s)<b>Solution: ?(.*?)</b>\s(.*?)</pre>", unescape(section))
        assert boxes and set(boxes) == set(item.solution_files.items()) - printed
        printed |= set(boxes)
