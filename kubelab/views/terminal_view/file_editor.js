// The editor for files and manifests, with line numbers, YAML indentation and marks for errors.
// It has no dependencies, and the workbench, every terminal and the site use it. The text is in a
// transparent textarea, behind which the visible lines are drawn in color, always as text.

const INDENT = "  ";
const CHECK_DELAY_MS = 700;
const DRAWN_LINES = 150;
const ROUNDING_PX = 2;
const YAML_LINE = /^([ -]*)([\w./-]+(?=:(?: |$)))?(.*?)((?<!\S)#[^"']*|(?<=^ *)#.*)?$/s;
const KEYS_HELP = "Tab indents, and Shift+Tab unindents. To leave, press Escape and then Tab.";

export const isYamlFile = (path) => /\.ya?ml$/.test(path);

// Return the indentation of the line that follows some YAML.
export function indentAfter(line) {
  const depth = " ".repeat(line.match(/^ *(- +)*/)[0].length);
  const code = line.replace(/(^|\s)#.*/, "").trimEnd();
  if (/:( +[|>][+-]?)?$/.test(code)) return depth + INDENT;
  return /: /.test(code) ? depth : line.match(/^[ \t]*/)[0];
}

function addPart(parent, tag, className, textContent = "") {
  return parent.appendChild(Object.assign(document.createElement(tag), { className, textContent }));
}

export class FileEditor {
  // `check(text)` asks for the errors of YAML, or of any text while `isChecked` is set. The caller
  // passes them to `showErrors`.
  constructor(parent, { check, onSave, onChange }) {
    Object.assign(this, { check, onSave, errors: [], isYaml: false, isLeaving: false });
    this.root = addPart(parent, "div", "ke");
    const sheet = addPart(this.root, "div", "ke-sheet");
    this.lines = addPart(sheet, "div", "ke-lines");
    this.lines.ariaHidden = "true";
    this.input = addPart(sheet, "textarea", "ke-text");
    Object.assign(this.input, { spellcheck: false, autocapitalize: "off", wrap: "off" });
    this.input.setAttribute("autocorrect", "off");
    this.input.setAttribute("aria-label", "File contents");
    this.input.setAttribute("aria-description", KEYS_HELP);
    this.problems = addPart(this.root, "div", "ke-problems");
    this.problems.role = "status";
    this.problems.onclick = ({ target }) => this.goTo(Number(target.dataset.line));
    this.input.onscroll = () => this.draw();
    this.input.onkeydown = (event) => this.onKey(event);
    this.input.oninput = () => {
      // The marks would be on the wrong lines until the next check.
      this.errors = [];
      this.draw();
      this.checkAfter(CHECK_DELAY_MS);
      onChange?.();
    };
  }

  get text() {
    return this.input.value;
  }

  open(text, isYaml) {
    Object.assign(this, { isYaml, isLeaving: false });
    this.input.value = text;
    this.input.setSelectionRange(0, 0);
    this.input.scrollTo(0, 0);
    this.showErrors({ text: this.text, errors: [] });
    this.checkAfter(text ? 0 : null);
  }

  focus() {
    this.input.focus({ preventScroll: true });
  }

  // A delay of null only cancels the check that is due.
  checkAfter(delay) {
    clearTimeout(this.timer);
    if ((this.isYaml || this.isChecked) && delay !== null)
      this.timer = setTimeout(() => this.check(this.text), delay);
  }

  // Each error is a line, or 0, and a message. Returns false if the text has changed meanwhile.
  showErrors({ text, errors }) {
    if (text !== this.text) return false;
    const height = this.input.clientHeight;
    this.errors = errors;
    this.problems.replaceChildren();
    for (const [line, message] of errors) {
      const label = line ? `Line ${line}: ${message}` : message;
      addPart(this.problems, "button", "ke-problem", label).dataset.line = line;
    }
    if (this.input.clientHeight < height) this.revealCaret();
    this.draw();
    return true;
  }

  getLineHeight() {
    return parseFloat(getComputedStyle(this.input).lineHeight) || 1;
  }

  goTo(line) {
    if (!line) return;
    const end = this.text.split("\n", line).join("\n").length;
    this.input.setSelectionRange(end, end);
    this.focus();
    this.input.scrollTo(0, line * this.getLineHeight() - this.input.clientHeight / 3);
  }

  draw() {
    const { scrollTop, scrollLeft, offsetWidth, clientWidth } = this.input;
    const height = this.getLineHeight();
    const first = Math.floor(scrollTop / height);
    this.lines.style.top = `${first * height - scrollTop}px`;
    this.lines.style.textIndent = `${-scrollLeft}px`;
    // The ellipsis has to stay clear of the scroll bar, and of a line that ends right at the edge.
    this.lines.style.right = `${offsetWidth - clientWidth - ROUNDING_PX}px`;
    this.lines.replaceChildren();
    const visible = this.text.split("\n", first + DRAWN_LINES).slice(first);
    for (const [at, text] of visible.entries()) {
      const number = first + at + 1;
      const isWrong = this.errors.some(([line]) => line === number);
      const row = addPart(this.lines, "div", isWrong ? "ke-wrong" : "");
      row.dataset.line = number;
      const parts = this.isYaml && text.length < 500 ? text.match(YAML_LINE).slice(1) : [text];
      for (const [index, name] of ["", "ke-key", "", "ke-comment"].entries())
        if (parts[index]) addPart(row, "span", name, parts[index]);
    }
  }

  // Only `execCommand` keeps the browser's undo history.
  replace(start, end, text) {
    if (this.text.slice(start, end) === text) return;
    this.input.setSelectionRange(start, end);
    if (document.execCommand(text ? "insertText" : "delete", false, text)) return;
    this.input.setRangeText(text, start, end, "end");
    this.input.oninput();
  }

  shiftLines(lineStart, isBack) {
    const { selectionStart: start, selectionEnd: end } = this.input;
    const last = end > start && this.text[end - 1] === "\n" ? end - 1 : end;
    const old = this.text.slice(lineStart, last + this.text.slice(last).search(/$/m));
    const text = isBack ? old.replace(/^( {1,2}|\t)/gm, "") : old.replace(/^(?=.)/gm, INDENT);
    this.replace(lineStart, lineStart + old.length, text);
    const moved = Math.max(lineStart, end + text.length - old.length);
    this.input.setSelectionRange(start === end ? moved : lineStart, moved);
  }

  onKey(event) {
    const { key, shiftKey } = event;
    if (event.isComposing || key === "Shift") return;
    const isLeaving = this.isLeaving;
    this.isLeaving = key === "Escape";
    if (this.input.readOnly || (key === "Tab" && isLeaving)) return;
    const { selectionStart: start, selectionEnd: end } = this.input;
    const lineStart = this.text.slice(0, start).lastIndexOf("\n") + 1;
    const before = this.text.slice(lineStart, start);
    if (event.altKey && key !== "Enter") return;
    if (event.ctrlKey || event.metaKey) {
      // A notebook would take these keys, and run the cell again or save itself.
      if (key === "Enter" || key === "s") this.onSave();
      else if (key.toLowerCase() === "z") document.execCommand(shiftKey ? "redo" : "undo");
      else return;
    } else if (key === "Tab" && (shiftKey || start < end)) this.shiftLines(lineStart, shiftKey);
    else if (key === "Tab") this.replace(start, end, INDENT);
    else if (key === "Enter")
      this.replace(start, end, `\n${this.isYaml ? indentAfter(before) : before.match(/^\s*/)[0]}`);
    else if (key === "Backspace" && start === end && /^( {2})+$/.test(before))
      this.replace(start - INDENT.length, end, "");
    else if (key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    if (key === "Enter") this.revealCaret();
  }

  revealCaret() {
    const { selectionEnd, clientHeight, scrollTop } = this.input;
    const line = this.text.slice(0, selectionEnd).split("\n").length;
    this.input.scrollTo(0, Math.max(scrollTop, (line + 1) * this.getLineHeight() - clientHeight));
  }

  // The handlers would keep a closed view alive.
  close() {
    this.checkAfter(null);
    this.problems.onclick = this.input.onscroll = this.input.onkeydown = this.input.oninput = null;
  }
}
