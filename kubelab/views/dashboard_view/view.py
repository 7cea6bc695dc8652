"""The workbench: the map and the other views in one widget, with Add, Undo and Save.

Each tab is an ordinary view of the same cluster, so the tabs share its selection and its position.
The workbench's methods move the tab that is open. It is itself a view of the map, which supplies
its `frame`, and the stops that Python takes on the Map tab or where a tab has nothing to show.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import ENDING, STATE, Chapters
from kubelab.explain.health.problems import Problems
from kubelab.explain.health.summary import describe_counts
from kubelab.explain.sentences import to_upper
from kubelab.explain.story import get_story
from kubelab.sim.host.gc_pause import pause_gc
from kubelab.views.architecture_view.picture.drawing import draw
from kubelab.views.architecture_view.stops import LANDS_NS, make_stop_filter
from kubelab.views.architecture_view.view import KIND as ARCHITECTURE
from kubelab.views.core.arguments import Misuse, require_cluster, require_one_of
from kubelab.views.core.controls import additions, dispatch
from kubelab.views.core.controls.control import Control, Value
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk, lock_of
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.kind import Size
from kubelab.views.core.stepping import by_stop, by_story, moves, search
from kubelab.views.core.stepping.detour import Detour
from kubelab.views.core.stepping.landing import are_alike
from kubelab.views.core.stepping.results import Arrival
from kubelab.views.core.stepping.tour import is_exercise
from kubelab.views.core.view import View
from kubelab.views.dashboard_view import questions
from kubelab.views.dashboard_view.attention import list_problems
from kubelab.views.dashboard_view.links import list_links
from kubelab.views.dashboard_view.saving import build_save_form
from kubelab.views.dashboard_view.tabs import (
    DETOUR_TABS,
    HOMES,
    MAP,
    OTHER_TABS,
    SUBJECT_TABS,
    TABS,
    choose_python_size,
    list_tabs,
    open_tab,
)

if TYPE_CHECKING:
    from kubelab.views.dashboard_view.detours import Plan

NARROWING_TABS = (*SUBJECT_TABS, "request", "traffic")


@pause_gc()
def dashboard(
    cluster: ClusterLike, *, by: str | None = None, play: bool = False, projector: bool = False
) -> View:
    """Open the workbench, in which you change the cluster, watch what follows, and undo it.

    If the open tab has nothing to step through, `step` advances the cluster by one decision.
    `frame` is always the map's.

    Args:
        cluster: The cluster.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
            buttons step by chapter. The `step` method moves the tab that is open: the map by
            decision, and any other view as it does on its own.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.dashboard(c).back()
    """
    size = "decision" if by is None else by
    require_cluster(cluster, KIND.name)
    bench = Workbench(cluster, KIND, {}, by=size, play=play, projector=projector)
    bench.steps_by_chapter = by is None and not play
    bench._host = get_journal(cluster).cluster
    return bench.select("tab", MAP)


class Workbench(View):
    """A view of the map that displays one of its tabs."""

    _internal = ("find_map_chapter", "get_resting_tab", "home", "steps_by_chapter", "tab")

    tab = home = MAP
    steps_by_chapter = False
    # The cluster whose terminal and journal the workbench uses.
    _host: ClusterLike
    # The workbench that a page shows instead, while kubectl uses another cluster.
    _stand_in: Workbench | None = None
    # The name of the cluster's context, if the terminal has created it.
    _context = ""
    _panes: Mapping[str, str] = {}
    # The view of each tab that has been open, and the click for which it was opened.
    _views: dict[str, tuple[View, object]] | None = None

    def select(self, kind: str, name: str) -> View:
        if kind == "question":
            self._ask(self.cluster.question_menu.open_chosen(name))
        elif kind != "tab":
            with lock_of(self.cluster):
                super().select(kind, name)
                if (content := self.get_content()) is not self:
                    content.player.follow_subject()
                    content.refresh()
        else:
            tab = require_one_of(MAP if name == "cluster" else name, list(TABS), "a tab")
            with lock_of(self.cluster):
                self._switch_to(tab)
        self.bring_output()
        return self

    @property
    def can_look_inside(self) -> bool:
        shown = self.innermost.owner
        return self.game is None and hasattr(shown.cluster, "kubectl") and not is_exercise(shown)

    def look_inside(self, tab: str, *, request: int = 0) -> None:
        if not self.can_look_inside:
            self.select("tab", tab)
        elif tab in DETOUR_TABS and (plan := self._plan_detour(tab, request)):
            view = self._open_afresh(tab).change(**plan.options)
            if stages := plan.list_stages(view):
                view.player.show_detour(Detour(tuple(stages)))
                self._deselect_component()
        elif tab == "controllers":
            # Step would otherwise pass the chapters of the scheduler and the kubelets unseen.
            self.select("tab", tab).innermost.change(every_chapter=True)
            self._deselect_component()
        else:
            if tab == MAP != self.tab:
                self._deselect_component()
            self.select("tab", tab)
        self.innermost.refresh()

    def _deselect_component(self) -> None:
        """Forget the click that has led inside, whose outline would outshine those who act."""
        desk = self.innermost.owner.desk
        if desk.selection and desk.selection[0] == "component":
            desk.selection = None

    def _plan_detour(self, tab: str, request: int) -> Plan | None:
        # Imported here, so that the map opens without loading every other view.
        from kubelab.views.dashboard_view import detours

        cluster = self.innermost.owner.cluster
        if request:
            return detours.plan_request(cluster, request)
        cursor = self.find_map_chapter()
        if cursor is None and self.tab == MAP:
            # A command, a cell or a pause has led past the story's chapters.
            cursor = self.innermost.owner.position.cursor
        return detours.plan_detour(cluster, tab, cursor) if cursor else None

    def _open_afresh(self, tab: str) -> View:
        """Open a tab from the map, without the subject that it had earlier."""
        self._switch_to(MAP)
        (self._views or {}).pop(tab, None)
        return self.select("tab", tab).innermost

    def find_map_chapter(self) -> Cursor | None:
        """Return the chapter that the map shows, unless another tab has moved on from it."""
        shown = self.innermost.owner
        shown.player.catch_up()
        cursor, left = shown.position.cursor, (self._views or {}).get(MAP)
        is_on_map = self.tab == MAP or shown.player.detour is not None
        is_unmoved = left is not None and left[0].player.shared == cursor
        return cursor if cursor.chapter and (is_on_map or is_unmoved) else None

    def get_resting_tab(self) -> tuple[str, View]:
        """Return the open tab and its view or, during a detour, the map to which it leads back."""
        if self.open_tab.player.detour is None:
            return self.tab, self.open_tab
        view = self._get_view(MAP, self.position.cursor)
        view.player.catch_up()
        return MAP, view

    def follow_terminal(self) -> View:
        journal = get_journal(self._host)
        cluster, previous = journal.adopt_current_cluster(), self._stand_in or self
        is_new = cluster is not previous.cluster
        if is_new:
            self._replace_stand_in(cluster, previous)
        shown, old_context = self._stand_in or self, previous._context
        session = None if cluster is self._host else journal.get_session()
        shown._context = session.context if session else ""
        if is_new and shown._context not in ("", old_context):
            shown._announce_context()
        return shown

    def _replace_stand_in(self, cluster: ClusterLike, previous: Workbench) -> None:
        """Open a workbench for a cluster, or return to this one, in the tab of the previous one."""
        if previous is not self:
            for view in (previous, *(view for view, _ in (previous._views or {}).values())):
                previous.desk.leave(view)
        shown, self._stand_in = self, None
        if cluster is not self.cluster:
            plays = self.game is not None
            shown = self._stand_in = Workbench(cluster, KIND, {}, by=self.by, play=plays)
            shown._host, shown.steps_by_chapter = self._host, self.steps_by_chapter
        shown.projector, shown.has_acted, shown.alert = previous.projector, True, ""
        shown.resize(previous.width, has_large_text=previous.has_large_text)
        shown._switch_to(previous.home)

    def _announce_context(self) -> None:
        """Open on the cluster's state, rather than on the last step of the tool that made it."""
        shown, cluster = self.innermost, self.cluster
        counts = f"{to_upper(describe_counts(Problems(cluster)))}."
        caption = Caption(f"kubectl now uses the cluster {self._context}", counts)
        self.position.caption = len(cluster.trace), caption
        focus = 0 if shown.kind.stages else shown.cursor.focus
        shown.cursor = shown.cursor._replace(focus=focus, shows=STATE, ns=cluster.world.now)

    def _ask(self, question: View) -> None:
        """Show a question's view as a fork is shown, inside the tab that it belongs to."""
        assert question.desk.experiment is not None
        self.open_tab.show_inside(None)
        self.select("tab", question.desk.experiment.tab)
        question.has_acted = True
        self.open_tab.show_inside(question)

    def _switch_to(self, tab: str) -> None:
        previous = self.open_tab
        previous.player.catch_up()
        shown = self.innermost.owner
        if self._views is None and previous is not self:
            # A duplicate begins with only the tab that was open.
            self._views = {self.tab: (previous, None)}
        if self._views and previous.player.detour:
            self._views.pop(self.tab, None)
        elif self._views and self.tab in NARROWING_TABS:
            # What was selected inside a tab is no reason to open that tab afresh.
            self._views[self.tab] = previous, self.desk.click
        view = self._get_view(tab, previous.cursor)
        if view is not previous:
            if previous is not self:
                self.desk.leave(previous)
            self.desk.join(view)
            view.player.open()
        self.tab, view.is_tab, view.alert = tab, True, ""
        self.home = self.home if tab in OTHER_TABS else tab
        self._panes = {**self._panes, HOMES.get(tab, tab): tab}
        view.deselect_deleted()
        if view.inner is not None and not view.inner.is_preview:
            view.show_inside(None)
        self.show_inside(None if view is self else view)
        if shown.cluster is not self.cluster and hasattr(shown.cluster, "kubectl"):
            # A what-if stays open in the other tabs.
            twin = open_tab(shown.cluster, tab, shown.cursor)
            twin.origin, twin.has_acted = None if twin.desk.experiment else view, True
            twin.player.open()
            view.show_inside(twin)

    def _get_view(self, tab: str, cursor: Cursor) -> View:
        if tab == MAP and not self.steps_by_chapter:
            return self
        self._views = self._views or {}
        subject = self.desk.click if tab in NARROWING_TABS else None
        if tab == "why" or tab not in self._views or self._views[tab][1] != subject:
            # A new view would otherwise bring a running cluster's views back from the past.
            self.desk.position.move(self.desk.position.cursor)
            self._views[tab] = open_tab(self.cluster, tab, cursor), subject
            self._views[tab][0].has_acted = True
        return self._views[tab][0]

    def end(self) -> View:
        tab = self.open_tab
        # A tab that has had no request would have to send one, and may have no URL for it.
        has_nothing = tab.kind.action and not (tab.follows_story or tab.stops.ids)
        View.end(self if has_nothing and not tab.options.get("url") else tab)
        is_asking = self.game is not None or self.desk.experiment is not None
        if tab.kind.stages and not is_asking and not search.has_ended(self.cluster):
            # A tab that follows one request ends with its response, before the story does.
            View.end(self)
        return self

    def replay(self) -> View:
        mover = self._get_mover()
        View.replay(mover)
        return self._show_own_step() if mover is self else self

    def _list_chapters(self) -> Chapters:
        tab = self.open_tab
        if tab is self or not tab.kind.stepper.has_chapters:
            return super()._list_chapters()
        ending = self._find_ending()
        if ending is None or ending.cursor.chapter is None:
            return tab.chapters
        # Programs read the verdict from the last chapter, whichever tab the user has opened.
        others = [one for one in tab.chapters if one.kind != ENDING]
        return Chapters([*others, ending.cursor.chapter])

    def _find_ending(self) -> Arrival | None:
        """Return the ending that follows the open tab's chapters, if the user has reached it."""
        tab, cluster = self.open_tab, self.cluster
        with self.player.reading(self.player.button_size):
            with tab.player.reading(tab.player.button_size):
                spans_stories = tab.kind.stepper.has_one_request or tab.player.tour.covers_view()
            if spans_stories and self.game is None:
                # Opening a chapter of an earlier story must not change the list that it is in.
                story = get_story(cluster, len(cluster.trace))
                chapters = list(filter(self.position.has_seen, story.list_chapters(cluster)))
                steps = moves.Steps(chapters, partial(by_story.arrive, self, story))
            else:
                steps = moves.list_seen_steps(self)
            if not steps.chapters or steps.chapters[-1].kind != ENDING:
                return None
            arrival = steps.find(len(steps.chapters) - 1)
            return arrival._replace(cursor=arrival.cursor._replace(chapter=steps.chapters[-1]))

    def open_chapter(self, index: int) -> View:
        tab = self.open_tab
        if tab.kind.stepper.has_chapters and (count := len(self.chapters)) > len(tab.chapters):
            index = moves.require_chapter_index(index, count)
            if index == count - 1 and (ending := self._find_ending()):
                # The tab has no ending of its own, so it follows the map there.
                tab.player.size = tab.player.button_size
                return self.go_to(lambda _: ending)
        mover = self._get_mover() if tab.kind.stepper.has_chapters else self
        View.open_chapter(mover, index)
        return self._show_own_step() if mover is self else self

    def _get_mover(self) -> View:
        # A quiz belongs to the map, whichever tab is open.
        return self if self.game is not None else self.get_content()

    def _get_size(self, tab: View) -> Size:
        by = None if self.steps_by_chapter else self.player.button_size.by
        return choose_python_size(tab, self.tab, by)

    def _move(self, move: Callable[[View], object], size: Size | None = None) -> View:
        tab = self._get_mover()
        if tab is not self:
            tab._move(move, self._get_size(tab))
            return self
        super()._move(move, size)
        return self._show_own_step()

    def _advance(self, move: Callable[[View], None], count: int, size: Size | None = None) -> View:
        tab = self._get_mover()
        with lock_of(self.cluster):
            if tab is self:
                super()._advance(move, count, size)
                return self._show_own_step()
            for _ in range(count):
                if not _try_advance(tab, move, self._get_size(tab)):
                    super()._advance(move, 1, size)
        return self

    def _show_own_step(self) -> View:
        """Show a step that the workbench has taken in the Map tab, which has the same picture."""
        tab = self.open_tab
        if self.tab == MAP and tab is not self:
            tab.player.size, tab.player.arrival = self.player.size, self.player.arrival
            tab.player.is_fresh, tab.alert = self.player.is_fresh, self.alert
            tab.player.is_between_steps = self.player.is_between_steps
            tab.refresh()
            self.bring_output()
        return self

    def get_content(self) -> View:
        return self.inner if self.tab != MAP and self.inner is not None else self

    def picture(self) -> Picture:
        return View.picture(self.get_content())

    def use(self, name: str, value: Value = "") -> View:
        content = self.get_content()
        with lock_of(self.cluster):
            result = dispatch.use_control(content, name, value)
        self.bring_output()
        return self if result is content else result

    def copy_for(self, cluster: ClusterLike) -> View:
        return dashboard(cluster, by=None if self.steps_by_chapter else self.by)

    def duplicate(self, cluster: ClusterLike) -> View:
        twin = super().duplicate(cluster)
        assert isinstance(twin, Workbench)
        twin._views = twin._stand_in = None
        if cluster is not self.cluster:
            twin._host = cluster
        return twin

    def forget_trace(self) -> None:
        super().forget_trace()
        for view, _ in (self._views or {}).values():
            view.forget_trace()

    def prepare_display(self) -> None:
        """Boot a new cluster, which has no nodes to experiment on until then."""
        if self.steps_by_chapter and not len(self.cluster.trace):
            self.settle()

    def describe_tabs(self) -> dict[str, object]:
        # A question has a cluster of its own.
        context = "" if self.innermost.desk.experiment else self._context
        return {
            "kind": KIND.name,
            "tab": self.tab,
            "tabs": list_tabs(self.tab, self.home, self._panes, context),
            "questions": None
            if get_journal(self.cluster).is_task
            else self.cluster.question_menu.list_groups(),
            "starts": self._shows_start(self.innermost),
        }

    def _shows_start(self, shown: View) -> bool:
        is_home = self.tab == MAP and shown.cluster is self.cluster is self._host
        return self.steps_by_chapter and is_home and questions.is_untouched(shown)

    def list_shared_controls(self, shown: View) -> list[Control]:
        if not hasattr(shown.cluster, "kubectl"):
            return []
        add = replace(additions.build_add_menu(shown), place="header", style="plain")
        links = list_links(shown, self)
        links += [questions.DEPLOY_WEB] if self._shows_start(shown) else []
        return [add, *links, additions.WAIT, build_save_form(shown)]


