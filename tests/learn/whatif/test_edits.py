"""The view of an edited experiment shows what the cell did, and does nothing by itself.

By default, a sample is edited. Set KUBELAB_EVERY=1 to edit every experiment.
"""

import re
from pathlib import Path

import pytest
import yaml

from kubelab.explain.records.actions import has_actions
from kubelab.learn.packs.course import CORE_LESSONS
from kubelab.learn.whatif.cell import open_cell
from tests.learn.core.lesson import NOTEBOOKS, find_experiments
from tests.learn.whatif.test_looking import press, sample
from tests.support.page import Page

pytestmark = pytest.mark.slow

CELLS = {key: text for one in CORE_LESSONS for key, text in find_experiments(one).items()}
APP = "kubectl create deployment zebra --image=nginx:1.27\nsettle\n"
POD = "kubectl run zebra --image=nginx:1.27\nsettle\n"
MANIFEST = r"manifests/\S+"
# What to replace and with what, the commands that the new target needs, and the name to find.
EDITS = (
    (MANIFEST, "mine.yaml", "", "zebra"),
    (r"(?<=nslookup )\S+", "zebra.example.com", "", "zebra.example.com"),
    (r"10\.96\.0\.80", "web.default", "", "web.default"),
    (r"(?<=create deployment )web|(?<=--name=)shop", "zebra", "", "zebra"),
    (r"web(?= --as)", "zebra", "", "zebra"),
    (
        r"(?<=service )web",
        "zebra",
        "kubectl expose deployment web --name=zebra --port=80\n",
        "zebra",
    ),
    (r"(?<=deployment )web|(?<=app=)web|coredns -n kube-system", "zebra", APP, "zebra"),
    (r"-n kube-system -l \S+", "-l app=zebra", APP, "zebra"),
    (r"(?<=kill_container )web web", "zebra zebra", POD, "zebra"),
    (r"(?<=exec )\S+|my-pod", "zebra", POD, "zebra"),
    (r"/demo/color", "/zoo/zebra", "etcdctl put /zoo/zebra a\n", "zebra"),
    (r"(?<=_node )node-1", "node-2", "", "node-2"),
    (r"(?<=stop )\S+", "kubelet/node-1", "", "node-1"),
)
# A phase of kubeadm has no name or target to change.
EDITABLE = [key for key, text in CELLS.items() if not re.fullmatch("ssh .*", text)]


def rename_pods(path):
    objects = list(yaml.safe_load_all(path.read_text()))
    for obj in objects:
        if obj["kind"] == "Pod":
            obj["metadata"]["name"] = "zebra"
    return yaml.safe_dump_all(objects)


def tell(id, text):
    """Step through a cell and past its end, and return the page and its headlines."""
    page = Page(open_cell(id, text))
    cluster = page.live.view.cluster
    size, headlines = len(cluster.trace), [page.head["sentence"]["text"]]
    for command in [*["step"] * 5, "finish", "step"]:
        press(page, command)
        headlines.append(page.head["sentence"]["text"])
    assert not has_actions(cluster, size)
    assert not any(one.target.startswith("tools/") for one in cluster.history.inputs)
    return page, " ".join(headlines)


@pytest.mark.parametrize("id", sample(EDITABLE, 4, "etcd/history", "kubelet/crash"))
def test_an_edited_name_is_in_the_view(id, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = CELLS[id]
    old, new, setup, name = next(edit for edit in EDITS if re.search(edit[0], text))
    for path in re.findall(MANIFEST, text):
        Path("mine.yaml").write_text(rename_pods(NOTEBOOKS / path))
    assert name in tell(id, setup + re.sub(old, new, text))[1]


@pytest.mark.parametrize(
    ("id", "old", "new", "kind", "told", "untold"),
    [
        ("dns/other-namespace", "api", "api.default", "dns", "api.default", "Use api.default"),
        ("dns/outside-name", ".com", ".com.", "dns", "1 query", "4 queries"),
        ("dns/service-name", "web", "web; kubectl exec client -- dig b.c", "dns", "b.c", "Press"),
        ("dns/service-name", "nslookup web", "touch /a", "architecture", "touch /a", "looks up"),
        ("dns/service-name", "client", "missing", "architecture", "Ready", "looks up"),
        ("etcd/leader-dies", "$leader", "etcd-2", "raft", "etcd-2", "You stop etcd-3"),
        ("kube-proxy/request", "10.96.0.80", "web", "traffic", "request to web", "no DNS lookup"),
        ("kube-proxy/not-ready", "web-1", "web-2", "traffic", "removes the rule", "web-1"),
        ("kube-proxy/not-ready", "unready", "other", "architecture", "/tmp/other", "rule"),
        ("controllers/two-loops", "=1", "=5", "controllers", "to 5", "to 1"),
        ("api-server/forbidden", "delete", "get", "api_server", "ann", "may not"),
    ],
)
def test_the_view_follows_the_commands(id, old, new, kind, told, untold):
    page, text = tell(id, CELLS[id].replace(old, new))
    assert page.live.view.kind.name == kind
    assert told in text and untold not in text


@pytest.mark.parametrize("id", ["api-server/forbidden", "controllers/two-loops"])
def test_a_fault_in_place_of_a_request_is_told_on_the_map(id):
    assert open_cell(id, "stop scheduler").kind.name == "architecture"


def test_a_search_that_goes_on_after_its_answer_ends_on_that_answer():
    start = "kubectl run box --image=busybox -- sleep 900\nskip 10s\n"
    page, _ = tell("dns/service-name", f"{start}! kubectl exec box -- nslookup web")
    assert "web.default.svc.cluster.local" in page.head["sentence"]["what"]
    assert "not found" not in page.head["sentence"]["what"]
