"""Leader election: one replica of a component is active while the others stand by.

The leader holds a Lease and renews it every 2 seconds, and the other candidates read it just as
often. A candidate takes over a Lease that has not changed for 15 seconds by its own clock, so a
dead leader is replaced within 17 seconds. A leader that cannot renew for 10 seconds exits before
another can take over, and restarts as a standby. A restarted process has a new identity, so it must
wait for its own old Lease to expire.

Upstream: k8s.io/client-go/tools/leaderelection. Jitter and releasing the Lease on shutdown are not
simulated.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.client import Client
from kubelab.api.client.controller import ControllerManager
from kubelab.api.client.events import EventRecorder
from kubelab.api.helpers.origins import find_silencing_fault
from kubelab.api.objects import Obj, freeze, get, merge_fields
from kubelab.api.rest import Response
from kubelab.sim.kernel import SECOND, RoutineTimer, format_micro_timestamp, round_up_to_tick
from kubelab.sim.records.logbook import format_klog
from kubelab.sim.records.metrics import Family, gauge
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

LEASE, NAMESPACE = "coordination.k8s.io/v1/Lease", "kube-system"
LEASE_SECONDS, RENEW_DEADLINE_SECONDS, RETRY_SECONDS = 15, 10, 2


class Candidate(Client):
    """A process that is active only while it is the leader.

    Subclasses set `lease_name`, call `campaign` from `start`, and start their work in `lead`. If
    `alone` is true, there are no other candidates, and waiting for the Lease counts as pending
    work.
    """

    lease_name = ""
    lease_namespace = NAMESPACE
    elects = False
    alone = True
    identity = ""
    refusal = ""
    leading = False
    # The total length of all suspends, which does not count toward the age of a renewal.
    slept_ns = 0

    def campaign(self) -> None:
        """Join the election."""
        self.identity = self.generate_identity()
        self.leading = False
        # The latest error in reading the Lease, and when it was logged.
        self.lease_error, self.lease_error_ns = "", 0
        # The last observed Lease, when it last changed, and when this process last renewed it.
        self.lease: Obj | None = None
        self.changed_ns = 0
        self.renewed_ns = 0
        # When the Lease was last requested, and how long the last response took.
        self.requested_ns = self.round_trip_ns = 0
        self._get_lease()

    def stand_by(self) -> None:
        """Stop leading and rejoin the election, without exiting."""
        self.note(keeps_running=True)
        self.cancel(self.round_timer)
        for call_id, call in list(self.calls.items()):
            if call.reply in ("on_lease_read", "on_lease_written"):
                del self.calls[call_id]
        self.campaign()

    def generate_identity(self) -> str:
        """Generate the holder identity, which is different after each restart."""
        return (
            f"{self._get_hostname()}_{self.world.get_rng(f'{self.name}/identity').generate_uid()}"
        )

    def _get_hostname(self) -> str:
        """Return the name of the host. Each replica runs on its own."""
        if self.alone:
            return "control-plane"
        number = self.name.rpartition("-")[2]
        return f"control-plane-{number if number.isdigit() else 1}"

    def healthz(self, server: str, token: int, name: str) -> None:
        """Respond to a health check from the local API server."""
        self.send(server, "healthy", token, name)

    def lead(self) -> None:
        """Start working after winning the election."""
        raise NotImplementedError

    def _get_lease(self) -> None:
        self.requested_ns = self.now
        self.get(LEASE, self.lease_namespace, self.lease_name, reply="on_lease_read")

    def elect(self) -> None:
        """Renew the Lease if this process is the leader, or check it otherwise."""
        self.note(leads=self.leading)
        if not self.leading:
            self._get_lease()
            return
        if self.now - self.renewed_ns >= RENEW_DEADLINE_SECONDS * SECOND:
            self._stop_leading()
            return
        self._schedule_next_round()
        if self.now - self.renewed_ns > (RETRY_SECONDS + 1) * SECOND:
            deadline_ns = self.renewed_ns + RENEW_DEADLINE_SECONDS * SECOND
            self._hold_lease(Reason.RENEWAL, round_up_to_tick(self.now, RETRY_SECONDS, deadline_ns))
        assert self.lease is not None
        self._update_lease(self.lease, self.lease["spec"])

    def _hold_lease(self, reason: str = "", until_ns: int = 0) -> None:
        """Record what this process waits for in the election or, by default, that it does not."""
        subject = Subject("Lease", f"{self.lease_namespace}/{self.lease_name}")
        if reason:
            self.hold(subject, reason, until_ns=until_ns, slot="election")
        else:
            self.release(subject)

    def _schedule_next_round(self) -> None:
        background = True if self.leading or not self.alone else None
        self.round_timer = self.after(RETRY_SECONDS, "elect", background=background)

    def on_lease_read(self, response: Response) -> None:
        """Acquire or renew the Lease that was just read, unless another candidate holds it."""
        self.round_trip_ns = self.now - self.requested_ns
        if response.status == 404:
            self._create_lease()
            return
        if not response.ok:
            self._log_lease_error(response)
            if not self.leading:
                self._hold_lease()
                self._schedule_next_round()
            return
        lease: Obj = response.body
        version = lease["metadata"]["resourceVersion"]
        if self.lease is None or self.lease["metadata"]["resourceVersion"] != version:
            self.changed_ns = self.now
        self.lease = lease
        holder = get(lease, "spec", "holderIdentity", default="")
        expiry_ns = self.changed_ns + get(lease, "spec", "leaseDurationSeconds") * SECOND
        if holder and holder != self.identity and expiry_ns > self.now:
            self.note(holder=holder)
            self._decide_on_lease("wait-for-lease", holder=holder)
            if self.leading:
                self._stop_leading()
                return
            self._schedule_next_round()
            is_stale = self.alone or self.now - self.changed_ns > 2 * RETRY_SECONDS * SECOND
            # A round trip that included a timeout says nothing about the next ones.
            round_trip = self.round_trip_ns / SECOND
            period = RETRY_SECONDS + (round_trip if round_trip < RETRY_SECONDS else 0)
            self._hold_lease("lease" * is_stale, round_up_to_tick(self.now, period, expiry_ns))
            return
        spec = lease["spec"]
        if holder != self.identity:
            self.note(holder=holder)
            self._decide_on_lease("take-over-lease")
            self.follows(self._find_holder_fault(holder))
            spec = {
                **spec,
                "holderIdentity": self.identity,
                "leaseDurationSeconds": LEASE_SECONDS,
                "acquireTime": format_micro_timestamp(self.now),
                "leaseTransitions": spec.get("leaseTransitions", 0) + 1,
            }
        self._update_lease(lease, spec)

    def _log_lease_error(self, response: Response) -> None:
        """Log why the Lease cannot be read, repeating the same error only now and then."""
        process, is_new = self.process(), response.message != self.lease_error
        is_recent = self.now - self.lease_error_ns < RENEW_DEADLINE_SECONDS * SECOND
        if process is None or (is_recent and not is_new):
            return
        self.lease_error, self.lease_error_ns = response.message, self.now
        text = f"error retrieving resource lock {self.lease_namespace}/{self.lease_name}"
        self.log(format_klog(self.now, "E", "leaderelection.go:436", f"{text}: {response.message}"))

    def on_refused(self, message: str) -> None:
        """Tell the container's program about the first refusal, which it traces to a setting."""
        if self.client_config and not self.refusal and (process := self.process()):
            self.refusal = message
            process.after(0, "refused")

    def _find_holder_fault(self, holder: str) -> int | None:
        """Return the fault that stopped the holder from renewing its Lease, if any."""
        host = holder.partition("_")[0]
        for name, component in self.world.components.peek_items():
            if isinstance(component, Candidate) and component is not self:
                if component.lease_name == self.lease_name and component._get_hostname() == host:
                    return find_silencing_fault(self.world, name, self.servers)
        return None

    def _decide_on_lease(self, reason: str, **values: str) -> None:
        self.decide(Subject("Lease", f"{self.lease_namespace}/{self.lease_name}"), reason, **values)

    def _create_lease(self) -> None:
        moment = format_micro_timestamp(self.now)
        lease = freeze(
            {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "metadata": {"name": self.lease_name, "namespace": self.lease_namespace},
                "spec": {
                    "holderIdentity": self.identity,
                    "leaseDurationSeconds": LEASE_SECONDS,
                    "acquireTime": moment,
                    "renewTime": moment,
                    "leaseTransitions": 0,
                },
            }
        )
        self.create(lease, reply="on_lease_written", context=(self.now - self.slept_ns,))

    def _update_lease(self, lease: Obj, spec: Any) -> None:
        changed = merge_fields(
            lease, spec=Obj({**spec, "renewTime": format_micro_timestamp(self.now)})
        )
        self.update(changed, reply="on_lease_written", context=(self.now - self.slept_ns,))

    def on_lease_written(self, response: Response, sent_ns: int) -> None:
        """Handle the result of a Lease write, which another candidate may have beaten."""
        if not response.ok:
            if not self.leading:
                self._schedule_next_round()
            elif response.status == 409:
                self._get_lease()
            return
        self.lease, self.renewed_ns = response.body, sent_ns + self.slept_ns
        self._hold_lease()
        if self.leading:
            return
        self.leading = True
        self.note(leader=self.identity)
        self._decide_on_lease(DecisionReason.LEAD)
        self.promote()
        self._record_event("became leader")
        self.lead()
        self._schedule_next_round()

    def _record_event(self, what: str) -> None:
        assert self.lease is not None
        recorder = EventRecorder(self, self.event_component())
        recorder.event(self.lease, "Normal", "LeaderElection", f"{self.identity} {what}")

    def event_component(self) -> str:
        """Return the component name that leader election Events report as their source."""
        return self.agent

    def _stop_leading(self) -> None:
        self.note(leader=self.identity)
        self._decide_on_lease(DecisionReason.STOP_LEADING)
        self.promote()
        self._hold_lease()
        self._record_event("stopped leading")
        self.on_stopped_leading()

    def on_stopped_leading(self) -> None:
        """Exit. The kubelet restarts a container, and any other process restarts at once."""
        self.hang_up()
        process = self.process()
        if process is None:
            self.world.stop_component(self.name)
            self.world.begin(self.name)
            return
        failure = f"failed to renew lease {self.lease_namespace}/{self.lease_name}"
        self.log(format_klog(self.now, "I", "leaderelection.go:297", failure))
        self.log(format_klog(self.now, "E", "server.go:311", '"leaderelection lost"'))
        process.after(0, "fatal")

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        if verb != "elect":
            return super().routine(verb, args)
        if not self._is_election_settled():
            return None
        # A standby sets its timer only when the response arrives.
        period_ns = RETRY_SECONDS * SECOND + (0 if self.leading else self.round_trip_ns)
        return RoutineTimer(period_ns, self.login_ends or None, free=True)

    def _is_election_settled(self) -> bool:
        """Check whether the Lease has a running holder that keeps renewing it.

        Only then can election rounds be skipped. Otherwise no candidate would ever take over.
        """
        if self.leading:
            return self.now - self.renewed_ns < 2 * RETRY_SECONDS * SECOND
        holder = get(self.lease, "spec", "holderIdentity")
        return any(
            isinstance(component, Candidate) and component.leading and component.identity == holder
            for _, component in self.world.components.peek_items()
        )

    def on_wake(self, gap_ns: int) -> None:
        super().on_wake(gap_ns)
        self.slept_ns += gap_ns
        if self.identity:
            self.renewed_ns += gap_ns
            self.changed_ns += gap_ns
            self.requested_ns += gap_ns

    def collect_metrics(self) -> list[Family]:
        status = [({"name": self.lease_name}, self.leading)] if self.elects else []
        text = "1 if this replica holds the Lease, and 0 if it stands by."
        return [*super().collect_metrics(), gauge("leader_election_master_status", text, status)]

    def passed(self, verb: str, args: tuple[Any, ...], turns: int, due: int) -> None:
        """Account for skipped rounds, in which the Lease would have been renewed."""
        if verb == "elect":
            self.renewed_ns = self.changed_ns = due - RETRY_SECONDS * SECOND
        else:
            super().passed(verb, args, turns, due)


class ElectedProcess(Candidate, ControllerManager):
    """A process whose controllers run only while it leads, or always if `elects` is false."""

    def run_controllers(self) -> None:
        """Start the controllers, after winning the election if one is required."""
        if self.elects:
            self.campaign()
        else:
            super().run_controllers()

    def lead(self) -> None:
        super().run_controllers()
