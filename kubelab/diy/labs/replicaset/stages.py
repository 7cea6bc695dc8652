"""The stages of the ReplicaSet controller lab."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.objects import Obj, controller_of, labels_of, name_of
from kubelab.cluster import Cluster
from kubelab.controllers.util.pods import is_active, is_terminating
from kubelab.diy.cluster_trial import ClusterTrial, Lister, draw_steps
from kubelab.diy.controller_host import ReplaceControllers
from kubelab.diy.lab import Lab
from kubelab.diy.labs.manifests import PODS, SLEEPER, build_pod, create_bare_cluster
from kubelab.diy.labs.replicaset.host import ReplicaSetController, ReplicaSetLoop
from kubelab.diy.search import Stage, Step, Violation
from kubelab.sim.plurals import format_count

REPLICASETS = "/apis/apps/v1/namespaces/default/replicasets"
STATEFULSETS = "/apis/apps/v1/namespaces/default/statefulsets"
WEB = {"app": "web"}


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
    owner = controller_of(pod)
    return f"{owner['kind']} {owner['name']}".removeprefix("ReplicaSet ") if owner else ""


def is_selected(replicaset: Obj, pod: Obj) -> bool:
    return bool(replicaset["spec"]["selector"]["matchLabels"].items() <= labels_of(pod).items())


def list_members(replicaset: Obj, pods: Sequence[Obj]) -> list[Obj]:
    """Return the pods that count toward a ReplicaSet's replicas."""
    owned = (pod for pod in pods if get_owner_name(pod) == name_of(replicaset))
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

    def scale(self, replicas: int) -> str | None:
        if replicas == self.wanted["web"][-1]:
            return None
        self.wanted["web"].append(replicas)
        self.send("PATCH", f"{REPLICASETS}/web", {"spec": {"replicas": replicas}})
        return f"Scale ReplicaSet web to {replicas}."

    def _take_pod(self) -> str:
        web = self.cluster.moment().get("ReplicaSet", "web", "default")
        names = map(name_of, list_members(web, self.list_objects("Pod")))
        name = next((name for name in names if name not in self.removed), "")
        self.removed += [name] if name else []
        return name

    def delete_pod(self, slowly: bool = False) -> str | None:
        if not (name := self._take_pod()):
            return None
        self.send("DELETE", f"{PODS}/{name}{'?gracePeriodSeconds=600' if slowly else ''}")
        return f"Delete pod {name}{', which takes minutes to shut down' if slowly else ''}."

    def fail_pod(self) -> str | None:
        if not (name := self._take_pod()):
            return None
        self.send("PATCH", f"{PODS}/{name}", {"spec": {"activeDeadlineSeconds": 1}})
        return f"Make pod {name} fail, so that its phase becomes Failed."

    def complete_pod(self) -> str | None:
        if not (name := self._take_pod()):
            return None
        self.send("PATCH", f"{PODS}/{name}/status", {"status": {"phase": "Succeeded"}})
        return f"Set the phase of pod {name} to Succeeded."

    def orphan_pod(self) -> str | None:
        if not (name := self._take_pod()):
            return None
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"ownerReferences": None}})
        return f"Remove the owner reference from pod {name}."

    def relabel_pod(self) -> str | None:
        if not (name := self._take_pod()):
            return None
        self.send("PATCH", f"{PODS}/{name}", {"metadata": {"labels": {"app": "debug"}}})
        return f"Change the label of pod {name} to app=debug."

    def create_stray(self, app: str) -> str:
        name = f"stray-{len(self.strays) + 1}"
        self.strays.append(name)
        self.send("POST", PODS, build_pod(name, {"app": app}))
        return f"Create pod {name} with the label app={app} and no owner."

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
                    f"Your controller deleted pod {name_of(pod)}, which belongs to {owner}."
                )
        for pod in pods:
            # A stray that was adopted and then relabeled has another label, but was rightly owned.
            if name_of(pod) in self.strays and labels_of(pod) == {"app": "db"}:
                if is_terminating(pod) or get_owner_name(pod):
                    verb = "deleted" if is_terminating(pod) else "adopted"
                    raise Violation(
                        f"Your controller {verb} pod {name_of(pod)}, which no ReplicaSet selects."
                    )
        for replicaset in self.list_objects("ReplicaSet"):
            name, members = name_of(replicaset), list_members(replicaset, pods)
            wanted = self.wanted[name]
            created = sum(name_of(pod) not in self.strays for pod in members)
            if created > max(wanted):
                raise Violation(
                    f"ReplicaSet {name} has {created} pods, but it never wanted more than "
                    f"{max(wanted)}."
                )
            lost = len(self.removed) if name == "web" else 0
            if name in map(get_owner_name, deleted) and len(members) + lost < min(wanted):
                raise Violation(
                    f"Your controller deleted a pod that ReplicaSet {name} needed: it has "
                    f"{len(members)} left, but it never wanted fewer than {min(wanted)}."
                )

    def check_goal(self) -> None:
        pods = self.list_objects("Pod")
        for replicaset in self.list_objects("ReplicaSet"):
            name, wanted = name_of(replicaset), replicaset["spec"]["replicas"]
            for pod in filter(is_active, pods):
                owner, selected = get_owner_name(pod), is_selected(replicaset, pod)
                if selected and not owner:
                    raise Violation(
                        f"ReplicaSet {name} selects {name_of(pod)} but never adopts it."
                    )
                if owner == name and not selected:
                    raise Violation(
                        f"ReplicaSet {name} no longer selects {name_of(pod)} but never releases it."
                    )
            if (count := len(list_members(replicaset, pods))) != wanted:
                raise Violation(
                    f"ReplicaSet {name} wants {format_count(wanted, 'pod')}, but it still has "
                    f"{count} active after {self.goal_seconds:g} s."
                )

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        pods, state = list_objects("Pod"), {}
        for replicaset in list_objects("ReplicaSet"):
            wanted, count = replicaset["spec"]["replicas"], len(list_members(replicaset, pods))
            state[f"ReplicaSet {name_of(replicaset)}"] = f"wants {wanted}, has {count}"
        for pod in pods:
            phase = "Terminating" if is_terminating(pod) else pod["status"]["phase"]
            owner = f"owned by {get_owner_name(pod)}" if get_owner_name(pod) else "no owner"
            state[f"Pod {name_of(pod)}"] = f"{phase}, app={labels_of(pod).get('app')}, {owner}"
        return state


