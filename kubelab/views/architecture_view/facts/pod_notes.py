"""Note which version each pod runs, and which values it has from ConfigMaps and Secrets."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial

from kubelab.api.objects import Obj, uid_of
from kubelab.control_plane.controllers.job.completion import get_completion_index
from kubelab.explain.apps.config_places import Way, list_sources
from kubelab.explain.apps.config_values import ConfigReader, PodValue
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.sim.records.reasons import Subject
from kubelab.views.architecture_view.facts.pod_rows import PodRow
from kubelab.views.architecture_view.facts.story_state import StoryState, read_subject
from kubelab.views.architecture_view.facts.versions import Version, get_revision

MAX_VALUES = 2
# A longer value would be clipped in the narrowest caption, where it could look like another.
MAX_SHORT_LENGTH = 7


def add_notes(
    pods: list[tuple[PodRow, Obj]],
    story: StoryState,
    own_apps: Sequence[str],
    versions: Mapping[Subject, Version],
) -> None:
    """Give each row its `note`, and `more_notes` for a drawing with room. Mark it `is_old`."""
    values = _read_values(pods, story, own_apps)
    for row, pod in pods:
        notes = _describe_values(values.get(uid_of(pod), []))
        if row["app"] in own_apps and (index := get_completion_index(pod)) >= 0:
            notes.append([f"index {index}", f"#{index}"])
        revision = get_revision(pod)
        if revision and (version := versions.get(revision)):
            row["is_old"] = version.is_old
            notes.insert(1, version.names + ([] if notes else version.numbers))
        if row["note"] and row["state"] == "ready":
            notes.insert(0, row["note"])
        if notes := list(filter(None, notes)):
            row["note"] = row["note"] or notes[0]
            # In any other state, the status takes the place of the first note.
            row["more_notes"] = notes[1:] if row["state"] in ("ready", "gone") else notes


def _read_values(
    pods: list[tuple[PodRow, Obj]], story: StoryState, own_apps: Sequence[str]
) -> dict[str, list[PodValue]]:
    apps: dict[str, list[Obj]] = {}
    for row, pod in pods if story.has_begun else ():
        is_own = row["app"] in own_apps or any(one in story.mentioned for one in list_sources(pod))
        if is_own and not row["name"].startswith("kube-system/"):
            apps.setdefault(row["app"], []).append(pod)
    find_now = partial(read_subject, story.snapshot)
    reader = ConfigReader(story.cluster, story.cut.includes, find_now, story.find_original)
    writes = story.written.values()
    rollbacks = {one.subject.key for one in writes if one.kind is MilestoneKind.USER_ROLLED_BACK}
    values: dict[str, list[PodValue]] = {}
    for app, members in apps.items():
        for one in reader.list_values(members, is_rollback=app in rollbacks):
            values.setdefault(uid_of(one.pod), []).append(one)
    return values


def _describe_values(values: list[PodValue]) -> list[list[str]]:
    """Describe one value for each way in which the pod gets them, and then any others."""
    values = sorted(values, key=lambda one: not one.is_changed)
    firsts: dict[Way, PodValue] = {}
    for one in values:
        firsts.setdefault(one.place.way, one)
    is_mixed = len(firsts) > 1
    notes = dict.fromkeys(_describe_value(one, is_mixed) for one in (*firsts.values(), *values))
    return list(map(list, notes))[: max(MAX_VALUES, len(firsts))]


def _describe_value(value: PodValue, is_mixed: bool) -> tuple[str, ...]:
    way, text = value.place.way.value, value.text
    name, age = value.place.name.rpartition("/")[2], "new" if value.is_current else "old"
    is_variable = value.place.way is Way.VARIABLE
    if text is None:
        return (f"no {name}", "not set") if is_variable else (f"no file {name}", "no file")
    if is_variable:
        plain = f"{name}={text}", f"{way}: {text}" if is_mixed else text
        vague = f"{age} {name}", f"{age} {way if is_mixed else 'value'}", age
    else:
        plain = f"{way}: {text}", text
        vague = f"{age} {way} {name}", f"{age} {way}", age
    if value.has_rival:
        source = value.source.key.partition("/")[2]
        vague = f"{name} from {source}", f"from {source}", source
    if not text:
        return vague
    if len(text) <= MAX_SHORT_LENGTH:
        return *plain, text
    # Without its way, a value would not say which of a pod's copies it is.
    return *plain[: 1 if is_mixed and not is_variable else 2], *vague
