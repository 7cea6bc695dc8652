"""At every step, what the map says about a load agrees with requests that are really sent."""

import re

import pytest

from kubelab import views
from kubelab.explain.forks import fork_frozen
from kubelab.explain.traffic.probes import Client, Probe, send_probes
from tests.support.boots import fork_settled
from tests.support.page import Page
from tests.views.truth import find_problems

pytestmark = pytest.mark.slow

ADDRESS = "10.96.0.80"
# With three endpoints, so many connections miss one of them once in 5,000 runs.
CONNECTIONS = 24
PROBE = {"exec": {"command": ["test", "!", "-e", "/tmp/unready"]}, "periodSeconds": 2}


def start(replicas, host):
    c = fork_settled()
    container = {"name": "web", "image": "nginx:1.27", "readinessProbe": PROBE}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    c.apply(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}
    )
    c.kubectl(f"expose deployment web --port=80 --cluster-ip={ADDRESS}")
    c.settle()
    c.load.start(f"http://{host}/", rps=20)
    c.run(3)
    return c


def list_actions(c, fault, index):
    """Return a fault that affects one pod of web or all of CoreDNS, and its repair."""
    pod = sorted(c.list("Pod", selector="app=web"), key=lambda one: one["spec"]["nodeName"])[index]
    node, name = pod["spec"]["nodeName"], pod["metadata"]["name"]
    if fault == "power":
        return lambda: c.faults.stop_node(node), lambda: c.faults.start_node(node)
    if fault == "partition":
        return lambda: c.faults.partition([node]), c.faults.heal
    lines = {
        "probe": (f"exec {name} -- touch /tmp/unready", f"exec {name} -- rm /tmp/unready"),
        "dns": [f"scale deployment coredns -n kube-system --replicas={count}" for count in (0, 2)],
    }
    return [lambda line=line: c.kubectl(line) for line in lines[fault]]


def send_requests(c, event, host):
    """Return how many requests fail, and at which pods, if the load's client sends them now."""
    twin = fork_frozen(c, event)
    generator = twin.world.components["load"]
    [load] = generator.loads.values()
    client = Client(generator._find_client(load).node)
    probes = [Probe(client, "connect", (ADDRESS, 80, "TCP"))] * CONNECTIONS
    if host != ADDRESS:
        probes += [Probe(client, "resolve", ("web.default",))] * 4
    results = send_probes(twin, probes)
    lookups = [one.has_failed for one in results if one.probe.program == "resolve"]
    failures = [one.has_failed for one in results if one.probe.program == "connect"]
    if all(failures) or (lookups and all(lookups)):
        return "all", client.node
    return "some" if any(failures) else "none", client.node


def read_claim(pieces):
    """Return how many requests fail according to the clients' card, and the node that it names."""
    title, note = pieces["clients"].label.split(": ")
    node = title.partition(" on ")[2]
    if count := re.fullmatch(r"(\d+) of (\d+) fail", note):
        return "all" if count[1] == count[2] else "some", node
    claims = {
        "requests succeed": "none",
        "some requests fail": "some",
        "all requests fail": "all",
        "cannot resolve": "all",
        "no count yet": None,
    }
    return claims[note], node


def check_step(page, host):
    view = page.live.view
    c, size, headline = view.cluster, len(view.cluster.trace), page.head["sentence"]["text"]
    pieces = {one.key: one for one in view.picture().pieces}
    assert len(c.trace) == size
    claim, named = read_claim(pieces)
    truth, node = send_requests(c, view.cursor.event, host)
    assert claim in (truth, None) and named in (node, ""), headline
    flows = {one.state for one in pieces.values() if one.kind == "flow"}
    if claim is not None:
        assert ("failed" in flows) == (claim != "none"), headline
        assert claim != "all" or not any(
            one.state == "ready" for key, one in pieces.items() if key.startswith("flow/default/")
        ), headline
    assert truth != "none" or not re.search(r"% of the requests to \S+ fail\b", headline)
    assert truth != "none" or "no name resolves" not in view.picture().svg() or host == ADDRESS
    assert not list(find_problems(c, view.picture(), view.cursor.event))
    return claim


