"""Narration for the container runtime and for client programs that run in pods."""

from __future__ import annotations

import re
from typing import Any

from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table, default_sentence, format_subject
from kubelab.sim.templates import tell as from_table

# A line break that ends a command, unlike one after an operator, a backslash or a keyword.
COMMAND_END = re.compile(r"(?<![\s\\|&;{(])(?<!\bdo)(?<!\bthen)(?<!\belse)[ \t]*\n\s*")

RUNTIME: Table = {
    "start": {
        "back": "{who} restarts and finds {found_running:container} still running.",
        "": "{who} starts and loads its images and state from disk.",
    },
    "run_pod_sandbox": {"": "{who} creates the sandbox for pod {pod} with IP address {ip}."},
    "stop_pod_sandbox": {
        "ip": "{who} stops the sandbox for pod {pod} and releases IP address {ip}.",
        "": "{who} stops the sandbox for pod {pod}.",
    },
    "pod_sandbox_status": {"": "{who} reports that the sandbox for pod {pod} is ready."},
    "remove_pod_sandbox": {"": "{who} removes the sandbox for pod {pod}."},
    "image_status": {
        "present": "{who} reports that {image} is on the node.",
        "": "{who} reports that {image} is not on the node.",
    },
    "pull_image": {"": "{who} starts pulling {image}, which will take {seconds} s."},
    "pulled": {"": "{who} finishes pulling {image}."},
    "create_container": {
        "attempt": "{who} recreates container {container} in pod {pod} for restart {attempt}.",
        "": "{who} creates container {container} in pod {pod}.",
    },
    "start_container": {
        "ended": (
            "{who} starts container {container} in pod {pod}; it exits immediately with code "
            "{exit_code}."
        ),
        "": "{who} starts container {container} in pod {pod}.",
    },
    "stop_container": {
        "ended": (
            "{who} sends {signal} to container {container} in pod {pod}, and the container "
            "exits with code {exit_code}."
        ),
        "signal": (
            "{who} sends {signal} to container {container} in pod {pod} and gives it "
            "{timeout_seconds} s to exit."
        ),
        "": "{who} reports that container {container} in pod {pod} has already exited.",
    },
    "kill_now": {
        "": "{who} kills container {container} in pod {pod} because its grace period has expired."
    },
    "remove_container": {"": "{who} removes exited container {container} from pod {pod}."},
    "exec": {"": "{who} runs `{command:…}` in container {container} of pod {pod}."},
    "exec_sync": {"": "{who} runs `{command:…}` in container {container} of pod {pod}."},
    "exec_timeout": {
        "": "{who} kills a probe in container {container} of pod {pod} because it has timed out."
    },
    "exec_stream": {"": "{who} runs `{command:…}` in container {container} of pod {pod}."},
    "exec_input": {
        "": (
            "{who} passes {bytes:byte} of input to a command in container {container} of pod {pod}."
        ),
    },
    "exec_size": {
        "": "{who} resizes a command's terminal to {columns} columns and {lines} rows.",
    },
    "shell": {"": "You run `{command:…}` on {node}."},
    "login": {"command": "You run `{command:…}` on {node}.", "": "You log in to {node}."},
    "login_input": {
        "command": "You type `{command:…}` on {node}.",
        "": "You send input to {node}.",
    },
    "login_reply": {"": "You return to your shell on {node}."},
    "etcd_answered": {"": "etcdctl on {node} receives the result of its request."},
    "logout": {"": "You log out of {node}."},
    "exec_left": {"": "{who} stops a command because its client disconnected."},
    "attach": {"": "{who} attaches a client to container {container} in pod {pod}."},
    "close_registry": {"": "{who} now needs credentials to pull from {registry}."},
    "remove_image": {"": "{who} removes an unused image."},
    "leak": {
        "pod": "Container {container} in pod {pod} now uses {mebibytes} MiB of memory.",
        "": "{who} finds that a leaking container has exited.",
    },
    "assign_worker": {
        "pod": "A worker in pod {pod} takes the next waiting request.",
        "": "{who} closes a connection whose container has exited.",
    },
    "overuse": {
        "": "{who} detects that container {container} in pod {pod} is exceeding its memory limit.",
    },
    "program_crashed": {
        "": "{who} ends {program}, because kubelab has failed to simulate it.",
    },
    "out_of_memory": {
        "": (
            "{who} reports container {container} in pod {pod} as OOMKilled because it "
            "exceeded its memory limit."
        ),
    },
    "program_timer": {
        "ended": (
            "{who} detects that container {container} in pod {pod} exited with code {exit_code}."
        ),
        "": (
            "{who} resumes the program in container {container} of pod {pod} after a timer expires."
        ),
    },
    "dequeued": {
        "answer": (
            "Container {container} in pod {pod} finishes a queued request and responds with "
            "{answer}."
        ),
        "pod": "Container {container} in pod {pod} finishes the CPU work for a queued request.",
        "": "{who} drops a queued request because its container or connection is gone.",
    },
    "received": {
        "handshake": "The client rejects the certificate of pod {pod}, and sends no request.",
        "overloaded": "Container {container} in pod {pod} is too overloaded to answer a request.",
        "queued_ms": (
            "Container {container} in pod {pod} queues a request, which will need {queued_ms} ms."
        ),
        "answer": (
            "Container {container} in pod {pod} receives a request on port {port} and responds "
            "with {answer}."
        ),
        "": "Container {container} in pod {pod} receives a request on port {port}.",
    },
    "finished": {
        "ended": (
            "Container {container} in pod {pod} receives a response from the network, and exits "
            "with code {exit_code}."
        ),
        "": "Container {container} in pod {pod} receives a response from the network.",
    },
    "kill": {
        "": (
            "{who} detects that container {container} in pod {pod} exited with code 137 because "
            "you killed it."
        ),
    },
    "fill_disk": {"": "{who} detects that the disk is {disk_state}."},
    "take_pids": {"": "{who} detects that process IDs are {pid_state}."},
    "write_file": {"": "{who} detects that you changed {file}."},
    "become": {"": "{who} is now {flavour}, which you installed."},
    "end_containers": {
        "": "{who} stops its containers because Docker's containers stop with its daemon."
    },
    "add_program": {"": "{who} can now run your image."},
    "undelivered": {"": "{who} notices that the other end of a connection is gone."},
}

