"""Diagnose nodes, PersistentVolumeClaims, Services and objects that are being deleted."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, labels_of, name_of, namespace_of
from kubelab.api.podstatus import is_true
from kubelab.api.selectors import parse_labels
from kubelab.network.policy import parse_policy
from kubelab.sim.plurals import join_names
from kubelab.tools.oncall import coverage
from kubelab.tools.oncall.answer import Answer, format_age, format_count

# The conditions that are False on a healthy object.
NEGATIVE_CONDITIONS = ("ScalingLimited", "Degraded", "Stalled", "Failed", "Denied", "Dangling")


def diagnose_terminating(obj: Obj, about: str, now: int) -> Answer | None:
    """Diagnose an object that is being deleted, or return None if it is not."""
    asked = get(obj, "metadata", "deletionTimestamp")
    if not asked:
        return None
    kept = get(obj, "metadata", "finalizers", default=()) or get(
        obj, "spec", "finalizers", default=()
    )
    headline = f"{about.replace('/', ' ', 1)} has been terminating for {format_age(asked, now)}"
    if not kept:
        return Answer(about, "Terminating", f"{headline}.")
    rows = get(obj, "status", "conditions", default=())
    left = tuple(row["message"] for row in rows if row.get("status") == "True" and "message" in row)
    one = len(kept) == 1
    headline += f", blocked by the finalizer{'' if one else 's'} {join_names(kept)}."
    advice = ("Check that the controller responsible for the finalizer is running.",)
    return Answer(about, "Terminating", headline, left, advice=advice)


def diagnose_node(cluster: ClusterLike, node: Obj) -> Answer:
    """Report whether a node is healthy and accepts new pods."""
    name, now = name_of(node), cluster.world.now
    about = f"node/{name}"
    rows = {row["type"]: row for row in get(node, "status", "conditions", default=())}
    ready = rows.get("Ready", {"status": "Unknown"})
    pods = [pod for pod in cluster.moment().list("Pod") if get(pod, "spec", "nodeName") == name]
    ago = format_age(ready.get("lastTransitionTime"), now)
    holds = f"It has {format_count(len(pods), 'pod')}."
    if reason := coverage.explain_why_missing(coverage.get_import_facts(cluster), "Pod"):
        holds = f"Its pods are unknown, because {reason}."
    if ready["status"] != "True":
        silent = ready["status"] == "Unknown"
        why = (
            "its kubelet stopped reporting" if silent else ready.get("message") or "no reason given"
        )
        headline = f"node {name} has been NotReady for {ago}: {why}. {holds}"
        advice = (f"To see what happens to its pods, run: kubelab what-if lose {name}",)
        return Answer(about, "NotReady", headline, advice=advice)
    pressed = tuple(
        f"{kind}: {row.get('message', '')}"
        for kind, row in rows.items()
        if kind != "Ready" and row["status"] == "True"
    )
    if pressed:
        headline = (
            f"node {name} is Ready, but reports conditions that may keep new pods off it. {holds}"
        )
        return Answer(about, "Pressure", headline, pressed)
    if get(node, "spec", "unschedulable"):
        headline = f"node {name} is Ready but cordoned, so it accepts no new pods. {holds}"
        return Answer(about, "Cordoned", headline, advice=(f"kubectl uncordon {name}",))
    headline = f"node {name} has been Ready for {ago} and accepts new pods. {holds}"
    return Answer(about, "Healthy", headline)


def diagnose_claim(cluster: ClusterLike, claim: Obj) -> Answer:
    """Report whether a PersistentVolumeClaim is bound and, if not, why."""
    space, name, now = namespace_of(claim), name_of(claim), cluster.world.now
    about = f"persistentvolumeclaim/{space}/{name}"
    if get(claim, "status", "phase") == "Bound":
        volume = claim["spec"].get("volumeName")
        return Answer(
            about, "Bound", f"PersistentVolumeClaim {space}/{name} is bound to the volume {volume}."
        )
    if get(claim, "status", "phase") == "Lost":
        volume = claim["spec"].get("volumeName")
        headline = (
            f"PersistentVolumeClaim {space}/{name} is Lost: its volume {volume} no longer exists."
        )
        return Answer(about, "Lost", headline)
    ago = format_age(get(claim, "metadata", "creationTimestamp"), now)
    headline = f"PersistentVolumeClaim {space}/{name} has been Pending for {ago}."
    kind = claim["spec"].get("storageClassName")
    classes = {name_of(one): one for one in cluster.moment().list("StorageClass")}
    if kind and kind not in classes:
        reasons: tuple[str, ...] = (f"the StorageClass {kind} does not exist",)
        advice = (f"Available StorageClasses: {join_names(sorted(classes)) or 'none'}.",)
        return Answer(about, "NoClass", headline, reasons, advice=advice)
    if not kind:
        reasons = ("it has no StorageClass, so it can bind only to an existing volume without one",)
        return Answer(about, "Pending", headline, reasons)
    users = [
        name_of(pod)
        for pod in cluster.moment().list("Pod", space)
        if any(
            get(volume, "persistentVolumeClaim", "claimName") == name
            for volume in pod["spec"].get("volumes") or ()
        )
    ]
    if classes[kind].get("volumeBindingMode") == "WaitForFirstConsumer" and not users:
        reasons = ("its StorageClass uses WaitForFirstConsumer, and no pod uses the claim yet",)
        return Answer(about, "WaitForFirstConsumer", headline, reasons)
    if classes[kind].get("volumeBindingMode") == "WaitForFirstConsumer":
        reasons = (f"it binds when its pod is scheduled; run `kubelab why {space}/{users[0]}`",)
        return Answer(about, "WaitForFirstConsumer", headline, reasons)
    provisioner = classes[kind]["provisioner"]
    reasons = (f"{provisioner} has not provisioned a volume, and no existing volume matches",)
    advice = ("Check that the provisioner is running, and read its logs.",)
    return Answer(about, "Provisioning", headline, reasons, advice=advice)


def diagnose_service(cluster: ClusterLike, service: Obj) -> Answer:
    """Report whether a Service has ready endpoints and, if not, why."""
    space, name = namespace_of(service), name_of(service)
    about, selector = f"service/{space}/{name}", get(service, "spec", "selector")
    if not selector:
        headline = (
            f"service {space}/{name} has no selector, so Kubernetes does not manage its endpoints."
        )
        return Answer(about, "NoSelector", headline)
    text = ",".join(f"{key}={value}" for key, value in selector.items())
    chosen = parse_labels(text)
    pods = cluster.moment().list("Pod", space)
    selected = [pod for pod in pods if chosen.matches(get(pod, "metadata", "labels", default={}))]
    ready = [pod for pod in selected if is_true(pod.get("status"), "Ready")]
    if not selected:
        headline = (
            f"service {space}/{name} has no endpoints because no pod matches the selector {text}."
        )
        near = sorted(
            {
                f"{key}={value}"
                for pod in pods
                for key, value in get(pod, "metadata", "labels", default={}).items()
                if key in selector
            }
        )
        advice = (f"Pods in this namespace are labeled {join_names(near)}.",) if near else ()
        return Answer(about, "NoPods", headline, advice=advice)
    if not ready:
        headline = (
            f"service {space}/{name} has no ready endpoints because no matching pod is ready."
        )
        return Answer(
            about, "NoReadyPods", headline, (f"run `kubelab why {space}/{name_of(selected[0])}`",)
        )
    headline = (
        f"service {space}/{name} has {len(ready)} of {format_count(len(selected), 'endpoint')} "
        "ready."
    )
    policies = [
        policy.key
        for policy in map(parse_policy, cluster.moment().list("NetworkPolicy", space))
        if policy.ingress is not None and any(policy.pods.matches(labels_of(pod)) for pod in ready)
    ]
    note = f"NetworkPolicies decide which clients can reach them: {join_names(policies)}."
    return Answer(about, "Healthy", headline, notes=(note,) if policies else ())


def diagnose_generic(cluster: ClusterLike, obj: Obj, about: str) -> Answer:
    """Report the conditions of any other object that indicate a problem."""
    rows = get(obj, "status", "conditions", default=())
    wrong = tuple(
        f"{row['type']} is {row['status']}: {row.get('message') or row.get('reason') or ''}"
        for row in rows
        if isinstance(row, dict)
        and row.get("status")
        not in ("False" if row.get("type") in NEGATIVE_CONDITIONS else "True", None)
    )
    name = about.replace("/", " ", 1)
    if wrong:
        return Answer(about, "Conditions", f"{name} has conditions that may need attention:", wrong)
    return Answer(about, "Healthy", f"{name} exists and reports no problems.")
