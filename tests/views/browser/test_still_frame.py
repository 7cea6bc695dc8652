"""Output, a verdict and a failed Check move neither the headline, the picture nor the prompt."""

from dataclasses import replace

import pytest

from kubelab import Cluster, learn, views
from tests.views.browser.bench import Bench
from tests.views.browser.stage import SCREENS
from tests.views.browser.still_frame import (
    FIND_CLIPPING,
    covers_picture,
    fail_check,
    is_seen,
    print_outputs,
    reach_verdict,
    standing_still,
)

pytestmark = pytest.mark.browser

FIND_MISNAMED = """root => [...root.querySelectorAll("g[role=button], .kl-track button")]
  .filter(one => {
    const texts = [...one.querySelectorAll("text")].map(text => text.textContent);
    return !one.ariaLabel.includes(one.innerText?.replace(/\\s+/g, " ") ?? texts.join(" "));
  }).map(one => one.ariaLabel)"""


@pytest.mark.sweep
def test_the_frame_stands_still_in_jupyterlab(open_bench):
    bench = open_bench("from kubelab import Cluster, learn\nCluster().show()")
    bench.root.scroll_into_view_if_needed()
    reach_verdict(bench.press("What if a pod fits on no node?").press("Skip").root)
    bench.press("Leave the question").press("Deploy a web app")
    print_outputs(bench.root, ".kl-tabs")

    task = open_bench("learn.challenge('kubelet/stuck', tab='node', resume=False)").wait()
    task.root.scroll_into_view_if_needed()
    fail_check(task.root)
    print_outputs(task.root, ".kl-task-text", ".kl-goals li")
    assert "containerd" in task.press("Open the Node tab").drawn
    task.root.scroll_into_view_if_needed()
    fail_check(task.root)
    assert is_seen(task.press("Back to the task").root, ".kl-goals li")


@pytest.mark.sweep
@pytest.mark.parametrize("screen", ["phone", "projector"])
def test_the_frame_stands_still_on_other_screens(stage, screen):
    root = stage.show(learn.what_if("tour/deploy", tabs=False), screen).root
    height = root.bounding_box()["height"]
    reach_verdict(Bench(root).press("Skip").root)
    assert root.bounding_box()["height"] == height
    print_outputs(stage.show(views.architecture(Cluster()), screen).root)


@pytest.mark.sweep
def test_jupyterlab_has_the_room_in_which_all_evidence_is_measured(open_bench):
    bench = open_bench("from kubelab import learn\nlearn.what_if('dns/pod-name', tabs=False)")
    bench.root.scroll_into_view_if_needed()
    reach_verdict(bench.press("Skip").root)
    assert bench.root.evaluate(FIND_CLIPPING) == []
    height = bench.root.evaluate("one => one.closest('.jp-WindowedPanel-outer').clientHeight")
    assert bench.root.bounding_box()["width"] >= SCREENS["cell"][0] and height >= SCREENS["cell"][1]


@pytest.mark.sweep
def test_a_verdict_leaves_a_lessons_picture_whole_until_all_evidence_is_asked_for(stage):
    view = learn.what_if("kubelet/no-secret", tabs=False)
    item = view.desk.experiment.item
    view.desk.experiment.item = replace(item, evidence=item.evidence * 3)
    bench = Bench(stage.show(view).root).press("Skip")
    reach_verdict(bench.root)
    assert not covers_picture(bench.root)
    with standing_still(bench.root, ".kl-evidence span >> nth=-1"):
        bench.press("Show all")


@pytest.mark.sweep
def test_a_verdict_below_tabs_leaves_the_service_in_sight(stage):
    bench = Bench(stage.show(learn.what_if("dns/coredns-down"), "laptop").root).press("Skip")
    bench.finish()
    assert not covers_picture(bench.root)
    assert covers_picture(bench.press("Show all").root)


@pytest.mark.sweep
def test_step_a_change_and_a_tab_uncover_the_picture(stage):
    bench = Bench(stage.show(Cluster().show().use("deploy-web"), "bench").root)
    change = "kubectl create configmap a; seq 60"
    for act in (
        lambda: bench.press("Step through"),
        lambda: bench.type(change).press("Do it in the present"),
        lambda: bench.tab("DNS"),
    ):
        assert covers_picture(bench.type("seq 60").root)
        with standing_still(bench.root):
            act()
        assert not covers_picture(bench.root)
    assert covers_picture(bench.press("Show 60 lines").root)


def test_a_long_message_is_wrapped(stage):
    bench = Bench(stage.show(Cluster().show()).root).type("seq 2; echo $(seq 100)")
    output = bench.root.get_by_role("log")
    assert output.is_visible() and output.evaluate("one => one.scrollWidth <= one.clientWidth")


@pytest.mark.sweep
def test_the_track_is_one_stop_and_buttons_are_named_as_they_read(stage):
    root = stage.show(Cluster().show().use("deploy-web").end(), "bench").root
    keys, focus = stage.page.keyboard, root.locator(".kl-track :focus")
    assert root.evaluate(FIND_MISNAMED) == []
    root.get_by_label("Replay from the start").focus()
    keys.press("Tab")
    assert focus.get_attribute("aria-current")
    for key in ("ArrowUp", "ArrowUp", "Enter"):
        keys.press(key)
    stage.wait()
    assert focus.get_attribute("aria-current") and root.get_attribute("data-mode") == "past"
    keys.press("Tab")
    assert stage.page.evaluate("document.activeElement.ariaLabel") == "Command line"
    assert Bench(root).finish().tab("etcd").root.evaluate(FIND_MISNAMED) == []