def _list_basic_steps(pause: float) -> list[Step]:
    scales = [Step("scale", replicas, pause=pause) for replicas in (0, 1, 3, 4)]
    return [*scales, Step("delete_pod", pause=pause), Step("delete_pod", pause=pause)]


BASIC = _list_basic_steps(2)
LINGER, FAIL = Step("delete_pod", True, pause=2), Step("fail_pod", pause=3)
STOP, CRASH = Step("stop"), Step("crash", pause=1)
CANARY, RELABEL = Step("create_canary", pause=2), Step("relabel_pod", pause=2)
STRAYS = [Step("create_stray", app, pause=2) for app in ("web", "db")]
FAULTS = [Step("delay", 0.5), Step("delay", 2), Step("disconnect", 5), CRASH]

STAGES = (
    Stage(
        "Keep the right number of pods",
        ReplicaSetTrial,
        lambda rng: draw_steps(rng, BASIC, 2, 4),
        runs=3,
        examples=[
            [Step("scale", 4, pause=2), Step("scale", 1, pause=2), BASIC[-1]],
            [Step("scale", 0)],
            [LINGER],
        ],
        hint="Compare spec.replicas, which can be 0, with the number of pods that are not already "
        "being deleted. A pod that is still Pending counts too.",
    ),
    Stage(
        "Act on the current state",
        ReplicaSetTrial,
        lambda rng: draw_steps(rng, [*BASIC, LINGER, FAIL, STOP, CRASH], 2, 5),
        runs=4,
        examples=[
            [FAIL],
            [Step("complete_pod", pause=1)],
            [STOP, BASIC[-1], Step("scale", 3)],
            [CRASH],
        ],
        hint="Count the pods afresh in every call, because your memory can be lost. A pod does not "
        "count if it is terminating, or if its phase is Succeeded or Failed.",
    ),
    Stage(
        "Respect ownership",
        ReplicaSetTrial,
        lambda rng: draw_steps(rng, [*BASIC, *STRAYS, CANARY, RELABEL, CRASH], 3, 5),
        runs=4,
        examples=[
            [STRAYS[1]],
            [CANARY],
            [STRAYS[0]],
            [RELABEL],
            [Step("orphan_pod", pause=2)],
            [CANARY, Step("remove_track_label", pause=2)],
            [Step("create_statefulset", pause=2)],
        ],
        hint="A pod counts if the ReplicaSet both owns it and selects it. Adopt a selected pod "
        "that has no owner, and count it in the same call. Release a pod that is no longer "
        "selected. Compare owners by uid, because an object of another kind can have the same "
        "name.",
    ),
    Stage(
        "Cope with a stale cache",
        ReplicaSetTrial,
        lambda rng: [
            rng.choice(FAULTS[:2]),
            *draw_steps(rng, [*_list_basic_steps(0.3), *BASIC, *FAULTS[2:] * 2, CANARY], 3, 5),
        ],
        runs=8,
        examples=[
            [Step("delay", 2), Step("scale", 3, pause=3), Step("scale", 4)],
            [Step("delay", 2), Step("scale", 3, pause=0.3), Step("disconnect", 5, pause=5)],
            [Step("scale", 6, pause=3), Step("delay", 2), Step("scale", 2, pause=0.3), STRAYS[1]],
            [Step("delay", 2), Step("scale", 1, pause=0.3), Step("disconnect", 5, pause=5)],
            # The new pod reaches the cache after 18 of the 20 seconds that the notebook allows.
            # The pause gives a duplicate request time to reach the API server.
            [Step("delay", 9), Step("scale", 3, pause=20)],
        ],
        hint="The cache can take 20 seconds to show your own requests. Remember the pods that you "
        "created for each ReplicaSet, and choose the same pods each time that you scale down. Any "
        "request can get lost, so use retry_after to check on it, and repeat it if necessary.",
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
