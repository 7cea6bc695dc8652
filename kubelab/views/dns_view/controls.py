"""The DNS view's controls. Each changes something and then repeats the lookup.

Kubernetes does not let you change a pod's DNS settings or a Service's ClusterIP, so those controls
preview a new object on a fork. The options of the fork's view hold the draft: `ndots`, the
`commands` that have run there, their `ending`, and the text of an edited `corefile`.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial
from ipaddress import ip_address
from typing import Any
from weakref import WeakKeyDictionary

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.objects import (
    EMPTY,
    Obj,
    controller_of,
    get,
    key_of,
    name_of,
    namespace_of,
)
from kubelab.api.references import choose_client, list_clients
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.past import find_object
from kubelab.explain.traffic.dns.meaning import get_service_label
from kubelab.network import resolvconf
from kubelab.network.addresses import is_address, join_host_port
from kubelab.views.core.arguments import Misuse, parse_pod_name, require_one_of
from kubelab.views.core.controls.control import Control, apply_manifest, join_command, make_field
from kubelab.views.core.controls.dispatch import is_exercise, show_action
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.manifest_files import abbreviate
from kubelab.views.core.controls.pod_edits import (
    Patch,
    build_edit_command,
    build_patch_pipeline,
    choose_free_name,
    find_workload,
    format_kubectl,
    format_patch,
)
from kubelab.views.core.controls.rehearsal import rehearse
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.view import View
from kubelab.views.dns_view import corefile_editor
from kubelab.views.dns_view.query_path import get_recorded
from kubelab.views.request_parts.lookups import TYPES, start_lookup
from kubelab.views.request_parts.records import get_short_name, list_remedies
from kubelab.views.request_parts.shapes import place_control

MAX_NDOTS, MAX_SUGGESTIONS, MAX_NAME_LENGTH = 15, 60, 254
# The room for a name in its field, beside the caption.
NAME_WIDTH = 140
QUERIES_LINK_WIDTH = 130
CORNER = ("queries", -1, 0)
DNS_POLICIES = ("Default", "ClusterFirst", "ClusterFirstWithHostNet", "None")
CLIENT_IMAGE = "registry.k8s.io/e2e-test-images/jessie-dnsutils:1.3"
COREDNS = "kube-system/coredns"
# The label and the egress rules of each NetworkPolicy that the view offers.
POLICIES = {
    "deny-egress": ("Deny all egress from {}", []),
    "allow-dns": (
        "Allow egress to port 53",
        [{"ports": [{"port": 53, "protocol": one} for one in ("UDP", "TCP")]}],
    ),
}
RESTORED = "this pod's owner would restore it; choose Client, then A new client"
# The latest remedy that each view has tried on a fork, and the situation in which it did.
_REMEDIES: WeakKeyDictionary[View, tuple[object, str]] = WeakKeyDictionary()


def build_controls(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the lookup's controls in the client's card, and those of the cluster."""
    return DnsControls(view, data).build()


def build_selection_controls(
    view: View, kind: str, name: str, standard: list[Control]
) -> list[Control]:
    """Make the standard controls repeat the lookup, unless they may take its client away."""
    options = view.options
    is_involved = kind in ("Service", "NetworkPolicy", "Pod") or (kind, name) == (
        "Deployment",
        COREDNS,
    )
    if not is_involved or name == options["pod"] or not options.get("name"):
        return standard
    if view.cursor.shows != STEP and view.frame["origin"]:
        return standard
    lookup = _format_lookup(options["pod"], options["name"], options["type"], has_tools=False)

    def follow(control: Control) -> Control:
        if control.type == "menu":
            return replace(control, fields=[follow(one) for one in control.list_fields()])
        if control.run is None or control.shows_output:
            return control
        return replace(
            control,
            run=lambda value="", **fields: [
                *control.build_commands(fields or value),
                "settle",
                f"{lookup} || true",
            ],
        )

    return [follow(control) for control in standard]


def _find_successor(cluster: ClusterLike, key: str) -> str:
    """Return a pod's key or, if a rollout has replaced it, that of a pod of the same workload."""
    clients = list_clients(cluster.moment().list("Pod", key.partition("/")[0]))
    colors = get_workload_colors(cluster)
    workload = colors.get_workload("Pod", key)
    alike = (other for other in clients if colors.get_workload("Pod", other) == workload)
    return key if key in clients else next(alike, key)


