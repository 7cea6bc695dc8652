"""The controllers for bootstrap tokens, which new nodes use to join the cluster.

Both run only if `--controllers` enables them. The signer adds one signature per token to the public
`cluster-info` ConfigMap, so that a machine with a token can verify that it has reached the right
cluster. The cleaner deletes expired tokens.

Upstream: pkg/controller/bootstrap (bootstrapsigner.go, tokencleaner.go).
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.credentials import bootstraptokens as tokens
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of
from kubelab.sim.kernel import SECOND

CLUSTER_INFO_KEY = "kube-public/cluster-info"


class BootstrapSigner(Controller):
    """Signs `cluster-info` with every token that has the signing usage."""

    name = "bootstrap-signer"
    subject_kind = "ConfigMap"
    account = "bootstrap-signer"

    def begin(self) -> None:
        self.secrets = self.watch("v1/Secret", "on_secret")
        self.config_maps = self.watch("v1/ConfigMap", "on_config_map")

    def on_secret(self, old: Obj | None, new: Obj | None) -> None:
        if get(new or old, "type") == tokens.TYPE:
            self.enqueue(CLUSTER_INFO_KEY)

    def on_config_map(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and key_of(new) == CLUSTER_INFO_KEY:
            self.enqueue(CLUSTER_INFO_KEY)

    def sync(self, key: str) -> None:
        """Update the ConfigMap so that it has exactly one signature for each valid token."""
        config_map = self.config_maps.get(key)
        if config_map is None:
            return
        text = get(config_map, "data", tokens.KUBECONFIG_KEY, default="")
        data = {
            name: value
            for name, value in config_map.get("data", EMPTY).items()
            if not name.startswith(tokens.SIGNATURE_KEY_PREFIX)
        }
        for secret in sorted(self.secrets, key=key_of):
            if tokens.is_valid_for(secret, "signing", self.process.now):
                token_id, token_secret = (
                    tokens.get_field(secret, f"token-{part}") for part in ("id", "secret")
                )
                data[f"{tokens.SIGNATURE_KEY_PREFIX}{token_id}"] = (
                    tokens.compute_detached_signature(text, token_id, token_secret)
                )
        if data != config_map.get("data"):
            self.decide("sign-cluster-info")
            self.update(freeze({**config_map, "data": data}))


class TokenCleaner(Controller):
    """Deletes expired bootstrap tokens."""

    name = "token-cleaner"
    subject_kind = "Secret"
    account = "token-cleaner"

    def begin(self) -> None:
        self.secrets = self.watch("v1/Secret", "on_secret")

    def on_secret(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None and new.get("type") == tokens.TYPE:
            self.enqueue(key_of(new))

    def sync(self, key: str) -> None:
        """Delete a token if it has expired, or requeue it for its expiration time."""
        secret = self.secrets.get(key)
        remaining_ns = (
            tokens.get_remaining_ns(secret, self.process.now) if secret is not None else None
        )
        if remaining_ns is not None and remaining_ns > 0:
            self.enqueue_after(key, remaining_ns / SECOND, background=True)
        elif remaining_ns is not None:
            self.decide("delete-bootstrap-token")
            self.delete("v1/Secret", tokens.NAMESPACE, key.partition("/")[2])
