"""Output, the editor and a verdict do not overlap, and the keyboard keeps its place."""

from itertools import combinations

import pytest

from kubelab import Cluster, learn, views
from tests.support.tiers import mark_others
from tests.views.browser.bench import GO_TO_NOW, Bench
from tests.views.browser.still_frame import is_seen

pytestmark = pytest.mark.browser

PARTS = (
    ".kl-headline, .kl-experiment, .kl-drawing, .kl-bar, .kl-result, .kt-output, .kl-editor, "
    ".kl-side"
)
BOXES = (
    "parts => parts.map(one => ({name: one.className, ...one.getBoundingClientRect().toJSON()}))"
)
TYPED = (
    "apiVersion: v1\nkind: Pod\nmetadata:\nname: a\n\bspec:\ncontainers:\n- name: a\nimag: nginx"
)


def find_overlaps(root):
    return [
        (a["name"], b["name"])
        for a, b in combinations(root.locator(PARTS).evaluate_all(BOXES), 2)
        if min(a["right"], b["right"]) - max(a["left"], b["left"]) > 1
        and min(a["bottom"], b["bottom"]) - max(a["top"], b["top"]) > 1
    ]


def find_out_of_sight(root, selector):
    height = root.page.viewport_size["height"]
    boxes = root.locator(selector).evaluate_all(BOXES)
    return [box for box in boxes if not -1 <= box["top"] < box["bottom"] <= height + 1]


def get_focus(stage):
    return stage.page.evaluate("document.activeElement.ariaLabel")


@pytest.fixture
def view():
    return Cluster().show().settle().use("add-deployment").settle().select("", "")


@pytest.mark.parametrize("screen", mark_others(["bench", "wide", "phone"], "sweep", keep=1))
def test_output_is_shown_from_its_heading_and_the_editor_covers_nothing(stage, view, screen):
    bench = Bench(stage.show(view, screen).root).type("kubectl get pods -A")
    output = stage.root.get_by_role("log")
    heading = output.get_by_text("NAMESPACE").bounding_box()
    assert heading["y"] >= output.bounding_box()["y"] and not find_out_of_sight(
        stage.root, ".kt-line"
    )
    assert bench.press("Back") and not output.is_visible() and find_overlaps(stage.root) == []
    assert "the past" in bench.type("kubectl edit deployment web").error
    bench.press("Do it in the present")
    assert get_focus(stage) == "File contents" and find_overlaps(stage.root) == []
    assert find_out_of_sight(stage.root, ".kl-editor, .ke-key:text-is('replicas') >> nth=1") == []


@pytest.mark.sweep
def test_a_manifest_is_indented_corrected_and_applied(stage, view):
    bench, keys = Bench(stage.show(view, "bench").root).type("nano a.yaml"), stage.page.keyboard
    for part in TYPED.partition("\b"):
        keys.press("Backspace") if part == "\b" else keys.type(part)
    field = stage.root.get_by_label("File contents")
    text = field.input_value()
    assert text.endswith("  name: a\nspec:\n  containers:\n    - name: a\n      imag: nginx")
    for key in ("Control+a", "Tab", "Tab", "Shift+Tab", "Shift+Tab", "Escape", "Shift+Tab"):
        keys.press(key)
    assert field.input_value() == text and get_focus(stage) != "File contents"
    problem = stage.root.locator(".ke-problem")
    assert problem.inner_text().startswith("Line 8: Write image instead of imag.")
    assert stage.root.locator(".ke-wrong").inner_text().strip() == "imag: nginx"
    # A control ends the command that waits for the file.
    bench.use("power-node-1", False).type("nano a.yaml")
    assert field.input_value() == text
    assert bench.press("Save and apply").command == "kubectl apply -f ~/a.yaml"
    assert view.cluster.terminal_session.read_file("a.yaml") == f"{text}\n"
    assert "a" not in [pod["metadata"]["name"] for pod in view.cluster.list("Pod", "default")]
    bench.type("nano a.yaml")
    field.fill(text.replace("imag", "image"))
    assert bench.press("Save and apply").command == "kubectl apply -f ~/a.yaml"
    assert view.cluster.get("pod/a") and get_focus(stage) == "Command line"


