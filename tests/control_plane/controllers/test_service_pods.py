"""The label index finds the same pods for each Service as matching every selector would."""

from __future__ import annotations

from kubelab.api.objects import freeze, key_of, labels_of
from kubelab.api.selectors import selector_from_set
from kubelab.control_plane.controllers.endpoint.service_pods import PodMatcher
from kubelab.sim.rng import Rng


class Pods(dict):
    def list(self, namespace):
        return [pod for pod in self.values() if pod["metadata"]["namespace"] == namespace]


def test_members_follow_random_changes_of_pods_and_selectors():
    chance, pods, services = Rng(0, "matcher"), Pods(), {}
    matcher = PodMatcher(pods)

    def members():
        return {
            key: {
                key_of(pod)
                for pod in pods.list(service["metadata"]["namespace"])
                if pod["status"]
                and selector_from_set(service["spec"]["selector"]).matches(labels_of(pod))
            }
            for key, service in services.items()
        }

    for _ in range(1000):
        labels = {key: chance.choice("xy") for key in ("app", "tier") if chance.randbelow(3)}
        metadata = {"name": chance.choice("abcd"), "namespace": chance.choice(("one", "two"))}
        present, before = bool(chance.randbelow(5)), members()
        if chance.randbelow(3):
            status = {"podIP": "10.244.1.2"} if chance.randbelow(4) else {}
            pod = freeze({"metadata": {**metadata, "labels": labels}, "spec": {}, "status": status})
            old = pods.pop(key_of(pod), None)
            if present:
                pods[key_of(pod)] = pod
            reported = matcher.on_pod_changed(old, pod if present else None)
            assert set(reported) == {key for key, now in members().items() if now != before[key]}
        else:
            service = freeze({"metadata": metadata, "spec": {"selector": labels}})
            services.pop(key_of(service), None)
            if present and labels:
                services[key_of(service)] = service
            matcher.on_service_changed(service, present)
        assert {key: set(keys) for key, keys in matcher.members.items()} == members()
