"""The token controller: populate Secrets with long-lived service account tokens.

A Secret of type `kubernetes.io/service-account-token` names a ServiceAccount in an annotation. The
controller adds a token, the API server's CA certificate and the namespace, and deletes the Secret
when its account is deleted. Pods do not use these Secrets, because the kubelet requests short-lived
tokens for them.

Upstream: pkg/controller/serviceaccount/tokens_controller.go.
"""

from __future__ import annotations

import base64

from kubelab.api.client.controller import Controller
from kubelab.api.credentials import signing, token_stamps
from kubelab.api.objects import (
    EMPTY,
    Obj,
    annotations_of,
    freeze,
    key_of,
    name_of,
    namespace_of,
    uid_of,
)

TYPE = "kubernetes.io/service-account-token"
NAME, UID = "kubernetes.io/service-account.name", "kubernetes.io/service-account.uid"


class TokenController(Controller):
    """Populates and deletes service account token Secrets."""

    name = "serviceaccount-token"
    subject_kind = "Secret"

    def begin(self) -> None:
        self.secrets = self.watch("v1/Secret", "on_secret")
        self.accounts = self.watch("v1/ServiceAccount", "on_account")

    def on_secret(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and new.get("type") == TYPE:
            self.enqueue(key_of(new))

    def on_account(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the Secrets of an account that was deleted or recreated."""
        if old is None or (new is not None and uid_of(new) == uid_of(old)):
            return
        for secret in self.secrets:
            same_namespace = namespace_of(secret) == namespace_of(old)
            if (
                same_namespace
                and secret.get("type") == TYPE
                and annotations_of(secret)[NAME] == name_of(old)
            ):
                self.enqueue(key_of(secret))

    def sync(self, key: str) -> None:
        """Populate one Secret, or delete it if its account no longer exists."""
        secret = self.secrets.get(key)
        if secret is None or secret.get("type") != TYPE:
            return
        annotations, namespace = annotations_of(secret), namespace_of(secret)
        account = self.accounts.get(f"{namespace}/{annotations[NAME]}")
        if account is None or annotations.get(UID, uid_of(account)) != uid_of(account):
            self.note(desired=0, current=1)
            self.decide("delete-orphaned-token", account=annotations[NAME])
            self.delete("v1/Secret", namespace, name_of(secret))
            return
        desired = self._build_secret_data(secret, account)
        existing = secret.get("data") or EMPTY
        if all(field in existing for field in desired) and UID in annotations:
            return
        self.note(desired=1, current=0)
        self.decide("sign-token", account=annotations[NAME])
        metadata = {**secret["metadata"], "annotations": {**annotations, UID: uid_of(account)}}
        self.update(freeze({**secret, "metadata": metadata, "data": {**desired, **existing}}))

    def _build_secret_data(self, secret: Obj, account: Obj) -> dict[str, str]:
        namespace, prefix = namespace_of(secret), "kubernetes.io/serviceaccount"
        claims = {
            "iss": "kubernetes/serviceaccount",
            f"{prefix}/namespace": namespace,
            f"{prefix}/secret.name": name_of(secret),
            f"{prefix}/service-account.name": name_of(account),
            f"{prefix}/service-account.uid": uid_of(account),
            "sub": f"system:serviceaccount:{namespace}:{name_of(account)}",
        }
        world = self.process.world
        token = signing.create_jwt(
            signing.derive_key(str(world.seed)), token_stamps.get_stamp_claims(world, {**claims})
        )
        values = {
            "ca.crt": getattr(self.process, "root_ca", ""),
            "namespace": namespace,
            "token": token,
        }
        return {name: base64.b64encode(text.encode()).decode() for name, text in values.items()}
