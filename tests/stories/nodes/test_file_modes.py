"""File permissions in a pod: volume modes and owners, groups and subpaths."""

from __future__ import annotations

from typing import Any

import pytest

from tests.stories.nodes.lines import cluster, pod, state

pytestmark = pytest.mark.slow

LOOK = "stat -c '%a %u %g' /v /v/*"


def mounted(volume: dict[str, Any], script: str, **security: Any) -> str:
    """Run a script with a volume mounted at /v, and return its output."""
    c = cluster()
    c.apply(
        [
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "m"},
                "data": {"a": "1", "b": "2"},
            },
            pod(
                "web",
                {
                    "image": "busybox",
                    "command": ["sh", "-c", f"{script}; sleep 99"],
                    "volumeMounts": [{"name": "v", "mountPath": "/v"}],
                },
                volumes=[{"name": "v", **volume}],
                securityContext=security,
            ),
        ]
    )
    c.run(8)
    return c.kubectl("logs web")


@pytest.mark.parametrize(
    ("source", "security", "modes"),
    [
        ({}, {}, ["644 0 0", "644 0 0"]),
        ({"defaultMode": 0o400}, {}, ["400 0 0", "400 0 0"]),
        ({"items": [{"key": "a", "path": "a", "mode": 0o755}]}, {}, ["755 0 0"]),
        ({"defaultMode": 0o400}, {"fsGroup": 2000}, ["440 0 2000", "440 0 2000"]),
    ],
)
def test_config_map_files_get_their_mode_and_the_pod_group(
    source: dict[str, Any], security: dict[str, Any], modes: list[str]
) -> None:
    lines = mounted({"configMap": {"name": "m", **source}}, "stat -c '%a %u %g' /v/*", **security)
    assert lines.splitlines() == modes


@pytest.mark.parametrize(
    ("security", "lines"),
    [
        ({}, ["777 0 0", "644 0 0"]),
        ({"runAsUser": 1000, "runAsGroup": 3000}, ["777 0 0", "644 1000 3000"]),
        ({"runAsUser": 1000, "fsGroup": 2000}, ["2777 0 2000", "644 1000 2000"]),
    ],
)
def test_empty_dir_is_world_writable(security: dict[str, Any], lines: list[str]) -> None:
    assert mounted({"emptyDir": {}}, f"echo > /v/a; {LOOK}", **security).splitlines() == lines


def test_non_root_user_is_denied_access_to_root_files() -> None:
    source = {"configMap": {"name": "m", "defaultMode": 0o400}}
    lines = mounted(source, "cat /v/a; echo > /etc/x; ls -l /v", runAsUser=1000).splitlines()
    assert lines[:2] == [
        "cat: can't open '/v/a': Permission denied",
        "sh: can't create /etc/x: Permission denied",
    ]
    assert [line.split()[-3:] for line in lines[3:]] == [
        ["a", "->", "..data/a"],
        ["b", "->", "..data/b"],
    ]


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("/a", "error SubPath `/a` must not be an absolute path"),
        ("$(P)", "unable to provision SubPath `../a`: must not contain '..'"),
    ],
)
def test_expanded_sub_path_cannot_escape_its_volume(path: str, text: str) -> None:
    c = cluster()
    value = "/a" if path == "/a" else "../a"
    mount = {"name": "v", "mountPath": "/v", "subPathExpr": "$(P)"}
    c.apply(
        pod(
            "web",
            {"env": [{"name": "P", "value": value}], "volumeMounts": [mount]},
            volumes=[{"name": "v", "emptyDir": {}}],
        )
    )
    c.run(5)
    waiting = state(c, "web")["state"]["waiting"]
    assert (waiting["reason"], waiting["message"]) == ("CreateContainerConfigError", text)
