"""The scheduler view's controls. Those of the pod and the scoring edit a draft (see `draft.py`)."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import lru_cache, partial

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.etcd_events import has_real_etcd
from kubelab.api.helpers.amounts import format_amount
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of, namespace_of
from kubelab.control_plane.scheduler.config.configuration import SCORING_STRATEGIES
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.explain.past import find_object
from kubelab.explain.readers.rejections import HOSTNAME
from kubelab.explain.scheduling.attempts import is_decision
from kubelab.views.comparing import sweeps
from kubelab.views.core.arguments import Misuse, parse_pod_name, require_one_of
from kubelab.views.core.controls import pod_edits
from kubelab.views.core.controls.control import Control, apply_manifest, make_choice, make_menu
from kubelab.views.core.controls.dispatch import show_action
from kubelab.views.core.controls.objects import add_prefix
from kubelab.views.core.controls.remedies import preview_remedy
from kubelab.views.core.drawing.picture import STACK_BELOW
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.view import View
from kubelab.views.scheduler_view import draft, rules
from kubelab.views.scheduler_view.bars import Frame
from kubelab.views.scheduler_view.chapters import show_pod
from kubelab.views.scheduler_view.drawing import MENU_WIDTH, locate_control
from kubelab.views.scheduler_view.needs import list_fix_commands
from kubelab.views.scheduler_view.nodes import Scene
from kubelab.views.scheduler_view.preview import MAX_REPLICAS, load_decision
from kubelab.views.scheduler_view.rows import MAX_ROWS

CPU_STEP_MILLI, MEMORY_STEP_MIB, PRIORITY_STEP = 100, 256, 100
MAX_USER_PRIORITY, MAX_SUGGESTIONS = 10**9, 50
MIN_SLIDER_PODS = 12
LATEST = "the latest"
# How long the scheduler and the kubelets get to act on a change.
REACTION_SECONDS = 5
RULE_FIELDS = {
    "nodeSelector": "the node selector",
    "tolerations": "the tolerations",
    "affinity": "the affinity rules",
    draft.SPREAD: "the spread constraints",
}
REQUEST_LABELS = {"cpu": "CPU request", "memory": "Memory request"}


def build_controls(view: View, data: Frame) -> list[Control]:
    """Return the controls in the pod's card, the buttons below the table, and the rest."""
    scheduler = view.cluster.world.components.get("scheduler")
    search = Control("find", "Find a node", "text", value=view.options.get("find") or "")
    controls = [search] if data["nodes"] > MAX_ROWS else []
    scene = (
        load_decision(view.cluster, data["event"], data["changes"]).scene
        if data["decided"]
        else None
    )
    if isinstance(scheduler, Scheduler) and view.game is None:
        moment = view.cursor.read_store(view.cluster)
        pods = [key_of(pod) for pod in moment.list("Pod")]
        additions = _list_additions(view, data, moment, pods)
        menu = make_menu("try", "Try more", *(one for one in additions if one.at is None))
        controls += [_build_pod_choice(data, pods), menu, *(one for one in additions if one.at)]
        if scene is not None and scene.pod is not None:
            strategy, *weights = _build_scoring(view, data, scheduler)
            *sliders, priority = _build_sliders(data, scene)
            # Priority only matters once no node fits, and then there is nothing to score.
            has_priority = data["priority"] or "priority" in data["changes"].get("spec", ())
            is_scoring = data["node"] and not has_priority
            last, spare = (strategy, priority) if is_scoring else (priority, strategy)
            card = [*sliders, last, _build_rule_menu(scene, scene.pod, data["pod"])]
            card = [_place_in_card(one, view.width, data) for one in card]
            return [*card, *_build_actions(data), *controls, spare, *weights]
    if data["decided"]:
        controls.append(Control("requests", data["needs"][0]["text"], "note", at=("card", 14, 35)))
    return controls


