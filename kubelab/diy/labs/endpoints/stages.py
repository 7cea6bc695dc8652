"""The stages of the endpoints controller lab."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.api.status_conditions import is_ready
from kubelab.cluster import Cluster
from kubelab.controllers.endpoint.endpointslice_controller import index_by_service
from kubelab.controllers.util.pods import is_active, is_terminal, is_terminating
from kubelab.diy.cluster_trial import ClusterTrial, draw_steps
from kubelab.diy.controller_host import ReplaceControllers
from kubelab.diy.lab import Lab
from kubelab.diy.labs.endpoints.host import CONDITIONS, EndpointsController, EndpointsLoop
from kubelab.diy.labs.manifests import PODS, SLEEPER, build_pod, create_bare_cluster
from kubelab.diy.objects import matches
from kubelab.diy.search import Belief, Stage, Step, Violation
from kubelab.sim.kernel import Event

WEB = {"app": "web", "tier": "front"}
SERVICE = "/api/v1/namespaces/default/services/web"
# The readiness gate through which a story controls whether a pod is ready.
GATE = "example.com/ready"
# A Service that selects none of the pods in any story.
BYSTANDER = "default/billing"
STRATEGIC_MERGE = {"Content-Type": "application/strategic-merge-patch+json"}

# The conditions of each endpoint, by the keys of its Service and its pod.
Endpoints = dict[tuple[str, str], dict[str, bool]]


def build_gated_pod(
    name: str, labels: dict[str, str], namespace: str = "default"
) -> dict[str, Any]:
    return build_pod(
        name,
        labels,
        namespace,
        containers=[SLEEPER],
        readinessGates=[{"conditionType": GATE}],
        terminationGracePeriodSeconds=600,
    )


def build_service(name: str, selector: dict[str, str]) -> dict[str, Any]:
    spec = {"selector": selector, "ports": [{"port": 80}]}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}


def format_labels(labels: dict[str, str]) -> str:
    return ",".join(f"{key}={value}" for key, value in labels.items())


def explain_exclusion(service: Obj, pod: Obj | None) -> str:
    """Return the reason why a pod is not an endpoint of a Service, or "" if it is one."""
    if pod is None:
        return "no longer exists"
    if namespace_of(pod) != namespace_of(service):
        return "is in another namespace"
    if not matches(service["spec"]["selector"], pod):
        return f"does not match the selector {format_labels(service['spec']['selector'])}"
    if is_terminal(pod):
        return f"has the phase {pod['status']['phase']}"
    return "" if get(pod, "status", "podIP") else "has no IP address"


def build_gate_patch(ready: bool) -> dict[str, object]:
    return {"status": {"conditions": [{"type": GATE, "status": str(ready)}]}}


def compute_endpoints(services: Sequence[Obj], pods: Sequence[Obj]) -> Endpoints:
    endpoints = {}
    for service in services:
        for pod in pods if service["spec"].get("selector") else ():
            if not explain_exclusion(service, pod):
                serving, terminating = is_ready(pod), is_terminating(pod)
                always = bool(service["spec"].get("publishNotReadyAddresses"))
                values = always or (serving and not terminating), serving, terminating
                endpoints[key_of(service), key_of(pod)] = dict(zip(CONDITIONS, values, strict=True))
    return endpoints


def read_endpoints(slices: Sequence[Obj]) -> Endpoints:
    return {
        (index_by_service(item), "{namespace}/{name}".format(**row["targetRef"])): row["conditions"]
        for item in filter(index_by_service, slices)
        for row in item.get("endpoints") or ()
    }


def shorten(key: str) -> str:
    return key.removeprefix("default/")


class SelectionTrial(ClusterTrial):
    """Starts with the Service `web` and two ready pods, and checks which pods are listed."""

    lab = "endpoints"
    headings = ("What your controller published", "What was true")
    warm_up_seconds = 1.0
    goal_seconds = 20.0
    # The conditions that this stage checks.
    conditions: tuple[str, ...] = ()
    # Only the last stage relies on `find_services`, so that its mistakes are reported there.
    rebuilds_all = True

    @staticmethod
    def create_cluster() -> Cluster:
        cluster = create_bare_cluster(1)
        cluster.kubectl("create namespace staging")
        for name, selector in (("web", WEB), ("billing", {"app": "billing"})):
            cluster.apply(build_service(name, selector))
        for name in ("web-1", "web-2"):
            cluster.apply(build_gated_pod(name, WEB))
            cluster.request(
                "PATCH", f"{PODS}/{name}/status", build_gate_patch(True), STRATEGIC_MERGE
            )
        return cluster

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        self.count = 2
        for name in self.list_components():
            # If the class made a mistake during the warm-up, its process has not started yet.
            for loop in getattr(self.cluster.world.components[name], "controllers", {}).values():
                loop.rebuilds_all = self.rebuilds_all

    def create_pod(self, namespace: str, **labels: str) -> str:
        self.count += 1
        name = f"web-{self.count}"
        pod = build_gated_pod(name, labels, namespace)
        self.send("POST", f"/api/v1/namespaces/{namespace}/pods", pod)
        text = f"the labels {format_labels(labels)}" if labels else "no labels"
        place = "" if namespace == "default" else f" in the namespace {namespace}"
        return f"Create pod {name}{place} with {text}."

    def create_member(self, namespace: str = "default") -> str:
        return self.create_pod(namespace, **WEB, version="2")

    def create_lookalike(self) -> str:
        return self.create_pod("default", app="web", tier="back")

    def create_initializing_pod(self) -> str:
        pod = build_pod("web-init", WEB, initContainers=[{**SLEEPER, "name": "init"}])
        self.send("POST", PODS, pod)
        return (
            "Create pod web-init, which has an IP address but stays Pending in an init container."
        )

    def create_service(self, namespace: str, name: str) -> str:
        self.send("POST", f"/api/v1/namespaces/{namespace}/services", build_service(name, WEB))
        key = shorten(f"{namespace}/{name}")
        return f"Create Service {key} with the selector {format_labels(WEB)}."

    def relabel_lookalike(self) -> str | None:
        pods = self.list_objects("Pod", "default")
        if (pod := next((pod for pod in pods if matches({"tier": "back"}, pod)), None)) is None:
            return None
        self.send("PATCH", f"{PODS}/{name_of(pod)}", {"metadata": {"labels": WEB}})
        return f"Change the label of pod {name_of(pod)} from tier=back to tier=front."

    def create_back_service(self) -> str:
        selector = {**WEB, "tier": "back"}
        self.send("POST", "/api/v1/namespaces/default/services", build_service("back", selector))
        return f"Create Service back with the selector {format_labels(selector)}."

    def _find_member(self) -> Obj | None:
        pods = self.list_objects("Pod", "default")
        return next((pod for pod in pods if is_active(pod) and matches(WEB, pod)), None)

    def remove_pod(self) -> str | None:
        if (pod := self._find_member()) is None:
            return None
        self.send("DELETE", f"{PODS}/{name_of(pod)}?gracePeriodSeconds=0")
        return f"Force-delete pod {name_of(pod)}."

    def remove_pod_silently(self) -> str | None:
        """Remove a pod so that its disappearance is not accompanied by any other change."""
        if (pod := self._find_member()) is None:
            return None
        path = f"{PODS}/{name_of(pod)}"
        self.narrate(
            f"Stop the kubelet, delete pod {name_of(pod)}, and remove its finalizer a second "
            "later so that it disappears."
        )
        self.cluster.faults.stop("kubelet/node-1")
        self.send("PATCH", path, {"metadata": {"finalizers": ["example.com/hold"]}})
        self.send("DELETE", f"{path}?gracePeriodSeconds=0")
        self.wait(1)
        self.send("PATCH", path, {"metadata": {"finalizers": None}})
        return self.current_sentence

    def finish_pod(self, phase: str = "Failed") -> str | None:
        if (pod := self._find_member()) is None:
            return None
        self.send("PATCH", f"{PODS}/{name_of(pod)}/status", {"status": {"phase": phase}})
        return f"Set the phase of pod {name_of(pod)} to {phase}."

    def terminate_pod(self) -> str | None:
        if (pod := self._find_member()) is None:
            return None
        self.send("DELETE", f"{PODS}/{name_of(pod)}")
        return f"Delete pod {name_of(pod)}, which takes minutes to shut down."

    def relabel_pod(self) -> str | None:
        if (pod := self._find_member()) is None:
            return None
        self.send("PATCH", f"{PODS}/{name_of(pod)}", {"metadata": {"labels": {"app": "debug"}}})
        return (
            f"Change the label of pod {name_of(pod)} from app={labels_of(pod)['app']} to app=debug."
        )

    def toggle_readiness(self) -> str | None:
        if (pod := self._find_member()) is None:
            return None
        patch = build_gate_patch(not is_ready(pod))
        self.cluster.request("PATCH", f"{PODS}/{name_of(pod)}/status", patch, STRATEGIC_MERGE)
        return f"Make pod {name_of(pod)} {'unready' if is_ready(pod) else 'ready'}."

    def set_readiness_unknown(self) -> str | None:
        if (pod := self._find_member()) is None:
            return None
        # A running kubelet would overwrite the condition.
        self.cluster.faults.stop("kubelet/node-1")
        patch = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
        self.cluster.request("PATCH", f"{PODS}/{name_of(pod)}/status", patch, STRATEGIC_MERGE)
        return f"Stop the kubelet, and set the Ready condition of pod {name_of(pod)} to Unknown."

    def publish_unready(self) -> str:
        self.send("PATCH", SERVICE, {"spec": {"publishNotReadyAddresses": True}})
        return "Set publishNotReadyAddresses on Service web."

    def check_goal(self) -> None:
        published = read_endpoints(self.list_objects("EndpointSlice"))
        services, pods = self.list_objects("Service"), self.list_objects("Pod")
        expected = compute_endpoints(services, pods)
        for key in {**expected, **published}:
            service, pod = map(shorten, key)
            if key not in published:
                raise Violation(f"Pod {pod} is missing from the endpoints of Service {service}.")
            if key not in expected:
                reason = explain_exclusion(
                    next(item for item in services if key_of(item) == key[0]),
                    next((item for item in pods if key_of(item) == key[1]), None),
                )
                raise Violation(f"Service {service} lists pod {pod}, which {reason}.")
            for name in self.conditions:
                if published[key][name] != expected[key][name]:
                    raise Violation(
                        f"In Service {service}, the endpoint for pod {pod} has "
                        f"{name}={published[key][name]}, but it should be {expected[key][name]}."
                    )

    def compare_beliefs(self, event: int) -> list[Belief]:
        moment = self.cluster.at(event=event)
        published = read_endpoints(moment.list("EndpointSlice"))
        expected = compute_endpoints(moment.list("Service"), moment.list("Pod"))
        return [
            Belief(
                f"{shorten(key[1])} in Service {shorten(key[0])}",
                self._describe_endpoint(published.get(key)),
                self._describe_endpoint(expected.get(key)),
            )
            for key in {**expected, **published}
        ]

    def _describe_endpoint(self, conditions: dict[str, bool] | None) -> str:
        if conditions is None:
            return "not an endpoint"
        words = (name if conditions[name] else f"not {name}" for name in self.conditions)
        return ", ".join(words) or "an endpoint"


class ReadinessTrial(SelectionTrial):
    conditions: tuple[str, ...] = ("ready",)


class TerminationTrial(SelectionTrial):
    conditions = CONDITIONS


class EconomyTrial(TerminationTrial):
    """Also checks that a change to a pod does not rebuild an unrelated Service."""

    rebuilds_all = False

    def inspect_event(self, event: Event) -> None:
        pod = event.detail.get("changed_pod", "")
        for service in event.detail.get("rebuilds", ()):
            if service == BYSTANDER or service.partition("/")[0] != pod.partition("/")[0]:
                raise Violation(
                    f"A change to pod {shorten(pod)} rebuilt the endpoints of Service "
                    f"{shorten(service)}, which has never selected that pod."
                )


ADD, REMOVE = Step("create_member", pause=3), Step("remove_pod", pause=1)
FOREIGN, LOOKALIKE = Step("create_member", "staging", pause=3), Step("create_lookalike", pause=3)
FINISH, RELABEL = Step("finish_pod", pause=1), Step("relabel_pod", pause=1)
TOGGLE, PUBLISH = Step("toggle_readiness", pause=1), Step("publish_unready", pause=1)
TERMINATE = Step("terminate_pod", pause=1)
BASIC = [ADD, REMOVE, FOREIGN, LOOKALIKE, FINISH]
FAULTS = [Step("crash", pause=1), Step("stop"), Step("delay", 1), Step("disconnect", 5)]
STAGING_SERVICE = Step("create_service", "staging", "web", pause=1)

STAGES = (
    Stage(
        "Select the right pods",
        SelectionTrial,
        lambda rng: draw_steps(rng, BASIC, 2, 4),
        runs=3,
        examples=[
            [ADD, REMOVE],
            [FOREIGN, LOOKALIKE],
            [FINISH],
            [Step("finish_pod", "Succeeded", pause=1)],
            [STAGING_SERVICE, FOREIGN],
            [Step("create_pod", "default"), Step("create_initializing_pod", pause=3)],
        ],
        hint="An endpoint is a pod in the Service's namespace that has every label of the "
        "selector, has an IP address and has not finished. Unready and Pending pods are listed "
        "too.",
    ),
    Stage(
        "Report readiness",
        ReadinessTrial,
        lambda rng: draw_steps(rng, [ADD, REMOVE, TOGGLE, TOGGLE, PUBLISH], 2, 4),
        runs=3,
        examples=[[TOGGLE], [TOGGLE, PUBLISH], [Step("set_readiness_unknown", pause=1)]],
        hint='An endpoint is ready if the pod has a Ready condition with the status "True", or if '
        "the Service sets publishNotReadyAddresses. Unready pods stay listed.",
    ),
    Stage(
        "Drain terminating pods",
        TerminationTrial,
        lambda rng: draw_steps(rng, [ADD, TOGGLE, TERMINATE, TERMINATE, PUBLISH], 2, 4),
        runs=3,
        examples=[[TERMINATE], [TOGGLE, TERMINATE], [TOGGLE, PUBLISH], [PUBLISH, TERMINATE]],
        hint="A terminating pod stays listed. Set serving from the Ready condition alone, and "
        "terminating from deletionTimestamp alone. publishNotReadyAddresses affects only ready, "
        "which it makes True even for a terminating pod.",
    ),
    Stage(
        "Rebuild only what a change affects",
        EconomyTrial,
        lambda rng: draw_steps(rng, [*BASIC, TOGGLE, TERMINATE, RELABEL, *FAULTS], 3, 6),
        runs=6,
        examples=[
            [ADD],
            [RELABEL],
            [REMOVE],
            [FOREIGN],
            [FINISH],
            [TERMINATE],
            [LOOKALIKE, Step("relabel_lookalike", pause=1)],
            [Step("create_service", "default", "web-internal", pause=1), TOGGLE],
            [STAGING_SERVICE, FOREIGN],
            [Step("remove_pod_silently")],
            [Step("create_back_service", pause=1), LOOKALIKE, Step("relabel_lookalike", pause=1)],
        ],
        hint="Define find_services, or else every Service is rebuilt. Return all the Services in "
        "the pod's namespace that select either its old or its new version, and no others. When a "
        "pod disappears, new is None.",
    ),
)

LAB = Lab(
    "endpoints",
    "endpoints controller",
    EndpointsController,
    ("build_endpoints",),
    ReplaceControllers(("endpointslice",), EndpointsLoop),
    STAGES,
)
