"""Turn what the user most likely meant into remedies, which go before the smallest changes.

`explain/checkup/remedies.py` chooses and tries them.
"""

from __future__ import annotations

from functools import cached_property

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.helpers.links.record import Miss
from kubelab.api.objects import EMPTY, Obj, freeze, get, name_of, namespace_of, uid_of
from kubelab.api.patching.patch import apply_json_patch
from kubelab.api.patching.strategic import create_three_way_merge_patch
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.checkup.record import Concern, find_app
from kubelab.explain.checkup.remedies import TriedMend, find_restore, offer_mends
from kubelab.explain.checkup.restores import has_past
from kubelab.explain.checkup.trials import Verdict
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.mends import list_mends
from kubelab.explain.health.links.walk import can_tell, find_miss
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.holds import find_subject
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.tools.oncall.remedies import Remedy
from kubelab.tools.oncall.steps import CommandStep


class LikelyRemedies:
    """The remedies for one moment. Each is tried once, however many objects it would help."""

    def __init__(self, problems: Problems) -> None:
        self.problems = problems
        self._tried: dict[object, list[TriedMend]] = {}

    @cached_property
    def concerns(self) -> list[Concern]:
        return run_checkup(self.problems)

    def list_for(self, obj: Obj, miss: Miss | None) -> list[Remedy]:
        """Return the way back to an earlier value, and then the corrections of a slip."""
        if not can_tell(self.problems):
            return []
        mends = self._list_corrections(miss) if miss else []
        restores = self._list_restores(obj) if has_past(self.problems) else []
        remedies = (self._build(obj, one) for one in (*restores, *mends) if one.mend.commands)
        return list({one.command: one for one in remedies}.values())

    def list_for_pending(self, pod: Obj) -> list[Remedy]:
        """Return those remedies for a Pending pod after which a fork has placed it."""
        miss = find_miss(self.problems, self.problems.find_for(pod))
        return [one for one in self.list_for(pod, miss) if one.nodes]

    def _list_corrections(self, miss: Miss) -> list[TriedMend]:
        key = describe_miss(miss)
        if key not in self._tried and list_mends(self.problems, miss):
            self._tried[key] = offer_mends(self.problems, miss, self.concerns, is_asked=True)
        return self._tried.get(key, [])

    def _list_restores(self, obj: Obj) -> list[TriedMend]:
        app = find_app(self.problems.stored, get_subject(obj))
        parts = (part for one in self.concerns for part in one.parts)
        own = [one for one in parts if app in one.about]
        concern = min(own, key=lambda one: (one.key.app != app, one.is_quiet), default=None)
        if concern is None:
            return []
        if (concern.root, "restore") not in self._tried:
            restore = find_restore(self.problems, concern, self.concerns)
            self._tried[concern.root, "restore"] = [restore] if restore else []
        return self._tried[concern.root, "restore"]

    def _build(self, obj: Obj, tried: TriedMend) -> Remedy:
        """Return the remedy for an object. That of a Secret has no `patch`."""
        (mend, trial), moment = tried, self.problems.stored.moment
        assert mend.target is not None
        kind, key = mend.target
        old, patch = find_subject(moment, mend.target), EMPTY
        if old and kind != "Secret":
            new = apply_json_patch(old, freeze(list(mend.patch)))
            patch = create_three_way_merge_patch(old, new, old)
        nodes: set[str] = set()
        is_pending = obj["kind"] == "Pod" and not get(obj, "spec", "nodeName")
        # Scaling back does not place a pod, but does without it.
        if trial and is_pending and not mend.is_scaling:
            earlier, later = _list_placed(moment, obj), _list_placed(trial.fork.moment(), obj)
            # A restored template may be that of the pods which still run.
            new_pods = later.keys() - earlier.keys() or (later if mend.is_fix else ())
            nodes = {later[uid] for uid in new_pods}
        # In a large rollout or a copy of a real cluster, only the scheduler's part can be tested.
        is_limited = trial is not None and trial.verdict is Verdict.UNTRIED
        is_fix = mend.is_fix or (
            bool(nodes) and (is_limited or self.problems.cluster.imported is not None)
        )
        return Remedy(
            mend.clause,
            f"{kind.lower()}/{key.rpartition('/')[2]}",
            patch,
            " && ".join(mend.commands),
            tuple(sorted(nodes, key=get_natural_sort_key)),
            0,
            tuple(map(CommandStep, mend.commands)),
            is_guess=not is_fix,
        )


def _list_placed(moment: SnapshotLike, pod: Obj) -> dict[str, str]:
    """Return the node of each pod of a pod's app, by UID."""
    app = get_workload(pod) or name_of(pod)
    pods = moment.list("Pod", namespace_of(pod))
    own = (one for one in pods if (get_workload(one) or name_of(one)) == app)
    return {uid_of(one): node for one in own if (node := get(one, "spec", "nodeName"))}
