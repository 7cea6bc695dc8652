"""The data model of packs: tasks, questions and incidents, with their variables filled in.

Every item starts from a cluster (`start`), which an incident then breaks (`broken`). A task is
solved when its checks pass. Exactly one of a question's options is true. `parser.py` builds these
objects from files.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

TASK, QUESTION, INCIDENT = KINDS = ("Task", "Question", "Incident")
LETTERS = "abcdefgh"
# The `view` without a picture, which is the only one that a task can ask for.
TERMINAL = "terminal"


@dataclass(frozen=True)
class ScriptCommand:
    """One command in a script: its first word, the rest of the line and its standard input."""

    line: int
    word: str
    rest: str = ""
    stdin: str = ""
    # Whether `$(…)` is expanded in the here-document. A quoted delimiter turns that off.
    filled: bool = True
    # Whether the line begins with `!`, which means that the command must fail.
    fails: bool = False

    @property
    def shown(self) -> str:
        """The command as it is typed."""
        return f"{self.word} {self.rest}".rstrip()

    @property
    def is_wait(self) -> bool:
        """Whether the command only lets time pass."""
        return self.word in ("skip", "settle", "await_probes")


@dataclass(frozen=True)
class Script:
    """A sequence of commands. `text` is the source, which can be pasted into a shell."""

    text: str
    steps: tuple[ScriptCommand, ...] = ()


NOTHING = Script("")


@dataclass(frozen=True)
class CheckSpec:
    """What a check examines: its type (`kind`), its subject and its expectations (`wants`)."""

    kind: str
    what: Any
    wants: dict[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Report:
    """Objects that a failed check tells of: their `fields` or, without any, their problem."""

    # The arguments of `kubectl get`.
    target: str
    # Either JSONPaths or the headings of columns.
    fields: tuple[str, ...] = ()


@dataclass(frozen=True)
class Check:
    """A condition that a solution must meet. `that` is the description shown to the learner."""

    that: str
    look: CheckSpec
    after: Script = NOTHING
    # How many seconds the condition must remain true.
    lasts: int = 0
    points: int = 1
    # The label of the button that plays `after` on a fork, as a story.
    story: str = ""
    reports: tuple[Report, ...] = ()
    # The words that `$each` stands for in `after`, each on its own fork.
    each: str = ""
    tries_first_only: bool = False
    # What Hint says first while this is the first goal that is not met.
    hint: str = ""

    @property
    def is_experiment(self) -> bool:
        """Whether the check does more to its fork than wait."""
        return not all(step.is_wait for step in self.after.steps)


@dataclass(frozen=True)
class Option:
    """An answer to a question, with the check that makes it true and an explanation."""

    says: str
    when: Check
    because: str = ""


@dataclass(frozen=True)
class EvidenceCommand:
    """A command that settles a question, and the filter through which its output is piped."""

    step: ScriptCommand
    filter: str = ""


@dataclass(frozen=True)
class Evidence:
    """A command and its output. `is_result` says that the command is one of `then`."""

    command: str
    output: str
    is_result: bool = False


@dataclass(frozen=True)
class InitialCluster:
    """An item's initial cluster. `options` are additional arguments for `Cluster`."""

    nodes: int | list[Any] = 3
    options: dict[str, Any] = field(default_factory=dict)
    # Manifests, as file names or inline text.
    apply: tuple[str, ...] = ()
    script: Script = NOTHING
    # The YAML description of each of the item's own images, by image name.
    images: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Item:
    """A task, a question or an incident."""

    id: str
    kind: str
    title: str
    text: str
    folder: Path
    domain: str = ""
    minutes: int = 6
    # The value that the seed chose for each variable.
    names: dict[str, str] = field(default_factory=dict)
    start: InitialCluster = field(default_factory=InitialCluster)
    # The script that causes an incident or follows a question, and what happens afterward.
    broken: Script = NOTHING
    since: Script = NOTHING
    checks: tuple[Check, ...] = ()
    options: tuple[Option, ...] = ()
    hints: tuple[str, ...] = ()
    solution: Script = NOTHING
    cheats: tuple[Script, ...] = ()
    # The pack files given to the learner, and the course notebooks that cover the topic.
    files: tuple[str, ...] = ()
    notebooks: tuple[str, ...] = ()
    # Other correct solutions, which the self-test runs to show that the checks accept them.
    alternatives: tuple[Script, ...] = ()
    # The commands for authors that the learner may also use in a notebook.
    allowed: tuple[str, ...] = ()
    # The view that tells a question's story, what it is about, and what to try afterward.
    view: str = "map"
    subject: dict[str, str] = field(default_factory=dict)
    suggestion: str = ""
    # What appears with a question's verdict. A number stands for that command of `then`.
    evidence: tuple[EvidenceCommand | int, ...] = ()
    conclusion: str = ""
    # The folder in which the learner writes manifests, and its files in the solution, by path.
    manifests: str = ""
    solution_files: dict[str, str] = field(default_factory=dict)
    # The task whose variables and manifests this one begins with.
    previous: Item | None = None

    @property
    def lettered(self) -> dict[str, Option]:
        """A question's options by letter."""
        return dict(zip(LETTERS, self.options, strict=False))

    @property
    def has_check_hints(self) -> bool:
        """Whether any check has a hint of its own."""
        return any(check.hint for check in self.checks)

    @property
    def needs_helm(self) -> bool:
        """Whether the item's setup, checks or solutions run Helm."""
        scripts = (self.start.script, self.broken, self.since, self.solution, *self.alternatives)
        scripts += (*self.cheats, *(check.after for check in self.checks))
        steps = [step for script in scripts for step in script.steps]
        steps += [one.step for one in self.evidence if isinstance(one, EvidenceCommand)]
        return any(step.word == "helm" for step in steps)

    @property
    def has_only_terminal(self) -> bool:
        """Whether the learner has to find the fault without a picture, or Check's findings."""
        return self.view == TERMINAL

    @property
    def is_prediction(self) -> bool:
        """Whether this is a question about what happens next, for which time stands still."""
        return self.kind == QUESTION and not self.has_only_terminal

    @property
    def is_diagnosis(self) -> bool:
        """Whether this is a question that the learner settles by experimenting in a terminal."""
        return self.kind == QUESTION and self.has_only_terminal

    @property
    def exam(self) -> str:
        """The exam part of the domain, such as `cka` in `cka/networking`."""
        return self.domain.partition("/")[0] if "/" in self.domain else ""

    @property
    def area(self) -> str:
        """The domain without its exam prefix."""
        return self.domain.rpartition("/")[2]


@dataclass(frozen=True)
class Domain:
    """A topic of a pack, with its weight and the course notebooks that cover it."""

    weight: int = 1
    notebooks: tuple[str, ...] = ()


@dataclass(frozen=True)
class Pack:
    """A folder of items, indexed by name, with its metadata."""

    name: str
    folder: Path
    title: str
    files: dict[str, Path]
    author: str = ""
    licence: str = ""
    domains: dict[str, Domain] = field(default_factory=dict)
    # The order of the items, if the pack is a lesson.
    order: tuple[str, ...] = ()