def _try_advance(tab: View, move: Callable[[View], None], size: Size) -> bool:
    """Move a tab forward for Python. Return False if it has nothing to step through."""
    player, length = tab.player, len(tab.cluster.trace)
    with player.reading(size):
        # The search for a lookup that may never come would run the whole story in one step.
        is_idle = tab.kind.action and tab.follows_story and not by_stop.has_next(tab)
        origin = tab.cursor
    if is_idle and not tab.desk.experiment:
        return False
    try:
        tab._advance(move, 1, size)
    except Misuse:
        if tab.desk.experiment:
            raise
        # The tab has no request that it could send.
        return False
    is_stuck = player.arrival.notice and tab.cursor.order == origin.order
    return not is_stuck or len(tab.cluster.trace) > length or tab.desk.experiment is not None


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the map's frame, with the problems and the explanation of the selection."""
    panel = None
    if get_desk(cluster).selection:
        # Imported here, so that the map opens without loading every other view.
        from kubelab.views.dashboard_view import answers

        chosen = answers.choose_explanation(cluster, cursor)
        panel = chosen and answers.build_panel(cluster, *chosen, cursor)
    frame = ARCHITECTURE.frame(cluster, cursor, options)
    return {**frame, "attention": list_problems(cluster, cursor), "panel": panel}


def format_title(data: dict[str, Any]) -> str:
    return ARCHITECTURE.title(data).replace("architecture", "dashboard", 1)


# `step()` stops where the cluster view does, which is less often than the map.
KIND = replace(
    ARCHITECTURE,
    name="dashboard",
    title=format_title,
    frame=build_frame,
    draw=draw,
    matters=make_stop_filter,
    lands_ns=LANDS_NS,
    alike=are_alike,
)
