"""Exercises for notebook 20: writing a controller."""

from __future__ import annotations

from functools import partial
from typing import Any

from kubelab.api.objects import get, labels_of, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import require
from kubelab.learn.units import crews
from kubelab.learn.worlds import hide_mistakes, validate_controller
from kubelab.sim.rng import Rng

NAME = "operator/mine"


def require_controller(thing: Any) -> type:
    """Return the argument if it is a valid controller class.

    Raise `CannotGradeError` if it is not, or `NotStartedError` if its `reconcile` method is still
    empty.
    """
    if wrong := validate_controller(thing):
        raise checks.CannotGradeError(
            f"{wrong}; got {checks.describe_value(thing)}",
            "pass the class itself, without parentheses",
        )
    method = getattr(thing, "reconcile", None)
    if method is not None:
        checks.require_function(method, "self", "api", "key")
    program: type = thing
    return program


def run_check(c: Cluster, program: type, judge: Any, *args: Any) -> None:
    """Run a check. If it fails and the controller raised an exception, report that instead."""
    try:
        judge(c, *args)
    except checks.CheckFailedError:
        for number in range(len(c.trace), 0, -1):
            detail = c.trace[number - 1].detail
            if "error" in detail and c.trace[number - 1].target == NAME:
                raise checks.CannotGradeError(
                    f"{program.__name__} raised {checks.truncate_value(detail['error'])}",
                    f"look at line {detail['line']} of your cell",
                ) from None
        raise


# 20.1


class UnreliableEvents:
    """A mixin that simulates an unreliable connection by dropping, repeating and delaying
    events.
    """

    seed: int
    chance: Rng
    kept: list[tuple[Any, Any]]

    def on_change(self, api: Any, old: Any, new: Any) -> None:
        """Drop, repeat, delay or deliver an event at random."""
        if "kept" not in self.__dict__:
            self.chance, self.kept = Rng(self.seed, "rough"), []
        late, self.kept = self.kept, []
        lot = self.chance.randbelow(4)
        now = {0: [], 1: [(old, new)] * 2, 2: [(old, new)]}.get(lot)
        if now is None:
            self.kept, now = [(old, new)], []
        for piece in (*now, *late):
            self.deliver(api, *piece)

    def deliver(self, api: Any, old: Any, new: Any) -> None:
        """Deliver an event to the wrapped controller."""
        result = getattr(super(), "on_change", None)
        if result is not None:
            result(api, old, new)
        else:
            api.enqueue_for(new or old)


def make_unreliable(program: type, seed: int) -> type:
    """Return a subclass of a controller that receives its events unreliably."""
    return type(program.__name__, (UnreliableEvents, program), {"seed": seed})


@hide_mistakes()
def check_lead_controller(thing: Any, seed: int) -> str:
    """Change crews at random while events are lost and the controller crashes repeatedly."""
    program = require_controller(thing)
    for case in (seed * 2 + 1, seed * 2 + 2):
        c = crews.build_cluster(case)
        c.add_operator("crews", crews.CrewController)
        c.add_operator("mine", make_unreliable(program, case))
        _disrupt(c, worlds.make_rng(case, "storm"))
        c.add_operator("mine", program)
        c.run(15)
        run_check(c, program, _require_one_lead, "after a series of lost events and crashes")
        before = _list_leads(c)
        c.add_operator("mine", program)
        for crew in crews.list_crews(c.moment()):
            crews.resize_crew(c, name_of(crew), crew["spec"]["size"] + 1)
        c.run(10)
        run_check(c, program, _require_one_lead, "after a restart")
        same = [name for name, leads in before.items() if leads and _list_leads(c)[name] != leads]
        require(
            not same,
            f"the lead of crew {', '.join(same)}, before and after a restart",
            "a different pod",
            "the same pod, because it still existed",
        )
        for leads in _list_leads(c).values():
            c.kubectl(f"delete pod {leads[0]} --wait=false")
        c.run(10)
        run_check(c, program, _require_one_lead, "after its lead was deleted")
    return (
        "Every crew has exactly one lead, despite lost, repeated and late events and several "
        "restarts."
    )


