// A task around the workbench: its text, its goals, its files and Check (see task_pane.py).
//
// In the layout `files`, the picture has only the nodes. The layout `bench` has the whole workbench,
// with the text and the goals beside it or, where they do not fit, folded away. A task that has only
// a terminal stays in the layout `files`, and the kernel sends no picture for it.

import { renderChecklist } from "./checklist.js";
import { button, entered, focusStep, listen, make, put } from "./dom.js";
import { createFileTabs, getTaskFileName } from "./file_tabs.js";
import { renderInlineCode, renderTask } from "./markup.js";
import { createVersionsPanel } from "./versions.js";

// A line that only opens an editor. In any other line, the next command has to wait for the text.
const ONLY_EDITOR = /^\s*(nano|n?vim?|emacs|code|gedit|editor)\s[^;&|\n]*$/;
// The commands whose result is in the picture.
const UNCOVERING = ["step", "tick", "back", "finish", "select", "tab", "control", "undo", "redo"];
// From the first width, a whole view fits beside a narrow column of goals. Only from the second
// does a task that names no tab begin that way.
const BESIDE_GOALS_PX = 940,
  ROOMY_PX = 1050;
// The goals' column takes what a picture with its panels side by side leaves, up to a limit.
const VIEW_PX = 752,
  MAX_GOALS_PX = 300;

