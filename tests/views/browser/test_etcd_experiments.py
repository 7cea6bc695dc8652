"""Experiments in the etcd view in JupyterLab, with no Python and no typed command."""

import pytest

pytestmark = [pytest.mark.browser, pytest.mark.slow]

COLOR = "c.moment().keys('/demo/color')[0]"
WATCHES = (
    "sum(w.client == 'you/etcd' for w in c.world.components['etcd-1'].watchers.watches.values())"
)


@pytest.fixture
def start(open_bench):
    def open_view(*, alone=False, keyboard=False):
        bench = open_bench(f"c = Cluster()\n{'views.etcd(c)' if alone else 'c.show()'}")
        bench.keyboard = keyboard
        return bench if alone else bench.tab("etcd")

    return open_view


def get_color(bench):
    return bench.python(f"{COLOR}.value.decode(), {COLOR}.version")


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


def test_race_two_writers(start):
    bench = start(alone=True).use("put").use("race")
    assert get_color(bench) == ["alice", 2] and "Stored only if the key is still at" in bench.drawn
    bench.press("Undo").use("race", compares=False)
    assert get_color(bench) == ["bob", 3]


def test_pause_a_watcher_compact_and_resume(start):
    bench = start().use("watch")
    assert bench.python(WATCHES) == 1
    bench.use("pause").use("put").use("put").use("compact").use("resume")
    assert bench.python(WATCHES) == 0 and "Your watch: canceled" in bench.drawn
    bench.use("relist")
    assert bench.python(WATCHES) == 1 and "Your watch: canceled" not in bench.drawn


def test_lose_the_quorum_and_heal(start):
    bench = start().use("members-3").use("stop-etcd-1").use("put", value="two")
    assert get_color(bench) == ["two", 1] and not bench.error
    bench.use("isolate").use("put", value="one")
    assert get_color(bench) == ["two", 1] and "deadline exceeded" in bench.error
    bench.use("heal").use("put", value="healed")
    assert get_color(bench)[0] == "healed" and not bench.error
