"""Selection of the program for a command in a custom image."""

from __future__ import annotations

import posixpath
import re
from itertools import pairwise

from kubelab.node.programs import catalog, python
from kubelab.node.programs.custom.described import CommandProgram, DescribedServer
from kubelab.node.programs.generic import USUAL_PORTS, GenericProgram, find_configured_ports
from kubelab.node.programs.shell import dispatch
from kubelab.node.programs.shell.language import invocation
from kubelab.node.programs.start.lookup import create_search, is_system_tool
from kubelab.node.programs.start.preview import create_preview
from kubelab.node.programs.start.resolve import Command, resolve
from kubelab.node.programs.start.tool_names import TOOL_NAMES
from kubelab.node.runtime import images
from kubelab.node.runtime.cri.api import ContainerConfig
from kubelab.node.runtime.custom_images.image import DESCRIBED_PROGRAM, CustomImage
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.process import Process, Program
from kubelab.node.runtime.start_failure import StartFailure

_PYTHON = re.compile(r"python[\d.]*|flask|gunicorn|uvicorn|waitress-serve")
_ASGI_SERVERS = ("uvicorn", "hypercorn", "daphne", "granian", "fastapi")
_ASGI_WORKER = re.compile(r"uvicorn(\.workers|_worker)\.")
ASGI_NOTICE = (
    "ASGI servers are not simulated, so the app's code and its bind address are not checked. On a "
    "real cluster, the server must listen on 0.0.0.0"
)
_KEYWORDS = "if then else elif fi for while until do done case esac"


class StandIn(GenericProgram):
    """Answers in place of a program that kubelab cannot run."""

    def list_ports(self, process: Process) -> list[tuple[int, str]]:
        exposed = list_image_ports(process.custom) if process.custom else []
        if not exposed:
            return super().list_ports(process)
        usual = USUAL_PORTS.get(process.image.last, ())
        return [*exposed, *((port, "TCP") for port in (*usual, *find_configured_ports(process)))]

    def get_required_ports(self, process: Process) -> tuple[tuple[int, str], ...]:
        ports = self.list_ports(process)
        return tuple(pair for pair in process.config.ports if pair in ports)

    def describe(self, process: Process) -> str:
        command = " ".join(process.argv) or "the image's default command"
        text = f"kubelab cannot run {command}, so a stand-in {self.describe_action(process)}"
        if process.argv == ("stand-in",):
            text = (
                f"kubelab: the app's code does not run; a stand-in {self.describe_action(process)}"
            )
        ports = self.list_ports(process)
        closed = [str(pair[0]) for pair in process.config.ports if pair not in ports]
        if closed:
            text += f". The Dockerfile does not expose port {', '.join(closed)}, so it is closed"
        return text


class UnknownCommand(GenericProgram):
    """Finishes in place of a command that an image's description does not list."""

    def describe(self, process: Process) -> str:
        return (
            f"kubelab: {' '.join(process.argv)} is not among the `commands` of the image's "
            f"description, so a stand-in {self.describe_action(process)}"
        )


class AsgiStandIn(StandIn):
    """Answers in place of a server such as uvicorn."""

    def describe(self, process: Process) -> str:
        return f"{super().describe(process)}. {ASGI_NOTICE}"


class WithheldApp(StandIn):
    """Answers in place of a Python app that the user has not allowed to run."""

    # A Job must not complete without having run.
    stays = True

    def describe(self, process: Process) -> str:
        return (
            f"kubelab: a stand-in runs in place of the Python app in {process.config.image}. To "
            "run the app, open the cluster's file with allow_code=True."
        )

    def list_ports(self, process: Process) -> list[tuple[int, str]]:
        # The app chose its own ports when it ran, whatever the Dockerfile says.
        return [*super().list_ports(process), *GenericProgram.list_ports(self, process)]

    def get_notice(self, process: Process) -> str:
        return self.describe(process)

    def restore_state(self, process: Process, state: str) -> None:
        # The saved log is that of the app.
        process.log(self.describe(process))


def is_asgi(argv: tuple[str, ...]) -> bool:
    """Check whether a command starts an ASGI server, also through `python -m` or `uv run`."""
    names = [invocation.basename(word) for word in argv[:1]]
    for before, word in pairwise(argv):
        if before.endswith(".py"):
            # The remaining arguments are a script's own.
            break
        if before in ("-m", "run"):
            names.append(word)
    if "gunicorn" in names:
        return any(map(_ASGI_WORKER.search, argv))
    return any(name in _ASGI_SERVERS for name in names)


def list_image_ports(image: CustomImage) -> list[tuple[int, str]]:
    """Return the ports that a Dockerfile exposes, or else the one in its variable PORT."""
    port = dict(image.env).get("PORT", "")
    is_valid = re.fullmatch(r"[0-9]{1,5}", port) and 0 < int(port) < 65536
    return list(image.ports) or ([(int(port), "TCP")] if is_valid else [])


