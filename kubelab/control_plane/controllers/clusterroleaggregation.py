"""ClusterRole aggregation: build a role's rules from all the roles with matching labels.

This controller writes the `rules` of each ClusterRole that has an `aggregationRule`. An extension
that adds a new kind can therefore extend `view` or `edit` by installing a small role with the right
label.

Invariants: rules are ordered by role name and contain no duplicates, and a role never aggregates
itself.

Upstream: pkg/controller/clusterroleaggregation, which uses server-side apply instead of an update.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.objects import NOTHING, Arr, Obj, get, key_of, labels_of, name_of, with_
from kubelab.api.selectors import compile_selector

KIND = "rbac.authorization.k8s.io/v1/ClusterRole"
AGGREGATED = "aggregated"


def is_aggregated(role: Obj) -> bool:
    """Check whether a role has an aggregation rule."""
    return role.get("aggregationRule") is not None


def index_by_aggregation(role: Obj) -> str:
    """Index the roles that have an aggregation rule."""
    return AGGREGATED if is_aggregated(role) else ""


class ClusterRoleAggregationController(Controller):
    """Keeps the rules of aggregated ClusterRoles up to date."""

    name = "clusterrole-aggregation"
    subject_kind = "ClusterRole"
    account = "clusterrole-aggregation-controller"

    def begin(self) -> None:
        self.roles = self.watch(KIND, "on_role")
        self.roles.index(AGGREGATED, index_by_aggregation)

    def on_role(self, old: Obj | None, new: Obj | None) -> None:
        """Queue every aggregated role, because a change to any role can affect them."""
        if new is not None and is_aggregated(new):
            self.enqueue(key_of(new))
        for role in self.roles.get_by_index(AGGREGATED, AGGREGATED):
            self.enqueue(key_of(role))

    def sync(self, key: str) -> None:
        """Update a role's rules if they differ from those of its source roles."""
        role = self.roles.get(key)
        if role is None or not is_aggregated(role):
            return
        rules = self._collect_rules(role)
        current_rules = role.get("rules") or NOTHING
        self.note(desired=len(rules), current=len(current_rules), act="—")
        if list(current_rules) != rules:
            self.decide("aggregate-rules")
            self.update(with_(role, ("rules",), Arr(rules)))

    def _collect_rules(self, role: Obj) -> list[Obj]:
        rules: list[Obj] = []
        for selector in get(role, "aggregationRule", "clusterRoleSelectors", default=NOTHING):
            compiled = compile_selector(selector)
            for source in sorted(self.roles, key=name_of):
                if name_of(source) != name_of(role) and compiled.matches(labels_of(source)):
                    rules += [rule for rule in source.get("rules") or () if rule not in rules]
        return rules
