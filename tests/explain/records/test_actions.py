"""A command's recorded effect decides whether it begins a story and discards Redo."""

import pytest

from kubelab import Cluster
from kubelab.explain.records.actions import has_changes
from kubelab.explain.story import get_story
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

ON_NODE, IN_POD = "ssh node-1", "kubectl exec web --"
ON_PLANE = "ssh control-plane"
LOOKS = (
    "kubectl get pods -o wide | grep web",
    "kubectl get pod missing",
    "kubectl logs web",
    f"{'kubectl config view; ' * 12} kubectl get pods",
    "kubectl auth can-i get pods",
    "kubectl auth whoami",
    "kubectl create token default",
    "kubectl run other --image=nginx --dry-run=server",
    "kubectl run web --image=nginx --dry-run=server",
    "kubectl delete pod web --dry-run=server",
    "kubectl drain node-1 --force --ignore-daemonsets --dry-run=server",
    "etcdctl member list",
    "etcdctl endpoint health",
    "etcdctl alarm list",
    "etcdctl lease list",
    f"{IN_POD} echo rm nothing",
    f"{IN_POD} sh -c 'cat /etc/hosts >/dev/null; kill -0 1'",
    f"{IN_POD} nginx -t",
    "kubectl exec -it web -- sh\nls /\nexit",
    f"{ON_NODE} crictl ps",
    f"{ON_NODE} systemctl status kubelet",
    f"{ON_NODE} 'diff <(ls /var/log/pods) /etc/hosts'",
    f"{ON_NODE}\njournalctl -u kubelet\nexit",
    f"{ON_PLANE} kubectl get nodes",
    f"{ON_PLANE} kubectl auth can-i get pods",
    f"{ON_PLANE} kubeadm certs check-expiration",
    f"{ON_PLANE} kubeadm upgrade plan",
)
# These change nothing either, but each has a story.
ATTEMPTS = (
    "kubectl delete pod web --as=nobody",
    "kubectl get pods --as=nobody",
    "kubectl run web --image=nginx",
    "etcdctl del /missing",
    f"{IN_POD} touch /missing/file",
    f"{IN_POD} curl -s http://missing",
    f"{IN_POD} curl -s localhost",
    f"{IN_POD} curl -s -m 5 10.96.9.9",
    f"{ON_PLANE} kubectl delete pod missing",
)
CHANGES = (
    "kubectl label configmap reviews a=b",
    "etcdctl put /a b",
    "etcdctl lease grant 60",
    "etcdctl compact 5",
    "stop scheduler",
    f"{IN_POD} nginx -s stop",
    f"{IN_POD} sed -i s/5/2/ /etc/resolv.conf",
    f"{IN_POD} cp /etc/hosts /tmp",
    f"{IN_POD} chmod 600 /etc/hosts",
    f"{IN_POD} sh -c 'sleep 3; mkdir /late'",
    f"{IN_POD} timeout 2 sh -c 'while :; do :; done'",
    "kubectl exec -it web -- sh\nrm /etc/hosts\nexit",
    f"{ON_NODE} systemctl stop kubelet",
    f"{ON_NODE}\ncrictl rmi nginx\nexit",
    f"{ON_PLANE} kubectl delete pod web --wait=false",
    f"{ON_PLANE} kubeadm certs renew apiserver",
)
WAITS = (
    "skip 5s",
    "sleep 2; kubectl get pods",
    "kubectl get pods; skip 2s",
    "kubectl wait --for=delete pod/web --timeout=3s",
)


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    c.terminal("kubectl run web --image=nginx; kubectl create configmap reviews; skip 30s")
    return c


COMMANDS = [*LOOKS, *ATTEMPTS, *CHANGES, *WAITS]


@pytest.mark.parametrize("command", mark_others(COMMANDS, "sweep", keep=COMMANDS[::3]))
def test_the_effect_decides(scene, command):
    c = scene.fork()
    page = Page(c.show())
    page.ask("type", kind="feed", text="kubectl create configmap undone")
    page.ask("undo")
    start = len(c.trace)
    for line in command.split("\n"):
        screen = page.ask("type", kind="feed", text=line)["screen"]
    assert len(c.trace) > start, screen
    assert has_changes(c, start) == (command in CHANGES), screen
    assert (get_story(c, len(c.trace)).start > start) == (command in ATTEMPTS + CHANGES)
    assert ("refusal" in page.ask("redo")) == (command in CHANGES + WAITS)


def test_a_late_effect_moves_its_consequences_out_of_the_earlier_story(scene):
    c = scene.fork()
    earlier = get_story(c, len(c.trace)).start
    c.terminal(f"{IN_POD} sh -c 'sleep 3; nginx -s stop' &")
    assert get_story(c, len(c.trace)).start == earlier
    c.run(5)
    story = get_story(c, len(c.trace))
    assert "nginx -s stop" in story.list_chapters(c)[0].title
    assert get_story(c, earlier).seen < story.start


def test_a_new_node_group_begins_a_story():
    c = Cluster(nodes=1, dns=False)
    c.settle()
    c.terminal("add_node_group pool 0 2; sleep 1")
    assert "node group pool" in get_story(c, len(c.trace)).list_chapters(c)[0].title


def test_waking_a_hollow_node_is_no_change():
    c = Cluster(nodes=60)
    c.terminal("kubectl run web --image=nginx; sleep 10")
    start = len(c.trace)
    twin = c.fork()
    twin.terminal(f"{IN_POD} touch /a")
    assert has_changes(twin, start)
    assert "nameserver" in c.terminal(f"ssh node-55 crictl ps; {IN_POD} cat /etc/resolv.conf")
    c.run(120)
    assert not has_changes(c, start)
