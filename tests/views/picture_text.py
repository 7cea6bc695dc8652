"""The whole text of a picture, and its golden file, which has a section for each case."""

import re
from html import unescape
from pathlib import Path

FOLDER = Path(__file__).with_name("golden") / "pictures"


def describe_picture(picture):
    """Return a line for each piece that has a text or a state, or that joins two others."""
    lines = []
    for piece in picture.pieces:
        elements = re.findall(r"<text\b.*?</text>", piece.body, re.DOTALL)
        texts = [unescape(re.sub(r"<title>.*?</title>|<[^>]+>", "", one)) for one in elements]
        if piece.ends:
            texts.append(" -> ".join(piece.ends))
        if texts or piece.state:
            state = f" ({piece.state})" if piece.state else ""
            # The rest of a key may hold an event's number, which the reader does not see.
            role = piece.key.partition("/")[0]
            lines.append(f"{role}{state}: {' | '.join(filter(None, texts))}".rstrip())
    return "\n".join(lines)


def read_golden(item, replacement=None):
    """Return the section of a case, after rewriting it if a replacement is given."""
    path = FOLDER / f"{item.path.stem.removeprefix('test_')}.txt"
    parts = re.split(r"(?m)^## (.*)\n", path.read_text("utf-8") if path.exists() else "")
    sections = dict(zip(parts[1::2], map(str.rstrip, parts[2::2]), strict=True))
    if replacement is not None:
        sections[item.name] = replacement
        names = sorted(name for name in sections if hasattr(item.module, name.partition("[")[0]))
        content = "\n".join(f"## {name}\n{sections[name]}\n" for name in names)
        path.write_text(content, "utf-8", newline="\n")
    return sections.get(item.name)
