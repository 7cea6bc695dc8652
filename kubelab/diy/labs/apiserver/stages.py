"""The stages of the API server lab. The host audits each request (see `audit.py`)."""

from __future__ import annotations

from typing import Any, ClassVar

from kubelab.api.objects import Obj, name_of, thaw
from kubelab.client.user import make_request
from kubelab.cluster import Cluster
from kubelab.diy.cluster_trial import draw_steps
from kubelab.diy.embedding import AuditedTrial, require_methods
from kubelab.diy.lab import Lab
from kubelab.diy.labs.apiserver.audit import BASICS, CONCURRENCY, DELETION, WATCH
from kubelab.diy.labs.apiserver.host import APIServer, APIServerInstaller
from kubelab.diy.labs.manifests import create_bare_cluster
from kubelab.diy.search import Stage, Step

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
        return next((obj for obj in self.list_objects(kind) if name_of(obj) == name), None)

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
        return "PUT", f"{CONFIG_MAPS}/{name_of(obj)}", body

    def _build_patch(self, name: str, **metadata: object) -> Call:
        return "PATCH", f"{CONFIG_MAPS}/{name}", {"metadata": metadata}

    def create(self, name: str) -> str:
        again = ", which already exists" if self._find("ConfigMap", name) else ""
        self._send_together(self._build_create(name))
        return f"Create the ConfigMap {name}{again}."

    def read(self, name: str) -> str:
        self._send_together(("GET", f"{CONFIG_MAPS}/{name}", None), ("GET", CONFIG_MAPS, None))
        return f"Get the ConfigMap {name}, and list all ConfigMaps."

    def update(self, name: str) -> str | None:
        if (obj := self._find("ConfigMap", name)) is None:
            return None
        self._send_together(self._build_update(obj))
        return f"Update the ConfigMap {name}."

    def delete(self, name: str) -> str | None:
        if self._find("ConfigMap", name) is None:
            return None
        self._send_together(("DELETE", f"{CONFIG_MAPS}/{name}", None))
        return f"Delete the ConfigMap {name}."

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
        calls = [("DELETE", f"{CONFIG_MAPS}/{name}", None), call]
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
        self._send_together(self._build_update(obj), ("PUT", f"{CONFIG_MAPS}/{name}", released))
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


REQUESTS = [
    Step(verb, name) for verb in ("create", "read", "update", "delete") for name in (OLD, NEW)
]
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
            lambda rng: draw_steps(rng, REQUESTS),
            runs=5,
            examples=[
                [
                    Step(verb, NEW)
                    for verb in ("read", "create", "update", "read", "delete", "read")
                ],
                [Step("create", OLD)],
            ],
            hint="The store is the only source of truth. Each object that you return needs its "
            "record's revision, as a string, in metadata.resourceVersion. After a write, that is "
            "the revision that put returned. Use expected=0 to write only if the key is new.",
        ),
        Stage(
            "Refuse conflicting writes",
            ConcurrencyTrial,
            lambda rng: draw_steps(rng, [*REQUESTS, *RACES, *RACES]),
            runs=5,
            examples=[RACES, *([Step("update_and_delete", OLD, lead)] for lead in HEAD_STARTS)],
            hint="Another request can run between any two of your calls to the store, so a read "
            "followed by a write is not safe. Pass expected=, and let the store compare.",
        ),
        Stage(
            "Delete gracefully",
            DeletionTrial,
            lambda rng: draw_steps(rng, [*DELETIONS, *RACES[1::2]], 4),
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
            ],
            hint="An object is removed only when it is marked for deletion, has no finalizers and "
            "has a grace period of 0. Either a delete or an update can bring it to that state. "
            "Deleting again keeps the smaller value of each field, even if that is 0. Pass "
            "expected= to every put and delete, and if one fails in your delete, start over.",
        ),
        Stage(
            "Filter watch events",
            WatchTrial,
            lambda rng: [Step("watch"), *draw_steps(rng, [*REQUESTS, *[FRONT, BACK] * 3], 3, 5)],
            runs=4,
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
            ],
            hint="A watcher keeps a copy of the objects that match. Describe the change from its "
            "point of view: did it have the object before, and should it have it now?",
        ),
    ),
)
