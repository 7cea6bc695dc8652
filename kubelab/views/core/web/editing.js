// The panel that holds the editor, below the picture or beside it.

import { FileEditor } from "../../terminal_view/file_editor.js";
import { button, focusStep, make } from "./dom.js";
import { renderTask } from "./markup.js";

const ENDED = "Another action has ended this edit. Open the file again to go on with your text.";

// `kubectl edit` invents a new file name each time, so its draft belongs to the object's UID.
const getDraftKey = ({ title, text }) =>
  (title.includes("/kubectl-edit-") && text.match(/^ {2}uid: .*/m)?.[0]) || title;

export function createEditorPanel(root, send, onResize) {
  const title = make("b");
  const buttons = make("span", { class: "kl-controls" });
  const note = make("div", { class: "kl-editor-note", role: "alert" });
  const task = make("div", { class: "kl-editor-task", tabindex: "0" });
  const body = make("div", { class: "kl-editor-body" }, task);
  const box = make("div", {
    class: "kl-editor",
    role: "group",
    "aria-label": "Editor",
    hidden: "",
  });
  box.append(make("div", { class: "kl-editor-bar" }, title, buttons), note, body);
  // The unsaved texts that had to make way for another one.
  const drafts = new Map();
  let current = null,
    original = "",
    onChecked = null;
  const check = (text) => send({ command: "check", text, name: current.name });
  const editor = new FileEditor(body, {
    check,
    onSave: () => buttons.querySelector("[data-submit]")?.click(),
    onChange() {
      onChecked = null;
      if (!current.isEnded) note.replaceChildren();
    },
  });
  editor.input.dataset.type = "area";
  const isChanged = () => current && editor.text !== original;
  function close() {
    const hadFocus = box.contains(document.activeElement);
    current = onChecked = null;
    editor.open("", false);
    buttons.replaceChildren();
    box.hidden = true;
    onResize();
    if (!hadFocus) return;
    focusStep(root);
    root.scrollIntoView({ block: "nearest" });
  }
  // `actions` has a function of the text for each button. Ctrl+S uses the first.
  function open(file, actions) {
    if (isChanged()) drafts.set(getDraftKey(current), editor.text);
    current = file;
    onChecked = null;
    original = file.text.replace(/\r\n?/g, "\n");
    title.textContent = file.title;
    note.replaceChildren();
    task.replaceChildren(...(file.task ? renderTask(file.task) : []));
    const cancel = () => {
      close();
      if (!file.isEnded) file.onCancel?.();
    };
    const own = Object.entries(actions).map(([text, act]) => button(text, () => act(editor.text)));
    own[0].dataset.submit = "";
    own.at(-1).dataset.style = "primary";
    buttons.replaceChildren(button("Cancel", cancel), ...own);
    box.hidden = false;
    editor.input.dataset.input = "text";
    editor.open(drafts.get(getDraftKey(file)) ?? file.text, file.isYaml);
    drafts.delete(getDraftKey(file));
    onResize();
    editor.focus();
    // A stored object begins with many lines that are rarely edited.
    if (/^ {2}uid: /m.test(file.text)) editor.goTo(file.text.split("\n").indexOf("spec:") + 1);
    box.scrollIntoView({ block: "nearest" });
  }
  // The command that waited for the file is gone, but what the user has typed stays.
  function end() {
    if (!isChanged()) return close();
    current.isEnded = true;
    note.textContent = ENDED;
    buttons.replaceChildren(buttons.firstChild);
  }
  // Go to the first error, or call a function if no line has one.
  function ifValid(act) {
    onChecked = act;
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
  const showRefusal = (text) => ifValid(() => editor.errors.length || note.replaceChildren(text));
  const isOpen = (name) => Boolean(current) && current.name === name;
  return { box, editor, title, open, close, end, isOpen, ifValid, showErrors, showRefusal };
}