def _format_lookup(pod: str, name: str, record_type: str, *, has_tools: bool) -> str:
    if not has_tools:
        return join_command("resolve", pod, name, record_type)
    namespace, _, short = pod.partition("/")
    query = join_command("nslookup", f"-type={record_type}", name)
    # A failed lookup is a result, and no reason to roll back the change before it.
    return f"{format_kubectl(namespace, 'exec', short)} -- {query} || true"


def _parse_name(text: str, record_type: str = "A") -> dict[str, str]:
    """Return the options that look up a name or, for an IP address, its PTR record."""
    name = text.strip()
    if is_address(name):
        return {"name": f"{ip_address(name).reverse_pointer}.", "type": "PTR"}
    if len(name.split()) != 1 or name.startswith("-") or len(name) > MAX_NAME_LENGTH:
        raise Misuse("enter one name of up to 253 characters, such as web.shop or example.com")
    is_stale = record_type == "PTR" and ".arpa" not in name
    return {"name": name, "type": "A" if is_stale else record_type}


def _add_client(namespace: str, name: str) -> list[str]:
    """Return the commands that start a pod with DNS tools, and its namespace if necessary."""
    space = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    overrides = json.dumps({"spec": {"terminationGracePeriodSeconds": 1}})
    run = format_kubectl(
        namespace, "run", name, f"--image={CLIENT_IMAGE}", f"--overrides={overrides}"
    )
    first = [] if namespace == "default" else [apply_manifest(space)]
    return [*first, "settle", f"{run} --command -- sleep infinity", "settle"]


@lru_cache(maxsize=16)
def _add_policy(name: str, namespace: str) -> str:
    return apply_manifest(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": POLICIES[name][1]},
        }
    )


def _try_remedies(view: View, query: dict[str, str], names: list[str]) -> str:
    """Return the first of some names that the pod's own resolver finds on a fork, if any."""
    trace = view.cluster.trace
    situation = trace[len(trace) - 1], view.cursor.event, query, names
    if view not in _REMEDIES or _REMEDIES[view][0] != situation:
        remedy = ""
        # The pod may be gone, and a cluster with a learner's own class may refuse to be copied.
        with suppress(ValueError, TypeError, ApiError):
            dns = view.cluster.fork(view.cursor.event if view.is_past else None).dns
            working = (
                one for one in names if dns.resolve(one, query["type"], query["pod"]).answers
            )
            remedy = next(working, "")
        _REMEDIES[view] = situation, remedy
    return _REMEDIES[view][1]


_build_field = partial(make_field, width=170)


