"""Put an ending into a headline and two sentences at most. The rest goes into its details."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from enum import IntEnum, auto
from typing import cast

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.links.record import Grade, Miss
from kubelab.explain.apps.node_groups import IN_USE, describe_kept_node, describe_no_scale_up
from kubelab.explain.captions import Caption
from kubelab.explain.checkup.blame.suspects import Verdict
from kubelab.explain.checkup.blame.wording import EVIDENCE, are_told, describe_suspects, is_linked
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.endings.components import PODS_SPARED, find_etcd_state
from kubelab.explain.endings.record import (
    LOSSES,
    MISROUTED,
    Connection,
    Effect,
    EffectKind,
    Ending,
    Fact,
    Fate,
    Rank,
    Reach,
    Role,
    Stall,
    Traffic,
)
from kubelab.explain.endings.texts import CAUSES, TEXTS
from kubelab.explain.endings.traffic import measure_traffic
from kubelab.explain.health.faults import COMPONENT
from kubelab.explain.health.links.mends import describe_mends
from kubelab.explain.health.links.wording import is_told, write_sentence
from kubelab.explain.health.problems import Problem
from kubelab.explain.health.summary import explain
from kubelab.explain.readers.edits import Origin
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.holds import format_duration, name_subject
from kubelab.explain.records.namesakes import Homes, get_qualifier
from kubelab.explain.sentences import (
    join_sentences,
    name_object,
    shorten_error,
    shorten_message,
    shorten_note,
    split_title,
    to_lower,
    to_upper,
)
from kubelab.explain.traffic.policies import explain_passage
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.explain.wording.edits import describe_edits
from kubelab.explain.wording.titles import MAX_REASON_LENGTH, describe_reason, write_title
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.templates import describe_component, fill_template, truncate_words
from kubelab.sim.tree import EMPTY, Obj

DONE, SETTLED, STUCK, FAILING, FAILED = "Done", "Settled", "Stuck", "Failing", "Failed"
# The space for the headline and the rest together, in the smallest type.
MAX_LENGTH = 300
MAX_SENTENCES, MAX_ERROR_WORDS = 2, 25
MAX_ERROR_PARTS, MAX_SYMPTOM_LENGTH, MAX_STANDING_LENGTH = 2, 90, 130
# More apps than this are summed up in one sentence.
MAX_LISTED = 2
# The links of a chain that add nothing between the symptom and the root cause.
OBVIOUS = (
    Reason.NODE_LOST,
    Reason.NOT_READY,
    Reason.DEGRADED,
    Reason.ROLLOUT,
    Reason.NO_ENDPOINTS,
    Reason.NO_CLASS,
    Reason.UNDECIDED,
)
# These problems already say what a stopped component would have done.
SELF_EXPLAINING = (Reason.UNOBSERVED, Reason.STALE_RULES)
NAMES_FIELDS = ("edited", "only edited", "new fields", "partly new fields")
NAMES_EDITS = (*NAMES_FIELDS, "new image", "resized")
RECOVERIES = ("healed", "recovered", "pod ready again")
SENTENCE_END = re.compile(r"(?<=\.) (?![^“]*”)")
SYMPTOMS = {
    "rollout": "the rollout of {app} is {state}",
    "degraded": "{app} {has} {count} of {wanted:pod} {health}",
}


class Need(IntEnum):
    """How much a sentence is needed. The one that comes last here is dropped first."""

    MISS = auto()
    ROOT = auto()
    SETTING = auto()
    CAUSE = auto()
    UNREPAIRED = auto()
    FAULT = auto()
    OUTAGE = auto()
    BESIDE = auto()
    UNFINISHED = auto()
    QUOTATION = auto()
    WORK = auto()
    REMEDY = auto()
    LINK = auto()
    PROBLEM = auto()
    TRAFFIC = auto()
    DETAIL = auto()
    ELSEWHERE = auto()


Sentence = tuple[Need, str]
# The component that reads the field behind a kind of finding, or behind one in a kind of object.
# The scheduler's view tells a placement rule without effect at that rule.
READERS: dict[Harm | str, str] = {
    Harm.UNREACHABLE: "kube-proxy",
    Harm.DENIED: "apiserver",
    "NetworkPolicy": "kernel",
    "PodDisruptionBudget": "controller-manager",
}
STANDING_NEEDS = {
    Role.CAUSE: Need.ROOT,
    Role.TOUCHED: Need.SETTING,
    Role.BESIDE: Need.BESIDE,
    Role.ELSEWHERE: Need.ELSEWHERE,
}


def write_label(ending: Ending, *, is_waiting: bool) -> str:
    """Return the name on the time track. `is_waiting` tells whether a timer is still running."""
    is_unfinished = is_waiting or ending.has_problems
    problem = ending.headline.problem
    if ending.is_failure and problem and problem.reason == Reason.JOB_FAILED and not is_waiting:
        return FAILED
    # A refusal that leaves nothing wrong or waiting is over.
    if ending.is_failure and (is_unfinished or ending.change.fate is not Fate.REFUSED):
        return STUCK if ending.has_looked_ahead or ending.change.is_contested else FAILING
    change = ending.change
    if change.is_failed_request and (ending.headline is change or not change.written):
        return FAILED
    if change.fate is Fate.REFUSED and ending.headline is change:
        return FAILED
    return SETTLED if is_unfinished else DONE


def write_ending(ending: Ending) -> Caption:
    """Return the headline, and the most needed sentences that fit below it, in their order."""
    title, sentences = _list_sentences(ending)
    room = min(MAX_LENGTH - len(title), MAX_REASON_LENGTH)
    return Caption(title, _fit_sentences(sentences, room))


def _fit_sentences(sentences: list[Sentence], room: int) -> str:
    kept: list[str] = []
    for need, text in sorted(sentences, key=lambda one: one[0]):
        fits = len(" ".join([*kept, text])) <= room or (need <= Need.CAUSE and not kept)
        if fits and len(kept) < MAX_SENTENCES and text not in kept:
            kept.append(text)
    why = " ".join(dict.fromkeys(text for _, text in sentences if text in kept))
    return shorten_note(why, MAX_REASON_LENGTH)


def describe_cause(ending: Ending) -> str:
    """Return what explains the headline, unless the headline explains itself."""
    needs = Need.MISS, Need.ROOT, Need.SETTING, Need.CAUSE, Need.QUOTATION
    sentences = _list_sentences(ending)[1]
    causes = [one for one in sentences if one[0] in needs]
    if ending.clients.lost and not (causes or ending.is_failure):
        # The headline has only the lost connection or the change behind it, so add the other.
        causes = sorted(sentences, key=lambda one: one[0])[:1]
    if ending.clues or ending.miss or ending.standing or ending.suspects:
        return _fit_sentences(causes, MAX_REASON_LENGTH)
    return shorten_note(causes[0][1], MAX_REASON_LENGTH) if causes else ""


def list_evidence(ending: Ending) -> list[str]:
    """Return what supports the headline's root cause, such as a line from a container's log."""
    finding = ending.headline
    facts = [one for one in (*finding.facts[1:], *ending.clues) if one.name in CAUSES]
    settings = [one for one in facts if one.name == "setting"]
    return [describe_fact(one, finding.subject, ending.homes) for one in settings or facts]


def list_details(ending: Ending) -> list[str]:
    """Return what did not fit, the problems that the action found, and what was not tested."""
    shown = write_ending(ending).text
    # The findings of the checkup follow in full.
    own = _list_sentences(ending._replace(standing=()))[1]
    texts = [text for _, text in (*own, *_iter_clients(ending))]
    for app, clue in ending.other_clues:
        texts.append(f"As for {name_app(app, ending.homes)}, {to_lower(describe_fact(clue))}")
    texts += [one.text for one in _list_other_problems(ending, *ending.earlier)]
    texts += _iter_concern_details(ending, shown)
    called = [one for one in ending.clients.connections if one.has_called]
    if failing := [one for one in called if one.problem and not one.is_news]:
        texts.append(_describe_connections(failing[0], failing))
    if ending.clients.other_traffic:
        texts.append(describe_requests(ending.clients.other_traffic))
    texts += [describe_fact(ending.clients.untested)] if ending.clients.untested else []
    if ending.effects and not ending.has_looked_ahead:
        texts.append("This is the present state, and what follows it was not tested")
    sentences = dict.fromkeys(join_sentences([text]) for text in texts)
    return [one for one in sentences if one.lower() not in shown.lower()]


def _list_sentences(ending: Ending) -> tuple[str, list[Sentence]]:
    """Return the headline, and everything else that can be said about the action."""
    headline, details = _write_headline(ending)
    # The colon between a field and its value begins no reason.
    has_yaml = any(one.name in NAMES_FIELDS for one in ending.headline.facts[:1])
    title, cause = (headline, "") if has_yaml else split_title(headline)
    if ending.preemption and ending.headline.rank in (Rank.BROKEN, Rank.APP):
        title, cause = ending.preemption.describe(), headline
    if ending.leads_with_outage and (traffic := ending.clients.traffic):
        title, cause = describe_requests(traffic).rstrip("."), headline
        if _is_beside_outage(ending):
            cause, details = "", [(Need.DETAIL, headline)]
    if ending.missed and (stuck := ending.missed.problem):
        app = name_app(ending.missed.subject, ending.homes)
        details.insert(0, (Need.ROOT, explain(stuck, f"{app} is still stuck")))
    cause = _leave_room_for_origin(ending, cause)
    need = Need.CAUSE if ending.is_symptom else Need.ROOT
    if any(one.values.keys() & {"is_recorded", "is_limit"} for one in ending.clues):
        # A recorded cause and the log say more than an exit code or the kubelet's error.
        need = Need.QUOTATION
    limits = [describe_fact(one) for one in ending.clues if "is_limit" in one.values]
    # Before anything that could sound like the manifest's fault.
    parts = [*((Need.ROOT, text) for text in limits), (need, cause), *details]
    parts += [*_iter_clues(ending), *_iter_results(ending), *_iter_node_scaling(ending)]
    parts += [(Need.OUTAGE, describe_fact(one)) for one in ending.change.access]
    parts += _iter_unrepaired(ending)
    if ending.replaces_partition:
        parts.append((Need.FAULT, TEXTS["partition replaced"]))
    if ending.clients.downtime:
        parts.append((Need.OUTAGE, describe_fact(ending.clients.downtime)))
    parts += [*_iter_stalls(ending), *_iter_drain_results(ending)]
    parts += _iter_policy_results(ending)
    if ending.headline.rank not in (Rank.RESPONSE, Rank.INTERRUPTION):
        parts += _iter_clients(ending)
    parts += _iter_failed_nodes(ending)
    others = _join_terminating(_list_other_problems(ending))
    # The failed pods of further apps would crowd out the fault that has evicted them.
    minor = [one for one in others if one.reason == Reason.LEFT_OVER][1:]
    parts += [(Need.DETAIL if one in minor else Need.PROBLEM, one.text) for one in others]
    if ending.has_remedy and ending.headline.problem:
        remedy = ending.headline.problem.remedy
        if first := ending.first_repair:
            remedy = f"{first.remedy.rstrip('.')}, and then {remedy[0].lower()}{remedy[1:]}"
        parts.append((Need.REMEDY, remedy))
    parts.append((Need.REMEDY, describe_mends(ending.mends)))
    if ending.unfinished:
        text = describe_fact(Fact("unfinished"), ending.unfinished, ending.homes)
        parts.append((Need.UNFINISHED, text))
    passages = [(need, join_sentences([text])) for need, text in parts if text]
    passages = [one for one in passages if one[1] != join_sentences([title])]
    sentences = [(need, one) for need, text in passages for one in SENTENCE_END.split(text)]
    sentences = _add_miss(ending.miss, title, sentences)
    with_finding = _add_standing(ending, title, sentences)
    complete = _add_edits(ending, title, with_finding)
    if with_finding == sentences:
        # A minor sentence may have had the cause of an outage, and has now lost its place.
        causes = tuple(one for one in ending.standing if one.role is Role.CAUSE)
        complete = _add_standing(ending._replace(standing=causes), title, complete)
    return to_upper(title), complete


def _add_edits(ending: Ending, title: str, sentences: list[Sentence]) -> list[Sentence]:
    """Add what the user has changed. A typed value is less news than what a manifest has led to."""
    suspects, room = ending.suspects, min(MAX_LENGTH - len(title), MAX_REASON_LENGTH)
    if suspects is None:
        # What pods have of a setting's new value is told elsewhere.
        applied = [one for one in ending.edits if one.path and one.is_applied]
        applied = [one for one in applied if one.new is None or one.path[0] != "data"]
        facts = [*ending.change.facts, *(one for it in ending.effects for one in it.facts)]
        if not applied or any(one.name in NAMES_EDITS for one in facts):
            return sentences
        return [*sentences, (Need.DETAIL, f"{describe_edits(applied)}.")]
    edits, verdict = suspects.edits, suspects.verdict
    text = f"{describe_suspects(suspects)}."
    if len(text) > room // 2:
        text = f"{describe_suspects(suspects, most=1)}."
    if verdict in EVIDENCE:
        # The user has asked for this.
        return [(Need.MISS, text), *sentences]
    is_told = are_told(edits, f"{title} {_fit_sentences(sentences, room)}")
    if text[1:-1] in title or (is_told and not edits[0].path):
        return sentences
    if is_told or is_linked(ending.miss, edits):
        return [*sentences, (Need.DETAIL, text)]
    if edits[1:] and verdict is Verdict.UNTESTED:
        return [*sentences, (Need.SETTING, text)]
    if all(one.origin is Origin.COMMAND for one in edits):
        is_fresh = edits == ending.edits and any(one.path for one in edits)
        if is_fresh and edits[0].path == ("spec", "replicas"):
            return sentences
        return [*sentences, (Need.DETAIL if is_fresh else Need.CAUSE, text)]
    # It comes right after the leading cause.
    lead = min(sentences, key=lambda one: one[0], default=None)
    if lead is None or lead[0] > Need.CAUSE:
        return [(Need.ROOT, text), *sentences]
    at = sentences.index(lead) + 1
    return [*sentences[:at], (lead[0], text), *sentences[at:]]


def _is_beside_outage(ending: Ending) -> bool:
    """Check for an app's result that has nothing to do with why requests fail."""
    headline = ending.headline
    if not isinstance(headline, Effect) or headline.rank not in (Rank.APP, Rank.DECIDER):
        return False
    if headline.kind is EffectKind.GONE or headline.facts[0].name in LOSSES:
        return False
    loads = [one for one in ending.concerns if one.harm is Harm.REQUESTS_FAIL]
    roots = [part for one in loads for part in one.merged]
    if roots := roots or [concern for concern, role in ending.standing if role is Role.CAUSE]:
        return all(ending.subject not in one.about for one in roots)
    # Among several changes, that of an app at which no request has failed explains nothing.
    is_elsewhere = bool(loads) and all(ending.subject not in one.about for one in loads)
    return bool(_list_removals(ending)) or (is_elsewhere and len(ending.change.written) > 1)


