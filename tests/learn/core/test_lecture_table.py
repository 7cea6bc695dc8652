"""The lecture's table of what still works is true of the cluster in its workbench."""

import re

import pytest

from kubelab.learn.decks import slides
from tests.learn.core.lesson import NOTEBOOKS, read_cells
from tests.learn.core.test_lecture import cluster as cluster

NEW_ADDRESS = "10.96.0.81"


def read_table():
    """Return each row as a dictionary, by the name of its component."""
    cells = read_cells("lecture")
    (cell,) = (one for one in cells if "reveal-rows" in one["metadata"].get("tags", ()))
    lines = re.findall(r"(?m)^\| (.*) \|$", cell["source"])
    header, _, *rows = ([word.strip("*") for word in line.split(" | ")] for line in lines)
    commands = dict(re.findall(r"(?m)^([\w -]+): `(.+)` *$", cell["source"]))
    return {
        name: dict(zip(header[1:], row, strict=True), Command=commands[name]) for name, *row in rows
    }


def answers(c, host):
    return all(c.curl("client", f"http://{host}/").status == 200 for _ in range(6))


def enter(c, line):
    c.terminal(line)
    c.run(15)


def try_everything(c):
    """Return what works, by the table's headings."""
    moment = c.moment()
    address = moment.get("Service", "web")["spec"]["clusterIP"]
    pod = moment.list("Pod", "default", selector="app=web")[0]
    works = {
        "`web` answers by address": answers(c.fork(), address),
        "`web` answers by name": answers(c.fork(), "web"),
    }

    works["A change is stored"] = c.fork().terminal("kubectl create configmap note").status == 0

    enter(crashed := c.fork(), f"kill_container {pod['metadata']['name']} nginx")
    works["A crash is restarted"] = answers(crashed, pod["status"]["podIP"])

    enter(deployed := c.fork(), "kubectl create deployment new --image=nginx:1.27")
    pods = deployed.moment().list("Pod", "default", selector="app=new")
    works["A new app gets pods"] = bool(pods)
    works["They get a node"] = any(one["spec"].get("nodeName") for one in pods)
    works["They start"] = any(one["status"]["phase"] == "Running" for one in pods)

    expose = f"kubectl expose deployment web --name=new --port=80 --cluster-ip={NEW_ADDRESS}"
    enter(exposed := c.fork(), expose)
    works["A new Service works"] = answers(exposed, NEW_ADDRESS)
    return works


@pytest.fixture(scope="module")
def quiet_cluster(cluster):
    """The workbench's cluster without its load, which only costs time here."""
    c = cluster.fork()
    c.load.stop()
    return c


@pytest.mark.slow
def test_everything_works_while_nothing_is_stopped(quiet_cluster):
    assert all(try_everything(quiet_cluster.fork()).values())


@pytest.mark.slow
@pytest.mark.promise
@pytest.mark.parametrize("component", read_table())
def test_a_row_says_what_works_after_its_command(quiet_cluster, component):
    row, c = read_table()[component], quiet_cluster.fork()
    assert c.terminal(row.pop("Command")).status == 0
    c.run(10)
    early = try_everything(c)
    c.run(110)
    late = try_everything(c)
    assert row == {
        ability: "Yes" if late[ability] else "At first" if early[ability] else "No"
        for ability in late
    }


def test_the_slides_ask_first_and_then_reveal_one_row_in_each_frame(monkeypatch):
    monkeypatch.setattr(slides.execution, "run_cells", lambda cells, _: cells)
    deck = slides.build_slides(NOTEBOOKS / "lecture.ipynb")
    question, table = (slide for slide in deck if slide.section.startswith("What still works"))
    assert "?" in question.body and "<table>" not in question.body
    concealed = [frame.count('class="concealed"') for frame in table.body.split("<figure>")[1:]]
    assert concealed == list(range(len(read_table()), -1, -1))
    *earlier, last = table.body.split("<figure>")[1:]
    assert "but you cannot change it" in last and "withheld" not in last
    assert all("withheld" in frame for frame in earlier)
    assert "stop scheduler" in table.notes and "five minutes" in table.notes
