"""A fix that misses leaves the app stuck, a cause comes first, and a mismatch names both sides."""

import pytest

from tests.explain.endings.test_causes import tell
from tests.explain.laws.test_one_cause import build_cluster
from tests.support.tiers import mark_others
from tests.tools.oncall.broken import play
from tests.views.stories import manifest

pytestmark = pytest.mark.slow


def build_shop(**fields):
    shop = manifest("shop", 1)
    spec = shop["spec"]["template"]["spec"]
    spec["containers"][0] |= fields.pop("container", {})
    if volumes := fields.get("volumes"):
        mounts = [{"name": one["name"], "mountPath": f"/{one['name']}"} for one in volumes]
        spec["containers"][0]["volumeMounts"] = mounts
    spec |= fields
    return shop


def build_storage(kind, name, **spec):
    spec = {"accessModes": ["ReadWriteOnce"], **spec}
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def build_claim(name, **spec):
    size = {"requests": {"storage": "1Gi"}}
    return build_storage("PersistentVolumeClaim", name, resources=size, **spec)


CONFIGURED = build_shop(container={"envFrom": [{"configMapRef": {"name": "shop-config"}}]})
STORING = build_shop(volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
KEY = {"secretKeyRef": {"name": "db", "key": "key.txt"}}
READING = build_shop(container={"env": [{"name": "KEY", "valueFrom": KEY}]})
ITEMS = {"secretName": "db", "items": [{"key": "key.txt", "path": "key"}]}
SECRET = "create secret generic db --from-literal=db-root.txt=hunter2"
DISK = {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
MISSES = {
    "ConfigMap shop-config does not exist": (CONFIGURED, "create configmap shopconfig"),
    "lack the label disk=ssd": (
        build_shop(nodeSelector={"disk": "ssd"}),
        "label node node-1 disk=SSD",
    ),
    "data does not exist": (STORING, build_claim("date")),
    "only in shop": (CONFIGURED, "create namespace shop", "create configmap shop-config -n shop"),
    "no volume matches": (
        build_claim("data", storageClassName=""),
        STORING,
        build_storage("PersistentVolume", "disk", storageClassName="slow", **DISK),
    ),
    "Secret db has key.text": (
        SECRET,
        READING,
        'patch secret db -p \'{"data":{"key.text":""}}\'',
    ),
}
MISMATCHES = {
    "the key key.txt, and Secret db has db-root.txt": (SECRET, READING),
    "key.txt, and Secret db has db-root.txt": (
        SECRET,
        build_shop(volumes=[{"name": "db", "secret": ITEMS}]),
    ),
    "Deployment shop have app=shop": (
        build_shop(),
        "expose deployment shop --port=80 --selector=name=shop",
    ),
}
IN_TASK = [False, pytest.param(True, marks=pytest.mark.sweep)]


def start(*, in_task=False):
    c = build_cluster().fork()
    c.history.hides_causes = in_task
    return c


@pytest.mark.parametrize("in_task", IN_TASK)
@pytest.mark.parametrize("words", mark_others(list(MISSES), "sweep", keep=2))
def test_a_fix_that_misses_leaves_the_app_stuck(words, in_task):
    text = tell(start(in_task=in_task), *MISSES[words])
    assert [one in text for one in ("shop is still stuck", words)] == [not in_task] * 2, text


@pytest.mark.parametrize("write", ["create secret generic other", "label node node-1 disk=ssd"])
def test_a_write_of_another_kind_is_no_fix(write):
    assert "stuck" not in tell(start(), CONFIGURED, write)


@pytest.mark.parametrize("has_load", [False, pytest.param(True, marks=pytest.mark.sweep)])
def test_a_kill_comes_before_the_setting_of_its_probe(has_load):
    c, probe = start(), {"httpGet": {"path": "/healthz/of/the/shop", "port": 8080}}
    if has_load:
        play(c, [manifest("shop", 1), "expose deployment shop --port=81", 10])
        c.load.start("http://shop:81", rps=1)
    text = tell(c, build_shop(container={"livenessProbe": probe}))
    assert "the kubelet keeps killing container" in text, text


@pytest.mark.parametrize("in_task", IN_TASK)
@pytest.mark.parametrize("words", MISMATCHES)
def test_a_mismatch_names_both_sides(words, in_task):
    c = start(in_task=in_task)
    text = tell(c, *MISMATCHES[words])
    assert (words in text) is not in_task and "hunter2" not in text, text
    if "key" in words:
        assert (words in c.diagnose("deployment/shop").text()) is not in_task