def _list_removals(ending: Ending) -> list[Fact]:
    """Return the Service or the permission that the action has taken away, beside its result."""
    change, headline = ending.change, ending.headline
    is_removal = isinstance(headline, Effect) and headline.kind is EffectKind.GONE
    if headline is change or is_removal or ending.hides_causes:
        return []
    if change.facts and change.facts[0].name == "may no longer":
        return [change.facts[0]]
    called = {one.subject for one in ending.clients.connections if one.has_called}
    return [
        Fact("service deleted", {"service": one.subject})
        for one in ending.effects
        if one.kind is EffectKind.GONE and one.subject.kind == "Service"
        if one.subject != headline.subject
        if one.subject in change.written and (one.subject in called or ending.clients.has_outage)
    ][:1]


def _add_standing(ending: Ending, title: str, sentences: list[Sentence]) -> list[Sentence]:
    """Add the first finding of the checkup that the sentences which fit do not tell."""
    room = min(MAX_LENGTH - len(title), MAX_REASON_LENGTH)
    shown = f"{title} {_fit_sentences(sentences, room)}"
    for concern, role in ending.standing:
        if _is_shown(concern, shown):
            continue
        # The traffic's own sentence has the share of the requests that fail.
        lead = concern.merged[0] if role is Role.CAUSE and concern.merged else concern
        text = lead.statement
        if concern.miss or (role is Role.CAUSE and len(text) > MAX_STANDING_LENGTH):
            text = concern.cause
        has_failed = ending.has_breakage or ending.change.is_failed_request
        is_cause = role is Role.CAUSE or (role is Role.TOUCHED and has_failed)
        text = text if is_cause or concern.is_quiet else f"Also, {text}"
        sentence = STANDING_NEEDS[role], join_sentences([text])
        return [sentence, *sentences] if role is Role.CAUSE else [*sentences, sentence]
    return sentences


