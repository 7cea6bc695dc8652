"""Say why a packet got no reply, from what the kernels on its path recorded."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import Any

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.links.values import Port
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.health.doubts import describe_unmapped_ports, iter_loopback_servers
from kubelab.explain.health.faults import COMPONENT, describe_partition
from kubelab.explain.health.links.services import REQUEST
from kubelab.explain.health.problems import Problem, Problems, build_problem
from kubelab.explain.past import find_object
from kubelab.explain.records.writers import iter_causes
from kubelab.explain.traffic.policies import explain_drop, name_policies
from kubelab.network.dns.upstream import ONLY_SITE
from kubelab.network.fabric import NO_POD_ROUTE, OUTSIDE_MACHINE
from kubelab.node.runtime.pod_clients import get_depth_change
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject


def list_consequences(cluster: ClusterLike, root: Event, until: int) -> list[Event]:
    """Return an event and what followed on the network, with only the ends of a server's calls."""
    events, depths = [root], {root.id: 0}
    for index in range(root.id, until):
        event = cluster.trace[index]
        cause = event.cause or 0
        if event.verb == "response" and "packet" in event.detail:
            # The API server's reply returns to the network, after steps that are left out.
            cause = next(
                (one.id for one in iter_causes(cluster.trace, event) if one.id in depths), 0
            )
        # The first packet to a node of a large cluster starts components that call the API server.
        if cause in depths and not event.target.startswith("apiserver"):
            depth = depths[event.id] = depths[cause] + get_depth_change(event)
            if depth < 0:
                break
            if 0 in (depth, depths[cause]):
                events.append(event)
    return events


def find_service(moment: SnapshotLike, address: str, port: int) -> tuple[str, bool]:
    """Return the Service that has an IP address or a node port, and whether it is the latter."""
    by_port = "", False
    for service in moment.list("Service") if address else ():
        spec = service.get("spec") or {}
        addresses = [
            spec.get("clusterIP"),
            *(spec.get("clusterIPs") or ()),
            *(spec.get("externalIPs") or ()),
            *(row.get("ip") for row in get(service, "status", "loadBalancer", "ingress") or ()),
        ]
        if address in addresses:
            return key_of(service), False
        if port in [row.get("nodePort") for row in spec.get("ports") or ()]:
            by_port = key_of(service), True
    return by_port


def shorten(key: str) -> str:
    """Leave out the namespace of an object in `default`."""
    return key.removeprefix("default/")


def name_root_cause(problem: Problem | None) -> str:
    """Return a sentence with the root cause of a problem."""
    if problem is None or problem.root.reason == Reason.NO_ENDPOINTS:
        return ""
    return f"The cause is that {problem.root.brief}."


def _split_destination(packet: str) -> tuple[str, int]:
    host, _, port = packet.partition(" > ")[2].rpartition(":")
    return host.strip("[]"), int(port) if port.isdecimal() else 0


def list_slices(moment: SnapshotLike, service: str) -> list[Obj]:
    namespace, _, name = service.partition("/")
    slices = moment.list("EndpointSlice", namespace)
    return [one for one in slices if labels_of(one).get("kubernetes.io/service-name") == name]


