"""The causes in CoreDNS's chain of plugins, which are read from a query's trail."""

from __future__ import annotations

from itertools import pairwise

from kubelab.explain.captions import join_sentences
from kubelab.explain.health.problems import blame_setting
from kubelab.explain.sentences import to_upper
from kubelab.explain.traffic import packets
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.meaning import Meaning
from kubelab.explain.traffic.dns.record import (
    LookupRecord,
    Query,
    name_server,
    name_upstream,
    strip_dot,
)
from kubelab.network.dns.corefile import BUILT_IN_FILE
from kubelab.network.dns.trail import REPLIES, Failure, Line, Outcome, Step, Trail
from kubelab.network.dns.upstream import PUBLIC_NAME, PUBLIC_RESOLVERS, SERVER
from kubelab.network.resolvconf import CLUSTER_DOMAIN
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.records.reason_names import Reason

# All of these addresses stand for the same public name server.
PUBLIC_SERVERS = frozenset((SERVER, *PUBLIC_RESOLVERS))
REVERSE_ZONE = "in-addr.arpa"
POLICIES = {"random": "at random", "round_robin": "in turn", "sequential": "in order"}
# What a plugin without fallthrough does not cover.
UNCOVERED = {Failure.NOT_LISTED: "that it does not list", Failure.NO_MATCH: "that does not match"}
# The ways in which a query can fail after it has passed every plugin with records.
PASSED_BY = (Failure.NO_NEXT_PLUGIN, Failure.NO_UPSTREAM)


def name_line(line: Line, noun: str = "line") -> str:
    return f"{noun} {line.number} of {line.file or 'the Corefile'}"


def name_plugin(step: Step) -> str:
    return f"the {step.plugin} plugin on {name_line(step.line)}" if step.line else "CoreDNS"


def is_edited(step: Step) -> bool:
    """Check whether a step's line differs from kubeadm's in a way that can give other answers."""
    if step.directive is None or step.directive.is_default:
        return False
    # The kubernetes plugin gives the usual records for the usual domain, whatever its settings.
    name = str(step.values.get("name", "")).lower()
    return step.plugin != "kubernetes" or not name.endswith((f".{CLUSTER_DOMAIN}.", ".arpa."))


def is_specific(trail: Trail) -> bool:
    """Check whether an edited line was written for a query's name, rather than for all names."""
    if trail.find(Outcome.SKIPPED):
        return True
    step = trail.deciding or trail.find(Outcome.FORWARDED)
    if step is None or step.block is None or not is_edited(step):
        return False
    if step.outcome is Outcome.REWRITTEN or "." not in step.block.zones:
        return True
    if step.plugin == "forward" and step.directive:
        return step.directive.line.text.split()[1:2] != ["."]
    return step.outcome is Outcome.ANSWERED and step.plugin != "kubernetes"


def describe_rewrite(trail: Trail) -> str:
    """Say in a sentence how a query's name was rewritten, if it was."""
    step, last = trail.deciding, trail.find(Outcome.REWRITTEN, depth=0)
    if not (step and step.line and last):
        return ""
    old, new = strip_dot(step.values["name"]), strip_dot(last.values["to"])
    return f"{name_line(step.line, 'Line')} rewrites {old} to {new}."


