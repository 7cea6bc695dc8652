"""The stages of the API server lab. The host audits each request (see `audit.py`)."""

from __future__ import annotations

import json
from typing import Any, ClassVar

from kubelab.api.client.user import make_request
from kubelab.api.objects import Obj, thaw, with_
from kubelab.cluster import Cluster
from kubelab.control_plane.apiserver.storage.etcd_keys import without_revision
from kubelab.control_plane.etcd import records
from kubelab.learn.diy.cluster_trial import API_SERVER
from kubelab.learn.diy.embedding import AuditedTrial, require_methods
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.apiserver.audit import BASICS, CONCURRENCY, DELETION, WATCH
from kubelab.learn.diy.labs.apiserver.host import APIServer, APIServerInstaller
from kubelab.learn.diy.labs.manifests import (
    build_collection_path,
    build_path,
    create_bare_cluster,
    describe_labels,
    format_name,
    split_key,
)
from kubelab.learn.diy.search import Stage, Step, draw_subset
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.rng import Rng

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
POD = "/api/v1/namespaces/default/pods/web"
FINALIZER = "example.com/backup"
MERGE_PATCH = {"Content-Type": "application/merge-patch+json"}
# The first ConfigMap exists at the start.
OLD, NEW = "settings", "colors"

# A method, a path and a body.
Call = tuple[str, str, Any]


