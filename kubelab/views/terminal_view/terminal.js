// A terminal for a notebook: the command line, a file editor, a preview and the cluster's clock.

import { isTableRow } from "../core/web/markup.js";
import { isNotebookKey, keepKeys } from "../core/web/notebook_keys.js";
import { DraftEditor } from "./draft_editor.js";
import { LineEditor } from "./line_editor.js";

export const TICK_MS = 500;
const MESSAGE_TYPES = { feed: "line", interrupt: "interrupt", end_input: "end" };
const NO_APP = "<p style='font-family:sans-serif'>No app is reachable yet. Expose one first.</p>";
const LAYOUT = `
<div class="kt-bar">
  <button type="button" class="kt-show-screen" aria-pressed="true">Terminal</button>
  <button type="button" class="kt-show-preview" aria-pressed="false">Preview</button>
  <span class="kt-note"></span>
  <button type="button" class="kt-stop" hidden>Ctrl-C</button>
  <span class="kt-clock" title="The cluster's time"></span>
  <select class="kt-speed" aria-label="Speed of simulated time">
    <option value="0">Paused</option><option value="1" selected>1×</option>
    <option value="10">10×</option><option value="60">60×</option>
  </select>
</div>
<div class="kt-pane kt-screen"></div>
<div class="kt-pane kt-editor" data-has-notice hidden>
  <div class="kt-bar">
    <span class="kt-note kt-path"></span>
    <button type="button" class="kt-download">Download</button>
    <button type="button" class="kt-save" title="Ctrl-S">Save and close</button>
    <button type="button" class="kt-quit">Discard</button>
  </div>
</div>
<div class="kt-pane kt-preview" hidden>
  <div class="kt-bar">
    <input class="kt-address" aria-label="Address" placeholder="http://localhost:8080/">
    <datalist class="kt-urls"></datalist>
    <button type="button" class="kt-load">Load</button>
  </div>
  <iframe class="kt-frame" sandbox="" title="The app's page"></iframe>
</div>`;

export class Terminal {
  // `post(message)` sends a message to Python (see `TerminalView.handle`), and the reply goes to
  // `receive`. It returns false if the kernel is lost. If the terminal has a clock, call `tick`
  // every TICK_MS. The editor keeps its drafts under `launch`.
  constructor(element, post, { hasClock = true, launch } = {}) {
    Object.assign(this, { post, hasClock });
    this.root = element.appendChild(document.createElement("div"));
    this.root.className = "kl kt";
    this.root.innerHTML = LAYOUT;
    this.lineEditor = new LineEditor(this.find("screen"), {
      send: (kind, text = "") => this.send(MESSAGE_TYPES[kind], { text }),
      complete: (text) =>
        new Promise((resolve) => {
          this.onCompleted = resolve;
          this.send("complete", { text });
        }),
      classify: (line) => (isTableRow(line) ? "kl-table-row" : ""),
    });
    this.fileEditor = new DraftEditor(this.find("editor"), {
      launch,
      check: (text) => this.send("check", { text }),
      onSave: () => this.closeEditor("save"),
    });
    this.fileEditor.input.classList.add("kt-text");
    this.find("speed").hidden = !hasClock;
    this.isBusy = false;
    // The file that the last reply asked to edit, with its task, as JSON.
    this.edited = "";
    // The number of messages without a reply. While a cell runs, ticks must not pile up.
    this.pending = 0;
    this.find("urls").id = `kt-${Math.random().toString(36).slice(2)}`;
    this.find("address").setAttribute("list", this.find("urls").id);
    this.addListeners();
  }

  find(name) {
    return this.root.querySelector(`.kt-${name}`);
  }

  send(type, fields = {}) {
    this.pending += 1;
    if (this.post({ type, ...fields }) === false) this.fileEditor.warn();
  }

  // Stop waiting for replies that may have been lost, because they hold up the clock and the keys.
  forgetRequests() {
    this.pending = 0;
    this.onCompleted?.({});
  }

