"""The resource quota controller: recalculate the usage of each ResourceQuota.

Admission rejects requests that would exceed a quota, and increments its usage immediately. This
controller recalculates usage from the existing objects when a quota changes, when a counted object
is deleted or finishes, and every five minutes. The status contains the last observed limits and the
usage of each. A custom resource is counted while its definition is established.

Upstream: pkg/controller/resourcequota and pkg/quota/v1/evaluator/core. Device requests are not
counted.
"""

from __future__ import annotations

from fractions import Fraction

from kubelab.api import kinds, quantity
from kubelab.api.client.controller import DEFINITION, Controller
from kubelab.api.client.informer import Informer
from kubelab.api.helpers.quotas import (
    find_counted_kind,
    get_object_usage,
    get_pod_usage,
    get_usage_suffix_family,
    is_pod,
    matches_scopes,
)
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, name_of, namespace_of, with_
from kubelab.control_plane.controllers.util.pods import is_terminal
from kubelab.sim.kernel import SECOND, parse_timestamp

PERIOD_SECONDS = 300.0


class ResourceQuotaController(Controller):
    """Maintains status.used of every quota."""

    name = "resourcequota"
    subject_kind = "ResourceQuota"
    account = "resourcequota-controller"

    def begin(self) -> None:
        self.sources: dict[str, Informer] = {}
        self.definitions: Informer | None = None
        self.quotas = self.watch("v1/ResourceQuota", "on_quota")
        self.enqueue_after("(all)", PERIOD_SECONDS, background=True)

    def on_quota(self, old: Obj | None, new: Obj | None) -> None:
        """Start watching the kinds that a quota limits, and queue it if its usage is stale."""
        if new is None:
            return
        for resource in get(new, "spec", "hard", default=EMPTY):
            if find_counted_kind(resource, kinds.ALL):
                self._get_informer(resource)
            elif self.definitions is None:
                self.definitions = self.watch(DEFINITION, "on_definition")
        if old is None or old.get("spec") != new.get("spec") or not get(new, "status", "used"):
            self.enqueue(key_of(new))

    def on_definition(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the quotas that count a custom resource whose definition has changed."""
        resource = f"count/{name_of(new or old)}"
        for quota in self.quotas:
            if resource in get(quota, "spec", "hard", default=EMPTY):
                self.enqueue(key_of(quota))

    def _get_informer(self, resource: str) -> Informer | None:
        """Watch the kind that a quota resource counts, or return None if it is not served."""
        kind = find_counted_kind(resource, self.process.iter_served_kinds())
        if kind is None:
            return None
        if kinds.find(kind.api_version, kind.kind):
            informer = self.process.informer(f"{kind.api_version}/{kind.kind}")
        else:
            informer = self.process.custom_informer(kind)
        # A definition that was deleted and created again has a new informer.
        if self.sources.get(kind.resource) is not informer:
            self.sources[kind.resource] = informer
            informer.add_event_handler(f"controllers.{self.name}.on_counted")
        return informer

    def on_counted(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the quotas that a change to a counted object may affect."""
        obj = new if new is not None else old
        grew = old is None or (new is not None and old.get("spec") != new.get("spec"))
        ended = new is None or (
            new["apiVersion"] == "v1" and new["kind"] == "Pod" and is_terminal(new)
        )
        if grew or ended:
            for quota in self.quotas.list(namespace_of(obj)):
                self.enqueue(key_of(quota))

    def sync(self, key: str) -> None:
        """Recalculate the usage of one quota, or queue all quotas for a periodic resync."""
        if key == "(all)":
            for quota in self.quotas:
                self.enqueue(key_of(quota))
            # The resync has no action of its own, because each quota reports its own changes.
            self.note(act="—")
            self.enqueue_after("(all)", PERIOD_SECONDS, background=True)
            return
        resource_quota = self.quotas.get(key)
        if resource_quota is None:
            return
        hard = get(resource_quota, "spec", "hard", default=EMPTY)
        informers = {resource: self._get_informer(resource) for resource in sorted(hard)}
        # Kinds that are not served are not counted.
        sources = {resource: one for resource, one in informers.items() if one is not None}
        if not all(source.synced for source in sources.values()):
            self.enqueue_after(key, 0.05)
            return
        used = {
            resource: self._calculate_usage(resource_quota, resource, source)
            for resource, source in sources.items()
        }
        status = freeze({"hard": dict(hard), "used": used})
        self.note(desired=dict(hard), current=used, act="—")
        if status != resource_quota.get("status"):
            self.decide("update-quota-usage")
            self.update_status(with_(resource_quota, ("status",), status))

    def _is_exempt_pod(self, pod: Obj) -> bool:
        """Check whether a pod has finished or is past its deletion grace period."""
        metadata = pod["metadata"]
        if is_terminal(pod) or not metadata.get("deletionTimestamp"):
            return is_terminal(pod)
        grace = metadata.get("deletionGracePeriodSeconds") or 0
        return self.process.now > parse_timestamp(metadata["deletionTimestamp"]) + grace * SECOND

    def _calculate_usage(self, quota: Obj, resource: str, source: Informer) -> str:
        total, family = Fraction(0), quantity.DECIMAL
        for obj in source.list(namespace_of(quota)):
            if not matches_scopes(source.kind, obj, quota):
                continue
            if not total:
                family = get_usage_suffix_family(obj, resource)
            if not is_pod(source.kind):
                total += get_object_usage(obj, resource)
            elif resource.startswith("count/") or not self._is_exempt_pod(obj):
                total += get_pod_usage(obj, resource)
        return quantity.format_quantity(total, family)
