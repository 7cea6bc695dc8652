"""Which pods have a changed ConfigMap's or Secret's values, and why the others do not."""

from __future__ import annotations

from kubelab.api.objects import name_of, uid_of
from kubelab.explain.apps.config_places import Way, list_sources
from kubelab.explain.apps.config_values import ConfigReader, PodValue
from kubelab.explain.endings.comparison import App, Comparison, is_system
from kubelab.explain.endings.record import Fact
from kubelab.explain.health.inference import get_subject
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import get_workload
from kubelab.explain.records.corefile import COREFILE, can_reload, list_outdated_servers
from kubelab.sim.records.reasons import Subject

OUTDATED = {Way.VARIABLE: "old variable", Way.SUB_PATH: "old subPath", Way.FILE: "old file"}


def list_values(story: Comparison, app: App, *, is_rollback: bool = False) -> list[PodValue]:
    """Return the values that matter in an app's active pods, compared with its earlier ones."""
    if is_system(app.subject):
        return []
    reader = ConfigReader(story.cluster, lambda _: True, story.now.find, story.before.find)
    old, active = story.before.apps.get(app.subject), set(map(uid_of, app.active))
    gone = [pod for pod in old.active if uid_of(pod) not in active] if old else []
    values = reader.list_values([*app.active, *gone], is_rollback=is_rollback)
    return [one for one in values if uid_of(one.pod) in active]


def list_source_facts(story: Comparison, source: Subject) -> tuple[list[Fact], list[Fact]]:
    """Return the files that a write has reached, and the copies that it has not."""
    users = [
        app
        for app in story.now.apps.values()
        if any(source in list_sources(pod) for pod in app.active)
    ]
    values = [one for app in users for one in list_values(story, app) if one.source == source]
    refreshes = [one for one in story.milestones if one.kind is MilestoneKind.REFRESHED]
    times = {one.subject: one.ns for one in refreshes if one.source == source}
    files = [one for one in values if one.place.way is Way.FILE and one.is_current]
    files = [one for one in files if one.is_changed and get_subject(one.pod) in times]
    refreshed = []
    if files:
        delay_ns = max(times.values()) - story.writes[source].ns
        refreshed.append(_build_fact("refreshed", files, ns=delay_ns))
    reminder = [Fact("same program")] if files else []
    outdated = _list_outdated(story, values)
    if refreshed and outdated and refreshed[0].values["uids"] == outdated[0].values["uids"]:
        name, known = outdated[0]
        outdated[0] = Fact(name, {**known, "who": Fact("same pods", known)})
    return refreshed, outdated or reminder


def list_corefile_facts(story: Comparison) -> tuple[Fact, ...]:
    """Return whether CoreDNS has loaded a changed Corefile."""
    if outdated := list_outdated_servers(story.cluster):
        result = Fact("not reloaded", {"count": len(outdated)})
        is_told = not (any(map(can_reload, outdated)) or story.now.problems.hides_causes)
        return (result, Fact("no reload")) if is_told else (result,)
    times = {one.subject: one.ns for one in story.milestones if one.kind is MilestoneKind.RELOADED}
    if not times:
        return ()
    delay_ns = max(times.values()) - story.writes[COREFILE].ns
    return (Fact("reloaded", {"count": len(times), "ns": delay_ns}),)


def list_app_facts(story: Comparison, app: App) -> list[Fact]:
    """Return the files that a new app got, or what the pods of an older one have now."""
    if app.subject not in story.before.apps:
        return [] if story.cluster.history.hides_causes else _list_mounts(story, app)
    values = list_values(story, app)
    current = [one for one in values if one.is_current]
    facts = [_build_fact("has value", current)] if current else []
    return facts + _list_outdated(story, values)


def _list_mounts(story: Comparison, app: App) -> list[Fact]:
    if app.problem or not app.active or is_system(app.subject):
        return []
    reader = ConfigReader(story.cluster, lambda _: True, story.now.find, story.before.find)
    files: dict[Subject, set[str]] = {}
    for place, entry in reader.read_copies(app.active[0]).items():
        # Every pod has the files of its ServiceAccount.
        if place.way is not Way.VARIABLE and not entry.source.key.endswith("/kube-root-ca.crt"):
            files.setdefault(entry.source, set()).add(place.name)
    return [Fact("mounted", {"source": one, "names": sorted(files[one])}) for one in files]


def _list_outdated(story: Comparison, values: list[PodValue]) -> list[Fact]:
    groups: dict[str, list[PodValue]] = {}
    for one in values:
        if not one.is_current:
            name = OUTDATED[one.place.way] if story.now.find(one.source) else "orphaned copy"
            groups.setdefault(name, []).append(one)
    return [_build_fact(name, group) for name, group in groups.items()]


def _build_fact(name: str, values: list[PodValue], **more: object) -> Fact:
    """Name the first value and its pods, along with a second variable if the same pods have it."""
    holders: dict[tuple[Way, str, str | None], dict[str, PodValue]] = {}
    for one in values:
        holders.setdefault((one.place.way, one.place.name, one.text), {})[uid_of(one.pod)] = one
    first, *others = holders.values()
    what = _describe_value(values[0])
    shared = [next(iter(one.values())) for one in others if one.keys() == first.keys()]
    for one in [one for one in shared if one.place.way is Way.VARIABLE][:1]:
        what = Fact("both", {"first": what, "second": _describe_value(one)})
    pods = [one.pod for one in first.values()]
    apps = list(dict.fromkeys(map(get_workload, pods)))
    who = Fact("pods of", {"count": len(pods), "names": apps})
    if not all(apps):
        who = Fact("named pods", {"names": list(map(name_of, pods))})
    return Fact(name, {"who": who, "count": len(pods), "what": what, "uids": list(first), **more})


def _describe_value(value: PodValue) -> Fact:
    noun = "variable" if value.place.way is Way.VARIABLE else "file"
    form = "missing" if value.text is None else "plain" if value.text else "hidden"
    age = "current" if value.is_current else "old"
    if form == "hidden" and value.has_rival and value.is_current:
        return Fact("from source", {"name": value.place.name, "source": value.source})
    return Fact(f"{form} {noun}", {"name": value.place.name, "text": value.text, "age": age})
