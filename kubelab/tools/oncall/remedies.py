"""Find the cheapest changes that would let a pending pod be scheduled.

`control_plane/scheduler/whatif/minimal_changes.py` finds the changes, which must make room for all
the pods of its workload. This module turns them into patches of the owner's template, of the pod
itself if it has no owner, or of a node. Each patch is first sent to a copy's API server as a dry
run, and dropped if it is rejected.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from itertools import islice
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import (
    EMPTY,
    Obj,
    freeze,
    get,
    key_of,
    name_of,
    namespace_of,
    thaw,
    with_,
)
from kubelab.api.patching.strategic import create_three_way_patch
from kubelab.api.rest import build_url, resolve_kind
from kubelab.control_plane.controllers.deployment.rolling import is_rolling, resolve_fenceposts
from kubelab.control_plane.scheduler.whatif.changes import (
    NEW_NODE_SUFFIX,
    recover_node,
    uncordon_node,
)
from kubelab.control_plane.scheduler.whatif.minimal_changes import (
    Solution,
    generate_contested_solutions,
    generate_solution_rounds,
)
from kubelab.control_plane.scheduler.whatif.node_states import find_node_state
from kubelab.control_plane.scheduler.whatif.trial import Change, Trial
from kubelab.control_plane.scheduler.whatif.workload import WorkloadTrial
from kubelab.explain.health import inference
from kubelab.sim.interface.results import display_briefly
from kubelab.tools.oncall.coverage import explain_why_unschedulable_is_unknown, get_import_facts
from kubelab.tools.oncall.steps import (
    DRY,
    CommandStep,
    CreateStep,
    DeleteStep,
    JoinStep,
    PatchStep,
    RecreateStep,
    RepairStep,
    Step,
    carry_out,
    strip_server_fields,
)
from kubelab.tools.oncall.templates import (
    find_template_owner,
    get_desired_pod_count,
    list_workload_pods,
)

MAX_REMEDIES = 3
# The number of solutions per round that are validated against the API server.
MAX_SOLUTIONS_PER_ROUND = 12
# The most nodes to name in a description. The command always includes all of them.
MAX_NAMED_NODES = 4
# Owners that roll out template changes, and owners whose pods must be deleted first.
ROLLS = ("Deployment", "DaemonSet")
# Owners whose running pods give up their nodes to the pods of a changed template.
REPLACES_PODS = ("Deployment", "Job")
OF_JOB = (
    "controller-uid",
    "job-name",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
)
ORDER = "$setElementOrder/"
EXCEEDED_QUOTA = "exceeded quota"


@display_briefly
class Remedy(NamedTuple):
    """A change that would fix a problem. Call it with a cluster to apply it."""

    words: str
    # The object to patch, such as `deployment/web` or `node/node-1`.
    target: str
    patch: Obj
    # The shell command, or empty if a machine must be repaired or added.
    command: str
    # The nodes on which the pod would then fit.
    nodes: tuple[str, ...]
    cost: float
    steps: tuple[Step, ...] = ()
    # Whether it is known to help only this pod, and not the rest of its workload.
    is_partial: bool = False
    # Whether the pod has to preempt, so that `nodes` is only an example.
    is_preempting: bool = False
    # Whether it corrects a likely slip, but a fork has not shown that the app then works.
    is_guess: bool = False

    @property
    def recreates_pod(self) -> bool:
        """Whether the pod or its Job has to be created again, because a field is immutable."""
        return any(isinstance(step, RecreateStep) for step in self.steps)

    @property
    def has_choice_of_nodes(self) -> bool:
        """Whether any of `nodes` could be changed, so that the pod then fits only on that one."""
        changed = sum(get_target_and_patch(step)[0].startswith("node/") for step in self.steps)
        return 0 < changed < len(self.nodes)

    def __call__(self, cluster: ClusterLike) -> None:
        """Apply the remedy to a cluster."""
        try:
            carry_out(self.steps, cluster)
        except ValueError as error:
            raise ValueError(f"{self.words}: {error}") from None

    def to_dict(self) -> dict[str, Any]:
        """Return the remedy as a JSON-serializable dict."""
        return {
            "words": self.words,
            "target": self.target,
            "patch": thaw(self.patch),
            "command": self.command,
            "nodes": list(self.nodes),
        }

    def _build_row(self) -> dict[str, object]:
        return {"words": self.words, "command": self.command, "nodes": list(self.nodes)}


def find_remedies(
    cluster: ClusterLike, scheduler: Any, pod: Obj, most: int = MAX_REMEDIES
) -> list[Remedy]:
    """Return the cheapest remedies for a pod, given a copy of the cluster and its scheduler."""
    if explain_why_unschedulable_is_unknown(get_import_facts(cluster), pod):
        return []  # A fix cannot be tested when part of the cluster is missing.
    classes = cluster.moment().list("PriorityClass")
    # A snapshot during one of the dry runs would take the scheduler out of its world.
    cluster.history.stop_snapshots()
    owner = find_template_owner(cluster.moment(), pod)
    trial = _create_trial(cluster.moment(), scheduler, pod, owner)
    remedies = _search(cluster, trial, pod, classes, most)
    if remedies or not isinstance(trial, WorkloadTrial):
        return remedies
    return [
        remedy._replace(words=f"{remedy.words}, which may not help its other pods", is_partial=True)
        for remedy in _search(cluster, Trial(scheduler, pod), pod, classes, most)
    ]


def _create_trial(moment: Any, scheduler: Any, pod: Obj, owner: Obj | None) -> Trial:
    """Return a trial for a pod, together with the other pods that its owner wants."""
    if owner is None:
        return Trial(scheduler, pod)
    others = [
        one
        for one in list_workload_pods(moment, owner)
        if inference.is_active(one) and key_of(one) != key_of(pod)
    ]
    placed = [one for one in others if get(one, "spec", "nodeName")]
    waiting = [one for one in others if not get(one, "spec", "nodeName")]
    wanted = max(get_desired_pod_count(owner) - 1, 0)
    if owner["kind"] in REPLACES_PODS:
        # A rollout has extra pods, and some of them come from earlier templates.
        waiting = []
    # Pods may not exist yet, like a StatefulSet's later ones. A DaemonSet creates all at once.
    missing = 0 if owner["kind"] == "DaemonSet" else max(wanted - len(placed) - len(waiting), 0)
    replaced = placed if owner["kind"] in REPLACES_PODS else []
    if not (waiting or missing or replaced):
        return Trial(scheduler, pod)
    return WorkloadTrial(scheduler, pod, others, waiting, missing, replaced)


def _search(
    cluster: ClusterLike, trial: Trial, pod: Obj, classes: list[Obj], most: int
) -> list[Remedy]:
    for solutions in generate_solution_rounds(trial, classes):
        remedies: list[Remedy] = []
        for solution in islice(solutions, MAX_SOLUTIONS_PER_ROUND):
            if not remedies and any(one.drops_request for one in solution.changes):
                # A pod fits anywhere without its request, but still needs what it asked for.
                continue
            remedy = build_remedy(cluster, trial, pod, solution)
            if remedy is not None and _is_accepted(cluster, trial, solution, remedy):
                remedies.append(remedy)
            if len(remedies) == most:
                break
        if remedies:
            return remedies
    return []


def build_remedy(cluster: ClusterLike, trial: Trial, pod: Obj, solution: Solution) -> Remedy | None:
    """Convert a solution to a remedy, or return None if the owner has nothing to change."""
    changes = solution.changes
    steps: list[Step] = [CreateStep(obj) for change in changes for obj in change.objects]
    edits = [change.written if change.objects else change.pod for change in changes]
    wanted = [edit for edit in edits if edit is not None]
    owner = find_template_owner(cluster.moment(), pod)
    unavailable = _find_max_unavailable(trial, owner, changes) if wanted else 0
    if wanted and not unavailable and _has_no_quota_to_surge(cluster, trial, pod, owner, changes):
        unavailable = 1
    own = _build_pod_steps(cluster, pod, owner, wanted, unavailable) if wanted else []
    if wanted and not own:
        return None
    steps += own
    for change in changes:
        if change.on:
            steps += [
                _build_node_step(trial, change, name)
                for name in solution.nodes[: solution.together]
            ]
        if change.new:
            steps.append(
                JoinStep(solution.nodes[0].removesuffix(NEW_NODE_SUFFIX), solution.together)
            )
    words = describe_solution(solution)
    if unavailable:
        words += f" and set maxUnavailable to {unavailable}, so that old pods make room"
    if deleted := [step.name for step in own if isinstance(step, DeleteStep)]:
        # This owner does not replace a Pending pod when its template changes.
        words += f", and then delete the Pending {'pods' if deleted[1:] else f'pod {deleted[0]}'}"
    if solution.victims:
        first = solution.victims[0].partition("/")[2]
        # Among equal nodes, chance decides where the scheduler preempts.
        words += f", which preempts lower-priority pods such as {first}"
    target, patch = get_target_and_patch(steps[-1] if len(changes) == 1 else steps[0])
    commands = [step.command for step in steps]
    command = " && ".join(commands) if all(commands) else ""
    nodes = () if any(change.new for change in changes) else solution.nodes
    if isinstance(trial, WorkloadTrial) and not any(change.names for change in changes):
        # The solution has only the nodes that its siblings have left for it.
        outcome, _ = trial.run(changes, is_alone=True)
        nodes = tuple(node.name for node in outcome.feasible) if outcome else ()
    return Remedy(
        words,
        target,
        patch,
        command,
        nodes,
        solution.cost,
        tuple(steps),
        is_preempting=bool(solution.victims),
    )


def describe_solution(solution: Solution) -> str:
    """Describe a solution in words."""
    words = " and ".join(_describe_change(change, solution) for change in solution.changes)
    return words if solution.together == 1 else f"{words}, because other pods are pending too"


def _describe_change(change: Change, solution: Solution) -> str:
    names, count = solution.nodes, solution.together
    if change.new:
        words = change.words.format(names[0].removesuffix(NEW_NODE_SUFFIX))
        return words if count == 1 else words.replace("a node", f"{count} nodes", 1)
    if not change.on:
        return change.words
    if count > 1:
        *first, last = names if count <= MAX_NAMED_NODES else (*names[:2], f"{count - 2} more")
        return change.words.format(f"{', '.join(first)} and {last}")
    if len(names) > 2:
        return change.words.format(f"any of {len(names)} nodes, such as {names[0]},").rstrip(",")
    return change.words.format(" or ".join(names))


def iter_uncertain_remedies(scheduler: Any, pod: Obj) -> Iterator[str]:
    """Yield suggestions that work only if the pod is scheduled before other pending pods."""
    for solution in generate_contested_solutions(Trial(scheduler, pod)):
        yield (
            f"It may help to {describe_solution(solution)}, "
            "but other pending pods may be scheduled first."
        )


def get_target_and_patch(step: Step) -> tuple[str, Obj]:
    """Return the object that a step changes, and its patch."""
    if isinstance(step, (PatchStep, RecreateStep)):
        return f"{step.kind.lower()}/{step.name}", step.patch
    if isinstance(step, CreateStep):
        return f"{step.obj['kind'].lower()}/{name_of(step.obj)}", step.obj
    if isinstance(step, CommandStep):
        return "", EMPTY
    if isinstance(step, DeleteStep):
        return f"pod/{step.name}", EMPTY
    return f"node/{step.node if isinstance(step, RepairStep) else step.like}", EMPTY


# Nodes.


def _build_node_step(trial: Trial, change: Change, name: str) -> Step:
    known = trial.cache.get(name)
    assert known is not None and known.obj is not None and change.node is not None
    if change.node is recover_node:
        if any(find_node_state(known.obj, taint.key) for taint in known.taints):
            return RepairStep(name)
        kept = recover_node(known.obj)["spec"]["taints"]
        keys = dict.fromkeys(one["key"] for one in known.obj["spec"]["taints"] if one not in kept)
        command = f"kubectl taint node {name} {' '.join(f'{key}-' for key in keys)}"
        return PatchStep("Node", "", name, freeze({"spec": {"taints": kept}}), command)
    if change.node is uncordon_node:
        patch = freeze({"spec": {"unschedulable": None}})
        return PatchStep("Node", "", name, patch, f"kubectl uncordon {name}")
    labels = change.node.args[0] if isinstance(change.node, partial) else {}
    patch = freeze({"metadata": {"labels": labels}})
    pairs = " ".join(f"{key}={value}" for key, value in labels.items())
    return PatchStep("Node", "", name, patch, f"kubectl label node {name} {pairs} --overwrite")


# Pods and their owners.


def _find_max_unavailable(trial: Trial, owner: Obj | None, changes: tuple[Change, ...]) -> int:
    """Return the maxUnavailable that a Deployment's rollout needs, or 0 if its own is enough."""
    if not (isinstance(trial, WorkloadTrial) and owner and owner["kind"] == "Deployment"):
        return 0
    needed = trial.count_unavailable(changes)
    return needed if is_rolling(owner) and needed > resolve_fenceposts(owner)[1] else 0


