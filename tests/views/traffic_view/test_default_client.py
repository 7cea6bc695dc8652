"""With default arguments, the traffic view draws only pods and Services that the user has."""

import pytest

from kubelab import Cluster, views
from tests.views.traffic_view.test_rule_steps import act, iter_steps, read_headlines

pytestmark = pytest.mark.slow

CREATE = "create deployment shop --image=nginx"
EXPOSE = "expose deployment shop --port=80"
VISITOR = "run visitor --image=busybox -- sleep infinity"


def start(*lines):
    """Run commands on a cluster that is still booting."""
    c = Cluster(nodes=1)
    for line in lines:
        c.kubectl(line)
    c.settle()
    return c


def list_pods(view):
    return {piece.name for piece in view.picture().pieces if piece.kind == "Pod"}


def test_the_view_follows_the_pod_that_sent_the_latest_request():
    c = start(CREATE, EXPOSE, VISITOR, VISITOR.replace("visitor", "walker"))
    assert views.traffic(c).frame["pod"] == "default/visitor"
    for pod in ("visitor", "walker", "visitor"):
        c.curl(pod, "http://shop/")
        view = views.traffic(c)
        assert view.frame["pod"] == f"default/{pod}" and "HTTP 200" in view.told
    c.kubectl("delete pod visitor --force")
    c.settle()
    assert views.traffic(c, url="http://shop/").frame["pod"] == "default/walker"


def test_an_idle_pod_named_client_hides_no_request():
    c = act(VISITOR)
    assert views.traffic(c).frame["pod"] == "default/client"
    for pod in ("visitor", "client", "visitor"):
        c.curl(pod, "http://web/")
        view = views.traffic(c)
        assert view.frame["pod"] == f"default/{pod}" and "HTTP 200" in view.told
    assert views.traffic(c, url="http://web/").frame["pod"] == "default/client"


@pytest.mark.parametrize("lines", [[], [CREATE, EXPOSE]])
def test_no_client_is_drawn_if_there_is_none(lines):
    view = views.traffic(start(*lines))
    assert "default/client" not in list_pods(view) and "has not requested" not in view.told
    assert "not scheduled" not in view.picture().svg()


@pytest.mark.parametrize("lines", [[CREATE, VISITOR, EXPOSE], [CREATE, EXPOSE, VISITOR]])
def test_the_boot_and_the_client_are_no_steps_of_a_service(lines):
    view = views.traffic(start(*lines))
    for page in iter_steps(view):
        origin, text = view.frame["origin"], page.head["sentence"]["what"]
        assert origin["key"] == "default/shop" and origin["exists"]
        assert not any(word in text for word in ("pod visitor", "Services", "kubernetes")), text
    assert any(one.startswith("kube-proxy on node-1 adds") for one in read_headlines(view))


def test_a_request_to_a_node_port_says_whose_port_it_is():
    c = start(CREATE, f"{EXPOSE} --type=NodePort", VISITOR)
    port = c.get("service/shop")["spec"]["ports"][0]["nodePort"]
    address = c.get("node/node-1")["status"]["addresses"][0]["address"]
    c.curl("visitor", f"http://{address}:{port}/")
    view = views.traffic(c)
    assert f"node-1 forwards node port {port} to Service shop" in view.told
    steps = [page.head["sentence"]["text"] for page in iter_steps(view)]
    assert any(f"Service shop has node port {port} on every node" in one for one in steps)


def test_a_batch_without_a_url_asks_for_one():
    with pytest.raises(ValueError, match="enter a URL"):
        views.traffic(start()).use("hundred")
