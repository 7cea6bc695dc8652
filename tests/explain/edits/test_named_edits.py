"""Endings, etcd's view and the card name what the user has changed."""

import pytest

from kubelab import views
from tests.explain.edits.test_blame import HARMFUL, HARMLESS, POD, apply_edits, start
from tests.explain.edits.test_edit_record import build_settings

pytestmark = pytest.mark.slow


def read(view):
    sentence = view.state()["head"]["sentence"]
    return f"{sentence['what']} {sentence['why']}"


def draw(view, tmp_path):
    return views.save_frame(view, tmp_path / "picture.svg", caption=False).read_text("utf-8")


def test_an_ending_counts_the_changes_and_its_button_finds_the_harmful_one(tmp_path):
    c = start()
    apply_edits(c, HARMFUL["command"], *HARMLESS[:2], seconds=0)
    view = views.architecture(c).end()
    assert "because your" not in read(view)
    assert "Deployment web, before" in draw(view, tmp_path) and "COLOR:" in draw(view, tmp_path)
    size = len(c.trace)
    view = view.use("find-change")
    assert "This is because your apply added command: [sh, -c, exit 1]" in read(view)
    assert "(not set)" in draw(view, tmp_path) and "COLOR:" not in draw(view, tmp_path)
    assert len(c.trace) == size


def test_a_task_names_no_change(tmp_path):
    c = start()
    c.history.hides_causes = True
    apply_edits(c, HARMFUL["image"], seconds=0)
    view = views.architecture(c).end()
    assert "Your apply" not in read(view) + str(c.diagnose("deployment/web"))
    assert "before" not in draw(view, tmp_path)


def test_the_etcd_view_says_what_an_apply_has_removed_and_why():
    c = start()
    c.run(1)
    c.apply(build_settings("ConfigMap", speed="high"))
    text = read(views.etcd(c).end())
    assert text.startswith("Your apply removed the key mode=fast from ConfigMap settings")
    assert "The previous manifest had it, and the new one does not." in text


@pytest.mark.parametrize("target", ["", ", targetPort: 8111"])
def test_only_a_value_that_the_user_left_out_is_called_the_default(target):
    c = start()
    spec = f"{{selector: {{app: web}}, ports: [{{port: 8111{target}}}]}}"
    c.apply(f"{{apiVersion: v1, kind: Service, metadata: {{name: web}}, spec: {spec}}}")
    c.run(5)
    text = str(c.diagnose("service/web"))
    assert "targetPort 8111" in text and ("(the default)" in text) == (not target)


@pytest.mark.parametrize(
    ("ports", "allowed"),
    [("", "every UDP port"), (", port: 70, endPort: 90", "port 70-90/UDP")],
)
def test_a_policy_is_quoted_with_its_own_ports(ports, allowed):
    c = start()
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=curlimages/curl -- sleep infinity")
    c.run(10)
    head = "apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: guard}"
    rules = f"ingress: [{{ports: [{{protocol: UDP{ports}}}]}}]"
    c.apply(f"{{{head}, spec: {{podSelector: {{matchLabels: {{app: web}}}}, {rules}}}}}")
    c.run(5)
    assert f"NetworkPolicy guard allows {allowed}, and" in str(c.diagnose("service/web"))


def test_a_long_headline_is_not_cut_between_a_field_and_its_value():
    c = start()
    name = "a-name-that-makes-the-headline-far-too-long-now"
    apply_edits(
        c, ((*POD, "subdomain"), name), ((*POD, "tolerations"), [{"operator": "Exists"}]), seconds=0
    )
    sentence = views.architecture(c).end().state()["head"]["sentence"]
    assert f"subdomain: {name}" in sentence["what"]


def test_the_map_shows_no_password_of_a_variable(tmp_path):
    c = start()
    for password in ("hunter2", "hunter3"):
        c.kubectl(f"set env deployment/web DB_PASSWORD={password}")
        view = views.architecture(c).end()
        assert "DB_PASSWORD" in read(view)
        assert "hunter" not in read(view) + draw(view, tmp_path)
