"""Sum up the kubelet's work on a pod as a sequence of tasks.

Each task says what it did, which comes from the pod's lifecycle, or what it waits for, which comes
from the holds that the kubelet has recorded.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, TypedDict

from kubelab.api.objects import Obj, get
from kubelab.explain.holds import describe_hold, get_reason, name_subject
from kubelab.sim.plurals import format_count, join_names
from kubelab.sim.reasons import Hold
from kubelab.views.core.evidence import Fact, constant
from kubelab.views.kubelet_view.life import OOM, PodLifecycle

# The tasks, by the name of the stage that each one begins with.
TITLES = {
    "bound": "Admission",
    "secrets, volumes": "Volumes",
    "sandbox, address": "Sandbox",
    "pull": "Image",
    "create": "Init containers",
    "start": "Start",
    "ready": "Probes",
    "stopping": "Restart",
}
HELD_TASKS = {
    **dict.fromkeys(("mount", "attached elsewhere", "devices"), "secrets, volumes"),
    **dict.fromkeys(("network", "sandbox"), "sandbox, address"),
    **dict.fromkeys(("pulling", "pull failed"), "pull"),
    **dict.fromkeys(("cannot start", "hook"), "start"),
    **dict.fromkeys(("probe delay", "readiness gates"), "ready"),
    **dict.fromkeys(("crash back-off", "grace period"), "stopping"),
}
VOLUME_SOURCES = {
    "secret": "Secret {secretName}",
    "configMap": "ConfigMap {name}",
    "persistentVolumeClaim": "claim {claimName}",
}
ACTIVITIES = {
    "secrets, volumes": "fetching Secrets and ConfigMaps, and mounting volumes",
    "sandbox, address": "creating the pod's network namespace",
    "pull": "looking for the image on the node",
    "create": "starting the first one",
    "start": "creating the containers",
    "ready": "waiting for the first result",
}


class Task(TypedDict):
    """One part of the kubelet's work.

    Its state is `ahead`, `working`, `ready`, `failed`, or `quiet` if there is nothing to do.
    """

    name: str
    title: str
    state: str
    text: str
    facts: list[Fact]


def list_tasks(life: PodLifecycle, spec: Obj, holds: Sequence[Hold], now_ns: int) -> list[Task]:
    """Return the tasks for a pod with this spec, given the holds that are open about it."""
    outcomes = {
        "bound": ("failed", life.rejection) if life.rejection else ("ready", "accepted the pod"),
        "secrets, volumes": ("ready", _describe_volumes(spec)),
        "sandbox, address": ("ready", f"gave the pod the IP address {life.address}"),
    }
    outcomes = {name: outcome for name, outcome in outcomes.items() if name in life.done}
    limits = {
        one["name"]: get(one, "resources", "limits", "memory") or "not set"
        for one in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ()))
        if OOM in life.containers.get(one["name"], {}).get("ended", "")
    }
    if life.node and not life.rejection:
        outcomes |= {
            "pull": _describe_images(life),
            "create": _describe_containers(life, spec, are_init=True),
            "start": _describe_containers(life, spec, are_init=False),
            "ready": _describe_probes(life, spec),
            "stopping": _describe_ending(life) if life.ending else _describe_restarts(life, limits),
        }
    facts = [fact for row in life.containers.values() for fact in row["facts"].values()]
    tasks: dict[str, Task] = {}
    for name, title in TITLES.items():
        state, text = outcomes.get(name, ("ahead", ""))
        title = "Termination" if name == "stopping" and life.ending else title
        tasks[name] = Task(name=name, title=title, state=state, text=text, facts=[])
    tasks["bound"]["facts"] = [constant(life.rejection)]
    tasks["stopping"]["facts"] = [
        *map(constant, (life.ending, *limits.values())),
        *life.grace_facts,
        *facts,
    ]
    tasks["create"]["facts"] = tasks["start"]["facts"] = tasks["ready"]["facts"] = facts
    for hold in holds:
        _apply_hold(tasks, hold, now_ns)
    if life.node and not life.ending:
        _mark_current_task(tasks, life)
    return list(tasks.values())


def _apply_hold(tasks: dict[str, Task], hold: Hold, now_ns: int) -> None:
    name = "stopping" if hold.values.get("hook") == "preStop" else HELD_TASKS.get(hold.reason)
    if name is None or (name == "ready" and tasks[name]["state"] == "failed"):
        return
    if hold.reason == "pull failed":
        # The runtime wraps the registry's answer in several prefixes, which the details show.
        answer = str(hold.values["message"]).rpartition(": ")[2]
        hold = hold._replace(values=Obj({**hold.values, "message": answer}))
    text, pod = describe_hold(hold, now_ns), name_subject(hold.subject)
    for mention in (f" of {pod}", f" in {pod}", f"{pod} ", "cannot start, because "):
        text = text.replace(mention, "", 1)
    has_failed = get_reason(hold).is_retry or hold.reason in ("network", "attached elsewhere")
    state = "failed" if has_failed else "working"
    tasks[name].update({"state": state, "text": text, "facts": [constant(text)]})


def _mark_current_task(tasks: dict[str, Task], life: PodLifecycle) -> None:
    """Mark the task in progress, if no hold or failure has already done so."""
    if any(task["state"] in ("working", "failed") for task in tasks.values()):
        return
    if life.waits:
        # A cluster that was imported, or a kubelet that the user wrote, records no holds.
        task = tasks["start" if life.station == "create" else life.station]
        task.update({"state": "failed", "text": life.waits, "facts": life.wait_facts})
    elif ahead := [task for task in tasks.values() if task["state"] == "ahead"]:
        ahead[0].update({"state": "working", "text": ACTIVITIES.get(ahead[0]["name"], "")})


def _describe_volumes(spec: Obj) -> str:
    names = []
    for volume in spec.get("volumes") or ():
        source = next((one for one in VOLUME_SOURCES if one in volume), "")
        if volume["name"].startswith("kube-api-access"):
            names.append("the service account token")
        else:
            names.append(
                VOLUME_SOURCES[source].format(**volume[source]) if source else volume["name"]
            )
    return f"mounted {join_names(names)}" if names else "nothing to mount"


def _describe_images(life: PodLifecycle) -> tuple[str, str]:
    if life.pulled:
        return "ready", f"pulled {join_names(list(life.pulled))}"
    if "pull" not in life.done and "create" not in life.done:
        return "ahead", ""
    images = dict.fromkeys(row["image"] for row in life.containers.values() if row["image"])
    prefix = "" if life.is_restored else "pull not needed: "
    return "ready", f"{prefix}the node has {join_names(list(images)) or 'the image'}"


def _describe_containers(life: PodLifecycle, spec: Obj, *, are_init: bool) -> tuple[str, str]:
    """Describe the init containers, or the others. Those in the same state share a clause."""
    groups: dict[tuple[str, str], list[str]] = {}
    for container in spec.get("initContainers" if are_init else "containers") or ():
        row = life.containers.get(container["name"], {"word": "waiting", "ended": ""})
        if row["word"] in ("running", "created", "stopping"):
            # The pod waits until an init container has ended, unless it is a sidecar.
            is_done = row["word"] != "created" and (not are_init or "restartPolicy" in container)
            outcome = "ready" if is_done else "working", row["word"]
        elif row["ended"]:
            state = "ready" if row["ended"] == "exit code 0" else "failed"
            outcome = state, f"ended with {row['ended']}"
        elif row["word"].startswith("terminated"):
            outcome = "failed" if row["state"] == "failed" else "ready", row["word"]
        else:
            outcome = "ahead", "not started"
        groups.setdefault(outcome, []).append(container["name"])
    states = {state for state, _ in groups}
    if states <= {"ahead"}:
        return ("ahead", "") if states else ("quiet", "none")
    text = "; ".join(f"{join_names(names)}: {word}" for (_, word), names in groups.items())
    return "failed" if "failed" in states else "ready" if states == {"ready"} else "working", text


def summarize_probes(ticks: dict[str, list[dict[str, Any]]]) -> str:
    """Summarize the latest result of each of a container's probes."""
    out = []
    for probe, row in ticks.items():
        last = row[-1]
        word = "passes" if last["good"] else f"failed {last['row']} of {last['threshold']} in a row"
        if not last["good"] and last["row"] > last["threshold"]:
            word = f"failed {last['row']} times in a row"
        if last.get("is_old"):
            word = f"{'passed' if last['good'] else 'failed'} before the restart"
        out.append(f"{probe} {word}")
    return ", ".join(out)


