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
