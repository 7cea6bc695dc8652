"""Each error in a pack file is reported in one sentence with the file, the line and the fix."""

from __future__ import annotations

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.loading import parser
from kubelab.learn.packs.loading.source import PackError

TASK = """\
kind: Task
title: The shop refuses everybody
vary: {app: [cart, mail]}
text: Mend http://$app/ at the price of $5.
start:
  do: kubectl create deployment $app --image=nginx
checks:
- that: $app runs
  wait: deployment/$app condition=Available
solution: kubectl get pods
"""


@pytest.fixture
def write(tmp_path):
    """A function that writes a file to a pack folder and parses it as an item."""

    def read(text: str, seed: int = 0, name: str = "refused.yaml"):
        path = tmp_path / name
        path.write_bytes(text if isinstance(text, bytes) else text.encode())
        return parser.parse_item(path, "week3/refused", seed)

    return read


def test_seed_determines_the_varied_words(write):
    items = [write(TASK, seed) for seed in range(8)]
    assert {item.names["app"] for item in items} == {"cart", "mail"}
    for item in items:
        app = item.names["app"]
        assert item.text == f"Mend http://{app}/ at the price of $5."
        assert item.start.script.steps[0].rest == f"create deployment {app} --image=nginx"
        assert item.checks[0].that == f"{app} runs"


@pytest.mark.parametrize(
    "change",
    [
        lambda text: text.replace("\n", "\r\n"),
        lambda text: "\ufeff" + text,
        lambda text: "---\n" + text + "...\n",
    ],
)
def test_line_endings_and_boms_are_accepted(write, change):
    assert write(change(TASK)).checks == write(TASK).checks


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        (
            "wait:",
            "wiat:",
            "refused.yaml:9: `wiat` is not a field of a check; did you mean `wait`?",
        ),
        (
            "kind: Task",
            "kind: Taks",
            "refused.yaml:1: `kind` cannot be `Taks`; did you mean `Task`?",
        ),
        (
            "title:",
            "titel:",
            "refused.yaml:2: `titel` is not a field of a Task; did you mean `title`?",
        ),
        (
            "kubectl create",
            "kubctl create",
            "refused.yaml:6: unknown command `kubctl`; did you mean `kubectl`?",
        ),
        (
            "kubectl get pods",
            "kubectl get pods | wc -l",
            "refused.yaml:10: `|` is shell syntax: pipes are not supported",
        ),
        (
            "kubectl get pods",
            "etcdctl put a b &",
            "refused.yaml:10: `&` is shell syntax: write one command per line",
        ),
        (
            "- that: $app runs",
            "- that: $app runs\n  says: 3",
            "refused.yaml:9: `says` is an option of `kubectl` and cannot be used with `wait`",
        ),
        (
            "$app runs",
            "$app: it runs",
            "refused.yaml:8: invalid YAML: quote a string that contains `: `",
        ),
        (
            "  do:",
            "  with: {store: etcd}\n  do:",
            "refused.yaml:6: `store` is not a field of `with`",
        ),
    ],
)
def test_error_has_the_file_line_and_a_suggestion(write, old, new, said):
    assert old in TASK
    with pytest.raises(PackError) as error:
        write(TASK.replace(old, new, 1))
    assert str(error.value).startswith(said)


def test_error_inside_a_script_has_its_own_line_number(write):
    text = TASK.replace(
        "solution: kubectl get pods", "solution: |\n  kubectl get pods\n\n  skpi 5m"
    )
    with pytest.raises(PackError, match=r"refused.yaml:13: unknown command `skpi`; did you mean"):
        write(text)


def test_scalars_are_kept_as_written(write):
    check = "kubectl: auth can-i get pods\n  says: yes"
    text = TASK.replace("wait: deployment/$app condition=Available", check)
    assert write(text).checks[0].look.wants == {"says": "yes"}


def test_manifests_in_the_folder_are_not_items(tmp_path):
    (tmp_path / "refused.yaml").write_text(TASK)
    (tmp_path / "shop.yaml").write_text("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n")
    (tmp_path / "kustomization.yaml").write_text("resources: [shop.yaml]\n")
    assert list(packs.read_pack(tmp_path).files) == ["refused"]
    with pytest.raises(packs.NotFoundError, match=r"did you mean '.*/refused'"):
        packs.resolve_location(tmp_path / "refsued")
