"""Stories and `diagnose` say what the API server itself has done to a field."""

import json

import pytest

from kubelab.views.core.controls.journal import get_journal
from tests.support.boots import fork_settled
from tests.support.endings import enter, play_lines, read_ending, tell_ending

pytestmark = pytest.mark.slow

LIMITS = """
apiVersion: v1
kind: LimitRange
metadata: {name: small}
spec: {limits: [{type: Container, default: {cpu: 500m, memory: 1Gi}}]}
"""
CRD = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: apps.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: App, plural: apps}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object}}}}
"""
LIMIT = "cpu limit of 500m comes from LimitRange small"
RECREATE = """kubectl patch deployment web -p '{"spec":{"strategy":{"type":"Recreate"}}}'"""


def start_with(manifest):
    c = fork_settled()
    c.apply(manifest)
    c.settle()
    return c


def create(version, kind, spec):
    obj = {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}
    return f"echo '{json.dumps(obj)}' | kubectl create --validate=false -f -"


def build_spec(**resources):
    return {"containers": [{"name": "app", "image": "nginx", "resources": resources}]}


def test_a_refused_limit_is_traced_only_if_the_user_has_not_written_it():
    page = play_lines(start_with(LIMITS))
    enter(page, create("v1", "Pod", build_spec(requests={"cpu": "700m"})))
    assert LIMIT in page.head["sentence"]["text"] and LIMIT in read_ending(page)
    enter(page, create("v1", "Pod", build_spec(requests={"cpu": "700m"}, limits={"cpu": "500m"})))
    assert "refused" in read_ending(page) and "LimitRange" not in read_ending(page)


def test_the_limit_of_a_controllers_pod_is_traced():
    c, labels = start_with(LIMITS), {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": build_spec(requests={"cpu": "700m"})}
    spec = {"selector": {"matchLabels": labels}, "template": template}
    assert LIMIT in tell_ending(c, create("apps/v1", "Deployment", spec))
    answer = " ".join(c.diagnose("deployment/web").text().split())
    assert answer.count(LIMIT) == 1 and "kubelab-dry-run" not in answer


def test_a_default_that_exceeds_a_quota_is_traced():
    lines = "kubectl create quota q --hard=memory=512Mi", "kubectl run a --image=nginx"
    assert "memory request of 1Gi comes from LimitRange small" in tell_ending(
        start_with(LIMITS), *lines
    )


def test_a_default_of_an_earlier_request_is_traced_until_the_user_sets_it():
    c, origin = fork_settled(), "rollingUpdate was added earlier"
    lines = "kubectl create deployment web --image=nginx", "kubectl label deployment web a=b"
    assert origin in tell_ending(c, *lines, RECREATE)
    assert origin in " ".join(c.diagnose("deployment/web").text().split())
    own = RECREATE.replace('"type":"Recreate"', '"rollingUpdate":{"maxSurge":2}')
    assert origin not in tell_ending(c, own, RECREATE)


def test_a_dropped_field_is_named():
    c, text = start_with(CRD), "dropped spec.color, which CRD apps.example.com does not define"
    assert text in tell_ending(c, create("example.com/v1", "App", {"color": "red"}))
    assert text in " ".join(c.diagnose("app/web").text().split())


def test_can_i_gets_its_reason_and_remains_a_look():
    c = fork_settled()
    page = play_lines(c, "kubectl create rolebinding ann-views --clusterrole=view --user=ann")
    ending = page.head["sentence"]["text"]
    for question, answer in {
        "list pods": "yes\n(RoleBinding ann-views allows it, with ClusterRole view.)",
        "list pods -n kube-system": "grants ClusterRole view only in namespace default.)",
        "delete pods": "which has no rule for that.)",
    }.items():
        enter(page, f"kubectl auth can-i {question} --as=ann")
        assert get_journal(c).screen.rstrip().endswith(answer)
        assert page.head["sentence"]["text"] == ending
