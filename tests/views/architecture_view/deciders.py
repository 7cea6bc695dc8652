"""Manifests with volumes and autoscalers, and a player that keeps each chapter's picture."""

import json
from functools import cache

from kubelab import Cluster
from tests.explain.laws.laws import press
from tests.support.page import Page

SIZE = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
SCRATCH, ON_CLAIM = {"emptyDir": {}}, {"persistentVolumeClaim": {"claimName": "files"}}


def apply(api, kind, name, spec):
    obj = {"apiVersion": api, "kind": kind, "metadata": {"name": name}, "spec": spec}
    return f"echo '{json.dumps(obj)}' | kubectl apply -f -\n"


def app(name, replicas=1, *, claims=(), script="", cpu="", **volumes):
    """Return the command that applies a Deployment or, with `claims`, a StatefulSet."""
    mounts = [{"name": one, "mountPath": f"/{one}"} for one in (*volumes, *claims)]
    container = {"name": "main", "image": "nginx:1.27", "volumeMounts": mounts}
    metadata = {"labels": {"app": name}}
    if script:
        container["command"] = ["sh", "-c", f"{script}; sleep 9999"]
    if cpu:
        container["resources"] = {"requests": {"cpu": "100m"}}
        metadata["annotations"] = {"kubelab.io/usage-cpu": cpu}
    pod = {"containers": [container], "terminationGracePeriodSeconds": 1}
    pod["volumes"] = [{"name": one, **source} for one, source in volumes.items()]
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}}
    spec["template"] = {"metadata": metadata, "spec": pod}
    if claims:
        spec["volumeClaimTemplates"] = [{"metadata": {"name": one}, "spec": SIZE} for one in claims]
    return apply("apps/v1", "StatefulSet" if claims else "Deployment", name, spec)


def static_claim(**source):
    spec = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
    volume = apply(
        "v1", "PersistentVolume", "nas", spec | source | {"capacity": {"storage": "1Gi"}}
    )
    return volume + apply("v1", "PersistentVolumeClaim", "files", SIZE | spec)


@cache
def prepare(setup, nodes=2):
    c = Cluster(nodes)
    c.settle()
    result = c.terminal(f"{setup}\nskip 5s")
    assert not result.status, result
    return c


def play(scene, command):
    """Return the view at a story's ending, and each chapter's words, picture and event."""
    page, chapters = Page(scene.fork().show()), []
    page.ask("type", kind="feed", text=command.strip())
    view = page.live.view.owner
    for _ in range(40):
        chapters.append((view.told, view.picture(), view.cursor.event))
        if page.head["is_over"]:
            return view, chapters
        press(page, "step")
    raise AssertionError("the story has no ending")
