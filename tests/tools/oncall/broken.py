"""Broken clusters, like those of bug reports, CKA troubleshooting tasks and lab sheets.

Each row has the steps that break a cluster, the object to diagnose, the expected state, and the
phrases that name the root cause. A step is a kubectl command, a manifest, a number of seconds or a
function. The cluster has three nodes, the Deployment and Service `web`, and the pod `client`.
"""

import json

from kubelab import Cluster
from kubelab.addons.ingress.nginx import MANIFEST


def build(**options):
    c = Cluster(**options)
    c.kubectl("create deployment web --image=nginx --replicas=2")
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep 86400")
    c.settle()
    return c


def play(c, steps):
    for step in steps:
        if isinstance(step, int):
            c.run(step)
        elif isinstance(step, str):
            c.kubectl(step)
        elif isinstance(step, dict):
            c.apply(step)
        else:
            step(c)


def make(kind, name, api="v1", **spec):
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, "spec": spec}


def patch(what, **spec):
    return f"patch {what} -p '{json.dumps({'spec': spec})}'"


def template(**spec):
    return patch("deployment web", template={"spec": spec})


def nginx(**fields):
    return template(containers=[{"name": "nginx", **fields}])


def policy(app, **spec):
    selector = {"matchLabels": app}
    return make("NetworkPolicy", "deny", "networking.k8s.io/v1", podSelector=selector, **spec)


def shell(script, name="a"):
    return {"name": name, "image": "busybox", "command": ["sh", "-c", script]}


def claim(name, size="1Gi", **spec):
    wanted = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}
    return make("PersistentVolumeClaim", name, **wanted, **spec)


def mount(name):
    return template(volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}])


def stop(*components):
    return lambda c: [c.faults.stop(name) for name in components]


def stop_node_of(pod):
    return lambda c: c.faults.stop_node(c.get("Pod", pod)["spec"]["nodeName"])


def on(node, command):
    return lambda c: c.shell(node, command)


def target_port(port):
    return patch("service web", ports=[{"port": 80, "targetPort": port}])


KUBELETS = [f"kubelet/node-{number}" for number in (1, 2, 3)]
DB = {
    "metadata": {"labels": {"app": "db"}},
    "spec": {"containers": [{"name": "a", "image": "redis"}]},
}
DATABASE = make(
    "StatefulSet", "db", "apps/v1", selector={"matchLabels": {"app": "db"}}, template=DB
)
METRICS = {
    "group": "a.example.com",
    "version": "v1",
    "groupPriorityMinimum": 9,
    "versionPriority": 9,
}
METRICS["service"] = {"name": "gone", "namespace": "default"}
VOLUME = {
    "capacity": {"storage": "1Gi"},
    "accessModes": ["ReadWriteOnce"],
    "hostPath": {"path": "/d"},
}
NO_DNS = "scale deployment coredns -n kube-system --replicas=0"
WAITER = make(
    "Pod",
    "waiter",
    initContainers=[shell("until nslookup db; do sleep 2; done", "wait")],
    containers=[{"name": "a", "image": "nginx"}],
)

