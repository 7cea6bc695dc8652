"""The Corefile can be edited from the DNS view, with a preview, Apply and Undo."""

import pytest

from kubelab import views
from kubelab.explain.health.problems import Problems
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.dns_view import corefile_editor
from tests.support.page import Page
from tests.views.dns_view.scenes import (
    SECOND_NAME,
    SHOP,
    add_lines,
    build_cluster,
    get_corefile,
    store_corefile,
)

pytestmark = pytest.mark.slow


def open_page(c, name=SHOP):
    c.dns.resolve(name, pod="client")
    view = views.dns(c)
    return view, Page(view)


def test_the_manifest_that_is_applied_has_the_corefile_as_a_block():
    c = build_cluster()
    (command,) = corefile_editor.list_commands(c, get_corefile(c) + "# edited\n")
    assert "  Corefile: |\n    .:53 {\n" in command


def test_a_preview_offers_apply_even_if_the_hops_were_open():
    c = build_cluster()
    _, page = open_page(c)
    page.select("link", "hops")
    assert not page.use("edit-corefile", {"text": add_lines(get_corefile(c), SECOND_NAME)})
    assert "Apply" in [one["label"] for one in page.head["controls"]["picture"]]


def test_a_preview_changes_nothing_and_apply_shows_the_sync_and_the_reload():
    c = build_cluster()
    original, (view, page) = get_corefile(c), open_page(c)
    form = page.ask("control", name="edit-corefile", phase="open")["form"]
    assert (form["text"], form["fields"][0]["value"]) == ("Preview", original)
    edited, events = add_lines(original, SECOND_NAME), len(c.trace)
    assert not page.use("edit-corefile", {"text": edited})
    assert view.inner.frame["answers"] and len(c.trace) == events
    assert not page.use("apply")
    assert get_corefile(c) == edited and "You change ConfigMap coredns" in view.told
    headlines = [page.ask("step") and view.told for _ in range(8)]
    sync = next(at for at, one in enumerate(headlines) if "files from ConfigMap coredns" in one)
    assert any("CoreDNS reloads its Corefile" in one for one in headlines[sync:])
    page.use("look-up")
    assert view.frame["name"] == SHOP and view.frame["answers"]
    for _ in range(2):
        page.ask("undo", where="now")
    assert get_corefile(c) == original and not c.dns.resolve(SHOP, pod="client").answers


def test_an_invalid_corefile_gets_the_error_and_its_line():
    c = build_cluster()
    text, (view, page) = add_lines(get_corefile(c), "rewirte name a b"), open_page(c)
    assert "CoreDNS would not start" in page.use("edit-corefile", {"text": text})
    [(line, error)] = page.ask("check", name="edit-corefile", text=text)["checked"]["errors"]
    assert line == 7 and "rewirte" in error and view.inner is None


def test_a_server_that_would_not_reload_is_restarted():
    c = build_cluster()
    store_corefile(c, get_corefile(c).replace("    reload\n", ""))
    view, page = open_page(c)
    page.use("edit-corefile", {"text": add_lines(get_corefile(c), SECOND_NAME)})
    assert view.inner.frame["answers"] and "restarts CoreDNS" in page.head["sentence"]["why"]
    page.use("apply")
    c.run(40)
    assert c.dns.resolve(SHOP, pod="client").answers


def test_a_second_edit_of_a_plugin_is_told_as_a_change():
    c = build_cluster()
    store_corefile(c, add_lines(get_corefile(c), SECOND_NAME))
    store_corefile(c, get_corefile(c).replace("shop.", "store."))
    assert "rewrite plugin in the Corefile was changed" in views.dns(c, by="chapter").end().told


def test_a_task_and_a_quiz_have_no_editor():
    c = build_cluster()
    assert "edit-corefile" in open_page(c)[0].drawn_controls
    assert "edit-corefile" not in Page(views.dns(c, "web", play=True)).live.view.drawn_controls
    get_journal(c).is_task = True
    assert "edit-corefile" not in open_page(c)[0].drawn_controls


def apply_corefile(page, text):
    assert not page.use("edit-corefile", {"text": text})
    previewed = "{what} {why}".format_map(page.head["sentence"])
    assert not page.use("apply")
    return previewed, page.finish()["sentence"]["text"]


def find_editor_line(page):
    """Return the line at which the editor opens, which must be offered on the picture."""
    assert "edit-corefile" in [one["name"] for one in page.head["controls"]["picture"]]
    return page.ask("control", name="edit-corefile", phase="open")["form"]["fields"][0]["file"][1]


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("/etc/resolv.conf", "127.0.0.1", 13),
        (".:53 {", "corp:53 {\n    loop\n    forward . 127.0.0.1\n}\n.:53 {", 3),
    ],
)
def test_a_loop_is_named_and_mended_where_it_broke(old, new, line):
    c = build_cluster()
    original, (_, page) = get_corefile(c), open_page(c, "web")
    apply_corefile(page, add_lines(original, SECOND_NAME))
    for sentence in apply_corefile(page, original.replace(old, new)):
        assert f"line {line} of the Corefile sends queries back to CoreDNS in a loop" in sentence
    # The cause stays known while a restarted container has yet to detect the loop again.
    for _ in range(45):
        c.run(1)
        assert [one.setting.line for one in Problems(c).failed_settings] == [line]
    assert find_editor_line(page) == line
    apply_corefile(page, original)
    assert c.dns.resolve("web", pod="client").answers and not Problems(c).failed_settings


@pytest.mark.parametrize(
    ("entry", "reason"),
    [("10.20.0.500 db.corp", "which 10.20.0.500 is not"), ("db.corp 10.20.0.5", "address first")],
)
def test_a_skipped_hosts_entry_is_named_with_its_line(entry, reason):
    c = build_cluster()
    text = add_lines(get_corefile(c), "hosts {", entry, "fallthrough", "}")
    _, page = open_page(c, "db.corp")
    [(line, warning)] = page.ask("check", name="edit-corefile", text=text)["checked"]["errors"]
    assert line == 8 and "will skip this entry" in warning
    previewed, ending = apply_corefile(page, text)
    assert "skips its entry on line 8" in previewed and reason in previewed
    assert "skips line 8" not in previewed and "skips line 8" in ending
    page.use("look-up")
    assert reason in page.finish()["sentence"]["text"] and find_editor_line(page) == 8


def test_an_empty_corefile_is_not_explained_by_a_line_that_it_lacks():
    c = store_corefile(build_cluster(), "", 50)
    told = open_page(c, "web")[0].told
    assert "The Corefile has no server block" in told and "of the Corefile" not in told


@pytest.mark.parametrize("name", ["web", "db.corp"])
def test_the_name_of_a_preview_outlasts_a_corefile_that_bears_on_every_service(name):
    c = build_cluster()
    original, (view, page) = get_corefile(c), open_page(c, name)
    for path, rest in (("coredns.yaml", ()), ("coredns-2.yaml", ("fallthrough",))):
        edited = add_lines(original, "hosts {", "10.20.0.5 db.corp", *rest, "}")
        assert not page.use("edit-corefile", {"text": edited})
        assert view.inner.frame["name"] == name
        line = view.inner.frame["draft"]["line"]
        assert not page.use("apply")
        assert line == get_journal(c).last_command and line.endswith(path)
        page.finish()
        assert name != "web" or view.frame["origin"]["key"] == "default/web"
