"""Images as data, in a notebook and in a practice pack, and the demo shop."""

import pytest

import kubelab
from kubelab import Cluster
from kubelab.learn.packs import packs
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.stage import Stage
from kubelab.node.runtime.custom_images import description
from tests.node.programs.apps.conftest import Lab

WEB = """
ports: [80]
startup: 10s
memory: 200Mi
env: {COLOR: blue}
files: {/etc/motd: hello}
logs: ["starting {{ image.tag }}"]
missingTags: [1.10]
routes:
- path: /
  body: "{{ env.COLOR }} {{ file /etc/motd }} {{ pod.name }}"
  log: "got {{ request.path }}"
- {path: /slow/*, delay: 2s, status: 202}
"""


def test_a_description_sets_the_behavior(lab):
    lab.c.add_image("web", WEB)
    lab.run("web", port=80, env=[{"name": "COLOR", "value": "{{ pod.ip }}"}])
    assert lab.get("web").error
    lab.c.run(10)
    assert lab.get("web").body == "{{ pod.ip }} hello web"
    slow = lab.get("web/slow/x")
    assert slow.status == 202 and 2 < slow.elapsed_ns / 1e9 < 2.1
    assert lab.get("web/other").status == 404
    assert lab.logs("web").splitlines() == ["starting 1", "listening on port 80", "got /"]
    assert lab.c.kubectl("exec web -- cat /etc/motd") == "hello"


def test_missing_tags_and_memory(lab):
    lab.c.add_image("web", WEB)
    lab.run("old", image="web:1.10")
    assert lab.status("old")["state"]["waiting"]["reason"] in ("ErrImagePull", "ImagePullBackOff")
    lab.run("small", image="web:1.1", resources={"limits": {"memory": "100Mi"}})
    assert lab.exit_code("small") == 137


def test_a_tag_can_have_its_own_description(lab):
    lab.c.add_image("web", {"ports": [80]})
    lab.c.add_image("web:2", {"requiredEnv": ["KEY"]})
    node = lab.c.add_nodes()[0]
    lab.c.settle()
    lab.run("web", port=80, spec={"nodeName": node})
    lab.run("new", image="web:2")
    assert lab.get("web").body == "web\n"
    assert lab.exit_code("new") == 1 and "KEY is not set" in lab.logs("new")


def test_hollow_nodes_run_custom_images():
    c = Cluster(nodes=200)
    c.add_image("web", {"logs": ["mine"]})
    c.kubectl("run web --image=web")
    c.run(20)
    assert c.kubectl("logs web") == "mine\n"


def test_a_cycle_of_calls_ends(lab):
    calls = [{"url": "http://loop/", "required": False}] * 3
    lab.c.add_image("loop", {"ports": [80], "routes": [{"path": "/", "calls": calls}]})
    lab.run("loop", port=80)
    assert lab.get("loop").status == 200 and "cycle" in lab.logs("loop")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("ports: [80]\nroute: []", ":2: 'route' is not a field.*did you mean `routes`"),
        ("ports:\n- 80\n- 70000", ":3: a port must be an integer from 1 to 65535"),
        ("\nstartup: soon", ":2: `startup` must be a time"),
        ("ports: [80]\nroutes:\n- body: x", ":3: a route needs `path`"),
        ("routes:\n- path: /", ":2: list this route's port"),
        ("ports: [80]\nroutes:\n- path: /\n  body: '{{ 7*7 }}'", ":4: unknown placeholder"),
        ("ports: [80]\nroutes:\n- path: /\n  body: {{ pod.name }}", ":4: .*quote it"),
        ("ports: [80]\nroutes:\n- path: /\n  calls: [{url: db}]", ":4: `url` must be a URL"),
        ("env: !!python/object/apply:print [x]\n", ":1: `env` must be a mapping"),
        ("a: [\n", ":2: invalid YAML"),
        ("env: " + "[" * 5000, "nested too deeply"),
        ("logs: &a [*a]\n", "must be a string"),
        ("# " + "x: " * 100_000, "limited to 200 KB"),
        ("nothing.yaml", "no such file"),
    ],
    ids=lambda value: value[:30],
)
def test_errors_name_the_line(text, message):
    with pytest.raises(ValueError, match=message):
        description.load(text)


