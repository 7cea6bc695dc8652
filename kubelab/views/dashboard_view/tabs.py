"""The tabs of the workbench, and the view that each one opens for the current subject."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from kubelab import views
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.references import list_clients
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.endings.comparison import is_system
from kubelab.explain.past import find_object
from kubelab.views.core.controls.traffic import get_service_url
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.kind import BY_CHAPTER, Size
from kubelab.views.core.view import View

MAP = "map"
MAIN_TABS = {MAP: "Map", "scheduler": "Scheduler", "etcd": "etcd", "dns": "DNS", "node": "Node"}
# These views are displayed under one of the main tabs.
HOMES = {"raft": "etcd", "kubelet": "node"}
# These views open from the object that they explain, and have a tab only while they are open.
OTHER_TABS = ("traffic", "request", "owners", "controllers", "timeline", "why", "api_server", "app")
TABS = (*MAIN_TABS, *HOMES, *OTHER_TABS)
# These views turn to the subject of each new action.
SUBJECT_TABS = ("scheduler", "etcd", "kubelet", "node")
# These views can show a chapter's work stage by stage, and then lead back to the map.
DETOUR_TABS = ("api_server", "scheduler", "node", "dns", "request")
# The components that lead to the Node tab.
NODE_ROLES = ("kubelet", "runtime")
# In a question, and in an export with `steps`, these tabs go decision by decision.
DECISION_TABS = ("etcd", "owners", "controllers")


def _is_about_endpoints(chapter: Chapter | None) -> bool:
    subject = chapter.subject if chapter and chapter.is_failure else None
    return subject is not None and subject.kind == "Service" and not is_system(subject)


# The failures with which a task about a tab does not open. A name resolves without endpoints.
FALSE_LEADS = {"dns": _is_about_endpoints}


def list_tabs(
    tab: str, home: str, panes: Mapping[str, str], context: str
) -> list[dict[str, object]]:
    """Describe the row of tabs. `home` is the tab to which closing another view returns.

    `panes` has the view that was last open under a main tab. `context` names a cluster that
    the terminal has created.
    """
    tabs: list[dict[str, object]] = [
        {
            "name": name,
            "label": label,
            "target": panes.get(name, name),
            "is_current": name == HOMES.get(tab, tab),
        }
        for name, label in MAIN_TABS.items()
    ]
    if context:
        title = f"kubectl uses the context {context}. In Python, it is c.terminal_session.cluster."
        tabs[0] |= {"label": f"{MAIN_TABS[MAP]} of {context}", "title": title}
    if tab in OTHER_TABS:
        name = {"api_server": "API server", "traffic": "Load"}.get(tab) or tab.capitalize()
        label, title = f"{name} ×", "Close this view and go back"
        tabs += [{"name": tab, "label": label, "title": title, "target": home, "is_current": True}]
    return tabs


def get_clicked_node(cluster: ClusterLike, *roles: str) -> str:
    """Return the node of the selected component, if that has one of some roles."""
    kind, name = get_desk(cluster).selection or ("", "")
    role, _, node = name.partition("/")
    return node if kind == "component" and role in roles else ""


def open_tab(cluster: ClusterLike, tab: str, cursor: Cursor) -> View:
    """Create a tab's view, narrowed to the subject where that applies."""
    view = _create_view(cluster, tab, cursor)
    experiment = view.desk.experiment
    is_main = tab not in OTHER_TABS or (tab == "why" and view.kind.name == "scheduler")
    view.follows_story = is_main or bool(experiment and experiment.tab == tab)
    return view


