"""The files and the sequence of commands that are given to both versions of kubectl.

The first commands create an object of every kind. A leading `~` marks a command that waits for
something, so simulated time must advance while it runs.
"""

from __future__ import annotations

from pathlib import Path

EVERY_KIND = (Path(__file__).parent / "every_kind.yaml").read_text("utf-8")

FILES = {
    "all.yaml": EVERY_KIND,
    "cm.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: b}\n",
    "cm2.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: c}\n",
    "two.yaml": (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one, labels: {set: x}}\n---\n"
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: two, labels: {set: x}}\n"
    ),
    "one.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: one, labels: {set: x}}\n",
    "gadget.yaml": (
        "apiVersion: shop.example/v1\nkind: Gadget\nmetadata: {name: g}\nspec: {size: 2}\n"
    ),
    "gadget2.yaml": (
        "apiVersion: shop.example/v1\nkind: Gadget\nmetadata: {name: g}\nspec: {size: 3}\n"
    ),
    "badgadget.yaml": (
        "apiVersion: shop.example/v1\nkind: Gadget\nmetadata: {name: b}\nspec: {size: 0, x: 1}\n"
    ),
    "strange.yaml": "apiVersion: nowhere.example/v1\nkind: Thing\nmetadata: {name: g}\n",
    "typo.yaml": "apiVersion: v1\nkind: Pod\nmetadata: {name: t}\nspec: {contaners: []}\n",
    "invalid.yaml": "apiVersion: v1\nkind: Pod\nmetadata: {name: t}\nspec: {containers: []}\n",
    "nokind.yaml": "apiVersion: v1\nmetadata: {name: t}\n",
    "broken.yaml": "a: [b\n",
    "empty.yaml": "",
    "env.txt": "# a comment\nA=1\nB=two words\nC\n",
    "data.txt": "some text\n",
    "patch.yaml": "data:\n  z: '9'\n",
    "roles.yaml": (
        "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\n"
        "metadata: {name: reader, namespace: default}\n"
        "rules: [{apiGroups: [''], resources: [pods, nodes], verbs: [get, watch]}]\n---\n"
        "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRoleBinding\n"
        "metadata: {name: lookers}\n"
        "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}\n"
        "subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: g}]\n"
    ),
    "workload.yaml": (
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: d, labels: {a: b}}\n"
        "spec:\n  selector: {matchLabels: {a: b}}\n  template:\n    metadata: {labels: {a: b}}\n"
        "    spec: {containers: [{name: c, image: x}]}\n"
    ),
    "duo.yaml": (
        "apiVersion: v1\nkind: Pod\nmetadata: {name: duo, labels: {app: duo}}\nspec:\n"
        "  initContainers: [{name: first, image: busybox}]\n"
        "  containers: [{name: a, image: busybox}, {name: b, image: busybox}]\n"
    ),
    "badenv.txt": "bad line!=1\n",
    "more/a.txt": "x\n",
    "more/b": "y\n",
    "columns.txt": "NAME KIND\n.metadata.name .kind\n",
    "base/kustomization.yaml": ("resources: [cm.yaml]\nnamePrefix: pre-\ncommonLabels: {k: v}\n"),
    "base/cm.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: b}\n",
    "pod.yaml": (
        "apiVersion: v1\nkind: Pod\n"
        "metadata: {name: test-pod, labels: {name: test-pod-label}}\n"
        "spec: {containers: [{name: k, image: nginx}]}\n"
    ),
    "multi.yaml": (
        "apiVersion: v1\nkind: Service\n"
        "metadata: {name: mock, labels: {app: mock}}\n"
        "spec: {ports: [{port: 99, protocol: TCP, targetPort: 9949}], selector:"
        " {app: mock}}\n---\napiVersion: v1\nkind: ReplicationController\n"
        "metadata: {name: mock, labels: {app: mock}}\nspec:\n  replicas: 1\n"
        "  selector: {app: mock}\n  template:\n"
        "    metadata: {labels: {app: mock}}\n"
        "    spec: {containers: [{name: mock-container, image: nginx, ports: [{"
        "containerPort: 9949, protocol: TCP}]}]}\n"
    ),
    "stream.json": (
        '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"n1"}}\n'
        '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"n2"}}\n'
    ),
    "deep/a.yaml": (
        "apiVersion: v1\nkind: Pod\n"
        "metadata: {name: busybox0, labels: {name: x}}\n"
        "spec: {containers: [{name: k, image: nginx}]}\n"
    ),
    "deep/sub/broken.yaml": (
        "apiVersion: v1\nind: Pod\nmetadata: {name: busybox2}\n"
        "spec: {containers: [{name: k, image: busybox}]}\n"
    ),
    "svc1.yaml": (
        "apiVersion: v1\nkind: Service\nmetadata: {name: a}\n"
        "spec: {clusterIP: 10.96.0.111, ports: [{port: 80}]}\n"
    ),
    "svc2.yaml": (
        "apiVersion: v1\nkind: Service\nmetadata: {name: a}\n"
        "spec: {clusterIP: 10.96.0.112, ports: [{port: 80}]}\n"
    ),
    "half.yaml": (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: foo}\n---\n"
        "apiVersion: example.com/v1\nkind: Bogus\nmetadata: {name: foo}\n"
    ),
    "prefix.yaml": ("apiVersion: v1\nkind: ConfigMap\nmetadata: {generateName: gen-}\n"),
    "review.json": (
        '{"kind":"SubjectAccessReview","apiVersion":"authorization.k8s.io/v1","'
        'spec":{"user":"alice","resourceAttributes":{"verb":"get","resource":"p'
        'ods"}}}'
    ),
    "node0.json": (
        '{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-v1-test","an'
        'notations":{"a":"b"},"resourceVersion":"0"}}'
    ),
    "node.json": ('{"kind":"Node","apiVersion":"v1","metadata":{"name":"node-v1-test"}}'),
    "template.txt": '{{range .items}}{{.metadata.name}}{{"\\n"}}{{end}}',
}

MAKE = ("create -f all.yaml", "create -f gadget.yaml")


def read(name: str) -> list[str]:
    """Parse a list of commands."""
    text = (Path(__file__).parent / "commands" / f"{name}.txt").read_text("utf-8")
    return [line for line in text.splitlines() if line and not line.startswith("#")]


LOOK = read("look")
LISTED = [f"get {what}{wide}" for what in read("list") for wide in ("", " -o wide")]
DESCRIBED = [f"describe {what}" for what in read("describe")]
SLIPS = read("slips")
CHANGE = [*read("files"), *read("change")]