def _disrupt(c: Cluster, chance: Rng) -> None:
    names = [f"{name}-{chance.generate_suffix(3)}" for name in ("early", "late", "night")]
    for name in names[:2]:
        c.apply(crews.make_crew(name, 1 + chance.randbelow(4)))
    for turn in range(9):
        name = names[chance.randbelow(3)]
        there = {name_of(one): one for one in crews.list_crews(c.moment())}
        leads = _list_leads(c).get(name)
        if turn % 3 == 2:
            c.faults.stop(NAME)
        if name not in there:
            c.apply(crews.make_crew(name, 1 + chance.randbelow(4)))
        elif leads and chance.randbelow(3):
            c.kubectl(f"delete pod {leads[0]} --wait=false")
        elif chance.randbelow(4) == 0:
            c.kubectl(f"delete crew {name} --wait=false")
        else:
            crews.resize_crew(c, name, 1 + chance.randbelow(5))
        # This is often too short to finish, so the next crash falls between two requests.
        c.run(chance.randbelow(20) / 100)
        if c.world.components[NAME].stopped:
            c.faults.start(NAME)
            c.run(chance.randbelow(20) / 100)


def _list_leads(c: Cluster) -> dict[str, list[str]]:
    """Map each crew to the names of its pods that have the label `lead`."""
    moment = c.moment()
    return {
        name_of(crew): sorted(
            name_of(pod) for pod in crews.list_members(moment, crew) if "lead" in labels_of(pod)
        )
        for crew in crews.list_crews(moment)
    }


def _require_one_lead(c: Cluster, when: str) -> None:
    """Require that each crew has the right number of pods and exactly one lead."""
    moment = c.moment()
    for crew in crews.list_crews(moment):
        count, size = len(crews.list_members(moment, crew)), crew["spec"]["size"]
        require(count == size, f"crew {name_of(crew)}, {when}", f"{count} pods", f"{size}")
    for name, leads in _list_leads(c).items():
        require(
            len(leads) == 1,
            f"the pods of crew {name} with the label lead, {when}",
            f"{len(leads)} of them",
            "1",
        )


# 20.2

OFFICE = "office"
OTHER_FINALIZER = "example.com/archive"


@hide_mistakes()
def check_cleanup(thing: Any, seed: int) -> str:
    """Delete crews while the controller is running, is down, or crashes between two requests."""
    program = require_controller(thing)
    for requests in (0, 1, 2, 3):
        c, name = _build_office(seed * 4 + requests)
        c.add_operator("mine", program)
        c.run(1)
        c.apply(crews.make_crew(name, 1))
        c.run_until(partial(_has_sent_writes, requests), 2)
        c.faults.stop(NAME)
        if requests == 3:
            c.faults.start(NAME)
            c.run(5)
            run_check(c, program, _require_badge, name, "while the crew exists")
        c.kubectl(f"delete crew {name} --wait=false")
        c.run(2)
        if c.world.components[NAME].stopped:
            c.faults.start(NAME)
        gone = c.run_until(partial(_is_gone, name), 30)
        run_check(c, program, _require_badge_deleted, name, gone)
    _check_other_finalizer(program, seed)
    return "No badge outlived its crew, no matter when the controller was down."


@worlds.cache_clusters
def _build_office(seed: int) -> tuple[Cluster, str]:
    c = crews.build_cluster(seed, 1)
    c.kubectl(f"create namespace {OFFICE}")
    c.kubectl(f"create configmap rules -n {OFFICE}")
    return c, worlds.name(seed, "crew")


def _has_sent_writes(times: int, c: Cluster) -> bool:
    """Check whether at least `times` of the controller's writes have reached the API server."""
    writes = (
        event.actor == NAME and event.verb == "request" and event.detail.get("method") != "GET"
        for event in c.trace
    )
    return bool(sum(writes) >= times)


def _find_crew(c: Cluster, name: str) -> Any:
    return next((one for one in crews.list_crews(c.moment()) if name_of(one) == name), None)


def _is_gone(name: str, c: Cluster) -> bool:
    return _find_crew(c, name) is None


def _require_badge(c: Cluster, name: str, when: str) -> None:
    badge = worlds.find_object(c, "ConfigMap", name, OFFICE)
    require(
        badge is not None, f"ConfigMap {name} in {OFFICE}, {when}", "it is missing", "it exists"
    )