def _place_in_card(control: Control, picture_width: float, data: Frame) -> Control:
    x, y, width = locate_control(control.name, picture_width, has_count=bool(data["movable"]))
    control.at, control.width = ("card", x, y), width
    return control


def find_rules(data: Frame, chip: str) -> list[Frame]:
    """Return the rule that a chip names. The chip that counts the rest stands for all of them."""
    return [need for need in data["needs"] if need["text"] == chip] or data["needs"][1:]


def list_members(data: Frame, group: str) -> list[str]:
    return [
        name for row in data["rows"] if row["group"] == group for name in row.get("members", ())
    ]


def build_selection_controls(
    view: View, kind: str, name: str, standard: list[Control]
) -> list[Control]:
    """Return the menu of a rule, group or score, or make the standard controls follow the pod."""
    then: Callable[[View, int], None] = _show_result
    if kind == "Node":
        then = partial(_decide_again, pod=view.frame["pod"])

    def follow(control: Control) -> Control:
        if control.type == "menu":
            return replace(control, fields=tuple(map(follow, control.list_fields())))
        return replace(control, seconds=REACTION_SECONDS, then=then) if control.run else control

    if kind == "group" and (names := list_members(view.frame, name)):
        options = ("", *names[:MAX_SUGGESTIONS])
        return [Control("selected-node", "Show", "choice", options=options, apply=_show_node)]
    if kind == "score":
        own = build_controls(view, view.frame)
        return [add_prefix(one) for one in own if one.name in ("strategy", "plugin", "weight")]
    if kind == "rule" and view.game is None and (data := view.frame)["decided"]:
        fields = [need["field"] for need in find_rules(data, name)]
        return [
            Control(f"remove-{field}", f"Remove {words}", apply=partial(_remove_rule, data, field))
            for field, words in RULE_FIELDS.items()
            if field in fields
        ]
    return list(map(follow, standard))


def _show_node(view: View, name: str) -> None:
    view.options, view.desk.selection = {**view.options, "find": name}, None


def _remove_rule(data: Frame, field: str, view: View, _: str) -> None:
    view.desk.selection = None
    _edit_draft(view, data["pod"], {field: None})


def _build_pod(name: str, **spec: object) -> dict[str, object]:
    resources = {"requests": {"cpu": "500m", "memory": "512Mi"}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": "default", "labels": {"app": name}},
        "spec": {"containers": [{"name": "app", "image": "nginx", "resources": resources}], **spec},
    }


@lru_cache(maxsize=8)
def _build_create_command(name: str) -> str:
    return apply_manifest(_build_pod(name), "create")


def _show_result(view: View, start: int, pod: str = "") -> None:
    """Drop the draft, and turn to the latest decision about a pod's workload, or any pod."""
    decided = [e.detail["pod"] for e in view.cluster.trace.iter_from(start) if is_decision(e)]
    colors = get_workload_colors(view.cluster)
    workload = colors.get_workload("Pod", pod)
    own = [key for key in decided if colors.get_workload("Pod", key) == workload]
    view.desk.selection = None
    view.change(**draft.NO_DRAFT, app=None, pod=own[-1] if own and own[-1] != decided[-1] else None)
    show_action(view, start)


def _decide_again(view: View, start: int, pod: str) -> None:
    """Decide on the changed nodes, unless the scheduler has tried the pod again by itself."""
    data = view.now().frame
    if data["pod"] != pod and find_object(view.cursor.read_store(view.cluster), "Pod", pod):
        show_pod(view, pod)
        data = view.frame
    is_old = data["decided"] and data["exists"] and data["event"] <= start
    if is_old and not has_real_etcd(view.cluster.world):
        _edit_draft(view, data["pod"], today={data["pod"]: True})