def explain_answer(query: Query) -> Cause | None:
    """Name the cache or the edited line that an answer comes from, if it does."""
    trail = query.trail
    reply = trail.reply
    if (entry := trail.find(Outcome.SKIPPED)) and entry.line:
        why = f"The hosts plugin skips its entry on {name_line(entry.line)}."
        return Cause(Decider.LINE, "", f"{why} {_explain_skipped(entry)}", query, entry.line)
    if reply and reply.outcome is Outcome.CACHED:
        why = f"CoreDNS got the answer from its cache, which keeps it for {_format_rest(reply)}."
        return Cause(Decider.CACHE, why=why, query=query, line=_get_edited_line(reply))
    if trail.deciding and (rewrite := describe_rewrite(trail)):
        return Cause(Decider.LINE, why=rewrite, query=query, line=trail.deciding.line)
    deciding = (one for one in trail.steps if one.outcome in (Outcome.REWRITTEN, *REPLIES))
    step = next(filter(is_edited, deciding), None)
    if step is None or step.line is None:
        return None
    place, name = name_line(step.line, "Line"), strip_dot(step.values["name"])
    why = f"The answer comes from {name_plugin(step)}."
    if step.outcome is Outcome.REWRITTEN:
        why = f"{place} rewrites {name} to {strip_dot(step.values['to'])}."
    elif forwarded := step.plugin == "forward" and trail.find(Outcome.FORWARDED):
        why = f"{place} forwards {name} to {name_upstream(forwarded)}"
        if skipped := _describe_skipped(forwarded):
            return Cause(Decider.UPSTREAM, "", f"{why}, because {skipped}.", query, step.line)
        if choice := _describe_choice(forwarded):
            return Cause(Decider.UPSTREAM, "", f"{why}, {choice}.", query, step.line)
        why += "."
    return Cause(Decider.LINE, why=why, query=query, line=step.line)


def explain_cached(query: Query, step: Step) -> Cause:
    result = "an empty answer" if query.rcode == "NOERROR" else query.rcode
    why = f"It repeats that for {_format_rest(step)}, without looking the name up again."
    return Cause(
        Decider.CACHE, f"CoreDNS has {result} in its cache", why, query, _get_edited_line(step)
    )


def describe_cached(trail: Trail) -> str:
    step = trail.find(Outcome.CACHED, depth=0)
    return f"CoreDNS repeats this from its cache for {_format_rest(step)}." if step else ""


def describe_unsimulated(trail: Trail) -> str:
    """Name a line in a query's server block that only a real CoreDNS would act on."""
    directives = (one for step in trail.steps if step.block for one in step.block.directives)
    ignored = next((one for one in directives if not one.is_simulated), None)
    if ignored is None:
        return ""
    if ignored.line.file == BUILT_IN_FILE:
        return (
            "The Corefile has no server block, so CoreDNS runs its built-in one, "
            f"whose plugin {ignored.plugin} is not simulated."
        )
    return f"{name_line(ignored.line, 'Line')} ({ignored.plugin}) is not simulated."


def explain_failure(record: LookupRecord, query: Query, depth: int = 0) -> Cause | None:
    """Explain a query that a plugin has failed, or for which an edited line gave no record."""
    trail = query.trail
    if (skipped_entry := trail.find(Outcome.SKIPPED, depth=depth)) and skipped_entry.line:
        title = f"the hosts plugin skips its entry on {name_line(skipped_entry.line)}"
        return blame_line(record, query, skipped_entry, title, _explain_skipped(skipped_entry))
    forwarded = trail.find(Outcome.FORWARDED, depth=depth)
    step = trail.find(*REPLIES, depth=depth)
    if forwarded and (step is None or step.values.get("reason") == Failure.NO_UPSTREAM):
        # The client may have given up before CoreDNS did.
        return _explain_silent_upstream(record, query, forwarded)
    if step is None or step.outcome is Outcome.CACHED:
        return None
    name, rcode = strip_dot(step.values["name"]), step.values["rcode"]
    if step.outcome is Outcome.FAILED:
        return _explain_failed_step(record, query, step)
    result = "no record" if rcode == "NOERROR" else rcode
    if forwarded and step.line:
        upstream = name_upstream(forwarded)
        if silent := _find_silent_attempt(trail, depth):
            cause = _explain_silent_upstream(record, query, silent)
            return cause.add(f"CoreDNS then asks {upstream}, which returns {result}.")
        choice, skipped = _describe_choice(forwarded), _describe_skipped(forwarded)
        if skipped and (not choice or forwarded.values["policy"] == "sequential"):
            why = (
                f"{name_line(step.line, 'Line')} therefore forwards {name} to {upstream}, "
                f"which returns {result}."
            )
            return Cause(Decider.UPSTREAM, skipped, why, query, step.line)
        if choice:
            title = f"CoreDNS picked the upstream server {upstream}, which returns {result}"
            why = (
                f"That is {choice} ({name_line(step.line)}). "
                "CoreDNS asks another one only if it gets no response."
            )
            why += f" {to_upper(skipped)}." if skipped else ""
            return Cause(Decider.UPSTREAM, title, why, query, step.line)
        # The real internet may well have a name that the simulated one lacks.
        is_unremarkable = not is_specific(trail) or PUBLIC_NAME.fullmatch(f"{name.lower()}.")
        if upstream in PUBLIC_SERVERS and is_unremarkable and rcode == "NXDOMAIN":
            return None
        title = f"the upstream server {upstream} returns {result}"
        why = f"{name_line(step.line, 'Line')} forwards {name} there."
        return blame_line(record, query, step, title, why) if is_edited(step) else None
    if step.plugin == "kubernetes" or not is_edited(step):
        return None
    return blame_line(record, query, step, f"{name_plugin(step)} returns {result} for {name}")


