"""What each app uses or waits for, from its spec, its holds and the requests that it has sent."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podresources import get_pod_requests
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.explain.apps.autoscalers import AUTOSCALER
from kubelab.explain.apps.relations import CLAIM, VOLUME, Relations, any_of, get_owner
from kubelab.explain.health.inference import get_subject
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestones import SYSTEM
from kubelab.explain.readers.transitions import list_container_statuses
from kubelab.explain.records.holds import get_reason
from kubelab.explain.traffic.own_requests import index_calls
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.times import format_timestamp, parse_timestamp

# Apps also depend on things that are no objects. A quota's key is its namespace.
SHARED, QUOTA = "shared", "quota"
ROUTING, PERMISSIONS, ROOM, SCHEDULER, ADD_ONS, ADMISSION, REPAIR = (
    Subject(SHARED, name)
    for name in ("routing", "permissions", "room", "scheduler", "add-ons", "admission", "repair")
)
# The objects that a client of the API may be reading or watching.
ANY_OBJECT = Subject(SHARED, "objects")
# The part of the room that pods reserve with their requests.
RESERVED = Subject(SHARED, "reserved")
API_SERVICE = Subject("Service", "default/kubernetes")
# What can end a hold, besides the object that it names.
HOLD_NEEDS: dict[str, tuple[Subject, ...]] = {
    Reason.REFUSED: (ADMISSION, PERMISSIONS, REPAIR),
    Reason.RETRY: (ADMISSION, PERMISSIONS, REPAIR),
    Reason.FORBIDDEN: (PERMISSIONS,),
    **dict.fromkeys(
        (Reason.UNSCHEDULABLE, Reason.NO_CHOICE, Reason.SCHEDULER_ERROR), (any_of("Node"),)
    ),
    Reason.UNNEEDED: (ROOM,),
    Reason.NO_FREE_ADDRESS: (any_of("Service"),),
    **dict.fromkeys(
        (Reason.MOUNT, Reason.SANDBOX, Reason.DEVICES, Reason.NETWORK), (ADD_ONS, REPAIR)
    ),
}
# A program that runs for longer is not in a crash loop, and no other story waits for its end.
SHORT_RUN_NS = 120 * SECOND
# A status gives its times in whole seconds, and a probe's period shifts them further.
RUN_TOLERANCE_NS = 10 * SECOND


class Dependencies:
    """The apps at the moment of an action, and those that appear later.

    Here, an app is any object without an owner, together with what it owns. Each Job of a CronJob
    is an app of its own, because what happens to one run does not affect the next.

    Attributes:
        needs: What each known app uses, selects, routes to or waits for.
        users: The apps that a change to each subject may affect.
        nodes: The nodes on which each app has pods. The key of an unscheduled pod's node is empty.
        endless: The apps that would never come to rest, such as a crash loop or a CronJob.
        retrying: The endless apps that only need one attempt to succeed, such as an image pull.
        long_runs: The apps whose programs have much longer to run.
    """

    def __init__(self, cluster: ClusterLike, event: int) -> None:
        self.relations = Relations(cluster.at(event=event))
        self.needs: dict[Subject, set[Subject]] = {}
        self.users: dict[Subject, set[Subject]] = {}
        self.nodes: dict[Subject, set[Subject]] = {}
        self.endless: set[Subject] = set()
        self.retrying: set[Subject] = set()
        self.long_runs: set[Subject] = set()
        objects, now_ns = self.relations.objects, cluster.trace[event - 1].ns
        self.owners = {get_subject(obj): get_owner(obj) for obj in objects}
        self._read_objects()
        hosts = (_get_host_pod(one) for _, one in cluster.world.components.peek_items())
        self._proxies = {self.get_app(pod) for pod in hosts if pod}
        self._superseded = self._list_superseded(now_ns)
        for pod in self.relations.pods:
            if get(pod, "status", "phase") not in ("Succeeded", "Failed"):
                self._read_pod(pod, now_ns)
        for hold in cluster.world.holds.list_open(event):
            if hold.subject.kind == "Lease" and find_host_pod(cluster, hold.holder):
                # An election that is under way goes on, whatever happens to the app's requests.
                self.add(hold.subject, [])
            else:
                self.add_hold(cluster, hold)
            if get_reason(hold).is_retry and hold.subject not in self._superseded:
                self.retrying.add(self.get_app(hold.subject))
            elif hold.reason == Reason.PROGRAM and hold.until_ns > now_ns + SHORT_RUN_NS:
                self.long_runs.add(self.get_app(hold.subject))
        self.retrying -= self.endless
        self.endless |= self.retrying
        self.endless = {one for one in self.endless if split_name(one.key)[0] != SYSTEM}
        for call, events in index_calls(cluster).ids.items():
            if events and events[0] < event:
                app = self.add_call(call)
                if API_SERVICE in self.needs.get(app, ()) and app not in self.endless:
                    self.add(app, [ANY_OBJECT])

    def get_app(self, subject: Subject) -> Subject:
        lineage = [subject]
        while (owner := self.owners.get(lineage[-1])) and owner not in lineage:
            if owner.kind == "CronJob":
                break
            lineage.append(owner)
        return lineage[-1]

    def get_workload(self, subject: Subject) -> Subject:
        """Like `get_app`, but return the CronJob for one of its runs."""
        app = self.get_app(subject)
        return self.owners.get(app) or app

    def add(self, subject: Subject, needs: Iterable[Subject]) -> None:
        app = self.get_app(subject)
        known = self.needs.setdefault(app, set())
        for need in map(self.get_app, needs):
            known.add(need)
            # An Ingress stays as it is, whatever becomes of its backends.
            if (app.kind, need.kind) != ("Ingress", "Service"):
                self.users.setdefault(need, set()).add(app)

    def add_hold(self, cluster: ClusterLike, hold: Hold) -> None:
        if hold.subject.kind == "Lease" and (pod := find_host_pod(cluster, hold.holder)):
            self.owners[hold.subject] = pod
        if self.get_app(hold.subject) not in self.needs:
            return
        self.add(hold.subject, HOLD_NEEDS.get(hold.reason, ()))
        if hold.on:
            self.add(hold.subject, [hold.on])
        if hold.reason == Reason.REFUSED:
            self.add(hold.subject, [Subject(QUOTA, split_name(hold.subject.key)[0])])

    def add_call(self, call: str) -> Subject:
        """Record a result of `identify_call`, and return the app that has called."""
        pod, _, host = call.partition(" ")
        app = self.get_app(Subject("Pod", pod))
        if app in self.needs:
            destinations = self.list_destinations(host, split_name(pod)[0])
            self.add(app, [ROUTING, DNS_SERVICE, REPAIR, *destinations])
            if API_SERVICE in destinations:
                self.add(app, [PERMISSIONS])
        return app

    def list_destinations(self, host: str, namespace: str) -> list[Subject]:
        """Return what may answer a client's requests to a host, directly or behind a proxy."""
        direct = self.relations.list_destinations(host, namespace)
        for app in map(self.get_app, direct):
            if not self._proxies.isdisjoint([app, *self.needs.get(app, ())]):
                return direct + self.relations.backends
        return direct

    def _read_objects(self) -> None:
        replicated: set[Subject] = set()
        for obj in self.relations.objects:
            subject = get_subject(obj)
            owner = self.owners[subject]
            # Replicas refer to the same objects, except for the claims of a StatefulSet's pods.
            if owner and subject.kind == "Pod" and owner.kind != "StatefulSet":
                if owner in replicated:
                    continue
                replicated.add(owner)
            self._read_object(subject, obj)

    def _read_object(self, subject: Subject, obj: Obj) -> None:
        targets = self.relations.list_targets(obj)
        self.add(subject, targets)
        if namespace_of(obj):
            self.add(subject, [Subject("Namespace", namespace_of(obj))])
        if subject.kind == AUTOSCALER:
            self.add(targets[0], [subject])
            self.add(subject, [ADD_ONS])
        elif subject.kind == "CronJob":
            self.endless.add(subject)
        elif subject.kind == "Ingress":
            self.add(subject, [any_of("IngressClass")])
        elif subject.kind == CLAIM and not get(obj, "spec", "volumeName"):
            self.add(subject, [any_of(VOLUME), any_of("StorageClass"), ADD_ONS])
        if namespace_of(obj) == SYSTEM:
            self.add(subject, [ADD_ONS, PERMISSIONS])

    def _list_superseded(self, now_ns: int) -> set[Subject]:
        """Return the pods that a recent rollout is replacing, which will end their trouble."""
        created = {
            get_subject(pod): str(get(pod, "metadata", "creationTimestamp") or "")
            for pod in self.relations.pods
        }
        newest = {self.get_app(pod): pod for pod in sorted(created, key=created.__getitem__)}
        since = format_timestamp(now_ns - SHORT_RUN_NS)
        superseded = set()
        for pod in created:
            rival = newest[self.get_app(pod)]
            if self.owners[pod] != self.owners[rival] and created[rival] > max(created[pod], since):
                superseded.add(pod)
        return superseded

    def _read_pod(self, pod: Obj, now_ns: int) -> None:
        app, node = self.get_app(get_subject(pod)), get(pod, "spec", "nodeName") or ""
        self.nodes.setdefault(app, set()).add(Subject("Node", str(node)))
        for files in list_shared_files(pod):
            self.add(app, [files])
            self.users.setdefault(app, set()).add(files)
        if affects_reserved_room(pod):
            # Whatever reaches this app may also keep its pod from making room.
            self.users.setdefault(app, set()).add(RESERVED)
        if not node:
            self.add(app, [SCHEDULER])
        is_crashing = any(_is_crashing(one, now_ns) for one in list_container_statuses(pod))
        if is_crashing and get_subject(pod) not in self._superseded:
            self.endless.add(app)


