"""Build kubectl commands for one API object."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import NamedTuple

from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.views.core.controls.control import join_command


class Target(NamedTuple):
    """A selected object. `names_default` is set if kubectl may assume another namespace."""

    kind: str
    obj: Obj
    names_default: bool = False

    @property
    def name(self) -> str:
        return name_of(self.obj)

    @property
    def namespace(self) -> str:
        return namespace_of(self.obj)

    @property
    def scope(self) -> list[str]:
        is_implied = not self.namespace or (self.namespace == "default" and not self.names_default)
        return [] if is_implied else ["-n", self.namespace]

    def kubectl(self, verb: str, *words: object) -> str:
        """Return a command such as `kubectl scale deployment web --replicas=3`."""
        subject = self.kind.lower(), self.name
        return join_command("kubectl", *verb.split(), *subject, *self.scope, *words)

    def patch(self, changes: Mapping[str, object], field: str = "spec") -> str:
        return self.kubectl("patch", "-p", json.dumps({field: changes}, separators=(",", ":")))

    def set_labels(self, labels: Mapping[str, str], shown: Mapping[str, str]) -> list[str]:
        """Return the command, if any, that turns the labels that were `shown` into new ones."""
        words = [f"{key}={value}" for key, value in labels.items() if shown.get(key) != value]
        words += [f"{key}-" for key in shown if key not in labels]
        return [self.kubectl("label", *words, "--overwrite")] if words else []

    def set_selector(self, labels: Mapping[str, str]) -> str:
        removed = dict.fromkeys(get(self.obj, "spec", "selector") or ())
        return self.patch({"selector": {**removed, **labels}})
