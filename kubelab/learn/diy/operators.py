"""`diy.test_operator`: the search of the labs, for any controller and the user's own invariants."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from kubelab.api.client.operator import Operator
from kubelab.api.errors import ApiError
from kubelab.api.objects import key_of, namespace_of
from kubelab.cluster import Cluster
from kubelab.learn.diy.cluster_trial import ClusterTrial, Lister, draw_steps, has_mistake
from kubelab.learn.diy.result import Result
from kubelab.learn.diy.search import Belief, Stage, Step, Violation
from kubelab.learn.diy.tester import run_stages
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import Event
from kubelab.sim.rng import Rng
from kubelab.sim.user_code.mistakes import hide_mistakes
from kubelab.tools.kubectl.errors import KubectlError

Action = str | Callable[[Cluster], object]
Invariant = Callable[[Cluster], object]

PAUSES = (0.0, 0.02, 0.3, 2.0, 5.0)
FAULTS = (Step("crash"), Step("stop"), Step("delay", 0.5), Step("delay", 2), Step("disconnect", 5))


class _Plan(NamedTuple):
    """The arguments of `test_operator` that each trial needs."""

    cluster: Cluster
    component: str
    actions: tuple[Action, ...]
    always: tuple[Invariant, ...]
    eventually: tuple[Invariant, ...]
    timeout: float
    # Why each action was last rejected, or an empty string once it has worked.
    rejections: dict[int, str]


def _describe_function(function: object) -> str:
    """Return the first line of a function's docstring, or else its name."""
    text = (getattr(function, "__doc__", None) or "").strip().partition("\n")[0]
    return text.removesuffix(".") or str(getattr(function, "__name__", function))


@hide_mistakes()
def _prepare_cluster(cluster: Cluster, component: str) -> Cluster:
    """Return a settled fork in which the operator is running.

    If the operator gets stuck while the fork settles, return the fork as it was before, so that
    the first story runs into the same loop and reports it.
    """
    base = cluster.fork()
    if base.world.components[component].stopped:
        base.faults.start(component)
    settled = base.fork()
    settled.settle()
    is_stuck = any(map(has_mistake, settled.trace[len(base.trace) :]))
    return base if is_stuck else settled


class OperatorTrial(ClusterTrial):
    """Plays the user's actions on a fork of the user's cluster."""

    def __init__(self, plan: _Plan) -> None:
        super().__init__(plan.cluster)
        self.plan, self.goal_seconds = plan, plan.timeout

    def list_components(self) -> list[str]:
        return [self.plan.component]

    def is_own_event(self, event: Event) -> bool:
        return event.target == self.plan.component and "act" in event.detail

    def perform(self, number: int) -> str | None:
        action, rejections = self.plan.actions[number], self.plan.rejections
        try:
            if isinstance(action, str):
                self.cluster.kubectl(action.removeprefix("kubectl "))
            else:
                action(self.cluster)
        except (ApiError, KubectlError) as error:
            # The action does not apply in this state, for example because its object is gone.
            rejections.setdefault(number, str(error).strip() or "it failed")
            return None
        rejections[number] = ""
        if isinstance(action, str):
            return f"Run kubectl {action.removeprefix('kubectl ')}."
        return f"{_describe_function(action)}." if action.__doc__ else f"Call steps[{number}]."

    def check(self) -> None:
        self._check_all(self.plan.always, "An invariant is broken")

    def check_goal(self) -> None:
        self._check_all(self.plan.eventually, f"A goal is not met after {self.goal_seconds:g} s")

    def _check_all(self, invariants: Sequence[Invariant], headline: str) -> None:
        for invariant in invariants:
            if problem := self._evaluate(invariant):
                raise Violation(f"{headline}: {problem.removesuffix('.')}.")

    def _evaluate(self, invariant: Invariant) -> str:
        """Return what is wrong, or an empty string if the invariant holds."""

        def holds(cluster: Cluster) -> bool:
            result = invariant(cluster)
            return result is None or bool(result)

        try:
            # In this mode, `get` and `list` read etcd directly instead of advancing the simulation.
            return "" if self.cluster._evaluate_condition(holds) else _describe_function(invariant)
        except AssertionError as error:
            return str(error).partition("\n")[0] or _describe_function(invariant)

    def describe_state(self, list_objects: Lister) -> dict[str, str]:
        loop = self.cluster.world.components[self.plan.component]
        state = {}
        for kind in loop.program.kinds:
            objects = [obj for obj in list_objects(kind) if namespace_of(obj) != "kube-system"]
            state[f"Number of {kind} objects"] = str(len(objects))
            for obj in objects:
                subject = f"{kind} {key_of(obj).removeprefix('default/')}"
                state[subject] = f"version {obj['metadata']['resourceVersion']}"
        return state

    def compare_beliefs(self, event: int) -> list[Belief]:
        """Leave out the objects that are up to date, because there may be many."""
        beliefs = super().compare_beliefs(event)
        return [row for row in beliefs if row.believed != row.actual or row.believed.isdigit()]

    def list_log(self) -> Sequence[str]:
        events = self.cluster.trace[self.first_event :]
        own = (event for event in events if event.target == self.plan.component)
        return [self.cluster.tell(event) for event in own if "act" in event.detail]