def describe_standing(ending: Ending, readers: Sequence[str], shown: str) -> str:
    """Return the finding about the story's objects whose field some components read, if untold."""
    for concern, role in ending.standing:
        own = {READERS.get(concern.harm), READERS.get(concern.subject.kind)}
        if role in (Role.TOUCHED, Role.BESIDE) and not own.isdisjoint(readers):
            text = concern.cause if concern.miss else concern.statement
            return "" if _is_shown(concern, shown) else join_sentences([f"Also, {text}"])
    return ""


def _is_shown(concern: Concern, text: str) -> bool:
    if concern.miss:
        return is_told(concern.miss, text)
    # A sentence may begin with the cause, or add the default namespace to a name.
    return concern.cause[1:].replace("default/", "") in text.replace("default/", "")


def _iter_concern_details(ending: Ending, shown: str) -> Iterator[str]:
    """Yield what the checkup adds to the problems that statuses and faults show."""
    for concern in (one for one in ending.concerns if not one.is_quiet):
        # The traffic has a sentence of its own, so a load adds only its root.
        parts = concern.merged if concern.harm is Harm.REQUESTS_FAIL else (concern,)
        if concern.miss:
            if not is_told(concern.miss, shown):
                yield concern.cause
        elif parts and not _is_shown(parts[0], shown):
            if parts[0].problem is None or parts[0].problem.reason == Reason.DEAD_ROUTE:
                yield parts[0].statement


