"""Validation of the arguments of `Cluster`."""

from __future__ import annotations

from typing import Any

from kubelab.control_plane.scheduler.config import configuration
from kubelab.node.runtime.cri.runtimes import RUNTIME_CLASSES
from kubelab.sim.interface import arguments

STORE = "etcd://127.0.0.1:2379"
# The most API servers, controller managers or schedulers that a cluster can have.
MAX_REPLICAS = 50


class ClusterOptions:
    """The validated options for building a cluster. Unsupported combinations raise ValueError."""

    def __init__(
        self,
        etcd: int,
        apiservers: int,
        dns: bool,
        runtime: str,
        scheduler_config: Any,
        store: str | None,
        controller_managers: int,
        schedulers: int,
        ip_families: Any,
        control_plane: str | None = None,
    ) -> None:
        if not isinstance(etcd, int) or isinstance(etcd, bool) or etcd not in (1, 3, 5):
            raise ValueError(f"etcd={etcd!r}: the number of members must be 1, 3 or 5")
        arguments.check_integer(apiservers, "apiservers", 1, MAX_REPLICAS)
        arguments.check_integer(controller_managers, "controller_managers", 1, MAX_REPLICAS)
        arguments.check_integer(schedulers, "schedulers", 1, MAX_REPLICAS)
        arguments.validate_flag(dns, "dns")
        if not isinstance(runtime, str) or runtime not in RUNTIME_CLASSES:
            known = ", ".join(RUNTIME_CLASSES)
            raise ValueError(f"runtime={runtime!r}: expected one of {known}")
        if store is not None and arguments.validate_text(store, "store", STORE) and etcd != 1:
            raise ValueError(f"store={store!r} uses an external etcd, so etcd must be 1")
        if ip_families not in (["IPv4"], ["IPv4", "IPv6"], ("IPv4",), ("IPv4", "IPv6")):
            raise ValueError(f"ip_families={ip_families!r}: expected ['IPv4'] or ['IPv4', 'IPv6']")
        if control_plane not in (None, "kubeadm", "manual"):
            raise ValueError(
                f"control_plane={control_plane!r}: expected 'kubeadm' or None, "
                "or 'manual' for empty machines"
            )
        if control_plane:
            if store or etcd == 5 or max(apiservers, controller_managers, schedulers) > 1:
                text = (
                    "runs every component on each control plane node: use etcd=1 or etcd=3 to set "
                    "the number of nodes, and do not set store, apiservers, controller_managers "
                    "or schedulers"
                )
                raise ValueError(f"control_plane={control_plane!r} {text}")
            apiservers = controller_managers = schedulers = etcd
        self.control_plane_machines = etcd
        if control_plane == "manual":
            if len(ip_families) > 1:
                raise ValueError("control_plane='manual' supports only IPv4; omit ip_families")
            # The other machines get their components when they join.
            etcd = apiservers = controller_managers = schedulers = 1
        self.control_plane = control_plane
        self.ip_families = tuple(ip_families)
        self.controller_managers, self.schedulers = controller_managers, schedulers
        self.store = store
        self.etcd, self.apiservers, self.dns = etcd, apiservers, dns
        self.storage = dns
        self.runtime = runtime
        self.scheduler_config = configuration.read_configuration(scheduler_config)
