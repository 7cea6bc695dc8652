// The command line. It shows what a control will run and what has run, and accepts typed commands.

import { LineEditor } from "../../terminal_view/line_editor.js";
import { button, listen, make } from "./dom.js";
import { isTableRow } from "./markup.js";
import { isNotebookKey } from "./notebook_keys.js";

// `dock` has the room in which the output opens.
export function createConsole(send, dock) {
  const screen = make("div");
  let onCompleted = null,
    state = null,
    hint = "",
    latestStart = null,
    isCut = false,
    wasAnswered = false;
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
  editor.output.tabIndex = 0;
  const opener = button("", () => (isOpen() && !isCut ? collapse() : expand()), {
    class: "kl-text-link kl-show-output",
  });
  const box = make("div", { class: "kl-console", hidden: "" }, screen, opener);
  listen(screen, "keydown", (event) => {
    if (event.key === "Escape" ? dock.putAway() : !isNotebookKey(event)) event.stopPropagation();
  });
  const isOpen = () => box.hasAttribute("data-open");
  // Beside a task's files, the last rows are always in sight, and only typing opens more.
  const hasFixedRows = () => box.matches("[data-layout=files] *");
  const scrollToEnd = () => editor.output.scrollTo(0, editor.output.scrollHeight);
  // Returns false if the output was not open.
  function collapse() {
    if (!isOpen()) return false;
    box.removeAttribute("data-open");
    const active = document.activeElement;
    dock.setRaised(false);
    if (active === editor.output || (active === opener && opener.hidden)) editor.focus();
    return true;
  }
  function expand(mayCover = true) {
    box.setAttribute("data-open", "");
    dock.setRaised(mayCover);
    scrollToEnd();
  }
  // Ask for the height of the latest output. Earlier ones are above it.
  function fit(isRaised) {
    const { output } = editor;
    const wasAtEnd = output.scrollHeight - output.scrollTop - output.clientHeight < 2;
    const [first, last] = [latestStart, output.lastChild].map((one) =>
      one?.getBoundingClientRect(),
    );
    const needed = first ? Math.ceil(last.bottom - first.top) : 0;
    const scrollBar = output.offsetHeight - output.clientHeight;
    box.style.setProperty("--needed", `${needed + scrollBar}px`);
    // A terminal that already has all the room can only scroll.
    const canRise = !isRaised && !box.matches("[data-only-terminal][data-no-files] *");
    isCut = canRise && needed > output.clientHeight + 2;
    paint();
    if (wasAtEnd || !isRaised) scrollToEnd();
  }
  function resume() {
    editor.input.disabled = false;
    editor.input.focus();
  }
  function paint() {
    if (!state) return;
    // One line of a longer output would mislead, unless it is the error.
    const isLong = state.lines > 1 && !state.preview;
    const isShown = isOpen() || hasFixedRows();
    opener.hidden = !isOpen() && !(isShown ? isCut : isLong);
    const closing = hasFixedRows() ? "Show less" : "Hide output";
    const opening = state.lines > 1 ? `Show ${state.lines} lines` : "Show all";
    opener.textContent = isOpen() && !isCut ? closing : opening;
    const isRepeated = isOpen() && state.lines > 0;
    note.hidden = (isLong || isRepeated) && !hint && !state.preview && !state.error;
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
    editor.input.disabled = !state.accepts_typing || Boolean(state.editor);
    paint();
    // An experiment that names no evidence ends with the output of its own commands.
    const { experiment } = head;
    const isAnswered = Boolean(
      experiment && !experiment.options && (experiment.answer || head.is_over),
    );
    if (isAnswered && !wasAnswered) {
      if (experiment.evidence?.length) collapse();
      else if (state.lines > 1) expand();
    }
    wasAnswered = isAnswered;
  }
  function setHint(text) {
    hint = text ?? "";
    paint();
  }
  function printScreen(text) {
    const errors = new Set(state?.error ? state.error.split("\n") : []);
    const rows = text.match(/[^\n]*\n|[^\n]+/g) ?? [];
    const start = Math.max(rows.length - (state?.lines ?? 0), 0);
    const classify = (row) => {
      if (errors.has(row)) return "kl-command-error";
      return isTableRow(row) ? "kl-table-row" : "";
    };
    const printRows = (part) => {
      for (const row of part) editor.append(row, classify(row.replace("\n", "")));
    };
    editor.clear();
    printRows(rows.slice(0, start));
    const before = editor.output.lastChild;
    printRows(rows.slice(start));
    latestStart = before ? before.nextSibling : editor.output.firstChild;
  }
  function receive(message) {
    if (message.history) editor.history = message.history;
    if (message.screen !== undefined) {
      printScreen(message.screen);
      dock.fit();
      scrollToEnd();
      if (state?.command) editor.remember(state.command);
    }
    // After a change, the picture matters more than the output.
    const mayCover = !message.is_change;
    if (hasFixedRows()) {
      if (message.has_output !== undefined) collapse();
      if (message.has_output && mayCover && isCut && box.contains(document.activeElement)) expand();
    } else if (message.has_output && (state?.preview || (isOpen() && mayCover))) expand();
    else if (message.shows_output) expand(mayCover);
    else if (message.shows_output === false || message.is_change) collapse();
    if (message.completion) onCompleted?.(message.completion);
  }
  // The editor's own handlers would keep a closed view alive.
  function close() {
    screen.onclick = editor.input.oninput = editor.input.onpaste = editor.input.onkeydown = null;
  }
  const propose = (command) => editor.propose(command);
  const output = { isOpen, expand, collapse, fit };
  // Every later line would wait for a completion that has been lost.
  const forgetCompletion = () => onCompleted?.({});
  return { box, output, propose, show, setHint, receive, resume, forgetCompletion, close };
}
