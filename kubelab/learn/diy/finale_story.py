"""The finale: a student's components run an app together and survive the loss of a node.

There is one story in three parts, and each stage continues in the cluster that the previous stage
left behind.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field

from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, labels_of, name_of
from kubelab.cluster import Cluster
from kubelab.learn.diy.catalog import LABS, find_lab
from kubelab.learn.diy.cluster_trial import ClusterTrial
from kubelab.learn.diy.result import Result
from kubelab.learn.diy.search import Belief, Stage, Step, Violation
from kubelab.learn.diy.tester import run_stages
from kubelab.sim.kernel import Event
from kubelab.tools.kubectl.errors import KubectlError

REPLICAS = 3
# How long the app may take to start, and to recover from the loss of a node.
START_SECONDS, RECOVERY_SECONDS = 60, 150
# By default, a pod stays on an unreachable node for five minutes. These pods are less patient.
TOLERATION_PATCH = (
    '{"spec": {"template": {"spec": {"tolerations": [{"key": "node.kubernetes.io/unreachable", '
    '"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}]}}}}'
)
# With this many requests, a given one of three pods is missed once in ten billion times.
MAX_REQUESTS, MIN_REQUESTS = 60, 12


@dataclass
class Progress:
    """The student's classes, and the cluster at the start of each part of the story."""

    programs: Sequence[type]
    seed: int | str
    clusters: dict[str, Cluster] = field(default_factory=dict)


def is_ready(pod: Obj) -> bool:
    conditions = get(pod, "status", "conditions", default=())
    has_condition = any((item["type"], item["status"]) == ("Ready", "True") for item in conditions)
    return has_condition and "deletionTimestamp" not in pod["metadata"]


class FinaleTrial(ClusterTrial):
    """Plays one part of the story. Each part is a single step that makes its own checks."""

    noun = "one of your components"
    headings = ("What happened", "What was expected")

    def __init__(self, progress: Progress) -> None:
        self.progress = progress
        if not progress.clusters:
            cluster = progress.clusters["deploy"] = Cluster(nodes=3, etcd=3, seed=progress.seed)
            cluster.settle()
        super().__init__(progress.clusters["deploy"])

    def finish(self) -> None:
        """Do nothing, because the lost node stays lost."""

    def _resume(self, part: str, sentence: str) -> None:
        self.narrate(sentence)
        super().__init__(self.progress.clusters[part])

    def _run_kubectl(self, command: str | list[str]) -> None:
        try:
            self.cluster.kubectl(command)
        except (KubectlError, TimeoutError) as error:
            self.wait(0)
            words = command if isinstance(command, str) else " ".join(command[:3])
            raise Violation(f"`kubectl {words}` fails: {str(error).strip()}") from None
        self.wait(0)

    def _list_web_pods(self) -> list[Obj]:
        pods = self.list_objects("Pod", "default")
        return [pod for pod in pods if labels_of(pod).get("app") == "web"]

    def _list_ready_pods(self, lost_node: str = "") -> set[str]:
        return {
            f"default/{name_of(pod)}"
            for pod in self._list_web_pods()
            if is_ready(pod) and pod["spec"]["nodeName"] != lost_node
        }

    def _require(self, condition: Callable[[], bool], seconds: int, sentence: str) -> None:
        for _ in range(seconds):
            # The limit on events is meant for one short story, so here it applies to each second.
            self.first_event = len(self.cluster.trace)
            self.wait(1)
            if condition():
                return
        raise Violation(sentence)

    def _request_by_name(self, pods: set[str]) -> None:
        """Check that every request succeeds, and that each of the pods gets some of them."""
        waiting = set(pods)
        for number in range(1, MAX_REQUESTS + 1):
            try:
                exchange = self.cluster.curl("client", "http://web")
            except (ApiError, TimeoutError) as error:
                raise Violation(f"The pod client cannot send a request: {error}") from None
            self.wait(0)
            if exchange.pod not in pods:
                outcome = exchange.error or f"it reaches {exchange.pod}, which is not ready"
                raise Violation(f"A request from the pod client to http://web fails: {outcome}.")
            waiting.discard(exchange.pod or "")
            if not waiting and number >= MIN_REQUESTS:
                return
        raise Violation(f"None of {MAX_REQUESTS} requests to http://web reaches {min(waiting)}.")

    def deploy(self) -> str:
        self._resume(
            "deploy", f"Install your components, and deploy {REPLICAS} nginx pods with kubectl."
        )
        for program in self.progress.programs:
            self.cluster.replace(find_lab(program).name, program)
        self.wait(5)
        self._run_kubectl("create deployment web --image=nginx --replicas=0")
        self._run_kubectl(["patch", "deployment", "web", "--patch", TOLERATION_PATCH])
        # Only two of these pods fit on a node, so a node other than the client's always has one.
        self._run_kubectl("set resources deployment web --requests=cpu=1500m")
        self._run_kubectl(f"scale deployment web --replicas={REPLICAS}")
        self._run_kubectl("run client --image=busybox -- sleep 86400")
        self._require(
            lambda: sum(map(is_ready, self.list_objects("Pod", "default"))) == REPLICAS + 1,
            START_SECONDS,
            f"The app does not have {REPLICAS} ready pods and a client after {START_SECONDS} s.",
        )
        self.progress.clusters["expose"] = self.cluster
        return self.current_sentence

    def expose(self) -> str:
        self._resume(
            "expose", "Create the Service web, and send requests to http://web from a pod."
        )
        self._run_kubectl("expose deployment web --port=80")
        self.wait(3)
        self._request_by_name(self._list_ready_pods())
        self.progress.clusters["lose_node"] = self.cluster
        return self.current_sentence

    def lose_node(self) -> str:
        self._resume("lose_node", "")
        nodes = {
            name_of(pod): pod["spec"]["nodeName"] for pod in self.list_objects("Pod", "default")
        }
        spared = nodes.pop("client")
        others = [name_of(node) for node in self.list_objects("Node") if name_of(node) != spared]
        lost = max(others, key=list(nodes.values()).count)
        if lost not in nodes.values():
            raise Violation(f"All pods of the app are on {spared}, although only two fit there.")
        self.narrate(f"Power off {lost}, wait for the app to recover, and send requests again.")
        self.cluster.faults.stop_node(lost)

        def has_recovered() -> bool:
            stranded = [
                pod for pod in self.list_objects("Pod") if get(pod, "spec", "nodeName") == lost
            ]
            return len(self._list_ready_pods(lost)) == REPLICAS and not any(map(is_ready, stranded))

        self._require(
            has_recovered,
            RECOVERY_SECONDS,
            f"The pods on {lost} have not been replaced {RECOVERY_SECONDS} s after it lost power.",
        )
        self.wait(3)
        self._request_by_name(self._list_ready_pods(lost))
        return self.current_sentence

    def find_mistake(self) -> Event:
        return self.broken_at or self.cluster.trace[-1]

    def compare_beliefs(self, event: int) -> list[Belief]:
        pods = self.cluster.at(event=event).list("Pod", "default")
        return [Belief(name_of(pod), describe_pod(pod), "ready") for pod in pods]


