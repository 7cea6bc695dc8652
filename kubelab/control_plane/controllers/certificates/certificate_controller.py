"""Approve, sign and clean up CertificateSigningRequests.

The approver automatically approves kubelet client certificates. The signer issues a certificate for
each approved request to a built-in signer, or records why it cannot. The cleaner deletes requests
an hour after they are decided, or a day after creation if they are still pending.

Upstream: pkg/controller/certificates (approver, signer, cleaner). The SubjectAccessReview for a
kubelet's own request is not simulated.
"""

from __future__ import annotations

import base64
from typing import Any

from kubelab.api.client.controller import Controller
from kubelab.api.credentials import token_stamps
from kubelab.api.objects import NOTHING, Obj, freeze, get, key_of, name_of, with_
from kubelab.control_plane.controllers.certificates import signer
from kubelab.control_plane.controllers.util import conditions
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import DecisionReason

REQUEST = "certificates.k8s.io/v1/CertificateSigningRequest"
KUBELET_CLIENT = "kubernetes.io/kube-apiserver-client-kubelet"
APPROVAL_MESSAGE = "Auto approving kubelet client certificate after SubjectAccessReview."
DECIDED_TTL_SECONDS, PENDING_TTL_SECONDS = 3600, 24 * 3600
POLL_SECONDS = 60.0
CLEANUP_KEY = "(all)"


def _get_approval_state(request: Obj) -> str:
    """Return "Approved", "Denied" or "Failed", or "" for a pending request."""
    for type_ in ("Denied", "Failed", "Approved"):
        if conditions.find_condition(conditions.get_conditions(request), type_) is not None:
            return type_
    return ""


class CertificateApprover(Controller):
    """Approves kubelet client certificates."""

    name = "csrapproving"
    subject_kind = "CertificateSigningRequest"
    account = "certificate-controller"

    def begin(self) -> None:
        self.requests = self.watch(REQUEST, "on_request")

    def on_request(self, old: Obj | None, new: Obj | None) -> None:
        if (
            new is not None
            and get(new, "spec", "signerName") == KUBELET_CLIENT
            and not _get_approval_state(new)
        ):
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Approve a request for a node certificate from a bootstrapper or from the node itself."""
        request = self.requests.get(key)
        if request is None or _get_approval_state(request) or get(request, "status", "certificate"):
            return
        requester, groups = request["spec"].get("username", ""), request["spec"].get("groups") or ()
        common_name = signer.get_common_name(_decode_request(request))
        trusted = "system:bootstrappers" in groups or requester == common_name
        self.note(
            desired="Approved" if trusted else "",
            current="",
            act="—",
            asker=requester,
            subject=common_name,
        )
        if not trusted or not common_name.startswith("system:node:"):
            return
        self.decide("approve-certificate")
        self.update(
            _with_condition(
                request, "Approved", "AutoApproved", APPROVAL_MESSAGE, self.process.timestamp
            ),
            subresource="approval",
        )


class CertificateSigner(Controller):
    """Signs approved requests."""

    name = "csrsigning"
    subject_kind = "CertificateSigningRequest"
    account = "certificate-controller"

    def begin(self) -> None:
        self.requests = self.watch(REQUEST, "on_request")

    def on_request(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and _get_approval_state(new) == "Approved":
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Issue the certificate for an approved request, or mark the request as failed."""
        request = self.requests.get(key)
        if (
            request is None
            or _get_approval_state(request) != "Approved"
            or get(request, "status", "certificate")
        ):
            return
        spec = request["spec"]
        usages = tuple(spec.get("usages") or NOTHING)
        if not signer.is_builtin_signer(spec["signerName"]):
            return
        self.note(desired="a certificate", current="")
        self.decide("sign-certificate")
        try:
            now, seed = self.process.now, self.process.world.pki_seed
            signer.validate_request(spec["signerName"], usages, _decode_request(request))
            pem = signer.sign_request(
                _decode_request(request),
                usages,
                now,
                spec.get("expirationSeconds"),
                seed,
                secret=token_stamps.SECRETS.get(self.process.world),
            )
        except signer.SigningError as error:
            self.note(why=str(error))
            self.decide("refuse-certificate")
            changed = _with_condition(
                request, "Failed", "SignerValidationFailure", str(error), self.process.timestamp
            )
        else:
            text = base64.b64encode(pem).decode()
            changed = with_(request, ("status", "certificate"), text)
        self.update_status(changed)


class CertificateCleaner(Controller):
    """Deletes old requests."""

    name = "csrcleaner"
    subject_kind = "CertificateSigningRequest"
    account = "certificate-controller"

    def begin(self) -> None:
        self.polls = False
        self.requests = self.watch(REQUEST, "on_request")

    def on_request(self, old: Obj | None, new: Obj | None) -> None:
        """Start polling once a minute, for as long as any request exists."""
        if new is not None and not self.polls:
            self.polls = True
            self.enqueue_after(CLEANUP_KEY, POLL_SECONDS, background=True)

    def sync(self, key: str) -> None:
        """Delete all the requests that are past their retention time."""
        self.polls = len(self.requests) > 0
        if self.polls:
            self.enqueue_after(CLEANUP_KEY, POLL_SECONDS, background=True)
        old = [request for request in self.requests if self._is_expired(request)]
        self.note(desired=0, current=len(old), act="—")
        if old:
            self.decide(DecisionReason.DELETE_CERTIFICATE_REQUESTS, count=len(old))
        for request in old:
            self.delete(REQUEST, "", name_of(request))

    def _is_expired(self, request: Obj) -> bool:
        now, ttl_seconds = self.process.now, PENDING_TTL_SECONDS
        since = request["metadata"]["creationTimestamp"]
        for condition in conditions.get_conditions(request):
            if condition["type"] in ("Approved", "Denied", "Failed"):
                since, ttl_seconds = condition.get("lastUpdateTime") or since, DECIDED_TTL_SECONDS
        return now - parse_timestamp(since) > ttl_seconds * SECOND


def _decode_request(request: Obj) -> bytes:
    return base64.b64decode(request["spec"].get("request", ""))


def _with_condition(request: Obj, type_: str, reason: str, message: str, now: str) -> Obj:
    """Return a copy of the request with a condition added."""
    new: dict[str, Any] = {
        "type": type_,
        "status": "True",
        "reason": reason,
        "message": message,
        "lastUpdateTime": now,
        "lastTransitionTime": now,
    }
    changed: Obj = with_(
        request, ("status", "conditions"), [*conditions.get_conditions(request), freeze(new)]
    )
    return changed