# The fault, the replicas, the pod that it affects, the clients' host, and the seconds until repair.
CASES = [
    ("power", 3, 0, "web", 70),
    ("probe", 1, 0, "web", 15),
    ("dns", 3, 0, "web", 25),
    ("power", 3, 1, ADDRESS, 20),
    ("power", 3, 2, "web", 2),
    ("power", 1, 0, ADDRESS, 70),
    ("power", 1, 0, "web", 20),
    ("probe", 3, 1, ADDRESS, 15),
    ("dns", 1, 0, ADDRESS, 25),
    ("partition", 3, 0, ADDRESS, 70),
    ("partition", 3, 1, ADDRESS, 20),
]


@pytest.mark.sweep
@pytest.mark.parametrize(("fault", "replicas", "index", "host", "seconds"), CASES)
def test_the_map_says_whether_all_some_or_no_requests_fail(fault, replicas, index, host, seconds):
    c, claims = start(replicas, host), []
    for action, duration in zip(list_actions(c, fault, index), (seconds, 20), strict=True):
        action()
        c.run(duration)
        view = views.architecture(c, by="chapter")
        page = Page(view)
        for number in range(len(view.chapters)):
            page.ask("chapter", index=number)
            claims.append(check_step(page, host))
    is_spared = (fault, replicas) == ("probe", 3) or (fault, host) == ("dns", ADDRESS)
    worst = "none" if is_spared else "all" if fault == "dns" or replicas == 1 else "some"
    assert worst in claims
    assert claims[-1] == "none"
    assert claims.count(None) <= 3


def list_served(view):
    flows = (one for one in view.picture().pieces if one.kind == "flow" and one.state == "ready")
    return {one.key.rpartition("/")[2] for one in flows if one.key.startswith("flow/default/")}


@pytest.mark.parametrize("sticky", ["", "affinity", "keepalive"])
def test_traffic_is_drawn_to_each_pod_that_the_next_request_could_reach(sticky):
    c = fork_settled()
    c.kubectl("create deployment web --image=nginx --replicas=3")
    affinity = "ClientIP" if sticky == "affinity" else "None"
    c.kubectl(f"expose deployment web --port=80 --session-affinity={affinity}")
    c.settle()
    c.load.start("http://web/", rps=20, keepalive=sticky == "keepalive")
    c.run(3)
    old = {pod["metadata"]["name"] for pod in c.list("Pod", selector="app=web")}
    c.kubectl("scale deployment web --replicas=5")
    view = views.architecture(c)
    Page(view).ask("finish")
    served = list_served(view)
    assert served and len(served - old) == (0 if sticky else 2)
    assert sticky or len(served) == 5
    assert view.picture().piece("clients").label.endswith(": requests succeed")


def test_the_red_bar_lasts_from_a_power_cut_until_the_endpoint_is_removed():
    c = start(3, "web")
    c.faults.stop_node("node-1")
    c.run(70)
    track = Page(views.architecture(c, by="chapter")).head["chapters"]
    [(since, until)] = track["failures"]
    [removal] = [one[4] for one in track["items"] if one[0] == "Endpoints"]
    assert since < 1
    assert until == pytest.approx(removal, abs=0.05)


def test_timeouts_that_arrive_after_the_endpoint_is_removed_make_no_headline():
    c = start(3, "web")
    c.faults.stop_node("node-1")
    c.run(30)
    assert "of the requests to web fail" in views.architecture(c).told
    c.run(20)
    for _ in range(4):
        c.run(1)
        assert "of the requests to web fail" not in views.architecture(c).told


def test_a_count_from_before_a_new_target_port_is_left_out():
    c = start(3, "web")
    c.kubectl("""patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":81}]}}'""")
    c.run(5)
    view = views.architecture(c, by="chapter")
    page, claims = Page(view), []
    for number in range(len(view.chapters)):
        page.ask("chapter", index=number)
        claims.append(check_step(page, "web"))
    assert claims[-2:] == [None, "all"]
