"""At 1280 x 720, a projector and a slide show the reason and an HPA's formula at 22 px or more."""

from base64 import b64decode
from xml.etree import ElementTree

import pytest

from kubelab import Cluster, views
from kubelab.learn.decks import frames, markup
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.slow]

MIN_PX = 22
FONT_SIZE = "element => parseFloat(getComputedStyle(element).fontSize)"
DRAWN_SIZE = "text => text.getAttribute('font-size') * text.getScreenCTM().a"
IMAGE_SCALE = (
    "img => Math.min(img.clientWidth / img.naturalWidth, img.clientHeight / img.naturalHeight)"
)


@pytest.fixture(scope="module")
def scaled():
    c = Cluster(nodes=1)
    c.add_node_group("pool", 0, 3)
    c.kubectl("create deployment web --image=registry.k8s.io/hpa-example")
    c.kubectl("set resources deployment web --requests=cpu=500m")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("autoscale deployment web --cpu=50% --max=3")
    c.run(60)
    c.load.start("http://web/", rps=12)
    c.run(90)
    return c


@pytest.mark.sweep
def test_the_projector_key_enlarges_the_reason_and_the_formula(stage, scaled):
    view = views.architecture(scaled.fork())
    stage.show(view, "wide").page.set_viewport_size({"width": 1280, "height": 720})
    kubelet = stage.root.locator('[data-key="kubelet/node-1"] text')
    assert kubelet.count() == 1
    stage.root.press("p")
    kubelet.wait_for(state="detached")
    stage.wait()
    formula = stage.root.locator('[data-key="workload"] text').first
    assert "×" in formula.text_content() and formula.evaluate(DRAWN_SIZE) >= MIN_PX
    assert stage.root.locator(".kl-because").evaluate(FONT_SIZE) >= MIN_PX
    assert stage.layout_problems() == []
    stage.root.press("p")
    kubelet.wait_for(state="attached")


def test_a_slide_has_a_large_reason_and_formula(stage, scaled):
    figure = markup.render_frames(frames.record_view(views.architecture(scaled.fork()))[-1:])
    template = (ROOT / "kubelab/learn/decks/slides.html").read_text("utf-8")
    # The first slide is the title, which has a larger heading.
    slide = f'<section></section><section><h1>HPA</h1><div class="body">{figure}</div></section>'
    stage.page.set_viewport_size({"width": 1280, "height": 720})
    stage.page.set_content(template.partition("<script>")[0].replace("{{slides}}", slide))
    assert stage.page.locator("figcaption").evaluate(FONT_SIZE) >= MIN_PX
    image = stage.page.locator("figure img")
    svg = ElementTree.fromstring(b64decode(image.get_attribute("src").partition(",")[2]))
    (formula,) = svg.findall(".//{*}g[@data-kind='Deployment']/{*}text")[:1]
    assert "×" in formula.text and "Cluster autoscaler" in "".join(svg.itertext())
    assert float(formula.get("font-size")) * image.evaluate(IMAGE_SCALE) >= MIN_PX
