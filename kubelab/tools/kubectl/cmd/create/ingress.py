"""kubectl create ingress.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_ingress.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_ingress(session: Session, args: list[str]) -> Any:
    flags, name = session.flags, name_from_args(session.flags, args)
    hosts: dict[str, list[Any]] = {}
    tls: list[Any] = []
    for rule in flags.get_list("rule"):
        where, equals, rest = rule.partition("=")
        unclear = make_command_error(
            f"rule {rule} is invalid and should be in format host/path=svcname:svcport"
            "[,tls[=secret]]"
        )
        if not equals or "/" not in where:
            raise unclear
        backend, _, secret = rest.partition(",tls")
        if ":" not in backend:
            raise unclear
        host, _, path = where.partition("/")
        prefix = path.endswith("*")
        hosts.setdefault(host, []).append(
            {
                "backend": _parse_backend(backend),
                "path": f"/{path.rstrip('*')}",
                "pathType": "Prefix" if prefix else "Exact",
            }
        )
        if ",tls" in rest:
            entry: dict[str, Any] = {"hosts": [host]} if host else {}
            if secret.startswith("="):
                entry["secretName"] = secret[1:]
            tls.append(entry)
    rules = [
        {**({"host": host} if host else {}), "http": {"paths": paths}}
        for host, paths in hosts.items()
    ]
    spec: dict[str, Any] = {"rules": rules} if rules else {}
    if flags.has("default-backend"):
        if flags.get_string("default-backend").count(":") != 1:
            raise make_command_error("default-backend should be in format servicename:serviceport")
        spec["defaultBackend"] = _parse_backend(flags.get_string("default-backend"))
    if flags.has("class"):
        spec["ingressClassName"] = flags.get_string("class")
    if tls:
        spec["tls"] = tls
    if not spec.get("rules") and "defaultBackend" not in spec:
        raise make_command_error(
            "not enough information provided: every ingress has to either specify a default-"
            "backend (which catches all traffic) or a list of rules (which catch specific "
            "paths)"
        )
    for text in flags.get_list("annotation"):
        if "=" not in text:
            raise make_command_error(
                f"annotation {text} is invalid and should be in format key=[value]"
            )
    annotations = dict(text.partition("=")[::2] for text in flags.get_list("annotation"))
    more = {"annotations": annotations} if annotations else {}
    return {
        **new_object("networking.k8s.io/v1", "Ingress", name, **more),
        "spec": spec,
        "status": {"loadBalancer": {}},
    }


def _parse_backend(text: str) -> Any:
    name, _, port = text.partition(":")
    aim = {"number": int(port)} if port.isdigit() else {"name": port}
    return {"service": {"name": name, "port": aim}}
