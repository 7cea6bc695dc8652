"""Fit clauses into sentences, without changing the spelling of a name."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import takewhile

from kubelab.sim.interface.plurals import join_names
from kubelab.sim.templates import omit_bulk

MAX_NOTE_LENGTH = 130
MAX_MERGED = 4
# A title fills one line at about 75 characters. One that is clearly longer is split.
MAX_TITLE_LENGTH = 85
SENTENCE_STARTS = (
    "You ", "Your ", "The ", "A ", "No ", "Pod ", "Key ", "It ", "Its ", "Every ", "Controller ",
    "Scheduler ", "As ", "There ",
)  # fmt: skip
# A clause that starts with any other word may start with a name.
COMMON_WORDS = (
    "a", "all", "an", "at", "claim", "container", "controller", "couldn't", "every", "exceeded",
    "each", "failed", "it", "its", "key", "messages", "must", "no", "only", "pod", "pods", "pull",
    "scheduler", "some", "the", "they", "unable", "violates", "volume", "you",
)  # fmt: skip


def to_upper(text: str) -> str:
    """Start a sentence with a clause."""
    return text[0].upper() + text[1:] if text.partition(" ")[0] in COMMON_WORDS else text


def name_object(kind: str, name: str) -> str:
    """Name an object by itself, unless its name would be taken for a word and capitalized."""
    return f"{kind} {name}" if name in COMMON_WORDS else name


def to_lower(text: str) -> str:
    """Continue a sentence with a clause."""
    return text[0].lower() + text[1:] if f"{text} ".startswith(SENTENCE_STARTS) else text


def join_sentences(clauses: Iterable[str]) -> str:
    """Make a sentence of each clause that is not empty."""
    sentences = [to_upper(one.strip().rstrip(".")) for one in clauses if one]
    return " ".join(one if one.endswith(("…", "?")) else f"{one}." for one in sentences)


def merge_actions(groups: list[list[str]]) -> str:
    """Make one sentence of several that begin with "You". Those of a group have the same verb."""
    sentences = list(dict.fromkeys(one for group in groups for one in group))
    if len(sentences) == 1:
        return sentences[0]
    return f"You {join_names(map(_merge_objects, groups), MAX_MERGED)}"


def _merge_objects(sentences: list[str]) -> str:
    rows = [one.removeprefix("You ").split() for one in dict.fromkeys(sentences)]
    columns = takewhile(lambda words: len(set(words)) == 1, zip(*rows, strict=False))
    shared = min(len(list(columns)), *(len(row) - 1 for row in rows))
    # Each object keeps its article.
    shared -= rows[0][shared - 1] == "the"
    objects = join_names((" ".join(row[shared:]) for row in rows), MAX_MERGED)
    return " ".join([*rows[0][:shared], objects])


def split_title(title: str) -> tuple[str, str]:
    """Take the reason or the consequence out of a title that is too long."""
    link = re.search(", because |, so | so that |: ", mask_quotes(title))
    if link is None or len(title) <= MAX_TITLE_LENGTH:
        return title, ""
    return title[: link.start()], title[link.end() :]


def mask_quotes(text: str) -> str:
    """Blank out what the user typed, so that its punctuation does not divide a sentence."""
    return re.sub("“[^”]*|`[^`]*`", lambda quote: "_" * len(quote[0]), text)


def unwrap_start_error(message: str) -> str:
    """Leave out the layers between the kubelet and runc, and the kubelet's folder for a volume."""
    message = message.rpartition("error during container init: ")[2]
    return re.sub(r"/var/lib/kubelet/pods/[^/]+/volumes/[^/]+/", "…/", message)


def shorten_message(message: str) -> str:
    """Leave out the outer layers of a wrapped error and, if it is still long, its asides."""
    message = unwrap_start_error(message)
    message = re.sub(r'^resource mapping not found .* from ".*": ', "", message)
    message = message.rpartition(" is forbidden: ")[2].rpartition("failed to resolve image: ")[2]
    if len(message) > MAX_NOTE_LENGTH:
        # Pod Security names the containers at fault only in its asides.
        culprits = re.findall(r'\((?:pod or )?(containers? "[^ ]+"(?:, "[^ ]+")*) ', message)
        message = re.sub(r" \([^()]*\)|: server message: .*", "", message)
        message += f" ({'; '.join(dict.fromkeys(culprits))})" if culprits else ""
    return shorten_error(message, MAX_NOTE_LENGTH + 40)


def shorten_error(error: str, limit: int = MAX_NOTE_LENGTH) -> str:
    """Fit an error into a limit. A wrapped error ends with its cause, so the middle goes first."""
    first_line = error.partition("\n")[0]
    # What follows a long line is a listing, such as the diff of a refused update.
    error = " ".join((first_line if len(first_line) > limit else error).split())
    # A first layer of which nothing is left need not be hinted at.
    error = omit_bulk(error, limit).replace("(…: ", "(")
    layers, _, cause = error.rpartition(": ")
    room = limit - min(len(cause), limit // 2) - len("…: ")
    # In a list of errors, the last one's cause would seem to belong to the first.
    is_list = ": [" in layers and cause.endswith("]")
    if len(error) > limit and len(layers) > room and not is_list:
        error = f"{layers[:room].rsplit(' ', 1)[0].rstrip(':')}…: {cause}"
    return shorten_note(error, limit)


def shorten_note(note: str, limit: int = MAX_NOTE_LENGTH) -> str:
    note = " ".join(note.split())
    return note if len(note) <= limit else f"{note[: limit - 1]}…"
