"""Chapters and diagnoses are still the tuples that earlier releases returned."""

import json
import pickle

from kubelab import views
from tests.views.stories import prepare


def test_chapters_and_diagnoses_unpack_and_serialize():
    c = prepare(nodes=1)
    c.kubectl("run web --image=ngnix")
    chapters = views.architecture(c, by="chapter").end().chapters
    answer = c.diagnose("pod/web")
    assert " ".join(chapters[0]._asdict()) == "title label kind start end ns why wait part events"
    assert " ".join(answer._asdict()) == "about state says reasons remedies advice sure notes parts"
    assert json.loads(json.dumps(chapters[0]))[0] == chapters[0].title
    assert answer.root_cause is not None
    assert pickle.loads(pickle.dumps(answer)).root_cause == answer.root_cause
    assert chapters[-1]._replace(title="").ending.root_cause == answer.root_cause
