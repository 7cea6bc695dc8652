"""Whatever changes in a cluster, the routes that a load keeps equal those that it finds afresh."""

from random import Random

import pytest

from kubelab import Cluster
from kubelab.addons.ingress import nginx
from kubelab.addons.load.routing import NotReady, Router
from tests.addons.ingress.scene import CERTIFICATES
from tests.addons.load.apps import deploy, pods
from tests.addons.load.test_routing import DENY_ALL, set_mode
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

# The URL of its call comes from a file, and goes to `web` unless a change says otherwise.
FRONT = """
ports: [8080]
files: {/tmp/backend: web}
entrypoint: [app]
format: 2
routes: [{path: /, calls: [{url: "http://{{ file /tmp/backend }}/"}]}]
"""
SECRET = "kubectl create secret tls door --cert={0}.crt --key={0}.key"
COMMANDS = (
    "kubectl exec deploy/front -- sh -c 'printf static > /tmp/backend'",
    "kubectl exec deploy/static -- nginx -s stop",
    "kubectl scale deployment web --replicas=0",
    "kubectl scale deployment web --replicas=3",
    "kubectl rollout restart deployment front",
    "kubectl set env deployment/web FAIL_AFTER=4",
    "kubectl set env deployment/web CRASH_AFTER=6 START_DELAY=2",
    "kubectl delete service web; kubectl expose deployment web --port=80 --target-port=8080",
    "kubectl delete service static",
    """kubectl patch service web -p '{"spec": {"ports": [{"port": 80, "targetPort": 81}]}}'""",
    "kubectl scale deployment coredns -n kube-system --replicas=0",
    "kubectl exec deploy/front -- sh -c 'echo nameserver 192.0.2.53 > /etc/resolv.conf'",
    "kubectl exec deploy/static -- rm /usr/share/nginx/html/index.html",
    "kubectl delete ingress door; kubectl create ingress door --class=nginx --rule=/*=web:80,tls",
    "kubectl annotate ingress door nginx.ingress.kubernetes.io/rewrite-target=/missing",
    "kubectl delete secret door; " + SECRET.format("other"),
    "kubectl delete networkpolicy --all",
    """kubectl patch service static -p '{"spec": {"sessionAffinity": "ClientIP"}}'""",
)
CHANGES = (
    *(lambda c, line=line: c.terminal(line, pause=0) for line in COMMANDS),
    lambda c: c.apply(DENY_ALL),
    lambda c: set_mode(c, "nftables"),
    lambda c: set_mode(c, "ipvs"),
    lambda c: [c.faults.kill_container(pod, "app") for pod in pods(c)[:1]],
    lambda c: c.faults.set_latency("kernel/node-1", "kernel/node-2", 0.05),
    lambda c: c.faults.partition(["node-2"]),
    lambda c: c.faults.stop("kube-proxy/node-1"),
    lambda c: c.faults.stop_node("node-2"),
    lambda c: c.faults.heal(),
)


@pytest.fixture(scope="module")
def loaded():
    c = deploy(Cluster(2), replicas=2)
    c.apply(nginx.MANIFEST)
    c.add_image("front", FRONT)
    for name, port in (("front", 8080), ("static", 80)):
        c.kubectl(f"create deployment {name} --image={'nginx' if port == 80 else name}")
        c.kubectl(f"expose deployment {name} --port=80 --target-port={port}")
    c.terminal(
        "\n".join((CERTIFICATES["right"], CERTIFICATES["other"], SECRET.format("right"))), pause=0
    )
    c.settle()
    c.kubectl("create ingress door --class=nginx --rule=shop.example.com/*=static:80,tls=door")
    c.settle()
    address = c.get("Ingress", "door")["status"]["loadBalancer"]["ingress"][0]["ip"]
    host = {"Host": "shop.example.com"}
    c.load.start(f"https://{address}/", 5, name="door", source="internet", headers=host)
    c.load.start("http://front/", 5, name="front", keepalive=True)
    c.load.start("http://static/", 5, name="static")
    c.run(3)
    assert all(c.load.stats(name, last=1).errors == 0 for name in ("door", "front", "static"))
    return c


def list_routes(c, *, afresh):
    """Return the routes of all loads and of the calls behind them, as a fork finds them."""
    generator = c.fork().world.components["load"]
    if afresh:
        kept, generator.router = generator.router, Router(generator)
        # A client keeps a name's addresses for some seconds on purpose, and a lookup takes events.
        generator.router.lookups, generator.router.known_names = kept.lookups, kept.known_names
    routes, pending = {}, [load.destination for load in generator.loads.values()]
    while pending:
        if (destination := pending.pop()) and destination.key not in routes:
            try:
                route = generator.router.route(destination)
            except NotReady:
                continue
            # The hops show the source port of one connection. The matched rules remain.
            targets = [one._replace(path=one.path._replace(hops=())) for one in route.targets]
            routes[destination.key] = (targets, route.thresholds)
            pending += [callee for target in route.targets for _, callee in target.calls]
    return routes


@pytest.mark.parametrize("seed", mark_others(range(len(CHANGES)), "sweep", keep=1))
def test_a_kept_route_equals_a_new_one_after_generated_changes(loaded, seed, monkeypatch):
    get_target, reused = Router._get_target, []

    def get_checked_target(router, path, destination):
        known = [one.target for targets in router.targets.values() for one in targets.values()]
        target = get_target(router, path, destination)
        if any(target is one for one in known):
            reused.append(target)
            # A copy of the cache, so that the check does not renew what it checks.
            kept, router.targets = router.targets, {}
            assert target == router._build_target(path, destination)
            router.targets = kept
        return target

    monkeypatch.setattr(Router, "_get_target", get_checked_target)
    c, chance = loaded.fork(), Random(seed)
    # Each change comes first for one seed, while all routes still work.
    for change in (CHANGES[seed], *chance.sample(CHANGES, 4)):
        c.run(1.5)
        change(c)
        for seconds in (0.01, 0.2, 1, 1 + 4 * chance.random()):
            c.run(seconds)
            assert list_routes(c, afresh=False) == list_routes(c, afresh=True)
    assert reused


def test_an_annotated_cost_applies_to_a_running_load_within_a_second(loaded):
    c = loaded.fork()
    c.kubectl("annotate pod -l app=static kubelab.io/cpu-per-request=20ms")
    c.run(2)
    assert c.load.stats("static", last=1).p50 == pytest.approx(0.02, rel=0.1)
