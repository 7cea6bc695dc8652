// The panel that holds the editor, below the picture or beside it.

import { DraftEditor } from "../../terminal_view/draft_editor.js";
import { button, focusStep, make } from "./dom.js";

export function createEditorPanel(root, connection, onResize, launch) {
  const title = make("b");
  const buttons = make("span", { class: "kl-controls" });
  const note = make("div", { class: "kl-editor-note", role: "alert" });
  const body = make("div", { class: "kl-editor-body" });
  const box = make("div", {
    class: "kl-editor",
    role: "group",
    "aria-label": "Editor",
    "data-has-notice": "",
    hidden: "",
  });
  box.append(make("div", { class: "kl-editor-bar" }, title, buttons), note, body);
  // What to do after each request that has no outcome yet, by ticket.
  const followUps = new Map();
  let current = null,
    onChecked = null;
  const check = (text) =>
    connection.send({ command: "check", text, name: current.name }, !onChecked);
  const editor = new DraftEditor(body, {
    launch,
    check,
    onSave: () => buttons.querySelector("[data-submit]")?.click(),
    onChange() {
      onChecked = null;
      note.replaceChildren();
    },
  });
  editor.input.dataset.type = "area";
  const renderDownload = () => button("Download", () => editor.download());
  function close() {
    const hadFocus = box.contains(document.activeElement);
    current = onChecked = null;
    followUps.clear();
    editor.leave();
    buttons.replaceChildren();
    box.hidden = true;
    onResize();
    if (!hadFocus) return;
    focusStep(root);
    root.scrollIntoView({ block: "nearest" });
    // In a view that is taller than the window, the result of the edit is in the headline.
    for (const part of [".kl-sentence", ".kl-header"])
      root.querySelector(part)?.scrollIntoView({ block: "nearest" });
  }
  // `actions` has a function for each button. Ctrl+S uses the first. A text without a `path` is
  // only there to be read.
  function open(file, actions) {
    current = file;
    onChecked = null;
    title.textContent = file.title;
    note.replaceChildren();
    const own = Object.entries(actions).map(([text, act]) => button(text, () => act()));
    own[0].dataset.submit = "";
    own.at(-1).dataset.style = "primary";
    buttons.replaceChildren(
      ...(file.path ? [renderDownload(), button("Cancel", file.onCancel)] : []),
      ...own,
    );
    box.hidden = false;
    editor.input.dataset.input = "text";
    editor.leave();
    editor.isChecked = Boolean(file.isChecked);
    if (file.path) editor.edit({ ...file, task: file.taskKey });
    else editor.open(file.text, false);
    onResize();
    editor.focus();
    // A stored object begins with many lines that are rarely edited.
    if (/^ {2}uid: /m.test(file.text)) editor.goTo(file.text.split("\n").indexOf("spec:") + 1);
    box.scrollIntoView({ block: "nearest" });
  }
  // The command that waited for the file is gone, but what the user has typed stays.
  function end() {
    if (editor.end()) close();
    else buttons.replaceChildren(renderDownload(), button("Close", close));
  }
  // Return the fields of a request to save or discard. Once it is confirmed, the panel closes.
  function request(isSaving, onClosed) {
    const fields = editor.request(isSaving);
    followUps.set(fields.ticket, onClosed);
    return fields;
  }
  function settle(outcome) {
    const onClosed = followUps.get(outcome.ticket);
    if (!editor.settle(outcome)) return;
    close();
    onClosed?.();
  }
  // Go to the first error, or show the refusal's own text if the check finds none.
  function showRefusal(text) {
    onChecked = () => editor.errors.length || note.replaceChildren(text);
    editor.checkAfter(null);
    check(editor.text);
  }
  function showErrors(result) {
    const act = onChecked;
    if (!current || !editor.showErrors(result)) return;
    onChecked = null;
    const first = result.errors.find(([line]) => line);
    if (act && first) editor.goTo(first[0]);
    else act?.();
  }
  const isOpen = (name) => Boolean(current) && current.name === name;
  return {
    box,
    editor,
    title,
    open,
    close,
    end,
    request,
    settle,
    isOpen,
    showErrors,
    showRefusal,
  };
}
