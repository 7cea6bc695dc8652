// The Editor tab. It edits the files in the terminal's home directory and saves them as you type.
// It also stands in for vi, nano and the editor of `kubectl edit`, which wait until it is closed.
import { byId, element } from "./dom.mjs";
import { FileEditor, isYamlFile } from "./file_editor.mjs";

export const HOME = "/home/learner/";
const SAVE_DELAY_MS = 500;
const MAX_DROPPED_BYTES = 1e6;

async function readText(file) {
  if (file.size > MAX_DROPPED_BYTES) throw new RangeError("the file is too large");
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.slice(0, 2).join()];
  const text = new TextDecoder(encoding ?? "utf-8", { fatal: true }).decode(bytes);
  return text.replaceAll("\r\n", "\n");
}

export class Editor {
  constructor({ cluster, send, apply }) {
    Object.assign(this, { cluster, send, path: "", request: null, unsaved: false });
    this.view = new FileEditor(byId("editor"), {
      check: (text) => this.validate(text),
      onSave: () => (this.request ? this.close(this.text) : this.save()),
      onChange: () => {
        this.unsaved = !this.request;
        clearTimeout(this.timer);
        this.timer = setTimeout(() => this.save(), SAVE_DELAY_MS);
      },
    });
    byId("file").onchange = () => this.open(byId("file").value);
    byId("apply").onclick = () => this.save().then(() => apply(this.path));
    byId("save").onclick = () => this.close(this.text);
    byId("cancel").onclick = () => this.close(null);
    byId("new-file").onsubmit = (event) => {
      event.preventDefault();
      this.create(event.target.elements.name.value.trim());
      event.target.reset();
    };
    byId("editor").addEventListener("focusout", () => this.save());
    byId("editor").addEventListener("drop", (event) => this.onDrop(event));
  }

  // Insert the text of dropped files at the cursor.
  async onDrop(event) {
    const files = [...event.dataTransfer.files];
    if (!files.length) return;
    event.preventDefault();
    const { input, isYaml } = this.view;
    if (input.readOnly) return;
    const texts = await Promise.all(files.map(readText)).catch(() => null);
    byId("problem").textContent = texts ? "" : "Drop a UTF-8 or UTF-16 text file of at most 1 MB.";
    if (!texts) return;
    const text = texts.join(isYaml ? "\n---\n" : "\n");
    this.view.focus();
    this.view.replace(input.selectionStart, input.selectionEnd, text);
  }

  get text() {
    return this.view.text;
  }

  display(path, doc) {
    this.view.open(doc, isYamlFile(path));
    this.view.input.readOnly = !path;
    byId("problem").textContent = "";
  }

  // Show a file, or the default one if it does not exist. This also picks up changes by commands.
  async open(wanted = this.path) {
    // Until the file has arrived, Apply would apply the previous one, or none.
    if (!wanted || wanted !== this.path) byId("apply").disabled = true;
    await this.save();
    const { files, path, text, error } = await this.cluster.ask("files", { path: wanted });
    if (this.request || this.unsaved) return;
    if (error) {
      byId("problem").textContent = error;
      return;
    }
    byId("file").replaceChildren(...files.map((name) => element("option", {}, name)));
    byId("file").value = path;
    byId("apply").disabled = !isYamlFile(path);
    if (path !== this.path || text !== this.text) this.display(path, text);
    if (!path) byId("problem").textContent = "There are no files yet. Enter a name to create one.";
    this.path = path;
  }

  async create(path) {
    if (!path) return;
    await this.save();
    const { files } = await this.cluster.ask("files");
    if (!files.includes(path)) await this.send("write_file", HOME + path, "");
    await this.open(path);
    this.view.focus();
  }

  async save() {
    if (!this.unsaved) return;
    this.unsaved = false;
    await this.send("write_file", HOME + this.path, this.text);
  }

  // Mark the errors of a manifest on their lines.
  async validate(text) {
    const reply = await this.cluster.ask("validate", { text });
    const errors = reply.error ? [[0, reply.error]] : reply.map((one) => [one.line, one.text]);
    this.view.showErrors({ text, errors });
  }

  // Start or stop editing for a command. `request` has a path and a text, or is null.
  follow(request) {
    this.request = request;
    byId("file-tools").hidden = Boolean(request);
    byId("request-tools").hidden = !request;
    if (!request) return;
    byId("request-path").textContent = request.path.replace(HOME, "");
    this.display(request.path, request.text);
  }

  close(text) {
    this.onClose();
    this.follow(null);
    this.send("close_editor", text);
  }
}
