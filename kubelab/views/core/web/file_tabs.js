// A task's files, each with a tab and an editor of its own. A file is saved when the user leaves
// its editor, so that the next command reads what is on the screen.

import { DraftEditor } from "../../terminal_view/draft_editor.js";
import { DraftStore, isSameText } from "../../terminal_view/drafts.js";
import { isYamlFile } from "../../terminal_view/file_editor.js";
import { button, entered, listen, make, put } from "./dom.js";

const HOME_PREFIX = "/home/learner/";
// Binder ends an idle session, and its work file has only what was saved by then.
const IDLE_SAVE_MS = 120_000;
// Any other line may apply a file, if only through a script or an alias.
const ONLY_LOOKS = /^\s*(ls|cat|k(ubectl)? +(get|describe|explain|logs|events))( [^;&|`$\n]*)?$/;
const quotePath = (path) => (/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`);

// Return the command that applies a file in the home directory, or "" if it is no manifest.
export function formatApply(name, folder) {
  if (!isYamlFile(name) || name.includes("kustomization")) return "";
  // A task's manifests depend on each other, as a pod does on its ConfigMap.
  const parent = name.replace(/[^/]+$/, "");
  return `kubectl apply -f ~/${quotePath(parent === `${folder}/` ? parent : name)}`;
}

// Return the name that a path of the terminal has in the task's folder, or "".
export const getTaskFileName = (path) =>
  path.startsWith(HOME_PREFIX) && !path.includes("/.") ? path.slice(HOME_PREFIX.length) : "";

export function createFileTabs({ connection, launch, labels, onApply }) {
  const editors = new Map();
  // The files that have been saved since the last command that may have applied them.
  const unapplied = new Set();
  let task = null,
    current = "",
    creating = null,
    drawnTabs = "",
    isShellIdle = true;
  const tabs = make("div", { class: "kl-file-tabs", role: "group", "aria-label": labels.files });
  const add = button("+", askForName, { "aria-label": labels.new_file, title: labels.new_file });
  const field = make("input", { type: "text", "aria-label": labels.file_name });
  Object.assign(field, { placeholder: "name.yaml", spellcheck: false, autocapitalize: "off" });
  const problem = make("div", { role: "alert" });
  const form = make("div", { class: "kl-new-file kl-controls", hidden: "" });
  form.append(field, button(labels.create_file, create), problem);
  const sheets = make("div", { class: "kl-editor-body" });
  const empty = make("p", { class: "kl-no-files", text: labels.no_files });
  const status = make("span", { class: "kl-muted" });
  const download = button("Download", () => editors.get(current).download());
  const apply = button(labels.apply, applyFile, { "data-style": "primary" });
  const footer = make("div", { class: "kl-files-footer kl-controls" }, status, download, apply);
  const box = make("div", { class: "kl-files", "data-has-notice": "" });
  const notice = make("div", { "data-notice": "" });
  const conflict = make("div", { class: "kl-file-conflict", role: "status" });
  box.append(
    make("div", { class: "kl-files-bar" }, tabs, add),
    form,
    conflict,
    empty,
    sheets,
    notice,
    footer,
  );
  entered(field, create);
  listen(form, "keydown", (event) => {
    if (event.key !== "Escape") return;
    event.stopPropagation();
    form.hidden = true;
    add.focus();
  });

  const getPrefix = () => (task.folder ? `${task.folder}/` : "");
  // The text is null for a file that gets no tab, and undefined for one that does not exist.
  const readText = (name) => (Object.hasOwn(task.texts, name) ? task.texts[name] : undefined);
  const canOpen = (name) => Boolean(name) && readText(name) !== null;
  function load(editor, name) {
    editor.edit({ path: HOME_PREFIX + name, text: readText(name) ?? "", task: task.key });
    // A starting file has gaps, which should not greet the learner as errors.
    editor.checkAfter(null);
  }
  function applyFile() {
    onApply(apply.title);
    for (const editor of editors.values()) editor.checkAfter(0);
  }
  function listNames() {
    const names = new Set([...Object.keys(task.texts).filter(canOpen), ...editors.keys()]);
    return [...names].sort();
  }
  function askForName() {
    form.hidden = !form.hidden;
    field.value = problem.textContent = "";
    field.focus({ preventScroll: true });
  }
  function create() {
    const typed = field.value.trim().replace(/^[~.]\//, "");
    if (!typed) return;
    // kubectl would skip a file without an extension when it applies the folder.
    const extension = task.folder && /(^|\/)[^./]+$/.test(typed) ? ".yaml" : "";
    const name = (typed.includes("/") ? "" : getPrefix()) + typed + extension;
    creating = { name, ticket: Math.random().toString(36) };
    if (listNames().includes(name)) open(name).focus();
    else if (!canOpen(name)) problem.textContent = `${name} exists, but cannot be edited here.`;
    else connection.send({ command: "task", do: "save", ...creating, is_new: true });
  }
  function addEditor(name) {
    const editor = new DraftEditor(sheets, {
      launch,
      check: (text) => connection.send({ command: "check", text }),
      onSave: () => save(name),
      onChange: draw,
    });
    // All tabs share the place for notices above Apply.
    editor.root.querySelector("[data-notice]").remove();
    editors.set(name, editor);
    // A text that the user has only restored, perhaps to look at it, waits for the next command.
    const isTyped = () => editor.hasOwnText && editor.text !== editor.restored?.text;
    const saveTyped = () => editors.get(name) === editor && isTyped() && save(name);
    let idleTimer = null;
    listen(editor.input, "blur", saveTyped);
    listen(editor.input, "input", () => {
      clearTimeout(idleTimer);
      idleTimer = setTimeout(saveTyped, IDLE_SAVE_MS);
    });
    // JupyterLab's own editor may have changed the file.
    listen(editor.input, "focus", () => connection.send({ command: "task", do: "read" }, true));
    load(editor, name);
    return editor;
  }
  function open(name) {
    const editor = editors.get(name) ?? addEditor(name);
    const last = editors.get(current);
    // A mistyped name leaves no tab behind.
    if (last && last !== editor && readText(current) === undefined && !last.text) remove(current);
    current = name;
    form.hidden = true;
    draw();
    editor.draw();
    return editor;
  }
  function remove(name) {
    const editor = editors.get(name);
    editors.delete(name);
    editor.close();
    editor.root.remove();
  }
  function save(name) {
    const editor = editors.get(name);
    const pending = [...editor.tickets.values()].at(-1);
    const base = editor.file.text;
    const sent = pending?.text ?? base;
    // A request that has had no answer for long is repeated.
    if (isSameText(editor.text, sent) && (!pending || connection.isBusy())) return;
    connection.send({ command: "task", do: "save", name, base, sent, ...editor.request(true) });
    if (task.folder && formatApply(name, task.folder)) unapplied.add(name);
    draw();
  }
  function drawTabs() {
    const states = listNames().map((name) => [name, Boolean(editors.get(name)?.isChanged)]);
    // A click begins by saving the file, and would be lost if that replaced its button.
    const key = JSON.stringify(listNames());
    if (key !== drawnTabs) put(tabs, ...listNames().map(renderTab));
    drawnTabs = key;
    for (const [at, [name, isChanged]] of states.entries()) {
      tabs.children[at].ariaCurrent = String(name === current);
      tabs.children[at].toggleAttribute("data-unsaved", isChanged);
      tabs.children[at].toggleAttribute("data-wrong", Boolean(editors.get(name)?.errors.length));
    }
  }
  function renderTab(name) {
    const label = name.startsWith(getPrefix()) ? name.slice(getPrefix().length) : `~/${name}`;
    return button(label, () => open(name).focus(), { title: name });
  }
  function draw() {
    const editor = editors.get(current);
    for (const each of editors.values()) each.root.hidden = each !== editor;
    drawTabs();
    empty.hidden = Boolean(editor);
    footer.hidden = sheets.hidden = !editor;
    if (!editor) return;
    const isStored = readText(current) !== undefined && !task.in_memory.includes(current);
    const isSaved = isStored && !editor.isChanged;
    const folder = current.replace(/[^/]+$/, "") || "~/";
    const saved = labels.file_saved.replace("{folder}", () => folder);
    const isWaiting = isSaved && unapplied.has(current);
    status.className = isWaiting ? "kl-unapplied" : "kl-muted";
    if (isWaiting) status.textContent = labels.file_unapplied;
    else status.textContent = isSaved ? `✓ ${saved}` : labels.file_unsaved;
    download.hidden = isSaved;
    apply.title = formatApply(current, task.folder);
    apply.hidden = !apply.title;
    apply.disabled = !isShellIdle;
  }
  // Open every file with a draft. Show the one that was edited last, or else the task's own.
  function openFirst() {
    const records = new DraftStore(true).list().filter((one) => one.task === task.key);
    const getName = (record) => getTaskFileName(String(record.path));
    const drafts = records.filter((one) => !one.isSaved).map(getName);
    for (const name of drafts.filter(canOpen)) if (!editors.has(name)) addEditor(name);
    const names = listNames();
    const named = names.filter((name) => task.text.includes(name));
    const likely = [...drafts, ...records.map(getName), ...named, names.at(-1)];
    const first = likely.find((name) => names.includes(name));
    if (first) open(first);
  }
  function show(next) {
    const before = task?.texts;
    task = next;
    for (const [name, editor] of editors) {
      const text = readText(name);
      if (editor.isChanged || editor.tickets.size) continue;
      if (text === null || (text === undefined && Object.hasOwn(before, name))) remove(name);
      else if (!isSameText(text ?? "", editor.file.text)) {
        // This text was not typed here, and may have been applied on another computer.
        unapplied.delete(name);
        load(editor, name);
      }
    }
    if (!editors.has(current)) openFirst();
    draw();
  }
  function showConflict(text) {
    const closer = button("✕", () => put(conflict), { "aria-label": "Close" });
    put(conflict, make("span", { text }), closer);
  }
  function beforeCommand(line) {
    for (const name of editors.keys()) save(name);
    if (!ONLY_LOOKS.test(line)) unapplied.clear();
    draw();
  }
  function receive({ saved, checked }) {
    for (const editor of editors.values()) {
      if (saved?.notice && editor.tickets.has(saved.ticket)) showConflict(saved.notice);
      if (saved) editor.settle(saved);
      if (checked && editor.isYaml) editor.showErrors(checked);
    }
    if (checked) drawTabs();
    if (!saved || saved.ticket !== creating?.ticket) return;
    if (saved.error) problem.textContent = `Not created: ${saved.error}.`;
    else open(creating.name).focus();
  }
  function setShellIdle(isIdle) {
    isShellIdle = isIdle;
    draw();
  }
  function recheckErrors() {
    for (const editor of editors.values()) if (editor.errors.length) editor.checkAfter(0);
  }
  const forEach = (act) => () => [...editors.keys()].forEach(act);
  return {
    box,
    show,
    receive,
    open,
    canOpen,
    setShellIdle,
    beforeCommand,
    recheckErrors,
    isEmpty: () => !editors.size,
    saveAll: forEach(save),
    warn: forEach((name) => editors.get(name).warn()),
    close: forEach(remove),
  };
}
