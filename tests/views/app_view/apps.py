"""Generated apps of different shapes, and faults to plant in them."""

import json
import random
from functools import cache

from kubelab.addons.ingress import nginx
from tests.support.boots import fork_settled

PASSWORD = "hunter2-db"
NAMES = ("web", "api", "orders", "cart", "search", "payments", "stock", "recommendations")
NAMES += ("mail", "ads", "shipping", "currency", "reviews", "images", "tax", "users")
FAULTS = ("none", "policy", "scale", "image", "selector", "port", "host", "cpu", "errors", "node")


def choose_calls(seed, size):
    """Return whom each workload calls. Every one but the first has a caller before it."""
    chance, names = random.Random(seed), NAMES[:size]
    calls = {name: [] for name in names}
    for at, name in enumerate(names[1:], 1):
        for caller in chance.sample(names[:at], min(at, chance.choice((1, 1, 2)))):
            calls[caller].append(name)
    return calls


def add_workload(c, name, image, env=(), replicas=1):
    labels = {"app": name}
    variables = [{"name": key, "value": value} for key, value in dict(env).items()]
    template = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "app", "image": image, "env": variables}]},
    }
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    c.apply(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    )


def build_app(calls, *, has_ingress=False, has_worker=True):
    """Start an app with a load on its first workload, and a worker that only names the last."""
    c = fork_settled(nodes=2)
    if has_ingress:
        c.apply(nginx.MANIFEST)
        c.settle()
    for name, targets in calls.items():
        urls = [{"url": f"{{{{ env.{one.upper()}_URL }}}}/", "timeout": "1s"} for one in targets]
        route = {"path": "/", "calls": urls}
        c.add_image(f"team/{name}", {"ports": [80], "cpuPerRequest": "8ms", "routes": [route]})
        env = {f"{one.upper()}_URL": f"http://{one}" for one in targets}
        add_workload(c, name, f"team/{name}:1", env)
        c.kubectl(f"expose deployment {name} --port=80")
    first, *_, last = calls
    if has_worker:
        c.add_image("team/worker", {})
        env = {"QUEUE_URL": f"amqp://guest:{PASSWORD}@{last}:80/jobs", "QUEUE_PASSWORD": first}
        add_workload(c, "worker", "team/worker", env)
    if has_ingress:
        c.kubectl(f"create ingress site --class=nginx --rule='shop.example.com/*={first}:80'")
    c.run(70 if has_ingress else 8)
    if has_ingress:
        address = c.get("ingress/site")["status"]["loadBalancer"]["ingress"][0]["ip"]
        host = {"Host": "shop.example.com"}
        c.load.start(f"http://{address}/", rps=8, source="internet", headers=host)
    else:
        c.load.start(f"http://{first}/", rps=8)
    c.run(5)
    return c


@cache
def start_app(seed):
    calls = choose_calls(seed, 2 + seed % 5)
    return build_app(calls, has_ingress=seed % 3 == 2), calls


def plant(c, fault, victim, calls):
    """Harm one workload, which is never the first."""
    if fault == "policy":
        spec = {"podSelector": {"matchLabels": {"app": victim}}}
        head = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
        c.apply({**head, "metadata": {"name": "lock"}, "spec": spec})
    elif fault == "scale":
        c.kubectl(f"scale deployment {victim} --replicas=0")
    elif fault == "image":
        c.kubectl(f"set image deployment/{victim} app=nginx:no-such-tag")
    elif fault == "selector":
        c.kubectl(f"set selector service {victim} app={victim}x")
    elif fault == "port":
        patch = json.dumps({"spec": {"ports": [{"port": 80, "targetPort": 81}]}})
        c.kubectl(f"patch service {victim} --type=merge -p '{patch}'")
    elif fault == "host":
        caller = next(name for name, targets in calls.items() if victim in targets)
        c.kubectl(f"set env deployment/{caller} {victim.upper()}_URL=http://elsewhere")
    elif fault == "cpu":
        c.kubectl(f"set resources deployment/{victim} --limits=cpu=80m")
    elif fault == "errors":
        c.add_image(f"team/{victim}:2", {"ports": [80], "errorRate": "50%"})
        c.kubectl(f"set image deployment/{victim} app=team/{victim}:2")
    elif fault == "node":
        c.faults.stop_node(c.list("Pod", selector=f"app={victim}")[0]["spec"]["nodeName"])