DEFAULT = {
    "wrong targetPort": (
        [target_port(8080), 5],
        ("svc/web", "Degraded", "nothing listens on the targetPort 8080", "listens on 80/TCP"),
    ),
    "wrong targetPort, asked of the Deployment": (
        [target_port(8080), 5],
        ("deploy/web", "Degraded", "nothing listens on the targetPort 8080"),
    ),
    "unknown port name": ([target_port("http"), 5], ("svc/web", "Degraded", "http names no port")),
    "selected pod does not serve": (
        ["label pod client app=web", 5],
        ("svc/web", "Degraded", "targetPort 80/TCP in client,", "listens on no port"),
    ),
    "local traffic policy": (
        [patch("service web", type="NodePort", externalTrafficPolicy="Local"), 5],
        ("svc/web", "Degraded", "no endpoint on node-2", "traffic policy is Local"),
    ),
    "ingress policy": (
        [policy({"app": "web"}, policyTypes=["Ingress"]), 5],
        (
            "svc/web",
            "Degraded",
            "from pod default/client",
            "a NetworkPolicy drops",
            "NetworkPolicy deny",
        ),
    ),
    "egress policy forgets DNS": (
        [policy({"run": "client"}, policyTypes=["Egress"], egress=[{"ports": [{"port": 80}]}]), 5],
        (
            "client",
            "Degraded",
            "cannot be resolved",
            "deny allows only traffic to anywhere on port 80",
        ),
    ),
    "stopped kube-proxy": (
        [stop("kube-proxy/node-2"), "expose deployment web --name=new --port=80", 5],
        ("svc/new", "Degraded", "kube-proxy on node-2 is stopped"),
    ),
    "no DNS pods": ([NO_DNS, 20], ("svc/web", "Degraded", "coredns is scaled to zero")),
    "host network without cluster DNS": (
        [make("Pod", "host", hostNetwork=True, containers=[shell("sleep 999")]), 10],
        ("host", "Degraded", "hostNetwork: true"),
    ),
    "init container waits for a Service in another namespace": (
        ["create namespace shop", "create service clusterip db --tcp=80 -n shop", WAITER, 20],
        ("waiter", "Starting", "This pod searches default, and the Service is in shop"),
    ),
    "client uses the wrong port": (
        [make("Pod", "app", containers=[shell("wget -T 2 -O- web:8080")]), 40],
        ("app", "", "Service web has no port 8080/TCP"),
    ),
    "Ingress with a wrong backend port": (
        ["create ingress web --class=nginx --rule=/=web:8080"],
        ("ingress/web", "Degraded", "has no port 8080", "no controller has given it an address"),
    ),
    "Ingress without a rewrite": (
        [lambda c: c.apply(MANIFEST), 60, "create ingress web --class=nginx --rule=/a*=web:80", 90],
        ("ingress/web", "Degraded", "/a: ", "HTTP 404. The response comes from pod web-"),
    ),
    "old pod holds the host port": (
        [
            "cordon node-2 node-3",
            "scale deployment web --replicas=1",
            nginx(ports=[{"containerPort": 80, "hostPort": 80}]),
            20,
            "set image deployment web nginx=nginx:1.27",
            20,
        ],
        ("deploy/web", "Degraded", "own old pods are in the way", "set maxUnavailable to 1"),
    ),
    "kubelet rejects the pods": (
        [template(nodeName="node-1"), 10, nginx(resources={"requests": {"cpu": "64"}}), 2],
        ("deploy/web", "Degraded", "OutOfcpu", "without asking the scheduler"),
    ),
    "wrong readiness port": (
        [nginx(readinessProbe={"httpGet": {"port": 8080}}), 30],
        ("deploy/web", "Degraded", "readiness probe", "on port 8080", "listens on 80/TCP"),
    ),
    "liveness probe kills": (
        [nginx(livenessProbe={"httpGet": {"port": 80, "path": "/healthz"}}), 100],
        ("deploy/web", "Degraded", "liveness probe", "/healthz", "404"),
    ),
    "database without a password": (
        ["run db --image=postgres", 30],
        ("db", "", "password is not specified"),
    ),
    "command that finishes": (
        ["run once --image=busybox -- echo hi", 30],
        ("once", "", "restartPolicy Always"),
    ),
    "missing StorageClass": (
        [claim("data", storageClassName="fast"), mount("data"), 20],
        ("deploy/web", "Degraded", "StorageClass fast does not exist"),
    ),
    "volume too small": (
        [make("PersistentVolume", "disk", **VOLUME), claim("big", "5Gi", storageClassName=""), 5],
        ("pvc/big", "Pending", "asks for size 5Gi", "volume disk has 1Gi"),
    ),
    "failing CronJob": (
        ["create cronjob sync --image=busybox --schedule='* * * * *' -- sh -c 'exit 7'", 100],
        ("cronjob/sync", "Degraded", "code 7"),
    ),
    "StatefulSet on a dead node": (
        [DATABASE, 10, stop_node_of("db-0"), 400],
        ("sts/db", "Degraded", "db-0", "Terminating", "is powered off"),
    ),
    "all kubelets cut off": (
        [lambda c: c.faults.partition(KUBELETS, ["apiserver-1"]), 90],
        ("deploy/web", "Degraded", "no pods are evicted", "network partition"),
    ),
    "unavailable APIService": (
        [
            make("APIService", "v1.a.example.com", "apiregistration.k8s.io/v1", **METRICS),
            "create namespace old",
            5,
            "delete namespace old --wait=false",
            20,
        ],
        ("namespace/old", "Terminating", "Repair or delete APIService v1.a.example.com"),
    ),
    "controller without permissions": (
        [
            "delete clusterrolebinding system:controller:deployment-controller",
            "create deployment new --image=nginx",
            10,
        ],
        ("deploy/new", "Degraded", "deployment-controller", "cannot update resource"),
    ),
    "quota, while the controller still retries often": (
        ["create quota small --hard=pods=3", 2, "scale deployment web --replicas=4", 2],
        ("deploy/web", "Degraded", "exceeded quota: small", "raise the quota small to pods=5"),
    ),
    "stopped controller manager": (
        [stop("controller-manager"), "scale deployment web --replicas=3", 5],
        ("deploy/web", "Degraded", "controller manager is stopped"),
    ),
    "stopped kubelet, not noticed yet": (
        [stop(*KUBELETS), 5],
        ("deploy/web", "Degraded", "kubelet on node-", "is stopped"),
    ),
}

