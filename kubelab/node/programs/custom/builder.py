"""Building an image from a Dockerfile.

A build starts no real process. Its report lists every step that it could not simulate, and
says what will happen when a container starts.

Upstream: BuildKit's Dockerfile frontend (dockerfile2llb). Not simulated: layers and their cache,
platforms, and ADD from a URL or an archive.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from kubelab.node.programs.custom import context, dockerfile, packages, selection
from kubelab.node.programs.custom.dockerfile import Instruction
from kubelab.node.programs.custom.run import run_step
from kubelab.node.programs.custom.stage import BuildStage
from kubelab.node.runtime import images
from kubelab.node.runtime.custom_images import store
from kubelab.node.runtime.custom_images.image import CustomImage, ImageError
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.image_records.known import get_record
from kubelab.sim.interface.escaping import escape_controls
from kubelab.sim.interface.tables import Printer

MAX_STAGES = 20
MAX_PORTS = 100
# Kubernetes ignores these instructions, or they do not affect a running container.
_WITHOUT_EFFECT = ("LABEL", "MAINTAINER", "HEALTHCHECK")
_PLATFORM_ARGS = {
    side + name: value
    for side in ("BUILD", "TARGET")
    for name, value in (("PLATFORM", "linux/amd64"), ("OS", "linux"), ("ARCH", "amd64"))
}
_ARCHIVES = (".tar", ".tar.gz", ".tgz", ".tar.bz2", ".tar.xz")
# Since version 8, the Dockerfile templates of .NET take their user from the base image.
_DOTNET = re.compile(r"mcr\.microsoft\.com/dotnet/[\w-]+:(?![1-7]\.)")
_DOTNET_ENV = (("APP_UID", "1654"),)
_COPY_FLAGS = ("from", "chown", "chmod", "link")


@dataclass(frozen=True, repr=False)
class BuildReport:
    """The report of `Cluster.build_image`.

    Attributes:
        tag: The name of the image.
        digest: A digest of the image's contents.
        program: What a container runs: `python`, `shell`, a built-in server such as `nginx`,
            `stand-in` for a program that kubelab cannot run, or `nothing` if it fails to start.
        skipped: The steps that were not simulated, each with its line in the Dockerfile.
        warnings: Problems that will affect the image's containers.
        defects: The warnings about mistakes that would make the image fail on a real cluster.
    """

    tag: str
    digest: str
    program: str
    skipped: tuple[str, ...]
    warnings: tuple[str, ...]
    defects: tuple[str, ...] = ()

    def __repr__(self) -> str:
        outcome = {
            "python": "Containers run your Python code in this process. This is not a sandbox.",
            "shell": "Containers run the command in the simulated shell.",
            "nothing": "Containers fail to start, unless they are given another command.",
            "stand-in": (
                "kubelab cannot run this image's program, so a stand-in answers on its ports."
            ),
        }.get(self.program, f"Containers run the simulated {self.program} with your files.")
        lines = [f"Built {self.tag} ({self.digest[:19]}).", outcome]
        lines += [f"Skipped {step}" for step in self.skipped]
        lines += [f"Warning: {text}" for text in self.warnings if text not in self.defects]
        return self._format_defects() + escape_controls("\n".join(lines))

    def _format_defects(self) -> str:
        return escape_controls("".join(f"WARNING: {text}\n" for text in self.defects))

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text(repr(self))


def build_image(
    tag: str,
    folder: Path,
    file: str,
    build_args: Mapping[str, str],
    target: str,
    added: Mapping[str, CustomImage],
) -> tuple[CustomImage, BuildReport]:
    """Build the image in a folder. `added` holds the images that FROM can use."""
    try:
        if not (folder / file).is_file():
            raise ValueError(f"there is no such file in {folder}")
        text = context.read_text(folder / file, dockerfile.MAX_BYTES)
        builder = _Builder(context.BuildContext(folder, file), build_args, added)
    except (ValueError, OSError) as error:
        raise ImageError(file, 0, str(error)) from None
    for instruction in dockerfile.parse(text, file):
        if instruction.name == "FROM" and target.lower() in builder.names:
            break
        try:
            builder.apply(instruction)
        except (ValueError, OSError, images.PullError) as error:
            raise ImageError(file, instruction.line, f"{instruction.name}: {error}") from None
    if not builder.stages:
        raise ImageError(file, 1, "a Dockerfile needs a FROM instruction")
    if target and target.lower() not in builder.names:
        raise ImageError(file, 0, f"there is no stage named {target!r}")
    last = builder.stages[-1]
    is_partial = builder.context.omits_programs or bool(builder.context.linked_directories)
    is_complete = not (last.is_incomplete or last.lacks_files or is_partial)
    image = last.to_image()._replace(is_complete=is_complete)
    program = selection.program_name(image)
    is_asgi = any(map(selection.is_asgi, selection.list_commands(image)))
    runs_python = program == "python" or is_asgi or images.parse(image.base).last == "python"
    # The output of a skipped compiler is missing, so the stages with its sources stand in for it.
    earlier = (stage.to_image() for stage in builder.stages[:-1] if stage.is_incomplete)
    sources = "".join(each.with_digest().digest for each in earlier)
    # A skipped step leaves no trace in the files, but it may have installed a tool.
    sources += "" if image.is_complete or get_record(image.base).contents == "unknown" else "?"
    image = image._replace(runs_python=runs_python).with_digest(sources)
    for link in builder.context.linked_directories:
        builder.warnings.append(f"{link} is a link to a directory, which cannot be copied")
    if is_asgi:
        builder.warnings.append(selection.ASGI_NOTICE)
    if runs_python and program != "python":
        builder.warnings.append("a pod's command can run this image's Python files, unsandboxed")
    if program == "stand-in" and not selection.list_image_ports(image):
        builder.warnings.append(
            "the Dockerfile has no EXPOSE, so the stand-in answers even if a pod has the wrong port"
        )
    if program in ("nginx", "httpd") and builder.stages[-1] in builder.lacking_output:
        builder.warnings.append(
            f"the output of a skipped step is missing, so {program} may serve its default page; "
            "build the site on your computer, and COPY the result"
        )
    defects: list[str] = []
    if program == "python":
        # Imported here because it loads many standard modules that other images do not need.
        from kubelab.node.programs.custom.imports import check_imports

        defects, problems = check_imports(image, builder.stages[-1].packages)
        builder.warnings += problems
    skipped, warnings = tuple(builder.skipped), (*defects, *builder.warnings)
    return image, BuildReport(tag, image.digest, program, skipped, warnings, tuple(defects))


class _Builder:
    """Applies instructions to the current stage. Its methods raise ValueError."""

    def __init__(
        self, files: context.BuildContext, args: Mapping[str, str], added: Mapping[str, CustomImage]
    ) -> None:
        self.context, self.build_args, self.added = files, args, added
        self.global_args = dict(_PLATFORM_ARGS)
        self.stages: list[BuildStage] = []
        self.names: dict[str, BuildStage] = {}
        self.skipped: list[str] = []
        self.warnings: list[str] = []
        # The stages that could not copy the output of another one.
        self.lacking_output: list[BuildStage] = []

    def apply(self, step: Instruction) -> None:
        if step.name == "FROM":
            self._start_stage(step)
        elif step.name == "ARG":
            self._declare_args(step)
        elif not self.stages:
            raise ValueError("only ARG can come before the first FROM")
        elif step.name in ("COPY", "ADD"):
            self._copy_files(self.stages[-1], step)
        elif step.name == "RUN":
            self._run(self.stages[-1], step)
        elif step.name in ("CMD", "ENTRYPOINT"):
            self._set_command(self.stages[-1], step)
        elif step.name == "SHELL":
            if not (words := step.json_form()):
                raise ValueError('expected a JSON array, such as ["/bin/bash", "-c"]')
            self.stages[-1].shell = tuple(words)
        elif step.name == "ONBUILD":
            self._skip_instruction(step, step.text)
        elif step.name not in _WITHOUT_EFFECT:
            self._apply_config_instruction(self.stages[-1], step)

    def _skip_instruction(self, step: Instruction, text: str) -> None:
        self.skipped.append(f"line {step.line}: {step.name} {text[:200]}")

    def _start_stage(self, step: Instruction) -> None:
        words = dockerfile.split_words(step.text, self.global_args)
        if len(words) != 1 and (len(words) != 3 or words[1].upper() != "AS"):
            raise ValueError("expected `FROM IMAGE` or `FROM IMAGE AS NAME`")
        if len(self.stages) == MAX_STAGES:
            raise ValueError(f"a Dockerfile is limited to {MAX_STAGES} stages")
        parent = self.names.get(words[0].lower())
        stage = BuildStage(parent.to_image() if parent else self._pull_image(words[0]))
        if parent:
            stage.args, stage.is_incomplete = dict(parent.args), parent.is_incomplete
            stage.lacks_files = parent.lacks_files
            stage.shell, stage.packages = parent.shell, list(parent.packages)
        self.stages.append(stage)
        if len(words) == 3:
            self.names[words[2].lower()] = stage

    def _pull_image(self, name: str) -> CustomImage:
        reference = images.parse(name)
        image = store.find_image(self.added, reference)
        if image is None:
            images.fetch_image(name, added=self.added)
            directory = get_record(name).working_dir
            env = _DOTNET_ENV if _DOTNET.match(reference.full) else ()
            return CustomImage(name, env, working_dir=directory)
        if image.description is not None:
            raise ValueError(f"{name} is a described image, which cannot be a base image")
        return image

    def _declare_args(self, step: Instruction) -> None:
        stage = self.stages[-1] if self.stages else None
        args = stage.args if stage else self.global_args
        for word in dockerfile.split_words(step.text, stage.variables if stage else args):
            name, has_default, default = word.partition("=")
            if name in self.build_args:
                args[name] = self.build_args[name]
            elif has_default:
                args[name] = default
            elif name in self.global_args:
                args[name] = self.global_args[name]

    def _apply_config_instruction(self, stage: BuildStage, step: Instruction) -> None:
        words = dockerfile.split_words(step.text, stage.variables)
        image, value = stage.image, " ".join(words)
        if step.name == "ENV":
            if len(words) > 1 and "=" not in words[0]:
                # In the older form, the value is the rest of the line.
                rest = step.text.split(None, 1)[1]
                words[1:] = dockerfile.split_words(rest, stage.variables, splits=False)
            stage.env.update(_parse_env_assignments(words))
        elif (reason := _explain_unknown_variable(stage, step.text)) and (
            not value or step.name in ("USER", "EXPOSE")
        ):
            self._skip_instruction(step, f"{step.text} ({reason})")
        elif step.name == "EXPOSE":
            ports = (port for word in value.split() for port in _parse_ports(word))
            stage.image = image._replace(ports=tuple(dict.fromkeys((*image.ports, *ports))))
        elif not value:
            raise ValueError("the argument is empty")
        elif step.name == "VOLUME":
            for path in step.json_form() or words:
                stage.make_directory(stage.resolve_path(path))
        elif step.name == "WORKDIR":
            stage.make_directory(stage.resolve_path(value))
            stage.image = image._replace(working_dir=stage.resolve_path(value))
        elif step.name == "USER":
            uid, gid = stage.resolve_owner(value)
            stage.image = image._replace(user=value.partition(":")[0], uid=uid, gid=gid)
        else:
            name = {"2": "INT", "3": "QUIT", "9": "KILL", "15": "TERM"}.get(value, value.upper())
            stage.image = image._replace(stop_signal=f"SIG{name.removeprefix('SIG')}")

    def _set_command(self, stage: BuildStage, step: Instruction) -> None:
        words = step.json_form()
        if words is None and step.text.startswith("["):
            self.warnings.append(
                f"line {step.line}: {step.name} is not a JSON array of double-quoted strings, "
                "so it is passed to the shell"
            )
        argv = (*stage.shell, step.text) if words is None else tuple(words) or ("",)
        if step.name == "CMD":
            stage.image, stage.has_own_cmd = stage.image._replace(cmd=argv), True
        else:
            cmd = stage.image.cmd if stage.has_own_cmd else ()
            stage.image = stage.image._replace(entrypoint=argv, cmd=cmd)

    def _run(self, stage: BuildStage, step: Instruction) -> None:
        text, shell = step.text, stage.shell
        if step.documents and len(text.split()) == 1:
            text = step.documents[0][1]
            if text.startswith("#!"):
                shell = (*text[2:].partition("\n")[0].split(), "-c")
        else:
            text += "".join(f"\n{body}" + marker.strip("\"'") for marker, body in step.documents)
        # Mounts are not simulated, so their files are missing.
        stage.is_incomplete |= any(name == "mount" for name, _ in step.flags)
        skipped = run_step(stage, tuple(step.json_form() or (*shell, text)), text)
        if skipped:
            self._skip_instruction(step, " && ".join(skipped))

    def _copy_files(self, stage: BuildStage, step: Instruction) -> None:
        variables = stage.variables
        flags = {
            name: dockerfile.substitute_variables(value, variables) for name, value in step.flags
        }
        words = [
            dockerfile.substitute_variables(word, variables) for word in step.json_form() or ()
        ]
        words = words or dockerfile.split_words(step.text, variables)
        if len(words) < 2:
            raise ValueError("expected at least one source and a destination")
        *sources, destination = words
        if step.name == "ADD" and any("://" in s or s.endswith(_ARCHIVES) for s in sources):
            self._skip_instruction(step, step.text)
            stage.is_incomplete = True
            stage.packages.append(packages.UNKNOWN)
            return
        for name in flags:
            if name not in _COPY_FLAGS:
                raise ValueError(f"--{name} is not supported; expected --from, --chown or --chmod")
        origin = self._resolve_copy_source(flags["from"]) if "from" in flags else None
        stage.packages += origin.packages if origin else ()
        stage.lacks_files |= bool(origin and (origin.is_incomplete or origin.lacks_files))
        paths = list(origin.files) if origin else self.context.paths
        read: Callable[[str], str] = origin.files.__getitem__ if origin else self.context.read
        target = stage.resolve_path(destination)
        into_directory = destination.endswith(("/", "/.")) or stage.is_directory(target)
        if len(sources) > 1 and not into_directory:
            raise ValueError("with several sources, the destination must end with a slash")
        if reason := _explain_unknown_variable(stage, dict(step.flags).get("chown", "")):
            self._skip_instruction(step, f"--chown ({reason})")
            del flags["chown"]
        owner = stage.resolve_owner(flags["chown"]) if "chown" in flags else (0, 0)

        def write(relative: str, text: str, is_source_itself: bool) -> None:
            path = posixpath.join(target, relative)
            path = target if is_source_itself and not into_directory else path
            mode = modes.get_mode(text, directory=path.endswith("/"))
            mode = modes.apply_chmod(mode, flags["chmod"]) if "chmod" in flags else mode
            stage.write(path, modes.with_permissions(text, mode, owner))

        for marker, text in step.documents:
            is_quoted = marker[0] in "\"'"
            text = text if is_quoted else dockerfile.expand_document(text, variables)
            write(marker.strip("\"'"), text, True)
        for source in sources[len(step.documents) :]:
            selected = _select_paths(source, paths)
            if any(not is_file for _, _, is_file in selected) and not stage.is_directory(target):
                write("", "", False)
            for path, relative, is_file in selected:
                write(relative, read(path), is_file)
            if selected or re.search(r"[*?\[]", source):
                continue
            if origin is None:
                raise ValueError(f"{source!r} is not in the folder, or .dockerignore excludes it")
            if not origin.is_incomplete:
                raise ValueError(f"{source!r} does not exist in the stage {flags['from']!r}")
            self._skip_instruction(
                step, f"{source} (it is the output of a step that was not simulated)"
            )
            stage.is_incomplete = True
            self.lacking_output.append(stage)

    def _resolve_copy_source(self, name: str) -> BuildStage:
        """Return the stage or image that `COPY --from` names."""
        earlier = self.stages[:-1]
        if name.isdecimal() and int(name) >= len(earlier):
            raise ValueError(f"there is no earlier stage with the index {name}")
        stage = earlier[int(name)] if name.isdecimal() else self.names.get(name.lower())
        if stage is None:
            stage = BuildStage(self._pull_image(name))
            stage.is_incomplete = True
        return stage


def _explain_unknown_variable(stage: BuildStage, text: str) -> str:
    """Name a variable in a text that only the real base image could define, or return ""."""
    for bare, braced in re.findall(r"\$(?:(\w+)|\{(\w+)\})", text):
        if (bare or braced) not in stage.variables and not packages.is_plain_base(stage.image):
            return f"kubelab does not know the base image's value of {bare or braced}"
    return ""


def _select_paths(source: str, paths: list[str]) -> list[tuple[str, str, bool]]:
    """Return the paths that a source selects.

    Each comes with its name relative to the destination, and with whether the source names that
    file itself rather than a directory above it.
    """
    pattern = [part for part in posixpath.normpath(f"/{source}").split("/") if part]
    selected = []
    for path in paths:
        parts = path.strip("/").split("/")
        if ends := context.find_matching_prefix_lengths(pattern, parts):
            rest, slash = parts[min(ends) :], "/" if path.endswith("/") else ""
            if rest or slash:
                selected.append((path, "/".join(rest) + slash if rest else "", False))
            else:
                selected.append((path, parts[-1], True))
    return selected


def _parse_env_assignments(words: list[str]) -> dict[str, str]:
    """Parse the arguments of ENV, in either of its forms."""
    if len(words) > 1 and "=" not in words[0]:
        return {words[0]: " ".join(words[1:])}
    for word in words:
        if "=" not in word[1:]:
            raise ValueError(f"expected NAME=VALUE, got {word[:50]!r}")
    return dict(word.split("=", 1) for word in words)


def _parse_ports(word: str) -> list[tuple[int, str]]:
    """Parse a port or a range of ports, such as `8080` or `53/udp`."""
    match = re.fullmatch(r"(\d{1,5})(?:-(\d{1,5}))?(?:/(tcp|udp|sctp))?", word.lower())
    first, last = (int(match[1]), int(match[2] or match[1])) if match else (0, 0)
    if match is None or not 1 <= first <= last <= min(65535, first + MAX_PORTS - 1):
        raise ValueError(f"expected a port such as 8080 or 53/udp, got {word[:50]!r}")
    return [(port, (match[3] or "tcp").upper()) for port in range(first, last + 1)]