class BasicsTrial(AuditedTrial):
    """Sends requests to the API server while the rest of the cluster uses it too."""

    lab, noun = "apiserver", "your API server"
    headings = ("What your API server believed", "What was true")
    topics: ClassVar[tuple[str, ...]] = (BASICS,)
    stable_seconds = 0.0

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(1)
        # This container ignores SIGTERM, so it uses its whole grace period.
        cluster.kubectl("run web --image=busybox -- sleep 86400")
        cluster.kubectl(f"create configmap {OLD} --from-literal=edits=0")
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        self.edits = 0

    def _find(self, kind: str, name: str) -> Obj | None:
        return next((obj for obj in self.list_objects(kind) if format_name(obj) == name), None)

    def _send_together(self, *calls: Call, interval: float = 0) -> None:
        """Send requests at once, or `interval` seconds apart, and give them time to finish."""
        for method, path, body in calls:
            request = make_request(method, path, body, MERGE_PATCH if method == "PATCH" else None)
            self.cluster.act("you", "ask", self.cluster.new_token(), request, False)
            if interval:
                self.cluster.run(interval)
        self.cluster.run(0.05)

    def _build_create(self, name: str) -> Call:
        self.edits += 1
        return "POST", CONFIG_MAPS, {"metadata": {"name": name}, "data": {"edits": str(self.edits)}}

    def _build_update(self, obj: Obj) -> Call:
        self.edits += 1
        body = {**thaw(obj), "data": {"edits": str(self.edits)}}
        return "PUT", build_path("configmaps", format_name(obj)), body

    def _build_patch(self, name: str, **metadata: object) -> Call:
        return "PATCH", build_path("configmaps", name), {"metadata": metadata}

    def create(self, name: str) -> str:
        again = ", which already exists" if self._find("ConfigMap", name) else ""
        self._send_together(self._build_create(name))
        return f"Create the ConfigMap {name}{again}."

    def read(self, name: str) -> str:
        self._send_together(
            ("GET", build_path("configmaps", name), None), ("GET", "/api/v1/configmaps", None)
        )
        return f"Get the ConfigMap {name}, and list all ConfigMaps."

    def update(self, name: str) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        self._send_together(self._build_update(obj))
        return f"Update the ConfigMap {name}."

    def delete(self, name: str) -> str | None:
        if self._find("ConfigMap", name) is None:
            return None
        self._send_together(("DELETE", build_path("configmaps", name), None))
        return f"Delete the ConfigMap {name}."

    def list_kind(self, resource: str) -> str:
        self._send_together(("GET", f"/api/v1/{resource}", None))
        return f"List all {resource}."

    def write(
        self, name: str, labels: dict[str, str], finalizers: list[str], data: list[str]
    ) -> str | None:
        """Create a ConfigMap, or replace the whole of an existing one."""
        old = self._find("ConfigMap", name)
        new: dict[str, Any] = {"metadata": {"name": split_key(name)[1]}}
        body = thaw(old) if old else new
        if "deletionTimestamp" in body["metadata"]:
            finalizers = [
                item for item in finalizers if item in body["metadata"].get("finalizers", ())
            ]
        body["metadata"].update(labels=labels, finalizers=finalizers)
        body["data"] = dict.fromkeys(data, "1")
        path = (build_path if old else build_collection_path)("configmaps", name)
        self._send_together(("PUT" if old else "POST", path, body))
        counts = (
            f"{format_count(len(finalizers), 'finalizer')} and {format_count(len(data), 'key')}"
        )
        verb = "Replace" if old else "Create"
        return f"{verb} the ConfigMap {name}, with {describe_labels(labels)}, {counts}."

    def update_from(self, name: str, version: int) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        self._send_together(
            self._build_update(with_(obj, ("metadata", "resourceVersion"), str(version)))
        )
        return f"Update the ConfigMap {name}, based on version {version}."

    def repeat_update(self, name: str) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        self._send_together(*[self._build_update(obj)] * 2)
        return f"Two clients send the same update to the ConfigMap {name} at the same moment."

    def delete_twice(self, name: str, head_start: float) -> str | None:
        if self._find("ConfigMap", name) is None:
            return None
        self._race_deletion(name, ("DELETE", build_path("configmaps", name), None), head_start)
        return f"Two clients delete the ConfigMap {name} at almost the same moment."

    def delete_under_contention(self, name: str, conflicts: int) -> str | None:
        """Keep changing an object, as another API server could, while it is being deleted."""
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        key = "/registry/configmaps/" + "/".join(split_key(name))
        request = make_request("DELETE", build_path("configmaps", name), None, None)
        self.cluster.act("you", "ask", self.cluster.new_token(), request, False)
        exists = records.Compare(key.encode(), "VERSION", "GREATER")
        self.cluster.run(0.001)
        for _ in range(10 * conflicts):
            operations = self.cluster.world.components[API_SERVER].operations.values()
            calls = (call for item in operations if item.key == key for call in item.calls)
            if sum(call.method != "get" for call in calls) >= conflicts:
                break
            current = self._find("ConfigMap", name)
            if current is None or "deletionTimestamp" in current["metadata"]:
                break
            self.edits += 1
            value = with_(without_revision(obj), ("data",), {"edits": str(self.edits)})
            put = records.RequestOp(
                request_put=records.PutRequest(key.encode(), json.dumps(value).encode())
            )
            self.cluster.etcd.call("txn", compare=(exists,), success=(put,))
            self.cluster.run(0.0015)
        self.cluster.run(0.05)
        return (
            f"Delete the ConfigMap {name} while other clients keep changing it, which causes "
            f"about {conflicts} conflicts in a row."
        )

    def release_pod(self) -> str:
        self._send_together(("PATCH", POD, {"metadata": {"finalizers": None}}))
        return "Remove the finalizers from the pod web."

    def update_twice(self, name: str, is_simultaneous: bool) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        calls = [self._build_update(obj), self._build_update(obj)]
        for group in [calls] if is_simultaneous else [calls[:1], calls[1:]]:
            self._send_together(*group)
        when = "at the same moment" if is_simultaneous else "one after the other"
        return f"Two clients read the ConfigMap {name}, and then update it {when}."

    def create_twice(self, name: str) -> str:
        self._send_together(self._build_create(name), self._build_create(name))
        return f"Two clients create the ConfigMap {name} at the same moment."

    def _race_deletion(self, name: str, call: Call, head_start: float) -> None:
        """Send a deletion `head_start` seconds before another request, or after it if negative."""
        calls = [("DELETE", build_path("configmaps", name), None), call]
        self._send_together(*(calls[::-1] if head_start < 0 else calls), interval=abs(head_start))

    def update_and_delete(self, name: str, head_start: float = 0) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        self._race_deletion(name, self._build_update(obj), head_start)
        return f"One client deletes the ConfigMap {name} while another updates it."

    def protect_and_delete(self, name: str, head_start: float) -> str | None:
        if self._find("ConfigMap", name) is None:
            return None
        self._race_deletion(name, self._build_patch(name, finalizers=[FINALIZER]), head_start)
        return f"One client deletes the ConfigMap {name} while another adds a finalizer to it."

    def update_and_release(self, name: str) -> str | None:
        obj = self._find("ConfigMap", name)
        if obj is None or not obj["metadata"].get("finalizers"):
            return None
        released = thaw(obj)
        released["metadata"]["finalizers"] = []
        self._send_together(
            self._build_update(obj), ("PUT", build_path("configmaps", name), released)
        )
        return (
            f"Two clients read the ConfigMap {name}. One changes its data while the other removes "
            "its finalizer."
        )

    def set_finalizer(self, name: str, is_present: bool) -> str | None:
        obj = self._find("ConfigMap", name)
        if obj is None or bool(obj["metadata"].get("finalizers")) == is_present:
            return None
        self._send_together(self._build_patch(name, finalizers=[FINALIZER] if is_present else None))
        change = "Add a finalizer to" if is_present else "Remove the finalizer from"
        return f"{change} the ConfigMap {name}."

    def delete_pod(self, grace_seconds: int) -> str | None:
        if self._find("Pod", "web") is None:
            return None
        self._send_together(("DELETE", POD, {"gracePeriodSeconds": grace_seconds}))
        return f"Delete the running pod web with a grace period of {grace_seconds} s."

    def protect_pod(self) -> str:
        self._send_together(("PATCH", POD, {"metadata": {"finalizers": [FINALIZER]}}))
        return "Add a finalizer to the pod web."

    def label_pod(self) -> str | None:
        self.edits += 1
        self._send_together(("PATCH", POD, {"metadata": {"labels": {"edits": str(self.edits)}}}))
        return "Change a label of the pod web."

    def watch(self) -> str:
        self.cluster.request("GET", f"{CONFIG_MAPS}?watch=true&labelSelector=tier%3Dfront")
        return "Watch the ConfigMaps with the label tier=front."

    def label(self, name: str, tier: str) -> str | None:
        if self._find("ConfigMap", name) is None:
            return None
        self._send_together(self._build_patch(name, labels={"tier": tier}))
        return f"Label the ConfigMap {name} with tier={tier}."


