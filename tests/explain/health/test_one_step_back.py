"""A cause is the fact behind a symptom, and a remedy's goal is never something that holds."""

import pytest

from kubelab import views
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import CONDITION_TAINTS
from kubelab.control_plane.scheduler.whatif.node_states import NODE_STATES
from tests.control_plane.scheduler.model import ZONE
from tests.support.boots import fork_settled
from tests.support.endings import read_ending
from tests.support.page import Page
from tests.support.tiers import mark_others
from tests.views.browser import cast
from tests.views.laws.breakages import edit_corefile
from tests.views.laws.scheduling_stories import build_app, set_up
from tests.views.laws.steps import read_step
from tests.views.laws.test_scheduler_causes import build_disk, match, mount

pytestmark = pytest.mark.slow


def test_every_taint_of_a_condition_has_a_repair():
    assert {
        (one.condition, one.status): key for key, one in NODE_STATES.items()
    } == CONDITION_TAINTS


@pytest.mark.parametrize(
    ("fault", "condition", "repair"),
    mark_others(
        [
            ("fill_disk", "DiskPressure=True", "free disk space on node-1"),
            ("take_pids", "PIDPressure=True", "free process IDs on node-1"),
            ("stop_node", "Ready=Unknown", "make node-1 Ready"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_built_in_taint_leads_to_its_condition_and_its_repair(fault, condition, repair):
    c = fork_settled(nodes=1)
    getattr(c.faults, fault)("node-1")
    c.run(70)
    set_up(c, cast.pod("web"))
    step, answer = read_step(views.scheduler(c, "web")), c.diagnose("pod/web")
    assert f"({condition})" in step.words and "toleration" not in str(step.frame["misses_near"])
    is_ready = get_condition(c.get("Node", "node-1"), "Ready")["status"] == "True"
    for text in (step.frame["fix"]["text"], answer.remedies[0].words):
        assert repair in text and ("Ready" in text) != is_ready, text
    for one in answer.remedies[0].steps:
        one.carry_out(c)
    assert c.run_until("pod/web condition=PodScheduled", timeout=400)


def test_a_built_in_taint_that_was_set_by_hand_has_to_be_removed():
    c, taint = fork_settled(nodes=1), "node.kubernetes.io/out-of-service"
    set_up(c, f"taint node node-1 {taint}:NoSchedule", cast.pod("web"))
    remedy = c.diagnose("pod/web").remedies[0]
    assert remedy.words == f"remove the taint {taint} from node-1"
    c.kubectl(remedy.command.removeprefix("kubectl "))
    assert c.run_until("pod/web condition=PodScheduled", timeout=30)


def test_the_only_node_in_a_disks_zone_is_named():
    c = fork_settled(nodes=3)
    disk = build_disk("data", nodeAffinity={"required": {"nodeSelectorTerms": [match(ZONE, "x")]}})
    set_up(c, f"label node node-2 {ZONE}=x --overwrite", disk, "cordon node-2")
    set_up(c, cast.pod("db", volumes=mount("data")))
    for text in (read_ending(Page(c.show())), c.diagnose("pod/db").text()):
        assert "claim data is in zone=x, which has only node-2" in text and "cordoned" in text, text


def test_a_pod_without_a_node_rule_is_compared_with_its_neighbors():
    c = fork_settled(nodes=3)
    agent = build_app("agent", 1, kind="DaemonSet")
    linux = cast.pod("linux", nodeSelector={"kubernetes.io/os": "linux"})
    set_up(c, "label node node-1 disk=ssd", agent, linux, cast.pod("first"))
    assert not views.scheduler(c, "first").frame["surprise"]
    set_up(c, build_app("db", 1, nodeSelector={"disk": "ssd"}), cast.pod("web"))
    assert views.scheduler(c, "web").frame["surprise"]["text"] == (
        "The pod has no node selector or node affinity, unlike db, which requires disk=ssd."
    )


def test_a_reverse_lookup_is_explained_by_the_kubernetes_plugin():
    c = fork_settled(nodes=1)
    set_up(c, "run web --image=nginx", "run t --image=nicolaka/netshoot -- sleep infinity")
    pod = c.get("Pod", "web")["status"]
    expected = {
        pod["podIP"]: "It belongs to pod web, but only Services",
        pod["hostIP"]: "It belongs to node node-1",
        "10.96.3.3": "CoreDNS knows no Service or endpoint at 10.96.3.3",
        "8.8.8.8": "simulated internet",
    }
    # The second time, the response comes from the cache.
    for address in [*expected, pod["podIP"]]:
        c.terminal(f"kubectl exec t -- dig -x {address}")
        words = read_step(views.dns(c)).words
        assert expected[address] in words and ("internet" in words) == (address == "8.8.8.8"), words


def test_a_reverse_lookup_names_a_kubernetes_plugin_that_lacks_the_reverse_zone():
    c = fork_settled(nodes=1)
    set_up(c, "run t --image=nicolaka/netshoot -- sleep infinity")
    edit_corefile("cluster.local in-addr.arpa ip6.arpa", "cluster.local")(c)
    c.run(150)
    address = c.get("Service", "kubernetes")["spec"]["clusterIP"]
    for _ in range(2):
        c.terminal(f"kubectl exec t -- dig -x {address}")
        words = read_step(views.dns(c)).words
        assert "of the Corefile does not serve in-addr.arpa" in words, words
        assert "internet" not in words, words


@pytest.mark.parametrize("command", ["curl -sS", "wget -O-"])
def test_a_host_that_the_terminal_cannot_resolve_is_the_latest_request(command):
    c = fork_settled(nodes=1)
    set_up(c, "run web --image=nginx", "expose pod web --port=80")
    set_up(c, "run t --image=curlimages/curl -- sleep infinity")
    c.terminal("kubectl exec t -- curl -s web")
    assert "HTTP 200" in read_step(views.architecture(c)).words
    assert "no Ingress or Gateway serves" in str(c.terminal(f"{command} http://shop.example.com/"))
    for view in (views.architecture, views.traffic):
        words = read_step(view(c)).words
        assert "shop.example.com is not found" in words and "HTTP 200" not in words, words