def _edit_draft(
    view: View, pod: str, fields: rules.Fields | None = None, **options: object
) -> None:
    if has_real_etcd(view.cluster.world):
        raise Misuse("a preview needs a copy of the cluster, and a real etcd cannot be copied")
    changes = draft.read_changes(view.options, pod)
    spec = {**changes.get("spec", {}), **(fields or {})}
    kept = view.options if changes else view.options | draft.NO_DRAFT
    view.options = {**kept, **options, "spec": {pod: spec}}
    view.cursor = view.cursor._replace(part=view.parts(view.cursor.focus) - 1)


def _set_number(name: str, data: Frame, view: View, value: str) -> None:
    if not value.isdecimal() or len(value) > 10:
        raise Misuse(f"{name} must be a non-negative integer, got {value!r}")
    pod, number = data["pod"], int(value)
    if name == "priority":
        _edit_draft(view, pod, {"priority": number})
    elif name == "pods":
        if not 1 <= number <= MAX_REPLICAS:
            raise Misuse(f"pods must be from 1 to {MAX_REPLICAS}, got {number}")
        _edit_draft(view, pod, replicas={pod: number}, shown={pod: number - 1})
    elif name == "weight":
        plugin = sweeps.choose_plugin(data, view.options)["plugin"]
        weights = {**data["changes"].get("weights", {}), plugin: number}
        _edit_draft(view, pod, weights=weights, plugin=plugin)
    else:
        _edit_draft(view, pod, None, **{name: {pod: number << 20 if name == "memory" else number}})


def _build_slider(data: Frame, name: str, value: int, end: int, step: int, text: str) -> Control:
    return Control(
        name,
        REQUEST_LABELS.get(name, name.capitalize()),
        "range",
        value=value,
        max=max(end, value),
        step=step,
        text=text,
        apply=partial(_set_number, name, data),
    )


def _build_sliders(data: Frame, scene: Scene) -> list[Control]:
    cpu, memory, priority = data["cpu"], data["requests"]["memory"], data["priority"] or 0
    # Each slider reaches beyond the largest node, or beyond the most important pod.
    others = (pod["spec"].get("priority", 0) for pods in scene.pods.values() for pod in pods)
    highest = max([500, *(one for one in others if one < MAX_USER_PRIORITY)])
    max_cpu, max_memory = data["largest_cpu"] + 1000, (data["largest_memory"] >> 20) + 1024
    count = data["changes"].get("replicas", data["movable"])
    max_count = min(max(MIN_SLIDER_PODS, 2 * data["movable"], data["nodes"] + 1), MAX_REPLICAS)
    pods = replace(_build_slider(data, "pods", count, max_count, 1, str(count)), min=1)
    return [
        *([pods] if data["movable"] else []),
        _build_slider(data, "cpu", cpu, max_cpu, CPU_STEP_MILLI, format_amount("cpu", cpu)),
        _build_slider(
            data,
            "memory",
            memory >> 20,
            max_memory,
            MEMORY_STEP_MIB,
            format_amount("memory", memory),
        ),
        _build_slider(
            data,
            "priority",
            priority,
            min(2 * highest, MAX_USER_PRIORITY),
            PRIORITY_STEP,
            str(priority),
        ),
    ]


def _build_pod_choice(data: Frame, pods: list[str]) -> Control:
    def choose(view: View, name: str) -> None:
        view.change(
            **draft.NO_DRAFT,
            app=None,
            pod=None if name in ("", LATEST) else parse_pod_name(name, None),
        )

    pods = [key for key in pods if not key.startswith("kube-system/")]
    keys = (data["wanted"] or LATEST, LATEST, *pods[:MAX_SUGGESTIONS])
    current, *names = (key.removeprefix("default/") for key in keys)
    kind = "text" if len(pods) > MAX_SUGGESTIONS else "choice"
    options = tuple(dict.fromkeys([*names, current]))
    return Control("shown-pod", "Pod", kind, value=current, options=options, apply=choose)


def _suggest(name: str, label: str, values: Iterable[str], example: str) -> Control:
    options = tuple(dict.fromkeys(values))[:MAX_SUGGESTIONS]
    return Control(name, label, "text", value=(*options, example)[0], options=options, width=220)


