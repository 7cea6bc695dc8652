"""Put the four parts of an ending together."""

from __future__ import annotations

__lazy_modules__ = ["kubelab.explain.checkup.remedies"]

from collections.abc import Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.links.record import Grade, Miss
from kubelab.explain.apps.reach import ActionReach
from kubelab.explain.checkup.findings import list_keys
from kubelab.explain.checkup.record import Concern
from kubelab.explain.checkup.remedies import offer_mends
from kubelab.explain.endings import components, remedies, repairs, standing
from kubelab.explain.endings.administration import iter_administration_effects
from kubelab.explain.endings.causes import find_clues, find_ending_miss, find_other_clues
from kubelab.explain.endings.change import find_change
from kubelab.explain.endings.comparison import Comparison, State, find_action
from kubelab.explain.endings.connections import Prober
from kubelab.explain.endings.drains import add_drain_facts, iter_drain_effects
from kubelab.explain.endings.effects import list_effects
from kubelab.explain.endings.node_groups import find_node_scaling
from kubelab.explain.endings.own_edits import add_edits
from kubelab.explain.endings.record import (
    KEPT,
    LOSSES,
    Clients,
    Connection,
    Effect,
    EffectKind,
    Ending,
    Fact,
    Rank,
    Reach,
    Traffic,
)
from kubelab.explain.endings.scaling import iter_idle_autoscalers, iter_scaling_effects
from kubelab.explain.endings.stalls import list_stalls
from kubelab.explain.endings.storage import list_data_effects
from kubelab.explain.endings.traffic import EndpointHistory, is_own_outage, split_traffic
from kubelab.explain.endings.wording import MAX_LISTED
from kubelab.explain.health.links.mends import Mend
from kubelab.explain.health.links.wording import describe_miss
from kubelab.explain.health.problems import Problem, RootCause
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.namesakes import find_homes
from kubelab.explain.wording.preemptions import find_preemption
from kubelab.sim.records.reason_names import Reason


def _find_internal_error(story: Comparison, ending: Ending) -> tuple[Fact, ...]:
    """Return the fault of kubelab that has made the user's own request fail, if there is one."""
    if story.action is None or not ending.change.is_failed_request:
        return ()
    errors = [one for one in story.cluster.world.internal_errors if one.ns >= story.action.ns]
    return tuple(
        Fact("setting", {"text": one.located_cause, "is_recorded": True}) for one in errors[-1:]
    )


def _list_deciders(
    story: Comparison, effects: list[Effect], traffic: Traffic | None, concerns: Sequence[Concern]
) -> list[Effect]:
    """Return the effects of disks and autoscalers. Only a loss leads whatever else has happened."""
    results = [one for one in effects if one.rank is Rank.APP]
    is_crowded = len(results) > MAX_LISTED or find_preemption(story.milestones) is not None
    has_failed = traffic is not None and traffic.failed > 0
    repaired = {one.subject for one in results if one.kind is EffectKind.REPAIRED}
    disks, deciders = list_data_effects(story), list[Effect]()
    if all(one.facts[0].name != "files elsewhere" for one in disks):
        deciders += standing.iter_data_losses(story, concerns)
    left = {one.subject for one in deciders}
    for one in (*disks, *iter_scaling_effects(story)):
        if one.subject in left and one.facts[0].name in (*KEPT, "empty disk"):
            # That loss says where the data is, and that the app no longer has it.
            continue
        name = one.facts[0].name
        is_minor = is_crowded or (name in KEPT and (has_failed or bool(repaired - {one.subject})))
        deciders.append(one._replace(rank=Rank.ASIDE) if is_minor and name not in LOSSES else one)
    return deciders


def _demote_old_blocks(story: Comparison, effects: list[Effect], clients: Clients) -> Clients:
    """Keep a connection that a policy has always dropped from displacing a new harm."""

    def is_old(one: Connection) -> bool:
        root = one.problem.root if one.problem else None
        if root is None or root.reason != Reason.DENIED or not story.before.find(root.subject):
            return False
        return one.before is Reach.NONE or (one.before is Reach.UNTESTED and not one.has_called)

    has_harm = clients.has_outage or not all(map(is_old, clients.lost))
    results = (one for one in effects if one.rank <= Rank.APP)
    if not (has_harm or any(one.kind in (EffectKind.BROKEN, EffectKind.GONE) for one in results)):
        return clients
    connections = (
        one._replace(is_news=False, rank=Rank.ASIDE) if is_old(one) else one
        for one in clients.connections
    )
    return clients._replace(connections=tuple(connections))


