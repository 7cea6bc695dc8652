"""The API server lab: wrong and correct solutions, and their effect on a real cluster."""

import pytest

from kubelab import ApiError, Cluster, diy, editable
from tests.learn.diy.sweep import assert_caught, assert_passes, define, mutate
from tests.support.tiers import mark_others, mark_promises

pytestmark = pytest.mark.slow

SOLUTION = diy.get_lab("apiserver").solution
UNCONDITIONAL = ("store.put(key, obj, expected=expected)", "store.put(key, obj)")
READ_FIRST = (
    "        if is_finished(obj):\n",
    "        record = store.get(key)\n"
    '        if record is None or record["revision"] != expected:\n'
    "            return 409, None\n"
    "        if is_finished(obj):\n",
)
# Each wrong solution has the stage that it must fail, words from the violation, and its edits.
WRONG = {
    "overwrites on create": (1, "overwrote an existing", (", expected=0", "")),
    "returns the old version": (
        1,
        "its new version",
        ("return 200, with_version(obj, revision)", "return 200, obj"),
    ),
    "ignores the version": (2, "instead of getting 409", UNCONDITIONAL),
    "compares and then writes": (2, "instead of getting 409", UNCONDITIONAL, READ_FIRST),
    "looks and then creates": (
        2,
        "overwrote an existing",
        ("store.put(key, obj, expected=0)", "None if store.get(key) else store.put(key, obj)"),
    ),
    "ignores finalizers": (3, "the finalizer", ('metadata.get("finalizers") or ', "")),
    "ignores the grace period": (
        3,
        "a grace period",
        (' or metadata.get("deletionGracePeriodSeconds")', ""),
    ),
    "extends the grace period": (
        3,
        "only shorten",
        ("min(value, metadata.get(field, value))", "value"),
    ),
    "does not retry a deletion": (3, "must try again", ("if code != 409:", "if True:")),
    "brings a deleted object back": (
        2,
        "brought a deleted object back",
        (
            READ_FIRST[0],
            "        if store.get(key) is None:\n            expected = 0\n" + READ_FIRST[0],
        ),
    ),
    "removes without a condition": (
        3,
        "the finalizer",
        ("store.delete(key, expected=expected)", "store.delete(key)"),
    ),
    "treats a grace period of 0 as missing": (
        3,
        "only shorten",
        ("metadata.get(field, value)", "metadata.get(field) or value"),
    ),
    "hides objects that stop matching": (
        4,
        "got no event",
        ('"DELETED" if was_visible else', '"DELETED" if was_visible and new is None else'),
    ),
    "modifies objects that start matching": (
        4,
        "got MODIFIED",
        ('"MODIFIED" if was_visible', '"MODIFIED" if old'),
    ),
}

READS_FIRST = '''
class ReadsFirst(diy.APIServer):
    """Reads before each write, edits in place, and removes an object in a second step."""

    def stamp(self, obj, revision):
        obj["metadata"]["resourceVersion"] = str(revision)
        return obj

    def create(self, store, key, obj):
        revision = None if store.get(key) else store.put(key, obj, 0)
        return (201, self.stamp(obj, revision)) if revision else (409, None)

    def get(self, store, key):
        record = store.get(key)
        return (200, self.stamp(record["value"], record["revision"])) if record else (404, None)

    def list(self, store, prefix):
        return 200, [self.stamp(item["value"], item["revision"]) for item in store.list(prefix)]

    def update(self, store, key, obj):
        record, metadata = store.get(key), obj["metadata"]
        if record is None:
            return 404, None
        if str(record["revision"]) != metadata["resourceVersion"]:
            return 409, None
        revision = store.put(key, obj, record["revision"])
        is_due = metadata.get("deletionGracePeriodSeconds") == 0
        if revision and is_due and not metadata.get("finalizers"):
            store.delete(key)
        return (200, self.stamp(obj, revision)) if revision else (409, None)

    def delete(self, store, key, grace_seconds, deadline):
        record = store.get(key)
        if record is None:
            return 404, None
        obj, revision = record["value"], record["revision"]
        metadata = obj["metadata"]
        if grace_seconds == 0 and not metadata.get("finalizers"):
            revision = store.delete(key, revision)
        elif grace_seconds < metadata.get("deletionGracePeriodSeconds", float("inf")):
            metadata["deletionGracePeriodSeconds"] = grace_seconds
            metadata["deletionTimestamp"] = min(deadline, metadata.get("deletionTimestamp", "9"))
            revision = store.put(key, obj, revision)
        if revision is None:
            return self.delete(store, key, grace_seconds, deadline)
        return 200, self.stamp(obj, revision)

    def watch(self, old, new, matches):
        states = (bool(old) and matches(old), bool(new) and matches(new))
        types = {(False, True): "ADDED", (True, True): "MODIFIED", (True, False): "DELETED"}
        return types.get(states)
'''


@pytest.mark.parametrize("name", mark_others(WRONG, "sweep", keep=1))
def test_wrong_solution_is_caught(name):
    stage, words, *edits = WRONG[name]
    result = assert_caught(mutate("apiserver", *edits), words)
    assert result.stages[stage - 1].outcome == "failed", result


@pytest.mark.sweep
@pytest.mark.parametrize("program", mark_promises([SOLUTION, define(READS_FIRST)], 1))
def test_correct_solution_passes(program):
    assert_passes(program)


