// The browser side of every view. It displays the pictures and text that Python sends, and sends
// commands back. It knows nothing about Kubernetes.

import { openConnection } from "./connection.js";
import { createControls } from "./controls.js";
import { createDock } from "./dock.js";
import { keepFocus, make, removeListeners } from "./dom.js";
import { download } from "./download.js";
import { drawing } from "./drawing.js";
import { watchKeys } from "./keyboard.js";
import { keepKeys } from "./notebook_keys.js";
import { createPlayback } from "./playback.js";
import { quiz } from "./quiz.js";
import { revealApply, revealSubject, revealView } from "./reveal.js";
import { buildSections, showSections } from "./sections.js";
import { createSizing } from "./sizing.js";
import { createTaskPane } from "./task_pane.js";
import { controls } from "./toolbar.js";
import { applied } from "./updates.js";

// The sections that the kernel sends only while they are open, and its name for each.
const SENT = { why: "why", table: "tables", passed: "passed" };
const STEP_KEYS = ["tab", "event", "focus", "part", "summary"];

export function render({ model, el, signal }) {
  const root = make("div", { class: "kl", tabindex: "0", role: "group" });
  const calm = matchMedia("(prefers-reduced-motion: reduce)");
  let shown = null,
    asked = false,
    continuation = null,
    isNew = true;
  const connection = openConnection(model, {
    root,
    onMessage: (message, isMine) => heard(message, isMine),
    onLost: (text) => {
      parts.alert.textContent = text;
      parts.controls.onKernelLost();
      parts.task?.warn();
      playback.setPlaying(false);
    },
    onReconnect: () => {
      parts.controls.onReconnect();
      send({ command: "whole" });
    },
  });
  const send = (message) => {
    if (["step", "tick"].includes(message.command) && parts.quiz.advance()) {
      playback.setPlaying(false);
      return;
    }
    if (["back", "chapter", "undo", "redo", "finish"].includes(message.command))
      playback.setPlaying(false);
    // All views of a cluster share the selection, but only the clicked one opens its details.
    asked = ["select", "point"].includes(message.command) && !["", "link"].includes(message.kind);
    if (asked) document.dispatchEvent(new CustomEvent("kl-select", { detail: root }));
    if (!["tick", "fit", "whole", "check"].includes(message.command)) parts.controls.refusal.hide();
    parts.questions.onCommand(message);
    parts.task?.onCommand(message);
    parts.dock.onCommand(message);
    parts.tools.onCommand(message);
    connection.send(parts.task ? { ...message, has_player: parts.task.hasPlayer() } : message);
  };
  const open = {
    why: false,
    table: false,
    help: false,
    passed: false,
    details: false,
    projector: null,
    revealed: false,
  };
  const toggle = (name) => {
    if (name === "fullScreen") {
      screen(true);
      return;
    }
    open[name] = name === "projector" ? !large() : !open[name];
    if (name === "projector") screen(open.projector);
    if (SENT[name]) send({ command: "open", name: SENT[name], open: open[name] });
    if (shown) words(shown.head);
    if (name === "projector") fit();
    if (["why", "table"].includes(name) && open[name])
      parts.closer.scrollIntoView({ block: "center" });
  };
  const large = () => open.projector ?? Boolean(shown?.head.projector);
  const playback = createPlayback(send);
  const parts = {
    playback,
    tools: controls(send, toggle, playback),
    stage: drawing(send),
    quiz: quiz(send, () => words(shown.head)),
  };
  parts.dock = createDock(root, parts);
  const sizing = createSizing({ root, parts, send }, large);
  const { screen, fit } = sizing;
  const view = { root, parts, open, send, toggle, sizing, redraw: () => words(shown.head) };
  parts.controls = createControls(view, parts.stage.svg, connection, model.get("launch"));
  buildSections(view);
  function words(head) {
    parts.task?.show(head);
    keepFocus(root, () => showSections(view, head, asked));
    asked = false;
  }
  // A new step arrives as two pictures: the state before it, with the actor highlighted, and the
  // state after its messages have arrived.
  function take(update, start, resume = "step") {
    parts.stage.rest();
    const before = start ? applied(shown, start) : shown;
    const next = before || !start ? applied(before, update) : null;
    if (!next) {
      send({ command: "whole" });
      return;
    }
    if (next.head.focus !== shown?.head.focus || next.head.part !== shown?.head.part)
      open.revealed = false;
    const isNewStep = !asked && STEP_KEYS.some((key) => next.head[key] !== shown?.head[key]);
    const turnsToSubject = isNewStep || next.width !== shown?.width;
    const previous = shown;
    shown = next;
    const slow = calm.matches ? 0 : Number(root.dataset.slow || 1) / playback.getSpeed();
    const land = () => {
      keepFocus(root, () => parts.stage.draw(next, slow));
      parts.stage.whenStill(() => shown === next && delete root.dataset.moving);
    };
    root.dataset.moving = "true";
    if (start && slow) {
      keepFocus(root, () => parts.stage.draw({ ...before, head: next.head }, slow));
      parts.stage.travel(next, slow, () => {
        land();
        sizing.fitPicture();
        revealSubject(parts.holder, next, previous);
      });
    } else land();
    words(next.head);
    if (turnsToSubject && !next.head.preview) revealSubject(parts.holder, next, previous);
    // Step has not found the next stop yet. Continue the search while the page shows time passing.
    continuation = next.head.is_waiting ? "wait" : next.head.searching && resume;
    if (continuation) continueSearch();
    else playback.onPicture(next.head);
  }
  function continueSearch() {
    if (continuation && !connection.isBusy()) send({ command: continuation });
  }
  function addTask(task) {
    parts.task = createTaskPane(view, connection, model.get("launch"), task);
  }
  const heard = (message, isMine) => {
    // The update may already open the next file.
    if (message.closed) parts.controls.settleEditor(message.closed);
    if (message.task?.labels && !parts.task) addTask(message.task);
    parts.task?.receive(message);
    if (message.update) take(message.update, message.start, message.resume);
    // An editor's request may have held a search up.
    else if (message.task || message.checked) continueSearch();
    parts.task?.afterPicture(message);
    parts.controls.receive(message, isMine);
    if (message.used && shown?.head.console?.preview) revealApply(parts.holder, message.used);
    if (isNew) revealView(root, model);
    isNew = false;
    if (message.story) {
      parts.story.hidden = parts.closer.hidden = false;
      parts.story.textContent = message.story;
    }
    if (message.download && isMine)
      download(message.download).catch((error) => {
        parts.alert.textContent = `The file could not be saved: ${error.message}`;
      });
    if (message.alert) parts.alert.textContent = message.alert;
  };
  document.addEventListener("kl-hover", (event) => parts.stage?.hover(event.detail), { signal });
  document.addEventListener(
    "kl-select",
    (event) => {
      if (event.detail !== root && open.details && shown) toggle("details");
    },
    { signal },
  );
  document.addEventListener(
    "pointerdown",
    (event) => {
      for (const menu of root.querySelectorAll(":is(.kl-more, .kl-task-menu)[open]"))
        if (!event.composedPath().includes(menu)) menu.open = false;
      const { opener, list, close } = parts.sentence?.details ?? {};
      if (!event.composedPath().some((one) => one === opener || one === list)) close?.();
    },
    { signal },
  );
  document.addEventListener(
    "fullscreenchange",
    () => {
      if (!document.fullscreenElement && open.projector && shown) {
        open.projector = false;
        words(shown.head);
        fit();
      }
    },
    { signal },
  );
  watchKeys(view, signal);
  keepKeys(root, signal);
  el.classList.add("kl-row");
  el.append(root);
  // A widget opens with an empty state, so the picture may be missing. The response to "here"
  // contains it in any case.
  const whole = model.get("whole");
  if (whole?.task) addTask(whole.task);
  if (whole?.order) take({ ...whole, base: 0 });
  sizing.start();
  return () => {
    playback.setPlaying(false);
    sizing.stop();
    parts.stage.rest();
    parts.task?.close();
    connection.close();
    parts.controls.close();
    // The page never releases a widget, so drop everything that this one refers to.
    removeListeners(root);
    for (const box of [root, parts.frame, parts.dock.sheet]) box.replaceChildren();
    root.remove();
    for (const name of Object.keys(parts)) delete parts[name];
    shown = null;
  };
}

export default { render };
