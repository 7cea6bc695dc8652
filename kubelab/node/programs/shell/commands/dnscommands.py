"""The DNS commands dig, host and nslookup.

dig queries the name as given, or follows the search path with `+search`, and prints the response
message. nslookup prints addresses. Both use the pod's name servers unless another server is
specified. A server's name is looked up first, as any program would look it up.

There are three versions of nslookup. BIND's follows the search path until a name exists. In BusyBox
1.30 and later, it queries a name without dots under every search domain and any other name as
given, and fails if any of those names does not exist. Older BusyBox versions use the system
resolver.

Upstream: BIND's dig and networking/nslookup.c in BusyBox. Not simulated: dig's batch files, tracing
and most of its options.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.api.objects import Obj, freeze
from kubelab.network import resolvconf
from kubelab.network.addresses import is_address
from kubelab.network.dns.resolver import BOTH
from kubelab.network.dns.wire import UDP_BYTES
from kubelab.network.payloads import DnsQueryStep, Resolution, ResourceRecord
from kubelab.node.programs.shell import availability
from kubelab.node.programs.shell.language.control import WAIT

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

TYPES = (
    "A",
    "AAAA",
    "SRV",
    "PTR",
    "CNAME",
    "TXT",
    "SOA",
    "NS",
    "MX",
    "ANY",
    "HINFO",
    "CAA",
    "NAPTR",
    "DS",
    "AXFR",
)
# In the Kubernetes project's registries, `latest` is an old BusyBox too.
OLD_BUSYBOX_REPOSITORIES = re.compile(
    r"(registry\.k8s\.io|k8s\.gcr\.io|gcr\.io/google[-_]containers)/busybox"
)
# The BusyBox versions that have the old nslookup.
OLD_BUSYBOX_VERSIONS = re.compile(r"1\.([01]?\d|2[0-8])(\..*)?")
SECTIONS = ("cmd", "comments", "question", "answer", "authority", "additional", "stats")
# dig's default timeout, number of attempts and EDNS buffer size.
DIG_BYTES = 1232
DIG_OPTIONS = ("timeout:5", "attempts:3", f"edns:{DIG_BYTES}")
# The resolver's option for each of dig's switches.
DIG_SWITCHES = {
    "+tcp": "use-vc",
    "+vc": "use-vc",
    "+ignore": "ignore-truncation",
    "+norecurse": "no-recursion",
    "+norec": "no-recursion",
}
DIG = Syntax("x= t= q= p= c=", harmless="4 r")
# The query options of dig that are implemented or that are its defaults.
DIG_QUERY_OPTION = re.compile(
    rf"\+((no)?({'|'.join(SECTIONS)}|all|short|search|tcp|vc|edns|cookie|ignore|rec(urse)?)|showsearch"
    r"|(time|timeout|tries|ndots)=[0-9]{1,3})"
)
NSLOOKUP = Syntax(
    "type|query|querytype|q|ty=", ignored="timeout= retry= debug", style="go", max_operands=2
)
HOST = Syntax("t=", harmless="4", max_operands=2)
HOST_PHRASES = {
    "A": "has address",
    "AAAA": "has IPv6 address",
    "CNAME": "is an alias for",
    "PTR": "domain name pointer",
    "TXT": "descriptive text",
}


def _start_lookup(
    script: Script, words: tuple[str, ...], name: str, type_: str, conf: Any
) -> type[WAIT]:
    script.pending = ("resolve", *words)
    tool = "nslookup" if words[0] in ("old", "busybox") else words[0]
    script.process.runtime.ask(
        script.process, script.key, "resolve", name, type_, conf=freeze(conf), tool=tool
    )
    return WAIT


def _look_up_server(script: Script, tool: str, server: str, args: list[str]) -> type[WAIT]:
    """Look up a server's name. The command then runs again with its address."""
    script.pending = ("resolve", "server", tool, server, *args)
    script.process.runtime.ask(script.process, script.key, "resolve", server, BOTH, tool=tool)
    return WAIT


