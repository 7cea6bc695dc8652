"""The second part of the admission chain: kind-specific plugins, CEL policies and webhooks.

Mutation runs before object validation, and validating admission runs after it. Matching is skipped
if the cluster has no policies or webhooks.

Upstream: the plugin order in pkg/kubeapiserver/options/plugins.go. Mutation of the `scale`
subresource is not simulated.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj
from kubelab.control_plane.apiserver.admission import matching, plugins, policies, webhooks
from kubelab.control_plane.apiserver.defaults import defaults
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.control_plane.apiserver.recording.progress import with_definition
from kubelab.sim.records.passages import DEFAULT, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


def run_mutating_admission(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj,
    old: Obj | None,
) -> Obj:
    """Apply the mutating plugins, policies and webhooks. May raise ApiError or `Call`."""
    obj = plugins.run_mutating_plugins(server, pending, kind, operation, obj, old)
    if not matching.has_dynamic_admission(server) or pending.door == "scale":
        return obj
    attrs = matching.build_attributes(pending, kind, operation, obj, old)
    disabled, mutated = server.left_out, obj
    if "MutatingAdmissionPolicy" not in disabled:
        mutated = policies.mutate(server, pending, attrs)
    if "MutatingAdmissionWebhook" not in disabled:
        mutated = webhooks.mutate(server, pending, attrs._replace(obj=mutated))
    if mutated != obj:
        pending.record_mutation("dynamic")
    if mutated is obj:
        return obj
    defaulted = defaults.apply_defaults(kind, mutated)
    if defaulted != mutated:
        pending.progress.add(Stage.MUTATING, with_definition(DEFAULT, kind), defaulted)
    return defaulted


def run_validating_admission(
    server: APIServer,
    pending: PendingRequest,
    kind: Kind,
    operation: str,
    obj: Obj | None,
    old: Obj | None,
) -> None:
    """Raise ApiError if a policy or webhook denies a request, or `WebhookCallNeeded`."""
    if matching.has_dynamic_admission(server):
        attrs = matching.build_attributes(pending, kind, operation, obj, old)
        if "ValidatingAdmissionPolicy" not in server.left_out:
            policies.validate(server, pending, attrs)
        if "ValidatingAdmissionWebhook" not in server.left_out:
            webhooks.validate(server, pending, attrs)
