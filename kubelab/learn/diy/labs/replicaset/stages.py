"""The stages of the ReplicaSet controller lab."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.objects import Obj, controller_of, labels_of, name_of, namespace_of
from kubelab.cluster import Cluster
from kubelab.control_plane.controllers.util.pods import is_active, is_terminating
from kubelab.learn.diy.cluster_trial import ClusterTrial, Lister, draw_steps
from kubelab.learn.diy.controller_host import ReplaceControllers
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.manifests import (
    PODS,
    SLEEPER,
    build_collection_path,
    build_path,
    build_pod,
    create_bare_cluster,
    describe_labels,
    format_labels,
    format_name,
    split_key,
)
from kubelab.learn.diy.labs.replicaset import hints
from kubelab.learn.diy.labs.replicaset.host import ReplicaSetController, ReplicaSetLoop
from kubelab.learn.diy.objects import matches
from kubelab.learn.diy.search import Failure, Stage, Step, Violation, draw_subset
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.rng import Rng

REPLICASETS = "/apis/apps/v1/namespaces/default/replicasets"
STATEFULSETS = "/apis/apps/v1/namespaces/default/statefulsets"
WEB = {"app": "web"}
APPS = "apis/apps/v1"
# The UID of an owner that no longer exists.
EARLIER_UID = "00000000-0000-4000-8000-000000000000"
API_LABELS = {"app": "api", "tier": "back", "zone": "east"}
# Requirements that these labels meet.
EXPRESSIONS = {
    "tier in (cache,back)": {"key": "tier", "operator": "In", "values": ["cache", "back"]},
    "zone notin (west)": {"key": "zone", "operator": "NotIn", "values": ["west"]},
    "!debug": {"key": "debug", "operator": "DoesNotExist"},
}
NEAR_MISSES = ({"tier": "front"}, {"zone": "west"}, {"debug": "yes"})


def build_replicaset(name: str, replicas: int, labels: dict[str, str]) -> dict[str, Any]:
    pod = build_pod(name, containers=[SLEEPER], terminationGracePeriodSeconds=1)
    template = {"metadata": {"labels": labels}, "spec": pod["spec"]}
    return {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {"name": name},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
    }


def get_owner_name(pod: Obj) -> str:
    """Return the name of a pod's owner, preceded by its kind unless it is a ReplicaSet."""
    if not (owner := controller_of(pod)):
        return ""
    name = f"{namespace_of(pod)}/{owner['name']}".removeprefix("default/")
    age = "an earlier " if owner["uid"] == EARLIER_UID else ""
    return f"{age}{owner['kind']} {name}".removeprefix("ReplicaSet ")


def is_selected(replicaset: Obj, pod: Obj) -> bool:
    is_neighbor = namespace_of(replicaset) == namespace_of(pod)
    return is_neighbor and matches(replicaset["spec"]["selector"], pod)


def list_members(replicaset: Obj, pods: Sequence[Obj]) -> list[Obj]:
    """Return the pods that count toward a ReplicaSet's replicas."""
    owned = (pod for pod in pods if get_owner_name(pod) == format_name(replicaset))
    return [pod for pod in owned if is_active(pod) and is_selected(replicaset, pod)]


