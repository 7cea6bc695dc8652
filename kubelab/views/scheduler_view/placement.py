"""Put into words where the replicas went, and why the pod that is shown got its node."""

from __future__ import annotations

from collections import Counter

from kubelab.api.helpers.amounts import format_resource
from kubelab.control_plane.scheduler.decision import NOMINATED
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.sentences import to_upper
from kubelab.sim.interface.plurals import get_natural_sort_key, join_names
from kubelab.views.core.frames.words import plural
from kubelab.views.scheduler_view.bars import Frame

BINDING = "Binding only asks the API server to set spec.nodeName, and starts nothing."


def get_cause(data: Frame) -> str:
    """Return the sentence about what decided, or else the one about the scores alone."""
    if data["cause"]:
        return str(data["cause"]["text"])
    if data.get("victim_cause") and data["unchecked"] == NOMINATED:
        return str(data["victim_cause"]["text"])
    return str(data["points"]["summary"]) if data["points"] else ""


def _explain_choice(data: Frame) -> str:
    pod, points, winner = f"pod {data['shown']['number']}", data["points"], data["winner"]
    if data["cause"]:
        text = data["cause"]["text"]
        return f"For {pod}, {text[0].lower()}{text[1:]}"
    if not winner:
        return f"For {pod}, no node passes the filters."
    if not points:
        reason = "is the only node that fits"
        if data["unchecked"] == NOMINATED:
            reason = "needs no score, because the pod was nominated for it"
        elif data["all"] < data["total"]:
            reason = "needs no score, because the pod can run nowhere else"
        return f"For {pod}, {winner} {reason}."
    return f"For {pod}, {points['summary']}"


def describe_draft(data: Frame) -> str:
    """Begin a sentence with what a preview assumes."""
    changes, is_many = data["changes"], bool(data["unchanged"][1:] or "replicas" in data["changes"])
    amounts = [format_resource(*entry) for entry in data["requests"].items() if entry[0] in changes]
    causes = [*amounts[:-1], f"{amounts[-1]} each"] if amounts and is_many else amounts
    causes += [changes["strategy"]] if "strategy" in changes else []
    causes += ["these weights"] if "weights" in changes else []
    causes += dict.fromkeys(
        f"priority {data['priority']}" if name == "priority" else "these rules"
        for name in changes.get("spec", ())
    )
    if causes:
        return f"With {'these changes' if causes[2:] else join_names(causes)}"
    # Scaling alone moves no running pod.
    if "replicas" in changes and not data["is_today"]:
        return f"With {plural(changes['replicas'], 'replica')}"
    return "If they were created now" if is_many else "If it were created now"


def _name_nodes(counts: Counter[str]) -> str:
    return next(iter(counts)) if len(counts) == 1 else plural(len(counts), "node")


def _compare_placements(data: Frame) -> str:
    nodes, app = [one["node"] for one in data["replicas"]], data["app"]
    after: Counter[str] = Counter(nodes)
    before: Counter[str] = Counter(data["unchanged"])
    pods = f"the {len(nodes)} pods of {app}"
    if data["preempts"]:
        return f"{len(nodes) - after[''] or 'none'} of {pods} would fit without preemption"
    if any(one["state"] == "waiting" for one in data["replicas"]):
        return f"there would be room for {len(nodes) - after[''] or 'none'} of {pods}"
    if after[""]:
        return f"{'all' if len(after) == 1 else after['']} of {pods} would stay Pending"
    if after == before and not data["is_today"]:
        return f"{pods} would go to the same nodes"
    if (
        len(after) != len(before)
        or after.total() != before.total()
        or after == before
        or before[""]
    ):
        return f"{pods} would go to {_name_nodes(after)}"
    names = sorted(before | after, key=get_natural_sort_key)
    node = max(names, key=lambda name: abs(after[name] - before[name]))
    return f"{node} would get {after[node] or 'none'} of {pods} instead of {before[node] or 'none'}"


def summarize_stall(data: Frame) -> Caption:
    """Say that a rollout is stuck, or would be after Apply, and why the old pods stay."""
    stall, start = data["stall"], f"The rollout of {data['app']}"
    title = f"{start} is stuck beside {plural(len(stall['old']), 'old pod')}"
    blocked = "No node fits the next new pod."
    if data["what_if"]:
        title = f"{start} would get stuck beside the old {'pods' if stall['old'][1:] else 'pod'}"
        blocked = f"{describe_draft(data)}, no node fits the next new pod."
    elif data["cause"]:
        blocked = get_cause(data)
    minimum = plural(stall["minimum"], "pod")
    why = f"{blocked} No old pod can go, because {minimum} must stay available."
    return Caption(title, why, is_failure=True)


