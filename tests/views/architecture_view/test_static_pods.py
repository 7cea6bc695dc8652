"""In a story about static pods, the map names them with what their node really runs."""

import json

import pytest

from kubelab import Cluster, views

pytestmark = pytest.mark.slow

MANIFESTS = "/etc/kubernetes/manifests"
PROGRAMS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
# A command on a manifest, and the state that its pod is then in.
EDITS = {
    "mv {} /root/": "no manifest",
    "echo '[' > {}": "bad manifest",
    "sed -i 's/    - --/    - --x/' {}": "exited",
    "sed -i 's#image: .*#image: example.invalid/none:1#' {}": "no container",
}


@pytest.fixture(scope="module")
def base():
    c = Cluster(nodes=1, control_plane="kubeadm")
    c.settle()
    return c


def get_pod(picture, program):
    return picture.piece(f"pod/kube-system/{program}-control-plane")


@pytest.mark.parametrize(
    ("program", "edit"),
    [
        pytest.param(program, edit, marks=[pytest.mark.sweep] * (row != column))
        for row, program in enumerate(PROGRAMS)
        for column, edit in enumerate(EDITS)
    ],
)
def test_a_static_pod_is_drawn_as_its_node_has_it(base, program, edit):
    c = base.fork()
    c.shell("control-plane", edit.format(f"{MANIFESTS}/{program}.yaml"))
    c.run(50)
    picture = views.architecture(c).picture()
    assert EDITS[edit] in get_pod(picture, program).body
    listed = json.loads(c.shell("control-plane", "crictl ps -o json"))["containers"]
    running = {one["metadata"]["name"] for one in listed}
    for other in PROGRAMS:
        pod = get_pod(picture, other)
        assert other.removeprefix("kube-")[:8] in pod.body
        is_down = any(word in pod.label for word in EDITS.values())
        assert is_down == (other not in running), pod.label


def test_every_step_has_the_version_that_runs_at_that_moment(base):
    c = base.fork()
    c.shell("control-plane", f"sed -i s/v1.36.2/v1.37.1/ {MANIFESTS}/kube-apiserver.yaml")
    c.run(60)
    view = views.architecture(c, by="chapter").replay()
    versions = []
    for _ in view.chapters:
        picture = view.picture()
        assert "v1.36.2" in get_pod(picture, "kube-scheduler").body
        versions.append("v1.37.1" in get_pod(picture, "kube-apiserver").body)
        view.step()
    assert versions == sorted(versions) and (versions[0], versions[-1]) == (False, True)


def test_a_story_about_an_app_leaves_static_pods_small(base):
    c = base.fork()
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    assert "<text" not in get_pod(views.architecture(c).picture(), "etcd").body


def test_an_api_server_with_an_expired_certificate_does_not_look_healthy(base):
    c = base.fork()
    c.faults.expire("apiserver")
    c.run(5)
    assert "certificate expired" in views.architecture(c).picture().piece("apiserver-1").body
