"""A challenge shows its goals, its file, the terminal, Check and the pods together."""

import pytest

from kubelab import learn
from tests.views.browser.test_drafts import TEXT, create_widget
from tests.views.browser.test_drafts import tab as tab
from tests.views.browser.test_reading_and_writing import find_out_of_sight

pytestmark = pytest.mark.browser

POD = "shop/pod.yaml"
PARTS = ("[data-do=check]", ".kl-goals li", ".ke-text:visible", ".kt-line", "g[data-kind=Pod]")


@pytest.fixture
def task(tab):
    # This is the height of JupyterLab's pane in a window of 1280 by 720.
    tab.page.set_viewport_size({"width": 900, "height": 600})
    task = learn.challenge("project/pod")
    tab.show(task.view.widget)
    return task


def assert_one_screen(tab):
    root = tab.page.locator(".kl")
    for part in PARTS:
        assert root.locator(part).count() and find_out_of_sight(root, part) == [], part
    last, side = (root.locator(one).last.bounding_box() for one in (PARTS[1], ".kl-task-side"))
    assert last["y"] + last["height"] <= side["y"] + side["height"] + 1
    assert tab.field.bounding_box()["height"] > 180


@pytest.mark.sweep
def test_a_mistake_is_found_and_fixed_on_one_screen(tab, task):
    right, failure = task.item.solution_files[POD], tab.page.locator("li[data-state=failed]")
    assert_one_screen(tab)
    tab.field.fill(right.replace("nginx:1.27", "nginx:1.26"))
    assert_one_screen(tab.press("Apply"))
    assert tab.page.locator("g[data-kind=Pod][data-state=ready]").count() == 2
    assert_one_screen(tab.press("Check"))
    failure.locator("[data-command]").click()
    tab.page.keyboard.press("Enter")
    assert "nginx:1.26" in tab.wait().page.get_by_role("log").inner_text()
    tab.field.fill(right)
    assert tab.press("Apply") and failure.count() == 1
    assert tab.press("Check again") and task.get_state()["solved"] and not failure.count()
    assert tab.press("Step through it").button("Step").is_visible() and not tab.field.count()
    assert "API server" in tab.page.locator(".kl-drawing").text_content()
    assert_one_screen(tab.press("Edit files"))


@pytest.mark.sweep
def test_a_typed_change_offers_to_continue_until_its_outcome(tab, task):
    assert not tab.button("Continue").count()
    tab.type("kubectl create job once --image=busybox -- sleep 15")
    assert tab.page.get_by_text("Still changing").is_visible()
    assert_one_screen(tab)
    assert not tab.press("Continue").button("Continue").count()
    assert "Complete" in str(task.cluster.kubectl("get job once"))


@pytest.mark.sweep
def test_the_tabs_and_the_terminal_share_the_files(tab, task):
    tab.press("New file").page.keyboard.type("notes\n")
    tab.wait().page.keyboard.type("# one")
    assert tab.type("echo '# two' >> shop/notes.yaml").text == "# one\n# two\n"
    assert "ConfigMap" in tab.type("nano shop/config.yaml").text and task.journal.terminal.is_idle
    assert tab.press("notes.yaml").text == "# one\n# two\n"
    assert not tab.type("rm shop/notes.yaml").button("notes.yaml").count()
    tab.press("New file").page.keyboard.type("../outside\n")
    assert "Not created" in tab.wait().page.locator(".kl-new-file").inner_text()
    # Here, the second command has to wait for the text.
    tab.type("nano a.txt && cp a.txt b.txt").field.fill(TEXT)
    assert_one_screen(tab)
    assert tab.press("Save and close").press("~/b.txt").text == TEXT


def test_a_new_files_name_opens_a_file_that_was_written_elsewhere(tab, task):
    task.session.folder.write({"shop/service.yaml": TEXT})
    tab.press("New file").page.keyboard.type("service\n")
    assert tab.wait().text == task.session.folder.read()["shop/service.yaml"] == TEXT


def test_a_draft_outlives_the_kernel_even_if_its_file_never_existed(tab, task):
    tab.type("nano a.txt").field.fill(TEXT)
    tab.page.evaluate("jupyter.status = 'dead'")
    tab.field.press("Control+s")
    assert "kernel has stopped" in tab.notice.inner_text() and "keeps your text" in tab.status
    assert tab.download() == ("a.txt", TEXT)
    tab.page.reload()
    assert tab.show(create_widget("challenge")).text == TEXT and "unsaved" in tab.status
    assert_one_screen(tab)
    assert tab.press("Check").stored == [TEXT] and task.session.folder.read()["a.txt"] == TEXT