THREE_MEMBERS = {
    f"no quorum, asked of {what}": ([stop("etcd-2", "etcd-3"), 5], (what, "Degraded", "no quorum"))
    for what in ("deploy/web", "node/node-1", "svc/web")
}

MANIFESTS = "/etc/kubernetes/manifests"
RESTART_KUBELET = on("node-1", "systemctl restart kubelet")
KUBEADM = {
    "misspelled scheduler flag": (
        [
            on(
                "control-plane",
                f"sed -i s/--leader-elect/--leader-elekt/ {MANIFESTS}/kube-scheduler.yaml",
            ),
            60,
            "run new --image=nginx",
            5,
        ],
        ("new", "NoScheduler", "leader-elekt"),
    ),
    "moved controller manager manifest": (
        [
            on("control-plane", f"mv {MANIFESTS}/kube-controller-manager.yaml /tmp"),
            60,
            "scale deployment web --replicas=3",
        ],
        ("deploy/web", "Degraded", "kube-controller-manager.yaml is missing"),
    ),
    "wrong etcd port": (
        [on("control-plane", f"sed -i s/:2379/:2399/ {MANIFESTS}/kube-apiserver.yaml"), 90],
        ("deploy/web", "Degraded", "API server is stopped", "2399"),
    ),
    "kube-proxy cannot start": (
        [
            "delete configmap kube-proxy -n kube-system",
            "delete pod -n kube-system -l k8s-app=kube-proxy",
            20,
            "expose deployment web --name=new --port=80",
            5,
        ],
        ("svc/new", "Degraded", "no pod runs kube-proxy", "ConfigMap kube-system/kube-proxy"),
    ),
    "wrong API server port for the kubelet": (
        [on("node-1", "sed -i s/6443/6553/ /etc/kubernetes/kubelet.conf"), RESTART_KUBELET, 70],
        ("node/node-1", "NotReady", ":6553"),
    ),
    "broken kubelet configuration": (
        [
            on("node-1", "sed -i s/ca.crt/CA.crt/ /var/lib/kubelet/config.yaml"),
            RESTART_KUBELET,
            70,
        ],
        ("node/node-1", "NotReady", "CA.crt"),
    ),
}

CLUSTERS = {
    "default": ({"nodes": 3}, DEFAULT),
    "three members": ({"nodes": 1, "etcd": 3}, THREE_MEMBERS),
    "kubeadm": ({"nodes": 1, "control_plane": "kubeadm"}, KUBEADM),
}