class ConcurrencyTrial(BasicsTrial):
    topics: ClassVar[tuple[str, ...]] = (BASICS, CONCURRENCY)


class DeletionTrial(BasicsTrial):
    topics = (BASICS, CONCURRENCY, DELETION)


class WatchTrial(BasicsTrial):
    topics = (BASICS, CONCURRENCY, DELETION, WATCH)

    @classmethod
    def prepare(cls, program: type) -> Cluster:
        require_methods(program, APIServer, ["watch"])
        return super().prepare(program)


RACES = [
    Step("update_twice", OLD, False),
    Step("update_twice", OLD, True),
    Step("create_twice", NEW),
    Step("update_and_delete", OLD),
]
# How many seconds a deletion starts before a competing write. Which of these puts the write between
# two of the deletion's calls to the store depends on how many calls each method makes.
HEAD_STARTS = (-0.0005, 0.0005, 0.0025, 0.0045)
PROTECT, RELEASE = (Step("set_finalizer", OLD, is_present) for is_present in (True, False))
DELETIONS = [
    PROTECT,
    RELEASE,
    Step("delete", OLD),
    Step("label_pod"),
    *(Step("delete_pod", seconds, pause=1) for seconds in (0, 2, 30, 60)),
]
FRONT, BACK = Step("label", OLD, "front"), Step("label", OLD, "back")
FINALIZERS = [FINALIZER, "example.com/audit", "example.com/dns"]
NAMES = (OLD, NEW, "settings-10", "settings-2", "kube-public/settings", "kube-public/access")
DELETE = Step("delete", OLD)


