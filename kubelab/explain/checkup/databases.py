"""Detect refused logins, passwords that a database ignores, and servers that share their data.

Each server keeps the latest login of each app's pod. That login is judged again, so a finding ends
as soon as the password is mended. A reopened cluster knows only the logins since then.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations
from typing import NamedTuple

from kubelab.api.objects import Obj, controller_of, get
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health.inference import get_subject, is_active, is_deleted, is_ready
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.refusals import describe_refusal
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.node.programs.databases import TcpServer
from kubelab.node.programs.logins import LoginResult
from kubelab.node.runtime.filesystem.refusals import Cause, LoginFault
from kubelab.node.runtime.process import Process
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reasons import Subject

# A rollout that has not replaced its old pod by the default progress deadline is stuck.
ROLLOUT_NS = 600 * SECOND


class Database(NamedTuple):
    """A running server, with its pod and its workload."""

    server: TcpServer
    process: Process
    pod: Obj
    app: Subject


def iter_database_faults(problems: Problems) -> Iterator[Concern]:
    """Yield what is wrong with the running databases and with their apps' logins."""
    databases = list(_iter_databases(problems))
    yield from _iter_shared_data(problems, databases)
    for database in databases:
        yield from _iter_refused_logins(problems, database)
        for user, variable in database.server.list_ignored_passwords():
            result = LoginResult((), "", LoginFault.IGNORED_PASSWORD, user, variable)
            cause = _describe(result, database)
            subject = get_subject(database.pod)
            concern = build_concern(problems, Harm.IDLE_RULE, subject, variable, cause)
            yield concern._replace(root=cause)


def find_refused_login(problems: Problems, service: Subject) -> Concern | None:
    """Return a login that the database behind a Service refuses, at the present."""
    databases = _iter_databases(problems)
    concerns = (one for each in databases for one in _iter_refused_logins(problems, each))
    return next((one for one in concerns if service in one.about), None)


def _iter_databases(problems: Problems) -> Iterator[Database]:
    for name, runtime in problems.cluster.world.components.peek_items():
        is_running = name.startswith("runtime/") and not runtime.stopped
        for container in getattr(runtime, "containers", {}).values() if is_running else ():
            for process in container.list_programs() if container.running else ():
                if isinstance(process.program, TcpServer):
                    subject = Subject("Pod", container.pod)
                    pod = find_subject(problems.stored.moment, subject)
                    if pod and not is_deleted(pod):
                        app = find_app(problems.stored, subject)
                        yield Database(process.program, process, pod, app)


def _describe(result: LoginResult, database: Database) -> str:
    refusal = {"cause": Cause.LOGIN_REFUSED, "subject": result.subject, **result.values}
    return describe_refusal({**refusal, "server": name_subject(database.app)})


def _judge_logins(database: Database) -> dict[str, tuple[LoginResult, int]]:
    """Return the latest login from each address that would still be refused, with its time."""
    return {
        address: (result, ns)
        for address, (request, ns) in database.server.logins.items()
        if (result := database.server.check_login(database.process, request, address)).error
    }


def iter_locked_out(problems: Problems) -> Iterator[tuple[Subject, Subject, str]]:
    """Yield each app that would still be refused, even if it has exited, the database, and why."""
    pods = sorted(problems.stored.list_kind("Pod"), key=is_active)
    owners = {get(one, "status", "podIP"): one for one in pods}
    for database in _iter_databases(problems):
        for address, (result, ns) in _judge_logins(database).items():
            if (pod := owners.get(address)) and (_has_run_since(pod, ns) or not is_ready(pod)):
                if parse_timestamp(pod["metadata"]["creationTimestamp"]) <= ns:
                    app = find_app(problems.stored, get_subject(pod))
                    yield app, database.app, _describe(result, database)


def _iter_refused_logins(problems: Problems, database: Database) -> Iterator[Concern]:
    stored, results = problems.stored, _judge_logins(database)
    apps: set[Subject] = set()
    for pod in filter(is_active, stored.list_kind("Pod")) if results else ():
        refusal = results.get(get(pod, "status", "podIP"))
        if refusal is None or not _has_run_since(pod, refusal[1]):
            continue
        subject, cause = get_subject(pod), _describe(refusal[0], database)
        if (app := find_app(stored, subject)) in apps:
            continue
        apps.add(app)
        concern = build_concern(
            problems,
            Harm.DENIED,
            subject,
            f"login to {database.app.key}",
            f"{name_subject(app)} cannot log in: {cause}",
            cause=cause,
            about=[get_subject(database.pod)],
        )
        yield concern._replace(root=cause)


def _has_run_since(pod: Obj, ns: int) -> bool:
    """Rule out a later container, with other variables. One that has exited has its own finding."""
    statuses = get(pod, "status", "containerStatuses", default=())
    starts = [get(one, "state", "running", "startedAt") for one in statuses]
    return bool(starts) and all(one and parse_timestamp(one) <= ns for one in starts)


def _iter_shared_data(problems: Problems, databases: list[Database]) -> Iterator[Concern]:
    by_place: dict[str, list[Database]] = {}
    for one in databases:
        if path := one.server.get_accounts_path(one.process):
            by_place.setdefault(one.process.files.get_place(path), []).append(one)
    for group in by_place.values():
        pairs = (pair for pair in combinations(group, 2) if not _is_handover(problems, *pair))
        if pair := next(pairs, None):
            names = " and ".join(sorted({name_subject(one.app) for one in pair}))
            yield build_concern(
                problems,
                Harm.LOST_DATA,
                get_subject(pair[0].pod),
                "shared data directory",
                f"{len(group)} servers of {names} use the same data directory, which corrupts a "
                "real database or keeps all but one from starting",
                about=[get_subject(one.pod) for one in group],
            )


def _is_handover(problems: Problems, first: Database, second: Database) -> bool:
    """Check for the old and the new pod of a rollout that is still under way."""
    if first.app != second.app or controller_of(first.pod) == controller_of(second.pod):
        return False
    started_ns = max(first.process.started_ns, second.process.started_ns)
    return problems.stored.now_ns - started_ns < ROLLOUT_NS
