"""The terminal widget in a real notebook."""

import pytest

pytestmark = [pytest.mark.browser, pytest.mark.slow]


def test_an_app_is_edited_deployed_and_previewed(notebook):
    from playwright.sync_api import expect

    cell = notebook.cell("from kubelab import Cluster, views\nviews.terminal(Cluster(nodes=1))")
    line, screen = cell.get_by_label("Command line"), cell.get_by_role("log")

    def run(command):
        line.fill(command)
        line.press("Enter")

    cell.get_by_label("Speed of simulated time").select_option("10")
    run("vi index.html")
    cell.get_by_label("File contents").fill("<h1>Mine</h1>")
    cell.get_by_label("File contents").press("Shift+Enter")
    expect(cell.get_by_label("File contents")).to_have_value("<h1>Mine</h1>\n")
    cell.get_by_role("button", name="Save and close").click()
    line.fill("cat ind")
    line.press("Tab")
    expect(line).to_have_value("cat index.html ")
    line.press("Enter")
    expect(screen).to_contain_text("<h1>Mine</h1>")
    run(
        "printf 'FROM nginx\\nCOPY index.html /usr/share/nginx/html/' > Dockerfile\n"
        "docker build -t mine:1 .\nk run mine --image=mine:1\nk get pods -w"
    )
    expect(screen).to_contain_text("Running", timeout=60_000)
    line.press("Control+c")
    run("k port-forward mine 8080:80 &")
    expect(screen).to_contain_text("Forwarding from", timeout=20_000)
    cell.get_by_role("button", name="Preview").click()
    expect(cell.frame_locator("iframe").locator("body")).to_have_text("Mine")
    assert cell.locator("iframe").get_attribute("sandbox") == ""
    address = cell.get_by_label("Address")
    address.fill("")
    address.press_sequentially("localhost:8080/other")
    expect(address).to_have_value("localhost:8080/other")


@pytest.mark.sweep
def test_a_message_is_wrapped_and_a_table_keeps_its_columns(notebook):
    cell = notebook.cell("views.terminal(Cluster(nodes=1))")
    for command, text, is_wrapped in (
        ("kubectl describe node node-1", "kubelet is posting ready status", True),
        ("kubectl get nodes -o wide", "CONTAINER-RUNTIME", False),
        ("etcdctl endpoint status -w table", "RAFT APPLIED INDEX", False),
    ):
        cell.get_by_label("Command line").fill(command)
        cell.get_by_label("Command line").press("Enter")
        row = cell.get_by_role("log").get_by_text(text)
        width = row.evaluate("row => row.getBoundingClientRect().width")
        assert (width <= cell.get_by_role("log").bounding_box()["width"] + 1) == is_wrapped
