"""An ending keeps the cause of a long error, and claims no more than has happened."""

import json
from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.explain.sentences import shorten_error
from kubelab.explain.story import get_story
from tests.learn.diy.test_replace import pin_to
from tests.support.boots import fork_settled

pytestmark = pytest.mark.slow
MANIFEST = "/etc/kubernetes/manifests/site.yaml"


def tell(c):
    """Return the words of each chapter of the latest story."""
    return [f"{one.title}. {one.why}" for one in get_story(c, len(c.trace)).list_chapters(c)]


def build_pod(namespace="default", **spec):
    spec = {"containers": [{"name": "app", "image": "nginx"}], **spec}
    metadata = {"name": "site", "namespace": namespace}
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


@cache
def boot_kubeadm():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted")
    c.run(12)
    return c


@pytest.mark.parametrize("layer", ["rpc error", "x" * 90, 'Get "https://a.example/b?c=d"'])
def test_a_wrapped_error_keeps_both_ends(layer):
    for depth in range(30):
        for limit in (90, 130, 210):
            text = shorten_error(": ".join(["sync failed", *[layer] * depth, "disk full"]), limit)
            assert len(text) <= limit
            assert text.startswith("sync failed") and text.endswith(": disk full")


def test_a_list_of_errors_is_not_spliced():
    error = f"is invalid: [name: must be {'very ' * 40}short, policy: supported values: Always]"
    assert "Always" not in shorten_error(error)


def test_a_rejected_object_leaves_room_for_the_cause():
    c = fork_settled()
    c.kubectl("create job j --image=busybox -- true")
    c.settle()
    c.terminal("kubectl set image job/j j=alpine")
    for text in (tell(c)[-1], views.architecture(c).told):
        assert "spec.template: Invalid value: …: field is immutable" in text


@pytest.mark.parametrize("command", ["run", "create deployment"])
def test_a_webhook_is_named_with_its_missing_service(command):
    c, name = fork_settled(), "ingress-nginx-controller-admission"
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods"]}
    webhook = {
        "name": "validate.nginx.ingress.kubernetes.io",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"service": {"name": name, "namespace": "ingress-nginx"}},
        "rules": [rule],
    }
    version, kind = "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"
    c.apply({"apiVersion": version, "kind": kind, "metadata": {"name": "a"}, "webhooks": [webhook]})
    c.run(2)
    c.terminal(f"kubectl {command} web --image=nginx")
    c.run(30)
    assert webhook["name"] in tell(c)[-1] and f'service "{name}" not found' in tell(c)[-1]


def test_pod_security_names_the_container():
    c = boot_kubeadm().fork()
    pod = build_pod(initContainers=[{"name": "setup", "image": "busybox"}])
    c.terminal(f"echo '{pod}' | kubectl apply -f -")
    assert 'containers "setup", "app"' in tell(c)[-1]


def test_deleting_a_mirror_pod_restarts_nothing():
    c = boot_kubeadm().fork()
    c.kubectl("delete pod -n kube-system kube-apiserver-control-plane")
    c.settle()
    steps = tell(c)
    assert "only a mirror" in steps[1] and "nothing restarted" in steps[-1]


@pytest.mark.parametrize(("namespace", "cause"), [("default", "PodSecurity"), ("no", "not found")])
def test_a_static_pod_runs_without_its_mirror(namespace, cause):
    c = boot_kubeadm().fork()
    c.terminal(f"echo '{build_pod(namespace)}' | ssh node-1 tee {MANIFEST}")
    c.run(15)
    assert "its mirror pod is refused" in tell(c)[-1] and cause in tell(c)[-1]
    c.terminal(f"ssh node-1 rm {MANIFEST}")
    c.run(15)
    assert "has stopped static pod site-node-1" in tell(c)[-1]


class Broken:
    def filter(self, cycle, node):
        raise KeyError("color")


@pytest.mark.filterwarnings("ignore:running")
@pytest.mark.parametrize("command", ["run web", "create deployment web --replicas=2"])
@pytest.mark.parametrize(
    ("install", "words"),
    [
        (lambda c: c.scheduler.add_plugin(Broken), "scheduler failed"),
        (lambda c: c.replace("scheduler", pin_to("nowhere")), "scheduler failed"),
        (lambda c: c.replace("scheduler", pin_to(None)), "scheduler chose no node"),
    ],
)
def test_a_mistake_in_a_scheduler_is_not_blamed_on_the_nodes(install, words, command):
    c = fork_settled()
    install(c)
    c.run(1)
    c.kubectl(f"{command} --image=nginx")
    c.run(20)
    assert words in views.architecture(c).told
    shown = [views.architecture(c), views.kubelet(c)]
    shown += [] if c.world.replacements else [views.scheduler(c)]
    texts = [text for view in shown for text in (repr(view), view.told, view.picture().svg())]
    for text in (*tell(c), *texts):
        assert "no node fits" not in text.lower() and "Every node is ruled out" not in text


def test_a_count_of_terminating_pods_includes_those_of_the_system():
    c = fork_settled()
    for name in ("web", "api", "mail"):
        c.kubectl(f"create deployment {name} --image=nginx --replicas=3")
    c.settle()
    c.faults.stop_node(c.list("Pod", "kube-system")[0]["spec"]["nodeName"])
    c.run(400)
    assert c.kubectl("get pods -A").count("Terminating") == 4
    assert "3 pods of 3 workloads and 1 in kube-system are Terminating" in tell(c)[-1]
