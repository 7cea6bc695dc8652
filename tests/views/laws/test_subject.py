"""The subject of the headline is drawn, by name, in the open tab."""

import re
from collections import Counter

import pytest

from kubelab.views.core.controls.plain import PLAIN_CONTROL
from tests.support.tiers import mark_others
from tests.views.laws.sessions import TABS, Session

pytestmark = pytest.mark.slow


def read_picture(view):
    """Return the text that can be seen, without tooltips, controls and rows out of sight."""
    pieces = [one for one in view.picture().pieces if not one.passing and one.kind != PLAIN_CONTROL]
    texts = (text for one in pieces for text in re.findall("<text.*?</text>", one.body))
    return " | ".join(re.sub("<title>.*?</title>|<.*?>", "", text) for text in texts)


def list_subjects(session):
    """Return the apps that the headline names, or else its nodes and ConfigMaps."""
    what = session.page.head["sentence"]["what"]
    apps = re.findall(rf"\b(?:{'|'.join(session.apps)})\b", what)
    # A power cut can stop a pod of CoreDNS, which the DNS tab shows as a count.
    if session.tab == "dns" and what.startswith("You power off"):
        return []
    return apps or re.findall(r"node-\d|colors\d+", what)


@pytest.mark.parametrize("seed", mark_others(range(10), "sweep", keep=[2]))
def test_the_open_tab_draws_what_the_headline_names(seed):
    session, checked = Session(seed, interrupts=True), Counter()
    # The etcd tab's endings only count objects, so a session may need more actions to name one.
    for actions in (4, 2, 2):
        for _ in session.play(actions):
            if names := list_subjects(session):
                text, what = read_picture(session.view), session.page.head["sentence"]["what"]
                assert any(name in text for name in names), (what, text, session.log)
                checked[session.tab] += 1
        if set(checked) == set(TABS):
            break
    assert set(checked) == set(TABS)