def explain_unserved_zone(record: LookupRecord, query: Query, domain: str) -> Cause | None:
    """Explain a Service's name that never reached a kubernetes plugin, if the Corefile is why."""
    step = query.trail.reply or query.trail.find(Outcome.FORWARDED)
    if step is None or step.block is None:
        return None
    directive = next((one for one in step.block.directives if one.plugin == "kubernetes"), None)
    if directive is None:
        title = f"the server block on {name_line(step.block.line)} has no kubernetes plugin"
        why = f"Only that plugin knows the Services in {domain}."
        return blame_line(
            record, query, step._replace(line=step.block.line), title, why, "kubernetes"
        )
    if directive.is_default:
        return None
    step = step._replace(plugin="kubernetes", directive=directive, line=directive.line)
    why = f"The pod searches {domain}, so its query passes that plugin by."
    if domain == REVERSE_ZONE:
        why = "Only that plugin has the PTR records of Services and their endpoints."
    return blame_line(record, query, step, f"{name_plugin(step)} does not serve {domain}", why)


def explain_kubernetes_setting(
    record: LookupRecord, meaning: Meaning, query: Query
) -> Cause | None:
    """Recognize a name that a setting of the kubernetes plugin leaves out."""
    step = query.trail.reply
    if not (step and step.plugin == "kubernetes" and step.directive) or step.directive.is_default:
        return None
    lines = {one.text.split()[0]: one for one in step.directive.settings}
    namespace = meaning.service.partition("/")[0]
    if f".pod.{meaning.zone}." in query.name.lower():
        mode = lines["pods"].text.split()[-1] if "pods" in lines else "disabled"
        step = step._replace(line=lines.get("pods", step.line))
        if mode == "disabled":
            return blame_line(record, query, step, f"{name_plugin(step)} serves no names of pods")
    elif namespace and "namespaces" in lines and namespace not in lines["namespaces"].text.split():
        step = step._replace(line=lines["namespaces"])
        return blame_line(record, query, step, f"{name_plugin(step)} leaves out {namespace}")
    elif "noendpoints" in lines and "total" in query.source:
        step = step._replace(line=lines["noendpoints"])
        return blame_line(record, query, step, f"{name_plugin(step)} serves no endpoints")
    return None


def blame_line(
    record: LookupRecord, query: Query, step: Step, title: str, why: str = "", plugin: str = ""
) -> Cause:
    """Return a line as the cause, along with the user's change to its plugin, if there is one."""
    setting = record.problems.settings.find("coredns", [plugin or step.plugin])
    problem = setting and blame_setting(setting)._replace(text=title, brief=title, detail=why)
    return Cause(Decider.LINE, title, why, query, step.line, problem)


def _explain_skipped(step: Step) -> str:
    word = step.values["word"]
    if strip_dot(word.lower()) == strip_dot(step.values["name"].lower()):
        return "An entry must have its IP address first, and then the names."
    return f"An entry must begin with an IP address, which {word} is not."


