"""The stand-in for docker, and the command line handling that all stand-ins share."""

import pytest

from kubelab.tools import standins
from kubelab.tools.standins import docker, k3d, kind, minikube


def test_a_container_serves_its_published_port_until_it_stops(laptop):
    laptop.build("menu", "soup")
    laptop.run("docker run -dp 8080:80 --name web -e WHO='$(me)' menu")
    assert laptop.get("localhost", 8080) == (200, "soup")
    assert laptop.run("docker exec web printenv WHO").stdout == "$(me)\n"
    listing = laptop.run("docker ps --format '{{.Names}} {{.Ports}}'").stdout
    assert listing == "web 127.0.0.1:8080->80/tcp\n"
    assert "already in use" in laptop.run("docker run -d -p 8080:80 menu", status=1).stderr
    laptop.run("docker run -d --name web menu", status=125)
    laptop.run("docker rm web", status=1)
    laptop.run("docker stop web")
    assert laptop.get("localhost", 8080) is None
    assert "GET / " in laptop.run("docker logs web").stdout
    assert laptop.run("docker inspect -f '{{.State.Running}}' web").stdout == "false\n"
    inspected = laptop.run("docker inspect -f='{{json .State}} {{json .A.b}}' web").stdout
    assert inspected == '{"Status":"exited","Running":false,"ExitCode":0} null\n'
    laptop.run("docker rm web")
    assert laptop.run("docker run --rm busybox sh -c 'echo hi; exit 3'", status=3).stdout == "hi\n"
    assert laptop.run("docker ps -aq").stdout == ""


def test_images_can_be_tagged_pushed_and_pulled(laptop):
    laptop.build("menu:1", "soup")
    laptop.run("docker push menu:1", status=1)
    laptop.run("docker tag menu:1 mia/menu:1")
    assert "nothing was uploaded" in laptop.run("docker push mia/menu:1").stderr
    assert len(set(laptop.run("docker images -q").stdout.split())) == 1
    laptop.run("docker rmi menu:1 mia/menu:1")
    for missing in ("menu:1", "mia/menu:2", "ngnix"):
        laptop.run(f"docker pull {missing}", status=1)
    laptop.run("docker pull nginx")
    laptop.run("docker tag nginx front")
    laptop.run("docker run -d -p 81:80 mia/menu:1")
    laptop.run("docker run -d -p 82:80 front")
    assert laptop.get("localhost", 81) == (200, "soup")
    assert "Welcome to nginx" in laptop.get("localhost", 82)[1]


def test_a_build_error_names_the_file_and_line(laptop):
    laptop.write_text("other.txt", "FROM nginx\nCOPY missing /x\n")
    assert "other.txt:2: COPY" in laptop.run("docker build -f other.txt .", status=1).stderr
    assert "no Dockerfile in ." in laptop.run("docker build .", status=1).stderr


@pytest.mark.parametrize(
    "line",
    [
        "docker compose up",
        "docker run -v a:/b nginx",
        "docker run -it ubuntu bash",
        "docker images --tree",
        "minikube -p x mount a:/b",
        "kind build node-image",
        "k3d config init",
    ],
)
def test_what_is_not_simulated_says_so(laptop, line):
    result = laptop.run(line, status=1)
    assert result.stderr.startswith("kubelab: ")
    assert "is not simulated" in result.stderr


@pytest.mark.parametrize(
    "tool", [docker.TOOL, k3d.TOOL, kind.TOOL, minikube.TOOL], ids=lambda t: t.name
)
def test_every_command_has_help_and_survives_bad_arguments(laptop, tool):
    assert "The real program is never run" in laptop.run(f"{tool.name} --help").stdout
    for name, command in tool.commands.items():
        assert laptop.run(f"{tool.name} {name} --help").stdout.splitlines()[0].endswith(".")
        if name in ("start", "create cluster", "cluster create") and tool is not docker.TOOL:
            continue
        flags = [(flag, "{{") for flag in command.syntax.list_accepted()]
        for words in [(), ("",), ("A:b/", "-"), ("x", "y", "z"), *flags]:
            argv = (tool.name, *name.split(), *words)
            result = standins.run(laptop.workstation, standins.Invocation(argv, laptop))
            assert not result.status or result.stderr, argv