def test_a_description_file_can_be_utf16(tmp_path):
    (tmp_path / "a.yaml").write_bytes(WEB.replace("\n", "\r\n").encode("utf-16"))
    assert description.load(tmp_path / "a.yaml") == description.load(WEB)


ITEM = """\
kind: Task
title: t
text: t
vary: {color: [red]}
start:
  images:
    web: web.yaml
    other: |
      logs: [%s]
  do: |
    kubectl run web --image=web --port=80 --expose
    kubectl run other --image=other
    skip 10s
checks:
- {that: it responds, curl: "http://web/", from: other}
solution: skip 1s
"""


def test_a_pack_describes_its_images(lab):
    web = "ports: [80]\nroutes: [{path: /, body: $color}]"
    pack = packs.read_pack(lab.write("pack", {"a.yaml": ITEM % "hi", "web.yaml": web}))
    assert list(pack.files) == ["a"]
    cluster = Stage(packs.load_item(pack, "a")).cluster
    assert cluster.curl("other", "web").body == "red" and cluster.kubectl("logs other") == "hi\n"


def test_errors_in_a_pack_name_the_file_and_line(lab):
    first = lab.write("first", {"a.yaml": ITEM % "hi", "web.yaml": "\nports: 80"})
    with pytest.raises(PackError, match=r"web\.yaml:2: `ports` must be a list"):
        packs.load_item(packs.read_pack(first), "a")
    second = lab.write("second", {"a.yaml": ITEM % "[]", "web.yaml": "ports: [80]"})
    with pytest.raises(PackError, match=r"a\.yaml:9: a log line"):
        packs.load_item(packs.read_pack(second), "a")


@pytest.fixture(scope="module")
def running_shop(started):
    cluster = started.fork()
    cluster.apply(kubelab.DEMO_SHOP)
    assert cluster.run_until("deployment/api condition=Available")
    cluster.run(10)
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stopped", "status", "text"),
    [
        (None, 200, '"teapot"], "cache": "connected"'),
        ("cache", 200, '"cache": "unavailable"'),
        ("db", 502, "HTTP 503: tcp://db:5432 failed"),
        ("api", 502, "http://api/products failed"),
    ],
)
def test_failures_spread_through_the_shop(running_shop, stopped, status, text):
    shop = Lab(running_shop.fork(), None)
    if stopped:
        shop.c.kubectl(f"scale deployment {stopped} --replicas=0")
        shop.c.run(5)
    response = shop.get("frontend")
    assert response.status == status and text in response.body
    shop.c.load.start("http://frontend/", rps=40)
    shop.c.run(10)
    stats = shop.c.load.stats(last=5)
    assert stats.requests > 100 and stats.errors == (0 if status == 200 else stats.requests)


@pytest.mark.slow
def test_an_overloaded_api_fails_the_front_end_until_it_is_scaled(running_shop):
    c = running_shop.fork()
    c.load.start("http://frontend/", rps=200)
    c.run(30)
    # The API's readiness probes flap, so errors come in waves.
    assert c.load.stats().errors > 1000
    c.kubectl("scale deployment api --replicas=6")
    c.run(60)
    assert c.load.stats(last=10).errors == 0


def test_a_cache_that_does_not_answer_slows_the_shop_down(running_shop):
    c = running_shop.fork()
    spec = {"podSelector": {"matchLabels": {"app": "cache"}}, "policyTypes": ["Ingress"]}
    kind = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy"}
    c.apply({**kind, "metadata": {"name": "deny"}, "spec": spec})
    c.run(2)
    response = c.curl("client", "frontend")
    assert response.status == 200 and 0.5 < response.elapsed_ns / 1e9 < 0.6
    c.load.start("http://frontend/", rps=20)
    c.run(10)
    stats = c.load.stats(last=5)
    assert stats.errors == 0 and 0.45 < stats.p50 < 0.6
