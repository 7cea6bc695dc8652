// A terminal's screen and command line, with history, completion and readline's common keys.
// It has no dependencies, and every terminal in a notebook or on the site uses it. The shell runs in
// Python, which echoes each line. Output is always inserted as text, never as HTML.

const MAX_SCREEN_LENGTH = 200000;
const ECHOED_PROMPT = /^(\w+@[\w.-]+:\S*?[$#] )/m;

export class LineEditor {
  // `send(kind, ...arguments)` calls `feed`, `interrupt` or `end_input` of the terminal session.
  // `complete(line)` resolves to `{start, candidates}`.
  // `classify(line)` returns the class for a line of output.
  constructor(parent, { send, complete, classify = () => "" }) {
    Object.assign(this, { parent, send, complete, classify, queue: Promise.resolve() });
    Object.assign(this, { history: [], recalled: 0, draft: "", completion: null, length: 0 });
    parent.classList.add("kt-screen");
    parent.innerHTML = `<pre class="kt-output" role="log"></pre>
      <div class="kt-line"><span class="kt-prompt"></span><textarea class="kt-input" rows="1"
      aria-label="Command line" spellcheck="false" autocapitalize="off" autocorrect="off"
      autocomplete="off"></textarea></div>`;
    [this.output, this.prompt, this.input] = parent.querySelectorAll("pre, span, textarea");
    parent.onclick = () => getSelection().isCollapsed && this.focus();
    this.input.oninput = () => this.fitInput();
    this.input.onpaste = (event) => {
      event.preventDefault();
      // As in bash, pasted lines wait for Enter.
      const text = event.clipboardData.getData("text/plain").replace(/\r\n?/g, "\n");
      const { selectionStart, selectionEnd } = this.input;
      this.edit(selectionStart, selectionEnd, text.replace(/\n$|[^\P{Cc}\n\t]/gu, ""));
    };
    this.input.onkeydown = (event) => {
      const action = !event.isComposing && this.findAction(event);
      if (!action) return;
      event.preventDefault();
      action();
    };
  }

  // Put a command at the prompt, where it waits for Enter.
  propose(command) {
    this.input.value = command;
    this.fitInput();
    this.input.focus();
  }

  focus() {
    this.input.focus({ preventScroll: true });
  }

  // Inputs reach the shell in order, even if one of them has to wait for Python.
  enqueue(action) {
    this.queue = this.queue.then(action).catch(console.warn);
    return this.queue;
  }

  // Run a command as if it had been typed, and keep what the user is typing.
  run(command) {
    this.remember(command);
    return this.enqueue(() => this.send("feed", command));
  }

  // Show an update from the terminal session.
  show({ output, clear, prompt }) {
    if (clear) this.clear();
    if (this.prompt.textContent !== (prompt ?? "")) this.prompt.textContent = prompt ?? "";
    if (output) this.print(output);
  }

  // Print a remark of the page's own.
  note(text) {
    this.print(`${text}\n`, "kt-remark");
  }

  clear() {
    this.output.replaceChildren();
    this.length = 0;
  }

  print(text, className = "") {
    const { parent } = this;
    const wasAtEnd = parent.scrollHeight - parent.scrollTop - parent.clientHeight < 40;
    for (const line of text.slice(-MAX_SCREEN_LENGTH).split(/^/m))
      this.append(line, className || this.classify(line));
    if (wasAtEnd) this.scrollToEnd();
  }

  // Unlike `print`, this does not make the page measure itself.
  append(text, className) {
    const { output } = this;
    for (const [at, part] of text.slice(-MAX_SCREEN_LENGTH).split(ECHOED_PROMPT).entries()) {
      if (!part) continue;
      const span = output.appendChild(document.createElement("span"));
      Object.assign(span, { className: at % 2 ? "kt-prompt" : className, textContent: part });
      this.length += part.length;
    }
    while (this.length > 2 * MAX_SCREEN_LENGTH) {
      this.length -= output.removeChild(output.firstChild).textContent.length;
    }
  }

  scrollToEnd() {
    this.parent.scrollTo(0, this.parent.scrollHeight);
  }

  fitInput() {
    this.input.style.height = "0";
    this.input.style.height = `${this.input.scrollHeight}px`;
    this.scrollToEnd();
  }

  edit(start, end, text = "") {
    this.input.setRangeText(text, start, end, "end");
    this.fitInput();
  }

  // Return what a key does, or a false value to leave the key to the browser.
  findAction({ key, ctrlKey, altKey, shiftKey, metaKey }) {
    if (shiftKey || metaKey) return null;
    const { value, selectionStart: at, selectionEnd } = this.input;
    const [before, after] = [value.slice(0, at), value.slice(at)];
    const move = (to) => () => this.input.setSelectionRange(to, to);
    const cut = (start, end) => () => this.edit(start, end);
    const lineStart = before.lastIndexOf("\n") + 1;
    const lineEnd = at + after.search(/$/m);
    const wordStart = before.trimEnd().replace(/\s/g, " ").lastIndexOf(" ") + 1;
    const next = at + after.match(/^.?/su)[0].length;
    // The arrows move between the lines of a paste, until it has been run.
    const recalls = !value.includes("\n") || value === this.history.at(-this.recalled);
    const actions = {
      Enter: () => this.submit(),
      // On an empty line, Tab moves the focus as usual, so the keyboard is never trapped.
      Tab: value.trim() && (() => this.completeLine(before)),
      ArrowUp: recalls && (() => this.recall(1)),
      ArrowDown: recalls && (() => this.recall(-1)),
      "Ctrl-p": () => this.recall(1),
      "Ctrl-n": () => this.recall(-1),
      Home: move(lineStart),
      End: move(lineEnd),
      "Ctrl-a": move(lineStart),
      "Ctrl-e": move(lineEnd),
      "Ctrl-b": move(before.replace(/.$/su, "").length),
      "Ctrl-f": move(next),
      "Alt-b": move(wordStart),
      "Alt-f": move(at + after.match(/^\s*\S*/)[0].length),
      "Ctrl-u": cut(0, at),
      "Ctrl-k": cut(at, value.length),
      "Ctrl-w": cut(wordStart, at),
      "Alt-Backspace": cut(wordStart, at),
      "Ctrl-l": () => this.clear(),
      "Ctrl-d": value ? cut(at, next) : () => this.enqueue(() => this.send("end_input")),
      "Ctrl-c": at === selectionEnd && getSelection().isCollapsed && (() => this.interrupt()),
    };
    return actions[`${ctrlKey ? "Ctrl-" : ""}${altKey ? "Alt-" : ""}${key}`];
  }

  // Empty the command line, and return its text.
  takeLine() {
    const line = this.input.value;
    Object.assign(this, { completion: null, recalled: 0 });
    this.edit(0, line.length);
    return line;
  }

  submit() {
    const { completion } = this;
    const line = this.takeLine();
    if (!completion || !line.startsWith(completion.typed)) return this.run(line);
    // Enter was pressed before the answer to Tab arrived.
    return this.enqueue(() => {
      const command = completion.text + line.slice(completion.typed.length);
      this.remember(command);
      return this.send("feed", command);
    });
  }

  interrupt() {
    this.takeLine();
    this.enqueue(() => this.send("interrupt"));
  }

  remember(command) {
    if (command.trim() && command !== this.history.at(-1)) this.history.push(command);
    this.scrollToEnd();
  }

  recall(direction) {
    if (!this.recalled) this.draft = this.input.value;
    this.recalled = Math.max(0, Math.min(this.recalled + direction, this.history.length));
    const text = this.recalled ? this.history.at(-this.recalled) : this.draft;
    this.edit(0, this.input.value.length, text);
  }

  // Insert the longest common prefix, or list the candidates if there is nothing to insert.
  completeLine(typed) {
    const completion = { typed, text: typed };
    this.completion = completion;
    this.enqueue(async () => {
      const { start, candidates = [] } = await this.complete(typed);
      let word = candidates[0] ?? "";
      for (const each of candidates) while (!each.startsWith(word)) word = word.slice(0, -1);
      if (candidates.length === 1 && !/[/=]$/.test(word)) word += " ";
      // Python counts characters, not UTF-16 code units.
      const text = [...typed].slice(0, start).join("") + word;
      if (text.length > typed.length) completion.text = text;
      else if (candidates.length) this.note(candidates.slice(0, 200).join("  "));
      if (this.completion !== completion) return;
      this.completion = null;
      const head = this.input.value.slice(0, this.input.selectionStart);
      if (head.startsWith(typed))
        this.edit(0, head.length, completion.text + head.slice(typed.length));
    });
  }
}