export function createTaskPane({ root, parts, send, sizing, redraw }, connection, launch, task) {
  const { labels, has_only_terminal: hasOnlyTerminal } = task;
  let head = null,
    news = {},
    revealed = null,
    beforePanel = null,
    isApplying = false,
    isArranged = false,
    wantsEditor = false,
    pressed = "",
    drawnGoals = "",
    submitted = null;
  const ask = (fields) => send({ command: "task", answer: field.value, ...fields });
  const files = createFileTabs({ connection, launch, labels, onApply });
  const renderButton = (name, label = labels[name]) =>
    button(label, () => press(name), { "data-do": name });
  const [check, hint] = ["check", "hint"].map((name) => renderButton(name));
  const field = make("input", { type: "text", size: 12 });
  entered(field, () => press("check"));
  const answer = make("label", { text: `${labels.your_answer} ` }, field);
  const title = button("", toggleText, { class: "kl-task-title", dir: "auto" });
  const entries = make("div", { class: "kl-menu" });
  const summary = make("summary", { text: labels.more });
  const menu = make("details", { class: "kl-task-menu" }, summary, entries);
  listen(menu, "keydown", (event) => {
    if (event.key !== "Escape" || !menu.open) return;
    event.stopPropagation();
    closeMenu();
  });
  const toFiles = button(labels.edit_files, returnToFiles, { class: "kl-text-link" });
  const toBench = button("", () => openBench(hasStory()), { class: "kl-text-link" });
  // A lesson can name the task's tab, so a button stands for it wherever the tabs are not shown.
  const toTab = button(task.tab_link, () => openBench(false), { class: "kl-to-tab" });
  toTab.hidden = !task.tab_link;
  // The second half of a double click must not press the Wait that has replaced Continue.
  const proceed = button("", (event) => event.detail < 2 && send({ command: "continue" }));
  const pendingNote = make("span", { role: "status" });
  const pending = make("div", { class: "kl-pending" }, pendingNote, proceed);
  const links = make("div", { class: "kl-to-bench" }, pending, toBench, toTab);
  hint.className = "kl-text-link";
  const bar = make("div", { class: "kl-task-bar" }, title, answer, toFiles, hint, menu, check);
  const text = make("div", { class: "kl-task-text", dir: "auto" }, ...renderTask(task.text));
  listen(text, "click", () => text.scrollWidth > text.clientWidth && toggleText());
  const alert = make("p", { class: "kl-task-alert", dir: "auto", role: "status" });
  const offers = make("div", { class: "kl-controls kl-task-offers" });
  const versions = createVersionsPanel(ask);
  const closer = button("✕", () => press("files"), {
    class: "kl-task-closer",
    "aria-label": "Close",
  });
  const [goals, hints] = [0, 1].map(() => make("div", { "aria-live": "polite" }));
  const side = make("div", { class: "kl-task-side" }, alert, offers, versions.box, goals, hints);
  const body = make("div", { class: "kl-task-body" }, text, files.box, side);
  root.prepend(bar, body);
  parts.headline.after(links);
  const forkNote = make("span", { class: "kl-fork-note", text: labels.typing_in_fork });
  body.append(forkNote);
  side.tabIndex = 0;
  listen(side, "focus", () => side.removeAttribute("data-tight"));
  const findFailure = () => goals.querySelector("[data-state=failed]");
  const sizes = new ResizeObserver(fitGoals);
  sizes.observe(side, { box: "border-box" });
  const widths = new ResizeObserver(() => requestAnimationFrame(onResize));
  widths.observe(root, { box: "border-box" });
  parts.dock.uncover(files.box);

  const showsFiles = () => root.dataset.layout === "files";
  const isWide = () => root.hasAttribute("data-wide");
  const coversPicture = () => !showsFiles() && !isWide() && !isFolded();
  const isFolded = () => root.hasAttribute("data-folded");
  function setFolded(value) {
    root.toggleAttribute("data-folded", value);
    title.ariaExpanded = String(!value);
  }
  function toggleText() {
    setFolded(!isFolded());
  }
  // Returns false if the text and the goals do not lie over the picture.
  function putAway() {
    if (!coversPicture()) return false;
    setFolded(true);
    return true;
  }
  // The first layout depends on the width, which a widget only has once it is on the page.
  function arrange() {
    if (!head || !root.offsetWidth) return;
    const hasRoom = root.offsetWidth >= BESIDE_GOALS_PX;
    const hasChanged = hasRoom !== isWide();
    root.toggleAttribute("data-wide", hasRoom);
    root.style.setProperty("--brief", `${Math.min(root.offsetWidth - VIEW_PX, MAX_GOALS_PX)}px`);
    if (hasChanged && !showsFiles()) setFolded(!hasRoom);
    if (isArranged) return;
    isArranged = true;
    if (root.offsetWidth < (task.tab ? BESIDE_GOALS_PX : ROOMY_PX)) setLayout("files");
  }
  function onResize() {
    if (!parts.task) return;
    arrange();
    // Otherwise, it is the picture whose size is watched.
    if (hasOnlyTerminal) sizing.fit();
  }
  function closeMenu() {
    menu.open = false;
    summary.focus({ preventScroll: true });
  }
  function press(name) {
    pressed = name;
    if (name === "check" && showsFiles()) leaveFork();
    if (menu.open) closeMenu();
    parts.dock.putAway();
    if (!showsFiles()) setFolded(false);
    if (name === "test" || name.startsWith("story-")) {
      setLayout("bench");
      putAway();
      focusStep(root);
    }
    ask({ do: name });
  }
  function leaveFork() {
    if (head.can_leave) send({ command: "leave" });
  }
  function onApply(command) {
    leaveFork();
    isApplying = true;
    send({ command: "type", kind: "feed", text: command });
  }
  function setLayout(layout) {
    if (root.dataset.layout === layout) return;
    root.dataset.layout = layout;
    setFolded(layout === "bench" && !isWide());
    parts.playback.setPlaying(false);
    parts.dock.putAway();
    drawBar();
    if (layout === "files" && head?.tab !== "map") send({ command: "tab", name: "map" });
    sizing.fit();
  }
  function returnToFiles() {
    wantsEditor ||= isWide() || (showsFiles() && !head.can_leave);
    leaveFork();
    // Without the player, nothing would end the stepping, during which the clock stands.
    send({ command: "now" });
    setLayout("files");
    drawBar();
    (toBench.hidden ? toTab : toBench).focus({ preventScroll: true });
  }
  const hasStory = () =>
    head.console?.undo && head.chapters?.items.some(([, , kind]) => kind !== "ending");
  function openBench(replays) {
    setLayout("bench");
    if (task.tab && task.tab !== head.tab) send({ command: "tab", name: task.tab });
    if (replays) send({ command: "replay" });
    redraw();
    focusStep(root);
  }
  function drawBar() {
    title.textContent = task.solved ? `✓ ${task.solved} ${task.title}` : task.title;
    title.dataset.solved = String(Boolean(task.solved));
    // JupyterLite's kernel sends None as undefined.
    answer.hidden = typeof task.answer !== "string";
    if (!answer.hidden && task.answer !== submitted) field.value = submitted = task.answer;
    hint.disabled = !task.has_more_hints;
    forkNote.hidden = !showsFiles() || !head?.can_leave;
    const hasEditor = wantsEditor || beforePanel || task.folder || !files.isEmpty();
    root.toggleAttribute("data-no-files", !hasEditor);
    toFiles.hidden = hasOnlyTerminal || (showsFiles() && hasEditor && !head?.can_leave);
    toFiles.textContent = labels.edit_files;
    if (showsFiles() && head?.can_leave) toFiles.textContent = labels.leave_fork;
    if (!showsFiles() && !hasEditor && !isWide()) toFiles.textContent = labels.back_to_task;
  }
  // Replacing a button would take the focus, or a click that has begun, away from it.
  function fillButtons(box, list) {
    const buttons = list.map((one) => renderButton(one.do, one.label));
    if (box.textContent !== buttons.map((one) => one.textContent).join("")) put(box, ...buttons);
  }
  const isCrowded = () => side.scrollHeight > side.clientHeight + 4;
  // Where the goals do not fit, each is cut to a line until the user turns to them.
  function fitGoals() {
    side.removeAttribute("data-tight");
    side.toggleAttribute("data-tight", isCrowded());
    if (revealed?.isConnected && revealed.offsetHeight) scrollTo(revealed);
  }
  function reveal(part) {
    if (!part) return;
    if (!showsFiles()) setFolded(false);
    revealed = part;
    scrollTo(part);
  }
  function scrollTo(part) {
    const [box, frame] = [part, side].map((one) => one.getBoundingClientRect());
    side.scrollTop += Math.min(box.top - frame.top, Math.max(0, box.bottom - frame.bottom));
  }
  function drawGoals() {
    goals.toggleAttribute("data-outdated", task.is_outdated);
    goals.title = task.is_outdated ? labels.check_outdated : "";
    check.textContent = task.is_outdated ? labels.check_again : labels.check;
    const key = JSON.stringify(task.goals);
    if (key === drawnGoals) return;
    drawnGoals = key;
    const actions = { onCommand: parts.controls.propose, onFork: () => press("failure") };
    put(goals, renderChecklist(task.goals, actions));
  }
  function draw(changes) {
    files.show(task);
    drawBar();
    const isRare = (offer) => offer.do === "download";
    const names = [!hasOnlyTerminal && "test", task.has_files && "files", "again"];
    const own = names.filter(Boolean).map((one) => ({ do: one }));
    fillButtons(entries, [...task.offers.filter(isRare), ...own]);
    fillButtons(
      offers,
      task.offers.filter((offer) => !isRare(offer)),
    );
    if ("alert" in changes) alert.replaceChildren(...(task.alert && renderInlineCode(task.alert)));
    const renderHint = (one) => make("p", { dir: "auto" }, ...renderInlineCode(one));
    if (changes.hints) hints.replaceChildren(...task.hints.map(renderHint));
    versions.draw(task.files);
    if (!closer.isConnected) versions.box.prepend(closer);
    drawGoals();
  }
  // Take the part of a message that concerns the task. Its picture comes afterward.
  function receive(message) {
    const changes = message.task ?? {};
    const isSame = (key) => JSON.stringify(changes[key]) === JSON.stringify(task[key]);
    news = Object.fromEntries(Object.entries(changes).filter(([key]) => !isSame(key)));
    task = { ...task, ...news };
    files.receive(message);
    if (message.task || message.saved) draw(news);
  }
  // Apply has no player beside it, so it goes on to the result once its command has run.
  function afterPicture(message) {
    revealNews();
    // An error can depend on the cluster, as an immutable field's does.
    if (message.update && !message.checked) files.recheckErrors();
    if (!isApplying || (message.has_output === undefined && !message.refusal)) return;
    isApplying = false;
    if (!message.refusal && !head.is_over && !hasOnlyTerminal) send({ command: "finish" });
  }
  function revealNews() {
    if (!Object.keys(news).length) return;
    fitGoals();
    // New hints take their room from the terminal, whose last line must stay in sight.
    if (hasOnlyTerminal) parts.dock.fit();
    if (news.tries) reveal(findFailure());
    if (news.hints_given) reveal(hints.lastChild);
    if (news.alert) reveal(alert);
    if (news.files) reveal(versions.box);
  }
  function drawPending() {
    const { time, reason = "" } = head.pending ?? {};
    const note = head.pending ? labels.still_changing : "";
    if (pendingNote.textContent !== note) pendingNote.textContent = note;
    if (!head.pending && document.activeElement === proceed) check.focus({ preventScroll: true });
    proceed.hidden = !head.pending;
    proceed.textContent = time
      ? labels.wait_for_timer.replace("{time}", time)
      : labels.continue_running;
    proceed.title = reason;
  }
  function show(next) {
    const hasLeftMap = head && next.tab !== "map" && head.tab !== next.tab;
    // The fork of a failed check is there to be looked at, which needs no player.
    const hasOpenedFork = next.can_leave && !head?.can_leave && pressed !== "failure";
    head = next;
    arrange();
    if (hasLeftMap || hasOpenedFork) setLayout("bench");
    drawBar();
    drawPending();
    // There is room for two rows.
    toBench.hidden = !toTab.hidden && (!hasStory() || !proceed.hidden);
    toBench.textContent = hasStory() ? labels.step_through : labels.whole_workbench;
    files.setShellIdle(head.console?.prompt === "$ ");
  }
  // Give a file that a command has opened its tab, and end the command. Returns false if it cannot.
  function takeOver(path, text, command) {
    const name = getTaskFileName(path);
    // A file from beside the notebook is not in the task's folder.
    const isOwn = files.canOpen(name) && (!text || Object.hasOwn(task.texts, name));
    if (!isOwn || !ONLY_EDITOR.test(command)) return false;
    const hadFocus = root.contains(document.activeElement);
    connection.send({ command: "type", kind: "close_editor", path, ticket: "" }, true);
    if (!showsFiles()) send({ command: "now" });
    setLayout("files");
    const editor = files.open(name);
    drawBar();
    if (hadFocus) editor.focus();
    return true;
  }
  // The editor of a command or a control takes the place of the files for as long as it is open.
  function showPanel(isOpen) {
    const before = beforePanel ?? { layout: root.dataset.layout, tab: head.tab };
    beforePanel = isOpen ? before : null;
    drawBar();
    setLayout(isOpen ? "files" : before.layout);
    if (!isOpen && before.tab !== head.tab) send({ command: "tab", name: before.tab });
  }
  // Whatever can read a file comes after its save.
  function onCommand({ command, kind, text: line, do: action }) {
    if (UNCOVERING.includes(command)) putAway();
    if (command === "type" && kind === "feed") files.beforeCommand(line);
    else if (action === "check") files.saveAll();
  }
  function close() {
    sizes.disconnect();
    widths.disconnect();
    files.close();
  }
  draw(task);
  const opensFiles = task.opens_files && (task.folder || !files.isEmpty());
  root.dataset.layout = opensFiles || hasOnlyTerminal ? "files" : "bench";
  root.toggleAttribute("data-only-terminal", Boolean(hasOnlyTerminal));
  setFolded(false);
  drawBar();
  const { warn } = files;
  // The player comes back as soon as an editor that has taken its place is closed.
  const hasPlayer = () => (beforePanel?.layout ?? root.dataset.layout) !== "files";
  return {
    hasPlayer,
    receive,
    afterPicture,
    show,
    takeOver,
    onCommand,
    showPanel,
    putAway,
    warn,
    close,
  };
}