def summarize_preview(data: Frame) -> Caption:
    """Sum up a preview of several pods."""
    why = _explain_choice(data)
    if data["victims"]:
        victims = join_names([key.rpartition("/")[2] for key in data["victims"]])
        why = f"Pod {data['shown']['number']} would preempt {victims} on {data['nominated']}."
    return Caption(f"{describe_draft(data)}, {_compare_placements(data)}", why)


def summarize_binding(data: Frame, summary: Caption | None) -> Caption:
    """Say what a binding is at its own step, and afterward what decided the node."""
    pod, node = data["pod"].rpartition("/")[2], data["winner"]
    title = f"The scheduler has bound {pod} to {node}"
    if data["is_at_step"] and data.get("is_binding"):
        # The previous step has explained the choice. Victims are gone from the picture by now.
        more = data["preempted"]["text"] if data["preempted"] else "The kubelet there takes over."
        return (summary or Caption(title))._replace(why=join_sentences(BINDING, more))
    if removal := data.get("removal"):
        title = f"The scheduler bound {pod} to {node}, but the pod has since been {removal}"
    return summary or Caption(title, get_cause(data))


def summarize_failure(data: Frame) -> Caption:
    """Sum up a decision that found no node and no victims."""
    pod = data["pod"].rpartition("/")[2]
    if data["stage"]:
        stage = Caption(*data["stage"])
        return stage._replace(why=get_cause(data) or stage.why)
    why = f"{to_upper(data['blocker'])}." if data.get("blocker") else ""
    title = f"The scheduler cannot place {pod}, so it stays Pending"
    return Caption(title, why, is_failure=True)


def summarize_volume_wait(data: Frame) -> Caption:
    """Say that the node is chosen, and that the binding waits for the pod's claims."""
    pod, node, volume = data["pod"].rpartition("/")[2], data["winner"], data["volume"]
    claims = f"claim{'s' * bool(volume['claims'][1:])} {join_names(volume['claims'])}"
    title = f"The scheduler waits for a volume before it binds {pod} to {node}"
    if data["blocker"]:
        return Caption(title, f"{to_upper(data['blocker'])}.", is_failure=True)
    if volume["is_new"]:
        how = f"it has written {node} on {claims}, and a provisioner now creates the volume"
    else:
        how = f"it has picked a free volume that {node} can use for {claims}"
    return Caption(title, f"With WaitForFirstConsumer, the node comes first: {how}.")


def summarize_replicas(data: Frame) -> Caption | None:
    """Sum up the finished decision about a later replica. The last one speaks for all of them."""
    pods, shown, app = data["replicas"], data["shown"], data["app"]
    if data.get("removal") and data["winner"]:
        return None
    if not data["exists"]:
        name = data["pod"].rpartition("/")[2]
        gone = Caption(f"The scheduler found no node for {name}", "The pod has since been deleted.")
        return gone if data["done"] and not (data["winner"] or data["victims"]) else None
    is_finished = data["is_confirmation"] or (data["done"] and not data["winner"])
    if not (pods[1:] and is_finished) or data["wanted"] or data["victims"] or data["nomination"]:
        return None
    counts = Counter(one["node"] for one in pods if one["node"])
    is_open = data["uncreated"] or any(one["state"] in ("waiting", "later") for one in pods)
    is_last = counts.total() == len(pods) if data["winner"] else pods[-1]["is_shown"]
    if is_open or not is_last:
        if pods[0]["is_shown"] or not data["winner"]:
            return None
        title = f"The scheduler has bound pod {shown['number']} of {app} to {data['winner']}"
        return Caption(title, _explain_choice(data))
    why = data["stage"][1] if data["stage"] else _explain_choice(data)
    why = summarize_failure(data).why or why if not data["winner"] else why
    if pending := len(pods) - counts.total():
        share, rest = pending if counts else "any", "it stays" if pending == 1 else "they stay"
        verdict = "No node fits"
        if data["message"] and not data["all"]:
            # The attempt ended without a result for any node, as it does if a plugin raises.
            verdict = "The scheduler cannot place"
            why = why if data.get("blocker") else f"It reports: {data['message']}"
        title = f"{verdict} {share} of the {len(pods)} pods of {app}, so {rest} Pending"
        return Caption(title, why, is_failure=True)
    title = f"The scheduler has bound the {len(pods)} pods of {app} to {_name_nodes(counts)}"
    return Caption(title, why)
