"""The commands for what kubectl cannot do: faults, machines, traffic and the passing of time.

Pack scripts, the terminal and the controls of the views all use these verbs.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from kubelab.sim.faults import describe_replacement

# The verbs that change a cluster, with their arguments.
USAGE = {
    "stop": "COMPONENT",
    "start": "COMPONENT",
    "stop_node": "NODE",
    "start_node": "NODE",
    "shutdown_node": "NODE",
    "add_node": "[LIKE] [cpu=AMOUNT] [memory=AMOUNT]",
    "add_node_group": "NAME MIN MAX",
    "partition": "NAME... [from NAME...]",
    "heal": "",
    "fill_disk": "NODE",
    "free_disk": "NODE",
    "take_pids": "NODE",
    "free_pids": "NODE",
    "kill_container": "POD CONTAINER",
    "set_latency": "COMPONENT COMPONENT DURATION",
    "slow_disk": "MEMBER DURATION",
    "time_out": "MEMBER",
    "drop": "MEMBER MEMBER",
    "delay": "MEMBER MEMBER DURATION",
    "load": "URL RPS [NAME]",
    "set_rate": "RPS [NAME]",
    "stop_load": "[NAME]",
    "resolve": "POD NAME [TYPE]",
    "send_requests": "POD URL COUNT",
    "set_scoring": "STRATEGY|PLUGIN=WEIGHT...",
    "write_file": "NODE PATH",
    "private_registry": "HOST USER PASSWORD",
    "add_machine": "NAME",
    "expire": "CERTIFICATE",
}
TIME_USAGE = {"skip": "DURATION", "settle": ""}
MAX_NAMES, MAX_REQUESTS = 50, 1000
UNITS = {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}
_TIME = re.compile(r"(\d{1,9})\s*([smhd]?)")


def _count_arguments(usage: str) -> tuple[int, int]:
    return len(usage.partition("[")[0].split()), MAX_NAMES if "..." in usage else len(usage.split())


# The minimum and maximum number of arguments of each verb.
VERBS = {verb: _count_arguments(usage) for verb, usage in USAGE.items()}


def format_usage(verb: str) -> str:
    return f"usage: {verb} {(USAGE | TIME_USAGE)[verb]}".rstrip()


def parse_duration(text: str) -> int:
    """Parse a duration such as `90`, `5m` or `1h`. Raises ValueError if it is invalid."""
    match = _TIME.fullmatch(text.strip())
    if match is None:
        raise ValueError(f"`{text}` is not a duration; use a value such as `30s`, `5m` or `1h`")
    return int(match[1]) * UNITS[match[2]]


def _parse_delay(text: str) -> float:
    """Parse a duration that may also be given in milliseconds, such as `200ms`."""
    return int(text[:-2]) / 1000 if re.fullmatch(r"\d{1,9}ms", text) else parse_duration(text)


def _parse_number(text: str) -> float | str:
    """Leave anything but a number as it is, for the cluster to refuse with its own message."""
    try:
        return int(text) if text.isdecimal() else float(text)
    except ValueError:
        return text


def _parse_node_options(words: Sequence[str]) -> dict[str, str]:
    options = dict(word.split("=", 1) if "=" in word else ["like", word] for word in words)
    if len(options) < len(words) or options.keys() - {"like", "cpu", "memory"}:
        raise ValueError(format_usage("add_node"))
    return options


def run_verb(cluster: Any, verb: str, words: Sequence[str], stdin: str = "") -> str:
    """Run a verb on a cluster or a standalone etcd, and return a notice for the user, if any.

    Raises ValueError for a bad argument.
    """
    usage = (USAGE | TIME_USAGE)[verb]
    words = [" ".join(words)] if verb == "skip" and words else words
    least, most = _count_arguments(usage)
    if not least <= len(words) <= most or any(re.match(r"-\D", word) for word in words):
        raise ValueError(format_usage(verb))
    try:
        _dispatch(cluster, verb, words, stdin)
    except TypeError as error:
        raise ValueError(str(error)) from None
    return describe_replacement(cluster.trace[-1]) if verb == "partition" else ""


def _dispatch(cluster: Any, verb: str, words: Sequence[str], stdin: str) -> None:
    match verb:
        case "skip":
            # Skip over idle periods without simulating heartbeats.
            cluster.run(parse_duration(words[0]), quick=True)
        case "settle" | "add_machine":
            getattr(cluster, verb)(*words)
        case "write_file":
            cluster.write_file(*words, stdin)
        case "add_node":
            cluster.add_nodes(**_parse_node_options(words))
        case "add_node_group":
            cluster.add_node_group(words[0], *map(_parse_number, words[1:]))
        case "private_registry":
            cluster.add_private_registry(*words)
        case "load" | "set_rate" | "stop_load":
            _change_load(cluster, verb, words)
        case "resolve":
            cluster.dns.resolve(*words[1:], pod=words[0])
        case "send_requests":
            if words[2] not in map(str, range(MAX_REQUESTS + 1)):
                raise ValueError(f"the count must be from 0 to {MAX_REQUESTS}, got {words[2]!r}")
            for _ in range(int(words[2])):
                cluster.curl(*words[:2])
        case "set_scoring":
            cluster.scheduler.set_scoring(words)
        case _:
            _inject_fault(cluster, verb, words)


def _change_load(cluster: Any, verb: str, words: Sequence[str]) -> None:
    if verb == "load":
        cluster.load.start(words[0], _parse_number(words[1]), name="".join(words[2:]) or "default")
    elif verb == "set_rate":
        cluster.load.set_rate(_parse_number(words[0]), *words[1:])
    else:
        cluster.load.stop(*words)


def _inject_fault(cluster: Any, verb: str, words: Sequence[str]) -> None:
    if verb == "partition":
        # `partition A from B` separates two groups, and `partition A` isolates one.
        cluster.faults.partition(*(group.split() for group in " ".join(words).split(" from ")))
    elif verb in ("set_latency", "slow_disk"):
        getattr(cluster.faults, verb)(*words[:-1], _parse_delay(words[-1]))
    elif verb == "delay":
        cluster.faults.drop(*words[:2], share=0.0, delay=_parse_delay(words[2]))
    else:
        getattr(cluster.faults, verb)(*words)
