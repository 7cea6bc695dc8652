"""Write the parts of the manual that repeat the product's own help, as plain Markdown.

    python -m generators.reference_pages

Each part runs from its first heading to the end of its page. `tests/project/test_docs.py` fails if
one is out of date.
"""

from __future__ import annotations

import inspect
import io
import os
import re
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout, suppress
from functools import cached_property
from pathlib import Path
from typing import NamedTuple
from unittest import mock

import kubelab
from kubelab import learn, views
from kubelab.cli.main import main
from kubelab.cli.overview import COMMANDS
from kubelab.learn import diy
from kubelab.node.programs import catalog, generic, samples
from kubelab.node.runtime.image_records import known

FOLDER = Path(__file__).resolve().parent.parent / "docs/reference"
LESSON_ACTIONS = ("new", "test", "slides", "plan", "handout")


class Entry(NamedTuple):
    """A heading of the API reference. That of a module has no definition."""

    name: str
    level: int
    definition: Callable[..., object] | None = None
    members: tuple[str, ...] = ()


def iter_api() -> Iterator[Entry]:
    """Yield everything that Tab completion offers on the public objects."""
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
    for name, obj in objects.items():
        yield Entry(name, 2, type(obj), tuple(m for m in dir(obj) if not m.startswith("_")))
    for module in (views, learn, kubelab):
        yield Entry(module.__name__, 2)
        for name in module.__all__:
            if callable(obj := getattr(module, name)) and obj is not kubelab.Cluster:
                yield Entry(name, 3, obj)
    yield Entry("kubelab.diy", 2)
    for name in diy.__all__:
        if callable(obj := getattr(diy, name)):
            members = vars(obj) if inspect.isclass(obj) else ()
            yield Entry(name, 3, obj, tuple(m for m in members if not m.startswith("_")))


def _format_section(title: str, text: str, level: int = 2) -> str:
    return f"{'#' * level} {title}\n\n```text\n{text.strip()}\n```\n"


def _format_call(name: str, function: Callable[..., object]) -> str:
    """Return a signature without annotations, whose text depends on the version of Python."""
    parameters = inspect.signature(function).parameters.values()
    plain = [each.replace(annotation=each.empty) for each in parameters if each.name != "self"]
    return f"{name}{inspect.Signature(plain)}"


def _format_definition(name: str, obj: object, level: int) -> str:
    # Users create only a Cluster. The other classes are returned or subclassed.
    has_call = callable(obj) and (not inspect.isclass(obj) or obj is kubelab.Cluster)
    call = _format_call(name, obj) if callable(obj) and has_call else ""
    # An example's traceback names the exception's module, which is not public.
    text = re.sub(r"(?m)^( *)kubelab[\w.]*\.(?=\w+Error:)", r"\1", inspect.getdoc(obj) or "")
    return _format_section(f"`{name}`", f"{call}\n\n{text}", level)


def format_api() -> str:
    """Show the signature and the docstring of each public class, function and member."""
    parts = []
    for name, level, definition, members in iter_api():
        if definition is None:
            parts.append(f"## `{name}`\n")
            continue
        parts.append(_format_definition(name, definition, level))
        owner = "c" if definition is kubelab.Cluster else name
        for member in members:
            obj = getattr(definition, member, None)
            if inspect.isroutine(obj) or isinstance(obj, (property, cached_property)):
                title = f"{name if inspect.ismethod(obj) else owner}.{member}"
                parts.append(_format_definition(title, obj, level + 1))
    return "\n".join(parts)


def _read_help(*command: str) -> str:
    with (
        mock.patch.dict(os.environ, COLUMNS="100", PYTHON_COLORS="0"),
        redirect_stdout(io.StringIO()) as output,
        suppress(SystemExit),
    ):
        main([*command, "--help"])
    return output.getvalue()


def format_commands() -> str:
    """Show the help of `kubelab` and of each of its commands."""
    parts = [_format_section("kubelab", _read_help())]
    for command in COMMANDS:
        actions = LESSON_ACTIONS if command == "lesson" else ()
        names = (command, *(f"{command} {action}" for action in actions))
        parts += [_format_section(f"kubelab {name}", _read_help(*name.split())) for name in names]
    return "\n".join(parts)


def format_magics() -> str:
    """Show the docstring of each magic that the extension registers."""
    from IPython.core.interactiveshell import InteractiveShell

    shell = InteractiveShell.instance()
    kubelab.load_ipython_extension(shell)
    assert shell.magics_manager is not None
    # A magic that works on both a line and a cell has one help for the two.
    names: dict[str, list[str]] = {}
    for kind, prefix in (("line", "%"), ("cell", "%%")):
        for name, magic in shell.magics_manager.magics[kind].items():
            if getattr(magic, "__module__", "").startswith("kubelab"):
                names.setdefault(inspect.getdoc(magic) or "", []).append(f"`{prefix}{name}`")
    return "\n".join(_format_section(" and ".join(each), text) for text, each in names.items())


def format_images() -> str:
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
    rows = "".join(f"| {group} | {', '.join(sorted(names))} |\n" for group, names in groups.items())
    return f"## Built-in images\n\n| Type | Images |\n| --- | --- |\n{rows}"


PARTS = {
    "api.md": format_api,
    "cli.md": format_commands,
    "images.md": format_images,
    "magics.md": format_magics,
}


def write_pages(folder: Path) -> None:
    """Renew the generated part of each page, and write the pages into a folder."""
    for name, format_part in PARTS.items():
        part = format_part()
        heading = part.partition("\n")[0]
        text, found, _ = (FOLDER / name).read_text("utf-8").partition(f"\n{heading}\n")
        if not found:
            raise LookupError(f"{name} has no heading '{heading}', where its generated part begins")
        (folder / name).write_text(f"{text}\n{part}", "utf-8", newline="\n")


if __name__ == "__main__":
    write_pages(FOLDER)
