"""Check a picture's markup without a browser, using the widths of the widest common font."""

from functools import lru_cache
from itertools import combinations
from xml.etree import ElementTree

from kubelab.sim.links import get_role
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import MIN_FONT_SIZE

# The share of a text's width that lies to the left of its anchor.
ANCHORS = {None: 0, "middle": 0.5, "end": 1}


def iter_texts(element, x=0, y=0):
    """Yield each text with its size and its left, top, right and bottom edges."""
    if shift := element.get("transform"):
        dx, dy = map(float, shift.removeprefix("translate(").removesuffix(")").split())
        x, y = x + dx, y + dy
    if element.tag == "text" and element.text:
        size = float(element.get("font-size"))
        is_mono = "monospace" in element.get("font-family", "")
        w = measure_text(element.text, size, "font-weight" in element.attrib, is_mono)
        left = x + float(element.get("x")) - w * ANCHORS[element.get("text-anchor")]
        baseline = y + float(element.get("y"))
        yield element.text, size, (left, baseline - 0.76 * size, left + w, baseline + 0.2 * size)
    for child in element:
        yield from iter_texts(child, x, y)


@lru_cache(maxsize=1024)
def list_texts(markup):
    return list(iter_texts(ElementTree.fromstring(markup)))


def find_text_problems(picture):
    texts = [one for piece in picture.pieces for one in list_texts(piece.markup(data=False))]
    for words, size, (left, top, right, bottom) in texts:
        if size < MIN_FONT_SIZE:
            yield f"{words!r} is only {size} px"
        if min(left, top, picture.width - right, picture.height - bottom) < -1:
            yield f"{words!r} leaves the picture"
    for (first, _, a), (second, _, b) in combinations(texts, 2):
        if a[0] + 1 < b[2] and b[0] + 1 < a[2] and a[1] + 1 < b[3] and b[1] + 1 < a[3]:
            yield f"{first!r} overlaps {second!r}"


def is_drawn(picture, subject):
    """Check for an object, or for a component by its name or its role."""
    if subject.kind[:1].isupper():
        return any((piece.kind, piece.name) == subject for piece in picture.pieces)
    names = [name for piece in picture.pieces for name in piece.stands_for]
    return subject.key in (*names, *map(get_role, names))
