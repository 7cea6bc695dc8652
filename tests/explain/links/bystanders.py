"""Working apps whose names, labels, claims, Secrets and verbs are one letter from another's."""

import json
import re

from kubelab.api.objects import walk_leaves

BYSTANDER = """
{apiVersion: v1, kind: ConfigMap, metadata: {name: NAME}, data: {NAME: x}}
---
{apiVersion: v1, kind: Secret, metadata: {name: NAME}, stringData: {NAME: x}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: NAME}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: NAME},
 rules: [{apiGroups: [""], resources: [secrets, configmaps], verbs: [list, watch]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: NAME},
 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: NAME},
 subjects: [{kind: ServiceAccount, name: NAME}]}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: NAME},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: NAME},
 spec: {selector: {app: NAME}, ports: [{port: 80}]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: NAME}
spec:
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      serviceAccountName: NAME
      nodeSelector: {NAME: NAME}
      tolerations: [{operator: Exists}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: NAME}}]
      containers:
      - name: web
        image: nginx
        envFrom: [{configMapRef: {name: NAME}}, {secretRef: {name: NAME}}]
        volumeMounts: [{name: data, mountPath: /data}]
"""


def add_bystanders(c, *words):
    """Start one bystander beside each word, and return their names."""
    stems = (re.sub("[^a-z]", "", word.lower()) for word in words)
    names = sorted({f"{stem[:-1]}q" for stem in stems if len(stem) > 2} or ["curio"])
    for name in names:
        c.kubectl(f"label node node-1 {name}={name}")
        c.apply(BYSTANDER.replace("NAME", name))
    c.run(15)
    for name in names:
        c.kubectl(f"exec daemonset/{name} -- sh -c 'echo {name} > /data/file'")
    return names


def observe(c, names):
    """Return the bystanders' pods, data and permissions, and whatever else refers to them."""
    c, seen = c.fork(), []
    others = [one for kind in ("Pod", "RoleBinding", "Ingress") for one in c.list(kind, "default")]
    for name in names:
        account = f"--as=system:serviceaccount:default:{name}"
        pods = c.list("Pod", "default", selector=f"app={name}")
        users = [
            path
            for one in others
            if not one["metadata"]["name"].startswith(name)
            for path, value in walk_leaves(one)
            if value == name
        ]
        seen += [
            [(one["metadata"]["uid"], one["status"]["phase"]) for one in pods],
            str(c.terminal(f"kubectl exec daemonset/{name} -- cat /data/file")),
            str(c.kubectl(f"auth can-i --list {account}")),
            json.dumps(users),
        ]
    return seen