  addListeners() {
    const loadPage = () => this.send("page", { text: this.find("address").value });
    const clicks = {
      "show-screen": () => this.showPane(this.fileEditor.file ? "editor" : "screen"),
      "show-preview": () => {
        this.showPane("preview");
        loadPage();
      },
      load: loadPage,
      stop: () => {
        this.lineEditor.interrupt();
        this.lineEditor.focus();
      },
      download: () => this.fileEditor.download(),
      save: () => this.closeEditor("save"),
      quit: () => this.closeEditor("quit"),
    };
    for (const [name, action] of Object.entries(clicks)) this.find(name).onclick = action;
    this.find("address").onkeydown = (event) => {
      if (event.key === "Enter" && !isNotebookKey(event)) loadPage();
    };
    keepKeys(this.root);
  }

  showPane(name) {
    const hadFocus = this.root.contains(document.activeElement);
    for (const pane of ["screen", "editor", "preview"]) this.find(pane).hidden = pane !== name;
    this.find("show-screen").setAttribute("aria-pressed", name !== "preview");
    this.find("show-preview").setAttribute("aria-pressed", name === "preview");
    const field = { screen: "input", editor: "text", preview: "address" }[name];
    if (hadFocus) this.find(field).focus({ preventScroll: true });
    if (name === "screen") this.lineEditor.scrollToEnd();
  }

  closeEditor(type) {
    this.fileEditor.checkAfter(null);
    if (!this.fileEditor.isEnded) this.send(type, this.fileEditor.request(type === "save"));
    else if (type === "quit") this.leaveEditor();
  }

  leaveEditor() {
    // The next command may open the same file again.
    this.edited = "";
    this.fileEditor.leave();
    this.showPane("screen");
  }

  tick() {
    const speed = Number(this.find("speed").value);
    const isActive = this.isBusy || this.root.contains(document.activeElement);
    const isRunning = speed > 0 && isActive && this.root.isConnected && !document.hidden;
    this.find("note").textContent = speed && !isActive ? "Click the terminal to let time run" : "";
    if (isRunning && !this.pending) this.send("tick", { seconds: (speed * TICK_MS) / 1000 });
  }

  receive(reply) {
    this.pending = Math.max(0, this.pending - 1);
    if (reply.to === "open") {
      this.root.style.setProperty("--rows", reply.rows);
      this.lineEditor.history = [...reply.history];
    }
    this.lineEditor.show(reply);
    this.isBusy = typeof reply.prompt !== "string" && !reply.editor;
    this.find("stop").hidden = !this.isBusy;
    this.find("clock").textContent = reply.clock;
    if (reply.to === "complete") this.onCompleted?.(reply);
    this.showEditor(reply);
    if (reply.checked) this.fileEditor.showErrors(reply.checked);
    this.showPage(reply);
    // A command takes a moment to start, which should not have to wait for the next tick.
    if (reply.to === "line" && this.isBusy && this.hasClock) this.send("tick", { seconds: 0.1 });
  }

  showEditor({ editor, closed, task_key: task }) {
    const { fileEditor } = this;
    if (closed && fileEditor.settle(closed)) this.leaveEditor();
    const edited = editor ? JSON.stringify([editor, task]) : "";
    if (edited === this.edited) return;
    this.edited = edited;
    if (editor) {
      this.find("path").textContent = editor.path;
      this.showPane("editor");
      fileEditor.edit({ ...editor, task });
    } else if (fileEditor.end()) this.leaveEditor();
    this.find("save").hidden = fileEditor.isEnded;
    this.find("quit").textContent = fileEditor.isEnded ? "Close" : "Discard";
  }

  close() {
    this.fileEditor.close();
  }

  showPage({ page, urls }) {
    if (urls) this.find("urls").replaceChildren(...urls.map((url) => new Option(url)));
    if (!page && !urls) return;
    this.find("address").value = page?.url ?? "";
    this.find("frame").srcdoc = page?.html ?? NO_APP;
    this.showPane("preview");
  }
}
