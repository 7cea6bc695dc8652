"""What a pack may do with Helm, and what happens where Helm cannot run."""

from __future__ import annotations

import shlex

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.playing import helm
from kubelab.learn.packs.playing.stage import SetupError, Stage
from kubelab.learn.packs.selection import select_items

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    "line",
    [
        "plugin install ./storefront",
        "repo add local ./storefront",
        "install a ./storefront --post-renderer ./program",
        "install a ./storefront --kubeconfig=config",
        "install a ./storefront --set-file greeting=file",
        "install a ./storefront -f ../values.yaml",
        "install a ./storefront -f missing.yaml",
        "install a ./storefront -n --post-renderer=program",
        "install a ../ckad/storefront",
        "install a repository/chart",
        "install a oci://localhost/chart",
    ],
)
def test_a_pack_cannot_leave_its_files_and_its_cluster(line):
    folder = packs.load_pack("ckad").folder
    helm.validate_arguments(
        ["install", "a", "./storefront", "-f", "storefront/values.yaml"], folder
    )
    with pytest.raises(ValueError, match=r"pack|item's|needs a value"):
        helm.validate_arguments(shlex.split(line), folder)


def test_a_browser_says_that_it_cannot_run_helm(monkeypatch):
    pack = packs.load_pack("ckad")
    item = packs.load_item(pack, "helm-install")
    monkeypatch.setattr(helm.sys, "platform", "emscripten")
    with pytest.raises(SetupError, match="Helm, which cannot run in a browser"):
        Stage(item)
    assert not [name for _, name in select_items(pack, 0) if name.startswith("helm-")]
