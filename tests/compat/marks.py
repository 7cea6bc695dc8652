"""Compare today's marks for recorded hand-ins with those that their own release gave."""

from pathlib import Path

import pytest

from kubelab.cli.main import main
from tests.learn.grading.hand_ins import read_grades

HERE = Path(__file__).parent
# The work whose replay fails, and which therefore goes to review, by folder and student. It is
# either wrong, or relies on behavior that has been corrected since. Every other mark stays.
REVIEWS = {
    "9db6b6d/grading": {"bob": ["week3/label"]},
    "c517777/grading": {
        "bob": ["week3/outage"],
        "eve": ["cka/node-port"],
        # This progress file shows a passed exercise whose code was not handed in.
        "fay": ["quotas/count"],
    },
    "bc6837a/grading": {
        "bob": ["controllers/stuck-rollout", "scheduler/gpu", "kube-proxy/connect"],
    },
    "47a4464/grading": {
        "bob": ["project/deployment", "week5/second"],
        "cat": ["project/spread"],
        "dan": ["cka/node-port"],
    },
    "d0e8e25/grading": {"ada": ["project/deployment"]},
    "2aaac4d/grading": {
        "ada": ["week7/color"],
        "bob": ["app-storage/keep-data"],
        "dan": ["cka/node-port"],
        "fay": ["week7/canary"],
    },
    "2db9b8f/grading": {"bob": ["ops-maintenance/empty-node"]},
    "2db9b8f/after_outage": {"cy": ["week9/canary"]},
    "52a03f7/grading": {"cat": ["week11/quotas"]},
    "e4e5a75/grading": {"eve": ["app-traffic/publish", "week12/second-app"]},
    "e4e5a75/access": {"gus": ["week12/viewer"]},
    "e4e5a75/members": {"gus": ["etcd/survive-two"]},
    "4670595/grading": {"cat": ["week14/alias", "week14/claim"]},
}
# The manifests that passed, and that a real cluster refuses. They name no release, and get zero.
ZEROS = {"4670595/grading": {"dan": ["week14/alias", "week14/claim"], "fay": ["week14/alias"]}}


def list_reviews(recorded, name):
    return REVIEWS.get(recorded.relative_to(HERE).as_posix(), {}).get(name, [])


def assert_marks(recorded, output, *options, hand_ins=None, assignment=None):
    """Grade a recorded class, or other `hand_ins` of some of its students, and return the rows."""
    arguments = assignment or recorded / "assignment.yaml", hand_ins or recorded / "hand-ins"
    with pytest.MonkeyPatch.context() as patch:
        # A test may have continued the work as its student, who has another account.
        patch.setenv("XDG_DATA_HOME", str(Path(output, "teacher").absolute()))
        assert not main(["grade", *map(str, arguments), "-o", str(output), *options])
    now, then = read_grades(Path(output)), read_grades(recorded)
    assert now.keys() <= then.keys() if hand_ins else now.keys() == then.keys()
    for name, row in now.items():
        expected = dict(then[name])
        for item in ZEROS.get(recorded.relative_to(HERE).as_posix(), {}).get(name, []):
            points = float(expected["points"]) - float(expected[item])
            expected |= {"points": f"{points:g}", item: "0"}
        if reviews := list_reviews(recorded, name):
            expected |= dict.fromkeys(["points", *reviews], "")
        texts = {"comments": "", "review": ""}
        assert row | texts == expected | texts, (name, row["comments"])
    return now
