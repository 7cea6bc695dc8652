"""A request is told as that of the program that sent it, with that program's own error."""

import pytest

from kubelab import Cluster
from kubelab.views.core.inspection.causes import name_actor


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=1)
    c.kubectl("run web --image=nginx --port=80 --expose")
    c.kubectl("create service clusterip idle --tcp=80")
    c.kubectl("run client --image=busybox -- sleep 9999")
    c.kubectl("run tools --image=nicolaka/netshoot -- sleep 9999")
    c.settle()
    return c


def run(scene, pod, line):
    """Return a command's output, and the events of its client with their sentences."""
    c = scene.fork()
    start = len(c.trace)
    output = c.kubectl(f"exec {pod} -- sh -c '{line} 2>&1; true'")
    events = [one for one in c.trace[start:] if one.target.startswith("tools/")]
    assert events
    return output, events, [c.tell(one) for one in events]


@pytest.mark.parametrize("host", ["web", "idle", "nowhere"])
@pytest.mark.parametrize(
    ("pod", "line"),
    [
        ("client", "wget -qO- {}"),
        ("client", "nc -z {} 80"),
        ("client", "nslookup {}"),
        ("client", "ping -c 1 -W 1 {}"),
        ("tools", "curl -s {}"),
        ("tools", "dig +search {}"),
        ("tools", "host {}"),
    ],
)
def test_each_sentence_names_the_typed_program(scene, pod, line, host):
    program = line.split()[0]
    _, events, sentences = run(scene, pod, line.format(host))
    assert {name_actor(one) for one in events} == {program}
    assert all(one.startswith(f"{program} ") for one in sentences), sentences
    assert program == "curl" or "curl" not in " ".join(sentences)


@pytest.mark.parametrize("host", ["idle", "nowhere", "web:81"])
def test_wgets_recorded_error_is_the_one_that_it_prints(scene, host):
    output, events, _ = run(scene, "client", f"wget -qO- -T 1 {host}")
    assert events[-1].detail["error"] == output.strip()
