"""The DNS view's controls. Each changes something and then repeats the lookup.

Kubernetes does not let you change a pod's DNS settings or a Service's ClusterIP, so those controls
preview a new object on a fork. The options of the fork's view hold the draft: `ndots`, and the
`commands` that have run there.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import lru_cache, partial
from ipaddress import ip_address
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import (
    EMPTY,
    Obj,
    controller_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
)
from kubelab.api.status_conditions import is_ready
from kubelab.explain.past import find_object
from kubelab.network.addresses import is_address
from kubelab.views.core.arguments import Misuse, parse_pod_name, require_one_of
from kubelab.views.core.controls.control import Control, join_command, make_field
from kubelab.views.core.fonts import get_workload_name
from kubelab.views.core.view import View
from kubelab.views.pod_edits import (
    Patch,
    build_edit_command,
    build_patch_pipeline,
    choose_free_name,
    find_workload,
    format_kubectl,
    format_patch,
)
from kubelab.views.request_view import dns_scenes
from kubelab.views.request_view.lookups import TYPES, inject_lookup

MAX_NDOTS, MAX_SUGGESTIONS, MAX_NAME_LENGTH = 15, 60, 254
DNS_POLICIES = ("Default", "ClusterFirst", "ClusterFirstWithHostNet", "None")


def build_controls(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the lookup's controls above the picture, and those of the cluster below it."""
    return DnsControls(view, data).build()


def build_selection_controls(
    view: View, kind: str, name: str, standard: list[Control]
) -> list[Control]:
    """Make the standard controls repeat the lookup, unless they may take its client away."""
    options = view.options
    if (
        kind not in ("Service", "NetworkPolicy", "Pod")
        or name == options["pod"]
        or not options.get("name")
    ):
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


def list_clients(pods: list[Obj]) -> dict[str, Obj]:
    return {
        key_of(pod): pod
        for pod in pods
        if get(pod, "status", "phase") == "Running" and "deletionTimestamp" not in pod["metadata"]
    }


def _find_successor(cluster: ClusterLike, key: str) -> str:
    """Return a pod's key or, if a rollout has replaced it, that of a pod of the same workload."""
    clients = list_clients(cluster.moment().list("Pod", key.partition("/")[0]))
    alike = (other for other in clients if get_workload_name(other) == get_workload_name(key))
    return key if key in clients else next(alike, key)


@lru_cache(maxsize=64)
def _format_lookup(pod: str, name: str, record_type: str, *, has_tools: bool) -> str:
    if not has_tools:
        return join_command("resolve", pod, name, record_type)
    namespace, _, short = pod.partition("/")
    query = join_command("nslookup", f"-type={record_type}", name)
    # A failed lookup is a result, and no reason to roll back the change before it.
    return f"{format_kubectl(namespace, 'exec', short)} -- {query} || true"


def _parse_name(text: str) -> dict[str, str]:
    """Return the options that look up a name or, for an IP address, its PTR record."""
    name = text.strip()
    if is_address(name):
        return {"name": f"{ip_address(name).reverse_pointer}.", "type": "PTR"}
    if len(name.split()) != 1 or name.startswith("-") or len(name) > MAX_NAME_LENGTH:
        raise Misuse("enter one name of up to 253 characters, such as web.shop or example.com")
    return {"name": name}


_build_field = partial(make_field, width=170)


