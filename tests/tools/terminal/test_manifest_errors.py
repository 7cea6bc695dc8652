"""The editor is told the line of each error, in any document of a file."""

import re

import pytest

from kubelab import Cluster
from kubelab.tools.terminal.advice import fields, refusals

pytestmark = pytest.mark.slow

MANIFEST = """\
apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: shop
spec:
  ports:
  - port: 81
    targetPort: 80
--- # The app
apiVersion: apps/v1
kind: Deployment
metadata:
  name: front
  annotations:
    example.com/tier: a
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: "web"}
    spec:
      containers:
      - name: nginx
        image: nginx
        ports:
        - containerPort: 80
        - containerPort: 443
        resources:
          limits:
            cpu: 100m
            memory: 1Gi
"""
MISTAKES = [
    ("replicas: 1", "replicas: two", "cannot unmarshal string"),
    ("replicas: 1", "replicas: -1", "greater than or equal to 0"),
    ("replicas: 1", "replica: 1", 'unknown field "spec.replica"'),
    ("  replicas", "\treplicas", "not tabs"),
    ("image: nginx", " image: nginx", "Unindent this line by 1 space"),
    ("image: nginx", "image:nginx", "a colon and a space"),
    ("image: nginx", "image: 'nginx", "error converting YAML"),
    ("443", "'443'", "cannot unmarshal string"),
    ("443", "443000", "between 1 and 65535"),
    ("port: 81", "port: 0", "between 1 and 65535"),
    ('"web"', "wbe", "does not match"),
    ("apps/v1", "v1", "no matches for kind"),
    ("namespace: shop", "namespace: shpo", "not found"),
    ("name: front", "name: Front", "lowercase"),
    ("tier: a", "tier: 1", "in quotes"),
    ("ports:\n  - port", "ports:\n    port", "begins with a dash"),
    ("image: nginx", "image: 7", "in quotes"),
    ("1Gi", "1GB", "quantities must match"),
]


@pytest.fixture(scope="module", params=["new", "applied"])
def session(request):
    c = Cluster(nodes=1)
    c.settle()
    if request.param == "applied":
        c.apply(MANIFEST)
    return c.terminal_session


@pytest.mark.parametrize(("right", "wrong", "words"), MISTAKES)
def test_a_mistake_is_found_on_its_line(session, right, wrong, words):
    ((line, message),) = session.check_manifest(MANIFEST.replace(right, wrong))
    assert line == MANIFEST.partition(right)[0].count("\n") + 1, message
    assert words in message and not re.search(r"STDIN|line \d", message)


@pytest.mark.parametrize(
    "text",
    [MANIFEST, "\ufeff---\n" + MANIFEST.replace("\n", "\r\n"), "", "a: 1", "kind: Kustomization"],
    ids=range(5),
)
def test_valid_files_have_no_errors_and_change_nothing(session, text):
    before = len(session.cluster.trace), session.cluster.world.now, session.get_state()
    assert session.check_manifest(text) == []
    assert before == (len(session.cluster.trace), session.cluster.world.now, session.get_state())


@pytest.mark.parametrize("text", ["&a [*a]", "\0", "? [a]\n: b", "kind: [1]\nmetadata: 2"])
def test_odd_text_gets_only_lines_that_exist(session, text):
    assert all(0 <= line <= 2 for line, _ in session.check_manifest(text))


def test_kubectl_edit_is_checked_as_a_change_to_an_object_that_has_moved_on():
    c = Cluster(nodes=1)
    c.apply(MANIFEST)
    session = c.terminal_session
    session.type_and_wait("kubectl edit deployment front")
    text = session.poll().editor.text
    c.settle()
    assert session.check_manifest(text) == []
    ((line, message),) = session.check_manifest(text.replace("app: web", "app: other"))
    assert "immutable" in message and text.split("\n")[line - 1] == "  selector:"


@pytest.mark.parametrize(
    ("version", "kind", "spec", "advice"),
    [
        ("v1", "Service", "selector: {matchLabels: {app: a}}", "without matchLabels"),
        ("apps/v1", "Deployment", "containers: []", "under template.spec"),
    ],
)
def test_lines_copied_from_another_kind_get_advice(session, version, kind, spec, advice):
    text = f"apiVersion: {version}\nkind: {kind}\nmetadata:\n  name: a\nspec:\n  {spec}\n"
    ((line, message),) = session.check_manifest(text)
    assert line == 6 and advice in message


def test_an_exported_manifest_that_has_been_applied_is_told_to_drop_its_version():
    c = Cluster(nodes=1)
    c.kubectl("create configmap colors --from-literal=sky=blue")
    text = str(c.kubectl("get configmap colors -o yaml")).replace("blue", "gray")
    c.apply(text)
    ((line, message),) = c.terminal_session.check_manifest(text)
    assert "resourceVersion:" in text.split("\n")[line - 1]
    assert "Delete the resourceVersion line" in message


def test_only_a_stateful_set_is_pointed_to_its_claim_templates():
    message = 'spec.template.spec.containers[0].volumeMounts[0].name: Not found: "data"'
    spec = "spec: {template: {spec: {containers: [{volumeMounts: [{name: data}]}]}}}"

    def advise(kind):
        return refusals.advise(fields.read_document(f"kind: {kind}\n{spec}"), message).text

    assert "under volumeClaimTemplates, volumes and" in advise("StatefulSet")
    assert "named data. Compare the names under volumes and" in advise("Deployment")


STATEFUL_SET = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 1
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db, tier: data}}
    spec: {containers: [{name: db, image: redis}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2048Mi}}}
"""


@pytest.mark.parametrize(
    ("kind", "old", "new", "fields"),
    [
        ("StatefulSet", "serviceName: db", "serviceName: redis", "spec.serviceName"),
        ("StatefulSet", "2048Mi", "3Gi", "spec.volumeClaimTemplates"),
        ("Deployment", "{app: db}", "{tier: data}", "spec.selector"),
    ],
)
def test_the_advice_for_an_immutable_field_names_it(kind, old, new, fields):
    c, text = Cluster(nodes=1), STATEFUL_SET
    if kind == "Deployment":
        text = re.sub(
            r"  serviceName.*\n|  volumeClaim(?s:.*)", "", text.replace("StatefulSet", kind)
        )
    c.apply(text)
    edited = text.replace(old, new).replace("replicas: 1", "replicas: 2")
    ((_, message),) = c.terminal_session.check_manifest(edited)
    assert f"An existing {kind} cannot change {fields}. " in message
