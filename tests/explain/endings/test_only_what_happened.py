"""An ending names only real callers, puts a refusal first, and says each fact once."""

import pytest
import yaml

from kubelab import Cluster, learn, views
from kubelab.explain.endings.record import Fate
from kubelab.explain.endings.wording import list_details
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.story import get_story
from tests.explain.endings.test_ending_record import deny, finish
from tests.support.page import Page
from tests.views.stories import manifest, resource

pytestmark = pytest.mark.slow

WRONG_PORT = """patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":81}]}}'"""


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=2)
    c.apply(manifest("web", 2, resources={"requests": {"cpu": "100m"}}))
    c.kubectl("expose deployment web --port=80")
    for name in ("caller", "idler"):
        c.kubectl(f"run {name} --image=busybox -- sleep infinity")
    c.run(20)
    return c


@pytest.fixture
def c(scene):
    return scene.fork()


@pytest.mark.parametrize("host", ["", "web", "web.default.svc.cluster.local.", "$WEB_SERVICE_HOST"])
@pytest.mark.parametrize("action", ["set selector service web app=no", WRONG_PORT, deny("Ingress")])
def test_only_a_client_that_has_called_is_named(c, action, host):
    if host:
        c.kubectl(f"exec caller -- sh -c 'wget -qO- {host}'")
        c.run(1)
    ending, text = finish(c, action)
    everything = " ".join([text, *list_details(ending), views.architecture(c).picture().svg()])
    assert ("caller can no longer reach Service web" in everything) == bool(host)
    assert "idler can" not in everything and "web can" not in everything
    assert views.architecture(c).frame["clients"]["title"] == ("caller" if host else "Test client")


@pytest.mark.parametrize("is_first", [True, False])
@pytest.mark.parametrize(
    ("wrong", "error"),
    [
        (resource("apps/v1", "Service", "db"), 'matches for kind "Service"'),
        (
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "no"}},
            'namespaces "no" not found',
        ),
    ],
)
def test_a_refusal_outranks_an_unchanged_manifest(c, tmp_path, wrong, error, is_first):
    # kubectl patches a Secret that has `stringData` every time.
    secret, path = resource("v1", "Secret", "key", stringData={"a": "b"}), tmp_path / "all.yaml"
    path.write_text(yaml.safe_dump(secret))
    finish(c, f"apply -f {path.as_posix()}")
    path.write_text(yaml.safe_dump_all([wrong, secret] if is_first else [secret, wrong]))
    with pytest.raises(Exception, match=error):
        c.kubectl(f"apply -f {path.as_posix()}")
    ending, text = finish(c)
    assert ending.change.fate is Fate.REFUSED and error in text


@pytest.mark.sweep
def test_a_fix_that_waits_for_a_retry_is_not_stuck(c):
    finish(c, "create quota cap --hard=pods=4")
    c.kubectl("set image deployment web main=nginx:1.28")
    c.run(200)
    patch = '{"spec":{"strategy":{"rollingUpdate":{"maxUnavailable":1}}}}'
    ending, text = finish(c, f"patch deployment web -p '{patch}'")
    assert "only waiting to retry" in text and "stuck" not in text and not ending.is_failure
    assert c.run_until(lambda c: "2/2" in c.kubectl("get deployment web"), timeout=1100)


def test_a_full_quota_is_still_in_the_way(c):
    finish(c, "create quota cap --hard=pods=4")
    ending, text = finish(c, "scale deployment web --replicas=3")
    assert ending.is_failure and "exceeded quota" in text


def test_an_undone_change_ends_with_the_last_step_back(c):
    c.kubectl("autoscale deployment web --min=2 --max=4 --cpu=50%")
    c.run(40)
    assert "down to 2" in finish(c, "scale deployment web --replicas=6")[1]


def test_a_rollout_reports_no_duration(c):
    assert "took" not in finish(c, "set image deployment web main=nginx:1.28")[1]


def test_a_claim_is_bound_before_its_pod_is_scheduled(c):
    common = {"storageClassName": "manual", "accessModes": ["ReadWriteOnce"]}
    disk = {**common, "capacity": {"storage": "1Gi"}, "hostPath": {"path": "/data"}}
    claim = {**common, "resources": {"requests": {"storage": "2Gi"}}}
    c.apply(resource("v1", "PersistentVolume", "disk", spec=disk))
    c.apply(resource("v1", "PersistentVolumeClaim", "photos", spec=claim))
    volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "photos"}}]
    c.apply(manifest("album", 1, pod={"volumes": volumes}))
    c.run(20)
    finish(c, """patch pv disk -p '{"spec":{"capacity":{"storage":"3Gi"}}}'""")
    chapters = get_story(c, len(c.trace)).list_chapters(c)
    kinds = [one.kind for chapter in chapters for one in chapter.milestones]
    assert kinds.count(MilestoneKind.CLAIM_BOUND) == 1
    assert kinds.index(MilestoneKind.CLAIM_BOUND) < kinds.index(MilestoneKind.SCHEDULED)


@pytest.mark.parametrize(
    ("question", "fact"), [("kubelet/no-secret", "db"), ("kubelet/stale-status", "is stopped")]
)
def test_the_node_view_gives_its_cause_once(question, fact):
    page = Page(learn.what_if(question, tabs=False))
    for _ in range(40):
        if "answer" not in page.head["experiment"]:
            page.ask("step")
    text = page.head["sentence"]["text"]
    assert text.count(fact) == 1 and "resolve" not in text


def test_the_node_views_headline_leaves_the_registrys_error_to_the_second_line(c):
    finish(c, "create deployment bad --image=nginx:nope")
    ending = views.kubelet(c, "deploy/bad", by="chapter").chapters[-1]
    assert ending.title.endswith("cannot start, because nginx:nope cannot be pulled")
    assert ending.why == "docker.io/library/nginx:nope: not found."
