"""What still fails after a repair, and which fault has to be repaired first.

Other endings leave earlier failures to their details. After a repair, they are the answer. In a
task, finding the remaining fault is the learner's job.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.errors import ETCD_TIMEOUT_SECONDS
from kubelab.explain.endings.comparison import Comparison, is_system
from kubelab.explain.endings.record import Effect, EffectKind, Ending, Fact, Stall
from kubelab.explain.endings.remedies import REPAIRS
from kubelab.explain.endings.stalls import find_blocker
from kubelab.explain.health.faults import find_slow_disk, name_component
from kubelab.explain.health.problems import Problem, Problems, build_problem
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.sim.records.reason_names import Reason


def is_repair(story: Comparison, effects: Sequence[Effect], new_faults: Sequence[Problem]) -> bool:
    """Check whether an action was meant to end a fault or a problem, or has ended one."""
    problems = story.now.problems
    if problems.hides_causes or problems.outages.unstarted:
        return False
    if story.find_earlier_problem(DNS_SERVICE) and any(map(is_system, story.writes)):
        # CoreDNS is repaired through the API, and another fault can keep that from taking effect.
        return True
    # A fault that has only grown counts as one that has ended and a new one.
    has_ended = not new_faults and any(one.kind is EffectKind.REPAIRED for one in effects)
    return story.undoes_fault or has_ended


def find_api_failure(story: Comparison, *, is_repair: bool) -> Stall | None:
    """Return why the user's writes fail, unless the story of a new fault says that already."""
    problems, outages = story.now.problems, story.now.problems.outages
    if problems.hides_causes or not (problems.has_api and problems.faults):
        return None
    if blocker := find_blocker(problems, "apiserver"):
        return Stall(blocker, Fact("no writes")) if is_repair else None
    if is_repair and (disk := find_slow_disk(outages, ETCD_TIMEOUT_SECONDS)):
        return Stall(build_problem(disk.subject, disk.reason, disk.text), Fact("slow writes"))
    if outages.groups and (is_repair or story.is_fault):
        return _find_stranded_client(problems)
    return None


def _find_stranded_client(problems: Problems) -> Stall | None:
    """Recognize that kubectl keeps to an API server that responds, but cannot use etcd."""
    world, outages = problems.cluster.world, problems.outages
    client = world.components["you"]
    order = [*client.servers[client.server :], *client.servers]
    server = next((name for name in order if name not in outages.stopped), None)
    if server is None or not outages.members or outages.has_quorum(server):
        return None
    fact = Fact("stranded", {"server": name_component(server, world)})
    return Stall(problems.blame_partition(), fact)


def find_first_repair(story: Comparison, ending: Ending) -> Problem | None:
    """Return the fault that would keep the repair of the headline's fault from helping."""
    problem, problems = ending.headline.problem, story.now.problems
    if problem is None or problem.root.reason not in REPAIRS or problems.hides_causes:
        return None
    # A node's pods return with new addresses, which only the controller manager can publish.
    needs_manager = problem.root.reason == Reason.POWERED_OFF or ending.stalls
    blocker = find_blocker(problems, "controller-manager" if needs_manager else "apiserver")
    return blocker if blocker and blocker.remedy != problem.remedy else None
