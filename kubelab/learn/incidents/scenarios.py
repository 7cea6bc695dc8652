"""What the course adds to each incident's YAML file: a difficulty, repair rules and random names.

A seed always produces the same names, because learners' notebooks refer to them. For the same
reason, the entries of `vary` are not drawn at random here: the seed modulo the length of each list
selects one. Lists of the same length therefore stay in step, such as a fault and its repair.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from kubelab.learn import worlds
from kubelab.learn.packs.items import Item
from kubelab.learn.packs.loading import parser, source

FOLDER = Path(__file__).parent / "pack"
Values = dict[str, str | int]


@dataclass(frozen=True)
class Scenario:
    """The definition of one incident.

    Attributes:
        number: The incident's number, from 1 to 10.
        level: Its difficulty, from 1 to 3.
        draw: Returns the incident's own values for a seed. `app` and `other` are always drawn.
        allowed: The verbs of the fault events that a repair may cause.
        also: The calls that cause those events, as shown to the learner.
        editable: The names of the objects that a repair may change without losing points.
    """

    number: int
    level: int
    draw: Callable[[int], Values] = lambda seed: {}
    allowed: tuple[str, ...] = ()
    also: str = ""
    editable: tuple[str, ...] = ("$app",)

    @property
    def hints(self) -> tuple[str, ...]:
        """Return the hints, which are the same for every seed."""
        return self.load(0).hints

    def draw_values(self, seed: int) -> Values:
        """Return the names and numbers that a seed produces."""
        names: Values = {key: _draw_name(seed, self.number, key) for key in ("app", "other")}
        return names | self.draw(seed)

    def load(self, seed: int) -> Item:
        """Read the incident's file, filling in the values for a seed."""
        path = FOLDER / f"incident-{self.number}.yaml"
        names = {key: str(value) for key, value in self.draw_values(seed).items()}
        variants = source.parse_source(source.read_pack_file(path), path.name).get("vary", {})
        for key, choices in variants.items():
            names[str(key)] = parser.substitute_variables(str(choices[seed % len(choices)]), names)
        return parser.parse_item(path, f"incident {self.number}", seed, names)


def _draw_name(seed: int, number: int, key: str) -> str:
    return worlds.name(seed, f"incident/{number}/{key}")


def _draw_below(seed: int, purpose: str, limit: int) -> int:
    return worlds.make_rng(seed, purpose).randbelow(limit)


def _assign_shuffled_values(seed: int, purpose: str, keys: list[str], choices: list[str]) -> Values:
    return dict(zip(keys, worlds.make_rng(seed, purpose).shuffled(choices), strict=True))


def _draw_typo(seed: int) -> Values:
    app = _draw_name(seed, 1, "app")
    return {"misspelled": app[:-1] + ("b" if app.endswith("a") else "a")}


def _draw_node_roles(seed: int) -> Values:
    return _assign_shuffled_values(
        seed, "nodes", ["closed", "full", "big"], ["node-a", "node-b", "node-c"]
    )


def _draw_key_and_class(seed: int) -> Values:
    return {
        "key": worlds.make_rng(seed, "key").choice(["password", "token", "dsn"]),
        "kind": worlds.make_rng(seed, "class").choice(["fast", "ssd", "gold"]),
    }


def _draw_start_delay(seed: int) -> Values:
    return {"delay": 35 + _draw_below(seed, "delay", 20)}


def _draw_proxy_node(seed: int) -> Values:
    return {"node": f"node-{1 + _draw_below(seed, 'incident/6', 4)}"}


def _draw_stopped_components(seed: int) -> Values:
    order = _assign_shuffled_values(
        seed, "parts", ["first", "second"], ["controller-manager", "scheduler"]
    )
    return order | {"replicas": 4 + _draw_below(seed, "scaled", 4)}


def _draw_etcd_members(seed: int) -> Values:
    roles = ["first", "second", "stopped"]
    members = _assign_shuffled_values(seed, "members", roles, ["etcd-1", "etcd-2", "etcd-3"])
    return members | {"order": 1000 + _draw_below(seed, "incident/9", 9000)}


def _draw_database(seed: int) -> Values:
    return {
        "key": f"order-{1000 + _draw_below(seed, 'incident/10', 9000)}",
        "node": f"node-{1 + seed % 3}",
        "off": bool(seed % 2),
    }


START = "c.faults.start(component)"
SCENARIOS = (
    Scenario(1, 1, _draw_typo),
    Scenario(2, 1, _draw_node_roles, editable=("$app", "$other")),
    Scenario(3, 1, _draw_key_and_class, editable=("$app", "$app-db", "$app-files")),
    Scenario(4, 2, _draw_start_delay),
    Scenario(5, 2, editable=("coredns", "kube-dns")),
    Scenario(6, 2, _draw_proxy_node, ("begin",), START),
    Scenario(7, 2, _draw_stopped_components, ("begin",), START),
    Scenario(8, 3),
    Scenario(9, 3, _draw_etcd_members, ("begin", "heal"), f"{START} and c.faults.heal()"),
    Scenario(
        10,
        3,
        _draw_database,
        ("begin", "heal"),
        "c.faults.start_node(node) and c.faults.heal()",
        editable=("db-0",),
    ),
)
