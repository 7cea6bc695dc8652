"""Run a story on one side. This module defines each verb and the result that it returns."""

from __future__ import annotations

import json
import re
import shlex
import tempfile
from pathlib import Path
from typing import Any

import yaml

from kubelab.api import kinds
from tests.stories.realplane.kubelets import NODES, node

# The resources that are polled to detect activity in the namespace.
RESTLESS = (
    "pods",
    "events",
    "deployments",
    "replicasets",
    "statefulsets",
    "daemonsets",
    "jobs",
    "endpointslices",
    "persistentvolumeclaims",
    "persistentvolumes",
    "poddisruptionbudgets",
    "resourcequotas",
)
PATCHES = {
    "merge": "application/merge-patch+json",
    "strategic": "application/strategic-merge-patch+json",
    "json": "application/json-patch+json",
    "apply": "application/apply-patch+yaml",
}
LOOKING = ("api-resources", "auth", "describe", "explain", "get", "wait")


class Story:
    """Runs the steps of a story on one side.

    A target is written as `pods`, `pods/web` or `pods/web/eviction`, with an optional query string.
    A custom resource is written as `widgets.v1.example.com/one`.
    """

    def __init__(self, name: str, steps: list[dict[str, Any]], side: Any) -> None:
        self.ns, self.steps, self.side = name, steps, side
        self.kept: dict[str, str] = {}
        self.outside: list[str] = []
        self.restless = True

    def tell(self) -> list[dict[str, Any]]:
        """Run the steps and return the result of each."""
        self.side.send("POST", "/api/v1/namespaces", {"metadata": {"name": self.ns}})
        self.until("configmaps/kube-root-ca.crt metadata.name=kube-root-ca.crt")
        self.until("serviceaccounts/default metadata.name=default")
        seen = []
        for step in self.steps:
            text = json.dumps(step).replace("$NS", self.ns)
            for word, value in self.kept.items():
                text = text.replace(f"${word}", value)
            (verb, what), *options = json.loads(text).items()
            saw = getattr(self, verb)(what, **dict(options))
            if saw is not None:
                seen.append({"step": f"{verb} {what if isinstance(what, str) else ''}", "saw": saw})
        return seen

    def path(self, thing: str) -> str:
        """Return the API path of a target."""
        word = re.split("[/?]", thing)[0]
        rest = thing.removeprefix(word)
        kind = kinds.resolve(word)
        if kind is None:
            plural, version, group = word.split(".", 2)
            return f"/apis/{group}/{version}/namespaces/{self.ns}/{plural}{rest}"
        place = f"/namespaces/{self.ns}" if kind.namespaced else ""
        return f"{kind.path}{place}/{kind.plural}{rest}"

    def _send(
        self, method: str, thing: str, body: Any = None, headers: dict[str, str] | None = None
    ) -> dict[str, Any]:
        """Send a request, and return the status code, errors and warnings for comparison."""
        self.restless = True
        path = thing if thing.startswith("/") else self.path(thing)
        code, answer, warnings = self.side.send(method, path, body, headers)
        seen: dict[str, Any] = {"code": code}
        if code >= 400:
            keys = ("reason", "message", "details")
            wrong = {key: answer.get(key) for key in keys} if isinstance(answer, dict) else answer
            seen["error"] = wrong
        return {**seen, "warnings": warnings} if warnings else seen

    # Verbs

    def create(self, objects: Any, user: str | None = None) -> list[Any]:
        """Create an object or a list of objects, impersonating `user` if it is given."""
        answers = []
        headers = {"Impersonate-User": user} if user else None
        for body in objects if isinstance(objects, list) else [objects]:
            kind = kinds.find(body["apiVersion"], body["kind"])
            if kind is None:
                group, _, version = body["apiVersion"].rpartition("/")
                plural = f"{body['kind'].lower()}s"
                path = f"/apis/{group}/{version}/namespaces/{self.ns}/{plural}"
            else:
                place = f"/namespaces/{self.ns}" if kind.namespaced else ""
                path = f"{kind.path}{place}/{kind.plural}"
                if not kind.namespaced and kind.stored:
                    self.outside.append(f"{path}/{body['metadata'].get('name', '')}")
            answers.append(self._send("POST", path, body, headers))
        return answers

    def patch(
        self,
        thing: str,
        to: Any,
        how: str = "merge",
        manager: str | None = None,
        force: bool = False,
    ) -> Any:
        """Patch an object. `how` is merge, strategic, json or apply."""
        query = f"?fieldManager={manager}&force={str(force).lower()}" if manager else ""
        return self._send("PATCH", thing + query, to, {"Content-Type": PATCHES[how]})

    def delete(self, thing: str, **options: Any) -> Any:
        """Delete an object with the given delete options."""
        return self._send("DELETE", thing, options or None)

    def post(self, thing: str, body: Any) -> Any:
        """Post to a subresource."""
        return self._send("POST", thing, body)

    def put(self, thing: str, body: Any) -> Any:
        """Replace an object."""
        return self._send("PUT", thing, body)

    def get(
        self, thing: str, keep: dict[str, str] | None = None, accept: str | None = None
    ) -> dict[str, Any]:
        """Return the full response to a GET. `keep: {word: path}` saves a value as `$word`.

        With `watch=true&timeoutSeconds=2` in the query, the result is two seconds of events.
        """
        path = thing if thing.startswith("/") else self.path(thing)
        code, answer, _ = self.side.send("GET", path, None, {"Accept": accept} if accept else None)
        for word, place in (keep or {}).items():
            self.kept[word] = str(dig(answer, place))
        return {"code": code, "answer": answer}

    def kubectl(self, words: str, files: dict[str, Any] | None = None) -> Any:
        """Run kubectl, with `files` available to it, and return its output."""
        with tempfile.TemporaryDirectory() as folder:
            for name, objects in (files or {}).items():
                objects = objects if isinstance(objects, list) else [objects]
                (Path(folder) / name).write_text(yaml.safe_dump_all(objects))
            self.quiet()
            self.restless = words.split()[0] not in LOOKING
            return self.side.kubectl(["-n", self.ns, *shlex.split(words)], folder)

    def see(self, plurals: str) -> dict[str, Any]:
        """List these resources."""
        self.quiet()
        return {each: self.side.send("GET", self.path(each))[1] for each in plurals.split()}

    def sleep(self, seconds: float) -> None:
        """Wait for the given time."""
        self.restless = True
        self.side.sleep(seconds)

    def until(self, condition: str, patience: int = 90) -> str:
        """Wait for a field value, such as `jobs/x status.failed=2`, and report a timeout."""
        thing, _, rest = condition.partition(" ")
        path, _, value = rest.partition("=")
        found = None
        for _ in range(patience * 2):
            found = dig(self.side.send("GET", self.path(thing))[1], path)
            if str(found) == value:
                return "came"
            self.side.sleep(0.5)
        return f"never came: {condition}, last {found}"

    def stop_node(self, name: str) -> None:
        """Make a node unresponsive."""
        self.restless = True
        self.side.stop_node(name)

    def start_node(self, name: str) -> None:
        """Make a node responsive again."""
        self.restless = True
        self.side.start_node(name)

    def quiet(self) -> None:
        """If a step changed anything, wait until writes in the namespace have stopped."""
        calm, before, since = self.side.calm, None, 0.0
        while self.restless and since < calm:
            lists = [self.side.send("GET", self.path(each))[1]["items"] for each in RESTLESS]
            now = [each["metadata"]["resourceVersion"] for items in lists for each in items]
            since = since + calm / 4 if now == before else 0.0
            before = now
            self.side.sleep(calm / 4)
        self.restless = False

    def clean(self) -> None:
        """Restore the cluster to its original state for the next story."""
        for path in (*reversed(self.outside), f"/api/v1/namespaces/{self.ns}"):
            self.side.send("DELETE", path)
        for name in NODES:
            self.start_node(name)
            labels = node(name)["metadata"]["labels"]
            self.patch(f"nodes/{name}", {"spec": {"taints": None, "unschedulable": None}})
            change = {"op": "replace", "path": "/metadata/labels", "value": labels}
            self.patch(f"nodes/{name}", [change], "json")
        for path in (f"/api/v1/namespaces/{self.ns}", *self.outside):
            for _ in range(60):
                if self.side.send("GET", path)[0] != 200:
                    break
                self.side.sleep(0.5)


def dig(value: Any, path: str) -> Any:
    """Return the field at a path such as `items.0.metadata.name`, or None if it is missing."""
    for key in path.split("."):
        if isinstance(value, list) and key.isdecimal() and int(key) < len(value):
            value = value[int(key)]
        else:
            value = value.get(key) if isinstance(value, dict) else None
    return value
