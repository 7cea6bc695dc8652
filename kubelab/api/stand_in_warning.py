"""The Warning header for an image that is not simulated. A client lists several in one notice."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence

PREFIX = "kubelab does not simulate the image "
SUFFIX = ": a stand-in runs in its place and looks healthy, but does none of its work"


def format_warning(images: Sequence[str]) -> str:
    if len(images) == 1:
        return PREFIX + images[0] + SUFFIX
    return (
        f"kubelab does not simulate {len(images)} images, so stand-ins run in their place and look "
        f"healthy, but do none of their work: {', '.join(images)}"
    )


class WarningPrinter:
    """Prints each of a command's warnings once, and those about stand-ins together at its end."""

    def __init__(self, print_line: Callable[[str], object]) -> None:
        self.print_line = print_line
        self.seen: set[str] = set()
        self.images: list[str] = []

    def read_header(self, header: str) -> None:
        for line in header.splitlines():
            text = json.loads(line.partition("- ")[2])
            if text in self.seen:
                continue
            self.seen.add(text)
            if text.startswith(PREFIX) and text.endswith(SUFFIX):
                self.images.append(text.removeprefix(PREFIX).removesuffix(SUFFIX))
            else:
                self.print_line(f"Warning: {text}\n")

    def flush(self) -> None:
        if self.images:
            self.print_line(f"Warning: {format_warning(self.images)}\n")
        self.images = []