def affects_reserved_room(pod: Obj) -> bool:
    """Check whether a pod has requests, or can push a pod that has some onto another node."""
    repels_pods = bool(get(pod, "spec", "affinity", "podAntiAffinity"))
    return repels_pods or any(get_pod_requests(pod).values())


def list_shared_files(pod: Obj) -> list[Subject]:
    """Return the volumes in which a pod may write what the pod of another app reads."""
    volumes, namespace = get(pod, "spec", "volumes"), namespace_of(pod)
    if namespace == SYSTEM or not isinstance(volumes, (list, tuple)):
        return []
    files = []
    for volume in volumes:
        if claim := get(volume, "persistentVolumeClaim", "claimName"):
            files.append(Subject("files", f"{namespace}/{claim}"))
        elif path := get(volume, "hostPath", "path"):
            files.append(Subject("files", str(path)))
    return files


def find_host_pod(cluster: ClusterLike, component: str) -> Subject | None:
    """Return the pod that runs a component, such as an Ingress controller."""
    return _get_host_pod(dict(cluster.world.components.peek_items()).get(component))


def _get_host_pod(component: object) -> Subject | None:
    key = getattr(component, "pod", "")
    return Subject("Pod", key) if key and isinstance(key, str) else None


def _is_crashing(status: Obj, now_ns: int) -> bool:
    """Check whether a container has been restarted, and has not outlived its previous run."""
    last, running = get(status, "lastState", "terminated"), get(status, "state", "running")
    if not last or not running:
        # An init container is ready once it has succeeded.
        return bool(last) and not status.get("ready")
    times = last.get("startedAt"), last.get("finishedAt"), running.get("startedAt")
    if not all(times) or last.get("reason") == "Unknown":
        return False
    started_ns, finished_ns, restarted_ns = map(parse_timestamp, times)
    # One kill from outside is not a loop.
    is_loop = status.get("restartCount", 0) > 1 or last.get("exitCode") != 137
    expected_ns = finished_ns - started_ns + RUN_TOLERANCE_NS
    return is_loop and now_ns - restarted_ns <= expected_ns <= SHORT_RUN_NS