def _add_miss(miss: Miss | None, title: str, sentences: list[Sentence]) -> list[Sentence]:
    """Add the two values of a broken link after its cause, unless what fits already has them."""
    room = min(MAX_LENGTH - len(title), MAX_REASON_LENGTH)
    if miss is None:
        return sentences
    text = write_sentence(miss)
    others = [one for one in sentences if one[1] != text]
    causes = [one for one in others if one[0] < Need.REMEDY]
    if is_told(miss, f"{title} {_fit_sentences(causes, room)}"):
        return sentences
    at = int(bool(others) and others[0][0] <= Need.CAUSE)
    # Unless it is likely to be a slip, it must not crowd out the cause.
    need = Need.MISS if miss.grade is Grade.LIKELY else Need.SETTING
    return [*others[:at], (need, text), *others[at:]]


def _leave_room_for_origin(ending: Ending, error: str) -> str:
    """Shorten the API server's error, so that the source of the refused value fits after it."""
    facts = [one for one in ending.headline.facts if one.name == "value origin"]
    if ending.root_cause and ending.root_cause.reason == Reason.REFUSED:
        facts += ending.clues
    room = MAX_REASON_LENGTH - len(f". {describe_fact(facts[0])}.") if facts else len(error)
    if len(error) <= room:
        return error
    # The name of a pod that was never created says the least.
    error = re.sub(r': Pod "[^"]*" is invalid', "", error)
    return shorten_error(error, max(room, MAX_SYMPTOM_LENGTH))


def _iter_clues(ending: Ending) -> Iterator[Sentence]:
    """Yield the deciding setting. A mere quotation yields to what clients notice."""
    for fact in (one for one in ending.clues if "is_limit" not in one.values):
        yield Need.SETTING if fact.name == "setting" else Need.QUOTATION, describe_fact(fact)


def _iter_node_scaling(ending: Ending) -> Iterator[Sentence]:
    if (scaling := ending.node_scaling) is None:
        return
    if scaling.pending:
        # The picture shows why the pods fit on no node, but not why they get no new one.
        yield Need.MISS, describe_no_scale_up(scaling.pending)
    for at, (node, cause) in enumerate(scaling.kept):
        is_news = cause.obstacle not in IN_USE and not ending.headline.problem
        need = Need.DETAIL if at else Need.ROOT if is_news else Need.PROBLEM
        yield need, describe_kept_node(node, cause, scaling.now_ns)


def _iter_drain_results(ending: Ending) -> Iterator[Sentence]:
    # The cause of a refusal in the headline already names its budget.
    is_told = ending.headline is ending.change and ending.change.fate is Fate.REFUSED
    for fact in ending.change.drain:
        if fact.name != "budget":
            yield Need.LINK, describe_fact(fact)
        elif not is_told:
            yield Need.OUTAGE, describe_fact(fact)


# Facts.


def name_app(subject: Subject, homes: Homes) -> str:
    if subject.kind == COMPONENT:
        return describe_component(subject.key)
    namespace, _, name = subject.key.rpartition("/")
    name = get_qualifier(homes, namespace, name) + name
    if subject.kind in ("Deployment", "StatefulSet", "DaemonSet"):
        return name_object(subject.kind, name)
    return name_subject(Subject(subject.kind, name))


def describe_fact(fact: Fact, subject: Subject | None = None, homes: Homes = EMPTY) -> str:
    """Fill in a fact's row of `texts.py`."""
    values = {name: _describe_value(name, value, homes) for name, value in fact.values.items()}
    values |= {"after": "", "took": ""}
    if subject:
        values |= {"subject": name_subject(subject), "app": name_app(subject, homes)}
    if isinstance(ns := values.get("ns"), int):
        length = values["duration"] = format_duration(ns, exact_below=120)
        values |= {"after": f" after {length}", "took": f", which took {length}"}
        if values.get("is_power_cut"):
            values["after"] = values["took"] = f", {length} after the power cut"
    return fill_template(TEXTS[fact.name], values)


def _describe_value(name: str, value: object, homes: Homes) -> object:
    if isinstance(value, Milestone):
        text = to_lower(write_title([value])) if name == "step" else describe_reason(value)
        return text.rstrip(".")
    if isinstance(value, Fact):
        return describe_fact(value)
    if isinstance(value, Subject):
        return name_subject(value)
    if isinstance(value, Problem):
        return _describe_problem(value, homes)
    return "" if value is None else value


