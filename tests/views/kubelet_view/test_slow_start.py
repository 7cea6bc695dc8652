"""The steps of a pod that runs for a while before it is Ready agree with each other."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled

POD = """
apiVersion: v1
kind: Pod
metadata: {name: site}
spec:
  initContainers: [{name: prepare, image: busybox, command: [sleep, "3"]}]
  containers:
  - name: server
    image: nginx
    readinessProbe: {httpGet: {port: 80}, initialDelaySeconds: 5}
"""


@pytest.mark.slow
def test_a_start_is_told_once_and_the_countdown_is_to_the_first_probe():
    c = fork_settled()
    c.apply(POD)
    c.run(30)
    view, notes = views.kubelet(c, by="chapter"), []
    titles = [one.title for one in view.chapters]
    assert any(one.endswith("reports pod site Running") for one in titles)
    assert not any("starts pod site" in one for one in titles)
    for index, title in enumerate(titles):
        frame = view.go_to_chapter(index).frame
        calls = [message["text"] for (message,) in frame["sends"]]
        assert "StartContainer" not in calls or "starts the container" in title
        notes.append((frame["interior"] or {}).get("note", ""))
    assert any(one.endswith("(first probe in 10 s, set by periodSeconds)") for one in notes)
    assert not any("initialDelaySeconds" in one and "left" in one for one in notes)