def _has_no_quota_to_surge(
    cluster: ClusterLike, trial: Trial, pod: Obj, owner: Obj | None, changes: tuple[Change, ...]
) -> bool:
    """Check whether a Deployment would wait for an extra pod, which its quota does not allow."""
    if not (owner and owner["kind"] == "Deployment" and is_rolling(owner)):
        return False
    if resolve_fenceposts(owner)[1] or not cluster.moment().list(
        "ResourceQuota", namespace_of(pod)
    ):
        return False
    pods = list(filter(inference.is_active, list_workload_pods(cluster.moment(), owner)))
    # In a rollout that has its extra pod already, that one makes room for the next.
    is_surging = len(pods) > get_desired_pod_count(owner)
    return not is_surging and EXCEEDED_QUOTA in _dry_run_pod(cluster, trial, changes)


def _build_pod_steps(
    cluster: ClusterLike, pod: Obj, owner: Obj | None, edits: list[Any], max_unavailable: int
) -> list[Step]:
    """Return the steps that apply edits to a pod or its owner, or none if nothing changes."""
    space, name = namespace_of(pod), name_of(pod)
    if owner is None:
        patch = build_patch(pod, ("spec",), edits)
        if not patch:
            return []
        answer = PatchStep("Pod", space, name, patch).carry_out(cluster, DRY)
        if answer.status < 400:
            return [PatchStep("Pod", space, name, patch)]
        return [RecreateStep("Pod", space, name, patch)]
    kind, owner_name = owner["kind"], name_of(owner)
    patch = build_patch(owner, ("spec", "template", "spec"), edits)
    if not patch:
        return []
    if kind == "Job":
        labels = dict.fromkeys(OF_JOB)
        template = {**patch["spec"]["template"], "metadata": {"labels": labels}}
        patch = freeze({"spec": {"selector": None, "template": template}})
        return [RecreateStep(kind, space, owner_name, patch)]
    if max_unavailable:
        path = ("spec", "strategy", "rollingUpdate", "maxUnavailable")
        patch = with_(patch, path, max_unavailable)
    steps: list[Step] = [PatchStep(kind, space, owner_name, patch)]
    if kind in ROLLS:
        return steps
    pods = filter(inference.is_active, list_workload_pods(cluster.moment(), owner))
    waiting = [name_of(one) for one in pods if not get(one, "spec", "nodeName")]
    return [*steps, *(DeleteStep(space, one) for one in waiting or [name])]


