"""Select the objects that a patch or replacement targets.

Upstream: sigs.k8s.io/kustomize/api/resmap (Select).
"""

from __future__ import annotations

from typing import Any

from kubelab.api import selectors
from kubelab.api.regexp.machine import RegexpError, compile_regexp
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource
from kubelab.tools.kubectl.errors import make_command_error


def select_resources(select: Any, made: list[Resource]) -> list[Resource]:
    """Return the resources that match a target's name and kind patterns and its selectors."""
    selected = []
    labels = selectors.parse_labels(select.get("labelSelector") or "")
    notes = selectors.parse_labels(select.get("annotationSelector") or "")
    for one in made:
        group, _, version = one.obj["apiVersion"].rpartition("/")
        facts = {
            "group": [group],
            "version": [version],
            "kind": [one.obj["kind"]],
            "name": [one.name, *(name for name, _ in one.former)],
            "namespace": [one.namespace, *(space for _, space in one.former)],
        }
        meta = one.obj["metadata"]
        if (
            all(
                any(_full_match(str(select[key]), value) for value in values)
                for key, values in facts.items()
                if select.get(key)
            )
            and labels.matches(meta.get("labels") or {})
            and notes.matches(meta.get("annotations") or {})
        ):
            selected.append(one)
    return selected


def _full_match(pattern: str, value: str) -> bool:
    """Check whether a regular expression matches the entire value."""
    try:
        return compile_regexp(f"^(?:{pattern})$").matches(value)
    except RegexpError as error:
        raise make_command_error(str(error)) from None
