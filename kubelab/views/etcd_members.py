"""The controls for etcd's members, which the etcd view and the Raft view share."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import combinations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.outages import Outages
from kubelab.views.core.controls.control import (
    Control,
    join_command,
    make_choice,
    make_field,
    make_form,
    make_menu,
    parse_count,
)
from kubelab.views.core.controls.journal import get_journal

ANY_MEMBER, EVERY_MEMBER = "any member", "every member"
MAX_MEMBERS = 7
DEMO_KEY, COLORS = "/demo/color", ("red", "green", "blue", "pink", "gold", "gray")
# Long enough for an election, so that the picture shows the outcome of a fault.
ELECTION_SECONDS = 4
# Runs before etcd grows, because a new cluster may not have a leader yet.
BOOT = ("settle", "skip 3s")


class Members:
    """The members as they are now, which is what a command would meet."""

    def __init__(self, cluster: ClusterLike) -> None:
        self.cluster = cluster
        self.world = world = cluster.world
        names = (f"etcd-{number}" for number in range(1, MAX_MEMBERS + 1))
        self.parts = {name: world.components[name] for name in names if name in world.components}
        informed = max(self.parts.values(), key=lambda part: part.raft.applied)
        self.ids: dict[str, int] = dict(sorted(informed.ids.items()))
        self.running = [n for n, part in self.parts.items() if n in self.ids and not part.stopped]
        leaders = (name for name in self.running if self.parts[name].is_leader)
        self.leader = max(leaders, key=lambda name: self.parts[name].raft.term, default="")
        # With kubeadm, a member needs a control plane node.
        has_hosts = any(name.startswith("systemd/") for name in world.components)
        self.can_grow = not has_hosts and not informed.explain_unsupported("member_add")

    def etcdctl(self, *words: object, member: str = ANY_MEMBER) -> str:
        """Return a command that goes to a member, by default the leader."""
        member = member if member in self.ids else self.leader
        if member and self.running[:1] != [member]:
            words = (words[0], f"--endpoints={member}:2379", *words[1:])
        return join_command("etcdctl", *words)

    def list_choice(self) -> list[Control]:
        """Return the form field that chooses a member, if there is more than one."""
        return [make_choice("member", "through", ANY_MEMBER, *self.ids)] * (len(self.ids) > 1)

    def list_growth(self, count: int) -> list[str]:
        """Return the commands that add and start members until there are `count` of them."""
        names = [f"etcd-{n}" for n in range(1, MAX_MEMBERS + 1) if f"etcd-{n}" not in self.ids]
        commands = []
        for name in names[: count - len(self.ids)]:
            add = self.etcdctl("member", "add", name, f"--peer-urls=http://{name}:2380")
            commands += [add, f"start {name}", "skip 2s"]
        return commands

    def list_growth_controls(self) -> list[Control]:
        """Return the buttons that make the cluster larger."""
        return [
            Control(f"members-{count}", label, run=[*BOOT, *self.list_growth(count)])
            for count, label in ((3, "Grow to three members"), (5, "Grow to five members"))
            if self.can_grow and len(self.ids) < count
        ]

    def build_menu(self, seconds: float = 0) -> Control:
        """Return the menu of faults and membership changes. `seconds` pass after each fault."""
        label = f"Members {len(self.running)}/{len(self.ids)}{', no leader' * (not self.leader)}"
        return make_menu(
            "members",
            "Members" if len(self.ids) == len(self.running) == 1 else label,
            *(replace(fault, seconds=seconds) for fault in self._iter_faults()),
            *self._iter_administration(),
        )

    def _iter_faults(self) -> Iterator[Control]:
        for name in self.ids:
            verb = "stop" if name in self.running else "start"
            label = f"{verb.capitalize()} {name}{' (leader)' * (name == self.leader)}"
            yield Control(f"{verb}-{name}", label, run=join_command(verb, name))
        names = sorted(self.parts.keys() & self.ids, key=lambda name: (name != self.leader, name))
        if names[1:]:
            if self.leader:
                command = self._isolate(self.leader)
                yield Control("isolate-leader", "Isolate the leader", run=command)
            outages = Outages(self.cluster, len(self.cluster.trace))
            voting = [name for name in self.running if name in outages.voters]
            if surplus := voting[outages.quorum - 1 :]:
                commands = [join_command("stop", name) for name in surplus]
                yield Control("lose-quorum", "Stop members until the quorum is lost", run=commands)
            choice = make_choice("member", "Member", *names)
            yield make_form("isolate", "Isolate a member…", self._isolate, choice)
            latency = make_field("ms", "Milliseconds each way", 100, 60)
            yield make_form("latency", "Slow down the links…", self._set_latency, latency)
        yield make_form(
            "slow-disk",
            "Slow down a disk…",
            self._slow_disk,
            make_choice("member", "Member", *names, EVERY_MEMBER),
            make_field("ms", "Milliseconds per fsync (0 repairs it)", 200, 60),
        )

    def _isolate(self, member: str) -> str:
        """Cut a member off, and keep the sides that an earlier partition has made."""
        sides: dict[object, list[str]] = {}
        for name in self.parts:
            side = name if name == member else self.world.links.groups.get(name)
            sides.setdefault(side, []).append(name)
        return f"partition {' from '.join(map(' '.join, sorted(sides.values(), key=len)))}"

    def _set_latency(self, ms: str) -> list[str]:
        delay = parse_count(ms, "the latency", 60_000)
        return [f"set_latency {a} {b} {delay}ms" for a, b in combinations(self.parts, 2)]

    def _slow_disk(self, member: str, ms: str) -> list[str]:
        delay = parse_count(ms, "the time", 60_000)
        return [f"slow_disk {n} {delay}ms" for n in self.parts if member in (n, EVERY_MEMBER)]

    def _iter_administration(self) -> Iterator[Control]:
        def build_form(name: str, label: str, *words: str) -> Control:
            return make_form(
                name,
                label,
                lambda member: self.etcdctl(*words, f"{self.ids.get(member, 0):x}"),
                make_choice("member", "Member", *sorted(self.ids, key=self.leader.__eq__)),
            )

        if len(self.ids) > 1:
            yield build_form("move-leader", "Move the leader…", "move-leader")
            yield build_form("remove-member", "Remove a member…", "member", "remove")
        # In a task, the number of members is for the learner to work out.
        is_task = get_journal(self.cluster).is_task
        for control in self.list_growth_controls():
            yield replace(control, place="unlisted") if is_task else control
        if self.can_grow and len(self.ids) < MAX_MEMBERS:
            yield Control("add-member", "Add a member", run=self.list_growth(len(self.ids) + 1))
        health = "etcdctl endpoint health"
        yield Control("health", "Check health", run=health, keeps_failure=True, shows_output=True)
