"""Make one slip in a working app.

An app's first document has the `words` of its links, each of which appears nowhere else, further
`edits` that no word leads to, and the `trials` that succeed when it works.
"""

import copy
import re
from functools import cache
from pathlib import Path
from typing import NamedTuple

import yaml

from kubelab.addons.ingress import gateway, nginx
from kubelab.api.objects import walk_leaves
from tests.support.boots import fork_settled

APPS = {path.stem: path for path in sorted(Path(__file__).with_name("apps").glob("*.yaml"))}
ADDONS = {"nginx": nginx.MANIFEST, "gateway": gateway.MANIFEST}
MOVABLE = ("ConfigMap", "Secret", "ServiceAccount", "PersistentVolumeClaim", "Service")
# Each occurrence of a word gets the next of these.
TYPOS = {
    "swap": lambda word: word[0] + word[2] + word[1] + word[3:],
    "short": lambda word: word[:-1],
    "separator": lambda word: f"{word[:2]}-{word[2:]}",
}
# Only a label's value, a key or a path may have capital letters.
CASED = ("labels", "selector", "matchLabels", "values", "value", "key", "path")


class Slip(NamedTuple):
    """Some changed objects, and the two values that no longer agree."""

    app: str
    name: str
    objects: list
    right: str
    wrong: str


@cache
def read_app(name):
    header, *objects = yaml.safe_load_all(APPS[name].read_text())
    return header, objects


@cache
def prepare(name):
    header, _ = read_app(name)
    c = fork_settled(nodes=2)
    for addon in header.get("addons", ()):
        c.apply(ADDONS[addon])
    c.kubectl("create namespace elsewhere")
    c.terminal(header["prepare"])
    c.settle()
    return c


def _change(objects, path, value, *, is_key=False):
    objects = parent = copy.deepcopy(objects)
    for step in path[:-1]:
        parent = parent[step]
    if is_key:
        parent[value] = parent.pop(path[-1])
    elif value is None:
        del parent[path[-1]]
    else:
        parent[path[-1]] = value
    return objects


def iter_slips(app):
    header, objects = read_app(app)

    def build(kind, path, right, wrong, value, **options):
        place = ".".join(map(str, [objects[path[0]]["kind"], *path[1:]]))
        changed = _change(objects, path, value, **options)
        return Slip(app, f"{app}-{kind}-{place}", changed, str(right), str(wrong))

    for count, (path, value) in enumerate(walk_leaves(objects)):
        kind, typo = list(TYPOS.items())[count % len(TYPOS)]
        for word in header["words"]:
            if word == path[-1]:
                yield build(f"{kind}-key", path, word, typo(word), typo(word), is_key=True)
            if value == word and isinstance(word, int):
                yield build("number", path, word, word + 1, word + 1)
            elif isinstance(word, str) and re.search(rf"\b{word}\b", str(value)):
                yield build(kind, path, word, typo(word), value.replace(word, typo(word)))
                if set(path[-2:]) & set(CASED):
                    yield build("case", path, word, word.upper(), value.replace(word, word.upper()))
    for kind, target, field, value, right in header["edits"]:
        at = max(at for at, one in enumerate(objects) if one["kind"] == target)
        path = (at, *(int(one) if one.isdecimal() else one for one in field.split(".")))
        yield build(kind, path, right, value or "", value)
    for at, one in enumerate(objects):
        if one["kind"] in MOVABLE and "namespace" not in one["metadata"]:
            yield build(
                "namespace", (at, "metadata", "namespace"), "default", "elsewhere", "elsewhere"
            )


def start(app, objects):
    c = prepare(app).fork()
    c.apply(yaml.safe_dump_all(objects))
    c.run(70)
    return c


def find_failure(c, app):
    """Return the view in which a learner would look at what fails, or "" if the app works."""
    pods = c.list("Pod")
    if any(not pod["spec"].get("nodeName") for pod in pods):
        return "scheduler"
    if any(not all(one["ready"] for one in pod["status"]["containerStatuses"]) for pod in pods):
        return "kubelet"
    if any(not one["status"].get("replicas") for one in c.list("Deployment")):
        return "controllers"
    for line, expected in read_app(app)[0]["trials"]:
        output = str(c.terminal(line))
        if expected not in output:
            is_lookup = "resolve" in output.lower()
            return "api_server" if "Forbidden" in output else "dns" if is_lookup else "traffic"
    return ""
