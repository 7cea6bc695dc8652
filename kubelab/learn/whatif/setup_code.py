"""Write a question's setup and commands as Python, for Copy as cell."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from kubelab.learn.packs.items import Item, ScriptCommand
from kubelab.learn.packs.playing.stage import Stage, has_default_cluster
from kubelab.learn.whatif.cell_script import PACK_COMMANDS
from kubelab.learn.whatif.cell_text import quote_step
from kubelab.learn.whatif.files import list_paths, read_files, read_script_files
from kubelab.views.core.controls.cell import format_files, quote

SETTLE_AGAIN = "c.settle()  # This only keeps the timing of the experiment."


def iter_setup(stage: Stage) -> Iterator[str]:
    """Yield the statements that build a question's starting cluster in the variable `c`."""
    item, start = stage.item, stage.item.start
    options = {"nodes": start.nodes, **start.options}
    if stage.seed:
        options["seed"] = stage.seed
    yield f"c = Cluster({', '.join(f'{name}={value!r}' for name, value in options.items())})"
    yield "c.settle()"
    if has_default_cluster(start):
        yield SETTLE_AGAIN
    for name, description in start.images.items():
        yield f"c.add_image({quote(name)}, {quote(description)})"
    for given in start.apply:
        yield _format_apply(stage.load_manifest(given))
    yield "c.settle()" if start.images or start.apply else SETTLE_AGAIN
    if files := read_question_files(item):
        yield f"files = {format_files(files.items())}"
        yield 'c.terminal("", pause=0, files=files)  # Copy the files into the terminal.'
    yield from (_format_step(step, files) for step in stage.setup_steps)


def read_question_files(item: Item) -> dict[str, str]:
    """Return the files that a question hands out or that its scripts name, by path."""
    files = read_script_files(item.start.script, item) | read_script_files(item.broken, item)
    for name in item.files:
        files |= read_files(name, item)
    return files


def format_commands(steps: Sequence[ScriptCommand], item: Item) -> list[str]:
    """Return the statements that run a question's commands after its setup."""
    files = read_question_files(item)
    return ["", "# The experiment", *(_format_step(step, files) for step in steps)]


def _format_step(step: ScriptCommand, files: Mapping[str, str]) -> str:
    """Prefer a method of the cluster to the terminal, in which kubectl takes a moment longer."""
    if step.word == "settle":
        return "c.settle()"
    if step.word in (*PACK_COMMANDS, "await_probes"):
        return f"# Here, the question runs {step.shown!r}, which the terminal does not have."
    if step.word == "kubectl" and not step.fails and "$(" not in step.rest + step.stdin:
        match step.rest.split():
            case ["apply", "-f", "-"]:
                return _format_apply(step.stdin)
            case ["apply", "-f", path] if path in files:
                return f"c.apply(files[{quote(path)}])"
        if not step.stdin and not list_paths(step.shown):
            return f"c.kubectl({quote(step.rest)})"
    return f"c.terminal({quote(quote_step(step).text)}, pause=0)"


def _format_apply(manifest: str) -> str:
    literal = quote(f"\n{manifest}")
    return f"c.apply({literal})"