def _continue_with_server(
    script: Script, result: Resolution, tool: str, server: str, *args: str
) -> Any:
    if result.addresses:
        command = {"dig": dig, "host": host, "nslookup": nslookup}[tool]
        return command(script, list(args), result.addresses[0])
    if tool == "nslookup" and not availability.has_bind_tools(script.process):
        script.error(f"nslookup: bad address '{server}'")
        return 1
    why = "not found" if result.rcode in ("NOERROR", "NXDOMAIN") else "failure"
    script.error(f"{tool}: couldn't get address for '{server}': {why}")
    return 10 if tool == "dig" else 1


def _get_resolv_conf(script: Script) -> Obj:
    """Return the pod's resolv.conf."""
    conf: Obj = script.process.sandbox.config.resolv_conf
    return resolvconf.apply_edits(conf, script.files.text(resolvconf.PATH))


def reverse_name(address: str) -> str:
    """Return the name for a reverse lookup of an address."""
    if ":" not in address or not is_address(address):
        return ".".join(reversed(address.split("."))) + ".in-addr.arpa"
    from ipaddress import ip_address

    return ip_address(address).reverse_pointer


def nslookup(script: Script, args: list[str], address: str = "") -> Any:
    """Run `nslookup [-type=TYPE] NAME [SERVER]`. `address` is that of a server given by name."""
    options = NSLOOKUP.parse(args)
    words, type_ = options.operands, options.get("type").upper()
    if not words:
        raise NotSimulated("the interactive mode", "Use `nslookup NAME`.")
    name, server = words[0], words[1] if len(words) > 1 else ""
    if ":" in server and not is_address(server) and not availability.has_bind_tools(script.process):
        # BusyBox accepts a port after the server.
        server, _, port = server.rpartition(":")
        if port != "53":
            raise NotSimulated(f"the server's port {port}")
        server = server.strip("[]")
    if server and not address and not is_address(server):
        return _look_up_server(script, "nslookup", server, args)
    NSLOOKUP.report_ignored(options, "nslookup", script.error)
    if is_address(name):
        name, type_ = reverse_name(name), "PTR"
    image = script.process.image
    old = image.last == "busybox" and (
        OLD_BUSYBOX_VERSIONS.fullmatch(image.tag)
        or OLD_BUSYBOX_REPOSITORIES.fullmatch(image.repository)
    )
    if not old and not availability.has_bind_tools(script.process):
        ends = () if "." in name else _get_resolv_conf(script).get("searches") or ()
        full = [f"{name}.{end}" for end in ends] or [name]
        queries = [
            f"{t} {full_name}" for t in ([type_] if type_ else ["A", "AAAA"]) for full_name in full
        ]
        return _send_next_query(script, f"{server} {address}".strip(), "", *queries)
    name = f"{name}." if type_ == "PTR" else name
    pending = ("old", words[0]) if old else ("nslookup", words[0], server)
    conf = {**_with_server(script, address or server), "is_bind": not old}
    return _start_lookup(script, pending, name, type_ or "A", conf)


def host(script: Script, args: list[str], address: str = "") -> type[WAIT]:
    """Run `host [-t TYPE] NAME [SERVER]`. Without a type, it asks only for IPv4 addresses."""
    options = HOST.parse(args)
    if not options.operands:
        raise ValueError("usage: host [-t type] hostname [server]")
    name, server = (*options.operands, "")[:2]
    if server and not address and not is_address(server):
        return _look_up_server(script, "host", server, args)
    server = address or server
    type_ = options.get("t", "A").upper()
    if is_address(name):
        name, type_ = f"{reverse_name(name)}.", "PTR"
    conf = {**_with_server(script, server), "is_bind": True}
    return _start_lookup(script, ("host", name, type_), name, type_, conf)


def _finish_host(script: Script, result: Resolution, name: str, type_: str) -> int:
    if not result.steps or not result.steps[-1].flags or result.rcode == "TIMEOUT":
        script.write(";; no servers could be reached\n")
        return 1
    if result.rcode != "NOERROR":
        number = {"NXDOMAIN": 3, "NOTIMP": 4, "REFUSED": 5}.get(result.rcode, 2)
        script.write(f"Host {name} not found: {number}({result.rcode})\n")
        return 1
    for record in result.answers:
        phrase = HOST_PHRASES.get(record.type, f"has {record.type} record")
        script.write(f"{record.name.rstrip('.')} {phrase} {record.data}\n")
    if not result.answers:
        script.write(f"{name} has no {type_} record\n")
    return 0


