"""The Deployments of the lessons and of the practice bank, and mistakes to plant in them."""

import json
from functools import cache
from pathlib import Path
from typing import NamedTuple

import kubelab.learn
from kubelab.api.formats import manifests
from kubelab.api.helpers.nodeaffinity import REQUIRED
from tests.tools.oncall.broken import VOLUME, claim, make

LEARN = Path(kubelab.learn.__file__).parent
# A workload with any of these needs other objects, or certain nodes.
DEPENDENCIES = ("Ref", "volumes", "nodeSelector", "nodeName", "ffinity", "ClassName", "Account")


@cache
def list_workloads():
    """Return the distinct Deployments that run by themselves, as JSON."""
    found = {}
    for path in sorted([*LEARN.glob("core_lessons/*/*.yaml"), *LEARN.glob("packs/**/ck*/*.yaml")]):
        text = path.read_text(encoding="utf-8")
        if "\nkind: Deployment" not in text or "$" in text:
            continue
        # That lesson's workloads already have a mistake, which would hide the planted one.
        if path.parent.name == "ops-troubleshooting":
            continue
        for obj in manifests.load(text):
            if obj["kind"] == "Deployment" and "namespace" not in obj["metadata"]:
                spec = json.dumps(obj["spec"]["template"]["spec"])
                if not any(word in spec for word in DEPENDENCIES):
                    found.setdefault(spec, json.dumps(obj))
    return list(found.values())


class Mistake(NamedTuple):
    """The words that name a setting, the steps that prepare for it, and the fields that have it."""

    setting: str
    steps: tuple = ()
    pod: dict = {}
    container: dict = {}
    kind: str = "Deployment"

    def plant(self, workload):
        obj = json.loads(workload)
        template = obj["spec"]["template"]
        selector = {"matchLabels": template["metadata"]["labels"]}
        template["spec"] |= self.pod
        first = template["spec"]["containers"][0]
        for probe in ("readinessProbe", "livenessProbe", "startupProbe"):
            first.pop(probe, None)
        first |= self.container
        obj["kind"], obj["spec"] = self.kind, {"selector": selector, "template": template}
        if self.kind == "Job":
            template["spec"]["restartPolicy"] = "Never"
            obj["apiVersion"], obj["spec"] = "batch/v1", {"template": template, "backoffLimit": 0}
        return obj


def _run(script):
    return {"image": "busybox", "command": ["sh", "-c", script], "args": []}


def _request(**amounts):
    return {"resources": {"requests": amounts, "limits": amounts}}


def _mount(**source):
    return {"volumes": [{"name": "data", **source}]}


def _in_shop(what):
    return "create namespace shop", f"create -n shop {what}"


