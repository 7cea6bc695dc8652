"""Questions for notebook 31: how far an app gets as each component is added."""

from __future__ import annotations

from functools import partial
from string import ascii_lowercase

from kubelab.cluster.cluster import Cluster
from kubelab.learn.catalog import ELSE, Option, PredictionQuestion, Unit
from kubelab.learn.units.nb31_assembly.exercises import EXERCISES
from kubelab.learn.units.nb31_assembly.progress import (
    OUTCOMES,
    STEPS,
    build_cluster,
    measure_progress,
)
from kubelab.network.load_balancer import is_manual


def explain_progress(c: Cluster) -> str:
    return f"When the app is tried on a fork of this cluster, {OUTCOMES[measure_progress(c)]}."


def _build_question(
    letter: str, situation: str, feedback: dict[str, str], reason: str
) -> PredictionQuestion:
    """Build the question for a step. `feedback` has an entry for each outcome that is offered."""
    index = ascii_lowercase.index(letter)
    component = list(STEPS)[index]

    def answer(c: Cluster) -> str | None:
        running = (name for name, part in c.world.components.peek_items() if not part.stopped)
        if not is_manual(c.world) or not any(name.startswith(component) for name in running):
            return None
        outcome = measure_progress(c)
        return outcome if outcome in feedback else ELSE

    return PredictionQuestion(
        f"31.{letter}",
        f"{situation} How far do a Deployment and a request to it get?",
        tuple(Option(key, OUTCOMES[key], feedback=text) for key, text in feedback.items()),
        answer,
        explain_progress,
        partial(build_cluster, index + 1),
        todo="add this step's component, and run try_app so that it has time to start",
        reason=reason,
    )


MOMENTS = (
    _build_question(
        "a",
        "etcd is the only control plane component that runs.",
        {
            "refused": "",
            "stored": "kubectl never talks to etcd. Only the API server does.",
            "pending": "etcd has no logic for Kubernetes objects, so it creates no pods.",
        },
        "Every read and write goes through the API server.",
    ),
    _build_question(
        "b",
        "etcd and the API server are the only control plane components that run.",
        {
            "refused": "The API server needs only etcd in order to accept an object.",
            "stored": "",
            "pending": "The API server stores a Deployment, but controllers create its pods.",
        },
        "The API server stores the desired state, and leaves acting on it to others.",
    ),
    _build_question(
        "c",
        "The controller manager starts after the Deployment was stored. There is no scheduler.",
        {
            "stored": "A controller lists the existing objects when it starts.",
            "pending": "",
            "assigned": "Controllers create pods without a node, and the scheduler chooses one.",
        },
        "Controllers act on the current state, whenever it was written.",
    ),
    _build_question(
        "d",
        "The whole control plane runs, on the cluster's only node.",
        {
            "pending": "",
            "assigned": "The scheduler filters out a node whose taints a pod does not tolerate.",
            "pod": "A pod cannot run until the scheduler finds a node that accepts it.",
        },
        "The scheduler leaves a pod Pending if no node passes its filters.",
    ),
    _build_question(
        "e",
        "A worker joins a complete control plane. No add-ons are installed.",
        {
            "pending": "",
            "assigned": "The worker is NotReady, so it has a taint that keeps pods away.",
            "pod": "Pod IPs come from a network plugin, which Kubernetes does not include.",
        },
        "A node is NotReady until a network plugin has configured it.",
    ),
    _build_question(
        "f",
        "The cluster has a control plane and a worker, and its only add-on is a network plugin.",
        {
            "pending": "The scheduler tries waiting pods again when a node becomes ready.",
            "pod": "",
            "service": "A ClusterIP works only through the rules that kube-proxy writes.",
        },
        "The network plugin connects pods, but it does not implement Services.",
    ),
    _build_question(
        "g",
        "The cluster's only add-ons are a network plugin and kube-proxy.",
        {
            "pod": "kube-proxy also writes rules for Services that are older than it is.",
            "service": "",
            "name": "kube-proxy handles addresses. Names need a DNS server.",
        },
        "kube-proxy makes ClusterIPs work, and has nothing to do with names.",
    ),
    _build_question(
        "h",
        "CoreDNS is the last component to be installed, and the client pod is not restarted.",
        {
            "pod": "CoreDNS does not affect the rules that kube-proxy has written.",
            "service": "The client has had the DNS Service's address since it started.",
            "name": "",
        },
        "Each pod gets the DNS Service's fixed ClusterIP from its kubelet.",
    ),
)

UNIT = Unit("31", "Assemble a cluster", 50, MOMENTS, EXERCISES)
