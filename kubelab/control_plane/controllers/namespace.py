"""The namespace controller: delete the contents of a namespace before the namespace itself.

Deleting a namespace only marks it, because `spec.finalizers` contains `kubernetes` until this
controller has emptied it. The controller waits five seconds, so that every API server rejects new
content. It then deletes all pods gracefully, followed by everything else. When nothing remains, it
removes the finalizer through the `finalize` subresource, and the API server deletes the namespace.

In the meantime, the namespace's conditions report the remaining objects and their finalizers. While
an APIService is unavailable, the full contents are unknown, so the namespace is kept.

Upstream: pkg/controller/namespace/deletion/namespaced_resources_deleter.go.
"""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.client.informer import Informer
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.kinds import Kind
from kubelab.api.objects import NOTHING, Arr, Obj, get, key_of, with_
from kubelab.api.rest import Response, build_url
from kubelab.control_plane.controllers.garbagecollector import get_graph_kinds
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.conditions import update_condition
from kubelab.control_plane.controllers.util.pods import is_terminal, is_terminating
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

GRACE_SECONDS = 5
FINALIZER_ESTIMATE_SECONDS = 15
SETTLE_SECONDS = 0.02

# Each condition's type, its reason and message on success, and its reason on failure.
CONDITIONS = (
    (
        "NamespaceDeletionDiscoveryFailure",
        "ResourcesDiscovered",
        "All resources successfully discovered",
        "DiscoveryFailed",
    ),
    (
        "NamespaceDeletionGroupVersionParsingFailure",
        "ParsedGroupVersions",
        "All legacy kube types successfully parsed",
        "",
    ),
    (
        "NamespaceDeletionContentFailure",
        "ContentDeleted",
        "All content successfully deleted, may be waiting on finalization",
        "",
    ),
    (
        "NamespaceContentRemaining",
        "ContentRemoved",
        "All content successfully removed",
        "SomeResourcesRemain",
    ),
    (
        "NamespaceFinalizersRemaining",
        "ContentHasNoFinalizers",
        "All content-preserving finalizers finished",
        "SomeFinalizersRemain",
    ),
)