def _require_badge_deleted(c: Cluster, name: str, gone: bool) -> None:
    """Require that the crew is gone and that its badge was deleted first."""
    require(gone, f"crew {name}, 30 s after it was deleted", "still there", "gone")
    badge = worlds.find_object(c, "ConfigMap", name, OFFICE)
    require(
        badge is None,
        f"ConfigMap {name} in {OFFICE}, at the moment its crew disappeared",
        "still there",
        "deleted before the crew",
    )
    rules = worlds.find_object(c, "ConfigMap", "rules", OFFICE)
    require(
        rules is not None,
        f"ConfigMap rules in {OFFICE}, which is not a badge",
        "it was deleted",
        "it still exists",
    )


def _check_other_finalizer(program: type, seed: int) -> None:
    """Check that the controller does not remove another controller's finalizer."""
    c, name = _build_office(seed + 100)
    crew = crews.make_crew(name, 1)
    c.apply({**crew, "metadata": {**crew["metadata"], "finalizers": [OTHER_FINALIZER]}})
    c.add_operator("mine", program)
    c.run(5)
    c.kubectl(f"delete crew {name} --wait=false")
    c.run(10)
    left = _find_crew(c, name)
    contents = get(left, "metadata", "finalizers", default=()) if left is not None else ()
    where = f"the finalizers of crew {name}, one of which belongs to another controller"
    require(
        list(contents) == [OTHER_FINALIZER], where, ", ".join(contents) or "none", OTHER_FINALIZER
    )


# 20.3

LABEL, QUOTA = "pods", "room"


@hide_mistakes()
def check_quota_controller(thing: Any, seed: int) -> str:
    """Test labeled and unlabeled namespaces, and quotas that are deleted or edited by hand."""
    program = require_controller(thing)
    chance = worlds.make_rng(seed, "room")
    names = [worlds.name(seed, f"team-{number}") for number in range(3)]
    sizes = [str(5 + chance.randbelow(20)) for _ in names]
    c = worlds.build_hidden_cluster(1, seed, dns=False)
    for name, size in zip(names[:2], sizes, strict=False):
        c.kubectl(f"create namespace {name}")
        c.kubectl(f"label namespace {name} {LABEL}={size}")
    c.kubectl(f"create quota own --hard=services=3 -n {names[0]}")
    c.add_operator("mine", program)
    c.run(5)
    run_check(
        c,
        program,
        _require_quotas,
        dict(zip(names, sizes[:2], strict=False)),
        "5 s after your controller started",
    )
    c.kubectl(f"delete quota {QUOTA} -n {names[0]}")
    c.kubectl(
        f"""patch quota {QUOTA} -n {names[1]} -p '{{"spec": {{"hard": {{"pods": "99"}}}}}}'"""
    )
    c.run(5)
    run_check(
        c,
        program,
        _require_quotas,
        dict(zip(names, sizes[:2], strict=False)),
        "after one quota was deleted and another was edited by hand",
    )
    c.faults.stop(NAME)
    c.kubectl(f"create namespace {names[2]}")
    c.kubectl(f"label namespace {names[2]} {LABEL}={sizes[2]}")
    c.kubectl(f"label namespace {names[0]} {LABEL}={sizes[2]} --overwrite")
    c.faults.start(NAME)
    c.run(5)
    run_check(
        c,
        program,
        _require_quotas,
        dict(zip(names, (sizes[2], *sizes[1:]), strict=True)),
        "after labels changed while your controller was down",
    )
    resource_quota = worlds.find_object(c, "ResourceQuota", "own", names[0])
    require(
        resource_quota is not None and resource_quota["spec"]["hard"] == {"services": "3"},
        f"the quota own in {names[0]}, which your controller did not create",
        "changed",
        "untouched",
    )
    return (
        "Each namespace has the quota that its label specifies, even after deletions and manual "
        "edits."
    )


def _require_quotas(c: Cluster, wanted: dict[str, str], when: str) -> None:
    for space in c.moment().list("Namespace"):
        name = name_of(space)
        resource_quota = worlds.find_object(c, "ResourceQuota", QUOTA, name)
        hard = get(resource_quota, "spec", "hard", LABEL) if resource_quota is not None else None
        where = f"quota {QUOTA} in namespace {name}, {when}"
        pods = wanted.get(name)
        require(
            hard == pods,
            where,
            f"pods: {hard}" if hard else "none",
            f"pods: {pods}" if pods else "none, because the namespace has no such label",
        )
