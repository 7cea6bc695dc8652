"""Read a typed `command` or `args`, and build the kubectl commands that give them to a pod."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import yaml

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, controller_of, get, name_of, namespace_of
from kubelab.explain.past import find_object
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.pod_edits import (
    build_patch_pipeline,
    find_workload,
    format_kubectl,
    format_patch,
)
from kubelab.views.kubelet_view.wording import quote_words

# The new words of `command` and `args`, for those that have been edited.
Edits = Mapping[str, Sequence[str]]

MAX_LENGTH = 10_000
# A list as in a manifest, but not the shell's test command, `[ -f x ]`.
LIST = re.compile(r"""\[(\S|\s*["'])""")
# The owners that have a template which can be changed, and those that then replace their pods.
ROLLING_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
TEMPLATE_KINDS = (*ROLLING_KINDS, "ReplicaSet", "ReplicationController")


class Change(NamedTuple):
    """The commands that apply edits, and whether they change an owner's template."""

    commands: list[str]
    has_owner: bool = False


def format_field(words: Sequence[str]) -> str:
    """Return the text from which `parse_field` gets the same words."""
    # A text field would drop the line breaks of a script.
    return quote_words(words) if all(map(str.isprintable, words)) else json.dumps(list(words))


def parse_field(name: str, text: str) -> list[str]:
    """Split a field into words as a shell would, or read it as a YAML list."""
    text = text.strip()
    if len(text) > MAX_LENGTH:
        raise Misuse(f"{name} must have at most {MAX_LENGTH:,} characters, got {len(text):,}")
    try:
        words = yaml.load(text, yaml.BaseLoader) if LIST.match(text) else shlex.split(text)
    except (ValueError, RecursionError, yaml.YAMLError):
        words = None
    if not (isinstance(words, list) and all(isinstance(word, str) for word in words)):
        raise Misuse(
            f"{name} has an unclosed quote or is not a list of strings; "
            """write it as sh -c 'echo hi', or as ["sh", "-c", "echo hi"]"""
        )
    return words


def find_field(spec: Obj, container: str) -> str:
    """Return the list in a pod's spec that has a container, unless it is an ephemeral one."""
    for field in ("initContainers", "containers"):
        if any(one["name"] == container for one in spec.get(field) or ()):
            return field
    return ""


def plan_change(store: SnapshotLike, pod: Obj, container: str, edits: Edits) -> Change:
    """Return the commands that give a container of a pod, or of its owner, the edited words."""
    fields = {name: list(words) or None for name, words in edits.items()}
    spec: dict[str, object] = {find_field(pod["spec"], container): [{"name": container, **fields}]}
    namespace, reference = namespace_of(pod), controller_of(pod)
    if not reference:
        if pod["spec"].get("ephemeralContainers"):
            spec["ephemeralContainers"] = None
        return Change([build_patch_pipeline("pod", pod, {"spec": spec})])
    kind, name = find_workload(pod) or (reference["kind"], reference["name"])
    if kind == "Node":
        raise Misuse(f"a static pod comes from a file on its node; edit that file on {name}")
    owner = find_object(store, kind, f"{namespace}/{name}") if kind in TEMPLATE_KINDS else None
    if obstacle := _find_obstacle(kind, name, owner, pod, container):
        raise Misuse(f"this change cannot be applied, because {obstacle}")
    patch = format_patch({"spec": {"template": {"spec": spec}}})
    commands = [format_kubectl(namespace, "patch", kind.lower(), name, "-p", patch)]
    is_rolling = (
        kind in ROLLING_KINDS and get(owner, "spec", "updateStrategy", "type") != "OnDelete"
    )
    # A StatefulSet waits for a broken pod to become Ready before it replaces it.
    if not is_rolling or (kind == "StatefulSet" and not is_ready(pod)):
        commands.append(format_kubectl(namespace, "delete", "pod", name_of(pod), "--wait=false"))
    return Change(commands, has_owner=True)


def _find_obstacle(kind: str, name: str, owner: Obj | None, pod: Obj, container: str) -> str:
    if kind == "Job":
        return "a Job's pod template is immutable"
    if kind not in TEMPLATE_KINDS:
        return f"the {kind} {name} decides what the pod runs"
    if owner is None:
        return f"the {kind} {name} no longer exists"
    if not find_field(owner["spec"]["template"]["spec"], container):
        return f"the template of the {kind} {name} has no such container"
    if owner["spec"].get("paused"):
        return f"the {kind} {name} is paused"
    partition = get(owner, "spec", "updateStrategy", "rollingUpdate", "partition", default=0)
    ordinal = name_of(pod).rpartition("-")[2]
    if ordinal.isdecimal() and int(ordinal) < partition:
        return f"the partition of the {kind} {name} keeps this pod as it is"
    return ""
