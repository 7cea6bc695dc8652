"""An answer says what its import lacks."""

import json
import re

import pytest

from kubelab import Cluster
from kubelab.tools.oncall.changes import simulate_change

pytestmark = pytest.mark.slow

WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      containers:
      - {name: web, image: nginx, env: [{name: MODE, value: live}]}
"""


@pytest.fixture(scope="module")
def source():
    c = Cluster(nodes=2)
    c.apply(WEB)
    c.kubectl("create pdb web --selector=app=web --min-available=1")
    c.kubectl("create ingress shop --rule=/=web:80")
    c.settle()
    return c


def load(source, kinds):
    return Cluster.from_dump(json.loads(source.kubectl(f"get {kinds} -A -o json")))


@pytest.mark.parametrize("kinds", ["all,nodes", "all,nodes,pdb"])
def test_a_drain_mentions_budgets_that_the_dump_lacks(source, kinds):
    text = simulate_change(load(source, kinds), "drain", ["node-1"]).text()
    assert ("Unknown: whether PodDisruptionBudgets" in text) == ("pdb" not in kinds)


@pytest.mark.parametrize("image", ["nginx", "httpd"])
def test_a_rollout_that_only_redaction_causes_is_not_certain(source, tmp_path, image):
    (tmp_path / "web.yaml").write_text(WEB.replace("nginx", image))
    text = simulate_change(load(source, "all,nodes"), "apply", [str(tmp_path / "web.yaml")]).text()
    assert ("rolls out at all" in text) == ("certain" not in text) == (image == "nginx")


def test_the_advice_for_an_unread_kind_leads_to_an_answer(source):
    (advice,) = load(source, "all,nodes").diagnose("ingress/shop").advice
    kinds = re.search(r"kubectl get (\S+)", advice)[1]
    assert load(source, kinds).diagnose("ingress/shop").state != "NoAnswer"