class DnsControls:
    """Builds the controls of one frame, which may be that of a preview."""

    def __init__(self, view: View, data: dict[str, Any]) -> None:
        self.view, self.data, self.draft = view, data, data["draft"]
        self.shown = shown = view.inner if self.draft and view.inner else view
        self.moment = shown.cluster.at(event=shown.cursor.event)
        self.clients = list_clients(self.moment.list("Pod"))
        self.own = [key for key in self.clients if not key.startswith("kube-system/")]
        pod = data["pod"] if data["pod"] in self.clients else choose_client(self.moment)
        if pod not in self.clients:
            pod = next(iter(self.own), "") or self._choose_client_name("default")
        self.pod, self.namespace = self.clients.get(pod, EMPTY), pod.partition("/")[0]
        self.services: list[Obj] = self.moment.list("Service")
        self.names = self._suggest_names()
        self.query = {
            "pod": pod,
            "name": data["name"] or shown.options.get("next_name") or self.names[0],
            "type": shown.options["type"],
        }
        # A new Corefile can bear on every Service, and the user has yet to try their own name.
        keeps_name = shown.options.get("next_name") and not shown.options["name"]
        if data["origin"] and (data["is_clicked"] or not keeps_name):
            name = get_short_name(data["origin"]["key"], self.namespace)
            self.query |= _parse_name(name, self.query["type"])

    def build(self) -> list[Control]:
        absent = self._name_absent_client()
        pods = tuple(dict.fromkeys([*self.own[:MAX_SUGGESTIONS], absent or self.query["pod"]]))
        kind = "text" if self.own[MAX_SUGGESTIONS:] else "choice"
        verb = f"looks up {self.query['type']}".removesuffix(" A")
        name = Control("name", verb, "text", options=self.names)
        if measure_text(self.query["name"], 13) > NAME_WIDTH and self.query["type"] == "A":
            # The caption makes room, because the end of a name decides how it is searched for.
            name = replace(name, label="", title=verb)
        card = {
            "pod": self._build_setting(Control("pod", "", kind, options=pods, title="From pod")),
            "name": self._build_setting(name),
        }
        if absent:
            card["pod"] = replace(card["pod"], value=absent)
        others = [self._build_setting(Control("type", "Record type", "choice", options=TYPES))]
        if self.draft:
            corefile = self.draft.get("corefile")
            card["action"] = Control(
                "apply",
                "Apply",
                style="primary",
                run=self._apply_draft,
                hint=self.data["preview"],
                then=self._show if corefile is None else self._show_reload,
                applies=None if corefile is None else (corefile_editor.FILE, corefile),
            )
        elif self.view.game is None:
            look_up = Control(
                "look-up", "Look up", run=self._look_up(), then=self._show, submits="name"
            )
            action = self._suggest_action()
            card["action"] = replace(
                action or look_up, style="primary", submits="name", text=look_up.label
            )
            if absent:
                card["action"] = replace(card["action"], title=f"From pod {self.query['pod']}")
            others += [look_up] if action else []
            others += self._list_cluster_changes(action)
        if self.pod and self.view.game is None:
            ndots = self.data["ndots"]
            if self.query["pod"] != self.data["pod"] and not self.draft:
                # The next lookup will come from another pod.
                ndots = resolvconf.get_option(resolvconf.get_pod_dns(self.pod).conf, "ndots", 1)
            card["ndots"] = Control(
                "ndots",
                "ndots",
                "range",
                ndots,
                str(ndots),
                max=max(ndots, 8),
                apply=self._set_ndots,
            )
            if self.data["request"] is not None or absent:
                # The picture is about the request that followed, or about another client.
                others.append(replace(card.pop("ndots"), place="unlisted"))
            others.append(Control("client", "Client", "menu", fields=self._list_client_changes()))
        editors = self._offer_editor()
        others += editors
        if self.data["origin"] and self.data["covers_lookup"]:
            link = Control("details", "Show the queries", style="link", apply=self._deselect)
            others.append(replace(link, at=CORNER))
        elif self._shows_chain():
            link = Control("details", "Show the queries", style="link", apply=self._hide_chain)
            others.append(replace(link, at=CORNER))
        elif self.data["scene"] and not (self.data["request"] or self.data["origin"]):
            others += [card["action"]] if "action" in card else []
            card["action"] = Control("details", "Show the queries", apply=self._show_details)
        elif self.pod and (self.data["step"] != "file" or self.data["origin"]):
            label = "Show the queries" if self.data["shows_file"] else "Show resolv.conf"
            label = "Show the records" if self.data["shows_file"] and self.data["origin"] else label
            link = Control("details", label, style="link", apply=self._show_details)
            # There is room for one link, and mending the Corefile matters more.
            is_taken = any(one.at for one in editors)
            others.append(replace(link, style="") if is_taken else replace(link, at=CORNER))
        placed = [place_control(control, slot, self.view.width) for slot, control in card.items()]
        return [*placed, *others]

    def _name_absent_client(self) -> str:
        """Name the client of the lookup in the picture, if it cannot make another one."""
        client = self.data["pod"]
        if not self.data["asked"] or self.data["origin"] or client in self.clients:
            return ""
        if "/" not in client:
            return str(client)
        return f"{client} ({'stopped' if find_object(self.moment, 'Pod', client) else 'deleted'})"

    def _offer_editor(self) -> list[Control]:
        cluster, experiment = self.view.cluster, self.view.desk.experiment
        # After its verdict, a question has nothing left to give away.
        is_answered = experiment is not None and experiment.has_given_verdict
        if self.view.game is not None or (is_exercise(cluster) and not is_answered):
            return []
        if (config_map := find_object(self.moment, "ConfigMap", COREDNS)) is None:
            return []

        def preview(text: str) -> None:
            self.draft = {**self.draft, "corefile": text}
            self._preview([] if self.pod else _add_client(*self.query["pod"].split("/")))

        rows = self.data["chain"]["rows"] if self.data["chain"] else ()
        line = next((row["lines"][-1][0] for row in rows if row["is_deciding"] and row["lines"]), 0)
        loop = corefile_editor.find_loop_line(self.shown.cluster)
        draft = self.draft.get("corefile")
        editor = corefile_editor.build_editor(cluster, draft, loop or line, preview)
        if self._shows_chain():
            return [replace(editor, style="link", at=("queries", -QUERIES_LINK_WIDTH, 0))]
        # A Corefile that keeps CoreDNS from responding leaves no plugins to draw.
        is_broken = loop or (self._shows_outage() and corefile_editor.is_edited(config_map))
        is_covered = self.data["origin"] and self.data["covers_lookup"]
        if is_broken and not (self.data["scene"] or self.data["shows_file"] or is_covered):
            return [replace(editor, style="link", at=CORNER)]
        return [editor]

    def _shows_outage(self) -> bool:
        data = self.data
        is_silent = data["result"] and not data["chain"] and not data["answers"]
        is_down = not any(one["ready"] for one in data["servers"])
        return bool(is_silent or is_down)

    def _shows_chain(self) -> bool:
        return bool(self.data["shows_chain"] and not (self.data["origin"] or self.data["scene"]))

    def _hide_chain(self, view: View, _: str) -> None:
        shown = view.inner if self.draft and view.inner else view
        shown.options = {**shown.options, "chain": (self.data["lookup"], False)}

    def _show_reload(self, view: View, start: int) -> None:
        """Follow the story of the changed ConfigMap, and keep the name for the next lookup."""
        view.desk.selection = None
        options = {**self.query, "name": None, "requests": True, "next_name": self.query["name"]}
        show_action(view.change(**options, file=False, expanded=False), start)

    @staticmethod
    def _deselect(view: View, _: str) -> None:
        view.options = {**view.options, "file": False, "opened": None}
        view.select("", "")

    def _show_details(self, view: View, _: str) -> None:
        """Show resolv.conf, or go back from it or from a query's hops."""
        shown = view.inner if self.draft and view.inner else view
        is_open = self.data["shows_file"] or (self.data["scene"] and not self.data["origin"])
        details = {"file": not is_open, "file_at": self.data["focus"], "expanded": False}
        shown.options = {**shown.options, **details}

    def _suggest_action(self) -> Control | None:
        """Return what to try after a lookup: a name that works, or a request."""
        data, service = self.data, self._find_service()
        if not (self.pod and data["result"]) or data["request"] is not None or data["origin"]:
            return None
        if data["answers"] and self.query["type"] in ("A", "AAAA"):
            port = get(service, "spec", "ports", 0, "port", default=80)
            return self._build_request("request", "Send a request", data["name"], port)
        if data["result"] not in ("NOERROR", "NXDOMAIN"):
            return next(iter(self._offer_request(service, "Use its ClusterIP")), None)
        names = (
            list_remedies(map(key_of, self.services), data["name"]) or self._list_pod_names()
            if data["result"] == "NXDOMAIN"
            else []
        )
        if not (remedy := names and _try_remedies(self.view, self.query, names)):
            return None
        label = f"Try {remedy}"
        if measure_text(remedy, 13, True) >= 110:
            label = "Try its DNS name" if remedy in self._list_pod_names() else "Try its namespace"
        return Control(
            "remedy",
            label if remedy == names[0] else "Try its full name",
            run=self._look_up(name=remedy),
            then=partial(self._show, name=remedy),
        )

    def _list_pod_names(self) -> list[str]:
        """Return the DNS names of the pods that the name seems to mean, shortest first."""
        label, names = get_service_label(self.data["name"]), []
        for pod in self.clients.values():
            host, service = pod["spec"].get("hostname"), pod["spec"].get("subdomain")
            if host and service and label in (host, name_of(pod)):
                domain = get_short_name(f"{namespace_of(pod)}/{service}", self.namespace)
                names.append(f"{host}.{domain}")
        return sorted(names, key=len)

    def _choose_client_name(self, namespace: str) -> str:
        taken = [name_of(pod) for pod in self.moment.list("Pod", namespace)]
        return f"{namespace}/{choose_free_name('client', taken)}"

    def _suggest_names(self) -> list[str]:
        services = sorted(self.services, key=lambda one: name_of(one).startswith("kube"))
        names = [get_short_name(key_of(one), self.namespace) for one in services[:MAX_SUGGESTIONS]]
        return [*names, "www.example.com", "www.example.com."]

    def _look_up(self, **changes: str) -> list[str]:
        """Return the commands for the lookup, which start its pod first if there is none."""
        query = self.query | changes
        image = get(self.clients.get(query["pod"]), "spec", "containers", 0, "image", default="")
        is_new = not self.pod and query["pod"] == self.query["pod"]
        # For a PTR record, nslookup expects an address rather than a name.
        has_tools = (is_new or "dnsutils" in image) and query["type"] != "PTR"
        lookup = _format_lookup(query["pod"], query["name"], query["type"], has_tools=has_tools)
        return [*(_add_client(*query["pod"].split("/")) if is_new else ()), lookup]

    def _show(self, view: View, start: int, /, **changes: object) -> None:
        query = self.query | changes
        query |= {"pod": _find_successor(view.cluster, str(query["pod"]))}
        view.desk.selection = None
        show_action(view.change(**query, file=False, expanded=False), start)

    def _build_change(self, name: str, label: str, *commands: str) -> Control:
        return Control(name, label, run=[*commands, "settle", *self._look_up()], then=self._show)

    def _with_lookup(
        self, control: Control, plan: Callable[..., tuple[list[str], dict[str, str]]]
    ) -> Control:
        """Complete a control whose value determines its commands and the lookup to show."""
        changes: dict[str, str] = {}

        def list_commands(*value: str, **fields: str) -> list[str]:
            nonlocal changes
            commands, changes = plan(*value, **fields)
            return [*commands, *self._look_up(**changes)]

        return replace(
            control, run=list_commands, then=lambda view, start: self._show(view, start, **changes)
        )

    def _build_setting(self, control: Control) -> Control:
        def parse(value: str) -> dict[str, str]:
            if name == "type":
                return {"type": require_one_of(value, TYPES, "type")}
            if name == "pod" and value == self._name_absent_client():
                raise Misuse(f"this view cannot look a name up from {value}; choose a running pod")
            if name == "pod":
                return {"pod": parse_pod_name(value, None)}
            return _parse_name(value, self.query["type"])

        name, control = control.name, replace(control, value=self.query[control.name])
        if self.view.game is not None:
            # A lookup would reveal the answers, so this only changes the view's options.
            return control
        if self.draft:
            return replace(control, apply=lambda _, value: self._preview([], **parse(value)))
        return self._with_lookup(control, lambda value: ([], parse(value)))

    def _set_ndots(self, view: View, value: str) -> None:
        if value not in map(str, range(MAX_NDOTS + 1)):
            raise Misuse(f"ndots must be an integer from 0 to {MAX_NDOTS}, got {value!r}")
        self.draft = {**self.draft, "ndots": value}
        self._preview([])

    def _preview(self, commands: list[str], **changes: str) -> None:
        """Repeat the lookup on a fork, once the draft's commands and these have taken effect."""
        draft = {**self.draft, "commands": [*self.draft.get("commands", ()), *commands]}
        query = self.query | changes
        edits = self._list_draft_commands(draft, self.clients.get(query["pod"], self.pod))
        storing = self._list_corefile_commands()
        terminal = get_journal(self.view.cluster).get_session() if storing else None
        draft["line"] = " && ".join(abbreviate(one, terminal) for one in (*edits, *storing))
        draft["restarts"] = corefile_editor.RESTART in storing
        # The picture of a query's hops has no room for Apply.
        options = {"draft": draft, "expanded": False}
        if commands := [*draft["commands"], *storing]:
            rehearsal = rehearse(self.view.cluster, commands)
            fork, draft["ending"] = rehearsal.fork, rehearsal.describe_ending()
            query["pod"] = _find_successor(fork, query["pod"])
            twin = self.view.show_preview(fork, commands, **query, **options)
        else:
            # The resolver takes ndots as an argument, so that the slider needs no new pod.
            twin = self.view.preview((), 0, **query, **options)
        cluster = twin.cluster
        cluster.await_answer(start_lookup(cluster, twin.options))
        twin.player.go_to_present()

    def _list_corefile_commands(self) -> list[str]:
        text = self.draft.get("corefile")
        return [] if text is None else corefile_editor.list_commands(self.view.cluster, text)

    @staticmethod
    def _list_draft_commands(draft: dict[str, Any], pod: Obj) -> list[str]:
        if "ndots" not in draft:
            return list(draft["commands"])
        others = [
            one for one in get(pod, "spec", "dnsConfig", "options") or () if one["name"] != "ndots"
        ]
        patch = {"dnsConfig": {"options": [*others, {"name": "ndots", "value": draft["ndots"]}]}}
        return [*draft["commands"], build_edit_command(pod, patch)[1], "settle"]

    def _apply_draft(self, _: str) -> list[str]:
        commands, pod = self._list_draft_commands(self.draft, self.pod), self.query["pod"]
        if "corefile" in self.draft:
            # A lookup would still meet the old Corefile, so the story is that of the reload.
            return [*commands, *self._list_corefile_commands()]
        if find_workload(self.pod):
            # Only a rehearsal can tell the name of the pod that a rollout creates.
            pod = _find_successor(rehearse(self.view.cluster, commands).fork, pod)
        elif controller_of(self.pod):
            raise Misuse(RESTORED)
        return [*commands, *self._look_up(pod=pod)]

    def _list_client_changes(self) -> tuple[Control, ...]:
        def edit(patch: Patch) -> None:
            if controller_of(self.pod) and not find_workload(self.pod):
                raise Misuse(RESTORED)
            self._preview([build_edit_command(self.pod, patch)[1], "settle"])

        def set_policy(view: View, policy: str, server: str) -> None:
            edit({"dnsPolicy": policy, "dnsConfig": {"nameservers": server.split() or None}})

        def add_client(namespace: str) -> tuple[list[str], dict[str, str]]:
            pod = self._choose_client_name(namespace)
            return _add_client(namespace, pod.rpartition("/")[2]), {"pod": pod}

        spec = self.pod["spec"]
        policy = Control(
            "policy", "dnsPolicy", "choice", value=spec.get("dnsPolicy"), options=DNS_POLICIES
        )
        servers, searches = (
            " ".join(get(spec, "dnsConfig", key) or ()) for key in ("nameservers", "searches")
        )
        on_host, preview = (
            bool(spec.get("hostNetwork")),
            partial(Control, type="form", text="Preview"),
        )
        new = Control(
            "new-client",
            "A new client…",
            "form",
            text="Create",
            fields=(_build_field("namespace", "In namespace", "test"),),
        )
        return (
            preview(
                "dns-policy",
                "dnsPolicy…",
                fields=(policy, _build_field("server", "Extra name server", servers)),
                apply=set_policy,
            ),
            preview(
                "search",
                "Search domains…",
                fields=(_build_field("domains", "Also search", searches or "example.com"),),
                apply=lambda _, domains: edit({"dnsConfig": {"searches": domains.split() or None}}),
            ),
            Control(
                "host-network",
                f"Turn hostNetwork {'off' if on_host else 'on'}",
                apply=lambda *_: edit({"hostNetwork": not on_host}),
            ),
            self._with_lookup(new, add_client),
        )

    def _find_service(self) -> Obj | None:
        """Find the Service that answered the lookup, or else the one that its name suggests."""
        name, namespace, *_ = f"{self.query['name']}.{self.namespace}".split(".")
        key = get(get_recorded(self.data["path"]), "source", "service") or f"{namespace}/{name}"
        return next((one for one in self.services if key_of(one) == key), None)

    def _list_cluster_changes(self, action: Control | None) -> list[Control]:
        service = self._find_service()
        label = f"Request {name_of(service or EMPTY)} by its ClusterIP"
        is_offered = not self.pod or (action is not None and action.name == "request-ip")
        additions = (*self._list_new_services(), *self._list_new_policies())
        # The menus of these objects have the same actions, so only programs use these names.
        unlisted = (*(self._list_edits(service) if service else ()), *self._list_policy_deletions())
        return [
            *(() if is_offered else self._offer_request(service, label)),
            Control("create", "Create", "menu", fields=additions),
            *self._list_coredns_changes(),
            *(replace(one, place="unlisted") for one in unlisted),
        ]

    def _list_new_services(self) -> tuple[Control, ...]:
        def create(kind: str, flag: str, name: str) -> tuple[list[str], dict[str, str]]:
            return [
                format_kubectl(self.namespace, "create", "service", kind, name, flag),
                "settle",
            ], _parse_name(name)

        form = partial(Control, type="form", text="Create")
        taken = [name_of(one) for one in self.moment.list("Service", self.namespace)]
        fields = (
            _build_field("name", "Name", choose_free_name("pay", taken)),
            _build_field("target", "Alias for", "www.example.com"),
        )
        free = choose_free_name(self.query["name"].partition(".")[0], taken)
        wanted = _build_field("name", f"Name in {self.namespace}", free)
        return (
            self._with_lookup(
                form("new-service", "A new Service…", fields=(wanted,)),
                partial(create, "clusterip", "--tcp=80"),
            ),
            self._with_lookup(
                form("external-name", "A new ExternalName Service…", fields=fields),
                lambda name, target: create("externalname", f"--external-name={target}", name),
            ),
        )

    def _build_request(self, name: str, label: str, host: str, port: int) -> Control:
        scheme = "https" if port == 443 else "http"
        url = f"{scheme}://{join_host_port(host, port).removesuffix(':80')}/"
        command = join_command("send_requests", self.query["pod"], url, 1)
        return Control(name, label, run=command, then=partial(self._show, requests=True))

    def _offer_request(self, service: Obj | None, label: str) -> list[Control]:
        """Offer a request that needs no lookup, to tell a DNS failure from a broken Service."""
        address = get(service, "spec", "clusterIP", default="")
        port = get(service, "spec", "ports", 0, "port")
        if not port or not is_address(address):
            return []
        return [self._build_request("request-ip", label, address, port)]

    def _list_edits(self, service: Obj) -> list[Control]:
        name, spec = name_of(service), service["spec"]
        if not spec.get("selector"):
            return []
        is_headless = spec.get("clusterIP") == "None"
        publishes = bool(spec.get("publishNotReadyAddresses"))
        patch = {"spec": {"clusterIP": None if is_headless else "None", "clusterIPs": None}}
        publish = format_patch({"spec": {"publishNotReadyAddresses": not publishes}})
        return [
            Control(
                "headless",
                f"Give {name} a ClusterIP" if is_headless else f"Make {name} headless",
                apply=lambda *_: self._preview(
                    [build_patch_pipeline("service", service, patch), "settle"]
                ),
            ),
            self._build_change(
                "publish",
                f"{'Hide' if publishes else 'Publish'} unready pods",
                format_kubectl(namespace_of(service), "patch", "service", name, "-p", publish),
            ),
        ]

    def _list_new_policies(self) -> list[Control]:
        namespace = self.namespace
        existing = [name_of(one) for one in self.moment.list("NetworkPolicy", namespace)]
        return [
            self._build_change(name, label.format(namespace), _add_policy(name, namespace))
            for name, (label, _) in POLICIES.items()
            if name not in existing
        ]

    def _list_policy_deletions(self) -> list[Control]:
        return [
            self._build_change(
                f"delete-policy-{name}",
                f"Delete {name}",
                format_kubectl(self.namespace, "delete", "networkpolicy", name),
            )
            for name in map(name_of, self.moment.list("NetworkPolicy", self.namespace))
        ]

    def _list_coredns_changes(self) -> list[Control]:
        count = get(find_object(self.moment, "Deployment", COREDNS), "spec", "replicas")
        if count is None:
            return []
        scale = partial(format_kubectl, "kube-system", "scale", "deployment", "coredns")
        stepper = Control(
            "coredns", "CoreDNS pods", "stepper", value=count, max=max(count, 10), place="unlisted"
        )
        return [
            self._with_lookup(stepper, lambda to: ([scale(f"--replicas={to}"), "settle"], {})),
            Control(
                "corefile", "Corefile", apply=lambda view, _: view.select("ConfigMap", COREDNS)
            ),
        ]