def _describe_problem(problem: Problem, homes: Homes, *, is_lasting: bool = False) -> str:
    app = name_app(problem.subject, homes)
    # The pods of such a probe can all be Ready, so their count would say nothing.
    if problem.root.reason in (Reason.PAUSED, Reason.PROBE_ERROR):
        return problem.root.text
    if problem.reason == Reason.JOB_FAILED and problem.cause:
        return explain(problem, f"{app} has failed")
    if problem.reason == Reason.PULL_FAILED and not problem.cause:
        # The outer layers of the runtime's error only repeat the image's name.
        error = shorten_message(str(problem.values.get("message", "")))
        return ": ".join(filter(None, [explain(problem, f"{app} cannot start"), error]))
    if problem.cause and problem.cause.setting and problem.subject.kind == "Pod":
        return f"{app} fails, because {problem.root.brief}"
    if problem.cause and problem.reason == Reason.PROBE_FAILS:
        return explain(problem, f"{app} is not Ready")
    if problem.reason == Reason.DEGRADED and problem.subject.kind == "Job":
        return explain(problem, f"{app} is stuck" if is_lasting else "")
    state, has = ("stuck", "is stuck with") if is_lasting else ("incomplete", "has")
    values = {**problem.values, "app": app, "state": state, "has": has}
    return explain(problem, fill_template(SYMPTOMS.get(problem.reason, ""), values))


def describe_etcd(cluster: ClusterLike) -> str:
    return describe_fact(find_etcd_state(cluster))


# The headline, and the other results.


def _write_headline(ending: Ending) -> tuple[str, list[Sentence]]:
    finding = ending.headline
    if isinstance(finding, Connection) and not finding.facts:
        return _write_connection_headline(ending, finding)
    if finding.rank is Rank.INTERRUPTION:
        (_, title), cause, *_ = _iter_clients(ending)
        broken = [one.problem for one in ending.effects if one.problem and one.rank is Rank.BROKEN]
        texts = [_describe_remainder(ending, one) for one in broken]
        return title.rstrip("."), [cause, *((Need.OUTAGE, text) for text in texts)]
    if finding.rank is Rank.APP and (total := _count_results(ending)):
        return describe_fact(total), []
    title = describe_fact(finding.facts[0], finding.subject, ending.homes)
    if isinstance(problem := finding.facts[0].values.get("problem"), Problem):
        is_lasting = ending.has_looked_ahead and ending.is_failure
        title = _describe_problem(problem, ending.homes, is_lasting=is_lasting)
    details = [
        (
            Need.CAUSE if fact.name in CAUSES else Need.DETAIL,
            describe_fact(fact, finding.subject, ending.homes),
        )
        for fact in finding.facts[1:]
    ]
    if ending.change.rank is Rank.RESPONSE and finding.facts[-1].name == "killed at last":
        # An earlier deletion has ended meanwhile, and must not crowd out the command's own result.
        details[-1] = Need.DETAIL, details[-1][1]
    if finding.problem:
        # A count of failures says more than the limit that they reached.
        counts = ("attempts", "bad runs", "mixed runs") if ending.clues else ("attempts",)
        if all(fact.name not in counts for fact in finding.facts):
            details[:0] = [(Need.LINK, text) for text in _list_links(finding.problem)]
        details[:0] = _iter_root_cause(
            finding.problem, is_told="fault" not in finding.facts[0].values
        )
    return title, details


def _describe_remainder(ending: Ending, problem: Problem) -> str:
    """Say what is still broken although requests succeed again, and why unless a stall does."""
    is_told = any(_names_outage(problem, one) for one in ending.stalls)
    return problem.text if is_told or ending.hides_causes else explain(problem)


def _iter_root_cause(problem: Problem, *, is_told: bool = True) -> Iterator[Sentence]:
    """Yield a root cause that the headline leaves out, and the harm that a setting does."""
    root = problem.root
    if problem.cause and not is_told:
        yield Need.CAUSE, root.text
    if root.setting and root.detail:
        # The innermost parts of a wrapped error say the most.
        label, *parts = root.detail.split(": ")
        yield Need.CAUSE, ": ".join([label, *parts[-MAX_ERROR_PARTS:]])
    elif root.setting and problem.last_symptom.subject.kind == "Pod":
        symptom = problem.last_symptom.gist or problem.last_symptom.brief
        yield Need.CAUSE, shorten_error(symptom, MAX_SYMPTOM_LENGTH)


def _list_links(problem: Problem) -> list[str]:
    """Return the steps between a symptom and its root cause."""
    if problem.reason == Reason.JOB_FAILED and problem.cause:
        return [str(problem.values["message"])]
    if problem.root.setting:
        return []
    return [one.text for one in problem.chain[1:-1] if one.reason not in OBVIOUS]


def _list_results(ending: Ending) -> list[Effect]:
    return [one for one in ending.effects if one.rank is Rank.APP]


def _count_results(ending: Ending) -> Fact | None:
    """Return one fact for many apps that have all arrived, or have all gone."""
    gone = [one.kind is EffectKind.GONE for one in _list_results(ending)]
    if len(gone) <= MAX_LISTED or any(gone) != all(gone):
        return None
    if any(one.facts[0].name == "released" for one in _list_results(ending)):
        # A pod that has left its workload has not arrived anywhere.
        return None
    count = sum(one.subject.kind == "Namespace" for one in _list_results(ending))
    nouns = ["namespaces"] * bool(count) + ["workloads"] * (count < len(gone))
    results = [one.facts[0] for one in _list_results(ending)]
    # A recovery has taken as long as that of the slowest app.
    delays = [one.values for one in results if one.name in RECOVERIES]
    slowest = max(delays, key=lambda one: cast("int", one.get("ns", 0)), default=EMPTY)
    values = {**slowest, "count": len(gone), "nouns": nouns}
    return Fact("many gone" if gone[0] else "many arrived", values)


