"""Say why a host does not get its certificate, and why a TLS handshake has failed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.objects import Obj
from kubelab.explain.captions import Caption
from kubelab.explain.past import split_name
from kubelab.network import tls
from kubelab.network.addresses import is_address
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.explain.health.problems import Problems

NO_REQUEST = "The TLS handshake fails, so no request is sent."
MAX_NAMES = 3
FORBIDDEN_USES = {
    tls.OTHER_PURPOSE: "may not be used by a server, according to a key usage in its chain",
    tls.NOT_A_CA: "has an issuer in its chain that may not sign certificates",
    tls.LONG_PATH: "has more CAs in its chain than one of them allows",
}


def _name(kind: str, key: str) -> str:
    return f"{kind} {key.removeprefix('default/')}"


def _list_names(names: tuple[str, ...]) -> str:
    more = [f"{len(names) - MAX_NAMES} more"] if names[MAX_NAMES:] else []
    return join_names([*names[:MAX_NAMES], *more]) if names else "no host"


def explain_choice(problems: Problems, choice: Obj, host: str) -> str:
    """Return why a proxy does not use a Secret for a host. `choice` has a `Choice`'s fields."""
    key, fault, detail = choice["secret"], choice["fault"], choice["detail"]
    if fault == "missing":
        place = problems.locate_missing(Subject("Secret", key))
        return f"{_name('Secret', split_name(key)[1] if place else key)} does not exist{place}"
    if fault == "invalid":
        return f"{_name('Secret', key)} has no usable certificate ({detail.removeprefix('tls: ')})"
    if fault == "other host":
        names = _list_names(tuple(filter(None, detail.split(", "))))
        return f"the certificate in {_name('Secret', key)} is for {names}, not {host}"
    if fault == "other class":
        has = f"the class {detail}" if detail else "no class"
        return f"the controller ignores {_name('Ingress', choice['origin'])}, which has {has}"
    if fault == "no host":
        return f"the rule has no host, so {_name('Secret', key)} is not used"
    listed = f"{detail}, not {host}" if detail else "no hosts"
    return f"the tls entry for {_name('Secret', key)} lists {listed}"


def explain_handshake(problems: Problems, record: Obj) -> Caption:
    """Say why a handshake has failed, as a clause to follow "because"."""
    faults, host = record["faults"], record["host"]
    if tls.UNRECOGNIZED_NAME in faults:
        gateway = _name("Gateway", record["origin"])
        if is_address(host):
            why = "A Host header comes too late to choose a certificate. Use --resolve."
            return Caption(f"the URL names no host, and {gateway} needs one for TLS", why)
        return Caption(f"{gateway} has no HTTPS listener for {host}", NO_REQUEST)
    # A default certificate that has been set up for this host is judged like any other.
    if record.get("is_default") and tls.OTHER_HOST in faults:
        return _explain_default(problems, record)
    source = f" in {_name('Secret', record['secret'])}" if record.get("secret") else ""
    certificate = f"the certificate{source}" if source else "the server's certificate"
    clauses = []
    if tls.OTHER_HOST in faults:
        clauses.append(f"{certificate} is for {_list_names(record['names'])}, not {host}")
        certificate = "it"
    if tls.EXPIRED in faults:
        clauses.append(f"{certificate} expired on {record['ends']}")
    elif faults[0] in FORBIDDEN_USES:
        clauses.append(f"{certificate} {FORBIDDEN_USES[faults[0]]}")
    elif faults[0] != tls.OTHER_HOST:
        signer = "is self-signed"
        if tls.SELF_SIGNED not in faults:
            signer = f"is signed by {record['issuer'] or 'another CA'}"
        trust = "has been given another CA" if record["has_ca"] else "trusts only public CAs"
        clauses.append(f"{certificate} {signer}, and the client {trust}")
    also = "".join(f"Also, {one}. " for one in clauses[1:])
    return Caption(clauses[0], also + NO_REQUEST)


def _explain_default(problems: Problems, record: Obj) -> Caption:
    host = record["host"]
    why = f"The ingress controller presents its default certificate instead. {NO_REQUEST}"
    if is_address(host):
        why = f"{why} A Host header comes too late to choose a certificate."
        return Caption("the URL names no host to choose a certificate by", why)
    if record["fault"]:
        return Caption(explain_choice(problems, record, host), why)
    if record["origin"]:
        return Caption(f"{_name('Ingress', record['origin'])} has no certificate for {host}", why)
    return Caption(f"no Ingress that the controller serves has the host {host}", why)
