"""Show a manifest file in a notebook, so that the learner can read it before applying it."""

from __future__ import annotations

import os
import re
from typing import Any

import yaml

from kubelab.api.formats.manifests import read_file
from kubelab.api.objects import get
from kubelab.learn.rendering import Note, Renderable

DOCUMENT_SEPARATOR = re.compile(r"^---[ \t]*(?:\n|\Z)", re.M)


class ManifestListing(Renderable):
    """The text of a manifest, with syntax highlighting in a notebook."""

    def __init__(self, path: str, text: str) -> None:
        self.path, self.text = path, text

    def plain(self) -> str:
        """Return the text, preceded by a comment that names the file."""
        return f"# {self.path}\n{self.text.strip()}"

    def _repr_mimebundle_(self, **_: Any) -> dict[str, str]:
        # Front ends highlight Markdown code blocks in their own theme, even in untrusted notebooks.
        text = repr(self)
        fence = "`" * max([3, *(len(run) + 1 for run in re.findall(r"`+", text))])
        return {"text/plain": text, "text/markdown": f"{fence}yaml\n{text}\n{fence}"}


def show_manifest(path: str | os.PathLike[str], only: str | None = None) -> Renderable:
    """Show a manifest file as it is written, including its comments.

    Args:
        path: The path of a YAML file.
        only: A kind such as `Service`, or a kind and name such as `Deployment/web`, to show only
            those objects of the file.

    Returns:
        The manifest, for display. An invalid argument produces a note that explains the problem.

    Example:
        >>> listing = learn.show_manifest("manifests/web.yaml", only="Service")
    """
    if not isinstance(path, str | os.PathLike):
        return Note(f"path must be a file name, got {type(path).__name__}")
    name = os.fspath(path)
    try:
        text = read_file(name).replace("\r\n", "\n")
    except OSError as error:
        return Note(f"cannot read {name}: {error.strerror}", "check the path")
    except ValueError as error:
        return Note(f"cannot read {name}: {error}")
    if only is None:
        return ManifestListing(name, text)
    documents = [(_identify_object(part), part) for part in DOCUMENT_SEPARATOR.split(text)]
    wanted = str(only).lower()
    chosen = [part for ref, part in documents if wanted in (ref, ref.partition("/")[0])]
    if not chosen:
        choices = ", ".join(ref for ref, _ in documents if ref)
        return Note(f"{name} has no {only}", f"choose one of {choices}" if choices else "")
    return ManifestListing(name, "---\n".join(chosen))


def _identify_object(document: str) -> str:
    """Return `kind/name` in lowercase, or an empty string if the document is not an object."""
    try:
        obj = yaml.safe_load(document)
    except (yaml.YAMLError, RecursionError):
        return ""
    if not isinstance(obj, dict) or not isinstance(obj.get("kind"), str):
        return ""
    name = get(obj, "metadata", "name") if isinstance(obj.get("metadata"), dict) else ""
    return f"{obj['kind']}/{name if isinstance(name, str) else ''}".lower()