def _require_list(name: str, value: object, *, allows_text: bool = False) -> tuple[Action, ...]:
    if not isinstance(value, (list, tuple)):
        raise TypeError(f"{name} must be a list, got {value!r}")
    for item in value:
        if not (callable(item) or (allows_text and isinstance(item, str))):
            wanted = "kubectl commands or functions" if allows_text else "functions"
            raise TypeError(f"{name} must contain {wanted} that take a cluster, got {item!r}")
    return tuple(value)


def test_operator(
    cluster: Cluster,
    name: str,
    *,
    steps: Sequence[Action],
    always: Sequence[Invariant] = (),
    eventually: Sequence[Invariant] = (),
    seed: int | str = 0,
    runs: int = 30,
    timeout: float = 60,
) -> Result:
    """Search for a story in which a controller breaks one of your invariants.

    The first stage plays your steps in random orders. The second also delays the controller's
    messages, crashes it and cuts it off from the API server. Each run uses a fork of the cluster.

    An invariant is a function that reads the cluster with `get` and `list`. It is broken if it
    returns False, fails an `assert`, or gets an object that does not exist. The report quotes the
    assertion's message, or else the function's docstring. An endless loop in the controller
    also fails the test.

    Args:
        cluster: A cluster in which the controller is running. It is not modified.
        name: The name that you passed to `add_operator`.
        steps: What users might do: kubectl commands, or functions that take the cluster. A step
            that the API server rejects is skipped.
        always: Invariants that must hold after every write to etcd.
        eventually: Invariants that must hold once the faults are repaired.
        seed: Selects the random stories. The same seed gives the same result.
        runs: The number of stories with faults. A third as many are played without faults.
        timeout: How many simulated seconds the controller gets to satisfy `eventually`.

    Returns:
        The result, as for `diy.test`. In pytest, call its method `assert_passed`.

    Raises:
        TypeError: An argument has the wrong type.
        ValueError: There is no such controller, there are no steps or no invariants, or one of the
            steps was rejected every time.

    Example:
        >>> from kubelab import diy
        >>> class Labeler:
        ...     kinds = ("Service",)
        ...     def reconcile(self, api, key):
        ...         if service := api.get("Service", key):
        ...             api.patch(service, {"metadata": {"labels": {"seen": "yes"}}})
        >>> c.add_operator("labeler", Labeler)
        >>> def is_labeled(c):
        ...     return "seen" in c.get("service/web")["metadata"]["labels"]
        >>> steps = ["label service web seen-"]
        >>> diy.test_operator(c, "labeler", steps=steps, eventually=[is_labeled], runs=3).passed
        True
    """
    if not isinstance(cluster, Cluster):
        raise TypeError(f"the first argument must be a Cluster, got {cluster!r}")
    name = arguments.validate_text(name, "name", "crews").removeprefix("operator/")
    component = f"operator/{name}"
    if not isinstance(cluster.world.components.get(component), Operator):
        raise ValueError(f"there is no controller {name!r}; start it with c.add_operator first")
    actions = _require_list("steps", steps, allows_text=True)
    _require_list("always", always)
    _require_list("eventually", eventually)
    if not actions or not (always or eventually):
        raise ValueError(
            "pass at least one step, and at least one invariant in always or eventually"
        )
    arguments.check_integer(runs, "runs", 1)
    timeout = arguments.validate_number(timeout, "timeout", 0, 3600)

    base = _prepare_cluster(cluster, component)
    plan = _Plan(base, component, actions, tuple(always), tuple(eventually), timeout, {})
    numbers = range(len(actions))
    slow = [Step("perform", number, pause=2) for number in numbers]
    mixed = [Step("perform", number, pause=pause) for number in numbers for pause in PAUSES]

    def draw_faulty_story(rng: Rng) -> list[Step]:
        story = draw_steps(rng, mixed, 2, 4)
        for fault in draw_steps(rng, FAULTS, 1, 2):
            story.insert(rng.randbelow(len(story) + 1), fault)
        return story

    stages = (
        Stage(
            "Without faults",
            OperatorTrial,
            lambda rng: draw_steps(rng, mixed, 2, 5),
            runs=max(1, runs // 3),
            examples=[slow],
        ),
        Stage("With delays, crashes and partitions", OperatorTrial, draw_faulty_story, runs=runs),
    )
    result = run_stages(name, list(enumerate(stages, 1)), lambda trial: plan, seed, None)
    for number, reason in plan.rejections.items():
        if reason and result.passed:
            raise ValueError(f"steps[{number}] was rejected in every story: {reason}")
    return result


# pytest must not collect this function from a module that imports it.
test_operator.__test__ = False  # type: ignore[attr-defined]
