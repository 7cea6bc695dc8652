"""Generate the manual's reference sections, as Markdown, from the installed code."""

from __future__ import annotations

import inspect
import io
from collections.abc import Callable, Iterable
from contextlib import redirect_stdout, suppress
from pathlib import Path

import kubelab
from kubelab import learn, views
from kubelab.addons.autoscaler import node_groups
from kubelab.addons.metrics import series
from kubelab.cli.main import main
from kubelab.cli.overview import COMMANDS
from kubelab.learn import diy
from kubelab.learn.decks import execution
from kubelab.learn.packs import course
from kubelab.node.kubelet import usage
from kubelab.node.programs import catalog, generic, samples
from kubelab.node.runtime.image_records import known

LESSON_ACTIONS = ("new", "test", "slides", "plan", "handout")


def _document(obj: object, name: str, level: int, members: Iterable[str] = ()) -> str:
    """Return the mkdocstrings directive for a class or function."""
    assert inspect.isclass(obj) or inspect.isfunction(obj), obj
    return (
        f"::: {obj.__module__}.{obj.__qualname__}\n"
        f"    options: {{heading: '{name}', toc_label: '{name}', heading_level: {level}, "
        f"members: [{', '.join(members)}]}}\n"
    )


def api() -> str:
    """Document everything that Tab completion offers on the public objects."""
    cluster = kubelab.Cluster(nodes=1)
    cluster.settle()
    objects = {
        "Cluster": cluster,
        "c.faults": cluster.faults,
        "c.scheduler": cluster.scheduler,
        "c.dns": cluster.dns,
        "c.load": cluster.load,
        "c.etcd": cluster.etcd,
        "Event": cluster.trace[-1],
        "Snapshot": cluster.moment(),
        "View": views.cluster(cluster),
    }
    parts = [
        _document(type(obj), name, 2, (each for each in dir(obj) if not each.startswith("_")))
        for name, obj in objects.items()
    ]
    for module in (views, learn, kubelab):
        parts.append(f"## {module.__name__}\n")
        parts.extend(
            _document(obj, name, 3)
            for name in module.__all__
            if callable(obj := getattr(module, name)) and obj is not kubelab.Cluster
        )
    parts.append("## kubelab.diy\n")
    for name in diy.__all__:
        if callable(obj := getattr(diy, name)):
            members = vars(obj) if inspect.isclass(obj) else ()
            parts.append(_document(obj, name, 3, (m for m in members if not m.startswith("_"))))
    return "\n".join(parts)


def _help(*command: str) -> str:
    with redirect_stdout(io.StringIO()) as output, suppress(SystemExit):
        main([*command, "--help"])
    return output.getvalue()


def cli() -> str:
    """Show the help of `kubelab` and of each of its commands."""
    parts = [f"```text\n{_help()}```\n"]
    for command in COMMANDS:
        actions = LESSON_ACTIONS if command == "lesson" else ()
        parts += [
            f"## kubelab {name}\n\n```text\n{_help(*name.split()).rstrip()}\n```\n"
            for name in (command, *(f"{command} {action}" for action in actions))
        ]
    return "\n".join(parts)


def slide_links() -> str:
    """Link to each lesson's slides, which are added to the site after MkDocs has run."""
    links = []
    for key, name in list_deck_names().items():
        cells = execution.read_cells(course.NOTEBOOKS / course.NOTEBOOK_FILES[key])
        title = cells[0].source.partition("\n")[0].removeprefix("# ")
        plan = f'<a href="slides/{name}-plan.html">plan</a>'
        links.append(f'- `{key}`: <a href="slides/{name}.html">{title}</a> ({plan})')
    links.insert(-len(course.NUMBERED_LESSONS), "\nThe lessons in `more/` have them too:\n")
    return "\n".join(links)


def list_deck_names() -> dict[str, str]:
    """Name each lesson's deck. The numbered lessons keep the addresses that teachers link to."""
    names = {key: Path(course.NOTEBOOK_FILES[key]).stem for key in course.MAIN_LESSONS}
    names |= {key: key for key in (*course.FOLDER_LESSONS, course.LECTURE)}
    names |= {number: f"{number}-{topic}" for number, topic in course.NUMBERED_LESSONS.items()}
    return names | {"00": "00-tour"}


def magics() -> str:
    """Show the docstring of each magic that the extension registers."""
    from IPython.core.interactiveshell import InteractiveShell

    shell = InteractiveShell.instance()
    kubelab.load_ipython_extension(shell)
    assert shell.magics_manager is not None
    return "\n".join(
        f"## `{prefix}{name}`\n\n```text\n{inspect.getdoc(magic)}\n```\n"
        for kind, prefix in (("line", "%"), ("cell", "%%"))
        for name, magic in shell.magics_manager.magics[kind].items()
        if getattr(magic, "__module__", "").startswith("kubelab")
    )


def _table(header: tuple[str, ...], rows: Iterable[tuple[str, ...]]) -> str:
    lines = [header, ("---",) * len(header), *rows]
    return "".join(f"| {' | '.join(line)} |\n" for line in lines)


def images() -> str:
    """List the images in the catalog."""
    groups = {
        "Configurable": [f"kubelab/{name}" for name in catalog.LAB_PROGRAMS],
        "Servers": [name for name in catalog.SERVERS if name not in ("pause", "hello-world")],
        "Other images whose command is known": [
            name
            for name in {**known.OFFICIAL, **known.OTHERS, **known.DEFAULT_COMMANDS}
            if name not in catalog.SERVERS and known.get_record(name).cmd
        ],
        "Sample servers, with their ports": [
            f"{name} ({sample.ports[0]})" for name, sample in samples.load_samples().items()
        ],
        "Stand-ins on their usual ports": [
            f"{name} ({ports[0]})" for name, ports in generic.USUAL_PORTS.items()
        ],
    }
    rows = [(group, ", ".join(sorted(names))) for group, names in groups.items()]
    return _table(("Type", "Images"), rows)


def annotations_table() -> str:
    """Describe each `kubelab.io/` annotation and label."""
    shared = "divided equally among its containers"
    rows = [
        (
            f"`{usage.CPU_ANNOTATION}`",
            "Pod annotation",
            f"The pod's CPU usage, {shared}. It overrides the CPU model, in which an idle "
            f"container uses {usage.DEFAULT_CPU}.",
        ),
        (
            f"`{usage.MEMORY_ANNOTATION}`",
            "Pod annotation",
            f"The pod's memory usage, {shared}. The default is {usage.DEFAULT_MEMORY} per "
            "container. A container that exceeds its limit is killed.",
        ),
        (
            f"`{usage.COST_ANNOTATION}`",
            "Pod annotation",
            "The CPU time that one request costs, as a duration such as `5ms`.",
        ),
        (
            f"`{series.PREFIX}NAME`",
            "Annotation on any object",
            "The value of the custom metric NAME. On a namespace, it is also an external metric. "
            "Labels follow the value (`30 queue=mails`), and semicolons separate series.",
        ),
        (f"`{node_groups.LABEL}`", "Node label", "The node group that the node belongs to."),
    ]
    return _table(("Key", "Type", "Meaning"), rows)


SECTIONS: dict[str, Callable[[], str]] = {
    "annotations": annotations_table,
    "api": api,
    "cli": cli,
    "images": images,
    "magics": magics,
    "slides": slide_links,
}
