"""What an administrator's work on the nodes has achieved, which outranks the restarts it takes."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import get, labels_of, name_of
from kubelab.explain.endings.comparison import Comparison, State
from kubelab.explain.endings.components import count_objects
from kubelab.explain.endings.record import Effect, EffectKind, Fact, Rank
from kubelab.explain.health.faults import COMPONENT
from kubelab.explain.readers.transitions import list_images
from kubelab.explain.records.settings import is_static
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.records.reasons import Subject

API_SERVER = Subject(COMPONENT, "apiserver-1")
# The version of a component on each node.
Versions = dict[str, str]


def iter_administration_effects(story: Comparison) -> Iterator[Effect]:
    # While the API is down, the stored versions are out of date.
    if story.action is None or not story.now.problems.has_api or story.now.problems.find_outage():
        return
    if upgrade := _find_upgrade(story):
        yield upgrade
    # The end of an injected fault is told by what it has started or reconnected.
    if not story.is_fault and story.before.problems.find_outage():
        facts = Fact("API works"), count_objects(story)
        yield Effect(EffectKind.REPAIRED, API_SERVER, Rank.COMPONENT, facts)


def _find_upgrade(story: Comparison) -> Effect | None:
    """Return the new version of the control plane or of some kubelets, and what has another."""
    servers, kubelets = _read_server_versions(story.now), _read_kubelet_versions(story.now)
    if changed := _list_changed(_read_server_versions(story.before), servers):
        subject, name, versions = API_SERVER, "control plane", servers
        others = list(_iter_versions("kubelets", kubelets))
    elif changed := _list_changed(_read_kubelet_versions(story.before), kubelets):
        subject, name, versions = Subject("Node", changed[0]), "kubelets", kubelets
        others = list(_iter_versions("control plane", servers))
    else:
        return None
    facts = _iter_versions(name, versions, new=versions[changed[0]])
    return Effect(EffectKind.CHANGED, subject, Rank.DECIDER, (*facts, *others))


def _iter_versions(name: str, versions: Versions, new: str = "") -> Iterator[Fact]:
    """Yield a fact for each version of a component, beginning with the new one."""
    for version in sorted(set(versions.values()), key=lambda one: (one != new, one)):
        nodes = sorted(
            (one for one in versions if versions[one] == version), key=get_natural_sort_key
        )
        place = Fact("on nodes", {"nodes": nodes}) if len(nodes) < len(versions) else None
        age = "now " if version == new else ""
        yield Fact(f"{name} version", {"names": nodes, "on": place, "age": age, "version": version})


def _list_changed(old: Versions, new: Versions) -> list[str]:
    # A node that is starting has no version yet.
    return [node for node, version in new.items() if old.get(node, version) != version]


def _read_server_versions(state: State) -> Versions:
    return {
        get(pod, "spec", "nodeName"): list_images(pod)[0].rpartition(":")[2]
        for pod in state.list_kind("Pod")
        if is_static(pod) and labels_of(pod).get("component") == "kube-apiserver"
    }


def _read_kubelet_versions(state: State) -> Versions:
    return {
        name_of(node): version
        for node in state.list_kind("Node")
        if (version := get(node, "status", "nodeInfo", "kubeletVersion"))
    }
