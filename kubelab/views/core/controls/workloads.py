"""The controls of Deployments and the other objects that have a pod template."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, name_of
from kubelab.views.core.controls.control import (
    Control,
    apply_manifest,
    format_labels,
    join_command,
    make_choice,
    make_field,
    make_form,
    make_menu,
    parse_count,
    parse_labels,
    parse_word,
)
from kubelab.views.core.controls.target import Target
from kubelab.views.core.controls.traffic import list_traffic_controls

KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "ReplicaSet")
MAX_REPLICAS = 1000
HOSTNAME = "kubernetes.io/hostname"
# No image listens on this port, so a probe of it fails.
CLOSED_PORT = 9


def parse_int_or_string(text: str) -> int | str:
    return int(text) if text.strip().isdecimal() else text.strip()


def is_nginx(container: Obj) -> bool:
    return str(container.get("image")).rpartition("/")[2].partition(":")[0] == "nginx"


def run_pod(name: str, image: str, spec: Mapping[str, str], *words: str) -> str:
    """Return the command that creates a single pod, with the fields of `spec` that are set."""
    fields = {key: value.strip() for key, value in spec.items() if value.strip()}
    flags = [f"--image={image.strip()}"]
    if fields:
        flags.append(f"--overrides={json.dumps({'spec': fields}, separators=(',', ':'))}")
    return join_command("kubectl", "run", parse_word(name, "the name"), *flags, *words)


def iter_controls(cluster: ClusterLike, snapshot: SnapshotLike, app: Target) -> Iterator[Control]:
    """Yield the controls for the menu of a selected workload."""
    if app.kind in ("Job", "CronJob"):
        yield from _iter_job_controls(app)
        return
    if app.kind != "DaemonSet":
        yield Control(
            "replicas",
            "Replicas",
            "stepper",
            get(app.obj, "spec", "replicas", default=1),
            max=MAX_REPLICAS,
            run=lambda count: app.kubectl("scale", f"--replicas={parse_count(count, 'replicas')}"),
        )
    if app.kind == "ReplicaSet" or not get(app.obj, "spec", "template", "spec", "containers"):
        return
    yield make_menu("rollout", "Roll out", *_iter_rollouts(app))
    yield make_menu("configure", "Configure", *_iter_settings(app), *_iter_policies(snapshot, app))
    labels = _get_pod_labels(app).items()
    for service in snapshot.list("Service", app.namespace):
        if (selector := get(service, "spec", "selector")) and selector.items() <= labels:
            yield from list_traffic_controls(cluster, Target("Service", service))
            return
    # A Service with the app's name but another selector has to be mended, and cannot be created.
    is_taken = any(
        name_of(one) == name_of(app.obj) for one in snapshot.list("Service", app.namespace)
    )
    if app.kind == "Deployment" and not is_taken:
        yield Control("expose", "Expose", run=app.kubectl("expose", f"--port={_get_port(app)}"))


def _get_container(app: Target) -> Obj:
    container: Obj = app.obj["spec"]["template"]["spec"]["containers"][0]
    return container


def _get_port(app: Target) -> int:
    return int(next((one["containerPort"] for one in _get_container(app).get("ports") or ()), 80))


def _get_pod_labels(app: Target) -> dict[str, str]:
    return dict(get(app.obj, "spec", "template", "metadata", "labels") or {})


def _patch_pod(app: Target, **spec: object) -> str:
    return app.patch({"template": {"spec": spec}})


def _patch_container(app: Target, **fields: object) -> str:
    return _patch_pod(app, containers=[{"name": _get_container(app)["name"], **fields}])


def _iter_job_controls(job: Target) -> Iterator[Control]:
    spec = job.obj.get("spec") or {}
    label = "Resume" if spec.get("suspend") else "Suspend"
    yield Control("suspend", label, run=job.patch({"suspend": not spec.get("suspend")}))
    if job.kind == "Job":
        yield Control(
            "parallelism",
            "Parallelism",
            "stepper",
            spec.get("parallelism", 1),
            run=lambda count: job.patch({"parallelism": parse_count(count, "parallelism")}),
        )
        return
    policies = dict.fromkeys((spec.get("concurrencyPolicy", "Allow"), "Allow", "Forbid", "Replace"))
    yield make_form(
        "schedule",
        "Schedule…",
        lambda schedule, policy: job.patch({"schedule": schedule, "concurrencyPolicy": policy}),
        make_field("schedule", "Cron expression", spec.get("schedule")),
        make_choice("policy", "Concurrency", *policies),
    )


def _iter_rollouts(app: Target) -> Iterator[Control]:
    container = _get_container(app)

    def set_image(image: str) -> str:
        return app.kubectl("set image", f"{container['name']}={image.strip()}")

    def build_change(name: str, label: str, **fields: object) -> Control:
        return Control(name, label, run=_patch_container(app, **fields))

    image, probe = container.get("image", ""), {"tcpSocket": {"port": CLOSED_PORT}}
    failing = {"httpGet": None, "exec": None, **probe, "periodSeconds": 5}
    suggestion = "nginx:1.28" if image in ("nginx", "nginx:1.27") else image
    yield make_form(
        "image", "Another image…", set_image, make_field("image", "Image", suggestion, 240)
    )
    yield Control("missing-image", "An image that does not exist", run=set_image("nginx:1.999"))
    yield build_change("crash", "A version that crashes", command=["sh", "-c", "exit 1"])
    setup = [{"name": "setup", "image": "busybox", "command": ["sh", "-c", "exit 1"]}]
    yield Control("init", "A failing init container", run=_patch_pod(app, initContainers=setup))
    yield build_change("unready", "A failing readiness probe", readinessProbe=failing)
    yield build_change("unhealthy", "A failing liveness probe", livenessProbe=failing)
    yield build_change(
        "leak",
        "A version that exceeds its memory limit",
        image="polinux/stress",
        command=["stress", "--vm", "1", "--vm-bytes", "256M"],
        resources={"requests": {"memory": "64Mi"}, "limits": {"memory": "128Mi"}},
    )
    yield build_change(
        "needs-config",
        "A version that needs the ConfigMap “settings”",
        envFrom=[{"configMapRef": {"name": "settings"}}],
    )
    yield Control("restart", "Restart all pods", run=app.kubectl("rollout restart"))
    if app.kind == "Deployment":
        verb = "resume" if get(app.obj, "spec", "paused") else "pause"
        yield Control(verb, f"{verb.capitalize()} rollouts", run=app.kubectl(f"rollout {verb}"))
    yield Control("rollback", "Undo the rollout", run=app.kubectl("rollout undo"))


def _build_resource_form(app: Target) -> Control:
    def set_resources(**amounts: str) -> str:
        resources = {
            group: {name: amounts[f"{name}_{group}"].strip() or None for name in ("cpu", "memory")}
            for group in ("requests", "limits")
        }
        given = {group: {k: v for k, v in one.items() if v} for group, one in resources.items()}
        flags = [f"--{group}={format_labels(one)}" for group, one in given.items() if one]
        if flags and all(current.get(group, {}).keys() <= given[group].keys() for group in given):
            return app.kubectl("set resources", "-c", _get_container(app)["name"], *flags)
        # Only a patch can remove an amount.
        return _patch_container(app, resources=resources)

    current = _get_container(app).get("resources") or {}
    fields = [
        make_field(f"{name}_{group}", f"{label} {group[:-1]}", get(current, group, name), 52)
        for group in ("requests", "limits")
        for name, label in (("cpu", "CPU"), ("memory", "Memory"))
    ]
    return make_form("resources", "Resources…", set_resources, *fields)


def _iter_settings(app: Target) -> Iterator[Control]:
    spec = app.obj["spec"]["template"]["spec"]
    selector = spec.get("nodeSelector") or {}

    def set_probe(probe: str, port: str, delay: str) -> str:
        # A probe of nginx's page can be failed from the pod's menu.
        handler = "httpGet" if is_nginx(_get_container(app)) else "tcpSocket"
        check = dict.fromkeys(("httpGet", "exec", "tcpSocket"))
        check[handler] = {"port": parse_int_or_string(port)}
        seconds = parse_count(delay, "the delay")
        return _patch_container(app, **{f"{probe}Probe": {**check, "initialDelaySeconds": seconds}})

    def tolerate(key: str, seconds: str) -> str:
        new: dict[str, object] = {"key": parse_word(key, "the key"), "operator": "Exists"}
        if seconds.strip():
            limit = parse_count(seconds, "the time", 86_400)
            new |= {"effect": "NoExecute", "tolerationSeconds": limit}
        others = [one for one in spec.get("tolerations") or () if one.get("key") != new["key"]]
        return _patch_pod(app, tolerations=[*others, new])

    def set_priority(value: str) -> list[str]:
        number = parse_count(value, "the priority", 10**9)
        name = f"priority-{number}"
        header = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
        manifest = {**header, "metadata": {"name": name}, "value": number}
        return [apply_manifest(manifest), _patch_pod(app, priorityClassName=name)]

    yield _build_resource_form(app)
    yield make_form(
        "probe",
        "Probe…",
        set_probe,
        make_choice("probe", "Type", "readiness", "liveness", "startup"),
        make_field("port", "Port", _get_port(app), 60),
        make_field("delay", "Initial delay (s)", 10, 50),
    )
    yield make_form(
        "node-selector",
        "Node selector…",
        lambda labels: _patch_pod(app, nodeSelector=dict.fromkeys(selector) | parse_labels(labels)),
        make_field("labels", "key=value", format_labels(selector) or "disk=ssd", 260),
    )
    keys = ("dedicated", "node.kubernetes.io/unreachable")
    yield make_form(
        "toleration",
        "Toleration…",
        tolerate,
        Control("key", "Taint key", "text", keys[0], options=keys, width=230),
        make_field("seconds", "Only for (s)", "", 50),
    )
    term = {"labelSelector": {"matchLabels": _get_pod_labels(app)}, "topologyKey": HOSTNAME}
    rule = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
    is_apart = get(spec, "affinity", "podAntiAffinity")
    yield Control(
        "anti-affinity",
        "Remove the anti-affinity" if is_apart else "At most one pod per node (anti-affinity)",
        run=_patch_pod(app, affinity={"podAntiAffinity": None if is_apart else rule}),
    )
    yield make_form("priority", "Priority…", set_priority, make_field("value", "Value", 1000))
    if app.kind == "Deployment":
        yield _build_strategy_form(app)


def _build_strategy_form(app: Target) -> Control:
    def set_strategy(type: str, **limits: str) -> str:
        rolling = {name: parse_int_or_string(text) for name, text in limits.items()}
        strategy = {"type": type, "rollingUpdate": None if type == "Recreate" else rolling}
        return app.patch({"strategy": strategy})

    current = get(app.obj, "spec", "strategy") or {}
    types = dict.fromkeys((current.get("type", "RollingUpdate"), "RollingUpdate", "Recreate"))
    limits = [
        make_field(name, name, get(current, "rollingUpdate", name, default="25%"), 50)
        for name in ("maxSurge", "maxUnavailable")
    ]
    return make_form(
        "strategy", "Strategy…", set_strategy, make_choice("type", "Type", *types), *limits
    )


def _iter_policies(snapshot: SnapshotLike, app: Target) -> Iterator[Control]:
    """Offer the objects that accompany a workload, or their removal if they exist."""
    labels = _get_pod_labels(app)
    create_budget = ("kubectl", "create", "pdb", app.name, *app.scope)
    policy = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": app.name, "namespace": app.namespace},
        "spec": {"podSelector": {"matchLabels": labels}, "policyTypes": ["Ingress"]},
    }
    offers = {
        "HorizontalPodAutoscaler": make_form(
            "autoscale",
            "Autoscaling…",
            lambda least, most, cpu: app.kubectl(
                "autoscale", f"--min={least}", f"--max={most}", f"--cpu={cpu.rstrip('% ')}%"
            ),
            make_field("least", "Min", 1, 50),
            make_field("most", "Max", 8, 50),
            make_field("cpu", "Target CPU (%)", 50, 50),
        ),
        "PodDisruptionBudget": make_form(
            "budget",
            "Disruption budget…",
            lambda least: join_command(
                *create_budget, f"--selector={format_labels(labels)}", f"--min-available={least}"
            ),
            make_field("least", "minAvailable", get(app.obj, "spec", "replicas", default=1), 60),
        ),
        "NetworkPolicy": Control(
            "deny", "Block incoming traffic (NetworkPolicy)", run=lambda _: apply_manifest(policy)
        ),
    }
    for kind, control in offers.items():
        if app.name in map(name_of, snapshot.list(kind, app.namespace)):
            command = app._replace(kind=kind).kubectl("delete")
            yield Control(f"remove-{control.name}", f"Remove its {kind}", run=command)
        elif (app.kind, control.name) != ("DaemonSet", "autoscale"):
            yield control
