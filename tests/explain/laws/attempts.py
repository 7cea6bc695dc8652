"""Make wrong attempts at a task, and collect the settings that their endings name."""

import re

from kubelab import views
from kubelab.explain.endings.wording import list_details
from kubelab.explain.story import get_story
from kubelab.learn.incidents.scenarios import SCENARIOS
from kubelab.learn.packs import packs

WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet")
KINDS = (
    *WORKLOADS,
    "Pod",
    "Service",
    "Ingress",
    "Node",
    "PersistentVolume",
    "PersistentVolumeClaim",
)
NOISE = re.compile(r"\d+ (s|min|h)\b|\d+(\.\d+){3}|node-\d+|\b\d\b")
# These are values in manifests, and also ordinary words.
ORDINARY = {"app", "is", "not", "a", "the", "to", "in", "on", "no", "for", "of", "and", "it"}


def load_item(name):
    if name.startswith("incident-"):
        return next(one for one in SCENARIOS if name == f"incident-{one.number}").load(0)
    return packs.load_item(*packs.resolve_location(name))


def read_ending(c):
    """Press End, and return the last chapter."""
    views.architecture(c, by="chapter").end()
    return get_story(c, len(c.trace)).list_chapters(c)[-1]


def split_words(text):
    return set(re.findall(r"\w+(?:[-.]\w+)*", NOISE.sub("", text)))


def _iter_settings(value):
    if isinstance(value, dict):
        yield from (key for key in value if not key.islower())
        value = list(value.values())
    if isinstance(value, (list, tuple)):
        for item in value:
            yield from _iter_settings(item)
    else:
        yield from split_words(str(value))


def _list_own(c, kinds):
    objects = [obj for kind in kinds for obj in c.moment().list(kind)]
    system = ("kube-system", "ingress-nginx")
    return [obj for obj in objects if obj["metadata"].get("namespace") not in system]


def list_settings(c):
    """Return the fields and values in the specs, and the namespaces, without the objects' names."""
    objects = _list_own(c, KINDS)
    words = set(_iter_settings([obj["spec"] for obj in objects]))
    words |= {obj["metadata"].get("namespace") for obj in objects}
    return words - {obj["metadata"]["name"] for obj in objects} - ORDINARY


def iter_attempts(stage):
    """Yield the untouched cluster, and a fork for each restart and for two of the task's cheats."""
    yield stage.cluster.fork()
    for obj in _list_own(stage.cluster, WORKLOADS)[:2]:
        runner, meta = stage.fork(), obj["metadata"]
        runner.kubectl(f"rollout restart {obj['kind']}/{meta['name']} -n {meta['namespace']}")
        yield runner.cluster
    for cheat in stage.item.cheats[:2]:
        runner = stage.fork()
        runner.run(cheat, strict=False)
        yield runner.cluster


def find_named_settings(stage):
    """Return each setting that an ending names, with that ending."""
    named = {}
    for c in iter_attempts(stage):
        c.history.end = float("inf")
        chapter = read_ending(c)
        details = list_details(chapter.ending) if chapter.ending else []
        text = " ".join([chapter.title, chapter.why, *details])
        named |= dict.fromkeys(split_words(text) & list_settings(c), text)
    return named
