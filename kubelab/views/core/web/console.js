// The command line. It shows what a control will run and what has run, and accepts typed commands.

import { LineEditor } from "../../terminal_view/line_editor.js";
import { listen, make } from "./dom.js";
import { isNotebookKey } from "./notebook_keys.js";

const MARKED_ROWS = 20;

export function createConsole(send) {
  const screen = make("div");
  let onCompleted = null,
    state = null,
    hint = "";
  const editor = new LineEditor(screen, {
    send: (kind, text) => send({ command: "type", kind, text }),
    complete: (text) =>
      new Promise((resolve) => {
        onCompleted = resolve;
        send({ command: "complete", text });
      }),
  });
  const line = make("span", { class: "kl-command" });
  const note = make("span", { class: "kl-command-note", role: "status" });
  const overlay = make("div", { class: "kl-command-row" }, line, note);
  editor.input.after(overlay);
  editor.input.placeholder = " ";
  const box = make("div", { class: "kl-console", hidden: "" }, screen);
  listen(screen, "keydown", (event) => {
    if (event.key === "Escape") collapse();
    else if (!isNotebookKey(event)) event.stopPropagation();
  });
  // The output floats above the picture until Escape or a click elsewhere.
  const collapse = () => box.removeAttribute("data-open");
  function expand() {
    box.setAttribute("data-open", "");
    editor.output.scrollTop = editor.output.scrollHeight;
  }
  function paint() {
    if (!state) return;
    const [text, remark] = hint
      ? [hint, "will run"]
      : state.preview
        ? [state.preview, "not run yet"]
        : [state.command, state.output];
    const invitation = state.accepts_typing ? "Type a command" : "";
    line.textContent = text.replace(/\s*\n\s*/g, " ↵ ") || invitation;
    screen.title = text;
    if (note.textContent !== remark) note.textContent = remark;
    note.classList.toggle("kl-command-error", Boolean(state.error) && remark === state.output);
    overlay.dataset.shows = hint ? "hint" : text ? "command" : "invitation";
  }
  function show(head) {
    state = head.console;
    box.hidden = !state;
    if (!state) return;
    editor.show({ prompt: state.prompt });
    editor.input.disabled = !state.accepts_typing;
    paint();
  }
  function setHint(text) {
    hint = text ?? "";
    paint();
  }
  // Only the last rows are marked, because each part that is printed makes the page measure itself.
  function printScreen(text) {
    const errors = state?.error ? state.error.split("\n") : [];
    const rows = text.match(/[^\n]*\n|[^\n]+/g) ?? [];
    editor.clear();
    editor.print(rows.slice(0, -MARKED_ROWS).join(""));
    for (const row of rows.slice(-MARKED_ROWS)) {
      const className = row.startsWith("kubelab: ") ? "kl-command-remark" : "";
      editor.print(row, errors.includes(row.replace("\n", "")) ? "kl-command-error" : className);
    }
  }
  function receive(message) {
    if (message.screen !== undefined) {
      printScreen(message.screen);
      if (state?.command) editor.remember(state.command);
    }
    if (message.shows_output !== undefined) (message.shows_output ? expand : collapse)();
    if (message.completion) onCompleted?.(message.completion);
  }
  // The editor's own handlers would keep a closed view alive.
  function close() {
    screen.onclick = editor.input.oninput = editor.input.onpaste = editor.input.onkeydown = null;
  }
  return { box, show, setHint, receive, expand, collapse, close };
}
