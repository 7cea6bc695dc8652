"""A load sees a change in a server at once, whatever has caused it."""

import pytest

from kubelab import Cluster
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow
INDEX = "/usr/share/nginx/html/index.html"
RPS = 100
POD = """
apiVersion: v1
kind: Pod
metadata: {name: web, labels: {run: web}}
spec:
  volumes: [{name: site, %s}]
  containers:
  - name: web
    image: nginx
    volumeMounts: [{name: site, mountPath: /usr/share/nginx/html}]
"""
SIDECAR = """\
  - name: writer
    image: busybox
    command: [sh, -c, "echo hi > /site/index.html; sleep 24.3; rm /site/index.html; sleep 999"]
    volumeMounts: [{name: site, mountPath: /site}]
"""


def remove_by_exec(c):
    c.kubectl("run web --image=nginx")
    yield
    c.kubectl(f"exec web -- rm {INDEX}")
    yield


def remove_by_sidecar(c):
    c.apply(POD % "emptyDir: {}" + SIDECAR)
    yield
    yield


def remove_from_config_map(c):
    c.kubectl("create configmap site --from-literal=index.html=hi")
    c.apply(POD % "configMap: {name: site}")
    yield
    c.kubectl("""patch configmap site -p '{"data": {"index.html": null, "other": "x"}}'""")
    yield


def fail_by_itself(c):
    c.kubectl("run web --image=kubelab/http --env=PORT=80 --env=FAIL_AFTER=24.6")
    yield
    yield


@pytest.mark.parametrize(
    "story",
    mark_others(
        [remove_by_exec, remove_by_sidecar, remove_from_config_map, fail_by_itself], "sweep", keep=2
    ),
)
def test_a_load_fails_from_the_moment_at_which_a_single_request_does(story):
    c = Cluster(nodes=1)
    steps = story(c)
    next(steps)
    c.kubectl("expose pod web --port=80")
    assert c.run_until("pod/web condition=Ready")
    c.run(3)
    c.load.start("http://web/", rps=RPS)
    c.run(1.3)
    next(steps)

    # A twin without a load finds the moment, so that its requests cannot wake the load.
    twin = c.fork()
    twin.load.stop()
    start, address = twin.now, twin.get("Pod", "web")["status"]["podIP"]
    while twin.curl("web", f"http://{address}/").status == 200:
        twin.run(0.1)
    c.run((twin.now - start).total_seconds() + 0.9)
    c.load.stop()
    c.run(2)
    assert 0.7 * RPS < c.load.stats().errors < 1.4 * RPS