def _iter_results(ending: Ending) -> Iterator[Sentence]:
    """Yield what the headline leaves out of the change's fate and of the apps' results."""
    headline, change = ending.headline, ending.change
    if change.fate is Fate.REFUSED and headline is not change:
        yield Need.OUTAGE, describe_fact(change.facts[0], change.subject, ending.homes)
    if change.rank is Rank.RESPONSE and headline is not change:
        # A lost connection already says that the request has failed.
        if not (change.is_failed_request and isinstance(headline, Connection) and headline.problem):
            yield Need.OUTAGE, describe_fact(change.facts[0]._replace(name="earlier response"))
    for fact in _list_removals(ending):
        yield Need.CAUSE if ending.leads_with_outage else Need.OUTAGE, describe_fact(fact)
    # Work on a node is judged by how its apps have fared.
    is_about_node = headline.subject is not None and headline.subject.kind == "Node"
    usual = Need.WORK if is_about_node and headline.rank is Rank.DECIDER else Need.DETAIL
    if (total := _count_results(ending)) and headline.rank is not Rank.APP:
        yield usual, describe_fact(total)
    for one in _list_results(ending):
        if not total and one is not headline:
            is_asked_for = one.subject in change.written and headline.rank is Rank.BROKEN
            need = Need.OUTAGE if one.kind is EffectKind.GONE or is_asked_for else usual
            yield need, describe_fact(one.facts[0], one.subject, ending.homes)
    for one in ending.effects:
        if one.kind is EffectKind.DECIDER and one is not headline:
            need = Need.DETAIL if headline.problem and one.rank is Rank.ASIDE else Need.PROBLEM
            need = Need.UNREPAIRED if one.facts[0].name in LOSSES else need
            yield need, describe_fact(one.facts[0], one.subject, ending.homes)
        if one is headline or one.rank <= Rank.APP:
            continue
        if one.facts and one.kind is EffectKind.CHANGED and one.subject in change.written:
            yield Need.LINK, describe_fact(one.facts[0], one.subject, ending.homes)
        elif one.facts and one.kind is EffectKind.GONE and one.subject in change.written:
            yield Need.OUTAGE, describe_fact(one.facts[0], one.subject, ending.homes)
        elif PODS_SPARED in one.facts and not ending.clients.lost:
            yield Need.DETAIL, describe_fact(PODS_SPARED)


# Clients.


def _write_connection_headline(ending: Ending, first: Connection) -> tuple[str, list[Sentence]]:
    problem, clients = first.problem, ending.clients
    if problem is None:
        return _describe_connections(first, clients.restored), []
    is_total = first.after is Reach.NONE and problem.reason != Reason.NO_RECORD
    if problem.subject == DNS_SERVICE == first.subject and is_total:
        return TEXTS["no DNS"], [(Need.CAUSE, explain(problem)), *_iter_root_cause(problem)]
    title = _describe_connections(first, clients.lost)
    detail = "" if problem.setting else problem.detail.replace("default/", "")
    if problem.reason in SELF_EXPLAINING and problem.cause and not problem.root.setting:
        # The fault and what it holds up share a sentence, which leaves one for the traffic.
        return title, [(Need.CAUSE, explain(problem)), (Need.DETAIL, detail)]
    link = problem.text if problem.cause and problem.reason not in OBVIOUS else ""
    sentences = [*_iter_root_cause(problem), (Need.DETAIL, link), (Need.DETAIL, detail)]
    return f"{title}, because {problem.root.brief}", sentences


def _iter_policy_results(ending: Ending) -> Iterator[Sentence]:
    """Yield how the test connection has fared with the story's NetworkPolicy, and why."""
    connection = ending.gated_connection
    if connection is None:
        return
    if connection is not ending.headline:
        yield Need.LINK, _describe_connections(connection, [connection])
        yield Need.LINK, connection.problem.detail if connection.problem else ""
    yield Need.LINK, explain_passage(connection.gates)


def _describe_connections(first: Connection, others: list[Connection]) -> str:
    """Say what one client can or cannot reach, along with the clients that fare the same."""
    alike = [
        one
        for one in others
        if (one.before, one.after, one.has_called) == (first.before, first.after, first.has_called)
    ]
    pairs = dict.fromkeys((one.client, one.subject) for one in alike)
    services = [service for client, service in pairs if client == first.client]
    if first.subject == DNS_SERVICE:
        is_answered = first.problem and first.problem.reason == Reason.NO_RECORD
        services, goal = [DNS_SERVICE], "resolve some names" if is_answered else "resolve names"
    else:
        services = [one for one in services if one != DNS_SERVICE]
        goal = f"reach {_name_services(services)}"
    clients = {who: None for who, _ in pairs if all((who, one) in pairs for one in services)}
    places = {one.client: f" on {one.node}" for one in alike if one.node}
    who = join_names([name_subject(one) + places.get(one, "") for one in clients], MAX_LISTED)
    if not first.has_called:
        node = first.client.key if first.client.kind == "Node" else first.node
        who = "some pods" if first.is_selective else "a test client"
        who += f" on {node}" if node else ""
    if first.after is Reach.ALL:
        return f"{who} can {'now' if first.is_news else 'still'} {goal}"
    if first.after is Reach.SOME:
        return f"{who} can {goal} only some of the time"
    return f"{who} {'can no longer' if first.before is Reach.ALL else 'cannot'} {goal}"


def _name_services(services: list[Subject]) -> str:
    names = dict.fromkeys(one.key.removeprefix("default/") for one in services)
    return f"{'Services' if len(names) > 1 else 'Service'} {join_names(names)}"


