"""The question for notebook 30: changing a generated ConfigMap."""

from __future__ import annotations

import yaml

from kubelab.api.objects import Obj, get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names


def build_base(*settings: str) -> dict[str, str]:
    """Return the files of a base like the lesson's."""
    deployment = worlds.build_deployment(
        "web", 1, image="nginx:1.27", envFrom=[{"configMapRef": {"name": "settings"}}]
    )
    deployment["spec"]["template"]["spec"]["containers"][0]["name"] = "web"
    generator = {"name": "settings", "literals": list(settings)}
    kustomization = {"resources": ["web.yaml"], "configMapGenerator": [generator]}
    return {
        "base/web.yaml": yaml.safe_dump(deployment),
        "base/kustomization.yaml": yaml.safe_dump(kustomization),
    }


def deploy_level(c: Cluster, level: str) -> None:
    c.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "production"}})
    c.terminal("kubectl apply -k base -n production", files=build_base(f"LOG_LEVEL={level}"))
    c.settle()


def _list_settings(c: Cluster) -> list[Obj]:
    return [
        one
        for one in c.moment().list("ConfigMap", "production")
        if name_of(one).startswith("settings")
    ]


def _read_levels(c: Cluster) -> list[str]:
    fork, pods = c.fork(), worlds.list_ready_pods(c, "app=web", "production")
    commands = (f"exec -n production {name_of(pod)} -- printenv LOG_LEVEL" for pod in pods)
    return sorted({fork.kubectl(command).strip() for command in commands})


def answer_new_setting(c: Cluster) -> str | None:
    settings = _list_settings(c)
    if all(get(one, "data", "LOG_LEVEL") == "info" for one in settings):
        return None
    keys = {
        (1, "info"): "stale",
        (1, "debug"): "replaced",
        (2, "info"): "unused",
        (2, "debug"): "rolled",
    }
    levels = _read_levels(c)
    return keys.get((len(settings), levels[0]), ELSE) if len(levels) == 1 else None


def explain_new_setting(c: Cluster) -> str:
    names = join_names(map(name_of, _list_settings(c)))
    return f"The ready pods have LOG_LEVEL={_read_levels(c)[0]}, and the namespace has {names}."


def stage_new_setting(seed: int) -> Cluster:
    c = worlds.build_cluster(1, seed, dns=False)
    deploy_level(c, "info")
    deploy_level(c, "debug")
    return c