def find_program(
    process: Process, argv: tuple[str, ...], directory: str, env: dict[str, str]
) -> Program | None:
    """Return the image's described server or Python app, if a resolved command line starts it."""
    image, name = process.custom, invocation.basename(argv[0])
    assert image is not None
    if image.description is not None:
        is_app = name == DESCRIBED_PROGRAM
        return select_stand_in(process, argv) if is_app else _find_command(process, argv)
    if not _PYTHON.fullmatch(name):
        return None
    if is_asgi(argv):
        return AsgiStandIn()
    if not image.runs_python:
        return WithheldApp() if image.needs_consent else StandIn()
    # Imported here because it loads many standard modules that most clusters never need.
    from kubelab.node.programs.pyapp.program import PythonApp

    return python.parse_snippet(argv) or PythonApp(argv, directory, env)


def select_stand_in(process: Process, argv: tuple[str, ...]) -> Program:
    """Return what runs in place of a program that the image has or may have."""
    image = process.custom
    assert image is not None
    if image.description is None:
        return AsgiStandIn() if is_asgi(argv) else StandIn()
    if command := _find_command(process, argv):
        return command
    if argv and is_system_tool(process, invocation.basename(argv[0])):
        return StandIn()
    if _is_unknown_task(process, image, argv):
        return UnknownCommand()
    ports = tuple(port for port, _ in image.ports)
    return DescribedServer(image.description, ports, _get_tag(process))


def _get_tag(process: Process) -> str:
    return images.parse(process.config.image).tag or "latest"


def _find_command(process: Process, argv: tuple[str, ...]) -> Program | None:
    """Return the first described command whose words a command line has, in their order."""
    assert process.custom is not None and process.custom.description is not None
    description = process.custom.description
    for command in description.commands:
        if command.matches(argv):
            return CommandProgram(description, command, _get_tag(process))
    return None


def _is_unknown_task(process: Process, image: CustomImage, argv: tuple[str, ...]) -> bool:
    """Check whether a manifest runs something other than the server, and expects that to end."""
    config = process.config
    if not (process.is_expected_to_exit and (config.command or config.args)):
        return False
    if config.finite and not image.ports:
        # The described program is itself such a task.
        return False
    if argv == process.record.get_argv((), ()):
        return False
    words = argv[1:] if argv and invocation.basename(argv[0]) == DESCRIBED_PROGRAM else argv
    return bool(words) and not words[0].startswith("-")


def resolve_default_command(image: CustomImage) -> Command | StartFailure | None:
    """Resolve a built image's own command line. Return None if it is unknown or empty."""
    process = create_preview(ContainerConfig("", image.base), image)
    return resolve(create_search(process), process.argv) if process.argv else None


def program_name(image: CustomImage) -> str:
    """Return the kind of program that a built image runs by default."""
    process = create_preview(ContainerConfig("", image.base), image)
    if not process.argv:
        family = base_images.get_family(process.image)
        unknown = family if family in catalog.SERVERS else "stand-in"
        return "nothing" if process.record.knows_command else unknown
    kind = _classify_command(process, process.argv)
    if kind != "shell":
        return kind
    # Look for the server that a shell command or script starts.
    kinds = [_classify_command(process, words) for words in list_commands(image)]
    servers = [each for each in kinds if each not in ("shell", "nothing")]
    return "python" if "python" in kinds else [kind, *servers][-1]


def list_commands(image: CustomImage) -> list[tuple[str, ...]]:
    """Return an image's default command, or the commands in it if it is a shell script."""
    command = resolve_default_command(image)
    if not isinstance(command, Command):
        return []
    files, directory, argv = dict(image.files), image.working_dir or "/", command.argv
    if command.name not in (*invocation.SHELLS, *TOOL_NAMES):
        return [argv]
    paths = (posixpath.normpath(posixpath.join(directory, word)) for word in argv)
    scripts = [files.get(path, "") for path in paths if not path.endswith(".py")]
    # An entrypoint script usually ends by running its arguments.
    text = "\n".join((*scripts, " ".join(argv[2:]))).replace("\\\n", " ")
    starts = [line.strip().removeprefix("exec ").split() for line in re.split(r"&&|[;\n]", text)]
    return [
        tuple(words)
        for words in starts
        if words and re.fullmatch(r"[\w./-]+", words[0]) and words[0] not in _KEYWORDS.split()
    ]


def _classify_command(process: Process, argv: tuple[str, ...]) -> str:
    """Return the kind of program that a command starts."""
    command = resolve(create_search(process), argv)
    if isinstance(command, StartFailure):
        return "nothing"
    if _PYTHON.fullmatch(command.name):
        return "stand-in" if is_asgi(command.argv) else "python"
    if dispatch.find_tool(process, command):
        return "shell"
    family = base_images.get_family(process.image)
    return family if command.name in catalog.SERVERS.get(family, ()) else "stand-in"