def test_the_drafts_of_other_launches_are_offered_one_at_a_time(tab, task):
    for launch in ("monday", "tuesday"):
        tab.show(tab.widget, launch=launch).page.evaluate("jupyter.status = 'dead'")
        tab.field.fill(launch)
    assert "kind: Pod" in tab.show(tab.widget).text and len(tab.offers) == 1
    assert_one_screen(tab)
    tab.page.get_by_title("Show the next text").click()
    assert tab.press("Restore").text == "monday"


def test_typing_during_a_slow_save_and_a_change_on_disk_are_both_kept(tab, task):
    tab.field.fill("one")
    tab.wait().page.evaluate("hold()")
    tab.field.press("Control+s")
    tab.field.fill("one two")
    task.session.folder.write({POD: "from JupyterLab\n"})
    tab.page.evaluate("release()")
    assert tab.wait().text == "one two"
    assert tab.press("config.yaml") and task.session.folder.read()[POD] == "one two\n"
    assert "from JupyterLab\n" in [one.text for one in task.session.list_versions()]
    assert tab.press("Apply").page.get_by_text("pod.yaml was also changed elsewhere").is_visible()


def test_a_save_that_was_lost_does_not_overwrite_later_changes(tab, task, monkeypatch):
    tab.field.fill("one")
    with monkeypatch.context() as patch:
        patch.setattr("kubelab.learn.tasks.file_tabs.save_tab", lambda *_: None)
        tab.field.press("Control+s")
        tab.wait()
    tab.field.fill("two")
    assert tab.type(f"echo three >> {POD}").type("ls").text == "two\nthree\n"
    assert not tab.page.get_by_text("changed elsewhere").count()


@pytest.mark.sweep
def test_a_forgotten_apply_a_mistake_in_another_tab_and_a_fork_are_pointed_out(tab, task):
    right, reminder = task.item.solution_files[POD], tab.page.get_by_text("not applied yet")
    tab.field.fill(right.replace("image:", "imag:"))
    assert tab.press("Check") and reminder.is_visible()
    tab.press("config.yaml").press("Apply").page.locator("[data-wrong]", has_text="pod").wait_for()
    assert tab.press("pod.yaml") and not reminder.count()
    tab.field.fill(right)
    tab.press("Apply").type(f"rm {POD}").press("Check again").press("Open that copy")
    note = tab.page.get_by_text("These commands run on a fork")
    assert note.is_visible()
    assert tab.press("Leave the fork") and not note.is_visible()


def test_the_reminder_to_apply_outlasts_commands_that_only_look(tab, task):
    reminder = tab.page.get_by_text("not applied yet")
    tab.field.fill(task.item.solution_files[POD])
    assert tab.type("kubectl get nodes").type("ls") and reminder.is_visible()
    assert tab.type(f"cat {POD} | kubectl apply -f -") and not reminder.count()


@pytest.mark.sweep
def test_the_reminder_to_apply_ends_when_its_text_is_replaced(tab, task):
    reminder = tab.page.get_by_text("not applied yet")
    applied = task.item.solution_files[POD]
    tab.field.fill(applied)
    tab.press("Apply").field.fill(TEXT)
    assert tab.type("ls") and reminder.is_visible()
    task.session.folder.write({POD: applied})
    assert tab.type("ls").text == applied and not reminder.count()


def test_a_file_is_saved_before_binder_ends_an_idle_session(tab, task):
    tab.page.clock.install()
    tab.field.fill(TEXT)
    assert tab.wait() and task.session.folder.read()[POD] != TEXT
    tab.page.clock.fast_forward("05:00")
    assert tab.wait() and task.session.folder.read()[POD] == TEXT


@pytest.mark.sweep
def test_the_prompt_does_not_cover_step_in_a_small_window(tab, task):
    tab.page.set_viewport_size({"width": 900, "height": 550})
    tab.field.fill(task.item.solution_files[POD])
    step = tab.press("Apply").press("Step through it").button("Step").bounding_box()
    assert step["y"] + step["height"] <= tab.page.locator(".kl-console").bounding_box()["y"]