# Templates for the programs that the user runs in pods, such as curl and nslookup.
PROGRAMS: Table = {
    "start": {"": "Client programs can now run on {place}."},
    "benchmark": {"": "{program} {where} starts a load test of {url:…}."},
    "curl": {
        "error": "{program} {where} fails to start: {error:…}.",
        "": "{program} {where} starts fetching {url}.",
    },
    "connect": {
        "port": "{program} {where} connects to {host} on port {port}.",
        "": "{program} {where} tries to reach {host}.",
    },
    "resolve": {"": "{program} {where} looks up the {type} records for {name}."},
    "resolved": {
        "error": "{program} fails because it could not resolve {name}.",
        "port": "{program} resolves {name} to {connects} and tries port {port}.",
        "connects": "{program} resolves {name} to {connects}.",
        "no_ipv6": "{program} learns that {name} exists but has no IPv6 address.",
        "missing_type": "{program} learns that {name} exists but has no {missing_type} record.",
        "unanswered": "{program} fails to resolve {name} because no DNS server replied.",
        "timed_out": "{program} fails to resolve {name} because some of the queries timed out.",
        "answer": "{program} resolves {name} to {answer}.",
        "found": "{program} receives the DNS answer for {name}.",
        "": "{program} fails to resolve {name} because the lookup returned {rcode}.",
    },
    "answered": {
        "connected": "{program} {where} connects to {answered_by}.",
        "answered_by": "{program} {where} receives status {status} from {answered_by}.",
        "error": "{program} {where} fails: {error:…}.",
        "status": "{program} {where} receives status {status}.",
        "": "{program} {where} establishes a connection.",
    },
    "undelivered": {"": "A program in a pod loses its connection."},
}

# The load generator uses the same programs for its lookups and its sample requests.
LOAD_PROGRAMS: Table = {
    **PROGRAMS,
    "curl": {
        "error": "{program} cannot send a sample request: {load_error:…}.",
        "": "{program} {where} sends a sample request to {url}.",
    },
    "resolve": {"": "{program} {where} looks up the {type} records for {name}."},
    "resolved": {**PROGRAMS["resolved"], "": "{program} receives {rcode} for {name}."},
    "answered": {
        **PROGRAMS["answered"],
        "error": "The load generator's sample request fails: {load_error:…}.",
    },
}


def tell(event: Event) -> str:
    """Describe an event that the container runtime handled."""
    detail = event.detail
    if "error" in detail:
        about = detail.get("pod") or detail.get("image")
        failed = {event.verb: {"": "{who} reports an error for {about}: {error:…}."}}
        return from_table(failed, event, about=about or "a request")
    values: dict[str, Any] = {
        "back": "found_running" in detail,
        "disk_state": "full" if detail.get("disk") == "full" else "no longer full",
        "pid_state": "exhausted" if detail.get("pids") == "gone" else "available again",
    }
    script = detail.get("command", "") if event.verb == "shell" else ""
    # Without a separator, a line would read as more arguments. A here-document's lines are text.
    if script and "<<" not in script:
        values["command"] = COMMAND_END.sub("; ", script.strip())
    sentence = from_table(RUNTIME, event, **values)
    return sentence or default_sentence(event)


def name_program(event: Event) -> str:
    """Name the client program that handled an event, to start a sentence."""
    if event.actor == "load" or event.detail.get("for_load"):
        return "The load generator"
    is_known = event.verb in ("resolved", "answered")
    return str(event.detail.get("tool") or ("The program" if is_known else "A program"))


def describe_program_event(event: Event) -> str:
    """Describe an event that a client program in a pod handled."""
    program = name_program(event)
    place = format_subject(event.target).rpartition(" on ")[2]
    connected = event.detail.get("answered_by") and not event.detail.get("status")
    pod = str(event.detail.get("pod") or "").removeprefix("default/")
    names = {"name": event.detail["name"].removesuffix(".")} if event.detail.get("name") else {}
    values = {
        **names,
        "connected": connected,
        "program": program,
        "place": place,
        "where": f"in pod {pod}" if pod else f"on {place}",
        "no_ipv6": event.detail.get("missing_type") == "AAAA",
        "found": event.detail.get("rcode") == "NOERROR",
        "timed_out": event.detail.get("rcode") == "TIMEOUT",
    }
    if event.actor == "load" or event.detail.get("for_load"):
        error = re.sub(r"^curl: \(\d+\) ", "", str(event.detail.get("error", "")))
        values["load_error"] = error
        return from_table(LOAD_PROGRAMS, event, **values) or "The load generator continues."
    return from_table(PROGRAMS, event, **values) or f"{program} continues."