class ReplicaSetTrial(ClusterTrial):
    """Starts with the ReplicaSet `web` and its two pods."""

    lab = "replicaset"
    warm_up_seconds = 1.0
    goal_seconds = 90.0

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(1)
        cluster.apply(build_replicaset("web", 2, WEB))
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        # Every number of replicas that each ReplicaSet has asked for. A controller with a stale
        # cache may act on any of them.
        self.wanted = {"web": [2]}
        self.strays: list[str] = []
        # The pods that the story, rather than the controller, took away from `web`.
        self.removed: list[str] = []
        self.deleted: dict[str, None] = {}
        # The pods that a ReplicaSet has selected at some time, and those that `web` must release.
        self.selected: dict[str, None] = {}
        self.relabeled: list[str] = []

    def scale(self, replicas: int, key: str = "web") -> str | None:
        if key not in self.wanted or replicas == self.wanted[key][-1]:
            return None
        self.wanted[key].append(replicas)
        self.send("PATCH", build_path("replicasets", key, APPS), {"spec": {"replicas": replicas}})
        return f"Scale ReplicaSet {key} to {replicas}."

    def _find_pod(self, position: int) -> str:
        web = self.cluster.moment().get("ReplicaSet", "web", "default")
        members = map(name_of, list_members(web, self.list_objects("Pod")))
        names = [name for name in members if name not in self.removed]
        return names[position % len(names)] if names else ""

    def _take_pod(self, position: int) -> str:
        name = self._find_pod(position)
        self.removed += [name] if name else []
        return name

    def delete_pod(self, position: int = 0, slowly: bool = False) -> str | None:
        if not (name := self._take_pod(position)):
            return None
        if slowly:
            # Otherwise, a controller that deletes this pod again would make it disappear.
            self.send("PATCH", f"{PODS}/{name}", {"metadata": {"finalizers": ["example.com/hold"]}})
        self.send("DELETE", f"{PODS}/{name}{'?gracePeriodSeconds=600' if slowly else ''}")
        return f"Delete pod {name}{', which takes minutes to shut down' if slowly else ''}."

    def fail_pod(self, position: int = 0) -> str | None:
        if not (name := self._take_pod(position)):
            return None
        self.send("PATCH", f"{PODS}/{name}", {"spec": {"activeDeadlineSeconds": 1}})
        return f"Make pod {name} fail, so that its phase becomes Failed."

    def complete_pod(self, position: int = 0) -> str | None:
        if not (name := self._take_pod(position)):
            return None
        self.send("PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Succeeded"}})
        return f"Set the phase of pod {name} to Succeeded."

    def orphan_pod(self, position: int = 0) -> str | None:
        if not (name := self._take_pod(position)):
            return None
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"ownerReferences": None}})
        return f"Remove the owner reference from pod {name}."

    def relabel_pod(self, position: int = 0, app: str | None = "debug") -> str | None:
        if not (name := self._take_pod(position)):
            return None
        self.relabeled.append(name)
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"labels": {"app": app}}})
        if app is None:
            return f"Remove the label app from pod {name}."
        return f"Change the label of pod {name} to app={app}."

    def update_pod(self, position: int) -> str | None:
        if not (name := self._find_pod(position)):
            return None
        labels = {"edit": str(self.cluster.revision)}
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"labels": labels}})
        return f"Add the label {format_labels(labels)} to pod {name}."

    def _add_stray(self, labels: dict[str, str], **metadata: object) -> str:
        name = f"stray-{len(self.strays) + 1}"
        self.strays.append(name)
        pod = build_pod(name, labels)
        pod["metadata"].update(metadata)
        self.send("POST", PODS, pod)
        return name

    def create_stray(self, labels: dict[str, str]) -> str:
        return f"Create pod {self._add_stray(labels)} with {describe_labels(labels)} and no owner."

    def create_foreign_pod(self, kind: str, labels: dict[str, str]) -> str:
        if not self._is_stopped("controller-manager"):
            self.cluster.faults.stop("controller-manager")
        owner = {"apiVersion": "apps/v1", "kind": kind, "name": "web", "uid": EARLIER_UID}
        name = self._add_stray(labels, ownerReferences=[{**owner, "controller": True}])
        return (
            f"Stop the garbage collector, and create pod {name} with {describe_labels(labels)}, "
            f"owned by an earlier {kind} named web."
        )

    def orphan_inactive_pods(self) -> str | None:
        names = [name_of(pod) for pod in self.list_objects("Pod", "default") if not is_active(pod)]
        for name in names:
            self.send("PATCH", f"{PODS}/{name}", {"metadata": {"ownerReferences": None}})
        return f"Remove the owner reference from {', '.join(names)}." if names else None

    def create_replicaset(self, key: str, replicas: int, expressions: list[str]) -> str | None:
        if key in self.wanted:
            return None
        self.wanted[key] = [replicas]
        body = build_replicaset(split_key(key)[1], replicas, API_LABELS)
        body["spec"]["selector"] = {
            "matchLabels": {"app": "api"},
            "matchExpressions": [EXPRESSIONS[text] for text in expressions],
        }
        self.send("POST", build_collection_path("replicasets", key, APPS), body)
        count, selector = format_count(replicas, "replica"), ",".join(["app=api", *expressions])
        return f"Create ReplicaSet {key} with {count} and the selector {selector}."

    def create_canary(self) -> str | None:
        if "canary" in self.wanted:
            return None
        self.wanted["canary"] = [2]
        self.send("POST", REPLICASETS, build_replicaset("canary", 2, {**WEB, "track": "canary"}))
        return "Create ReplicaSet canary with 2 replicas, whose pods also have the label app=web."

    def remove_track_label(self) -> str | None:
        pods = self.list_objects("Pod")
        name = next((name_of(pod) for pod in pods if get_owner_name(pod) == "canary"), "")
        if not name:
            return None
        # Once `canary` releases this pod, `web` adopts it like any other stray.
        self.strays.append(name)
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"labels": {"track": None}}})
        return f"Remove the label track=canary from pod {name}, which keeps the label app=web."

    def create_statefulset(self) -> str:
        self.send("POST", STATEFULSETS, {**build_replicaset("web", 1, WEB), "kind": "StatefulSet"})
        return "Create a StatefulSet that is also named web, whose pod web-0 has the label app=web."

    def check(self) -> None:
        pods = self.list_objects("Pod")
        deleted = [
            pod
            for pod in pods
            if is_terminating(pod) and name_of(pod) not in (*self.deleted, *self.removed)
        ]
        self.deleted |= dict.fromkeys(map(name_of, deleted))
        for pod in deleted:
            if (owner := get_owner_name(pod)) and owner not in self.wanted:
                raise Violation(
                    f"Your controller deleted pod {name_of(pod)}, which belongs to {owner}.",
                    hint=hints.FOREIGN,
                )
        replicasets = self.list_objects("ReplicaSet")
        for pod in pods:
            name = name_of(pod)
            if name in self.relabeled and is_terminating(pod) and not matches(WEB, pod):
                raise Violation(
                    f"Your controller deleted pod {name} instead of releasing it.",
                    hint=hints.RELEASE,
                )
            if name not in self.strays or name in self.selected:
                continue
            if any(is_selected(replicaset, pod) for replicaset in replicasets):
                self.selected[name] = None
            elif is_terminating(pod) or get_owner_name(pod) in self.wanted:
                verb = "deleted" if is_terminating(pod) else "adopted"
                raise Violation(
                    f"Your controller {verb} pod {name}, which no ReplicaSet selects.",
                    hint=hints.SELECTOR,
                )
        for replicaset in replicasets:
            name, members = format_name(replicaset), list_members(replicaset, pods)
            wanted = self.wanted[name]
            created = sum(name_of(pod) not in self.strays for pod in members)
            if created > max(wanted):
                raise Violation(
                    f"ReplicaSet {name} has {created} pods, but it never wanted more than "
                    f"{max(wanted)}.",
                    hint=hints.STALE_CREATION if self._delay else hints.COUNT,
                )
            lost = len(self.removed) if name == "web" else 0
            if name in map(get_owner_name, deleted) and len(members) + lost < min(wanted):
                raise Violation(
                    f"Your controller deleted a pod that ReplicaSet {name} needed: it has "
                    f"{len(members)} left, but it never wanted fewer than {min(wanted)}.",
                    hint=hints.STALE_DELETION if self._delay else hints.COUNT,
                )

    def check_goal(self) -> None:
        pods = self.list_objects("Pod")
        for replicaset in self.list_objects("ReplicaSet"):
            name, wanted = format_name(replicaset), replicaset["spec"]["replicas"]
            for pod in filter(is_active, pods):
                owner, selected = get_owner_name(pod), is_selected(replicaset, pod)
                if selected and not owner:
                    is_typical = matches(labels_of(replicaset["spec"]["template"]), pod)
                    raise Violation(
                        f"ReplicaSet {name} selects {name_of(pod)} but never adopts it.",
                        hint=hints.ADOPT if is_typical else hints.SELECTOR,
                    )
                if owner == name and not selected:
                    raise Violation(
                        f"ReplicaSet {name} no longer selects {name_of(pod)} but never "
                        "releases it.",
                        hint=hints.RELEASE,
                    )
            if (count := len(list_members(replicaset, pods))) != wanted:
                raise Violation(
                    f"ReplicaSet {name} wants {format_count(wanted, 'pod')}, but it still has "
                    f"{count} active after {self.goal_seconds:g} s.",
                    hint=hints.TOO_FEW if count < wanted else hints.TOO_MANY,
                )

    def choose_hint(self, failure: Failure) -> str:
        hint = super().choose_hint(failure)
        if hint == hints.STALE_CREATION and len(self.wanted) > 1:
            return hints.SEPARATE
        if hint not in (hints.COUNT, hints.TOO_FEW, hints.TOO_MANY):
            return hint
        is_lingering = any(map(is_terminating, self.list_objects("Pod")))
        causes = {
            "disconnect": hints.LOST,
            **dict.fromkeys(("crash", "stop"), hints.RESTART),
            **dict.fromkeys(("fail_pod", "complete_pod"), hints.FINISHED),
            "delete_pod": hints.TERMINATING if is_lingering else hint,
            "relabel_pod": hints.RELEASE,
            "orphan_pod": hints.ADOPT,
            **dict.fromkeys(
                ("create_foreign_pod", "create_statefulset", "create_canary"), hints.FOREIGN
            ),
            "create_stray": hints.ADOPT if self.selected else hints.SELECTOR,
            "create_replicaset": hints.SEPARATE,
        }
        return failure.find_step_hint(causes) or hint

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        pods, state = list_objects("Pod"), {}
        for replicaset in list_objects("ReplicaSet"):
            wanted, count = replicaset["spec"]["replicas"], len(list_members(replicaset, pods))
            state[f"ReplicaSet {format_name(replicaset)}"] = f"wants {wanted}, has {count}"
        for pod in pods:
            phase = "Terminating" if is_terminating(pod) else pod["status"]["phase"]
            owner = f"owned by {get_owner_name(pod)}" if get_owner_name(pod) else "no owner"
            state[f"Pod {name_of(pod)}"] = (
                f"{phase}, {format_labels(labels_of(pod)) or 'no labels'}, {owner}"
            )
        return state


