"""Every write in etcd's own history of a story is drawn or counted, and every count opens."""

import re

import pytest

from kubelab.explain.story import get_story
from tests.views.laws.claims import SEEDS, read_drawn
from tests.views.laws.sessions import Session
from tests.views.truth import find_problems

pytestmark = pytest.mark.parametrize("seed", SEEDS)


def list_stored_writes(cluster):
    """Return the revision, key and type of each of the latest story's writes."""
    first = cluster.at(event=get_story(cluster, len(cluster.trace)).start - 1).revision
    writes, old = [], None
    for revision in range(first, cluster.revision + 1):
        records = cluster.at(revision=revision).keys("/registry/")
        new = {kv.key.decode(): kv.mod_revision for kv in records}
        for key in sorted({key for key, _ in new.items() ^ (old or new).items()}):
            change = "delete" if key not in new else "update" if key in old else "create"
            # A Service's address is part of the same write, and has no row.
            if not key.startswith("/registry/ipaddresses/"):
                writes.append((revision, key, change))
        old = new
    return writes


def list_pieces(view, kind):
    return [one for one in view.picture().pieces if one.kind == kind]


def read_count(piece):
    """Return the number of writes that a pill, a link or a pager says it stands for."""
    if piece.label.startswith("/"):
        return int(read_drawn(piece).partition("×")[2] or 1)
    # A fold's pill may count its keys, but its label always counts the writes.
    return int(re.search(r"\d+", piece.label if piece.kind == "write" else read_drawn(piece))[0])


def collect_pills(page):
    """Page through all columns, and return the pills of the story's stored writes."""
    view, pills, name = page.live.view, {}, "0"
    while name:
        page.select("page", name)
        picture = view.picture()
        pills |= {one.name: one for one in picture.pieces if one.kind == "write"}
        name = getattr(picture.piece("page/right"), "name", "")
    start = get_story(view.cluster, view.cursor.event).start
    return [one for one in pills.values() if one.event >= start and ": rejected" not in one.label]


def check_ending(session):
    page, view, writes = session.page, session.view, list_stored_writes(session.cluster)
    assert list(find_problems(view.cluster, view.picture(), view.cursor.event)) == []
    routine = view.picture().piece("fold/routine writes")
    drawn = sum(read_count(pill) for pill in collect_pills(page))
    assert drawn + (read_count(routine) if routine else 0) == len(writes)

    page.select("fold", "routine writes")
    while closed := [one for one in list_pieces(view, "fold") if one.label.startswith("Open")]:
        page.select("fold", closed[0].name)
    keys, pills = [], collect_pills(page)
    for pill in pills:
        key, change = re.match(r"(\S+): (\w+) by", pill.label).groups()
        assert (int(pill.name.partition("/")[0]), key, change) in writes
        keys += [key] * read_count(pill)
    assert sorted(keys) == sorted(key for _, key, _ in writes)

    pill = max(pills, key=read_count)
    revision, _, key = pill.name.partition("/")
    page.select("write", pill.name)
    assert view.picture().piece("title").name == key
    assert read_drawn(view.picture().piece("caption")).startswith(f"Revision {revision} ")
    if read_count(pill) > 1:
        names = {one.name for one in collect_pills(page)}
        assert len(names) == read_count(pill)
        assert names <= {f"{at}/{key}" for at, written, _ in writes if written == key}


def test_every_write_of_a_story_is_drawn_or_counted(seed):
    session = Session(seed)
    for _ in range(4):
        session.open(session.chance.choice(["map", "etcd"]))
        session.click()
        session.open("etcd")
        # A node's failure outlasts a compaction, after which etcd can no longer be the judge.
        commands = iter(session.choose_command, "")
        session.act(next(one for one in commands if one.startswith("kubectl")))
        session.press("finish")
        print(session.log)
        check_ending(session)