def _iter_clients(ending: Ending) -> Iterator[Sentence]:
    clients, headline, traffic = ending.clients, ending.headline, ending.clients.traffic
    if clients.unrepaired and headline.rank is not Rank.INTERRUPTION:
        return
    if traffic and traffic.origin and ending.leads_with_outage:
        yield from _iter_outage_causes(ending, traffic.origin.reason)
        return
    if traffic and traffic.origin and traffic.failing_share:
        is_elsewhere = traffic.origin.is_indirect and not isinstance(headline, Connection)
        is_told = headline.problem is not None and not is_elsewhere
        # Beside the deciding setting, failing requests matter more than the symptom in between.
        beside = Need.SETTING if ending.is_symptom else Need.ROOT
        need = beside if any(one.name == "setting" for one in ending.clues) else Need.OUTAGE
        yield need, describe_requests(traffic, "" if is_told else traffic.origin.reason)
        return
    if traffic and traffic.failed and clients.interruption:
        yield Need.OUTAGE, describe_requests(traffic)
        yield Need.OUTAGE, describe_fact(clients.interruption)
    if clients.lost:
        yield Need.OUTAGE, _describe_loss(ending)
        tested = [one for one in clients.connections if one.subject == clients.lost[0].subject]
        failing = {one.client for one in tested if one.problem}
        if spared := [one for one in tested if one.has_called and one.client not in failing]:
            yield Need.TRAFFIC, _describe_connections(spared[0], spared)
    elif traffic:
        yield Need.TRAFFIC, describe_requests(traffic)
    elif clients.interruption and not clients.downtime:
        # The leftover pods of several apps would crowd out the one Service that was down.
        is_damage = clients.interruption.name != "dead endpoint" and len(_list_results(ending)) > 1
        yield Need.OUTAGE if is_damage else Need.TRAFFIC, describe_fact(clients.interruption)
    elif clients.restored and not isinstance(headline, Connection):
        yield Need.TRAFFIC, _describe_connections(clients.restored[0], clients.restored)


def _iter_outage_causes(ending: Ending, error: str) -> Iterator[Sentence]:
    """Yield the faults that are in force while requests fail, and then the clients' error."""
    for problem in _list_other_problems(ending, *ending.earlier):
        # Requests need no control plane, so its faults are told only by the work that they hold up.
        is_in_path = "/" in problem.subject.key or problem not in ending.earlier
        if problem.subject.kind == COMPONENT and is_in_path:
            yield Need.OUTAGE, problem.text
    yield Need.OUTAGE, f"The error is: {truncate_words(error, MAX_ERROR_WORDS)}"


def _describe_loss(ending: Ending) -> str:
    """Say which connections are lost, unless the headline does, and why if that is news."""
    first, headline = ending.clients.lost[0], ending.headline
    text = _describe_connections(first, ending.clients.lost)
    if isinstance(headline, Connection) and headline.problem:
        return text if headline.facts and first.has_called else ""
    is_told = first.problem and _is_told(first.problem, headline.problem)
    if is_told and not first.has_called:
        return ""
    if first.problem and first.rank is Rank.OUTAGE and not is_told:
        return f"{text}, because {first.problem.root.brief}"
    if first.problem and first.problem.cause and first.problem.reason in MISROUTED:
        return f"{text}, because {first.problem.brief}"
    return text


def _is_told(problem: Problem, other: Problem | None) -> bool:
    return other is not None and other.root_cause.reason == problem.root_cause.reason


def describe_traffic(cluster: ClusterLike, start: int, end: int) -> str:
    """Say in a sentence how the requests of the running loads fared between two events."""
    traffic = measure_traffic(cluster, start, end)
    return describe_requests(traffic) if traffic else ""


def describe_requests(traffic: Traffic, error: str = "") -> str:
    targets = join_names(traffic.targets, MAX_LISTED)
    if traffic.failing_share:
        reason = f": {truncate_words(error, MAX_ERROR_WORDS)}" if error else ""
        if traffic.cut_off and traffic.failing_share < 1:
            # Several loads have the same target, so only their names tell them apart.
            spared, cut_off = join_names(traffic.spared), join_names(traffic.cut_off)
            return f"The requests of {spared} succeed, but those of {cut_off} fail{reason}."
        if traffic.cut_off and traffic.spared_targets:
            spared = join_names(traffic.spared_targets, MAX_LISTED)
            return f"The requests to {spared} succeed, but those to {targets} fail{reason}."
        return f"{max(traffic.failing_share, 0.01):.0%} of the requests to {targets} fail{reason}."
    if traffic.has_stopped:
        return f"{format_count(traffic.failed, 'request')} to {targets} failed."
    if traffic.failed:
        length = format_duration(traffic.outage_ns, exact_below=120)
        return f"Requests to {targets} succeed again, after {traffic.failed:,} failed in {length}."
    return f"All requests to {targets} succeed."


# What else is wrong.


def _iter_unrepaired(ending: Ending) -> Iterator[Sentence]:
    """Yield what still fails, in one sentence for each fault that the headline does not name."""
    clients, headline, traffic = ending.clients, ending.headline, ending.clients.traffic
    failures: list[tuple[str, Problem]] = []
    if ending.api_failure:
        failures.append((describe_fact(ending.api_failure.work), ending.api_failure.outage))
    first = min(clients.unrepaired, key=lambda one: one.rank, default=None)
    if first and first.problem:
        if traffic and traffic.failing_share and not ending.leads_with_outage:
            failures.append((to_lower(describe_requests(traffic)).rstrip("."), first.problem))
        elif first is not headline:
            failures.append((_describe_connections(first, clients.unrepaired), first.problem))
    symptoms: dict[str, list[str]] = {}
    for text, problem in failures:
        is_told = headline.problem and _is_among(problem.root, headline.problem.chain)
        symptoms.setdefault("" if is_told else f", because {problem.root.brief}", []).append(text)
    for cause, texts in symptoms.items():
        yield Need.UNREPAIRED, ", and ".join(texts) + cause


