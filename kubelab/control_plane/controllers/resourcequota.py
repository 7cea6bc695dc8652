"""The resource quota controller: recalculate the usage of each ResourceQuota.

Admission rejects requests that would exceed a quota, and increments its usage immediately. This
controller recalculates usage from the existing objects when a quota changes, when a counted object
is deleted or finishes, and every five minutes. The status contains the last observed limits and the
usage of each.

Upstream: pkg/controller/resourcequota and pkg/quota/v1/evaluator/core. Device requests are not
counted.
"""

from __future__ import annotations

from fractions import Fraction

from kubelab.api import quantity
from kubelab.api.client.controller import Controller
from kubelab.api.client.informer import Informer
from kubelab.api.helpers.quotas import (
    get_kind_for_resource,
    get_object_usage,
    get_pod_usage,
    get_usage_suffix_family,
    matches_scopes,
)
from kubelab.api.objects import EMPTY, Obj, freeze, get, key_of, namespace_of, with_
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
        self.quotas = self.watch("v1/ResourceQuota", "on_quota")
        self.enqueue_after("(all)", PERIOD_SECONDS, background=True)

    def on_quota(self, old: Obj | None, new: Obj | None) -> None:
        """Start watching the kinds that a quota limits, and queue it if its usage is stale."""
        if new is None:
            return
        for resource in get(new, "spec", "hard", default=EMPTY):
            self._get_informer(get_kind_for_resource(resource))
        if old is None or old.get("spec") != new.get("spec") or not get(new, "status", "used"):
            self.enqueue(key_of(new))

    def _get_informer(self, kind: str) -> Informer | None:
        if kind and kind not in self.sources:
            self.sources[kind] = self.watch(kind, "on_counted")
        return self.sources.get(kind)

    def on_counted(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the quotas that a change to a counted object may affect."""
        obj = new if new is not None else old
        grew = old is None or (new is not None and old.get("spec") != new.get("spec"))
        ended = new is None or (obj["kind"] == "Pod" and is_terminal(new))  # type: ignore[index]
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
        sources = [self._get_informer(get_kind_for_resource(resource)) for resource in hard]
        if not all(source is None or source.synced for source in sources):
            self.enqueue_after(key, 0.05)
            return
        used = {
            resource: self._calculate_usage(resource_quota, resource)
            for resource in sorted(hard)
            # Kinds that are not served are not counted.
            if get_kind_for_resource(resource)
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

    def _calculate_usage(self, quota: Obj, resource: str) -> str:
        source = self._get_informer(get_kind_for_resource(resource))
        if source is None:
            return "0"
        total, family = Fraction(0), quantity.DECIMAL
        for obj in source.list(namespace_of(quota)):
            if not total:
                family = get_usage_suffix_family(obj, resource)
            if obj["kind"] != "Pod":
                total += get_object_usage(obj, resource)
            elif resource.startswith("count/"):
                total += 1
            elif not self._is_exempt_pod(obj) and matches_scopes(obj, quota):
                total += get_pod_usage(obj, resource)
        return quantity.format_quantity(total, family)
