"""Network and clock faults, shared by a full cluster and a standalone etcd.

`LinkFaults` is the API that the user calls. Each call injects one event, which the
`LinkFaultInjector` component applies inside the simulation.

Upstream: etcd's robustness tests inject similar faults through a proxy.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import combinations
from typing import Any

from kubelab.sim.interface import arguments
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.kernel import SECOND, Component, Event


class LinkFaultInjector(Component):
    """Applies partitions, latency, packet loss, clock skew and election timeouts."""

    def partition(self, groups: tuple[tuple[str, ...], ...]) -> None:
        """Split the components into groups that cannot reach each other."""
        self.note(groups=[list(group) for group in groups])
        self.world.free_until = 0
        links = self.world.links
        earlier = links.groups
        links.partition(*groups)
        # One name stands for all those that were on one side, and are on one side now.
        names = {(side, links.groups.get(name)): name for name, side in earlier.items()}
        pairs = combinations(names.values(), 2)
        if any(earlier[a] != earlier[b] and not links.is_partitioned(a, b) for a, b in pairs):
            self.note(reconnects=True)

    def heal(self) -> None:
        """Remove all partitions and packet loss."""
        self.world.links.heal()
        for part in self.world.components.values():
            if hasattr(part, "noise"):
                part.noise = {}

    def slow(self, a: str, b: str, seconds: float) -> None:
        """Set the latency of a link."""
        self.note(between=[a, b], seconds=seconds)
        self.world.links.set_latency(a, b, round(seconds * SECOND))

    def spoil(self, sender: str, target: str, noise: tuple[float, float, int]) -> None:
        """Make the link from one etcd member to another drop, duplicate or delay messages."""
        self.note(sender=sender, to=target, loss=noise[0], duplication=noise[1])
        self.send(sender, "disturb", target, noise)

    def clock(self, name: str, rate: int) -> None:
        """Set the speed of a member's clock, in thousandths of the normal speed."""
        self.note(member=name, rate=rate)
        self.send(name, "set_clock_rate", rate)

    def slow_disk(self, name: str, seconds: float) -> None:
        """Set how long a member's fsync takes. The disk is slow even while the member is down."""
        self.note(member=name, fsync_ms=f"{seconds * 1000:g}" if seconds else "")
        self.world.free_until = 0
        self.world.components[name].set_disk_latency(round(seconds * SECOND))

    def wake(self, name: str) -> None:
        """Expire a member's election timer."""
        self.note(member=name)
        self.send(name, "campaign_now")


def describe_replacement(partition: Event) -> str:
    """Return a notice if a partition has reconnected what an earlier one had separated."""
    if "reconnects" not in partition.detail:
        return ""
    return (
        "This partition replaces the previous one. To keep both, name each side separately in a "
        "single partition, such as A from B from C."
    )


def get_group_names(group: str | Iterable[str]) -> list[str]:
    """Return the names in a partition group. A single name is a group of one."""
    names = [group] if isinstance(group, str) else group
    if not isinstance(names, Iterable):
        raise ValueError(f"each group of a partition must be a list of names, got {group!r}")
    return list(names)


def check_groups(groups: Sequence[Sequence[str]]) -> None:
    """Raise ValueError if all groups are empty or if a name appears in two of them."""
    if not any(groups):
        raise ValueError("a partition needs at least one non-empty list of names")
    seen: dict[str, int] = {}
    for number, group in enumerate(groups):
        for name in group:
            if seen.setdefault(name, number) != number:
                raise ValueError(f"{name!r} is in two groups of the partition; list it only once")


class LinkFaults(PublicApi):
    """Faults for etcd members. Subclasses implement `_inject_fault` and `_resolve_etcd_member`."""

    def _inject_fault(self, verb: str, *args: Any) -> None:
        raise NotImplementedError

    def _resolve_etcd_member(self, name: str) -> str:
        """Return the component name of an etcd member, or raise ValueError."""
        raise NotImplementedError

    def heal(self) -> None:
        """Remove all network partitions, and undo every call to `drop`.

        Example:
            >>> c.faults.partition("node-1")
            >>> c.faults.heal()
        """
        self._inject_fault("heal")

    def drop(
        self,
        sender: str,
        target: str,
        share: float = 1.0,
        *,
        duplicate: float = 0.0,
        delay: float = 0.0,
    ) -> None:
        """Make the link from one etcd member to another unreliable.

        Args:
            sender: The member that sends the messages.
            target: The member that receives them.
            share: The fraction of messages to drop, from 0 to 1.
            duplicate: The fraction of the remaining messages to deliver twice.
            delay: The maximum random delay in seconds. Delayed messages can be reordered.

        Raises:
            ValueError: A name is not an etcd member, or a number is out of range.

        Example:
            >>> c = Cluster(nodes=1, etcd=3)
            >>> c.faults.drop("etcd-1", "etcd-2", 0.5)
        """
        arguments.validate_number(share, "share", 0, 1)
        arguments.validate_number(duplicate, "duplicate", 0, 1)
        noise = (share, duplicate, round(arguments.validate_number(delay, "delay") * SECOND))
        self._inject_fault(
            "spoil", self._resolve_etcd_member(sender), self._resolve_etcd_member(target), noise
        )

    def set_clock(self, member: str, rate: float) -> None:
        """Make an etcd member's clock run fast or slow.

        Args:
            member: The name of the member.
            rate: The speed of its clock, where 1 is normal.

        Raises:
            ValueError: The name is not an etcd member, or the rate is not between 0.001 and 1000.

        Example:
            >>> c.faults.set_clock("etcd-1", 2)
        """
        thousandths = round(arguments.validate_number(rate, "rate", 0.001, 1000) * 1000)
        self._inject_fault("clock", self._resolve_etcd_member(member), thousandths)

    def slow_disk(self, member: str, seconds: float) -> None:
        """Slow down an etcd member's disk, so that it waits for each write to its Raft log.

        Writes that arrive during one fsync share the next one. A write waits for that disk if the
        member is the leader, is the client's endpoint, or is needed for a quorum. A leader whose
        fsync takes longer than the election timeout of 1 to 2 s misses its heartbeats, and another
        member takes over. With two slow disks out of three, every quorum includes one.

        Args:
            member: The name of the member.
            seconds: How long one fsync takes, up to 60. Pass 0 to repair the disk.

        Raises:
            ValueError: The name is not an etcd member, or the time is out of range.

        Example:
            >>> c.faults.slow_disk("etcd-1", 0.05)
        """
        arguments.validate_number(seconds, "seconds", 0, 60)
        self._inject_fault("slow_disk", self._resolve_etcd_member(member), seconds)

    def time_out(self, member: str) -> None:
        """Expire an etcd member's election timer, so that it starts an election.

        Args:
            member: The name of the member.

        Raises:
            ValueError: The name is not an etcd member.

        Example:
            >>> c.faults.time_out("etcd-1")
        """
        self._inject_fault("wake", self._resolve_etcd_member(member))