def _iter_stalls(ending: Ending) -> Iterator[Sentence]:
    """Yield what each deciding fault holds up, and name the faults that the headline does not."""
    problem = ending.headline.problem
    for stall in ending.stalls:
        is_trigger_told = problem and stall.trigger and _is_among(stall.trigger, problem.chain)
        trigger = stall.trigger.text if stall.trigger and not is_trigger_told else ""
        yield Need.OUTAGE, trigger
        if not (problem and _names_outage(problem, stall)):
            fact = Fact("stall", {"work": stall.work, "fault": stall.outage.root.brief})
            yield Need.FAULT, describe_fact(fact)
        elif problem.reason not in SELF_EXPLAINING:
            yield Need.FAULT if trigger else Need.WORK, describe_fact(stall.work)


def _names_outage(problem: Problem, stall: Stall) -> bool:
    root, outage = problem.root, stall.outage
    if outage.names:
        links = (one for one in problem.chain if one.reason == outage.reason)
        return any(set(outage.names) <= set(one.names) for one in links)
    return any(one and one.root.brief == root.brief for one in (outage, stall.symptom))


def _iter_failed_nodes(ending: Ending) -> Iterator[Sentence]:
    """Yield a node's new fault, if the headline is about a failure that does not name the node."""
    problem = ending.headline.problem
    if problem is None or any(one.subject.kind == "Node" for one in problem.chain):
        return
    failed = (one for one in ending.effects if (one.rank, one.subject.kind) == (Rank.FAULT, "Node"))
    faults = [one.problem for one in failed if one.problem]
    texts = [one.text for one in faults]
    # Only one sentence may be left beside the cause. In a task, the second fault stays hidden.
    if faults[1:] and faults[0].subject != faults[1].subject and not ending.hides_causes:
        texts[:2] = [", and ".join(texts[:2])]
    yield from ((Need.OUTAGE, text) for text in texts)


def _list_other_problems(ending: Ending, *earlier: Problem) -> list[Problem]:
    """Return the problems and faults that neither the headline nor another accounts for."""
    headline = ending.headline
    told = headline.problem.chain if headline.problem else []
    told += [one.outage for one in (*ending.stalls, ending.api_failure) if one]
    # An app's own effect is left out, because those of its pods say the same in more detail.
    caused = [one.problem for one in ending.effects if one.problem and one.rank > Rank.BROKEN]
    others: list[Problem] = []
    for problem in (*caused, *earlier):
        is_own = problem.values.get("owner", problem.subject) == headline.subject
        is_covered = problem.reason == Reason.LEFT_OVER or _is_told(problem, headline.problem)
        if headline.problem and is_own and is_covered and not problem.parts:
            continue
        if problem.root.setting and is_system(problem.subject) and _is_among(problem.root, told):
            continue
        # In a task, a rejection is in the scheduler's own words, which name no node.
        is_named = problem.reason == Reason.CORDONED and not ending.hides_causes
        if is_named and any(_blames_cordon(one, problem) for one in told):
            continue
        if problem.root.reason == Reason.STALE_CACHE and _is_told(problem, headline.problem):
            # The headline is that cause, and it applies to every object alike.
            problem = problem._replace(text=_describe_symptom(problem))
        untold = [one for one in problem.parts or [problem] if not _is_among(one, told)]
        if untold:
            # A pod's problem does not spell out that its own node is NotReady too.
            is_partial = len(untold) < len(problem.parts) and problem.reason != Reason.NOT_READY
            others += untold if is_partial else [problem]
            # The text of a fault does not include its cause.
            told += [problem] if problem.names else problem.chain
    return others


def _describe_symptom(problem: Problem) -> str:
    if "pods" not in problem.values:
        return problem.brief
    return fill_template("{pods:pod} of {app} {pods:is|are} {status}", problem.values)


def _blames_cordon(problem: Problem | None, cordon: Problem) -> bool:
    """Check for a pod's rejection by the scheduler that already names the cordoned node."""
    tally = cast("list[Obj]", problem.values.get("tally", ()) if problem else ())
    rows = (row for row in tally if row.get("plugin") == "NodeUnschedulable")
    names = {*cordon.names} or {cordon.subject.key}
    # A rejection only counts the nodes if there are several.
    return any(row["node_count"] == 1 and names == {*row.get("nodes", ())} for row in rows)


def _join_terminating(problems: list[Problem]) -> list[Problem]:
    """Count the pods of several apps together, if one fault keeps them Terminating."""
    groups: dict[object, list[Problem]] = {}
    for index, one in enumerate(problems):
        is_alike = one.reason == Reason.UNCONFIRMED and "pods" in one.values
        groups.setdefault((one.values["status"], one.root.brief) if is_alike else index, []).append(
            one
        )
    return [_count_together(group) if group[1:] else group[0] for group in groups.values()]


def _count_together(group: list[Problem]) -> Problem:
    count, first = sum(cast("int", one.values["pods"]) for one in group), group[0]
    names = [str(one.values["app"]) for one in group]
    apps = f"{len(names)} workloads" if names[MAX_LISTED:] else join_names(names)
    if names[MAX_LISTED:] and (others := first.values.get("system_pods")):
        # Without the apps' names, the count would be taken for that of the whole node.
        apps += f" and {others} in kube-system"
    text = f"{count} pods of {apps} are {first.values['status']}"
    return first._replace(text=explain(first, text))


def _is_among(problem: Problem, others: list[Problem]) -> bool:
    if problem.setting:
        return any(one.setting and one.values == problem.values for one in others)
    # A fault that has cost etcd its quorum also names the other stopped components.
    reasons = (
        (Reason.STOPPED, Reason.NO_QUORUM)
        if problem.reason == Reason.STOPPED
        else (problem.reason,)
    )
    return any(
        one.reason in reasons
        and problem.subject.kind == one.subject.kind
        and problem.subject.key in (one.subject.key, *one.names)
        for one in others
    )
