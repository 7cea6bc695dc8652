"""kubectl create deployment.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_deployment.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.name_suffixes import derive_suffix
from kubelab.tools.kubectl.session import Session


def generate_deployment(session: Session, args: list[str]) -> Any:
    flags, name = session.flags, name_from_args(session.flags, args)
    flags.require("image")
    if len(flags.get_list("image")) > 1 and flags.rest:
        raise make_command_error("cannot specify multiple --image options and command")
    labels = {"app": name}
    containers = []
    for image in flags.get_list("image"):
        container: dict[str, Any] = {
            "image": image,
            "name": _derive_image_name(image),
            "resources": {},
        }
        if flags.get_int("port", -1) >= 0:
            container["ports"] = [{"containerPort": flags.get_int("port")}]
        if session.flags.rest:
            container["command"] = session.flags.rest
        containers.append(container)
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "labels": labels},
        "spec": {
            "replicas": flags.get_int("replicas", 1),
            "selector": {"matchLabels": labels},
            "strategy": {},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}},
        },
        "status": {},
    }


def _derive_image_name(image: str) -> str:
    """Derive a container name from an image, such as `nginx` from `library/nginx:1`.

    A name that has to be sanitized gets a suffix, so `my.app` becomes `my-app-x7k2p`.
    """
    name = image.rpartition("/")[2].partition("@")[0].partition(":")[0]
    if "_" not in name and "." not in name:
        return name
    return f"{name.replace('_', '-').replace('.', '-')}-{derive_suffix(image)}"