@pytest.mark.parametrize("width", [830, pytest.param(1080, marks=pytest.mark.sweep)])
def test_an_incident_is_solved_with_only_a_terminal(tab, width):
    tab.page.set_viewport_size({"width": width + 20, "height": 600})
    task = learn.challenge("ops-troubleshooting/incident-2")
    root = tab.show(task.view.widget, width=width).page.locator(".kl")
    buttons = root.locator("button:visible, summary:visible").all_inner_texts()
    assert buttons == ["Challenge: Incident 2", "Hint", "More", "Check", "Undo"]
    assert root.locator(".kl-task-menu button").all_text_contents() == ["Start over"]
    tab.type("kubectl describe pods").press("Check").press("Hint").press("Hint")
    log = tab.page.get_by_role("log")
    assert log.bounding_box()["height"] > 250
    assert log.evaluate("log => log.scrollHeight - log.scrollTop - log.clientHeight") < 2
    tab.type(f"kubectl edit deployment {task.item.names['app']}")
    tab.field.fill(tab.text.replace("/redy", "/ready"))
    assert "Not saved" not in tab.press("Save and close").page.get_by_role("log").inner_text()
    assert tab.press("Check again") and task.get_state()["solved"]
    for part in ("[data-do=check]", ".kt-line"):
        assert find_out_of_sight(root, part) == []
    assert not root.locator("g[data-key]").count()
    # Beside a file, a long output rises over it, but not over Check.
    tab.type("echo a > notes.txt").type("kubectl describe pods")
    assert log.bounding_box()["height"] > 250
    assert find_out_of_sight(root, "[data-do=check]") == []


@pytest.mark.sweep
def test_a_service_is_repaired_by_clicks_in_the_past(tab):
    task = learn.challenge("kube-proxy/connect", tab="map")
    tab.page.set_viewport_size({"width": 1000, "height": 530})
    tab.show(task.view.widget, width=983).type("kubectl expose deployment api --port=80")
    task.view.end().replay()
    tab.show(task.view.widget, width=983).page.locator("g[data-kind=Service]").first.click()
    assert tab.wait() and task.view.innermost.is_past
    tab.press("Port…").page.get_by_label("Target port").fill("8080")
    tab.press("Apply").type("kubectl delete pods -l app=shop").press("Check")
    assert task.get_state()["solved"]


@pytest.mark.sweep
def test_an_error_goes_with_its_cause_and_a_failed_check_keeps_the_text(tab, task):
    right, problem = task.item.solution_files[POD], tab.page.locator(".ke-problem")
    tab.page.set_viewport_size({"width": 900, "height": 500})
    tab.field.fill(right.replace("containerPort: ", "containerPort: 1"))
    tab.press("Apply").press("Check")
    assert tab.page.locator("li[data-state=failed]").is_visible()
    assert tab.page.locator(".kl-task-title").get_attribute("aria-expanded") == "true"
    tab.field.fill(right)
    tab.press("Apply")
    problem.wait_for()
    tab.type("kubectl delete -f shop/pod.yaml")
    problem.wait_for(state="detached")
    assert not tab.page.locator("[data-wrong]").count()


@pytest.mark.sweep
def test_long_lines_refusals_and_versions_can_be_read_on_a_small_laptop(tab):
    tab.page.set_viewport_size({"width": 980, "height": 529})
    task = learn.challenge("app-autoscaling/rush")
    tab.show(task.view.widget, width=960).press("hpa.yaml")
    line = tab.page.locator(".ke-lines > div:visible", has_text="scaleTargetRef")
    assert line.evaluate("one => one.scrollWidth > one.clientWidth")
    assert line.evaluate("one => getComputedStyle(one).textOverflow") == "ellipsis"
    text = tab.type("stop controller-manager").page.locator(".kl-refusal-text")
    assert text.evaluate("one => one.scrollHeight <= one.clientHeight + 1")
    tab.press("Dismiss")
    for target in (60, 70):
        tab.type(f"sed -i 's/Utilization: ../Utilization: {target}/' web/hpa.yaml")
    tab.page.get_by_text("More", exact=True).click()
    preview = tab.press("My files").page.locator(".klq-versions pre")
    assert "Utilization: 60" in tab.page.locator(".klq-versions option").first.text_content()
    frame, mark = preview.bounding_box(), preview.locator("mark").bounding_box()
    assert "Utilization: 60" in preview.locator("mark").inner_text() and frame["height"] > 120
    assert frame["y"] <= mark["y"] <= frame["y"] + frame["height"] - mark["height"]
    hint = tab.press("Hint").page.locator(".kl-task-side p", has_text="Hint")
    assert hint.is_visible() and not preview.is_visible()


@pytest.mark.sweep
def test_a_headline_shows_code_without_its_backticks(tab):
    view = learn.what_if("app-jobs/helper")
    tab.show(view.widget, width=960).press("Skip").press("Skip to the end of the story")
    assert tab.page.locator(".kl-because code").inner_text() == "restartPolicy: Always"
    assert "`" not in tab.page.locator(".kl-sentence").inner_text()