def _create_view(cluster: ClusterLike, tab: str, cursor: Cursor) -> View:
    if tab == MAP:
        return views.architecture(cluster, by=BY_CHAPTER)
    # Imported here, so that the map opens without loading every other view.
    from kubelab.views.dashboard_view import answers

    kind, name = get_desk(cluster).selection or ("", "")
    if tab == "app":
        from kubelab.views.app_view.view import KIND

        return View(cluster, KIND, {}, by=BY_CHAPTER)
    if tab == "why":
        view = answers.open_explanation(cluster, cursor) or views.timeline(cluster)
        if view.kind.stepper.has_chapters and not view.desk.experiment:
            # The tab opens on the decision that explains the item, and only then steps by chapter.
            view.player.button_size, view.player.python_by = Size(BY_CHAPTER), view.by
        return view
    openers: dict[str, Callable[[ClusterLike], View]] = {
        "traffic": _open_load,
        "request": partial(_open_request, kind=kind, name=name),
        "node": views.kubelet,
    }
    view = (openers.get(tab) or getattr(views, tab))(cluster)
    _set_sizes(view, tab)
    if tab in SUBJECT_TABS:
        view.player.narrow = partial(_choose_options, tab)
    if asked := _get_question_options(view, tab):
        return view.change(**asked)
    if tab == "etcd":
        view.player.follow_subject()
    narrowed = answers.choose_tab_view(cluster, tab, cursor)
    return view.change(**narrowed) if narrowed else view


def _set_sizes(view: View, tab: str) -> None:
    """Let a tab step by chapter. It is not plain, because the workbench chooses its subject."""
    if not view.kind.stepper.has_chapters:
        return
    by = "decision" if tab in DECISION_TABS else BY_CHAPTER
    experiment = view.desk.experiment
    if experiment and experiment.tab == tab == "controllers":
        # Its own question has a step for each gap, rather than for each reconciliation.
        by = BY_CHAPTER
    # Links, slides and recordings number the steps of a question, so its buttons keep that size.
    view.by = by if experiment else BY_CHAPTER
    view.player.python_by = by
    view.player.follow()


def choose_python_size(view: View, tab: str, by: str | None) -> Size:
    """Return the size in which a workbench's methods move a tab, given its argument `by`."""
    if by == BY_CHAPTER or view.desk.experiment or view.player.button_size.by != BY_CHAPTER:
        return view.player.python_size
    if view.kind.stepper.has_one_request:
        return Size(by or BY_CHAPTER)
    return Size(by or ("decision" if tab in ("owners", "controllers", "why") else "message"))


def _get_question_options(view: View, tab: str) -> Mapping[str, object]:
    experiment = view.desk.experiment
    if experiment is None or experiment.tab != tab or view.desk.clicked:
        return {}
    return experiment.subject


def _choose_options(tab: str, view: View) -> Mapping[str, object]:
    from kubelab.views.dashboard_view import answers
    from kubelab.views.etcd_view.model import choose_prefix

    options = answers.choose_tab_view(view.cluster, tab, view.cursor) or {}
    asked = _get_question_options(view, tab)
    if tab == "etcd":
        key = options["opened"].key if options["opened"] else ""
        options["prefix"] = choose_prefix(view.cluster, view.options["prefix"], key)
    return {name: asked.get(name, value) for name, value in options.items()}


def _open_load(cluster: ClusterLike) -> View:
    from kubelab.views.load_view.view import open_for_question

    experiment = get_desk(cluster).experiment
    is_asked = experiment is not None and experiment.tab == "traffic"
    return open_for_question(cluster) if is_asked else views.load(cluster)


def _open_request(cluster: ClusterLike, kind: str, name: str) -> View:
    """Open the traffic view with a running client, and the URL of the selected Service."""
    clients = list_clients(cluster.moment().list("Pod"))
    apps = (key for key in clients if not key.startswith("kube-system/"))
    running = [key for key in ("default/client", *apps) if key in clients]
    client = max(running, key=lambda key: is_ready(clients[key]), default="client")
    client = name if kind == "Pod" and name in clients else client
    view = views.traffic(cluster, client)
    service = find_object(cluster.moment(), kind, name) if kind == "Service" else None
    return view.change(url=get_service_url(service)) if service else view
