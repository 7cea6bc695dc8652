"""`hey` and `ab` in pods, and the official HPA walkthrough."""

import re

import pytest

from kubelab import Cluster
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.errors import KubectlError
from tests.addons.load.apps import deploy, top

pytestmark = pytest.mark.slow

# The objects of https://k8s.io/examples/application/php-apache.yaml.
PHP_APACHE = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: php-apache}
spec:
  selector: {matchLabels: {run: php-apache}}
  template:
    metadata: {labels: {run: php-apache}}
    spec:
      containers:
      - name: php-apache
        image: registry.k8s.io/hpa-example
        ports: [{containerPort: 80}]
        resources: {limits: {cpu: 500m}, requests: {cpu: 200m}}
---
apiVersion: v1
kind: Service
metadata: {name: php-apache, labels: {run: php-apache}}
spec:
  ports: [{port: 80}]
  selector: {run: php-apache}
"""


@pytest.fixture(scope="module")
def base():
    c = Cluster(1)
    c.kubectl("run client --image=busybox -- sleep 86400")
    return deploy(c, cost="10ms", limit="1")


@pytest.fixture
def c(base):
    return base.fork()


def number(text, label):
    return float(re.search(rf"{label}:?\s+([\d.]+)", text)[1])


def test_hey_keeps_a_number_of_requests_in_flight(c):
    text = c.kubectl("exec client -- hey -n 1000 -c 10 http://web/")
    assert number(text, "Requests/sec") == pytest.approx(100, rel=0.01)
    # Little's law: ten requests in flight at 100 per second take 0.1 s each.
    assert number(text, "Average") == pytest.approx(0.1, rel=0.01)
    assert "[200]\t1000 responses" in text
    assert c.load.stats("hey-1").requests == 1000


def test_hey_limits_its_rate_and_duration_and_lists_errors(c):
    text = c.kubectl("exec client -- hey -z 10s -c 2 -q 5 http://web/")
    assert number(text, "Requests/sec") == pytest.approx(10, rel=0.05)
    text = c.kubectl("exec client -- hey -n 20 -c 2 http://missing/")
    assert '[20]\tGet "http://missing/": dial tcp: lookup missing: no such host' in text


def test_ab_reports_in_its_own_layout(c):
    text = c.kubectl("exec client -- ab -n 300 -c 3 -k http://web/nothing")
    assert number(text, "Complete requests") == number(text, "Non-2xx responses") == 300
    assert number(text, "Requests per second") == pytest.approx(100, rel=0.02)
    assert number(text, "50%") == 30


def test_a_hey_pod_loads_the_server_until_it_is_deleted(c):
    c.kubectl("run hey --image=williamyeh/hey --restart=Never -- -z 1h -c 5 http://web/")
    c.run(40)
    assert max(top(c).values()) == pytest.approx(1000, rel=0.01)
    c.kubectl("delete pod hey --grace-period=1")
    c.run(5)
    assert c.load.running == []


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("hey", "expected one URL"),
        ("hey -n 5 http://web/", "-n cannot be less than -c"),
        ("hey -c 5000 http://web/", "-c must be a number from 1 to 1000"),
        ("hey -z soon http://web/", "invalid duration"),
        ("hey -o csv http://web/", "kubelab: hey: option -o is unknown or not simulated"),
        ("ab http://web", "ab: invalid URL"),
        ("ab -n", "-n requires an argument"),
        ("ab http://missing/", "Name or service not known"),
        ("stress --cpu many", "--cpu must be from 0 to 4096"),
    ],
)
def test_invalid_commands_fail_with_a_message(c, command, message):
    with pytest.raises(KubectlError, match=message):
        c.kubectl(f"exec client -- {command}")


@pytest.mark.sweep
def test_the_official_hpa_walkthrough_scales_up_and_back_to_one(monkeypatch):
    monkeypatch.setattr(filesystem, "download_manifest", lambda url: PHP_APACHE)
    c = Cluster()

    def replicas():
        return c.get("Deployment", "php-apache")["status"]["readyReplicas"]

    c.kubectl("apply -f https://k8s.io/examples/application/php-apache.yaml")
    c.kubectl("autoscale deployment php-apache --cpu=50% --min=1 --max=10")
    c.run(60)
    assert "cpu: 0%/50%" in c.kubectl("get hpa")
    output = c.kubectl(
        "run -i --tty load-generator --rm --image=busybox:1.28 --restart=Never -- "
        '/bin/sh -c "while sleep 0.01; do wget -q -O- http://php-apache; done"'
    )
    assert "OK!OK!" in output
    # The command never ends, so kubectl detaches after a while, which stands for Ctrl+C.
    assert "load-generator" not in c.kubectl("get pods")
    assert 4 <= replicas() <= 7
    c.run(400)
    assert replicas() == 1 and "cpu: 0%/50%" in c.kubectl("get hpa php-apache")
