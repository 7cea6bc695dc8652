"""The stages of the endpoints controller lab."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product
from typing import Any

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.cluster import Cluster
from kubelab.control_plane.controllers.endpoint.endpointslice_controller import index_by_service
from kubelab.control_plane.controllers.util.pods import is_active, is_terminal, is_terminating
from kubelab.learn.diy.cluster_trial import ClusterTrial
from kubelab.learn.diy.controller_host import ReplaceControllers
from kubelab.learn.diy.lab import Lab
from kubelab.learn.diy.labs.endpoints import hints
from kubelab.learn.diy.labs.endpoints.host import CONDITIONS, EndpointsController, EndpointsLoop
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
from kubelab.learn.diy.objects import matches
from kubelab.learn.diy.search import Belief, Failure, Stage, Step, Violation, draw_subset
from kubelab.sim.kernel import Event
from kubelab.sim.rng import Rng

WEB = {"app": "web", "tier": "front"}
SERVICE = "/api/v1/namespaces/default/services/web"
# The readiness gate through which a story controls whether a pod is ready.
GATE = "example.com/ready"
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


def explain_exclusion(service: Obj, pod: Obj | None) -> tuple[str, str] | None:
    """Return why a pod is not an endpoint of a Service and a hint, or None if it is one."""
    if pod is None:
        return "no longer exists", hints.CURRENT
    if namespace_of(pod) != namespace_of(service):
        return "is in another namespace", hints.NAMESPACE
    if not matches(service["spec"]["selector"], pod):
        return (
            f"does not match the selector {format_labels(service['spec']['selector'])}",
            hints.SELECTOR,
        )
    if is_terminal(pod):
        return f"has the phase {pod['status']['phase']}", hints.FINISHED
    return None if get(pod, "status", "podIP") else ("has no IP address", hints.ADDRESS)


def explain_inclusion(pod: Obj, listed: Sequence[Obj]) -> str:
    """Return the hint for a pod that was wrongly left out, given the ones that were listed."""
    if is_terminating(pod):
        return hints.DRAINING
    if namespace_of(pod) != "default":
        return hints.NAMESPACE
    if pod["status"]["phase"] == "Pending":
        return hints.ADDRESS
    if not is_ready(pod):
        return hints.UNREADY
    return hints.EVERY_POD if labels_of(pod) in map(labels_of, listed) else hints.SELECTOR


def explain_condition(name: str, service: Obj, pod: Obj) -> str:
    if name != "ready":
        return hints.SERVING if name == "serving" else hints.TERMINATING
    if service["spec"].get("publishNotReadyAddresses"):
        return hints.PUBLISH
    return hints.DRAINING if is_terminating(pod) else hints.READY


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
        self.has_changed_selector = False
        for name in self.list_components():
            # If the class made a mistake during the warm-up, its process has not started yet.
            for loop in getattr(self.cluster.world.components[name], "controllers", {}).values():
                loop.rebuilds_all = self.rebuilds_all

    def create_pod(self, namespace: str, **labels: str) -> str:
        self.count += 1
        name = f"web-{self.count}"
        pod = build_gated_pod(name, labels, namespace)
        self.send("POST", f"/api/v1/namespaces/{namespace}/pods", pod)
        place = "" if namespace == "default" else f" in the namespace {namespace}"
        return f"Create pod {name}{place} with {describe_labels(labels)}."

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
        self._stop_kubelet()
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
        self._stop_kubelet()
        patch = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
        self.cluster.request("PATCH", f"{PODS}/{name_of(pod)}/status", patch, STRATEGIC_MERGE)
        return f"Stop the kubelet, and set the Ready condition of pod {name_of(pod)} to Unknown."

    def publish_unready(self) -> str:
        self.send("PATCH", SERVICE, {"spec": {"publishNotReadyAddresses": True}})
        return "Set publishNotReadyAddresses on Service web."

    # Generated steps. They stop the kubelet, so that each changes exactly what it says.

    def _stop_kubelet(self) -> None:
        if not self._is_stopped("kubelet/node-1"):
            self.cluster.faults.stop("kubelet/node-1")

    def _find(self, kind: str, key: str) -> Obj | None:
        return next((obj for obj in self.list_objects(kind) if format_name(obj) == key), None)

    def _change(self, sentence: str, method: str, path: str, body: object = None) -> str | None:
        self.narrate(sentence)
        self._stop_kubelet()
        if not self.send(method, path, body):
            return None
        self.check()
        self.await_goal()
        return sentence

    def put_service(self, key: str, selector: dict[str, str], publishes: bool) -> str | None:
        if not selector:
            return None
        body = build_service(split_key(key)[1], selector)
        body["spec"]["publishNotReadyAddresses"] = publishes
        text = f"the selector {format_labels(selector)}"
        text += " and publishNotReadyAddresses" * publishes
        if (old := self._find("Service", key)) is None:
            path = build_collection_path("services", key)
            return self._change(f"Create Service {key} with {text}.", "POST", path, body)
        self.has_changed_selector |= old["spec"]["selector"] != selector
        body["spec"]["selector"] = dict.fromkeys(old["spec"]["selector"]) | selector
        return self._change(
            f"Change Service {key} to have only {text}.", "PATCH", build_path("services", key), body
        )

    def delete_service(self, key: str) -> str | None:
        return self._change(f"Delete Service {key}.", "DELETE", build_path("services", key))

    def put_pod(self, key: str, labels: dict[str, str]) -> str | None:
        text, path = describe_labels(labels), build_path("pods", key)
        if old := self._find("Pod", key):
            patch = {"metadata": {"labels": dict.fromkeys(labels_of(old)) | labels}}
            return self._change(f"Change pod {key} to have {text}.", "PATCH", path, patch)
        namespace, name = split_key(key)
        pod = build_pod(name, labels, namespace, nodeName="node-1")
        sentence = f"Create pod {key} with {text}, and then give it an IP address."
        self._change(sentence, "POST", build_collection_path("pods", key), pod)
        conditions = [{"type": "Ready", "status": "False"}]
        self._change(sentence, "PATCH", f"{path}/status", {"status": {"conditions": conditions}})
        self.count += 1
        address = f"10.244.9.{self.count}"
        status = {"podIP": address, "podIPs": [{"ip": address}]}
        return self._change(sentence, "PATCH", f"{path}/status", {"status": status})

    def set_phase(self, key: str, phase: str) -> str | None:
        if (pod := self._find("Pod", key)) is None or is_terminal(pod):
            return None
        path, patch = f"{build_path('pods', key)}/status", {"status": {"phase": phase}}
        return self._change(f"Set the phase of pod {key} to {phase}.", "PATCH", path, patch)

    def set_conditions(self, key: str, conditions: dict[str, str]) -> str | None:
        if not conditions or (pod := self._find("Pod", key)) is None or is_terminal(pod):
            return None
        rows = [{"type": name, "status": value} for name, value in conditions.items()]
        patch = {"status": {"phase": "Running", "conditions": rows}}
        sentence = f"Report pod {key} as Running, with the conditions {format_labels(conditions)}."
        return self._change(sentence, "PATCH", f"{build_path('pods', key)}/status", patch)

    def delete_pod(self, key: str, seconds: int) -> str | None:
        sentence = f"Delete pod {key} with a grace period of {seconds} s."
        return self._change(
            sentence, "DELETE", build_path("pods", key), {"gracePeriodSeconds": seconds}
        )

    def check_goal(self) -> None:
        published = read_endpoints(self.list_objects("EndpointSlice"))
        services, pods = (
            {key_of(obj): obj for obj in self.list_objects(kind)} for kind in ("Service", "Pod")
        )
        expected = compute_endpoints([*services.values()], [*pods.values()])
        for key in {**expected, **published}:
            service, pod = map(shorten, key)
            if key[0] not in services:
                continue
            if key not in published:
                listed = [other for name, other in pods.items() if (key[0], name) in published]
                raise Violation(
                    f"Pod {pod} is missing from the endpoints of Service {service}.",
                    hint=explain_inclusion(pods[key[1]], listed),
                )
            if why := explain_exclusion(services[key[0]], pods.get(key[1])):
                raise Violation(f"Service {service} lists pod {pod}, which {why[0]}.", hint=why[1])
            # A wrong `terminating` also makes `ready` wrong, so it is reported first.
            for name in sorted(self.conditions, key=lambda name: name != "terminating"):
                if published[key][name] != expected[key][name]:
                    raise Violation(
                        f"In Service {service}, the endpoint for pod {pod} has "
                        f"{name}={published[key][name]}, but it should be {expected[key][name]}.",
                        hint=explain_condition(name, services[key[0]], pods[key[1]]),
                    )

    def choose_hint(self, failure: Failure) -> str:
        hint = super().choose_hint(failure)
        if hint != hints.SELECTOR:
            return hint
        if self.has_changed_selector:
            return hints.NEW_SELECTOR
        # The story is minimal, so the pod was listed until another one finished or was deleted.
        endings = ("finish_pod", "set_phase", "terminate_pod", "remove_pod", "delete_pod")
        if failure.steps and all(step.action in endings for step in failure.steps):
            return hints.EVERY_POD
        return hint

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

    def __init__(self, base: Cluster) -> None:
        super().__init__(base)
        # Every selector and set of labels that each object has had, since a cache can show any.
        self.selectors: dict[str, set[frozenset[tuple[str, str]]]] = {}
        self.labels: dict[str, set[frozenset[tuple[str, str]]]] = {}

    def check(self) -> None:
        for service in self.list_objects("Service"):
            selector = frozenset(service["spec"].get("selector", {}).items())
            self.selectors.setdefault(key_of(service), set()).add(selector)
        for pod in self.list_objects("Pod"):
            self.labels.setdefault(key_of(pod), set()).add(frozenset(labels_of(pod).items()))

    def choose_hint(self, failure: Failure) -> str:
        # The earlier stages have checked `build_endpoints`, so a wrong list is out of date.
        return hints.AFFECTED if self.broken_at is None else super().choose_hint(failure)

    def inspect_event(self, event: Event) -> None:
        pod = event.detail.get("changed_pod", "")
        for service in event.detail.get("rebuilds", ()):
            pairs = product(self.selectors.get(service, ()), self.labels.get(pod, ()))
            is_selected = any(selector <= labels for selector, labels in pairs)
            if not is_selected or service.partition("/")[0] != pod.partition("/")[0]:
                raise Violation(
                    f"A change to pod {shorten(pod)} rebuilt the endpoints of Service "
                    f"{shorten(service)}, which has never selected that pod.",
                    hint=hints.UNRELATED,
                )


ADD, REMOVE = Step("create_member", pause=3), Step("remove_pod", pause=1)
FOREIGN, LOOKALIKE = Step("create_member", "staging", pause=3), Step("create_lookalike", pause=3)
FINISH, RELABEL = Step("finish_pod", pause=1), Step("relabel_pod", pause=1)
TOGGLE, PUBLISH = Step("toggle_readiness", pause=1), Step("publish_unready", pause=1)
TERMINATE = Step("terminate_pod", pause=1)
FAULTS = [Step("crash", pause=1), Step("stop"), Step("delay", 1), Step("disconnect", 5)]
STAGING_SERVICE = Step("create_service", "staging", "web", pause=1)
OTHER_CONDITIONS = ("ContainersReady", "PodReadyToStartContainers", "PodScheduled")
LABELS = {**WEB, "canary": ""}


def draw_labels(rng: Rng) -> dict[str, str]:
    """Draw labels that match every generated selector, or differ from such labels in one place."""
    labels = dict(rng.shuffled([*LABELS.items(), *draw_subset(rng, [("version", "2")])]))
    key = rng.choice([*labels])
    if rng.one_in(4):
        del labels[key]
    elif rng.one_in(3):
        labels[key] += "2"
    return labels


def draw_story(rng: Rng, stage: int) -> list[Step]:
    def put_service(key: str) -> Step:
        selector = dict(draw_subset(rng, [*LABELS.items()], 1))
        return Step("put_service", key, selector, stage > 1 and rng.one_in(3))

    services = draw_subset(rng, ["api", "staging/web", "web-2"], 1)
    pods = draw_subset(rng, ["api-1", "staging/web-1", "worker-1"], 1, 2)
    choices = [*map(put_service, ["web", *services]), Step("delete_service", services[0])]
    for key in ("web-1", "web-2", *pods):
        conditions = [
            (name, rng.choice(["True", "True", "False", "Unknown"]))
            for name in rng.shuffled(["Ready", *draw_subset(rng, OTHER_CONDITIONS)])
        ]
        choices += [
            Step("put_pod", key, draw_labels(rng)),
            Step("set_conditions", key, dict(conditions)),
            Step("set_phase", key, rng.choice(["Running", "Succeeded", "Failed"])),
            Step("delete_pod", key, rng.choice([0, 600, 600]) if stage > 2 else 0),
        ]
    setup = [*map(put_service, services), *(Step("put_pod", key, draw_labels(rng)) for key in pods)]
    return [*rng.shuffled(setup), *draw_subset(rng, choices + FAULTS * (stage == 4), 5, 8)]


# The labels of one pod miss a selector in every possible way, and match it in between.
NEAR_MISSES = [
    Step("put_service", "api", LABELS, False),
    *(
        Step("put_pod", "web-1", labels)
        for miss in (
            WEB,
            {},
            *({**LABELS, key: value + "2"} for key, value in LABELS.items()),
            {**LABELS, "app": WEB["tier"], "tier": WEB["app"]},
            {f"example.com/{key}": value for key, value in LABELS.items()},
        )
        for labels in (LABELS, miss)
    ),
]
NAMESAKES = [STAGING_SERVICE, Step("put_pod", "staging/web-1", WEB)]
CONDITION_CHANGES = [
    Step("set_conditions", "web-1", conditions)
    for conditions in (
        {"ContainersReady": "True", "Ready": "False", "PodScheduled": "True"},
        {"DisruptionTarget": "False", "Ready": "True"},
        {"PodScheduled": "True"},
        {"Ready": "True", "DisruptionTarget": "False"},
    )
]
DRAIN = Step("delete_pod", "web-1", 600)

STAGES = (
    Stage(
        "Select the right pods",
        SelectionTrial,
        lambda rng: draw_story(rng, 1),
        runs=3,
        examples=[
            [ADD, REMOVE],
            [FOREIGN, LOOKALIKE],
            [FINISH],
            [Step("finish_pod", "Succeeded", pause=1)],
            [STAGING_SERVICE, FOREIGN],
            [Step("create_pod", "default"), Step("create_initializing_pod", pause=3)],
            NEAR_MISSES,
            [*NAMESAKES, Step("put_service", "web", {"app": "api"}, False)],
        ],
    ),
    Stage(
        "Report readiness",
        ReadinessTrial,
        lambda rng: draw_story(rng, 2),
        runs=3,
        examples=[
            [TOGGLE],
            [TOGGLE, PUBLISH],
            [Step("set_readiness_unknown", pause=1)],
            CONDITION_CHANGES,
            [
                PUBLISH,
                Step("put_pod", "api-1", WEB),
                Step("put_pod", "staging/api-1", WEB),
                Step("set_phase", "web-1", "Failed"),
                Step("put_service", "web", WEB, False),
            ],
        ],
    ),
    Stage(
        "Drain terminating pods",
        TerminationTrial,
        lambda rng: draw_story(rng, 3),
        runs=3,
        examples=[
            [TERMINATE],
            [TOGGLE, TERMINATE],
            [TOGGLE, PUBLISH],
            [PUBLISH, TERMINATE],
            [
                DRAIN,
                Step("delete_pod", "web-2", 600),
                *CONDITION_CHANGES[:2],
                Step("set_phase", "web-1", "Succeeded"),
            ],
        ],
    ),
    Stage(
        "Rebuild only what a change affects",
        EconomyTrial,
        lambda rng: draw_story(rng, 4),
        runs=5,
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
            NEAR_MISSES,
            [*NAMESAKES, DRAIN, *CONDITION_CHANGES, Step("set_phase", "web-2", "Failed")],
            [
                FAULTS[0],
                Step("put_pod", "web-1", {}),
                Step("put_service", "web", {"app": "api"}, False),
                Step("put_pod", "web-1", {"app": "api"}),
            ],
        ],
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
