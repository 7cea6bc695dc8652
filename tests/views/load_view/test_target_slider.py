"""The Target slider of an autoscaler that has several metrics."""

import json

import pytest

from kubelab import views
from tests.addons.load.apps import deploy
from tests.support.boots import fork_settled
from tests.views.load_view.test_autoscaler import set_usage


@pytest.mark.parametrize("amounts", [(95, 30), (30, 95)])
def test_the_slider_belongs_to_the_metric_that_decides(amounts):
    c = deploy(fork_settled(nodes=2), request="100m")
    c.kubectl("autoscale deployment web --cpu=50% --max=3")
    container = c.get("deployment/web")["spec"]["template"]["spec"]["containers"][0]["name"]
    whole, part = ({"type": "Utilization", "averageUtilization": one} for one in amounts)
    source = {"name": "cpu", "container": container, "target": part}
    metrics = [
        {"type": "Resource", "resource": {"name": "cpu", "target": whole}},
        {"type": "ContainerResource", "containerResource": source},
    ]
    c.kubectl(["patch", "hpa", "web", "-p", json.dumps({"spec": {"metrics": metrics}})])
    set_usage(c, "150m")
    c.run(35)
    view = views.load(c)
    assert view.frame["autoscaler"]["metric"]["target"] == "30%"
    view.use("target", "20").use("apply")
    targets = [one["amount"] for one in view.frame["autoscaler"]["settings"]["targets"]]
    assert targets == [20 if one == 30 else one for one in amounts]
