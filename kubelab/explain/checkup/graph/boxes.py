"""Group a cluster's objects into the boxes of its apps, and find the box behind a name."""

from __future__ import annotations

from kubelab.api.helpers.links.table import get_pod_path
from kubelab.api.helpers.podstatus import PodSummary, is_true
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain.apps.disks import list_claims
from kubelab.explain.apps.relations import CLAIM, Relations
from kubelab.explain.checkup.graph.record import HOST, ROUTE_KINDS, Box
from kubelab.explain.checkup.record import find_app
from kubelab.explain.health import routes
from kubelab.explain.health.inference import count_wanted_pods, get_subject, is_active, is_ready
from kubelab.explain.health.links.objects import list_authors
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import split_name
from kubelab.explain.traffic.packets import find_service, shorten
from kubelab.network.addresses import is_address
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject

SYSTEM_NAMESPACE = "kube-system"
API_SERVICE = "default/kubernetes"


class Boxes:
    """The boxes of one moment, and the objects that each stands for."""

    def __init__(self, problems: Problems) -> None:
        self.problems, self.stored = problems, problems.stored
        self.relations = Relations(self.stored.moment)
        self.boxes: dict[Subject, Box] = {}
        # The boxes that show each workload, pod, Service, claim, route or Gateway.
        self.homes: dict[Subject, list[Subject]] = {}
        self.workloads: dict[Subject, Obj] = {}
        self.services = {get_subject(one): one for one in self.stored.list_kind("Service")}
        self.routes = {
            get_subject(one): one
            for kind in ROUTE_KINDS
            for one in routes.list_objects(problems, kind)
        }
        self.proxies = self._list_proxies()
        # An ingress controller is drawn as its routes. Its namespace also has its helpers.
        hidden = {SYSTEM_NAMESPACE, *(split_name(one.key)[0] for one in self.proxies)}
        hidden -= {"default", *(split_name(one.key)[0] for one in self.routes)}
        for subject, route in self.routes.items():
            self._add_route(subject, route)
        for obj in list_authors(self.stored):
            if namespace_of(obj) not in hidden and get_subject(obj) not in self.proxies:
                self._add_workload(obj)
        for subject, service in self.services.items():
            if namespace_of(service) not in hidden and subject.key != API_SERVICE:
                self._add_service(subject, service)

    def _list_proxies(self) -> set[Subject]:
        if not self.routes:
            return set()
        from kubelab.addons.ingress.proxy import Proxy

        components = self.problems.cluster.world.components.peek_items()
        pods = (Subject("Pod", one.pod) for _, one in components if isinstance(one, Proxy))
        return {find_app(self.stored, one) for one in pods}

    def add(self, box: Box) -> Subject:
        self.boxes[box.subject], self.homes[box.subject] = box, [box.subject]
        return box.subject

    def _add_route(self, subject: Subject, route: Obj) -> None:
        status = join_names(list_hosts(route), 1) or "any host"
        title = f"{subject.kind} {shorten(subject.key)}"
        parents = routes.list_rows(route, "spec", "parentRefs")
        gateways = [
            f"{row.get('namespace') or namespace_of(route)}/{row.get('name')}" for row in parents
        ]
        self.add(Box(subject, title, status, tuple(f"Gateway {shorten(one)}" for one in gateways)))
        for key in gateways:
            self.homes.setdefault(Subject("Gateway", key), []).append(subject)

    def _add_workload(self, obj: Obj) -> None:
        subject, pods = get_subject(obj), self.stored.list_pods(obj)
        if subject.kind == "Pod" and get(obj, "status", "phase") == "Succeeded":
            return
        template = Obj(metadata=obj["metadata"], spec=get(obj, *get_pod_path(obj, "spec")) or Obj())
        claims = dict.fromkeys(
            split_name(claim)[1] for pod in pods or [template] for claim in list_claims(pod)
        )
        status, is_failing = _summarize(obj, pods)
        prefix = "" if subject.kind in ("Deployment", "StatefulSet", "DaemonSet") else subject.kind
        title = f"{prefix} {shorten(subject.key)}".strip()
        self.add(Box(subject, title, status, (), tuple(claims), is_failing))
        self.workloads[subject] = obj
        self.homes.update({get_subject(pod): [subject] for pod in pods})
        for claim in claims:
            key = f"{namespace_of(obj)}/{claim}"
            self.homes.setdefault(Subject(CLAIM, key), []).append(subject)

    def _add_service(self, subject: Subject, service: Obj) -> None:
        selected = self.relations.list_targets(service) if get(service, "spec", "selector") else []
        if any(find_app(self.stored, one) in self.proxies for one in selected):
            return
        apps = dict.fromkeys(app for one in selected for app in self.homes.get(one, ()))
        if not apps:
            status = get(service, "spec", "externalName") or (
                "has endpoints" if subject.key in self.stored.served else "no endpoints"
            )
            self.add(Box(subject, f"Service {shorten(subject.key)}", str(status)))
            return
        self.homes[subject] = list(apps)
        for app in apps:
            box = self.boxes[app]
            self.boxes[app] = box._replace(services=(*box.services, f"Service {name_of(service)}"))

    def add_missing(self, name: str) -> Subject:
        """Add the box for a name that no Service has."""
        subject = Subject(HOST, name)
        return subject if subject in self.boxes else self.add(Box(subject, name, "no such Service"))

    def find_pod(self, key: str) -> Subject | None:
        """Return the box of a pod."""
        return next(iter(self.homes.get(Subject("Pod", key), ())), None)

    def is_proxy(self, pod: str) -> bool:
        return bool(self.proxies) and find_app(self.stored, Subject("Pod", pod)) in self.proxies

    def find_destination(self, host: str, namespace: str) -> Subject | None:
        """Return the Service or the pod that a client means by a host, if that exists."""
        if is_address(host) and (key := find_service(self.stored.moment, host, 0)[0]):
            return Subject("Service", key)
        meant = self.relations.list_destinations(host, namespace)
        # `db.shop` is a Service in `shop`, even if the client's namespace has a Service `shop`.
        return next((one for one in meant[::-1] if one in self.services or one in self.homes), None)

    def find_client_pod(self, app: Subject) -> Obj | None:
        """Return a pod of a workload that has a network, preferring one that is Ready."""
        pods = self.stored.list_pods(self.workloads[app]) if app in self.workloads else []
        started = (one for one in pods if is_active(one) and get(one, "status", "podIP"))
        return max(started, key=is_ready, default=None)


def split_address(address: str) -> tuple[str, str]:
    """Split the address of a route's backend into its host and its path."""
    host, slash, path = address.partition("/")
    return (host, slash + path) if slash else ("", "")


def list_hosts(route: Obj) -> list[str]:
    hosts = (split_address(one.address)[0] for one in routes.list_backends(route))
    return list(dict.fromkeys(filter(None, hosts)))


def _summarize(obj: Obj, pods: list[Obj]) -> tuple[str, bool]:
    """Return a workload's status, and whether it lacks pods."""
    if obj["kind"] == "Pod":
        return PodSummary(obj).word, not is_ready(obj)
    if obj["kind"] == "CronJob":
        return str(get(obj, "spec", "schedule")), False
    if obj["kind"] == "Job":
        outcomes = (one for one in ("Complete", "Failed") if is_true(obj.get("status"), one))
        outcome = next(outcomes, "not finished")
        return outcome, outcome == "Failed"
    ready, wanted = sum(is_active(one) and is_ready(one) for one in pods), count_wanted_pods(obj)
    if get(obj, "spec", "replicas") == 0 and not ready:
        return "scaled to 0", False
    return f"{ready} of {wanted} Ready", ready < wanted