def build_patch(obj: Obj, path: tuple[str, ...], edits: list[Any]) -> Obj:
    """Return the strategic merge patch that applies edits to the pod spec at `path`."""
    twin = thaw(obj)
    for edit in edits:
        edit(get(twin, *path))
    if path == ("spec",) and twin["spec"].get("priorityClassName"):
        # The API server computes the priority from the class.
        twin["spec"].pop("priority", None)
    elif path != ("spec",):
        get(twin, *path).pop("priority", None)
        get(twin, *path).pop("preemptionPolicy", None)
    patch_body: Obj = _strip_order_directives(
        create_three_way_patch(obj, freeze(twin), obj, resolve_kind(obj["kind"]))
    )
    return patch_body


def _strip_order_directives(patch: Any) -> Any:
    """Remove the `$setElementOrder` directives, because the order never changes."""
    if isinstance(patch, dict):
        return Obj(
            {k: _strip_order_directives(v) for k, v in patch.items() if not k.startswith(ORDER)}
        )
    return (
        freeze([_strip_order_directives(item) for item in patch])
        if isinstance(patch, list)
        else patch
    )


def _is_accepted(cluster: ClusterLike, trial: Trial, solution: Solution, remedy: Remedy) -> bool:
    """Check whether the API server accepts every step and the resulting pod."""
    if any(
        step.carry_out(cluster, DRY).status >= 400
        for step in remedy.steps
        if isinstance(step, (PatchStep, CreateStep))
    ):
        return False
    if not any(change.pod and not change.objects for change in solution.changes):
        return True
    error = _dry_run_pod(cluster, trial, solution.changes)
    # Quotas come last in admission. They already count this pod, and no remedy enlarges it.
    return not error or EXCEEDED_QUOTA in error


def _dry_run_pod(cluster: ClusterLike, trial: Trial, changes: tuple[Change, ...]) -> str:
    """Return the API server's error for one more pod with some changes, or "" if there is none."""
    changed = thaw(strip_server_fields(trial.apply_changes(changes)))
    changed["metadata"]["name"] = "kubelab-dry-run"
    if changed["spec"].get("priorityClassName"):
        changed["spec"].pop("priority", None)
        changed["spec"].pop("preemptionPolicy", None)
    url = build_url(resolve_kind("Pod"), changed["metadata"]["namespace"])
    answer = cluster.request("POST", url + DRY, changed)
    return "" if answer.status < 400 else str(answer.message)