class DnsControls:
    """Builds the controls of one frame, which may be that of a preview."""

    def __init__(self, view: View, data: dict[str, Any]) -> None:
        self.view, self.data, self.draft = view, data, data["draft"]
        shown = view.inner if self.draft and view.inner else view
        self.moment = shown.cluster.at(event=shown.cursor.event)
        self.clients = list_clients(self.moment.list("Pod"))
        self.own = [key for key in self.clients if not key.startswith("kube-system/")]
        pod = data["pod"] if data["pod"] in self.clients else next(iter(self.own), data["pod"])
        self.pod, self.namespace = self.clients.get(pod, EMPTY), pod.partition("/")[0]
        self.services: list[Obj] = self.moment.list("Service")
        self.names = self._suggest_names()
        self.query = {
            "pod": pod,
            "name": data["name"] or self.names[0],
            "type": shown.options["type"],
        }

    def build(self) -> list[Control]:
        scenes = [self._build_scene(name) for name in dns_scenes.SCENES]
        if not self.pod:
            return [Control("start", "Start from a scene:", "note"), *scenes]
        pods = tuple(dict.fromkeys([*self.own[:MAX_SUGGESTIONS], self.query["pod"]]))
        top = [
            self._build_setting("name", "Name", "text", self.names, 220),
            self._build_setting("type", "Type", "choice", TYPES, 80),
            self._build_setting(
                "pod", "From pod", "text" if self.own[MAX_SUGGESTIONS:] else "choice", pods, 180
            ),
        ]
        if self.view.game is not None:
            return top
        ndots = self.data["ndots"]
        below = [
            Control(
                "ndots",
                "ndots",
                "range",
                value=ndots,
                max=max(ndots, 8),
                text=str(ndots),
                width=110,
                apply=self._set_ndots,
            ),
            Control("client", "Client", "menu", fields=self._list_client_changes()),
        ]
        if self.draft:
            below += [
                Control(
                    "immutable", "This field is immutable, so Apply recreates the object.", "note"
                ),
                Control(
                    "apply",
                    "Apply",
                    style="main",
                    run=self._apply_draft,
                    hint=self.data["preview"],
                    then=self._show,
                ),
                Control("reset", "Reset", apply=lambda view, _: view.end_preview()),
            ]
        else:
            top.append(
                Control("look-up", "Look up", run=self._look_up(), then=self._show, submits="name")
            )
            below += [
                Control("service", "Service", "menu", fields=self._list_service_changes()),
                Control("policy", "NetworkPolicy", "menu", fields=self._list_policies()),
                *self._build_scale(),
                Control("scenes", "Scenes", "menu", fields=tuple(scenes)),
            ]
        return [*(replace(one, place="top") for one in top), *below]

    def _suggest_names(self) -> list[str]:
        services = sorted(self.services, key=lambda one: name_of(one).startswith("kube"))
        names = [
            f"{name_of(one)}.{namespace_of(one)}".removesuffix(f".{self.namespace}")
            for one in services[:MAX_SUGGESTIONS]
        ]
        return [*names, "www.example.com", "www.example.com."]

    def _look_up(self, **changes: str) -> str:
        query = self.query | changes
        image = get(self.clients.get(query["pod"]), "spec", "containers", 0, "image", default="")
        # For a PTR record, nslookup expects an address rather than a name.
        has_tools = "dnsutils" in image and query["type"] != "PTR"
        return _format_lookup(query["pod"], query["name"], query["type"], has_tools=has_tools)

    def _show(self, view: View, start: int, /, **changes: str) -> None:
        query = self.query | changes
        view.desk.selection = None
        view.change(**query | {"pod": _find_successor(view.cluster, query["pod"])}).now()

    def _build_change(self, name: str, label: str, *commands: str) -> Control:
        return Control(name, label, run=[*commands, "settle", self._look_up()], then=self._show)

    def _build_scene(self, name: str) -> Control:
        label, host = dns_scenes.SCENES[name]
        query = {"pod": "default/client", "name": host, "type": "A"}

        def list_commands(_: str) -> list[str]:
            commands = dns_scenes.build_scene(name, self.view.cluster.moment())
            if query["pod"] in self.clients:
                return [*commands, self._look_up(**query)]
            return [*commands, _format_lookup(query["pod"], host, "A", has_tools=True)]

        return Control(
            f"scene-{name}",
            label,
            run=list_commands,
            hint="kubectl create -f - <<'EOF' …",
            then=partial(self._show, **query),
        )

    def _with_lookup(
        self, control: Control, plan: Callable[..., tuple[list[str], dict[str, str]]]
    ) -> Control:
        """Complete a control whose value determines its commands and the lookup to show."""
        changes: dict[str, str] = {}

        def list_commands(*value: str, **fields: str) -> list[str]:
            nonlocal changes
            commands, changes = plan(*value, **fields)
            return [*commands, self._look_up(**changes)]

        return replace(
            control, run=list_commands, then=lambda view, start: self._show(view, start, **changes)
        )

    def _build_setting(
        self, name: str, label: str, kind: str, options: Sequence[str], width: int
    ) -> Control:
        def parse(value: str) -> dict[str, str]:
            if name == "type":
                return {"type": require_one_of(value, TYPES, "type")}
            return _parse_name(value) if name == "name" else {"pod": parse_pod_name(value, None)}

        control = Control(
            name, label, kind, value=self.query[name], options=tuple(options), width=width
        )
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
        """Repeat the lookup on a fork, after the draft's commands and these."""
        draft = {**self.draft, "commands": [*self.draft.get("commands", ()), *commands]}
        query = self.query | changes
        draft["line"] = " && ".join(
            self._list_draft_commands(draft, self.clients.get(query["pod"], self.pod))
        )
        twin = self.view.preview(draft["commands"], 0, **query, draft=draft)
        cluster = twin.cluster
        if draft["commands"]:
            twin.change(pod=_find_successor(cluster, query["pod"]))
        cluster.await_answer(inject_lookup(cluster, twin.options))
        twin.follow(None)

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
        if find_workload(self.pod):
            # Only a rehearsal can tell the name of the pod that a rollout creates.
            twin = self.view.cluster.fork()
            for command in commands:
                twin.terminal(command, pause=0)
            pod = _find_successor(twin, pod)
        elif controller_of(self.pod):
            raise Misuse("this pod's owner would restore it; choose Client, then A new client")
        return [*commands, self._look_up(pod=pod)]

    def _list_client_changes(self) -> tuple[Control, ...]:
        def edit(patch: Patch) -> None:
            if controller_of(self.pod) and not find_workload(self.pod):
                raise Misuse("this pod's owner would restore it; choose Client, then A new client")
            self._preview([build_edit_command(self.pod, patch)[1], "settle"])

        def set_policy(view: View, policy: str, server: str) -> None:
            edit({"dnsPolicy": policy, "dnsConfig": {"nameservers": server.split() or None}})

        def add_client(namespace: str) -> tuple[list[str], dict[str, str]]:
            name = choose_free_name(
                "client", [name_of(pod) for pod in self.moment.list("Pod", namespace)]
            )
            return [*dns_scenes.add_client(namespace, name), "settle"], {
                "pod": f"{namespace}/{name}"
            }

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
        key = (
            get(self.data["path"]["recorded"], "source", "value", "service")
            or f"{namespace}/{name}"
        )
        return next((one for one in self.services if key_of(one) == key), None)

    def _list_service_changes(self) -> tuple[Control, ...]:
        def create(kind: str, flag: str, name: str) -> tuple[list[str], dict[str, str]]:
            return [
                format_kubectl(self.namespace, "create", "service", kind, name, flag),
                "settle",
            ], _parse_name(name)

        form = partial(Control, type="form", text="Create")
        fields = (
            _build_field("name", "Name", "pay"),
            _build_field("target", "Alias for", "www.example.com"),
        )
        wanted = _build_field(
            "name", f"Name in {self.namespace}", self.query["name"].partition(".")[0]
        )
        service = self._find_service()
        return (
            *(self._offer_request(service) if service else ()),
            *(self._list_edits(service) if service else ()),
            self._with_lookup(
                form("new-service", "A new Service…", fields=(wanted,)),
                partial(create, "clusterip", "--tcp=80"),
            ),
            self._with_lookup(
                form("external-name", "A new ExternalName Service…", fields=fields),
                lambda name, target: create("externalname", f"--external-name={target}", name),
            ),
        )

    def _offer_request(self, service: Obj) -> list[Control]:
        """Offer a request that needs no lookup, to tell a DNS failure from a broken Service."""
        address = get(service, "spec", "clusterIP", default="")
        port = get(service, "spec", "ports", 0, "port")
        if not port or not is_address(address):
            return []
        host = f"[{address}]" if ":" in address else address
        curl = join_command("curl", "-sSI", "-m", 3, f"http://{host}:{port}/")
        return [
            Control(
                "request-ip",
                f"Request {name_of(service)} by its ClusterIP",
                run=f"{format_kubectl(self.namespace, 'exec', name_of(self.pod))} -- {curl}",
                keeps_failure=True,
                shows_output=True,
            )
        ]

    def _list_edits(self, service: Obj) -> list[Control]:
        name, spec, kubectl = (
            name_of(service),
            service["spec"],
            partial(format_kubectl, namespace_of(service)),
        )
        delete = self._build_change(
            "delete-service", f"Delete {name}", kubectl("delete", "service", name)
        )
        if not spec.get("selector"):
            return [delete]
        pods = [
            pod
            for pod in self.clients.values()
            if namespace_of(pod) == namespace_of(service)
            and spec["selector"].items() <= labels_of(pod).items()
        ]
        probe = "spec", "containers", 0, "readinessProbe", "exec", "command"
        switchable = [
            pod for pod in pods if list(get(pod, *probe) or ()) == dns_scenes.READINESS_COMMAND
        ]
        items = []
        for state, tool in (("unready", "touch"), ("ready", "rm")):
            for pod in [one for one in switchable if is_ready(one) == (state == "unready")][-1:]:
                command = f"{kubectl('exec', name_of(pod))} -- {tool} {dns_scenes.UNREADY_FILE}"
                items.append(
                    self._build_change(state, f"Make {name_of(pod)} {state}", command, "skip 5s")
                )
        if pods and (workload := find_workload(pods[0])):
            scale = partial(kubectl, "scale", workload[0].lower(), workload[1])
            form = Control(
                "replicas",
                f"Scale {workload[1]}…",
                "form",
                text="Scale",
                fields=(_build_field("replicas", "Replicas", str(len(pods))),),
            )
            items.append(
                self._with_lookup(
                    form, lambda replicas: ([scale(f"--replicas={replicas}"), "settle"], {})
                )
            )
        is_headless, publishes = (
            spec.get("clusterIP") == "None",
            bool(spec.get("publishNotReadyAddresses")),
        )
        patch = {"spec": {"clusterIP": None if is_headless else "None", "clusterIPs": None}}
        publish = format_patch({"spec": {"publishNotReadyAddresses": not publishes}})
        return [
            *items,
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
                kubectl("patch", "service", name, "-p", publish),
            ),
            delete,
        ]

    def _list_policies(self) -> tuple[Control, ...]:
        namespace = self.namespace
        existing = [name_of(one) for one in self.moment.list("NetworkPolicy", namespace)]

        labels = {
            "deny-egress": f"Deny all egress from {namespace}",
            "allow-dns": "Allow egress to port 53",
        }
        return (
            *(
                self._build_change(name, label, dns_scenes.add_policy(name, namespace))
                for name, label in labels.items()
                if name not in existing
            ),
            *(
                self._build_change(
                    f"delete-policy-{name}",
                    f"Delete {name}",
                    format_kubectl(namespace, "delete", "networkpolicy", name),
                )
                for name in existing
            ),
        )

    def _build_scale(self) -> list[Control]:
        def scale(count: str) -> tuple[list[str], dict[str, str]]:
            return [
                format_kubectl(
                    "kube-system", "scale", "deployment", "coredns", f"--replicas={count}"
                ),
                "settle",
            ], {}

        count = get(
            find_object(self.moment, "Deployment", "kube-system/coredns"), "spec", "replicas"
        )
        if count is None:
            return []

        def show(view: View, start: int) -> None:
            # Closing the selection's row would move the stepper away between two clicks.
            selection = view.desk.selection
            self._show(view, start)
            view.desk.selection = selection

        stepper = Control("coredns", "CoreDNS pods", "stepper", value=count, max=max(count, 10))
        return [replace(self._with_lookup(stepper, scale), then=show)]