DELETE = Step("delete_pod", pause=2)
LINGER, FAIL = Step("delete_pod", 0, True, pause=2), Step("fail_pod", pause=3)
STOP, CRASH = Step("stop"), Step("crash", pause=1)
CANARY, RELABEL = Step("create_canary", pause=2), Step("relabel_pod", pause=2)
STRAYS = [Step("create_stray", {"app": app}, pause=2) for app in ("web", "db")]
FAULTS = [Step("delay", 0.5), Step("delay", 2), Step("disconnect", 5), CRASH]


def draw_changes(rng: Rng, stage: int, pause: float = 2) -> list[Step]:
    """Draw one step of each kind that a stage allows."""
    position = rng.randbelow(12)
    steps = [Step("scale", rng.randbelow(limit), pause=pause) for limit in (3, 5, 8)]
    steps += [Step("delete_pod", position, rng.one_in(2), pause=pause)]
    steps += [Step("update_pod", position, pause=pause)]
    if stage == 2:
        steps += [Step(action, position, pause=3) for action in ("fail_pod", "complete_pod")]
        steps += [STOP, CRASH]
    if stage == 3:
        labels = dict(draw_subset(rng, [("app", rng.choice(["web", "web-2"])), ("tier", "web")]))
        steps += [
            Step("create_stray", labels, pause=2),
            Step("create_foreign_pod", rng.choice(["ReplicaSet", "DaemonSet"]), labels, pause=2),
            Step("relabel_pod", position, rng.choice(["debug", None]), pause=2),
            CANARY,
            CRASH,
        ]
    if stage >= 3:
        key, expressions = rng.choice(["api", "kube-public/web"]), draw_subset(rng, [*EXPRESSIONS])
        steps += [Step("create_replicaset", key, rng.randbelow(4), expressions, pause=pause)]
    return steps