TAINT = ("taint nodes --all example.com/team=ml:NoSchedule",)
MENU = "run menu --image=nginx --labels=app=menu"
HEADLESS = MENU, "create service clusterip menu --clusterip=None --tcp=8080:80"
ZONE = {"matchExpressions": [{"key": "rack", "operator": "In", "values": ["r7"]}]}
PEER = {"labelSelector": {"matchLabels": {"app": "memo"}}, "topologyKey": "kubernetes.io/hostname"}
SPREAD = {"maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule"}
LIMITS = make("LimitRange", "big", limits=[{"type": "Container", "default": {"cpu": "9"}}])
DISK = make("PersistentVolume", "disk", **VOLUME), claim("data", "5Gi", storageClassName="")
SSD = {"nodeSelector": {"disk": "ssd"}}
WAIT = {"initContainers": [{"name": "wait", **_run("until nslookup menu; do sleep 5; done")}]}
SERVER = {"image": "nginx", "command": [], "args": []}
ELSEWHERE = "does not exist in namespace default, only in shop"
DATA = _mount(persistentVolumeClaim={"claimName": "data"})
MOUNTED = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
HOST = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["worker-a"]}
AFFINITY = {"required": {"nodeSelectorTerms": [{"matchExpressions": [HOST]}]}}
LATE = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "local"}}
LATE |= {"provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}


def _place_volume(name):
    spec = {**VOLUME, "nodeAffinity": AFFINITY, "storageClassName": name}
    return make("PersistentVolume", "disk", **spec), claim("data", "1Gi", storageClassName=name)


MISTAKES = {
    "selector": Mistake("lack the label disk=ssd", pod=SSD),
    "host": Mistake("no Service is named menus", container=_run("wget http://menus")),
    "daemon's taint": Mistake("example.com/team=ml", TAINT, kind="DaemonSet"),
    "headless": Mistake("nothing maps port 8080", HEADLESS, container=_run("wget menu:8080")),
    "taint": Mistake("example.com/team=ml", TAINT),
    "daemon's selector": Mistake("disk=ssd", pod=SSD, kind="DaemonSet"),
    "daemon's request": Mistake("requested 9 CPU", container=_request(cpu="9"), kind="DaemonSet"),
    "memory": Mistake("requested 500Gi memory", container=_request(memory="500Gi")),
    "device": Mistake("1 example.com/gpu", container=_request(**{"example.com/gpu": "1"})),
    "default request": Mistake("LimitRange set the cpu", (LIMITS,), container={"resources": {}}),
    "node affinity": Mistake(
        "rack=r7", pod={"affinity": {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [ZONE]}}}}
    ),
    "pod affinity": Mistake("app=memo", pod={"affinity": {"podAffinity": {REQUIRED: [PEER]}}}),
    "spread": Mistake("no rack label", pod={"topologySpreadConstraints": [SPREAD]}),
    "gate": Mistake("approval", pod={"schedulingGates": [{"name": "approval"}]}),
    "volume": Mistake("has 1Gi", DISK, _mount(persistentVolumeClaim={"claimName": "data"})),
    "ConfigMap": Mistake(
        f"ConfigMap prices {ELSEWHERE}",
        _in_shop("configmap prices"),
        container={"envFrom": [{"configMapRef": {"name": "prices"}}]},
    ),
    "Secret": Mistake(
        f"Secret key {ELSEWHERE}",
        _in_shop("secret generic key"),
        _mount(secret={"secretName": "key"}),
        {"volumeMounts": [{"name": "data", "mountPath": "/key"}]},
    ),
    "account": Mistake(
        "ServiceAccount scout in namespace default, and it is in shop",
        _in_shop("serviceaccount scout"),
        {"serviceAccountName": "scout"},
    ),
    "pull policy": Mistake("imagePullPolicy is Never", container={"imagePullPolicy": "Never"}),
    "command": Mistake("exit 7", container=_run("exit 7")),
    "last words": Mistake("set DB_URL", container=_run("wget stats; echo set DB_URL; false")),
    "finishes": Mistake("restartPolicy Always", container=_run("echo hello")),
    "port": Mistake(
        "has no port 81", (MENU, "expose pod menu --port=80"), container=_run("wget -T 2 menu:81")
    ),
    "job's host": Mistake("no Service is named menus", container=_run("wget menus"), kind="Job"),
    "init": Mistake("the Service is in shop", _in_shop("service clusterip menu --tcp=80"), WAIT),
    "nslookup": Mistake(
        "nslookup exits with code 1", ("create service clusterip menu --tcp=80",), WAIT
    ),
    "pinned claim": Mistake(
        "nodeName: node-2", (claim("data", "1Gi"),), DATA | {"nodeName": "node-2"}, MOUNTED
    ),
    "volume's node": Mistake("hostname=worker-a", _place_volume(""), DATA),
    "late volume's node": Mistake("hostname=worker-a", (LATE, *_place_volume("local")), DATA),
    "outside host": Mistake(
        "internet has only example.com", (), {"dnsPolicy": "Default"}, _run("wget info.cern.ch")
    ),
    "outside address": Mistake(
        "93.184.216.34 is not simul", container=_run("wget -T 2 93.184.216.34")
    ),
    "probe's port": Mistake(
        "port 81, and the pod listens on 80",
        container={**SERVER, "readinessProbe": {"tcpSocket": {"port": 81}}},
    ),
    "probe's path": Mistake(
        "/alive", container={**SERVER, "livenessProbe": {"httpGet": {"port": 80, "path": "/alive"}}}
    ),
}
