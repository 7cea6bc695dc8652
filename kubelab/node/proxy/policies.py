"""The per-node agent of the network plugin that enforces NetworkPolicies.

It watches NetworkPolicies and, once the first one exists, also pods and namespaces. It copies them
into its node's kernel, where `network/policy.py` evaluates them.

Invariants: nothing is enforced until all three caches have synced, because partial data would block
allowed traffic. If the agent stops, its data stays in the kernel and becomes stale.

Upstream: sigs.k8s.io/kube-network-policies, which is built into kind's kindnetd. Not simulated:
AdminNetworkPolicy, and closing open connections when a policy changes.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.client.sharedinformers import OnDemand
from kubelab.api.helpers.podstatus import TERMINAL_PHASES
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of
from kubelab.network.kernel import Kernel
from kubelab.network.policy import PolicyStore, get_pod_info, parse_policy
from kubelab.node.proxy import narration
from kubelab.sim.kernel import Event

CACHES = ("networkpolicies", "pods", "namespaces")


class PolicyAgent(OnDemand):
    """The NetworkPolicy agent of a node, named `kube-network-policies/<node>`."""

    # Whether it runs only while the pod of a network plugin does.
    in_pod = False

    def __init__(self, name: str, *, servers: Sequence[str] = ("apiserver-1",)) -> None:
        user = "system:serviceaccount:kube-system:kube-network-policies"
        super().__init__(name, servers=servers, agent="kube-network-policies", user=user)
        self.node = name.partition("/")[2]

    def start(self) -> None:
        super().start()
        self.filled = False
        self.inform("networking.k8s.io/v1/NetworkPolicy").add_event_handler("on_policy")

    def informed(self, informer: str) -> None:
        """Rewrite the kernel's policy data once all caches have synced."""
        if self.filled or not all(self._has_synced(name) for name in CACHES):
            return
        self.filled = True
        tables = self._get_policies()
        if tables is None:
            return
        tables.policies.clear()
        tables.pods.clear()
        tables.namespaces.clear()
        for name in CACHES:
            for obj in self.informers[name].store.values():
                self._write(name, None, obj)
        self.note(policies=len(tables.policies), pods=len(tables.pods))

    def _has_synced(self, name: str) -> bool:
        informer = self.informers.get(name)
        return informer is not None and informer.synced

    def _get_policies(self) -> PolicyStore | None:
        kernel = self.world.components.get(f"kernel/{self.node}")
        return kernel.policies if isinstance(kernel, Kernel) and not kernel.stopped else None

    def on_policy(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an added, updated or deleted NetworkPolicy."""
        if "pods" not in self.informers:
            self.inform("v1/Pod").add_event_handler("on_pod")
            self.inform("v1/Namespace").add_event_handler("on_namespace")
        self._handle_change("networkpolicies", old, new)
        if self.filled:
            self.note(policy=key_of(new or old or Obj()), gone=new is None)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an added, updated or deleted pod."""
        self._handle_change("pods", old, new)

    def on_namespace(self, old: Obj | None, new: Obj | None) -> None:
        """Handle an added, updated or deleted namespace."""
        self._handle_change("namespaces", old, new)

    def _handle_change(self, kind: str, old: Obj | None, new: Obj | None) -> None:
        if self.filled:
            self._write(kind, old, new)

    def _write(self, kind: str, old: Obj | None, new: Obj | None) -> None:
        tables = self._get_policies()
        if tables is None:
            return
        if kind == "pods":
            self._write_pod(tables, old, new)
        elif kind == "namespaces":
            if new is None:
                tables.namespaces.pop(name_of(old or Obj()), None)
            else:
                tables.namespaces[name_of(new)] = labels_of(new)
        elif new is None:
            tables.policies.pop(key_of(old or Obj()), None)
        else:
            tables.policies[key_of(new)] = parse_policy(new)

    def _write_pod(self, tables: PolicyStore, old: Obj | None, new: Obj | None) -> None:
        before, after = _get_pod_ips(old), _get_pod_ips(new)
        for address in before:
            existing = tables.pods.get(address) if address not in after else None
            # The address may already belong to another pod.
            if existing is not None and existing.key == key_of(old or Obj()):
                del tables.pods[address]
        for address in after:
            assert new is not None
            tables.pods[address] = get_pod_info(new)

    @staticmethod
    def tell(event: Event) -> str:
        return narration.describe_policy_event(event)


def _get_pod_ips(pod: Obj | None) -> tuple[str, ...]:
    """Return a pod's own addresses. Host network pods and finished pods have none."""
    if pod is None or get(pod, "spec", "hostNetwork", default=False):
        return ()
    if get(pod, "status", "phase", default="") in TERMINAL_PHASES:
        return ()
    ips = tuple(entry["ip"] for entry in get(pod, "status", "podIPs", default=()))
    first = str(get(pod, "status", "podIP", default=""))
    return ips or ((first,) if first else ())