def _with_server(script: Script, server: str) -> dict[str, Any]:
    """Return the pod's resolv.conf, overriding the name server if one is given."""
    conf = dict(_get_resolv_conf(script))
    return {**conf, "nameservers": [server]} if server else conf


def _send_next_query(
    script: Script, server: str, state: str, *queries: str, answer: str = "", typed: str = ""
) -> type[WAIT]:
    """Send the next query of BusyBox's nslookup. Each query is a record type and a full name.

    `state` becomes `on_resolved` or `failed` once a server has responded. `answer` is the first
    record that was found, after which BusyBox still tries the other search domains. `typed` is
    the user's short name, in the query that ends a search. If `server` is a name, its address
    follows after a space.
    """
    type_, _, name = queries[0].partition(" ")
    full = f"{name.rstrip('.')}."
    words = ("busybox", server, state, answer, *queries)
    conf = _with_server(script, server.rpartition(" ")[2])
    conf |= {"has_answer": bool(answer), "completed_by": "busybox"}
    conf |= {"typed": typed} if typed else {}
    if name.endswith("."):
        conf["has_final_dot"] = True
    if any(query.partition(" ")[2] != name for query in queries):
        conf["tries_others"] = True
    return _start_lookup(script, words, full, type_, conf)


def dig(script: Script, args: list[str], address: str = "") -> Any:
    """Run `dig [@SERVER] [-x ADDRESS] [-t TYPE] [NAME] [TYPE] [+short +search +tcp
    +[no]SECTION]`.
    """
    conf = _get_resolv_conf(script)
    parsed = DIG.parse(args)
    parsed.get_choice("p", ("53",))
    parsed.get_choice("c", ("IN", "in", "CH", "ch"))
    for word in parsed.operands:
        if word.startswith("+") and not DIG_QUERY_OPTION.fullmatch(word):
            raise NotSimulated(f"option {word}", verdict="unknown or not simulated")
    words = [*parsed.get_all("t"), *parsed.get_all("q"), *parsed.operands]
    words = [word for word in words if word[:1] not in "+@" and word.upper() not in ("IN", "CH")]
    types = [word.upper() for word in words if word.upper() in TYPES]
    names = [word for word in words if word.upper() not in TYPES]
    if names[1:]:
        raise NotSimulated(f"a second query, for {names[1]},")
    name = names[0] if names else "."
    type_ = types[0] if types else "A" if names else "NS"
    if reverse := parsed.get("x"):
        name, type_ = reverse_name(reverse), "PTR"
    options = [option for option in conf.get("options") or () if option.startswith("ndots")]
    options += [
        option for option in DIG_OPTIONS if not (option[:4] == "edns" and "+noedns" in args)
    ]
    for word in args:
        if word.startswith(("+time=", "+timeout=", "+tries=", "+ndots=")):
            key = {"+tries": "attempts", "+ndots": "ndots"}.get(word[:6], "timeout")
            options = [option for option in options if not option.startswith(key)]
            options.append(f"{key}:{word.partition('=')[2]}")
    options += [DIG_SWITCHES[word] for word in args if word in DIG_SWITCHES]
    server = _find_dig_server(args)
    if server and not address and not is_address(server):
        return _look_up_server(script, "dig", server, args)
    query_conf: dict[str, object] = {
        "nameservers": [address or server] if server else list(conf.get("nameservers") or ()),
        "options": options,
        "searches": list(conf.get("searches") or ()),
        "is_bind": True,
    }
    if "CH" in map(str.upper, args):
        query_conf["class"] = "CH"
    if not {"+search", "+showsearch"} & set(args) and not name.endswith("."):
        name += "."
        query_conf["completed_by"] = "dig"
    return _start_lookup(script, ("dig", *args), name, type_, query_conf)


def _find_dig_server(args: Sequence[str]) -> str:
    return next((word[1:] for word in args if word.startswith("@")), "")


def _has_retried_over_tcp(step: DnsQueryStep, args: Sequence[str]) -> bool:
    limit = UDP_BYTES if "+noedns" in args else DIG_BYTES
    return step.size > limit and not {"+tcp", "+vc"} & set(args)


