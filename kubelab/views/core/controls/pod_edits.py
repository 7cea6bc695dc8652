"""The commands that change a pod's immutable fields, by replacing it or patching its workload."""

from __future__ import annotations

import json
import shlex
from collections.abc import Container, Mapping
from functools import lru_cache
from itertools import chain, count

from kubelab.api.objects import Obj, controller_of, labels_of, name_of, namespace_of

Patch = Mapping[str, object]


@lru_cache(maxsize=256)
def format_kubectl(namespace: str, *words: str) -> str:
    """Format a kubectl command. It names the namespace, because the terminal's may differ."""
    return shlex.join(["kubectl", *words, "-n", namespace])


def format_patch(patch: Patch) -> str:
    return json.dumps(patch, separators=(",", ":"))


def choose_free_name(name: str, taken: Container[str]) -> str:
    """Return a name, with a number appended if it is taken."""
    return next(one for one in chain([name], (f"{name}-{n}" for n in count(2))) if one not in taken)


def find_workload(pod: Obj) -> tuple[str, str] | None:
    """Return the kind and name of the Deployment or StatefulSet that a pod belongs to."""
    owner, suffix = controller_of(pod), labels_of(pod).get("pod-template-hash")
    if owner and owner["kind"] == "ReplicaSet" and suffix:
        return "Deployment", owner["name"].removesuffix(f"-{suffix}")
    return (owner["kind"], owner["name"]) if owner and owner["kind"] == "StatefulSet" else None


def build_patch_pipeline(kind: str, obj: Obj, patch: Patch, verb: str = "replace --force") -> str:
    """Build the pipeline that submits a patched copy of an object as a new one."""
    edit = format_kubectl(namespace_of(obj), "patch", kind, name_of(obj), "-p", format_patch(patch))
    return f"{edit} --dry-run=client -o yaml | kubectl {verb} -f -"


def build_copy_command(pod: Obj, name: str, spec: Patch) -> str:
    """Build the command that creates an independent copy of a pod."""
    metadata: dict[str, object] = {"name": name}
    if controller_of(pod):
        metadata |= dict.fromkeys(("ownerReferences", "labels", "annotations"))
    patch = {"metadata": metadata, "spec": {**spec, "nodeName": None}}
    return build_patch_pipeline("pod", pod, patch, "create")


def build_edit_command(pod: Obj, spec: Patch) -> tuple[str, str]:
    """Return a button's label and the command that gives a pod a patched spec."""
    if workload := find_workload(pod):
        kind, name, namespace = workload[0].lower(), workload[1], namespace_of(pod)
        if not spec:
            return "Replace the pod", format_kubectl(namespace, "delete", "pod", name_of(pod))
        patch = format_patch({"spec": {"template": {"spec": spec}}})
        return "Roll out", format_kubectl(namespace, "patch", kind, name, "-p", patch)
    if controller_of(pod):
        return "Create a copy", build_copy_command(pod, f"{name_of(pod)}-copy", spec)
    return "Recreate the pod", build_patch_pipeline(
        "pod", pod, {"spec": {**spec, "nodeName": None}}
    )