def _list_rule_fields(scene: Scene, pod: Obj, rule: str) -> list[Control]:
    """Return the fields of a rule's form, with suggestions from the cluster."""
    nodes = [scene.nodes[name] for name in scene.names]
    pairs = [
        (key, value)
        for node in nodes
        for key, value in labels_of(node).items()
        if "kubernetes.io/" not in key or key.startswith("topology.")
    ]
    domains = dict.fromkeys(
        [*rules.DOMAINS, *(key for key, _ in pairs if key not in rules.DOMAINS.values())]
    )
    pairs += [(HOSTNAME, name) for name in scene.names[:MAX_ROWS]]
    labels = [f"{key}={value}" for key, value in pairs]
    taints = [
        f"{taint['key']}={taint.get('value', '')}".rstrip("=") + f":{taint['effect']}"
        for node in nodes
        for taint in node["spec"].get("taints") or ()
    ]
    taints.sort(key=lambda taint: "kubernetes.io/" in taint)
    neighbors = [pod, *scene.moment.list("Pod", namespace_of(pod))[:MAX_SUGGESTIONS]]
    apps = [f"{k}={v}" for one in neighbors for k, v in rules.get_workload_labels(one).items()]
    strength = make_choice("strength", "The pod", *rules.STRENGTHS[: 2 if rule == "spread" else 4])
    return {
        "selector": [_suggest("label", "Only on nodes with", labels, "disk=ssd")],
        "toleration": [_suggest("taint", "Tolerate", taints, "gpu:NoSchedule")],
        "node-affinity": [strength, _suggest("label", "run on nodes with", labels, "disk=ssd")],
        "pod-affinity": [
            strength,
            replace(make_choice("domain", "share a", *domains), value="node"),
            replace(_suggest("label", "with", apps, "app=web"), width=130),
        ],
        "spread": [
            strength,
            make_choice("domain", "spread by", *domains),
            make_choice("skew", "maxSkew", *"12345"),
        ],
    }[rule]


def _build_rule_menu(scene: Scene, pod: Obj, key: str) -> Control:
    def add_rule(edit: Callable[..., rules.Fields], view: View, **values: str) -> None:
        # A custom label that is called `zone` takes the place of the standard one.
        domain = values.get("domain", "")
        if domain in rules.DOMAINS and not any(
            domain in labels_of(n) for n in scene.nodes.values()
        ):
            values["domain"] = rules.DOMAINS[domain]
        changed = edit(pod, **values)
        _validate(view, draft.edit_pod(pod, {"spec": changed}))
        _edit_draft(view, key, changed)

    items = [
        Control(
            name,
            label,
            "form",
            text="Preview",
            fields=partial(_list_rule_fields, scene, pod, name),
            apply=partial(add_rule, edit),
        )
        for name, (label, edit) in rules.RULES.items()
    ]
    return Control("rules", "+ Add a rule", "menu", fields=tuple(items))


def _validate(view: View, pod: Obj) -> None:
    """Raise the API server's own error if a draft is not a valid pod."""
    spec = {name: pod["spec"][name] for name in RULE_FIELDS if name in pod["spec"]}
    body = _build_pod(name_of(pod), **spec)
    response = view.cluster.fork().request(
        "POST", "/api/v1/namespaces/default/pods?dryRun=All", body
    )
    if response.status == 422:
        raise Misuse(response.message)


