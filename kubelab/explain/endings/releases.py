"""What a release's ending adds: a deadline that has passed, and what a rollback left alone."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get, without
from kubelab.control_plane.controllers.deployment.progress import TIMED_OUT
from kubelab.explain.apps.config_places import list_sources, name_source
from kubelab.explain.endings import configuration
from kubelab.explain.endings.comparison import App, Comparison
from kubelab.explain.endings.record import Fact
from kubelab.explain.health.inference import get_subject
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.sim.records.reason_names import Reason

DESIRED_REPLICAS = ("metadata", "annotations", "deployment.kubernetes.io/desired-replicas")
TEMPLATE_HASH = ("metadata", "labels", "pod-template-hash")


def has_missed_deadline(obj: Obj) -> bool:
    """Check for a passed deadline, unless the condition is about an earlier spec."""
    is_observed = get(obj, "status", "observedGeneration") == get(obj, "metadata", "generation")
    return is_observed and get_condition(obj, "Progressing").get("reason") == TIMED_OUT


def is_rolled_back(story: Comparison, app: App) -> bool:
    write = story.writes.get(app.subject)
    return write is not None and write.kind is MilestoneKind.USER_ROLLED_BACK


def list_release_facts(story: Comparison, app: App) -> list[Fact]:
    """Return what explains an app's state, apart from the number and the health of its pods."""
    facts = []
    if app.problem and app.problem.reason == Reason.ROLLOUT and has_missed_deadline(app.obj):
        seconds = get(app.obj, "spec", "progressDeadlineSeconds")
        facts.append(Fact("deadline passed", {"seconds": seconds}))
    if not is_rolled_back(story, app):
        return [*facts, *configuration.list_app_facts(story, app), *_iter_probe_wait(story, app)]
    kept = [*_iter_kept_values(story, app), *_iter_kept_size(story, app)]
    kept = kept or list(_iter_kept_objects(story, app))
    if len(kept) > 1:
        kept = [Fact("both", {"first": kept[0], "second": kept[-1]})]
    return [*facts, Fact("rollback kept", {"kept": kept[0]}) if kept else Fact("rollback")]


def _iter_probe_wait(story: Comparison, app: App) -> Iterator[Fact]:
    """Yield that a finished rollout was keeping old pods when new ones passed their probe."""
    if app.problem:
        return
    pods = set(map(get_subject, app.active))
    for one in story.milestones:
        if one.kind is MilestoneKind.READY and one.subject in pods and one.values.get("is_probed"):
            holds = story.cluster.world.holds.list_open(one.event)
            if any(
                (hold.reason, hold.subject) == (Reason.MAX_UNAVAILABLE, app.subject)
                for hold in holds
            ):
                yield Fact("paced by probe", {"count": len(pods)})
                return


def _iter_kept_values(story: Comparison, app: App) -> Iterator[Fact]:
    values = configuration.list_values(story, app, is_rollback=True)
    changed = {(one.source, one.key): one for one in values if one.is_changed}
    for (source, key), one in changed.items():
        if stored := story.now.find(source):
            is_whole = one.text and one.text == get(stored, "data", key)
            names = {"source": name_source(source), "key": key, "text": one.text}
            yield Fact("kept value" if is_whole else "kept change", names)


def _iter_kept_size(story: Comparison, app: App) -> Iterator[Fact]:
    """Yield the number of replicas, if the restored revision had another."""
    replicas = get(app.obj, "spec", "replicas")
    for one in story.before.problems.stored.list_owned(app.obj):
        template = without(get(one, "spec", "template") or Obj(), TEMPLATE_HASH)
        is_restored = template == get(app.obj, "spec", "template")
        if is_restored and get(one, *DESIRED_REPLICAS) not in (None, str(replicas)):
            yield Fact("kept size", {"count": replicas})


def _iter_kept_objects(story: Comparison, app: App) -> Iterator[Fact]:
    sources = dict.fromkeys(source for pod in app.active for source in list_sources(pod))
    if missing := [name_source(one) for one in sources if not story.now.find(one)]:
        yield Fact("kept missing", {"names": missing})
    elif sources:
        yield Fact("kept objects", {"names": list(map(name_source, sources))})
    volumes = (one for pod in app.active for one in get(pod, "spec", "volumes") or ())
    if any("persistentVolumeClaim" in one for one in volumes):
        yield Fact("kept data")