def describe_pod(pod: Obj) -> str:
    if is_ready(pod):
        return "ready"
    state = "terminating" if "deletionTimestamp" in pod["metadata"] else "not ready"
    node = pod["spec"].get("nodeName")
    return f"{state} on {node}" if node else "not scheduled"


STAGES = (
    Stage(
        "Deploy an app with kubectl",
        FinaleTrial,
        lambda rng: [Step("deploy")],
        runs=1,
        hint=(
            "Explore result.cluster with kubectl, and pass fewer classes to find the one at fault."
        ),
    ),
    Stage(
        "Reach it by name",
        FinaleTrial,
        lambda rng: [Step("expose")],
        runs=1,
        hint='result.cluster.curl("client", "http://web") shows each hop, from DNS to the pod.',
    ),
    Stage(
        "Survive the loss of a node",
        FinaleTrial,
        lambda rng: [Step("lose_node")],
        runs=1,
        hint="The node must be tainted, and its pods evicted, replaced and scheduled elsewhere.",
    ),
)


def finale(programs: Iterable[type], seed: int | str = 0) -> Result:
    """Run your components together: deploy an app, reach it by name, and lose a node.

    The cluster has three nodes and three etcd members. Built-in components fill in for the ones
    that you leave out.

    Args:
        programs: Your classes, at most one for each lab. `diy.load()` returns the saved ones.
        seed: The seed of the cluster.

    Returns:
        The result, which has the attribute `passed` and displays as a report.

    Raises:
        TypeError: An item does not extend the base class of a lab.
        ValueError: There are no classes, or two belong to the same lab.

    Example:
        >>> from kubelab import diy
        >>> diy.finale([diy.get_lab("dns").solution]).passed
        True
    """
    if isinstance(programs, str) or not isinstance(programs, Iterable):
        raise TypeError(f"programs must be a list of classes, got {programs!r}")
    by_lab: dict[str, type] = {}
    for program in programs:
        lab = find_lab(program)
        if by_lab.setdefault(lab.name, program) is not program:
            names = f"{by_lab[lab.name].__name__} and {program.__name__}"
            raise ValueError(f"{names} both replace the {lab.title}; pass only one of them")
    if not by_lab:
        raise ValueError("programs is empty; finish a lab and keep its class with diy.save(cls)")
    # The lower layers go in first.
    progress = Progress([by_lab[lab.name] for lab in reversed(LABS) if lab.name in by_lab], seed)
    name = f"Your Kubernetes ({len(by_lab)} of {len(LABS)} components)"
    return run_stages(name, list(enumerate(STAGES, 1)), lambda trial: progress, seed, None)
