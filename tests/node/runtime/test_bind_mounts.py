"""A directory cannot be mounted on a file of the image, nor a file on a directory."""

import pytest

from kubelab import Cluster
from tests.views.stories import manifest, resource

HTML = "/usr/share/nginx/html"
PAGE = {"configMap": {"name": "page"}}


@pytest.fixture(scope="module")
def scene():
    c = Cluster(nodes=1)
    c.apply(resource("v1", "ConfigMap", "page", data={"home.html": "hello"}))
    c.settle()
    return c


@pytest.mark.parametrize(
    ("source", "path", "sub_path", "starts"),
    [
        (PAGE, f"{HTML}/index.html", "home.html", True),
        (PAGE, f"{HTML}/index.html", "index.html", False),
        (PAGE, f"{HTML}/index.html", "", False),
        (PAGE, f"{HTML}/new.html", "index.html", True),
        (PAGE, HTML, "home.html", False),
        (PAGE, HTML, "", True),
        ({"emptyDir": {}}, f"{HTML}/index.html", "index.html", False),
        ({"emptyDir": {}}, HTML, "site", True),
        ({"hostPath": {"path": "/srv/index.html"}}, f"{HTML}/index.html", "", True),
    ],
)
def test_a_mount_needs_a_target_of_its_own_type(scene, source, path, sub_path, starts):
    c = scene.fork()
    mounts = [{"name": "v", "mountPath": path, "subPath": sub_path}]
    c.apply(manifest("menu", 1, pod={"volumes": [{"name": "v", **source}]}, volumeMounts=mounts))
    c.run(8)
    assert ("1/1" in c.kubectl("get deployment menu")) == starts
    if not starts:
        assert f'to rootfs at "{path}": not a directory' in str(c.diagnose("deployment/menu"))
