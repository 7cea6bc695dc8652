"""A small app, and the edits that harm it although all of its pods stay Ready."""

from functools import cache
from typing import NamedTuple

from kubelab.explain.checkup.record import Harm
from tests.support.boots import fork_settled

API = """
ports: [80]
cpuPerRequest: 12ms
routes:
- {path: /up}
- {path: /, calls: [{url: "tcp://store:6379", required: false, timeout: 500ms}]}
"""
APP = """
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: spare},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: store}
spec:
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec:
      nodeSelector: {kubernetes.io/hostname: node-1}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
      containers:
      - name: redis
        image: redis:7
        args: [--appendonly, "yes"]
        volumeMounts: [{name: data, mountPath: /data}]
---
{apiVersion: v1, kind: Service, metadata: {name: store},
 spec: {selector: {app: store}, ports: [{port: 6379}]}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: guard}
spec:
  podSelector: {matchLabels: {"app": store}}
  ingress: [{ports: [{port: 6379, protocol: TCP}]}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      volumes: [{name: scratch, emptyDir: {sizeLimit: 1Mi}}]
      initContainers:
      - name: fill
        image: busybox
        command: [sh, -c, "echo some text > /scratch/file"]
        volumeMounts: [{name: scratch, mountPath: /scratch}]
      containers:
      - name: server
        image: team/api:1
        resources: {limits: {cpu: 1000m}}
        readinessProbe: {httpGet: {path: /up, port: 80}, periodSeconds: 2}
---
{apiVersion: v1, kind: Service, metadata: {name: api},
 spec: {selector: {app: api}, ports: [{port: 80}]}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: api},
 spec: {maxUnavailable: 1, selector: {matchLabels: {"app": api}}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: postman}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader},
 rules: [{apiGroups: [""], resources: [configmaps], verbs: [get, list]}]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: reads},
 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader},
 subjects: [{kind: ServiceAccount, name: postman}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mailer}
spec:
  selector: {matchLabels: {app: mailer}}
  template:
    metadata: {labels: {app: mailer}}
    spec:
      serviceAccountName: postman
      terminationGracePeriodSeconds: 1
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {'app': store}}}
      containers:
      - name: worker
        image: bitnami/kubectl
        command: [sh, -c, "while true; do kubectl get configmaps; sleep 15; done"]
"""
MOUNT = "volumeMounts: [{name: data, mountPath: /data}]"
ACCOUNT = "serviceAccountName: postman"
LOST = "Deployment store no longer has its data at /data"


class Case(NamedTuple):
    old: str
    new: str
    harm: Harm
    subject: str
    phrases: tuple[str, ...]


CASES = {
    "unmounted": Case(
        MOUNT, "", Harm.LOST_DATA, "deployment/store", (LOST, "still on claim data, which it no")
    ),
    "emptyDir": Case(
        "persistentVolumeClaim: {claimName: data}",
        "emptyDir: {}",
        Harm.LOST_DATA,
        "deployment/store",
        (LOST, "still on claim data"),
    ),
    "other claim": Case(
        "claimName: data", "claimName: spare", Harm.LOST_DATA, "service/store", ("on claim data",)
    ),
    "other path": Case(
        "mountPath: /data", "mountPath: /date", Harm.LOST_DATA, "deployment/store", ("at /date",)
    ),
    "subPath": Case(
        "mountPath: /data",
        "mountPath: /data, subPath: redis",
        Harm.LOST_DATA,
        "deployment/store",
        (LOST, "only the subPath redis"),
    ),
    "limit": Case(
        "cpu: 1000m", "cpu: 100m", Harm.SLOW, "service/api", ("instead of 1", "CPU limit of 100m")
    ),
    "cut off": Case(
        "protocol: TCP", "protocol: SCTP", Harm.SLOW, "service/api", ("tcp://store:6379", "guard")
    ),
    "evicted": Case(
        "sizeLimit: 1Mi",
        "sizeLimit: 1m",
        Harm.DOWN,
        "deployment/api",
        ("keeps evicting", 'exceeds the limit "1m"'),
    ),
    "verb": Case(
        "verbs: [get, list]",
        "verbs: [get]",
        Harm.DENIED,
        "deployment/mailer",
        ("mailer list configmaps", "Role reader"),
    ),
    "account": Case(
        ACCOUNT,
        "serviceAccountName: default",
        Harm.DENIED,
        "deployment/mailer",
        ("no RoleBinding gives ServiceAccount default",),
    ),
    "token": Case(
        ACCOUNT,
        f"{ACCOUNT}\n      automountServiceAccountToken: false",
        Harm.DENIED,
        "deployment/mailer",
        ("automountServiceAccountToken is false",),
    ),
    "selector": Case(
        "'app': store",
        "app: stroe",
        Harm.IDLE_RULE,
        "deployment/mailer",
        ("has no effect", "app=stroe", "app=store"),
    ),
    "topology": Case(
        "topologyKey: kubernetes.io/hostname",
        "topologyKey: topology.kubernetes.io/zone",
        Harm.IDLE_RULE,
        "deployment/mailer",
        ("has no effect", "no node has the label topology.kubernetes.io/zone"),
    ),
    "budget": Case(
        '"app": api', "ap: api", Harm.IDLE_RULE, "deployment/api", ("has no effect", "ap=api")
    ),
    "policy": Case(
        '"app": store',
        "app: stor",
        Harm.IDLE_RULE,
        "deployment/store",
        ("NetworkPolicy guard selects app=stor,", "has no effect"),
    ),
}


@cache
def _start():
    c = fork_settled(nodes=2)
    c.add_image("team/api", API)
    c.apply(APP)
    c.run(20)
    c.kubectl("exec deploy/store -- redis-cli set seats 90")
    c.load.start("http://api/", rps=5)
    c.run(10)
    return c


def start():
    """Return the working app, with data in its store and a load."""
    return _start().fork()


def harm(case):
    c = start()
    assert APP.count(case.old) == 1
    c.apply(APP.replace(case.old, case.new))
    c.run(45 if case.harm is Harm.DOWN else 25)
    return c
