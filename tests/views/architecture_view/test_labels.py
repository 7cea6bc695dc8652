"""The map's short labels can be understood by themselves."""

import pytest

from kubelab import views
from kubelab.views.architecture_view.facts.template_names import list_fields, name_templates
from tests.explain.laws.drawing import find_text_problems
from tests.views.architecture_view.deciders import prepare

WEB = """kubectl create deployment web --image=nginx --replicas=2
kubectl expose deployment web --port=80"""


@pytest.mark.parametrize("width", [378, 948])
def test_the_clients_name_the_node_whose_rules_they_use(width):
    c = prepare(WEB).fork()
    c.load.start("http://web/", 5)
    for node in ("node-1", "node-2"):
        c.run(3)
        view = views.architecture(c)
        view.width = width
        picture = view.picture()
        assert f">Clients on {node}<" in picture.piece("clients").body
        assert not list(find_text_problems(picture))
        c.faults.stop_node(node)


@pytest.mark.parametrize(
    ("change", "names"),
    [
        ({"env": [{"name": "N", "value": "3"}]}, [{"no N"}, {"N=3"}]),
        ({"env": [{"name": "C", "value": "red"}]}, [{"no C"}, {"C=red", "red"}]),
        ({"tty": True}, [{"no tty"}, {"tty=true"}]),
        ({"image": "redis:7"}, [{"redis:6"}, {"redis:7"}]),
    ],
)
def test_a_version_is_never_named_by_a_value_that_needs_its_field(change, names):
    old = {"name": "app", "image": "redis:6"}
    templates = [list_fields({"spec": {"containers": [one]}}) for one in (old, old | change)]
    assert list(map(set, name_templates(templates, is_image_only=False))) == names
