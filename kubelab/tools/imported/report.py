"""`c.imported`: a report on how an imported copy differs from the real cluster.

The report covers the whole cluster, and `get_pod_caveats` gives the caveats for a single pod.
Everything is computed on demand.
"""

from __future__ import annotations

from collections.abc import Iterator
from html import escape
from typing import Any, NamedTuple

from kubelab.api import kinds
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, controller_of, get, key_of
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.kernel import SECOND, format_timestamp
from kubelab.sim.templates import format_count
from kubelab.tools.imported import agreement, resource_list
from kubelab.tools.imported.agreement import SchedulerComparison
from kubelab.tools.imported.files import Check
from kubelab.tools.imported.state import ImportSummary

# Scheduling decisions made within this time reflect the imported state.
FIRST_NS = 2 * SECOND
FIELDS_SHOWN = 8


class ReportRow(NamedTuple):
    """One difference from the real cluster, and its consequence."""

    what: str
    said: str


class ImportReport:
    """Describes what was imported, what is not simulated and what is assumed."""

    def __init__(self, facts: ImportSummary, check: Check) -> None:
        self.facts = facts
        self._check = check
        self._agreement: SchedulerComparison | None = None
        self._cluster: Any = None

    def bind_cluster(self, cluster: ClusterLike) -> ImportReport:
        """Bind the report to a cluster or one of its copies, and return it."""
        self._cluster = cluster
        return self

    # Accuracy.

    @property
    def agreement(self) -> SchedulerComparison:
        """How the simulated scheduler's results for pending pods compare with the real ones."""
        if self._agreement is None:
            ours = self._get_first_verdicts()
            self._agreement = agreement.compare_messages(self.facts.messages, ours)
        return self._agreement

    def _get_first_verdicts(self) -> dict[str, str]:
        """Return the simulated scheduler's first message for each imported pod."""
        cluster = self._cluster
        until = cluster.world.epoch + FIRST_NS
        scheduler = cluster.world.components["scheduler"]
        known = {} if scheduler.starting else scheduler.decisions
        first = {key: rows[0] for key, rows in known.items() if rows[0].ns <= until}
        if any(key not in first for key in self.facts.messages):
            # The first decisions have expired or have not been made yet, so replay the start.
            history = cluster.history
            past = history.replay(0) if history.snapshots else history.fork()
            past.settle(FIRST_NS / SECOND)
            known = past.world.components["scheduler"].decisions
            first = {key: rows[0] for key, rows in known.items()}
        return {key: decision.message for key, decision in first.items()}

    # Differences.

    @property
    def rows(self) -> list[ReportRow]:
        """All differences from the real cluster."""
        return [
            *self._iter_missing_rows(),
            *self._iter_inactive_rows(),
            *self._iter_assumption_rows(),
        ]

    def _iter_missing_rows(self) -> Iterator[ReportRow]:
        """Yield a row for everything that was not read."""
        for refusal in self.facts.refused:
            namespace = dict(self.facts.scoped).get(refusal.resource)
            extent = f"read only in namespace {namespace}" if namespace else "could not be listed"
            yield ReportRow(
                refusal.resource, f"{extent}, so {resource_list.get_consequence(refusal.resource)}"
            )
        for kind, count in self.facts.left_out.items():
            yield ReportRow(
                format_count(count, kind),
                "skipped because the kind is unknown or the object is incomplete",
            )
        made_up = [row for row in self.facts.made_up.items() if row[0] != "Lease"]
        if made_up:
            listed = ", ".join(format_count(count, kind) for kind, count in made_up)
            yield ReportRow(listed, "placeholders, inferred from the objects that were read")
        fields = self.get_unknown_fields()
        if fields:
            shown = ", ".join(fields[:FIELDS_SHOWN])
            more = len(fields) - FIELDS_SHOWN
            shown += f" and {more} more" if more > 0 else ""
            yield ReportRow(
                format_count(len(fields), "unknown field"), f"preserved but ignored: {shown}"
            )

    def _iter_inactive_rows(self) -> Iterator[ReportRow]:
        """Yield a row for everything that is present but inactive or behaves differently."""
        read = self.facts.read
        for kind in self.facts.custom:
            yield ReportRow(
                format_count(read[kind], kind), "stored, but their controller does not run"
            )
        if read.get("HorizontalPodAutoscaler"):
            what = format_count(read["HorizontalPodAutoscaler"], "HorizontalPodAutoscaler")
            yield ReportRow(what, "inactive, because resource usage is unknown")
        if read.get("MutatingWebhookConfiguration"):
            yield ReportRow(
                "mutating webhooks", "not called; new pods copy sidecars from existing replicas"
            )
        if read.get("ValidatingWebhookConfiguration"):
            yield ReportRow(
                "validating webhooks", "not called; they may reject what is admitted here"
            )
        for name, count in self.facts.schedulers.items():
            yield ReportRow(
                f"scheduler {name}",
                f"not simulated; responsible for {format_count(count, 'pending pod')}",
            )
        if self.facts.autoscaler:
            yield ReportRow(
                self.facts.autoscaler, "not simulated; try `kubelab what-if add` instead"
            )

    def _iter_assumption_rows(self) -> Iterator[ReportRow]:
        """Yield a row for each assumption."""
        yield ReportRow("images", "not run; new pods are assumed to behave like existing replicas")
        if self.facts.failing:
            what = format_count(self.facts.failing, "failing pod")
            yield ReportRow(what, "assumed to keep failing, because the cause cannot be simulated")

    def get_pod_caveats(self, pod: Obj) -> tuple[str, ...]:
        """Return the caveats that apply to a diagnosis of one pod."""
        caveats = []
        scheduler = get(pod, "spec", "schedulerName", default="default-scheduler")
        waits = not get(pod, "spec", "nodeName")
        if waits and scheduler in self.facts.schedulers:
            caveats.append(f"kubelab does not simulate the scheduler {scheduler}.")
        elif waits and self.facts.autoscaler:
            caveats.append(f"{self.facts.autoscaler} may add a node; try `kubelab what-if add`.")
        claims = any("persistentVolumeClaim" in row for row in get(pod, "spec", "volumes") or ())
        if waits and claims:
            for refusal in self.facts.refused:
                if refusal.resource.startswith("persistentvolume"):
                    price = resource_list.get_consequence(refusal.resource)
                    caveats.append(f"Could not list {refusal.resource}, so {price}.")
        return tuple(dict.fromkeys(caveats))

    def get_unknown_fields(self) -> list[str]:
        """Return the paths of unknown fields, checking one object per template."""
        seen: dict[tuple[str, str], None] = {}
        unknown: dict[str, None] = {}
        moment = self._cluster.moment()
        for kind in self.facts.read:
            row = kinds.resolve(kind)
            for obj in moment.list(kind) if row is not None else ():
                owner = controller_of(obj)
                part = (kind, str(owner["uid"]) if owner else key_of(obj))
                if part not in seen:
                    seen[part] = None
                    paths = (warning.split('"')[1] for warning in self._check(row, obj)[1])
                    unknown.update((f"{kind} {path}", None) for path in paths)
        return list(unknown)

    # Formatting.

    def __str__(self) -> str:
        read, facts = self.facts.read, self.facts
        others = sum(read.values()) - read.get("Pod", 0) - read.get("Node", 0)
        version = f" {facts.version}" if facts.version else ""
        head = (
            f"Kubernetes{version} as of {format_timestamp(facts.now)}: "
            f"{format_count(read['Node'], 'node')}, "
            f"{format_count(read.get('Pod', 0), 'pod')} and {format_count(others, 'other object')}."
        )
        rows = self.rows
        width = min(max(len(row.what) for row in rows), 40)
        lines = [f"  {row.what:<{width}}  {row.said}" for row in rows]
        agrees = self._format_agreement()
        return escape_controls(
            "\n".join([head, agrees, "Differences from the real cluster:", *lines])
        )

    def _format_agreement(self) -> str:
        agreement = self.agreement
        if not agreement.verdicts:
            return "No pods were waiting to be scheduled."
        text = f"Compared with the real scheduler, the simulation {agreement} pending pods."
        for one in agreement.others:
            text += f"\n  {one.pod}: {'; '.join(one.differs)}"
        return text

    __repr__ = __str__

    def _repr_html_(self) -> str:
        head, _, rest = str(self).partition("\n")
        intro = rest.partition("\nDifferences from")[0]
        rows = "".join(
            f"<tr><td>{escape(row.what)}</td><td>{escape(row.said)}</td></tr>" for row in self.rows
        )
        return (
            f"<p>{escape(head)}<br>{escape(intro).replace(chr(10), '<br>')}</p>"
            f"<table><thead><tr><th>Difference</th><th>In the simulation</th></tr></thead>"
            f"<tbody>{rows}</tbody></table>"
        )
