"""Describe any event in one sentence, for `c.tell`, the demo, the views and stories.

Each component keeps its sentence templates in a `narration.py` next to its code, and
`sim/templates.py` explains their syntax. This module routes an event to the right templates. It
also holds the templates for components that have no package of their own.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from importlib import import_module
from typing import Any

from kubelab.api.client.narration import (
    derive_values,
    describe_client_event,
    describe_operator_event,
)
from kubelab.sim import narration as world
from kubelab.sim.kernel import Component, Event
from kubelab.sim.links import get_role
from kubelab.sim.records.internal_errors import CRASHED
from kubelab.sim.templates import Table, default_sentence, describe_component, format_subject, tell
from kubelab.sim.tree import Obj

YOU: Table = {
    "start": {"": "You can now send requests to the API server."},
    "act": {"act": "You {act}."},
    "operate": {"": "You start your {program} controller."},
    "replace": {
        "program": "You replace the {component} with {program}.",
        "": "You restore the built-in {component}.",
    },
    "add_program": {"": "You provide the program for the image {image}."},
    "close_registry": {"": "You make the registry {registry} private."},
    "reseed": {"": "You repeat the experiment with the random seed {seed}."},
    "push_image": {"": "You make the image {image} available to the nodes."},
    "offer": {"": "You configure node group {group} for the cluster autoscaler to manage."},
    "attach": {"": "You connect another program to the API server."},
    "add_load_generator": {"": "You start the load generator."},
    "serve_metrics": {"": "You start {adapter}, which serves custom and external metrics."},
    "ask": {
        "runs": "You run `{runs}` in {where}.",
        "reads": "You request {what}.",
        "what": "You send a request to {verb} {what}.",
        "request": "You send a request to {request}.",
    },
    "response": {
        "message": "You receive an error for your request to {request}: {message:…}.",
        "request": "Your request to {request} succeeds.",
        "": "You receive a response that you are no longer waiting for.",
    },
    "watched": {
        "status": "Your command finishes: {status:…}.",
        "bytes": "You receive {bytes:byte} on channel {channel} of your stream.",
        "channel": "Channel {channel} of your stream closes.",
        "bookmark": "You receive a bookmark, which confirms that your watch is up to date.",
        "deleted": "You receive a watch event: an object of kind {kind} was deleted.",
        "added": "You receive a watch event: an object of kind {kind} was created.",
        "kind": "You receive a watch event: an object of kind {kind} was modified.",
        "": "You receive an event from a watch that you have already closed.",
    },
    "closed": {"": "Your stream or watch is closed by the API server."},
    "close": {"": "You close a stream or watch."},
    "write": {"": "You write {bytes:byte} to an open stream."},
    "connect": {"": "You open a connection to forwarded port {port}."},
    "finished": {"": "You receive the result of the program that you ran in a pod."},
    "etcd_answered": {"": "You receive the result of etcdctl's request."},
    "cri_answered": {"": "You receive the result of your command."},
    "login_updated": {"": "You receive a response from your shell on a node."},
    "reconnect": {"": "You reconnect to the API server."},
    "undelivered": {
        "unanswered": "You get no response because the connection was refused.",
        "": "Your connection is closed by the other end.",
    },
}

KUBEADM: Table = {
    "start": {"kind": "kubeadm installs {kind} {name}."},
    "install": {"kind": "kubeadm retries installing {kind} {name}."},
    "response": {
        "kind": "kubeadm moves on to {kind} {name} now that the previous object is installed.",
        "message": "kubeadm gets an error and will retry: {message:…}.",
        "": "kubeadm finishes installing the cluster's default objects.",
    },
}

FAULTS: Table = {
    **world.FAULTS,
    "halt": {
        "is_planned": "{node} powers off because the time for its graceful shutdown is over.",
        "node": "You power off {node}.",
        "": "You stop {stopped}.",
    },
    "begin": {
        "node": "You power on {node}.",
        "ends": "You start {started}{result}.",
        "": "You start {started}.",
    },
    "begin_again": {
        "ends": (
            "systemd restarts {again}, but it exits immediately because the container runtime is "
            "not running."
        ),
        "": "systemd restarts {again}.",
    },
    "kill": {"": "You kill container {container} in pod {pod}."},
    "fill": {"full": "You fill the disk on {node_of}.", "": "You free up disk space on {node_of}."},
    "expire": {"": "You replace the {certificate} certificate on {node} with an expired one."},
    "take_pids": {
        "gone": "You use up all process IDs on {node_of}.",
        "": "You free up process IDs on {node_of}.",
    },
    "shut_down": {
        "": "You start a graceful shutdown of {node} with a grace period of {grace_seconds} s."
    },
}

METRICS: Table = {
    "serve_api": {"": "{who} receives a request for {path} from {by}."},
    "measured": {
        "": (
            "{who} receives the resource usage of {pods:pod} from {by}; a real one would already "
            "have it from its last periodic scrape."
        )
    },
    "give_up": {"": "{who} times out waiting for metrics from {nodes:node}."},
    "received": {"": "{who} responds to a health check from the kubelet."},
}


def _describe_user_event(event: Event) -> str:
    verbs = {"POST": "create", "PUT": "update", "PATCH": "patch", "DELETE": "delete"}
    verb = verbs.get(str(event.detail.get("method")), "read")
    return tell(
        YOU, event, **derive_values(event.detail), verb=verb, reads=verb == "read"
    ) or default_sentence(event)


def _describe_with_table(table: Table, event: Event) -> str:
    return tell(table, event) or describe_client_event(event)


def describe_fault_event(event: Event, *, has_result: bool = True) -> str:
    """Describe an injected fault, with or without what follows from it."""
    detail: Any = event.detail
    again = describe_component(str(detail.get("again", "")))
    place = str(detail.get("runtime", "")).partition("/")[2]
    values: dict[str, str | bool] = {"again": again, "node_of": place}
    if event.actor == "faults" and detail.get("node"):
        values["is_planned"] = True
    return world.tell(event._replace(detail=detail | values), FAULTS, has_result=has_result)


# The narration function for each role. A string names a function to import on first use.
NARRATORS: dict[str, str | Callable[[Event], str]] = {
    "you": _describe_user_event,
    "outside": "api.client.narration:describe_outside_event",
    "kubeadm": partial(_describe_with_table, KUBEADM),
    "faults": describe_fault_event,
    "metrics-server": partial(_describe_with_table, METRICS),
    "prometheus-adapter": partial(_describe_with_table, METRICS),
    "clock": world.describe_clock_event,
    "etcd": "control_plane.etcd.narration:tell",
    "you/etcd": "control_plane.etcd.narration:tell_client",
    "apiserver": "control_plane.apiserver.narration:tell",
    "controller-manager": "control_plane.controllers.narrator:tell",
    "operator": describe_operator_event,
    "scheduler": "control_plane.scheduler.narration:tell",
    "kubelet": "node.kubelet.narration:tell",
    "kubelets": "node.kubelet.narration:describe_hollow_nodes_event",
    "load": "addons.load.narration:tell",
    "runtime": "node.runtime.narration:tell",
    "tools": "node.runtime.narration:describe_program_event",
    "kernel": "network.narration:tell",
    "network": "network.narration:describe_fabric_event",
    "door": "network.narration:describe_apiserver_endpoint_event",
    "kube-proxy": "node.proxy.narration:tell",
    "kube-network-policies": "node.proxy.narration:describe_policy_event",
    "coredns": "network.dns.narration:tell",
    "resolver": "network.dns.narration:describe_resolver_event",
    "internet": "network.dns.narration:describe_internet_event",
}
# The function that names an event's handler, for the roles whose sentences have several subjects.
NAMERS = {
    "etcd": "control_plane.etcd.narration:name_member",
    "tools": "node.runtime.narration:name_program",
}


def _load_narrator(role: str) -> Callable[[Event], str] | None:
    entry = NARRATORS.get(role)
    return _import_function(entry) if isinstance(entry, str) else entry


@cache
def _import_function(entry: str) -> Callable[[Event], str]:
    module, _, name = entry.partition(":")
    narrator: Callable[[Event], str] = getattr(import_module(f"kubelab.{module}"), name)
    return narrator


def name_handler(event: Event) -> str:
    """Name the component or the program that handled an event, to start a sentence."""
    role = get_role(event.target)
    if role in NAMERS:
        return _import_function(NAMERS[role])(event)
    return "CoreDNS" if role == "coredns" else format_subject(event.target)


def describe_event(event: Event, handler: Component | None = None) -> str:
    """Describe an event in one sentence.

    If the event's target has no known role, the sentence comes from `handler`, the component that
    handled the event.
    """
    who, by = format_subject(event.target), describe_component(event.actor)
    if event.detail.get("refused") is True and event.actor != event.target:
        return f"{who} is stopped, so it misses a message from {by}."
    if event.verb == CRASHED:
        return f"{who} does not finish this step, because of a fault of kubelab."
    if "stand_in" in event.detail:
        return _describe_stand_in_event(event)
    if event.verb == "repeat":
        return default_sentence(event)
    narrator = _load_narrator(event.target if event.target in NARRATORS else get_role(event.target))
    if narrator is None:
        return handler.tell(event) if handler is not None else default_sentence(event)
    return narrator(event)


def _describe_stand_in_event(event: Event) -> str:
    """Describe an event in which a class that was installed with `c.replace` ran."""
    detail = dict(event.detail)
    name = detail.pop("stand_in")
    role, _, place = event.target.partition("/")
    who = f"{name} on {place}" if place and role != "operator" else name
    if "mistake" in detail:
        where, _, problem = detail["mistake"].partition("\n")[0].partition(": ")
        line = where.partition(", ")[2]
        return f"{who} fails{' at ' + line if line else ''}: {problem.removesuffix('.')}."
    if detail.get("act", "—") != "—":
        return f"{who} {detail['act']}."
    if "key" in detail and role == "operator":
        return f"{who} has nothing to do for {str(detail['key']).removeprefix('default/')}."
    # The class made no decision, so the built-in component's sentence applies.
    sentence, subject = (
        describe_event(event._replace(detail=Obj(detail))),
        format_subject(event.target),
    )
    if "embedded" in detail:
        # The class is only one part of the component, such as the store inside etcd.
        return f"{sentence.removesuffix('.')} (using {name})."
    return who + sentence.removeprefix(subject) if sentence.startswith(subject) else sentence