def _build_scoring(view: View, data: Frame, scheduler: Scheduler) -> list[Control]:
    def choose(view: View, value: str) -> None:
        require_one_of(value, options, "strategy")
        _edit_draft(view, data["pod"], strategy=None if value == actual else value)
        changes = draft.read_changes(view.options, data["pod"])
        if not (draft.is_edited(changes) or changes.get("today")):
            view.options = view.options | draft.NO_DRAFT

    args = scheduler.settings.resolved[0].args
    actual = get(args, "NodeResourcesFit", "scoringStrategy", "type") or SCORING_STRATEGIES[0]
    options = tuple(dict.fromkeys((*SCORING_STRATEGIES, actual)))
    strategy = Control(
        "strategy",
        "Scoring",
        "choice",
        value=data["changes"].get("strategy", actual),
        options=options,
        title="LeastAllocated spreads pods over the nodes, and MostAllocated packs them together",
        apply=choose,
    )
    if not data["scale"]:
        return [strategy]
    row, names = (
        sweeps.choose_plugin(data, view.options),
        tuple(one["plugin"] for one in data["scale"]),
    )
    return [
        strategy,
        Control("plugin", "Weight of", "choice", value=row["plugin"], options=names),
        _build_slider(data, "weight", row["weight"], 20, 1, f"×{row['weight']}"),
    ]


def _build_actions(data: Frame) -> list[Control]:
    """Return the buttons below the table. Reset drops the edits, but never hides a real change."""

    def show_decision(view: View, _: str) -> None:
        view.options = view.options | draft.NO_DRAFT

    def decide_again(view: View, _: str) -> None:
        show_decision(view, _)
        _edit_draft(view, data["pod"], today={data["pod"]: True})

    corner = ("buttons", -1, 0)
    then = partial(_show_result, pod=data["pod"])
    button = partial(Control, style="primary", at=corner, then=then)
    if data["what_if"]:
        title, commands = data["apply"]
        apply = button("apply", title, title=title, run=[*commands, "settle"])
        if not data["is_edited"]:
            return [apply, Control("original", "Show the original decision", apply=show_decision)]
        reset = decide_again if data["changed_nodes"] else show_decision
        return [
            replace(apply, label="Apply", width=72),
            Control("reset", "Reset", style="link", at=("buttons", -84, 0), apply=reset),
        ]
    again = Control("again", "Decide again", title="Where would it go now?", apply=decide_again)
    if data["fix"] and data["fix"]["command"]:
        commands = list_fix_commands(data["fix"]["command"])

        def preview(view: View, _: str) -> None:
            preview_remedy(view, commands, button="fix", then=then)

        hint = data["fix"]["command"]
        return [button("fix", "Try this change", apply=preview, hint=hint, then=None), again]
    return [replace(again, style="link", at=corner) if data["changed_nodes"] else again]


def _list_additions(
    view: View, data: Frame, moment: SnapshotLike, pods: list[str]
) -> list[Control]:
    taken = {key.partition("/")[2] for key in pods}
    build = partial(Control, seconds=REACTION_SECONDS, then=_show_result)
    fresh = pod_edits.choose_free_name("report", taken)
    create = build("new-pod", "Create a pod", run=_build_create_command(fresh))
    if not (data["exists"] or data["decided"] or data["wanted"] or data.get("is_announced")):
        x, y, _ = locate_control("rules", view.width)
        create = replace(
            create,
            style="primary",
            at=("card", x, y + (60 if view.width < STACK_BELOW else 14)),
            width=MENU_WIDTH,
        )
    items = [
        create,
        build(
            "new-node",
            "Add a node",
            run=["add_node", "settle"],
            then=partial(_decide_again, pod=data["pod"]),
        ),
    ]
    pod = find_object(moment, "Pod", data["pod"]) if data["exists"] else None
    if pod is None:
        return items
    if workload := pod_edits.find_workload(pod):
        (kind, name), namespace = workload, namespace_of(pod)
        count = get(find_object(moment, kind, f"{namespace}/{name}"), "spec", "replicas", default=0)
        words = "scale", kind.lower(), name, f"--replicas={count + 1}"
        command = pod_edits.format_kubectl(namespace, *words)
    else:
        name = name_of(pod).rstrip("0123456789").rstrip("-") or "pod"
        command = pod_edits.build_copy_command(pod, pod_edits.choose_free_name(name, taken), {})
    return [build("replica", "Add a replica of this pod", run=command), *items]
