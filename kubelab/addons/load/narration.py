"""One sentence for each event of the load generator."""

from __future__ import annotations

from kubelab.sim.kernel import Event
from kubelab.sim.templates import Table, default_sentence
from kubelab.sim.templates import tell as from_table

GENERATOR: Table = {
    "begin": {
        "varies": "You send a varying load to {url:…}, starting at {rate} per second.",
        "changed": "You change the load to {rate} per second to {url:…}.",
        "": "You start sending {rate} per second to {url:…}.",
    },
    "end": {"names": "You stop the {names:load|loads} {names}.", "": "You stop the load."},
    "benchmark": {
        "problem": "{tool} in pod {pod} cannot start: {problem:…}.",
        "": "{tool} in pod {pod} starts {workers:worker} against {url:…}.",
    },
    "tick": {
        "problem": "The {title} has stopped: {problem:…}.",
        "finished": "The {title} ends, with {requests:request} in its last second.",
        "sampled": (
            "The {title} completed {requests:request} in one second, with {errors:error}; "
            "{sampled} did not run the app's code."
        ),
        "errors": ("The {title} completed {requests:request} in one second, with {errors:error}."),
        "requests": (
            "The {title} completed {requests:request} in one second, with a median latency of "
            "{median} ms."
        ),
        "": "The {title} completed no requests this second: none was due, or all still wait.",
    },
    "advance": {"": "The {title} moves its next request toward a Python app."},
    "responded": {
        "status": "A Python app answers a request from a load with status {status}.",
        "": "A Python app closes the connection of a request from a load.",
    },
    "failed": {"": "A request from the {title} failed ({error}): {reason:…}."},
    "finished": {
        "addresses": "The load generator learns that {name} resolves to {addresses}.",
        "name": "The load generator cannot resolve {name}: {reply}.",
        "error": "A sample request from the {title} fails: {error:…}.",
        "": "A sample request from the {title} receives status {status}.",
    },
    "undelivered": {"": "The load generator cannot run a client on a node that is down."},
}


def tell(event: Event) -> str:
    """Describe an event that the load generator handled."""
    detail = event.detail
    rate, median = f"{detail.get('rps', 0):g}", f"{detail.get('p50', 0) * 1000:.1f}"
    rate += " request" if rate == "1" else " requests"
    name = detail.get("load")
    title = "load" if name == "default" else f"load {name}"
    loads = list(detail.get("loads", ()))
    names = [] if loads == ["default"] else loads
    sentence = from_table(GENERATOR, event, title=title, rate=rate, median=median, names=names)
    return sentence or default_sentence(event)