def is_failing(ticks: Sequence[dict[str, Any]]) -> bool:
    """Check whether a probe's latest result for the current container is a failure."""
    return not (ticks[-1]["good"] or ticks[-1].get("is_old"))


def _describe_probes(life: PodLifecycle, spec: Obj) -> tuple[str, str]:
    probed = [row for row in life.containers.values() if row["ticks"]]
    text = "; ".join(
        f"{row['name']}: " * (len(probed) > 1) + summarize_probes(row["ticks"]) for row in probed
    )
    if any(is_failing(ticks) for row in probed for ticks in row["ticks"].values()):
        return "failed", text
    if not any(field.endswith("Probe") for one in spec.get("containers") or () for field in one):
        return "quiet", "none, so the pod is Ready whenever it runs"
    if life.ending:
        return "quiet", ""
    if "ready" in life.done:
        return "ready", text or "the pod is Ready"
    is_running = any(row["word"] == "running" for row in probed)
    return ("working", text) if is_running else ("ahead", "")


def _describe_restarts(life: PodLifecycle, limits: dict[str, str]) -> tuple[str, str]:
    causes = {name: f"OOMKilled (memory limit {limit})" for name, limit in limits.items()}
    clauses = [
        f"{format_count(row['restarts'], 'restart')} of {row['name']}"
        + (f", after {causes.get(row['name'], row['ended'])}" if row["ended"] else "")
        for row in life.containers.values()
        if row["restarts"]
    ]
    return "quiet", "; ".join(clauses) or ("no restarts" if "start" in life.done else "")


def _describe_ending(life: PodLifecycle) -> tuple[str, str]:
    if life.station == "gone":
        return "ready", f"removed the pod, because {life.ending}"
    if "stopping" in life.done:
        state = "failed" if life.phase == "Failed" else "ready"
        return state, f"stopped the pod, because {life.ending}"
    grace = "".join(f" within {fact['value']} s" for fact in life.grace_facts)
    return "working", f"stopping the pod{grace}, because {life.ending}"
