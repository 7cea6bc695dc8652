"""kubectl top: show the CPU and memory usage of pods and nodes from the metrics API.

Upstream: k8s.io/kubectl/pkg/cmd/top and pkg/metricsutil.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds, quantity
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, name_of, namespace_of, with_
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.printers import tabwriter
from kubelab.tools.kubectl.session import Session, quote

API = "/apis/metrics.k8s.io/v1beta1"
PODS = ("pod", "pods", "po")
POD, NODE = kinds.get_by_qualified_name("v1/Pod"), kinds.get_by_qualified_name("v1/Node")
MEBIBYTE = 1 << 20
# A pod older than this should have metrics.
DELAY_SECONDS = 120


def top(session: Session, args: list[str]) -> None:
    """Run `kubectl top`."""
    order = session.flags.get_string("sort-by")
    if order not in ("", "cpu", "memory"):
        raise make_command_error("--sort-by accepts only cpu or memory")
    if len(args) > 2:
        word = "pod" if args[0] in PODS else "node"
        raise build_usage_error(f"top {word}", f"{word} [NAME | -l label]")
    groups = session.call("GET", "/apis")["groups"]
    if not any(group["name"] == "metrics.k8s.io" for group in groups):
        raise make_command_error("Metrics API not available")
    if args[0] in PODS:
        _top_pods(session, args[1] if len(args) > 1 else "", order)
    else:
        _top_nodes(session, args[1] if len(args) > 1 else "", order)


def _fetch_metrics(session: Session, path: str, name: str) -> list[Any]:
    """Fetch the metrics for one object, or for all that match the selectors."""
    if name:
        return [_call_metrics_api(session, f"{path}/{quote(name)}", name)]
    query = [
        f"{parameter}={quote(session.flags.get_string(flag))}"
        for flag, parameter in (("selector", "labelSelector"), ("field-selector", "fieldSelector"))
        if session.flags.get_string(flag)
    ]
    items: list[Any] = _call_metrics_api(session, f"{path}?{'&'.join(query)}" if query else path)[
        "items"
    ]
    return items


def _call_metrics_api(session: Session, path: str, name: str = "") -> Any:
    """Call the metrics API. If it is unavailable, add the request to the error message."""
    try:
        return session.call("GET", path)
    except ApiError as error:
        if error.code != 503:
            raise
        plural = "pods" if "/pods" in path else "nodes"
        asked = f" (get {plural}.metrics.k8s.io{name and f' {name}'})"
        raise ApiError(with_(error.status, ("message",), error.status["message"] + asked)) from None


def _sum_usage(usages: list[Any]) -> tuple[int, int]:
    """Return the total usage in millicores and bytes."""
    cpu = sum(quantity.parse(usage_.get("cpu", "0")) for usage_ in usages)
    memory = sum(quantity.parse(usage_.get("memory", "0")) for usage_ in usages)
    return quantity.round_up(cpu * 1000), quantity.round_up(memory)


def _format_usage(used: tuple[int, int]) -> list[str]:
    return [f"{used[0]}m", f"{used[1] // MEBIBYTE}Mi"]


def _sort_metrics(items: list[Any], order: str, key: Any) -> list[Any]:
    """Sort by namespace and name, or by descending usage."""
    items = sorted(items, key=lambda item: (namespace_of(item), name_of(item)))
    if order:
        at = ("cpu", "memory").index(order)
        items.sort(key=lambda item: -_sum_usage(key(item))[at])
    return items


def _print_table(session: Session, head: list[str], rows: list[list[str]]) -> None:
    table = rows if session.flags.on("no-headers") else [head, *rows]
    # kubectl ends every cell with a tab, including the last.
    session.out.append(tabwriter.format_rows([[*row, ""] for row in table]))


# Pods.


def _top_pods(session: Session, name: str, order: str) -> None:
    everywhere = session.flags.on("all-namespaces")
    if everywhere and name:
        raise make_command_error("a resource cannot be retrieved by name across all namespaces")
    path = f"{API}/pods" if everywhere else f"{API}/namespaces/{session.namespace}/pods"
    items = _fetch_metrics(session, path, name)
    if not items:
        _verify_empty_metrics(session, everywhere)
        return
    by_container = session.flags.on("containers")
    rows: list[list[str]] = []
    for item in _sort_metrics(items, order, _get_container_usages):
        head = [namespace_of(item)] if everywhere else []
        if by_container:
            rows.extend(
                [*head, name_of(item), row["name"], *_format_usage(_sum_usage([row["usage"]]))]
                for row in sorted(item["containers"], key=lambda container: container["name"])
            )
        else:
            rows.append(
                [*head, name_of(item), *_format_usage(_sum_usage(_get_container_usages(item)))]
            )
    columns = ["POD", "NAME"] if by_container else ["NAME"]
    columns = [*(["NAMESPACE"] if everywhere else []), *columns, "CPU(cores)", "MEMORY(bytes)"]
    if session.flags.on("sum"):
        blank = [""] * (len(columns) - 2)
        rows.append([*blank, "________", "________"])
        rows.append(
            [
                *blank,
                *_format_usage(
                    _sum_usage([use for item in items for use in _get_container_usages(item)])
                ),
            ]
        )
    _print_table(session, columns, rows)


def _get_container_usages(item: Any) -> list[Any]:
    return [row["usage"] for row in item["containers"]]


def _verify_empty_metrics(session: Session, everywhere: bool) -> None:
    """Explain missing metrics, depending on whether any pods are old enough to have them."""
    labels = session.flags.get_string("selector")
    pods = session.list(POD, "" if everywhere else session.namespace, labels)
    if not pods:
        where = "" if everywhere else f" in {session.namespace} namespace."
        session.warn(f"No resources found{where}")
        return
    for pod in pods:
        age_ns = session.now_ns - parse_timestamp(pod["metadata"]["creationTimestamp"])
        if age_ns > DELAY_SECONDS * SECOND:
            minutes, rest = divmod(age_ns / SECOND, 60)
            age = f"{minutes:.0f}m{rest:.9g}s"
            raise make_command_error(
                f"Metrics not available for pod {namespace_of(pod)}/{name_of(pod)}, age: {age}"
            )
    raise make_command_error("metrics not available yet")


# Nodes.


def _top_nodes(session: Session, name: str, order: str) -> None:
    items = _fetch_metrics(session, f"{API}/nodes", name)
    if not items:
        raise make_command_error("metrics not available yet")
    known = {name_of(node): node for node in session.list(NODE)}
    field = "capacity" if session.flags.on("show-capacity") else "allocatable"
    rows = []
    for item in _sort_metrics(items, order, lambda metrics: [metrics["usage"]]):
        used = _sum_usage([item["usage"]])
        room = get(known.get(name_of(item), Obj()), "status", field, default=Obj())
        cpu, memory = _format_usage(used)
        shares = (
            _format_percentage(used[0], quantity.milli_value(room.get("cpu", "0"))),
            _format_percentage(used[1], quantity.to_whole_units(room.get("memory", "0"))),
        )
        rows.append([name_of(item), cpu, shares[0], memory, shares[1]])
    _print_table(session, ["NAME", "CPU(cores)", "CPU(%)", "MEMORY(bytes)", "MEMORY(%)"], rows)


def _format_percentage(used: int, room: int) -> str:
    return f"{int(used / room * 100)}%" if room else "<unknown>"
