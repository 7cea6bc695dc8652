"""Checks a story's ending against the stored pods and the loads, without the code that wrote it."""

import re

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get, name_of, namespace_of
from kubelab.explain.endings.wording import list_details
from kubelab.explain.story import get_story
from tests.explain.laws.length import check_length


def find_silent_endings(cluster, start=1):
    """Yield each unready pod and failing load that the ending leaves out, if the story is over."""
    chapters = get_story(cluster, len(cluster.trace)).list_chapters(cluster)
    if (
        not chapters
        or chapters[-1].kind != "ending"
        or "apiserver-1" not in cluster.world.components
    ):
        return
    label, text = chapters[-1].label, f"{chapters[-1].title}. {chapters[-1].why}"
    yield from check_length(cluster, chapters[-1])
    text = " ".join([text, *list_details(chapters[-1].ending)])
    words = {word.strip(".,:") for word in text.split()}
    for pod in cluster.at(event=len(cluster.trace)).list("Pod"):
        is_fine = is_ready(pod) or get(pod, "status", "phase") == "Succeeded"
        if is_fine and not get(pod, "metadata", "deletionTimestamp"):
            continue
        # A pod is named after its workload. One of the system's may be told as part of its node.
        is_named = any(f"{name_of(pod)}-".startswith(f"{word}-") for word in words)
        is_named |= namespace_of(pod) == "kube-system" and get(pod, "spec", "nodeName") in words
        if label == "Done" or not is_named:
            yield f"the ending leaves out pod {name_of(pod)}: {label}: {text}"
    for load in getattr(cluster.world.components.get("load"), "loads", {}).values():
        if load.is_running and load.recorder.seconds and load.recorder.seconds[-1].errors:
            if label == "Done" or not re.search("(requests|those) (to|of) .* fail", text):
                yield f"the ending leaves out the failures of {load.name}: {label}: {text}"
