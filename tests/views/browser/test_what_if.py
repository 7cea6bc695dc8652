"""From the start screen to a verdict, in a browser."""

import pytest

from kubelab import Cluster
from tests.views.browser.bench import Bench

pytestmark = pytest.mark.browser


@pytest.mark.sweep
@pytest.mark.parametrize("keyboard", [False, True], ids=["mouse", "keyboard"])
def test_one_click_leads_to_a_prediction_a_story_and_a_verdict(stage, keyboard):
    c = Cluster()
    bench = Bench(stage.show(c.show(), "bench").root, keyboard=keyboard)
    events, heights = len(c.trace), set()

    def press(label):
        bench.press(label)
        heights.add(stage.root.bounding_box()["height"])

    assert stage.root.locator("[data-question]").count() == 18
    press("What if a pod fits on no node?")
    assert "big-pod asks for 3" in bench.sentence
    assert bench.command == "kubectl apply -f big.yaml"
    press("It runs, split over two nodes.")
    verdict = stage.root.get_by_role("group", name="Verdict")
    assert not verdict.count()
    press("Skip to the end of the story")
    for text in (
        "The answer: It waits, and the other pods stay.",
        "share one machine",
        "Now try: Drag",
    ):
        assert text in verdict.inner_text()
    press("What if…")
    press("What if I drain a node?")
    press("Skip")
    assert "You cordon node-1" in bench.sentence
    press("Leave the question")
    assert len(c.trace) == events
    press("Deploy a web app")
    assert "You create Deployment web" in bench.sentence
    assert len(heights) == 1