def draw_story(rng: Rng, stage: int) -> list[Step]:
    def write(name: str) -> Step:
        labels = draw_subset(rng, [("tier", rng.choice(["front", "front", "back"])), ("app", "db")])
        finalizers = draw_subset(rng, FINALIZERS) if stage > 2 else []
        return Step("write", name, dict(labels), finalizers, draw_subset(rng, "abc"))

    names = draw_subset(rng, NAMES, 1, 4 if stage == 1 else 2)
    steps = [*[Step("watch")] * (stage == 4), *map(write, names)]
    for _ in range(5 + rng.randbelow(5)):
        name, lead = rng.choice(names), rng.choice(HEAD_STARTS)
        choices = [write(name), write(name), Step("read", name), Step("delete", name)]
        if stage in (2, 3):
            choices += [
                Step("update_twice", name, rng.one_in(2)),
                Step("update_and_delete", name, lead),
            ]
        if stage == 3:
            choices += [
                Step("delete_twice", name, lead),
                Step("delete_under_contention", name, 2 + rng.randbelow(3)),
                Step("delete_pod", rng.randbelow(12), pause=rng.randbelow(4)),
            ]
        steps.append(rng.choice(choices))
    return steps


LAB = Lab(
    name="apiserver",
    title="API server",
    base=APIServer,
    methods=("create", "get", "list", "update", "delete"),
    installer=APIServerInstaller(),
    stages=(
        Stage(
            "Create, read, update and delete",
            BasicsTrial,
            lambda rng: draw_story(rng, 1),
            runs=5,
            examples=[
                [
                    Step(verb, NEW)
                    for verb in ("read", "create", "update", "read", "delete", "read")
                ],
                [Step("create", OLD)],
                [
                    Step("list_kind", resource)
                    for resource in ("secrets", "serviceaccounts", "configmaps")
                ],
            ],
        ),
        Stage(
            "Refuse conflicting writes",
            ConcurrencyTrial,
            lambda rng: draw_story(rng, 2),
            runs=5,
            examples=[
                RACES,
                *([Step("update_and_delete", OLD, lead)] for lead in HEAD_STARTS),
                [
                    *(Step("update_from", OLD, version) for version in (9, 100_000)),
                    Step("repeat_update", OLD),
                ],
            ],
        ),
        Stage(
            "Delete gracefully",
            DeletionTrial,
            lambda rng: draw_story(rng, 3),
            runs=6,
            examples=[
                [PROTECT, Step("delete", OLD), Step("update", OLD), RELEASE],
                [
                    Step("delete_pod", 30, pause=1),
                    Step("label_pod"),
                    *DELETIONS[:4:-1],
                    DELETIONS[4],
                ],
                *([PROTECT, Step("update_and_delete", OLD, lead)] for lead in HEAD_STARTS),
                *([Step("protect_and_delete", OLD, lead)] for lead in HEAD_STARTS),
                [PROTECT, Step("delete", OLD), Step("update_and_release", OLD)],
                [Step("protect_pod"), Step("delete_pod", 0), Step("delete_pod", 30)],
                *([*first, Step("delete_under_contention", OLD, 21)] for first in ([], [PROTECT])),
                *([Step("delete_twice", OLD, lead)] for lead in (0, 0.0015, 0.0025, 0.0035)),
                [
                    Step("write", OLD, {}, FINALIZERS, []),
                    Step("delete", OLD, pause=2),
                    DELETE,
                    Step("read", OLD),
                    Step("create", OLD),
                    RACES[1],
                    *(Step("write", OLD, {}, FINALIZERS[n:], []) for n in (1, 2, 3)),
                ],
                # The second grace period is shorter, but it ends later.
                [Step("delete_pod", 10, pause=4), Step("delete_pod", 9), Step("delete_pod", 1)],
                [Step("protect_pod"), Step("delete_pod", 30), Step("release_pod")],
                [
                    Step("protect_pod"),
                    Step("delete_pod", 30),
                    Step("delete_pod", 0),
                    Step("release_pod"),
                ],
            ],
        ),
        Stage(
            "Filter watch events",
            WatchTrial,
            lambda rng: draw_story(rng, 4),
            runs=5,
            examples=[
                [
                    Step("watch"),
                    FRONT,
                    Step("update", OLD),
                    BACK,
                    Step("update", OLD),
                    Step("delete", OLD),
                ],
                [Step("watch"), Step("create", NEW), FRONT, Step("delete", OLD)],
                [
                    Step("watch"),
                    FRONT,
                    PROTECT,
                    DELETE,
                    BACK,
                    FRONT,
                    RELEASE,
                    Step("write", OLD, {"tier": "front"}, [], []),
                    Step("write", OLD, {}, [], []),
                ],
            ],
        ),
    ),
)
