"""Put the author of a value into words: a tag, a headline, and the answer to a click."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import name_of
from kubelab.explain.chapters.chapter import ACTION
from kubelab.explain.past import read_key_at, split_name
from kubelab.explain.sentences import join_sentences
from kubelab.explain.story import get_story
from kubelab.explain.wording.writes import describe_write
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.kernel import Event
from kubelab.views.core.inspection.authors import read_object
from kubelab.views.core.inspection.causes import format_elapsed
from kubelab.views.core.inspection.credits import Act, Credit, Group
from kubelab.views.core.inspection.request_names import capitalize

# The tag beside a value, and the sentence that explains it. `{who}` is the author within a
# sentence, `{Who}` begins one, and `{name}` stands alone.
WORDS = {
    Act.SENT: ("{name}", "{Who} wrote this value."),
    Act.REPORTED: ("Reported by {who}", "{Who} reported this as part of the status."),
    Act.STORED: (
        "Stored by {who}",
        "A request from {who} stored this value. A default or admission may have added it to the "
        "request.",
    ),
    Act.DEFAULTED: ("Default", "The request left this field out, so it got its default."),
    Act.ADMITTED: ("{name}", "{Who} set this value during admission, before etcd stored it."),
    Act.SET: ("{name}", "{Who} set this value while it handled the request."),
    Act.NAMED: ("{name}, from generateName", "{Who} added a random suffix to generateName."),
    Act.NUMBERED: ("{name}, from etcd", "This is the etcd revision of the object's last write."),
    Act.SERVED: ("{name}", "This value is not stored as such. {Who} supplies it on every read."),
    Act.OBSERVED: ("{name}", "kubelab saw this value appear, but not the request behind it."),
    Act.FOUND: ("Already there", "This value was already there. Its write cannot be shown."),
}
# These names begin with a program's own, which keeps its spelling.
PROGRAM_GROUPS = (Group.SETUP, Group.CONTROLLERS, Group.PROGRAMS)


def _fill(template: str, credit: Credit) -> str:
    who = credit.author
    keeps_case = credit.group in PROGRAM_GROUPS and " " not in who
    name = who.removeprefix("the ")
    if keeps_case:
        return template.format(who=who, Who=who, name=name)
    return template.format(who=who, Who=capitalize(who), name=capitalize(name))


def _name_owner(credit: Credit) -> str:
    return f"{credit.owner.kind} {split_name(credit.owner.key)[1]}" if credit.owner else ""


def format_author(credit: Credit) -> str:
    """Return the tag beside a value, such as `You, in Deployment web`."""
    tag = _fill(WORDS[credit.act][0], credit)
    return f"{tag}, in {_name_owner(credit)}" if credit.owner else tag


def write_headline(kind: object, counts: Mapping[Group, int]) -> str:
    """Say how much of an object the user has written, but nothing about unknown authors."""
    total, own = sum(counts.values()), counts.get(Group.YOU, 0)
    unknown, values = counts.get(Group.UNKNOWN, 0), format_count(total, "value")
    if not isinstance(kind, str) and total == 1:
        return "You wrote this key's value." if own else ""
    noun = kind.lower() if kind in ("Pod", "Node", "Namespace") else kind or "key"
    if unknown == total:
        return f"This {noun}'s {values} were already there."
    if counts.get(Group.REAL):
        return f"kubelab cannot see who wrote this {noun}'s {values}."
    if not unknown:
        return f"You wrote {own or 'none'} of this {noun}'s {values}."
    found = f"{unknown} of this {noun}'s {values} {'was' if unknown == 1 else 'were'} already there"
    return f"{found}, and you wrote {own} of the others." if own else f"{found}."


def explain_credit(cluster: ClusterLike, credit: Credit) -> dict[str, object]:
    """Say how a value came about, and when and why its write happened."""
    how = _fill(WORDS[credit.act][1], credit)
    if credit.act is Act.DEFAULTED and credit.author:
        how = f"{how[:-1]} from {credit.author}."
    if credit.owner:
        how = f"This is a copy from the template in {_name_owner(credit)}. {how}"
    if not credit.event:
        return {"how": how, "when": "", "why": ""}
    write = cluster.trace[credit.event - 1]
    when = f"{format_elapsed(write.ns - cluster.trace[0].ns)}, revision {write.detail['revision']}"
    return {"how": how, "when": when, "why": _tell_write(cluster, write, credit.key)}


def _tell_write(cluster: ClusterLike, write: Event, key: str) -> str:
    """Tell a write in the words of its chapter, or else in those of the etcd view."""
    for chapter in get_story(cluster, write.id).outline.chapters:
        # A cell's commands share a chapter, most of which would be about other objects.
        is_mixed = chapter.kind == ACTION and len(chapter.events) > 1
        if write.id in chapter.events and not is_mixed:
            return join_sentences([chapter.title, chapter.why])
    record = read_key_at(cluster, int(write.detail["revision"]), key)
    if (new := read_object(record)) is None:
        return cluster.tell(write)
    earlier = read_key_at(cluster, record.mod_revision - 1, key) if record.version > 1 else None
    caption = describe_write(write, new["kind"], name_of(new), read_object(earlier), new)
    return join_sentences([caption.title, caption.why])