def on_resolved(script: Script, result: Resolution, tool: str, *words: str) -> Any:
    """Print the result of a lookup, and return the command's exit code."""
    if tool == "server":
        return _continue_with_server(script, result, *words)
    if tool == "old":
        return _continue_old_nslookup(script, result, *words)
    if tool == "busybox":
        return _continue_busybox_nslookup(script, result, *words)
    if tool == "host":
        return _finish_host(script, result, *words)
    if tool == "dig":
        return _finish_dig(script, result, words)
    return _finish_nslookup(script, result, *words)


def _continue_old_nslookup(script: Script, result: Resolution, name: str, *known: str) -> Any:
    """Continue the nslookup of BusyBox 1.28 and earlier, which reverse-resolves each address.

    `known` lists the addresses, starting with the server's. Those already resolved are followed by
    their names.
    """
    if not known:
        server = result.steps[-1].server if result.steps else ""
        known = (server, *((name,) if is_address(name) else result.addresses))
    else:
        at = next(place for place, text in enumerate(known) if " " not in text)
        names = [record.data.rstrip(".") for record in result.answers if record.type == "PTR"]
        known = (*known[:at], f"{known[at]} {' '.join(names[:1])}", *known[at + 1 :])
    left = [text for text in known if " " not in text]
    if left and known[0]:
        return _start_lookup(
            script,
            ("old", name, *known),
            f"{reverse_name(left[0])}.",
            "PTR",
            # The lookup that the user asked for is over.
            {**_get_resolv_conf(script), "has_answer": True},
        )
    server, *rows = [text.rstrip() for text in known]
    script.write(f"Server:    {server.partition(' ')[0]}\nAddress 1: {server}\n\n")
    if not rows:
        script.error(f"nslookup: can't resolve '{name}'")
        return 1
    lines = "".join(f"Address {number}: {record}\n" for number, record in enumerate(rows, 1))
    script.write(f"Name:      {name}\n{lines}")
    return 0


def _continue_busybox_nslookup(
    script: Script,
    result: Resolution,
    server: str,
    state: str,
    answer: str,
    query: str,
    *remaining: str,
) -> Any:
    """Print one response and send the next query. The command fails if any query failed."""
    name, step = query.partition(" ")[2], result.steps[-1] if result.steps else None
    if step is None or step.rcode in ("TIMEOUT", "REFUSED"):
        if not state:
            script.write(";; connection timed out; no servers could be reached\n\n")
            return 1
        script.write(f"*** Can't find {name}: No answer\n\n")
    else:
        if not state:
            typed = server.partition(" ")[0] or step.server
            script.write(f"Server:\t\t{typed}\nAddress:\t{step.server}:53\n\n")
        state = state or "answered"
        if step.rcode != "NOERROR":
            script.write(f"** server can't find {name}: {step.rcode}\n")
            state = "failed"
        elif " aa" not in step.flags:
            script.write("Non-authoritative answer:\n")
        script.write(_format_records(result) + "\n")
    if not remaining:
        return int(state == "failed")
    answer = answer or next((record.data for record in result.answers), "")
    ends_search = len(remaining) == 1 and remaining[0].partition(" ")[2] != name
    typed = name.partition(".")[0] if ends_search and not answer else ""
    return _send_next_query(script, server, state, *remaining, answer=answer, typed=typed)


def _finish_nslookup(script: Script, result: Resolution, name: str, typed: str = "") -> int:
    is_unanswered = not result.steps or result.steps[-1].rcode in ("TIMEOUT", "REFUSED")
    if is_unanswered or result.rcode == "TIMEOUT":
        script.write(";; connection timed out; no servers could be reached\n\n")
        return 1
    server = result.steps[-1].server
    script.write(f"Server:\t\t{typed or server}\nAddress:\t{server}#53\n\n")
    if not result.answers:
        if result.rcode == "NOERROR":
            script.write(f"*** Can't find {name}: No answer\n\n")
        else:
            script.write(f"** server can't find {name}: {result.rcode}\n\n")
        return 1
    script.write(_format_records(result) + "\n")
    return 0


def _format_records(result: Resolution) -> str:
    """Format the records of a response for nslookup."""
    text = ""
    words = {"PTR": "name", "CNAME": "canonical name", "SRV": "service"}
    for record in result.answers:
        owner = record.name.rstrip(".")
        if record.type in ("A", "AAAA"):
            text += f"Name:\t{owner}\nAddress: {record.data}\n"
        elif record.type in words:
            text += f"{owner}\t{words[record.type]} = {record.data.rstrip('.')}\n"
        else:
            text += f"{owner}\t{record.type} = {record.data}\n"
    return text