def draw_story(rng: Rng, stage: int) -> list[Step]:
    if stage < 4:
        return draw_subset(rng, draw_changes(rng, stage), 3, 5)
    choices = [*draw_changes(rng, 4, 0.3), *draw_changes(rng, 4), *FAULTS[2:] * 2, CANARY]
    return [rng.choice(FAULTS[:2]), *draw_steps(rng, choices, 3, 5)]


STAGES = (
    Stage(
        "Keep the right number of pods",
        ReplicaSetTrial,
        lambda rng: draw_story(rng, 1),
        runs=2,
        examples=[
            [Step("scale", 4, pause=2), Step("scale", 1, pause=2), DELETE],
            [Step("scale", 0)],
            [LINGER],
            [Step("scale", 12, pause=1)],
            *([Step("delete_pod", at, True, pause=2), Step("scale", 1, pause=1)] for at in (0, -1)),
            [LINGER, Step("delete_pod", -1, True, pause=2), Step("scale", 0)],
        ],
    ),
    Stage(
        "Act on the current state",
        ReplicaSetTrial,
        lambda rng: draw_story(rng, 2),
        runs=3,
        examples=[
            [FAIL],
            [Step("complete_pod", pause=1)],
            [STOP, DELETE, Step("scale", 3)],
            [CRASH],
            [FAIL, Step("complete_pod", -1, pause=2), Step("scale", 1)],
            [STOP, Step("scale", 1)],
        ],
    ),
    Stage(
        "Respect ownership",
        ReplicaSetTrial,
        lambda rng: draw_story(rng, 3),
        runs=3,
        examples=[
            [STRAYS[1]],
            [CANARY],
            [STRAYS[0]],
            [RELABEL],
            [Step("orphan_pod", pause=2)],
            [CANARY, Step("remove_track_label", pause=2)],
            [Step("create_statefulset", pause=2)],
            [Step("relabel_pod", -1, None, pause=1), Step("create_stray", {})],
            [
                *(
                    Step("create_foreign_pod", "ReplicaSet", labels, pause=1)
                    for labels in (WEB, {})
                ),
                STRAYS[1],
                Step("scale", 1),
            ],
            [LINGER, FAIL, Step("orphan_inactive_pods", pause=1)],
            [Step("scale", 0, pause=1), STRAYS[0]],
            [STOP, RELABEL, Step("scale", 0)],
            [
                Step("create_replicaset", "api", 1, [*EXPRESSIONS], pause=1),
                *(Step("create_stray", API_LABELS | change) for change in NEAR_MISSES),
                Step("create_stray", {"app": "api", "tier": "cache"}),
            ],
        ],
    ),
    Stage(
        "Cope with a stale cache",
        ReplicaSetTrial,
        lambda rng: draw_story(rng, 4),
        runs=5,
        examples=[
            [Step("delay", 2), Step("scale", 3, pause=3), Step("scale", 4)],
            [Step("delay", 2), Step("scale", 3, pause=0.3), Step("disconnect", 5, pause=5)],
            [Step("scale", 6, pause=3), Step("delay", 2), Step("scale", 2, pause=0.3), STRAYS[1]],
            [Step("delay", 2), Step("scale", 1, pause=0.3), Step("disconnect", 5, pause=5)],
            # The new pod reaches the cache after 18 of the 20 seconds that the notebook allows.
            # The pause gives a duplicate request time to reach the API server.
            [Step("delay", 9), Step("scale", 3, pause=20)],
            [Step("delay", 9.5), Step("scale", 3, pause=18.5), Step("update_pod", 0, pause=3)],
            # Another ReplicaSet is reconciled while the first one waits for its pod.
            *(
                [
                    FAULTS[1],
                    Step("scale", 3, pause=0.3),
                    Step("create_replicaset", key, 1, [], pause=0.3),
                    Step("update_pod", 0, pause=5),
                ]
                for key in ("api", "kube-public/web")
            ),
            # Pods change while the cache does not show the controller's requests yet.
            [
                FAULTS[1],
                Step("scale", 1, pause=0.3),
                *(Step("update_pod", at, pause=0.3) for at in (0, 1, 0)),
            ],
            [FAULTS[1], Step("scale", 4, pause=0.3), STRAYS[1], Step("update_pod", 0, pause=5)],
            [
                FAULTS[1],
                Step("scale", 3, pause=1),
                Step("scale", 5, pause=0.3),
                Step("update_pod", 0, pause=8),
            ],
            [
                FAULTS[1],
                Step("scale", 3, pause=0.3),
                Step("scale", 2, pause=0.3),
                Step("scale", 3, pause=5),
            ],
        ],
    ),
)

LAB = Lab(
    "replicaset",
    "ReplicaSet controller",
    ReplicaSetController,
    ("reconcile",),
    ReplaceControllers(("replicaset",), ReplicaSetLoop),
    STAGES,
)