REMOVE, MARK = "revision = store.delete(key, revision)", "store.put(key, obj, revision)"
RETRY = "return self.delete(store, key, grace_seconds, deadline)"


@pytest.mark.parametrize(
    ("edit", "words"),
    mark_others(
        [
            ((REMOVE, "revision = store.delete(key)"), "the finalizer"),
            ((REMOVE, "store.delete(key, revision)"), "must try again"),
            ((MARK, "store.put(key, obj)"), "overwrote a change"),
            ((RETRY, "return 409, None"), "must try again"),
            ((RETRY, "return 404, None"), "must try again"),
            (
                (
                    'store.put(key, obj, record["revision"])',
                    'store.put(key, obj, None if metadata.get("deletionGracePeriodSeconds") == 0 '
                    'else record["revision"])',
                ),
                "instead of getting 409",
            ),
        ],
        "sweep",
        keep=1,
    ),
)
def test_a_race_in_a_deletion_is_caught(edit, words):
    assert_caught(define(READS_FIRST.replace(*edit)), words)


NAIVE = """
class Naive(diy.get_lab("apiserver").solution):
    update = diy.get_lab("apiserver").starter.update

    def delete(self, store, key, grace_seconds, deadline):
        answer = self.get(store, key)
        store.delete(key)
        return answer
"""


def test_the_first_stage_needs_only_what_it_describes():
    result = diy.test(define(NAIVE))
    assert [stage.outcome for stage in result.stages[:2]] == ["passed", "failed"]
    assert result.beliefs[0].believed in str(result.show())


def create_cluster(program, **options):
    c = Cluster(nodes=1, dns=False, **options)
    c.kubectl("create configmap settings --from-literal=n=0")
    c.settle()
    c.replace("apiserver", program)
    return c


@pytest.mark.parametrize(
    ("edits", "status", "kept"), [((), 409, "1"), ((UNCONDITIONAL,), 200, "2")]
)
def test_the_student_decides_about_a_stale_update(edits, status, kept):
    c = create_cluster(mutate("apiserver", *edits))
    old = editable(c.get("configmap/settings"))
    path = "/api/v1/namespaces/default/configmaps/settings"
    assert c.request("PUT", path, {**old, "data": {"n": "1"}}).status == 200
    assert c.request("PUT", path, {**old, "data": {"n": "2"}}).status == status
    assert c.get("configmap/settings")["data"]["n"] == kept


@pytest.mark.sweep
def test_the_rest_of_the_api_still_works():
    c = create_cluster(SOLUTION, apiservers=2)
    for command in (
        "create namespace shop",
        "create deployment web --image=nginx --replicas=2 -n shop",
        "expose deployment web --port=80 -n shop",
        "scale deployment web --replicas=3 -n shop",
        "set image deployment/web nginx=nginx:1.27 -n shop",
        "rollout status deployment/web -n shop",
        "create job once --image=busybox -n shop -- true",
        "create configmap dry --dry-run=server",
    ):
        c.kubectl(command)
    assert c.kubectl("get pods -n shop -l app=web --chunk-size=1 -o name").count("pod/") >= 3
    assert "Scheduled" in c.kubectl("get events -n shop")
    assert any(
        "SimpleAPIServer" in c.tell(event) for event in c.why("deployment/web", namespace="shop")
    )
    c.faults.stop("apiserver-1")
    c.faults.start("apiserver-1")
    c.run(3)
    c.kubectl("delete deployment web -n shop --cascade=foreground")
    c.kubectl("delete namespace shop")
    assert [item["metadata"]["name"] for item in c.list("IPAddress")].count("10.96.0.1") == 1
    assert not [item for item in c.list("IPAddress") if item["spec"]["parentRef"]["name"] == "web"]
    with pytest.raises(ApiError, match="not found"):
        c.get("configmap/dry")
    assert not [event.detail for event in c.trace if {"findings", "mistake"} & event.detail.keys()]


def test_replacing_in_the_middle_of_a_request_fails_only_that_request():
    c = create_cluster(SOLUTION)
    c.kubectl("create deployment web --image=nginx")
    c.run_until(lambda c: c.world.components["apiserver-1"].operations)
    twin = c.fork()
    c.replace("apiserver", None)
    for cluster in (c, twin):
        assert cluster.run_until("deployment/web condition=Available", 60)


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (("str(revision)", "revision"), "as a string"),
        (("return 201, with_version(obj, revision)", "return obj"), "must return a pair"),
        (
            ("store.put(key, obj, expected=0)", 'store.put(key, {"value": obj})'),
            "value must be an API object",
        ),
        (
            ('int(obj["metadata"]["resourceVersion"])', 'obj["metadata"]["resourceVersion"]'),
            "integer revision",
        ),
    ],
)
def test_a_mistake_is_reported_with_a_line(edit, words):
    result = diy.test(mutate("apiserver", edit))
    assert words in result.violation and "SimpleAPIServer, line " in result.violation, result


def test_a_bare_except_and_a_print_do_not_notice_the_replay():
    edit = (
        "        record = store.get(key)\n",
        '        print("reading", key)\n        try:\n            record = store.get(key)\n'
        "        except:\n            record = None\n",
    )
    c = create_cluster(mutate("apiserver", edit))
    assert c.get("configmap/settings")["data"] == {"n": "0"}
    assert diy.logs(c).count("reading /registry/configmaps/default/settings") == 1