def _finish_dig(script: Script, result: Resolution, args: tuple[str, ...]) -> int:
    last = result.steps[-1] if result.steps else None
    if last is None or not last.flags:
        for step in result.steps:
            words = "connection refused" if step.rcode == "REFUSED" else "timed out"
            script.write(f";; communications error to {step.server}#53: {words}\n")
        script.write(";; no servers could be reached\n")
        return 9
    if "+short" in args:
        script.write("".join(f"{record.data}\n" for record in last.answers))
        return 0
    enabled = dict.fromkeys(SECTIONS, True)
    for word in args:
        on, name = (
            not word.startswith("+no"),
            word.removeprefix("+no" if word[:3] == "+no" else "+"),
        )
        for section in SECTIONS if name == "all" else [name]:
            if section in enabled:
                enabled[section] = on
    responses = {step.name: step for step in result.steps if step.flags}
    for step in responses.values() if "+showsearch" in args else [last]:
        script.write("\n".join(_format_dig_output(script, step, args, enabled)) + "\n")
        enabled["cmd"] = False
    return 0


def _format_dig_output(
    script: Script, step: DnsQueryStep, args: tuple[str, ...], enabled: dict[str, bool]
) -> list[str]:
    """Format a response message as dig does, section by section."""
    lines: list[str] = []
    command_line = " ".join(args)
    is_retried = _has_retried_over_tcp(step, args)
    if is_retried and enabled["comments"]:
        lines.append(";; Truncated, retrying in TCP mode.")
    if enabled["cmd"]:
        lines += ["", f"; <<>> DiG 9.20.11 <<>> {command_line}", ";; global options: +cmd"]
    counts = (len(step.answers), len(step.authority), len(step.additional) + bool(step.edns))
    if enabled["comments"]:
        summary = "QUERY: 1, ANSWER: {}, AUTHORITY: {}, ADDITIONAL: {}".format(*counts)
        number = script.process.runtime.chance.randbelow(65536)
        lines += [
            ";; Got answer:",
            f";; ->>HEADER<<- opcode: QUERY, status: {step.rcode}, id: {number}",
            f";; flags: {step.flags}; {summary}",
        ]
        if " rd" in step.flags and " ra" not in step.flags:
            lines.append(";; WARNING: recursion requested but not available")
        lines.append("")
        if step.edns:
            udp = f"; EDNS: version: 0, flags:; udp: {step.edns}"
            lines += [";; OPT PSEUDOSECTION:", udp]
    if enabled["question"]:
        question = _format_question(step, "CH" if "CH" in map(str.upper, args) else "IN")
        lines += [";; QUESTION SECTION:", question, ""] if enabled["comments"] else [question]
    for section, rows in (
        ("answer", step.answers),
        ("authority", step.authority),
        ("additional", step.additional),
    ):
        if rows and enabled[section]:
            lines += [f";; {section.upper()} SECTION:"] if enabled["comments"] else []
            lines += [_format_record(record) for record in rows]
            lines += [""] if enabled["comments"] else []
    if enabled["stats"]:
        over = "TCP" if {"+tcp", "+vc"} & set(args) or is_retried else "UDP"
        lines += [
            ";; Query time: 1 msec",
            f";; SERVER: {step.server}#53({_find_dig_server(args) or step.server}) ({over})",
            f";; MSG SIZE  rcvd: {step.size}",
            "",
        ]
    return lines


def _format_record(record: ResourceRecord) -> str:
    return _align_columns(
        record.name, (24, str(record.ttl)), (32, "IN"), (40, record.type), (48, record.data)
    )


def _format_question(step: DnsQueryStep, class_: str) -> str:
    return _align_columns(f";{step.name}", (32, class_), (40, step.type))


def _align_columns(first: str, *fields: tuple[int, str]) -> str:
    """Align fields to their columns with tabs, or use one space if a column has been passed."""
    out, at = first, len(first)
    for column, text in fields:
        if at >= column:
            out, at = out + " ", at + 1
        while at < column:
            out, at = out + "\t", (at // 8 + 1) * 8
        out, at = out + text, at + len(text)
    return out