class Failure:
    """A packet that got no reply.

    Args:
        problems: The state of the cluster when the packet was sent.
        events: The events in which kernels handled the packet, in order.
        address: The IP address that the client sent it to.
        port: The port that the client sent it to.
        client: What to call the sender.
    """

    def __init__(
        self,
        problems: Problems,
        events: Sequence[Event],
        address: str,
        port: int,
        client: str = "the client",
    ) -> None:
        self.events, self.address, self.port = events, address, port
        self.problems, self.client = problems, client
        self.moment = self.problems.stored.moment
        self.service, self.is_node_port = find_service(self.moment, address, port)
        self.name = f"Service {shorten(self.service)}"
        self.subject = Subject("Service", self.service)
        # The destination after each rule, and the node whose rules the packet met first.
        rules = [(event, row) for event in events for row in event.detail.get("rules") or ()]
        self.node = (rules[0][0] if rules else events[0]).target.partition("/")[2]
        rewrites = (row for _, row in rules if _split_destination(row[2]) == (address, port))
        targets = (_split_destination(row[3]) for row in rewrites)
        self.target = next((one for one in targets if one != (address, port)), None)

    @property
    def lacks_endpoints(self) -> bool:
        """Whether the packet went to a Service that has no ready endpoint to send it to."""
        is_served = self.service in self.problems.stored.served
        return bool(self.service) and not (self.target or is_served)

    def explain(self, noun: str = "packet") -> Caption | None:
        """Return the cause as a clause to follow "because", or None if none was recorded."""
        problem = self.find_problem(noun)
        if problem is None:
            return None
        return Caption(problem.text, join_sentences(problem.detail, name_root_cause(problem.cause)))

    def find_problem(self, noun: str = "packet") -> Problem | None:
        """Return what stopped the packet, down to its root cause."""
        stop = next((event for event in self.events if event.detail.get("why")), None)
        detail = stop.detail if stop else Obj()
        why = str(detail.get("why", ""))
        if detail.get("denied_by"):
            return self._explain_denial(detail["gates"][-1], noun)
        if stop and (stop.target == OUTSIDE_MACHINE or detail.get("verdict") == "lost"):
            if not self.service and ip_address(self.address).is_global:
                title = f"the outside host {self.address} is not simulated"
                return build_problem(Subject("Node", self.node), Reason.NO_ROUTE, title, ONLY_SITE)
        if stop and stop.target == OUTSIDE_MACHINE and detail.get("verdict") == "lost":
            if cause := self._explain_outside(is_pod_address="is_pod_address" in detail):
                return cause
        if self.service and (cause := self._explain_service(detail)):
            return cause
        if "listening" in detail:
            return self._explain_closed_port(detail["listening"], detail.get("other_protocols", ()))
        if loopback := self._explain_loopback():
            return loopback
        other = (
            build_problem(Subject("Node", self.node), Reason.NOT_DELIVERED, why) if why else None
        )
        return self._explain_loss(noun) or other

    def _explain_loopback(self) -> Problem | None:
        """Recognize a program that has refused the packet, because it came from outside its pod."""
        refusal = next((one.detail for one in self.events if one.detail.get("refused")), None)
        pod = find_object(self.moment, "Pod", refusal.get("pod", "")) if refusal else None
        if refusal is None or pod is None or "port" not in refusal or self.problems.hides_causes:
            return None
        client = "a Service" if self.service else "another pod"
        for text in iter_loopback_servers(self.problems.cluster, pod, refusal["port"], client):
            return build_problem(Subject("Pod", key_of(pod)), Reason.NOT_DELIVERED, text)
        return None

    def _explain_denial(self, gate: Obj, noun: str) -> Problem:
        """Name the policies that isolate the pod, and point at the one with the closest rule."""
        policy, rule = gate["rules"][0]["policy"], explain_drop(gate, self.client)
        text = f"a NetworkPolicy drops the {noun}"
        problem = build_problem(Subject("NetworkPolicy", policy), Reason.DENIED, text, rule)
        problem = problem._replace(values={"gate": gate})
        if len(gate["selecting"]) > 1:
            return problem._replace(brief=f"{name_policies(gate['selecting'])} drop the {noun}")
        return problem._replace(brief=f"NetworkPolicy {shorten(policy)} drops the {noun}")

    def _explain_outside(self, *, is_pod_address: bool) -> Problem | None:
        """Explain a packet that never entered the cluster, unless its Service is at fault."""
        subject = Subject("Node", self.node)
        advice = "From outside, use a node port, a LoadBalancer or kubectl port-forward."
        if is_pod_address:
            return build_problem(subject, Reason.NO_ROUTE, NO_POD_ROUTE, advice)
        title = f"no machine has the address {self.address}"
        if not self.service or self.is_node_port:
            return build_problem(subject, Reason.NO_ROUTE, title)
        spec = get(find_object(self.moment, "Service", self.service), "spec")
        if self.address in (spec.get("clusterIP"), *(spec.get("clusterIPs") or ())):
            title = "a ClusterIP works only inside the cluster"
            return build_problem(self.subject, Reason.NO_ROUTE, title, advice)
        if self.address in (spec.get("externalIPs") or ()):
            why = "Kubernetes creates no route for the externalIPs of a Service."
            return build_problem(self.subject, Reason.NO_ROUTE, title, why)
        if self.lacks_endpoints:
            return None
        title = f"the load balancer of {self.name} has no healthy node"
        return build_problem(self.subject, Reason.NO_HEALTHY_NODE, title)

    def _explain_service(self, stop: Mapping[str, Any]) -> Problem | None:
        """Recognize a Service that cannot take the packet, and rules that no longer match it."""
        spec = get(find_object(self.moment, "Service", self.service), "spec")
        if self.target:
            slices = list_slices(self.moment, self.service)
            rows = [row for one in slices for row in one.get("endpoints") or ()]
            if (
                self.problems.find_outage(f"kube-proxy/{self.node}")
                and not self.problems.hides_causes
            ):
                # kube-proxy would have dropped an endpoint that is listed, but no longer serves.
                rows = [row for row in rows if get(row, "conditions", "serving") is not False]
            if any(self.target[0] in row["addresses"] for row in rows):
                return self._explain_stale_endpoint(rows, self.target[0])
            return self._explain_stale_rules(f"They still send it to {self.target[0]}.")
        protocol = self.events[0].detail.get("protocol")
        ports = [f"{row['port']}/{row.get('protocol', 'TCP')}" for row in spec.get("ports") or ()]
        if f"{self.port}/{protocol}" not in ports and not self.is_node_port:
            title = f"{self.name} has no port {self.port}/{protocol}"
            if protocol == "ICMP":
                title = f"{self.name} forwards only its ports, and a ping uses none"
            why, wanted = f"It has {join_names(ports)}.", self._build_port(self.port)
            problem = build_problem(self.subject, Reason.NO_PORT, title, why)
            return problem._replace(values={"wanted": wanted})
        if self.lacks_endpoints:
            title, cause = f"{self.name} has no ready endpoints", self.problems.find(self.subject)
            why = "" if spec.get("selector") else "It has no selector, so no controller adds any."
            return build_problem(self.subject, Reason.NO_ENDPOINTS, title, why, cause)
        # kube-proxy drops a packet if the endpoints are all elsewhere, and otherwise rejects it.
        if "lacks_endpoints" in stop and stop["verdict"] == "dropped":
            why = "Its traffic policy is Local, so a node uses only its own pods."
            title = f"{self.name} has no endpoint on {self.node}"
            return build_problem(self.subject, Reason.NO_LOCAL_ENDPOINT, title, why)
        # A packet that matches no rule is lost.
        if "lacks_endpoints" in stop or stop.get("verdict") == "lost":
            if missing := self._explain_missing_port(spec):
                return missing
            return self._explain_stale_rules(f"They lack the endpoints of {self.name}.")
        return None

    def _explain_missing_port(self, spec: Obj) -> Problem | None:
        """Recognize EndpointSlices without the port. kube-proxy matches its name and protocol."""
        protocol = self.events[0].detail.get("protocol")
        wanted = [
            row.get("name", "")
            for row in spec.get("ports") or ()
            if self.port in (row["port"], row.get("nodePort"))
            and row.get("protocol", "TCP") == protocol
        ]
        slices = list_slices(self.moment, self.service)
        rows = [row for one in slices for row in one.get("ports") or ()]
        namesakes = [row.get("protocol", "TCP") for row in rows if row.get("name", "") in wanted]
        if protocol in namesakes or not wanted:
            return None
        if spec.get("selector"):
            # The controller copies the Service's ports, unless it cannot resolve a targetPort.
            title = f"no pod of {self.name} has the port that its targetPort names"
            return build_problem(self.subject, Reason.NO_NAMED_PORT, title)
        if self.problems.hides_causes:
            title = f"{self.name} has no endpoints for port {self.port}"
            return build_problem(self.subject, Reason.NO_NAMED_PORT, title)
        if namesakes:
            title = f"the EndpointSlices of {self.name} have its port only for {namesakes[0]}"
            return build_problem(self.subject, Reason.NO_NAMED_PORT, title)
        title = f"no port in the EndpointSlices of {self.name} has the name of its port"
        names = dict.fromkeys(f'"{row.get("name", "")}"' for row in rows)
        why = f'The Service has "{wanted[0]}", and they have {join_names(names, empty="no port")}.'
        return build_problem(self.subject, Reason.NO_NAMED_PORT, title, why)

    def _explain_stale_endpoint(self, rows: list[Obj], address: str) -> Problem | None:
        """Recognize an endpoint that has outlived its pod, or the pod's address."""
        pod = next(row.get("targetRef") for row in rows if address in row["addresses"])
        key = f"{get(pod, 'namespace')}/{get(pod, 'name')}"
        if get(pod, "kind") != "Pod":
            return None
        title = f"{self.name} still lists a pod that is gone as an endpoint"
        cause = self.problems.find_outage("controller-manager")
        if stored := find_object(self.moment, "Pod", key):
            if cause is None or self.problems.hides_causes:
                return None
            node, outages = get(stored, "spec", "nodeName"), self.problems.outages
            if get(stored, "status", "podIP") != address:
                title = f"{self.name} still lists the old address of a pod"
            elif f"kernel/{node}" not in outages.stopped and outages.is_down(stored):
                title = f"{self.name} still lists a pod that is not running"
                cause = self.problems.find_node_outage(node)
            else:
                return None
        return build_problem(self.subject, Reason.STALE_ENDPOINT, title, cause=cause)

    def _explain_stale_rules(self, symptom: str) -> Problem:
        title = f"the rules on {self.node} are out of date"
        cause = self.problems.find_outage(f"kube-proxy/{self.node}")
        return build_problem(Subject("Node", self.node), Reason.STALE_RULES, title, symptom, cause)

    def _find_stopped_kubelet(self, pod: Obj) -> Problem | None:
        """Return the fault that keeps a pod's dead container from being restarted or reported."""
        problems, node = self.problems, get(pod, "spec", "nodeName")
        if problems.hides_causes or f"kubelet/{node}" not in problems.outages.stopped:
            return None
        phase = get(pod, "status", "phase")
        state, _ = problems.outages.correct_pod(key_of(pod), node, "working", phase)
        return problems.find_outage(f"kubelet/{node}") if state == "failed" else None

    def _explain_closed_port(self, numbers: Sequence[int], others: Sequence[str]) -> Problem:
        """Explain a refusal. `others` are the pod's ports of other protocols, such as `80/TCP`."""
        address, number = self.target or (self.address, self.port)
        port: int | str = number
        open_ports: Sequence[int | str] = numbers
        if others and (not numbers or any(one.startswith(f"{number}/") for one in others)):
            # The numbers alone would hide that the protocol is what differs.
            protocol = self.events[0].detail.get("protocol")
            port = f"{number}/{protocol}"
            open_ports = [*(f"{one}/{protocol}" for one in numbers), *others]
        pods = (one for one in self.moment.list("Pod") if get(one, "status", "podIP") == address)
        pod = next(pods, None)
        name = f"pod {shorten(key_of(pod))}" if pod else address
        subject = self.subject if self.service or not pod else Subject("Pod", key_of(pod))
        if not open_ports:
            if pod and (server := f"coredns/{name_of(pod)}") in self.problems.outages.stopped:
                title = f"CoreDNS is stopped in {name}"
                return build_problem(Subject(COMPONENT, server), Reason.STOPPED, title)
            cause = (
                (self.problems.find_for(pod) or self._find_stopped_kubelet(pod)) if pod else None
            )
            problem = build_problem(
                subject, Reason.NO_SERVER, f"{name} listens on no port", cause=cause
            )
            return problem._replace(values={"pod": pod})
        ports = join_names(map(str, open_ports))
        title, why = f"{name} does not listen on port {port}", f"It listens on {ports}."
        if self.service:
            title = f"the targetPort of {self.name} is {port}, where nothing is listening"
            why = f"P{name[1:]} listens on {ports}." if pod else ""
        elif pod and not self.problems.hides_causes:
            why = self._explain_headless(pod, number) or why
        problem = build_problem(subject, Reason.CLOSED_PORT, title, why)
        wanted = self._build_port(number)
        listeners = [(wanted.protocol, one) for one in numbers]
        listeners += [(one.partition("/")[2], int(one.partition("/")[0])) for one in others]
        values = {"port": port, "open_ports": list(open_ports), "pod": pod}
        return problem._replace(values={**values, "wanted": wanted, "listeners": listeners})

    def _build_port(self, number: int) -> Port:
        return Port(REQUEST, ("port",), number, str(self.events[0].detail.get("protocol")))

    def _explain_headless(self, pod: Obj, port: int) -> str:
        """Recognize the port of a headless Service, whose name leads straight to a pod."""
        stored = self.problems.stored
        for service in stored.list_kind("Service"):
            text = describe_unmapped_ports(service, pod).get(port)
            if text and get(service, "spec", "selector") and pod in stored.list_pods(service):
                return f"{text}."
        return ""

    def _explain_loss(self, noun: str) -> Problem | None:
        """Recognize a packet that was sent on to a machine that it cannot reach."""
        outages = self.problems.outages
        for event in self.events:
            target = event.detail["to"] if event.detail.get("verdict") == "forwarded" else ""
            sender, node = event.target.partition("/")[2], target.partition("/")[2]
            if target in outages.stopped:
                why = f"{self.name} still lists the pod there as an endpoint." * bool(self.target)
                title = f"the {noun} goes to {node}, which is powered off"
                return build_problem(Subject("Node", node), Reason.POWERED_OFF, title, why)
            if target and outages.links.is_partitioned(event.target, target):
                title = f"a network partition separates {sender} from {node}"
                return build_problem(describe_partition(outages).subject, Reason.PARTITIONED, title)
        return None