class NamespaceController(Controller):
    """Deletes the contents of terminating namespaces."""

    name = "namespace"
    subject_kind = "Namespace"
    account = "namespace-controller"
    retries = RetryPolicy(longest_seconds=60)

    def begin(self) -> None:
        self.namespaces = self.watch("v1/Namespace", "on_namespace")
        self.content = {
            row.plural: self.watch(f"{row.api_version}/{row.kind}")
            for row in get_graph_kinds()
            if row.namespaced
        }
        self.services = self.watch("apiregistration.k8s.io/v1/APIService")

    def on_namespace(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a terminating namespace after a five-second delay.

        This controller's own status updates also trigger this handler, so a namespace whose pods
        have a long grace period is checked much sooner than the estimate suggests.
        """
        if new is not None and is_terminating(new):
            self.enqueue_after(key_of(new), GRACE_SECONDS)

    def sync(self, key: str) -> None:
        """Perform the next step: delete the pods, then the other objects, then the finalizer."""
        namespace = self.namespaces.get(key)
        if namespace is None or not is_terminating(namespace):
            return
        finalizers = get(namespace, "spec", "finalizers", default=NOTHING)
        if "kubernetes" not in finalizers:
            return
        content = {plural: informer.list(key) for plural, informer in self.content.items()}
        custom = self._get_custom_informers()
        content |= {name: informer.list(key) for name, informer in custom.items()}
        rest = {plural: objs for plural, objs in content.items() if objs}
        remaining = sum(len(objs) for objs in rest.values())
        stage = {"pods": rest["pods"]} if "pods" in rest else rest
        to_delete = [
            plural for plural, objs in stage.items() if any(not is_terminating(obj) for obj in objs)
        ]
        if to_delete:
            self.note(desired=0, current=remaining)
            self.decide(DecisionReason.EMPTY_NAMESPACE, kinds=", ".join(to_delete))
            for plural in to_delete:
                self._delete_collection({**self.content, **custom}[plural].kind, key)
        elif rest:
            estimate = _estimate_seconds(stage)
            self.note(desired=0, current=remaining)
            self.decide("wait-for-namespace-content", kinds=", ".join(stage))
            self._update_conditions(namespace, stage)
            self.enqueue_after(key, estimate // 2 + 1)
            on, until_ns = subject_of(next(iter(stage.values()))[0]), self.queue.delayed[key][0]
            self.hold(Reason.NAMESPACE_CONTENT, on=on, until_ns=until_ns)
        elif unavailable := self._get_unavailable_group_versions():
            group, _, version = unavailable[0].partition("/")
            on = Subject("APIService", f"{version}.{group}")
            self.hold(Reason.DISCOVERY, on=on)
            self.note(desired=0, current=0)
            self.decide("wait-for-aggregated-api")
            self._update_conditions(namespace, {})
            self.retry()
        else:
            self.note(desired=0, current=0)
            self.decide("finalize-namespace")
            self._delete_collection(kinds.get_by_qualified_name("v1/Event"), key)
            other_finalizers = Arr([name for name in finalizers if name != "kubernetes"])
            done = with_(namespace, ("spec", "finalizers"), other_finalizers)
            self.update(done, "on_finalized", subresource="finalize")

    def _get_custom_informers(self) -> dict[str, Informer]:
        """Return the garbage collector's informers for namespaced custom resources."""
        return {
            name: informer
            for name, informer in self.process.informers.items()
            if informer.kind.namespaced and informer.kind not in kinds.ALL
        }

    def _get_unavailable_group_versions(self) -> list[str]:
        """Return the group versions whose aggregated API server is unavailable."""
        return sorted(
            f"{service['spec']['group']}/{service['spec']['version']}"
            for service in self.services
            for condition in conditions.get_conditions(service)
            if (condition["type"], condition["status"]) == ("Available", "False")
        )

    def _delete_collection(self, kind: Kind, namespace: str) -> None:
        self.request("DELETE", build_url(kind, namespace), "on_content_deleted")

    def on_content_deleted(self, response: Response) -> None:
        """Requeue the namespace shortly, when the caches will reflect the deletions."""
        # A deletion that has failed, as it does behind a broken webhook, is retried with backoff.
        if response.ok or response.status == 404:
            self.enqueue_after(self.key, SETTLE_SECONDS)

    def on_finalized(self, response: Response) -> bool:
        """Requeue the namespace after a conflict instead of treating it as a failure."""
        if response.status == 409:
            self.enqueue_after(self.key, SETTLE_SECONDS)
        return response.status == 409

    def _update_conditions(self, namespace: Obj, rest: dict[str, list[Obj]]) -> None:
        """Update the conditions with the remaining objects and their finalizers."""
        finalizer_counts: dict[str, int] = {}
        for objs in rest.values():
            for obj in objs:
                for finalizer in obj["metadata"].get("finalizers") or ():
                    finalizer_counts[finalizer] = finalizer_counts.get(finalizer, 0) + 1
        informers = {**self.content, **self._get_custom_informers()}
        counts = ", ".join(
            f"{_format_resource(informers[plural].kind)} has {len(objs)} resource instances"
            for plural, objs in sorted(rest.items())
        )
        finalizers = ", ".join(
            f"{name} in {count} resource instances"
            for name, count in sorted(finalizer_counts.items())
        )
        unavailable = self._get_unavailable_group_versions()
        stale = ", ".join(f"{name}: stale GroupVersion discovery: {name}" for name in unavailable)
        texts = {
            "NamespaceDeletionDiscoveryFailure": (
                f"Discovery failed for some groups, {len(unavailable)} failing: unable to "
                "retrieve the "
                f"complete list of server APIs: {stale}"
                if unavailable
                else ""
            ),
            "NamespaceContentRemaining": (
                f"Some resources are remaining: {counts}" if counts else ""
            ),
            "NamespaceFinalizersRemaining": (
                f"Some content in the namespace has finalizers remaining: {finalizers}"
                if finalizers
                else ""
            ),
        }
        status = list(conditions.get_conditions(namespace))
        for type_, reason, message, other in CONDITIONS:
            text = texts.get(type_, "")
            new = {
                "type": type_,
                "status": "True" if text else "False",
                "lastTransitionTime": self.process.timestamp,
                "reason": other if text else reason,
                "message": text or message,
            }
            status = update_condition(status, new)
        changed = with_(namespace, ("status", "conditions"), Arr(status))
        if changed["status"] != namespace.get("status"):
            self.update_status(changed)


def _format_resource(kind: Kind) -> str:
    """Format a resource as the conditions do, such as `pods.` or `deployments.apps`."""
    return f"{kind.plural}.{kind.group}"


def _estimate_seconds(rest: dict[str, list[Obj]]) -> int:
    """Estimate the time remaining from the longest pod grace period, or use a default."""
    grace = max(
        (
            get(pod, "spec", "terminationGracePeriodSeconds", default=30)
            for pod in rest.get("pods", ())
            if not is_terminal(pod)
        ),
        default=0,
    )
    return grace or FINALIZER_ESTIMATE_SECONDS
