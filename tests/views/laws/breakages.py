"""Ways to break a working cluster. Those of an app are generated for each of two apps."""

import json
from functools import cache

from kubelab import Cluster

# Each app's namespace, and the host under which the client knows it.
APPS = {"web": ("default", "web"), "api": ("shop", "api.shop")}
ZONE = "kubernetes cluster.local"
HOSTS = "hosts {\n        10.20.0.5 legacy.example\n    }\n    "


def patch_pods(**spec):
    return patch("deployment {app}", {"spec": {"template": {"spec": spec}}})


def patch_container(**fields):
    return patch_pods(containers=[{"name": "nginx", **fields}])


def patch(name, change):
    return f"kubectl -n {{namespace}} patch {name} -p '{json.dumps(change)}'"


def deny(direction, namespace="{namespace}"):
    policy = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": "deny", "namespace": namespace},
        "spec": {"podSelector": {}, "policyTypes": [direction]},
    }
    return f"echo '{json.dumps(policy)}' | kubectl apply -f -"


def edit_corefile(old, new):
    def edit(c):
        text = c.get("ConfigMap", "coredns", namespace="kube-system")["data"]["Corefile"]
        assert old in text
        change = json.dumps({"data": {"Corefile": text.replace(old, new, 1)}})
        c.kubectl(["-n", "kube-system", "patch", "configmap", "coredns", "-p", change])

    return edit


OF_AN_APP = {
    "image": "kubectl -n {namespace} set image deployment {app} nginx=nginx:nope",
    "crash": patch_container(command=["false"]),
    "probe": patch_container(readinessProbe={"tcpSocket": {"port": 81}}),
    "too large": patch_container(resources={"requests": {"cpu": "64"}}),
    "no ConfigMap": patch_container(envFrom=[{"configMapRef": {"name": "gone"}}]),
    "no claim": patch_pods(volumes=[{"name": "a", "persistentVolumeClaim": {"claimName": "gone"}}]),
    "node selector": patch_pods(nodeSelector={"disk": "ssd"}),
    "selector": patch("service {app}", {"spec": {"selector": {"app": "typo"}}}),
    "port": patch("service {app}", {"spec": {"ports": [{"port": 80, "targetPort": 81}]}}),
    "no Service": "kubectl -n {namespace} delete service {app}",
    "no ingress": deny("Ingress"),
    "quota": "kubectl -n {namespace} create quota few --hard=pods=1; skip 2s;"
    "kubectl -n {namespace} scale deployment {app} --replicas=4",
}
OF_THE_CLUSTER = {
    "zone": edit_corefile(ZONE, "kubernetes cluster.locl"),
    "hosts": edit_corefile(ZONE, HOSTS + ZONE),
    "loop": edit_corefile("forward . /etc/resolv.conf", "forward . 127.0.0.1"),
    "DNS port": edit_corefile(".:53", ".:54"),
    "no CoreDNS": "kubectl -n kube-system scale deployment coredns --replicas=0",
    "no kube-dns": "kubectl -n kube-system delete service kube-dns",
    "no egress": deny("Egress", "default"),
    "DNS cut off": deny("Ingress", "kube-system"),
    "no scheduler": "stop scheduler; kubectl scale deployment web --replicas=3",
    "no manager": "stop controller-manager; kubectl scale deployment web --replicas=3",
    "no kubelets": "stop kubelet/node-1; stop kubelet/node-2; kubectl run late --image=redis",
    "cordons": "kubectl cordon node-1 node-2; kubectl scale deployment web --replicas=3",
    "no etcd": "stop etcd-1",
    "no API server": "stop apiserver-1",
}
BREAKAGES = [*(f"{name} of {app}" for name in OF_AN_APP for app in APPS), *OF_THE_CLUSTER]


@cache
def _build_cluster():
    c = Cluster(nodes=2)
    c.kubectl("create namespace shop")
    for app, (namespace, _) in APPS.items():
        c.kubectl(f"-n {namespace} create deployment {app} --image=nginx:1.27 --replicas=2")
        c.kubectl(f"-n {namespace} expose deployment {app} --port=80")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.settle()
    # The views of DNS and of traffic then have an old success to show.
    for _, host in APPS.values():
        assert c.curl("client", f"http://{host}/").status == 200
    c.run(40)
    return c


def break_cluster(breakage):
    """Return a cluster on which a breakage's commands have just returned."""
    c = _build_cluster().fork()
    name, _, app = breakage.partition(" of ")
    action = OF_AN_APP[name] if app else OF_THE_CLUSTER[name]
    if callable(action):
        action(c)
        return c
    if app:
        action = action.replace("{app}", app).replace("{namespace}", APPS[app][0])
    for line in action.split(";"):
        c.terminal(line.strip())
    return c