@pytest.mark.sweep
def test_apply_applies_the_whole_folder_of_a_task(stage, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    monkeypatch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    task = learn.challenge("project/pod", resume=False)
    bench = Bench(stage.show(task.view, "bench").root)
    for path, target in [("other.yaml", "~/other.yaml"), ("shop/pod.yaml", "~/shop/")]:
        bench.type(f"nano {path}")
        stage.root.locator(".ke-text:visible").fill(task.item.solution_files["shop/pod.yaml"])
        assert bench.press("Apply").command == f"kubectl apply -f {target}"
    task.check()
    assert task.get_state()["solved"], task.results


def test_the_suggestion_stays_while_it_is_followed(stage):
    bench = Bench(stage.show(learn.what_if("scheduler/stopped"), "bench").root)
    bench.press("Skip").finish()
    suggestion = stage.root.locator(".kl-suggestion").inner_text()
    bench.type("start scheduler")
    assert stage.root.locator(".kl-result").inner_text().strip() == suggestion
    assert find_overlaps(stage.root) == []


@pytest.mark.sweep
def test_an_error_after_a_suggested_write_leaves_the_player_free(stage):
    bench = Bench(stage.show(learn.what_if("etcd/leader-dies", tabs=False), "bench").root)
    bench.press("Skip").finish().use("stop-etcd-1")
    assert "Your write times out" in bench.press("Write").finish().sentence
    assert "deadline exceeded" in bench.use("stop-etcd-2").press("Write").error
    error, player = (stage.root.locator(one).bounding_box() for one in (".kl-refusal", ".kl-bar"))
    assert error["y"] + error["height"] <= player["y"]
    assert bench.finish().error == ""


@pytest.mark.sweep
def test_a_refused_edit_keeps_its_text_and_its_object(stage, view):
    bench = Bench(stage.show(view.select("Deployment", "default/web"), "bench").root)
    field = bench.press("Edit YAML…").root.get_by_label("File contents")
    text = field.input_value().replace("replicas: 3", "replicas: -2")
    field.fill(text)
    line = text.split("\n").index("  replicas: -2") + 1
    assert bench.press("Apply").error.startswith(f"Line {line}: ")
    assert bench.select("Node", "node-1") and field.input_value() == text
    field.fill(text.replace("replicas: -2", "replicas: 2"))
    field.press("Control+Enter")
    assert bench.wait() and view.cluster.get("deployment/web")["spec"]["replicas"] == 2
    assert not field.is_visible() and get_focus(stage) == "Step"


def test_after_an_action_by_keyboard_the_focus_is_on_step(stage, view):
    bench = Bench(stage.show(view, "bench").root, keyboard=True)
    stage.root.press("o")
    stage.page.keyboard.press("Enter")
    assert bench.wait().press("Delete").command.startswith("kubectl delete pod")
    assert get_focus(stage) == "Step"
    bench.finish().press("Back").press(GO_TO_NOW)
    assert get_focus(stage) == "Step"


@pytest.mark.parametrize("screen", ["bench", "projector"])
def test_a_question_is_next_to_its_options_and_its_verdict_leaves_the_track(stage, screen):
    root = stage.show(learn.what_if("dns/headless", tabs=False), screen).root
    question, options = root.locator(".kl-because, .kl-experiment").evaluate_all(BOXES)
    assert root.locator(".kl-because").inner_text().endswith("?")
    assert 0 <= options["top"] - question["bottom"] < 12 and stage.layout_problems() == []
    bench = Bench(root).press("Skip")
    assert get_focus(stage) == "Step"
    bench.finish()
    assert root.locator(".kl-evidence").inner_text().count("10.244.") >= 3
    assert find_overlaps(root) == []
    assert find_out_of_sight(root, ".kl-drawing, .kl-track, .kl-evidence, .kl-answer") == []
    assert [one for one in stage.layout_problems() if " is only " in one] == []


def test_a_name_in_a_headline_stays_on_one_line(stage, view):
    count_lines = """line => {
      const walker = document.createTreeWalker(line, NodeFilter.SHOW_TEXT), range = new Range();
      while (!walker.nextNode().data.includes("node-3"));
      const text = walker.currentNode, start = text.data.indexOf("node-3");
      range.setStart(text, start);
      range.setEnd(text, start + 6);
      return Array.from({ length: 100 }, (_, n) => {
        line.style.width = `${60 + 5 * n}px`;
        return range.getClientRects().length;
      });
    }"""
    root = stage.show(view.use("power-node-3", False), "bench").root
    assert set(root.locator(".kl-what").evaluate(count_lines)) == {1}


@pytest.mark.sweep
def test_a_phone_shows_the_headline_the_pods_and_step_together(stage):
    stage.show(learn.what_if("tour/power-cut"), "phone")
    stage.page.set_viewport_size({"width": 390, "height": 664})
    assert find_out_of_sight(stage.root, ".kl-headline, .kl-option") == []
    bench = Bench(stage.root).press("Skip")
    for _ in range(4):
        assert find_out_of_sight(stage.root, ".kl-headline, g[data-kind=Pod], .kl-main") == []
        bench.press("Step")


@pytest.mark.parametrize(
    "id", mark_others(["scheduler/spread", "etcd/delete-key", "dns/service-name"], "sweep", keep=1)
)
def test_a_tall_picture_scrolls_between_the_headline_and_step(stage, id):
    root = stage.show(learn.what_if(id), "phone").root
    stage.page.set_viewport_size({"width": 390, "height": 664})
    bench = Bench(root).press("Skip")
    assert find_out_of_sight(root, ".kl-headline, .kl-drawing, .kl-main") == []
    if not root.locator(".kl-answer").count():
        bench.finish()
    assert find_out_of_sight(root, ".kl-headline, .kl-drawing, .kl-main, .kl-answer") == []
    assert is_seen(root, ".kl-answer") and is_seen(root, ".kl-main")


def test_a_short_output_opens_during_a_preview(stage, view):
    preview = views.scheduler(view.cluster).use("cpu", "3000")
    Bench(stage.show(preview, "bench").root).type("kubectl get node node-1 -o name")
    output = stage.root.get_by_role("log")
    assert output.is_visible() and "node/node-1" in output.inner_text()