def _explain_failed_step(record: LookupRecord, query: Query, step: Step) -> Cause:
    name, rcode, reason = (
        strip_dot(step.values["name"]),
        step.values["rcode"],
        step.values["reason"],
    )
    if reason == Failure.NOT_SYNCED:
        why = f"It returns {rcode} until it has read them from the API server."
        return Cause(Decider.NOT_SYNCED, "CoreDNS has not read the Services yet", why, query)
    if step.block is None:
        title = f"no server block of the Corefile covers {name}"
        return blame_line(record, query, step, title, f"CoreDNS therefore returns {rcode}.")
    if reason == Failure.NO_NEXT_PLUGIN:
        why = f"No other plugin answers for {name}, so CoreDNS returns {rcode}."
        if excepted := query.trail.find(Outcome.EXCEPTED, depth=step.depth):
            title = f"{name_plugin(excepted)} makes an exception for {name}"
            return blame_line(record, query, excepted, title, why)
        has_forward = any(one.plugin == "forward" for one in step.block.directives)
        lack = "forwards only other zones" if has_forward else "has no forward plugin"
        title = f"the server block on {name_line(step.block.line)} {lack}"
        return blame_line(record, query, step._replace(line=step.block.line), title, why, "forward")
    if reason == Failure.TOO_DEEP:
        why = f"CoreDNS gives up at {name}, and returns {rcode}."
        return Cause(Decider.ALIAS_TARGET, "its aliases lead in a circle", why, query)
    if reason in UNCOVERED:
        why = f"It therefore returns {rcode} for every name {UNCOVERED[reason]}."
        return blame_line(record, query, step, f"{name_plugin(step)} has no fallthrough", why)
    error = step.values.get("error") if reason != Failure.CONFIGURED else ""
    why = f"CoreDNS reports: {error}." if error else ""
    return blame_line(record, query, step, f"{name_plugin(step)} returns {rcode} for {name}", why)


def _explain_silent_upstream(record: LookupRecord, query: Query, step: Step) -> Cause:
    address, port, upstream = step.values["upstream"], step.values["port"], name_upstream(step)
    sent = [
        one
        for one in record.events
        if one.target.startswith("kernel/")
        and f"> {address}:{port}" in one.detail.get("packet", "")
    ]
    problem = (
        packets.Failure(record.problems, sent, address, port).find_problem("query")
        if sent
        else None
    )
    assert step.line is not None
    title = f"the upstream server {upstream} does not respond"
    why = f"{name_line(step.line, 'Line')} forwards {strip_dot(step.values['name'])} there."
    if problem and problem.reason == Reason.DENIED:
        title = f"a NetworkPolicy drops CoreDNS's query to the upstream server {upstream}"
        return Cause(Decider.NETWORK_POLICY, title, problem.detail, query, problem=problem)
    if problem and problem.subject.kind == "Service":
        why = join_sentences(why, f"{to_upper(problem.text)}.")
    if is_edited(step):
        return blame_line(record, query, step, title, why)
    why = "CoreDNS takes that address from its node's /etc/resolv.conf when its pod starts."
    return Cause(Decider.UPSTREAM, title, why, query)


def _find_silent_attempt(trail: Trail, depth: int) -> Step | None:
    """Return the first forwarding that got no response."""
    steps = [one for one in trail.steps if one.depth == depth]
    failed = (one for one, after in pairwise(steps) if after.outcome is Outcome.NO_RESPONSE)
    return next((one for one in failed if one.outcome is Outcome.FORWARDED), None)


def _describe_choice(step: Step) -> str:
    """Say how an upstream server was chosen, if another one might have answered differently."""
    candidates = {str(one).removesuffix(":53") for one in step.values.get("candidates", ())}
    if step.values["servers"] < 2 or candidates <= PUBLIC_SERVERS:
        return ""
    policy = POLICIES.get(step.values["policy"], step.values["policy"])
    return f"one of {step.values['servers']} servers that are chosen {policy}"


def _describe_skipped(step: Step) -> str:
    """Name the servers that were skipped as down, if they might have answered differently."""
    servers = step.values.get("skipped", ())
    names = [name_server(host, port) for host, port in servers]
    if not names or {*names, name_upstream(step)} <= PUBLIC_SERVERS:
        return ""
    if names[1:]:
        return f"the upstream servers {join_names(names)} have failed their health checks"
    return f"the upstream server {names[0]} has failed its health checks"


def _get_edited_line(step: Step) -> Line | None:
    return step.line if is_edited(step) else None


def _format_rest(step: Step) -> str:
    return f"another {step.values['seconds_left']} s"
