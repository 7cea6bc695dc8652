"""Tell the learner what to do about their manifests when a check has failed.

Nothing here decides whether a check passes.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress

from kubelab.api import kinds
from kubelab.api.formats import manifests
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.cluster.cluster import Cluster
from kubelab.learn.packs.playing import folders, observations
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.results.verdicts import Finding
from kubelab.tools.terminal import manifest_errors

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def advise_on_files(runner: Runner) -> str:
    """Say why the learner's files have not reached their cluster, or return an empty string."""
    files, applied = runner.read_manifests(), runner.fork()
    try:
        folders.apply_manifests(applied, files)
    except CommandFailedError as error:
        return explain_refusal(error, runner.cluster, files).advice
    return explain_omission(runner.cluster, applied.cluster, files)


def explain_refusal(
    error: CommandFailedError, cluster: Cluster, files: Mapping[str, str]
) -> Finding:
    """Give the remedy for files that a cluster has refused, or else quote kubectl."""
    finding = observations.describe_refusal(error)
    mistake = manifest_errors.find_cause(cluster, files, error.done.err)
    if mistake and not mistake.advice and manifest_errors.INTERNALS.search(mistake.error):
        # The editor's form of the error states the rule without its regular expression.
        mistake = mistake._replace(advice=mistake.format_message())
    if mistake is None or not mistake.advice:
        return finding
    command = mistake.command or finding.command
    advice = mistake.format_advice()
    return Finding("kubectl refuse a file", command, advice=advice, is_remedy=bool(mistake.command))


def explain_omission(own: Cluster, applied: Cluster, files: Mapping[str, str]) -> str:
    """Say why the learner's cluster lacks a part of their files, given a fork that has them."""
    if mistake := manifest_errors.find_repeated_key(files):
        return mistake.format_advice()
    paths = []
    for path, text in files.items():
        with suppress(manifests.ManifestError):
            if any(_is_unapplied(obj, own, applied) for obj in manifests.load(text)):
                paths.append(path)
    if len(paths) > 1:
        return "Press Apply to apply your files."
    return f"Press Apply to apply {paths[0]}." if paths else ""


def _is_unapplied(obj: Obj, own: Cluster, applied: Cluster) -> bool:
    kind = kinds.find(obj["apiVersion"], obj["kind"])
    if kind is None:
        return False
    namespace = (namespace_of(obj) or "default") if kind.namespaced else ""
    old, new = (one.moment().find(kind, name_of(obj), namespace) for one in (own, applied))
    if old is None or new is None:
        return new is not None
    # An autoscaler or a command may have changed an object since its file was applied.
    path = "metadata", "annotations", LAST_APPLIED
    return get(old, *path) != get(new, *path) and _get_contents(old) != _get_contents(new)


def _get_contents(obj: Obj) -> object:
    annotations = {**get(obj, "metadata", "annotations", default={}), LAST_APPLIED: ""}
    return {**obj, "metadata": (get(obj, "metadata", "labels"), annotations), "status": None}
