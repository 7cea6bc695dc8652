"""Experiments in the etcd view in JupyterLab, with no Python and no typed command."""

import pytest

pytestmark = [pytest.mark.browser, pytest.mark.slow]

COLOR = "c.moment().keys('/demo/color')[0]"


@pytest.fixture
def start(open_bench):
    def open_view(*, alone=False, keyboard=False):
        bench = open_bench(f"c = Cluster()\n{'views.etcd(c)' if alone else 'c.show()'}")
        bench.keyboard = keyboard
        return bench if alone else bench.tab("etcd")

    return open_view


def get_color(bench):
    return bench.python(f"{COLOR}.value.decode(), {COLOR}.version")


@pytest.mark.sweep
def test_put_twice_and_read_the_old_revision_by_keyboard(start):
    bench = start(keyboard=True)
    bench.use("put", value="plum").use("put", value="lime")
    assert get_color(bench) == ["lime", 2]
    old = bench.python(f"{COLOR}.create_revision")
    bench.drag("read", old)
    assert "value: plum" in bench.drawn and "value: lime" not in bench.drawn
    bench.use("get", revision=old)
    assert bench.python(
        "[e.detail['at'] for e in c.trace if e.verb == 'range' and e.actor == 'you/etcd']"
    ) == [old]


@pytest.mark.sweep
def test_race_two_writers(start):
    bench = start(alone=True).use("put").use("race")
    assert get_color(bench) == ["alice", 2] and "Stored only if the key is still at" in bench.drawn
    bench.press("Undo").use("race", compares=False)
    assert get_color(bench) == ["bob", 3]