class EndingBuilder:
    """Builds the ending of one story, and keeps its experiments' results while time passes."""

    def __init__(self, start: int, reach: ActionReach) -> None:
        self.reach = reach
        self.start, self.endpoints = start, EndpointHistory()
        self._before: State | None = None
        # The probes are repeated only when what they depend on has changed.
        self._probed: object = None
        self._clients = Clients()
        self._helpful: dict[RootCause, bool] = {}
        self._mends: dict[object, tuple[Mend, ...]] = {}

    def build(
        self, cluster: ClusterLike, milestones: Sequence[Milestone], repeated: Milestone | None
    ) -> Ending:
        """Return the ending as it stands now. `repeated` is what keeps happening, if anything."""
        action = find_action(cluster, self.start)
        if action and self._before is None:
            self._before = State(cluster, self.start - 1)
        elif action and self._before:
            # etcd may have compacted that revision since it was last read.
            self._before.problems.stored.moment = cluster.at(event=self.start - 1)
        before = self._before if action else None
        story = Comparison(cluster, action, before, milestones, self.reach)
        new_faults, old_faults = components.split_faults(story)
        effects, earlier = list_effects(story), []
        for trouble in story.list_troubles():
            if story.is_unchanged(trouble):
                earlier.append(trouble)
            else:
                effects.append(Effect(EffectKind.BROKEN, trouble.subject, problem=trouble))
        effects += components.iter_effects(story, new_faults)
        effects += iter_administration_effects(story)
        effects += iter_idle_autoscalers(story)
        traffic, other_traffic = split_traffic(story)
        concerns = standing.list_concerns(story)
        effects += _list_deciders(story, effects, traffic, concerns)
        preemption = find_preemption(milestones) if action else None
        if not preemption:
            effects += list(iter_drain_effects(story, effects))
        cause = self.endpoints.find_interruption(story, traffic)
        is_repair = repairs.is_repair(story, effects, new_faults)
        clients = self._probe(story, new_faults, is_repair=is_repair)._replace(
            traffic=traffic,
            interruption=cause,
            other_traffic=other_traffic,
            downtime=self.endpoints.find_downtime(story),
        )
        if (
            action
            and traffic
            and is_own_outage(story.now.problems.stored.moment, traffic, milestones)
        ):
            clients = clients._replace(has_outage=True)
        clients = _demote_old_blocks(story, effects, clients)
        change = add_drain_facts(story, find_change(story, repeated))
        has_recovered = traffic and not (traffic.failing_share or traffic.has_stopped)
        if action and traffic and traffic.failed and has_recovered and change.rank is Rank.CHANGE:
            # What a load has left broken matters more than the requests that it lost on the way.
            if action.target != "load" and any(one.rank is Rank.BROKEN for one in effects):
                # Since requests succeed now, what is still broken would be taken for the cause.
                change = change._replace(subject=None, rank=Rank.INTERRUPTION)
        ending = Ending(change, tuple(effects), clients, (*earlier, *old_faults), concerns=concerns)
        ending = ending._replace(hides_causes=story.now.problems.hides_causes)
        ending = ending._replace(preemption=preemption)
        has_failed = change.is_failed_request or bool(traffic and traffic.failing_share)
        ending = ending._replace(stalls=list_stalls(story, clients, has_failed=has_failed))
        if story.now.problems.has_api:
            ending = ending._replace(homes=find_homes(story.now.problems.stored.moment))
        ending = ending._replace(missed=standing.find_missed_repair(story, ending))
        ending = ending._replace(clues=find_clues(story, ending.missed or ending.headline))
        ending = ending._replace(clues=_find_internal_error(story, ending) or ending.clues)
        ending = ending._replace(other_clues=find_other_clues(story, ending))
        ending = ending._replace(
            node_scaling=find_node_scaling(story),
            api_failure=repairs.find_api_failure(story, is_repair=is_repair),
            first_repair=repairs.find_first_repair(story, ending),
            replaces_partition=components.has_replaced_partition(story),
        )
        if miss := find_ending_miss(story, ending) or standing.find_link(story, ending):
            ending = ending._replace(miss=miss, mends=self._try_mends(story, miss, ending.concerns))
        ending = ending._replace(standing=standing.choose_standing(story, ending))
        ending = add_edits(story, ending)
        ending = ending._replace(restore=remedies.find_restore(story, ending))
        return ending._replace(has_remedy=self._try_remedy(cluster, ending))

    def _probe(self, story: Comparison, new_faults: list[Problem], *, is_repair: bool) -> Clients:
        own = [
            one
            for one in story.milestones
            if not story.keeps_old_trouble(story.get_owner(one.subject))
        ]
        inputs = len(own), story.cluster.world.differences.list_all()
        if inputs != self._probed:
            prober = Prober(story, new_faults, is_repair=is_repair)
            self._probed, self._clients = inputs, prober.test()
        return self._clients

    def _try_mends(
        self, story: Comparison, miss: Miss, concerns: Sequence[Concern]
    ) -> tuple[Mend, ...]:
        key = describe_miss(miss), frozenset(list_keys(concerns))
        if key not in self._mends:
            offers = offer_mends(story.now.problems, miss, concerns)
            self._mends[key] = tuple(one.mend for one in offers)
        return self._mends[key]

    def _try_remedy(self, cluster: ClusterLike, ending: Ending) -> bool:
        problem = ending.headline.problem
        if problem is None or ending.headline.rank > Rank.BROKEN:
            return False
        if ending.miss and ending.miss.grade is Grade.LIKELY:
            # The usual remedy would create an object for the slip, and not what was meant.
            return False
        if ending.first_repair:
            return bool(ending.first_repair.remedy and problem.remedy)
        cause = problem.root_cause
        if cause not in self._helpful:
            self._helpful[cause] = remedies.is_helpful(cluster, problem)
        return self._helpful[cause]
