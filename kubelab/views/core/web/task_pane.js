// A task around the workbench: its text, its goals, its files and Check (see task_pane.py).
//
// In the layout `files`, the picture has only the nodes. The layout `bench` has the whole workbench.

import { renderChecklist } from "./checklist.js";
import { button, entered, focusStep, listen, make, put } from "./dom.js";
import { createFileTabs, getTaskFileName } from "./file_tabs.js";
import { renderInlineCode, renderTask } from "./markup.js";
import { revealHeadline } from "./reveal.js";
import { createVersionsPanel } from "./versions.js";

// A line that only opens an editor. In any other line, the next command has to wait for the text.
const ONLY_EDITOR = /^\s*(nano|n?vim?|emacs|code|gedit|editor)\s[^;&|\n]*$/;

export function createTaskPane({ root, parts, send, sizing, redraw }, connection, launch, task) {
  const { labels } = task;
  let head = null,
    news = {},
    revealed = null,
    beforePanel = null,
    isApplying = false,
    isOpeningBench = false,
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
  const toBench = button("", stepThrough, { class: "kl-text-link kl-to-bench" });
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
  parts.headline.after(toBench);
  const forkNote = make("span", { class: "kl-fork-note", text: labels.typing_in_fork });
  body.append(forkNote);
  side.tabIndex = 0;
  listen(side, "focus", () => side.removeAttribute("data-tight"));
  const findFailure = () => goals.querySelector("[data-state=failed]");
  const sizes = new ResizeObserver(fitGoals);
  sizes.observe(side, { box: "border-box" });

  const showsFiles = () => root.dataset.layout === "files";
  const isFolded = () => root.hasAttribute("data-folded");
  function setFolded(value) {
    root.toggleAttribute("data-folded", value);
    title.ariaExpanded = String(!value);
  }
  // Beside the files, a long output takes the text's room too.
  function toggleText() {
    const hadOutput = showsFiles() && parts.controls.hideOutput();
    setFolded(!hadOutput && !isFolded());
    body.scrollIntoView({ block: "nearest" });
  }
  function closeMenu() {
    menu.open = false;
    summary.focus({ preventScroll: true });
  }
  function press(name) {
    pressed = name;
    if (name === "check" && showsFiles()) leaveFork();
    if (menu.open) closeMenu();
    if (showsFiles()) parts.controls.hideOutput();
    else setFolded(false);
    if (name === "test" || name.startsWith("story-")) {
      setLayout("bench");
      setFolded(true);
      focusStep(root);
    }
    ask({ do: name, has_player: !showsFiles() });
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
    isOpeningBench = layout === "bench";
    setFolded(isOpeningBench);
    parts.playback.setPlaying(false);
    parts.controls.hideOutput();
    drawBar();
    if (layout === "files" && head?.tab !== "map")
      send({ command: "select", kind: "tab", name: "map" });
    sizing.fit();
    parts.controls.scrollOutput();
    if (root.contains(document.activeElement)) root.scrollIntoView({ block: "nearest" });
  }
  function returnToFiles() {
    leaveFork();
    // Without the player, nothing would end the stepping, during which the clock stands.
    send({ command: "now" });
    setLayout("files");
    toBench.focus({ preventScroll: true });
  }
  const hasStory = () =>
    head.console?.command && head.chapters?.items.some(([, , kind]) => kind !== "ending");
  function stepThrough() {
    setLayout("bench");
    if (hasStory()) send({ command: "replay" });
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
    toFiles.hidden = showsFiles() && !head?.can_leave;
    toFiles.textContent = showsFiles() ? labels.leave_fork : labels.edit_files;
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
    if (root.contains(document.activeElement)) body.scrollIntoView({ block: "nearest" });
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
    drawBar();
    files.show(task);
    const isRare = (offer) => offer.do === "download";
    const own = ["test", ...(task.has_files ? ["files"] : []), "again"].map((one) => ({ do: one }));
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
    // The whole picture is taller than the nodes, and may push Step under the prompt.
    if (isOpeningBench) revealHeadline(root, parts);
    isOpeningBench &&= connection.isBusy();
    revealNews();
    if (!isApplying || (message.has_output === undefined && !message.refusal)) return;
    isApplying = false;
    if (!message.refusal && !head.is_over) send({ command: "finish" });
  }
  function revealNews() {
    if (!Object.keys(news).length) return;
    fitGoals();
    if (news.tries && isCrowded()) setFolded(true);
    if (news.tries) reveal(findFailure());
    if (news.hints) reveal(hints.lastChild);
    if (news.alert) reveal(alert);
    if (news.files) reveal(versions.box);
  }
  function show(next) {
    const hasLeftMap = next.tab !== "map" && head?.tab !== next.tab;
    // The fork of a failed check is there to be looked at, which needs no player.
    const hasOpenedFork = next.can_leave && !head?.can_leave && pressed !== "failure";
    head = next;
    if (hasLeftMap || hasOpenedFork) setLayout("bench");
    drawBar();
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
    if (hadFocus) editor.focus();
    return true;
  }
  // The editor of a command or a control takes the place of the files for as long as it is open.
  function showPanel(isOpen) {
    const before = beforePanel ?? { layout: root.dataset.layout, tab: head.tab };
    beforePanel = isOpen ? before : null;
    setLayout(isOpen ? "files" : before.layout);
    if (!isOpen && before.tab !== head.tab)
      send({ command: "select", kind: "tab", name: before.tab });
  }
  // Whatever can read a file comes after its save.
  function onCommand({ command, kind, text: line, do: action }) {
    if (command === "type" && kind === "feed") files.beforeCommand(line);
    else if (action === "check") files.saveAll();
  }
  function close() {
    sizes.disconnect();
    files.close();
  }
  draw(task);
  root.dataset.layout = task.opens_files && (task.folder || !files.isEmpty()) ? "files" : "bench";
  setFolded(false);
  drawBar();
  return { receive, afterPicture, show, takeOver, onCommand, showPanel, warn: files.warn, close };
}
