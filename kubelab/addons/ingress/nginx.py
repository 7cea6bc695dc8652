"""The ingress-nginx controller, together with the nginx that it configures.

It watches the Ingresses of its class and their Secrets, rebuilds its routes one second after a
change, and proxies requests on ports 80 and 443. Every minute, the replica that holds the Lease
copies the address of the controller's Service into the status of each Ingress. Its admission
webhook rejects a host and path that another Ingress already uses.

Only `rules.SUPPORTED_ANNOTATIONS` have an effect. ConfigMap settings, TCP and UDP services,
and metrics are not simulated.

Upstream: cmd/nginx, internal/ingress/controller, internal/ingress/status and internal/admission in
k8s.io/ingress-nginx.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

from kubelab.addons.ingress import backends, certificates, rules
from kubelab.addons.ingress.backends import Endpoint
from kubelab.addons.ingress.certificates import Choice
from kubelab.addons.ingress.proxy import ProxiedRequest, Proxy
from kubelab.addons.ingress.routes import BackendRef, Redirect, Route
from kubelab.api.client.events import EventRecorder
from kubelab.api.client.leaderelection import Candidate
from kubelab.api.objects import (
    NOTHING,
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    name_of,
    namespace_of,
    with_,
)
from kubelab.network import tls
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.runtime.arguments import get_option
from kubelab.sim.kernel import SECOND, RoutineTimer, World, to_datetime
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

# Install the controller with `c.apply(str(MANIFEST))`.
MANIFEST = Path(__file__).with_name("nginx.yaml")
HEALTH, WEBHOOK, HTTP, HTTPS = 10254, 8443, 80, 443
RELOAD_SECONDS, STATUS_SECONDS = 1, 60
LEGACY_CLASS_ANNOTATION = "kubernetes.io/ingress.class"
CONTROLLER = "k8s.io/ingress-nginx"
FAKE_SUBJECT = (("O", "Acme Co"), ("CN", "Kubernetes Ingress Controller Fake Certificate"))


class IngressNginx(Proxy, Candidate):
    """One controller process, named `ingress-nginx/<pod name>`."""

    route_kind = "Ingress"
    # Traefik, which is a subclass, has other values for these.
    accepts_target_port = True
    default_subject: tuple[tuple[str, str], ...] = FAKE_SUBJECT
    default_name = "ingress.local"
    health_port, http_port, https_port, webhook_port = HEALTH, HTTP, HTTPS, WEBHOOK
    startup_message = "NGINX Ingress controller"
    ready_message = '"Starting NGINX process"'
    reload_messages: tuple[str, ...] = (
        '"Configuration changes detected, backend reload required"',
        '"Backend successfully reloaded"',
    )
    reload_seconds: float = RELOAD_SECONDS
    status_seconds = STATUS_SECONDS

    def __init__(self, name: str, process: Process, servers: tuple[str, ...], user: str) -> None:
        super().__init__(name, process, servers, user)
        self.agent = "nginx-ingress-controller"
        self.alone = False
        self.lease_name = self.get_flag("election-id", "ingress-controller-leader")
        self.lease_namespace = process.namespace

    def get_flag(self, name: str, default: str = "") -> str:
        """Return the value of a command-line flag."""
        return get_option(self.argv, name, default)

    def get_published_service(self) -> str:
        """Return the `namespace/name` of the Service whose address the Ingresses get."""
        return self.get_flag("publish-service")

    def start(self) -> None:
        super().start()
        self.routes: tuple[Route, ...] = ()
        self.choices: dict[str, Choice] = {}
        self.started_ns = self.now
        self.ready = False
        self.reloading: int | None = None
        self.recorder = EventRecorder(self, self.agent)
        self.ingresses = self.inform("networking.k8s.io/v1/Ingress").add_event_handler("on_ingress")
        self.classes = self.inform("networking.k8s.io/v1/IngressClass").add_event_handler(
            "on_change"
        )
        self.secrets = self.inform("v1/Secret").add_event_handler("on_secret")
        self.services = self.inform("v1/Service").add_event_handler("on_service")
        self.slices = self.inform("discovery.k8s.io/v1/EndpointSlice")
        self.slices.index("service", backends.get_service_key)
        self.log(self.startup_message)
        self.listen(self.health_port)
        self.campaign()

    def generate_identity(self) -> str:
        return self.pod.partition("/")[2]

    def informed(self, informer: str) -> None:
        """Start nginx with its first configuration once all informers have synced."""
        if not self.ready and all(held.synced for held in self.informers.values()):
            self.ready = True
            self.reload()
            self.log(self.ready_message)
            self.listen(*filter(None, (self.http_port, self.https_port, self.webhook_port)))

    # Ingress classes.

    def is_own_ingress(self, ingress: Obj) -> bool:
        """Return whether this controller is responsible for an Ingress, based on its class."""
        named = get(ingress, "spec", "ingressClassName", default="")
        if named:
            ingress_class = self.classes.get(named)
            wanted = self.get_flag("controller-class", CONTROLLER)
            return (
                ingress_class is not None
                and get(ingress_class, "spec", "controller", default="") == wanted
            )
        old = annotations_of(ingress).get(LEGACY_CLASS_ANNOTATION)
        if old is not None:
            return bool(old == self.get_flag("ingress-class", "nginx"))
        return self.get_flag("watch-ingress-without-class") == "true"

    def list_own_ingresses(self) -> list[Obj]:
        """Return the Ingresses that this controller is responsible for."""
        return [ingress for ingress in self.ingresses if self.is_own_ingress(ingress)]

    def build_ignored_routes(self) -> dict[Route, str]:
        return {
            route: get_class(ingress)
            for ingress in self.ingresses
            if not self.is_own_ingress(ingress)
            for route in rules.build_routes([ingress], {})
        }

    # Watch events.

    def on_ingress(self, old: Obj | None, new: Obj | None) -> None:
        """Schedule a reload when an Ingress is added or deleted, or its spec or annotations
        change.
        """
        if old is not None and new is not None and old["spec"] == new["spec"]:
            if annotations_of(old) == annotations_of(new):
                return
        if new is not None and self.is_own_ingress(new):
            self.recorder.event(new, "Normal", "Sync", "Scheduled for sync")
            for name in rules.get_unsupported_annotations(new):
                self.log(
                    f"the annotation {rules.ANNOTATION_PREFIX}{name} of {key_of(new)} is not "
                    "simulated "
                    "and has no effect"
                )
        self.on_change(old, new)

    def on_secret(self, old: Obj | None, new: Obj | None) -> None:
        """Schedule a reload when a Secret, which may contain a certificate, changes."""
        if old is None or new is None or old.get("data") != new.get("data"):
            self.on_change(old, new)

    def on_service(self, old: Obj | None, new: Obj | None) -> None:
        """Check the Ingress statuses when the controller's own Service changes."""
        if new is not None and key_of(new) == self.get_published_service():
            self._await_status_update()

    def on_change(self, old: Obj | None, new: Obj | None) -> None:
        """Schedule a reload, unless one is already pending."""
        if self.ready and self.reloading is None:
            self.reloading = self.after(self.reload_seconds, "reload")

    def reload(self) -> None:
        """Rebuild the routes, and choose the certificates."""
        self.reloading = None
        choices = self.assign_certificates(self.list_own_ingresses(), self.secrets.get)
        for host, choice in choices.items():
            if choice != self.choices.get(host):
                for line in self.describe_choice(host or "_", choice):
                    self.log(line)
        self.choices = choices
        routes = self.build_routes()
        self.note(routes=len(routes))
        if routes != self.routes:
            self.routes = routes
            for message in self.reload_messages:
                self.log(message)
        self._await_status_update()

    def build_routes(self) -> tuple[Route, ...]:
        return rules.build_routes(self.list_own_ingresses(), self.choices)

    # Certificates.

    def assign_certificates(
        self, ingresses: list[Obj], find_secret: certificates.SecretLookup
    ) -> dict[str, Choice]:
        """Return the certificate for each host of the Ingresses that have `tls`."""
        return certificates.assign_certificates(ingresses, find_secret)

    def describe_choice(self, host: str, choice: Choice) -> list[str]:
        """Return the warnings that the controller logs about the certificate for a host."""
        key = choice.secret
        not_found = (
            f'Error getting SSL certificate "{key}": local SSL certificate {key} was not found. '
            "Using default certificate"
        )
        if choice.fault == certificates.MISSING:
            return [not_found]
        if choice.fault == certificates.INVALID:
            start = "Error obtaining X.509 certificate: unexpected error creating SSL Cert"
            return [f"{start}: {choice.detail}", not_found]
        if choice.fault == certificates.OTHER_HOST:
            return [
                f'SSL certificate "{key}" does not contain a Common Name or Subject Alternative '
                f'Name for server "{host}": x509: certificate is valid for {choice.detail}, not '
                f"{host}",
                "Using default certificate",
            ]
        if choice.chain and (ends := tls.read_leaf(choice.chain).ends) < to_datetime(self.now):
            return [f'SSL certificate for server "{host}" expired ({ends:%Y-%m-%d %X} +0000 UTC)']
        return []

    def choose_certificate(self, port: int, name: str) -> Choice:
        for host in (name, f"*.{name.partition('.')[2]}") if name else ():
            if host in self.choices:
                return self.choices[host]
        # The default certificate is used. Name the Ingress that could have had another one.
        origin = next((one.origin for one in self.routes if name and one.host == name), "")
        if origin:
            return Choice(origin)
        for route, own_class in self.build_ignored_routes().items():
            if name and route.host == name:
                return Choice(route.origin, fault=certificates.OTHER_CLASS, detail=own_class)
        return self.choices.get("", Choice())

    def get_default_certificate(self) -> str:
        key = self.get_flag("default-ssl-certificate")
        own = certificates.load_secret("", key, self.secrets.get(key)).chain
        return own or certificates.create_default(
            self.default_subject, self.default_name, self.started_ns
        )

    # Ingress status.

    def lead(self) -> None:
        """Start updating Ingress statuses after becoming the leader."""
        self.log(f'"successfully acquired lease" lock="{self.lease_namespace}/{self.lease_name}"')
        self.status_due = self.now
        self.status_timer: int | None = None
        self.write_statuses()

    def on_stopped_leading(self) -> None:
        """Keep serving requests, because only the status updates need the Lease."""
        self.cancel(self.status_timer)
        self.stand_by()

    def _await_status_update(self) -> None:
        """Make `settle` wait for the next status update if an Ingress has an outdated address."""
        if not self.leading:
            return
        late = next(filter(self._lacks_address, self.list_own_ingresses()), None)
        if late is None:
            return
        self.cancel(self.status_timer)
        left = max(self.status_due - self.now, 0) / SECOND
        self.status_timer = self.after(left, "write_statuses")
        # Requests already work, so this has no end for later stories to count down to.
        self.hold(
            Subject("Ingress", key_of(late)),
            Reason.INGRESS_STATUS,
            timer=self.status_timer,
            seconds=self.status_seconds,
            addresses=self.addresses(),
        )

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        if verb == "write_statuses":
            return RoutineTimer(self.status_seconds * SECOND)
        return super().routine(verb, args)

    def addresses(self) -> list[dict[str, str]]:
        """Return the addresses to publish, from `--publish-status-address` or the controller's
        Service.
        """
        configured = self.get_flag("publish-status-address")
        if configured:
            return [_format_status_entry(one.strip()) for one in configured.split(",")]
        service = self.services.get(self.get_published_service())
        if service is None:
            return []
        spec = service["spec"]
        if spec["type"] == "ExternalName":
            return [{"hostname": spec["externalName"]}]
        outside = [{"ip": ip} for ip in spec.get("externalIPs") or NOTHING]
        if spec["type"] != "LoadBalancer":
            return outside or [{"ip": spec["clusterIP"]}]
        entries = get(service, "status", "loadBalancer", "ingress", default=NOTHING)
        return [
            _format_status_entry(row.get("ip") or row.get("hostname", "")) for row in entries
        ] + outside

    def _lacks_address(self, ingress: Obj) -> bool:
        addresses = get(ingress, "status", "loadBalancer", "ingress", default=NOTHING)
        shown = [{key: row[key] for key in ("ip", "hostname") if row.get(key)} for row in addresses]
        return shown != self.addresses()

    def write_statuses(self) -> None:
        """Update the status of each Ingress whose address is missing or outdated."""
        self.status_due = self.now + self.status_seconds * SECOND
        self.status_timer = self.after(self.status_seconds, "write_statuses", background=True)
        late = [ingress for ingress in self.list_own_ingresses() if self._lacks_address(ingress)]
        self.note(written=len(late))
        if late:
            self.promote()
        for ingress in late:
            self.log(
                f'"updating Ingress status" namespace="{namespace_of(ingress)}" '
                f'ingress="{name_of(ingress)}"'
            )
            self.decide(Subject("Ingress", key_of(ingress)), "publish-ingress-address")
            status = freeze({"ingress": self.addresses()})
            self.update(with_(ingress, ("status", "loadBalancer"), status), "status")

    # Requests.

    def get_endpoints(self, target: BackendRef) -> tuple[Endpoint, ...]:
        key = f"{target.namespace}/{target.service}"
        slices = self.slices.get_by_index("service", key)
        return backends.resolve_target(
            target, self.services.get(key), slices, accepts_target_port=self.accepts_target_port
        )

    def get_external_name(self, target: BackendRef) -> str:
        service = self.services.get(f"{target.namespace}/{target.service}")
        return str(get(service, "spec", "externalName", default=""))

    def get_routes_on(self, port: int) -> tuple[bool, tuple[Route, ...]] | None:
        is_proxied = port not in (self.health_port, self.webhook_port)
        return (port == self.https_port, self.routes) if is_proxied else None

    def received(self, port: int, flow_id: int, payload: Any) -> None:
        """Handle a request on one of the controller's ports."""
        if not isinstance(payload, HttpRequest):
            self.kernel.refuse(flow_id)
        elif port == self.health_port:
            self.note(path=payload.path)
            self.kernel.reply(flow_id, HttpResponse(200 if self.ready else 500, "ok"))
        elif port == self.webhook_port:
            self.kernel.reply(
                flow_id, HttpResponse(200, self.handle_admission_review(payload.body), tls=True)
            )
        else:
            self.accept_request(flow_id, port, payload)

    def handle_admission_review(self, body: str) -> str:
        """Return the admission webhook's response to an AdmissionReview."""
        try:
            request = json.loads(body)["request"]
        except (ValueError, KeyError, TypeError):
            return ""
        response: dict[str, Any] = {"uid": request["uid"], "allowed": True}
        ingress = freeze(request.get("object") or {})
        conflict = (
            rules.check_overlap(ingress, self.list_own_ingresses())
            if ingress and self.is_own_ingress(ingress)
            else ""
        )
        self.note(reviewed=request.get("name", ""), denied=conflict)
        if conflict:
            response["allowed"] = False
            response["status"] = {
                "status": "Failure",
                "code": 400,
                "reason": "BadRequest",
                "message": conflict,
            }
        return json.dumps(
            {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}
        )

    def respond_locally(self, route: Route, request: HttpRequest, port: int) -> HttpResponse | None:
        if route.tls and not request.tls:
            route = route._replace(redirect=Redirect(308, "https"))
        return super().respond_locally(route, request, port)

    def build_forwarding_headers(
        self, request: HttpRequest, peer: str
    ) -> tuple[tuple[str, str], ...]:
        scheme = "https" if request.tls else "http"
        more = (("X-Forwarded-Scheme", scheme), ("X-Scheme", scheme))
        return (*super().build_forwarding_headers(request, peer), *more)

    def format_log_line(
        self, request: HttpRequest, reply: HttpResponse, peer: str, job: ProxiedRequest | None
    ) -> str:
        prefix = f"{super().format_log_line(request, reply, peer, job)} {len(request.body)}"
        if job is None or not job.tries:
            return f"{prefix} 0.000 [{job.target if job else ''}] [] - - - -"
        took = (self.now - job.began_ns) / SECOND
        upstream = "{}:{}".format(*job.places[-1])
        length = len(reply.body)
        return (
            f"{prefix} {took:.3f} [{job.target}] [] {upstream} {length} {took:.3f} {reply.status}"
        )


def get_class(ingress: Obj) -> str:
    """Return the class that an Ingress asks for, or an empty string."""
    legacy = annotations_of(ingress).get(LEGACY_CLASS_ANNOTATION, "")
    return str(get(ingress, "spec", "ingressClassName") or legacy)


def _format_status_entry(text: str) -> dict[str, str]:
    """Format an IP address or host name as a load balancer status entry."""
    return {"ip" if text.replace(".", "").isdigit() or ":" in text else "hostname": text}


def find_controller(world: World, ingress: str) -> IngressNginx | None:
    """Return a running controller that serves an Ingress, which it does before it reports so."""
    for name, one in world.components.peek_items():
        if isinstance(one, IngressNginx) and not one.stopped:
            controller: IngressNginx = world.components[name]
            if ingress in map(key_of, controller.list_own_ingresses()):
                return controller
    return None
