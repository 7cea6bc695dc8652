"""The sweeps that views offer: a plugin's weight, etcd's size, the request count and etcd's
latency.

Each sweep computes its outcomes on forks and passes them to `core/drawing/sweep.py`. Its
`descend` function creates the what-if view for one outcome.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.sim.kernel import SECOND
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.drawing.fonts import shorten_names
from kubelab.views.core.drawing.sweep import Sweep, build_outcome
from kubelab.views.core.frames.words import plural

if TYPE_CHECKING:
    from kubelab.views.core.view import View

WEIGHTS = (0, 1, 2, 5, 10, 20, 50, 100)
REQUESTS = (10, 30, 100, 200)
MEMBERS = (1, 2, 3, 4, 5, 6, 7)
DELAYS_MS = (1, 5, 20, 100, 500)
# The time allowed for an election, and again for a write, before it counts as failed.
WRITE_SECONDS = 8
SWEEP_KEY = b"kubelab/sweep"


def fork_at_cursor(view: View) -> Any:
    """Fork the cluster at the moment that the view shows."""
    twin = view.cluster.fork()
    if view.is_past:
        twin.rewind(view.cursor.event)
    return twin


def make_what_if_view(view: View, cluster: ClusterLike, **options: Any) -> View:
    """Create a what-if version of a view that shows another cluster."""
    what_if = type(view)(cluster, view.kind, {**view.options, **options})
    what_if.origin = view
    view.twin = what_if
    return what_if


# The weight of a scheduler plugin.


def _sweep_weights(view: View) -> dict[str, Any]:
    data = view.kind.frame(view.cluster, view.cursor, view.options)
    pod = data["pod"]
    out: dict[str, Any] = {
        "revision": data["revision"],
        "outcomes": [],
        "plugins": [],
        "varied": "",
        "none": (
            "No nodes were scored in this step. Step to a decision that finds a node, then run "
            "the sweep again."
        ),
    }
    if not data.get("scale"):
        return out
    plugins = [row["plugin"] for row in data["scale"]]
    plugin = choose_plugin(data, view.options)["plugin"]
    now = next(row["weight"] for row in data["scale"] if row["plugin"] == plugin)
    for weight in sorted({*WEIGHTS, now}):
        weights = {**(view.options.get("weights") or {}), plugin: weight}
        after = view.kind.frame(view.cluster, view.cursor, {**view.options, "weights": weights})
        totals = after["totals"] or {}
        most = max(totals.values(), default=0) or 1
        best = sorted(totals, key=lambda n: (n != after["node"], -totals[n], n))[:6]
        bars = [
            {
                "name": n,
                "share": totals[n] / most,
                "text": str(totals[n]),
                "won": n == after["node"],
            }
            for n in best
        ]
        caption = f"goes to {after['node']}" if after["node"] else "finds no node"
        out["outcomes"].append(
            build_outcome(str(weight), f"×{weight}", caption, bars, weight == now)
        )
    out |= {
        "varied": f"Weight of {plugin} for {pod.rpartition('/')[2]}",
        "plugins": plugins,
        "plugin": plugin,
    }
    return out


def _score_range(row: dict[str, Any]) -> int:
    """Return the range of a plugin's scores. The plugin with the widest range is varied by
    default.
    """
    points = [cell["weighted"] for cell in row["cells"].values()]
    return max(points, default=0) - min(points, default=0)


def _with_weight(view: View, value: str) -> View:
    data = view.frame
    return make_what_if_view(
        view, fork_at_cursor(view), weights={data["plugin"]: int(value)}, plugin=data["plugin"]
    )


def get_plugin_choice(data: dict[str, Any], options: dict[str, Any]) -> list[Control]:
    """Return the control that selects the plugin whose weight is varied."""
    if not data.get("plugins"):
        return []
    return [Control("plugin", "Weight of", "choice", data["plugin"], options=data["plugins"])]


def choose_plugin(data: dict[str, Any], options: dict[str, Any]) -> dict[str, Any]:
    """Return the scores of the plugin whose weight is varied."""
    rows: list[dict[str, Any]] = data["scale"]
    return max(rows, key=lambda row: (row["plugin"] == options.get("plugin"), _score_range(row)))


WEIGHT = Sweep(_sweep_weights, _with_weight, get_plugin_choice)


# The number of etcd members, and how many of them can fail.


def survives_failures(cluster: ClusterLike, members: list[str], failed: int) -> bool:
    """Stop `failed` members, and return whether a write can still be committed."""
    if failed >= len(members):
        return False
    for name in members[:failed]:
        cluster.faults.stop(name)
    # Allow time for an election, in case the leader was stopped.
    cluster.run(WRITE_SECONDS)
    store: Any = getattr(cluster, "etcd", cluster)
    call = store.call("put", member=members[-1], key=SWEEP_KEY, value=b"1")
    cluster.run(WRITE_SECONDS)
    return bool(call.done) and call.error is None


def _sweep_members(view: View) -> dict[str, Any]:
    cluster = view.cluster
    names = sorted(part for part in cluster.world.components if part.startswith("etcd-"))
    alone = not hasattr(cluster, "etcd")
    outcomes = []
    for count in MEMBERS if alone else (len(names),):
        lost, bars = 0, []
        for failed in range(1, min(count, 4) + 1):
            trial = type(cluster)(count) if alone else fork_at_cursor(view)
            trial.run(2)
            members = names if not alone else [f"etcd-{at}" for at in range(1, count + 1)]
            good = failed < count and survives_failures(trial, members, failed)
            lost = failed if good else lost
            bars.append(
                {
                    "name": f"{failed} stopped",
                    "share": 1 - failed / count,
                    "text": "writes" if good else "fails",
                    "bad": not good,
                }
            )
        caption = f"survives {plural(lost, 'failure')}; a majority is {count // 2 + 1} of {count}"
        label = plural(count, "member")
        outcomes.append(build_outcome(str(count), label, caption, bars, count == len(names)))
    return {
        "outcomes": outcomes,
        "none": "",
        "varied": "Number of etcd members, and how many of them can fail",
        "revision": None,
    }


def _with_members(view: View, value: str) -> View:
    cluster = view.cluster
    trial = fork_at_cursor(view) if hasattr(cluster, "etcd") else type(cluster)(int(value))
    trial.run(2)
    return make_what_if_view(view, trial)


MEMBER_COUNT = Sweep(_sweep_members, _with_members)


# The number of requests.


def send_requests(cluster: ClusterLike, options: dict[str, Any], count: int) -> None:
    """Send `count` requests in sequence, waiting for each to complete."""
    for _ in range(count):
        cluster.curl(options["pod"], options["url"])


def _sweep_request_counts(view: View) -> dict[str, Any]:
    options, twin = view.options, fork_at_cursor(view)
    out: dict[str, Any] = {
        "outcomes": [],
        "revision": None,
        "varied": "Number of requests",
        "none": "Enter a URL to request, then run the sweep again.",
    }
    if not options.get("url"):
        return out
    sent = 0
    counts: dict[str, int] = {}
    for wanted in REQUESTS:
        for _ in range(wanted - sent):
            who = twin.curl(options["pod"], options["url"]).pod or "no answer"
            counts[who] = counts.get(who, 0) + 1
        sent = wanted
        names = shorten_names([name.rpartition("/")[2] for name in sorted(counts)], 100, 12, True)
        bars = [
            {
                "name": caption,
                "share": counts[name] / sent,
                "text": str(counts[name]),
                "expected": 1 / len(counts),
                "bad": name == "no answer",
            }
            for name, caption in zip(sorted(counts), names, strict=True)
        ]
        gap = max(abs(n / sent - 1 / len(counts)) for n in counts.values())
        caption = f"within {gap:.0%} of an equal share (the mark)"
        out["outcomes"].append(build_outcome(str(wanted), plural(wanted, "request"), caption, bars))
    return out


def _with_requests(view: View, value: str) -> View:
    twin = fork_at_cursor(view)
    send_requests(twin, view.options, int(value))
    return make_what_if_view(view, twin)


REQUEST_COUNT = Sweep(_sweep_request_counts, _with_requests)


# The latency between the API server and etcd.


def again(view: View, delay_ms: int) -> tuple[Any, float] | None:
    """Repeat the user's last action with a different etcd latency. Return the fork and the time
    taken.
    """
    history = view.cluster.history
    inputs = [at for at, entry in enumerate(history.inputs) if entry.target == "you"]
    if not inputs:
        return None
    entry = history.inputs[inputs[-1]]
    twin = view.cluster.fork()
    twin.rewind(entry.position)
    for server in [n for n in twin.world.components if n.startswith("apiserver-")]:
        for member in [n for n in twin.world.components if n.startswith("etcd-")]:
            twin.faults.set_latency(server, member, delay_ms / 1000)
    start_ns = twin.world.now
    twin.history.inject(entry.target, entry.verb, *entry.args)
    twin.settle()
    return twin, (twin.world.now - start_ns) / SECOND


def _sweep_delays(view: View) -> dict[str, Any]:
    outcomes = []
    runs = [(delay, again(view, delay)) for delay in DELAYS_MS]
    longest = max((run[1] for _, run in runs if run), default=1) or 1
    for delay, run in runs:
        if run is None:
            continue
        twin, took = run
        events = len(twin.trace)
        bars = [{"name": "time", "share": took / longest, "text": f"{took:.2f} s"}]
        caption = f"settles after {took:.2f} s, at event {events}"
        outcomes.append(build_outcome(str(delay), f"{delay} ms each way", caption, bars))
    varied = "Your last action, repeated with more latency between the API server and etcd"
    none = "Perform an action first, such as applying a manifest."
    return {"outcomes": outcomes, "revision": None, "none": none, "varied": varied}


def _with_delay(view: View, value: str) -> View:
    run = again(view, int(value))
    if run is None:
        raise Misuse("there is no action to repeat; apply a manifest first")
    return make_what_if_view(view, run[0])


DELAY = Sweep(_sweep_delays, _with_delay)
