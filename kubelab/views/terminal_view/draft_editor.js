// The editor that every host uses. It keeps its text in the browser until the kernel has confirmed
// a save (see views/core/widgets/editing.py), and offers what the browser has kept of the file.

import { button, make, removeListeners } from "../core/web/dom.js";
import { offerFile } from "../core/web/download.js";
import { createDraftKey, DraftStore, fingerprintText, isSameText } from "./drafts.js";
import { FileEditor, isYamlFile } from "./file_editor.js";

const NOT_KEPT = "This browser's storage is full or blocked. Use Download to keep a copy.";

const formatDraftTime = ({ time }) =>
  new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });

export class DraftEditor extends FileEditor {
  // Without a `launch`, as in the dashboard, nothing is written to the browser's storage.
  constructor(parent, { launch, onChange, ...options }) {
    super(parent, { ...options, onChange: () => this.onInput() });
    Object.assign(this, { launch, onChange, file: null, tickets: new Map() });
    this.privateStore = new DraftStore(false);
    this.status = make("div", { class: "ke-status", role: "status" });
    this.offers = make("div", { class: "ke-offers" });
    this.root.prepend(make("div", { "data-notice": "" }), this.status, this.offers);
    // Another tab may have taken over the draft, and discarded it.
    this.onPageHide = () => this.hasOwnText && this.keep();
    addEventListener("pagehide", this.onPageHide);
  }

  get isChanged() {
    return Boolean(this.file) && !isSameText(this.text, this.file.text);
  }

  // Whether there is unsaved text that the user has worked on in this very editor.
  get hasOwnText() {
    return this.isChanged && this.isTouched;
  }

  // Open a file. `task` names its task and seed. An object of the cluster may hold secrets, and
  // gets a new file name each time, so its draft stays in this editor, under its UID.
  edit({ path, text, task, isObject = path.includes("/kubectl-edit-") }) {
    this.leave();
    const isPersistent = !isObject && typeof this.launch === "string";
    const uid = isObject && text.match(/^ {2}uid: .*/m)?.[0];
    this.store = isPersistent ? new DraftStore(true) : this.privateStore;
    this.scope = { launch: this.launch, task: task || "", path: uid || path };
    this.file = { path, text };
    this.key = createDraftKey();
    const base = fingerprintText(text);
    const draft = this.listOffers().find(
      (one) => !one.isSaved && one.launch === this.launch && one.base === base,
    );
    this.resumed = draft;
    this.time = draft?.time;
    this.open(draft?.text ?? text, isYamlFile(path));
    if (draft) this.say(`This is your unsaved text from ${formatDraftTime(draft)}.`);
    this.drawOffers();
  }

  // Stop editing the file, and keep its draft.
  leave() {
    this.onPageHide();
    Object.assign(this, { file: null, resumed: null, restored: null });
    this.isTouched = this.isEnded = this.hasFailed = false;
    this.tickets.clear();
    this.say("");
    this.offers.replaceChildren();
    this.open("", false);
  }

  say(text) {
    if (this.status.textContent !== text) this.status.textContent = text;
  }

  listRecords() {
    const { task, path } = this.scope;
    return this.store.list().filter((one) => one.task === task && one.path === path);
  }

  listOffers() {
    const isSaved = (one) => isSameText(one.text, this.file.text);
    // The task's folder has this launch's earlier versions.
    const isInFolder = (one) => one.isOnDisk && one.launch === this.launch;
    const others = this.listRecords().filter((one) => one.key !== this.key);
    return others.filter((one) => !isSaved(one) && !isInFolder(one));
  }

  // Delete a record, unless its tab has written more since it was read.
  forget(record) {
    const isCurrent = ({ key, text }) => key === record.key && text === record.text;
    if (record && this.listRecords().some(isCurrent)) this.store.delete(record.key);
  }

  // Write the draft, and return false if it will not outlive the page.
  keep() {
    this.isTouched = true;
    const { key, text, time } = this;
    const base = fingerprintText(this.file.text);
    if (!this.isChanged) this.store.delete(key);
    const isKept = !this.isChanged || this.store.put({ ...this.scope, key, text, base, time });
    if (isKept || !this.store.isPersistent) {
      this.forget(this.resumed);
      this.resumed = null;
    }
    return isKept;
  }

  onInput() {
    this.time = Date.now();
    if (this.file && !this.keep() && this.store.isPersistent) this.say(NOT_KEPT);
    else if (!this.isEnded) this.say("");
    this.onChange?.();
  }

  describeOffer(record) {
    const kind = record.isSaved ? "Text saved on" : "Unsaved text from";
    const start = `${kind} ${formatDraftTime(record)}`;
    if (record.launch !== this.launch) return `${start}, in another session.`;
    const isOutdated = !record.isSaved && record.base !== fingerprintText(this.file.text);
    return isOutdated ? `${start}. The file has changed since.` : `${start}.`;
  }

  // Only one text is offered at a time, to leave the room to the file.
  drawOffers(at = 0) {
    const records = this.listOffers().filter((one) => !isSameText(one.text, this.text));
    const record = records[at % records.length];
    this.offers.replaceChildren();
    if (!record) return;
    const showNext = () => {
      this.drawOffers(at + 1);
      this.offers.querySelector("button")?.focus();
    };
    const place = `${records.indexOf(record) + 1} of ${records.length} ›`;
    const row = make(
      "div",
      {},
      make("span", { text: this.describeOffer(record) }),
      records.length > 1 ? button(place, showNext, { title: "Show the next text" }) : "",
      button("Restore", () => this.restore(record)),
      button("Delete", () => this.deleteOffer(record)),
    );
    this.offers.append(row);
  }

  // The text that makes way becomes an offer in turn. The restored record stays until a save.
  restore(record) {
    if (this.text === this.restored?.text) this.store.delete(this.key);
    else this.keep();
    this.key = createDraftKey();
    this.restored = record;
    this.setText(record.text);
    this.focus();
  }

  // Receive a text whose action has been undone. Once the cluster has moved on, it is only offered.
  takeBack({ text, is_current: isCurrent }) {
    if (!this.file) return;
    if (isCurrent) {
      const { selectionStart } = this.input;
      if (!isSameText(text, this.text)) this.restore({ text });
      this.input.setSelectionRange(selectionStart, selectionStart);
      this.say("This is the text that you have undone.");
    } else if (!this.listRecords().some((one) => isSameText(one.text, text))) {
      this.store.put({ ...this.scope, key: createDraftKey(), text, base: "", time: Date.now() });
      this.drawOffers();
    }
  }

  setText(text) {
    this.open(text, this.isYaml);
    this.onInput();
    this.drawOffers();
  }

  // Delete the drafts of a text that has been applied after its editor was closed.
  forgetDrafts(path, text) {
    const isApplied = (one) => one.path === path && !one.isSaved && isSameText(one.text, text);
    for (const store of [new DraftStore(true), this.privateStore])
      for (const { key } of store.list().filter(isApplied)) store.delete(key);
  }

  deleteOffer(record) {
    if (!confirm(`Delete the text from ${formatDraftTime(record)}?`)) return;
    this.forget(record);
    this.drawOffers();
    this.focus();
  }

  download() {
    const name = this.file?.path.split("/").at(-1);
    if (name) offerFile(name, new Blob([this.text], { type: "application/octet-stream" }));
  }

  // Return the fields of a message that saves or discards the text. Its outcome goes to `settle`.
  request(isSaving) {
    const ticket = Math.random().toString(36).slice(2);
    const text = isSaving ? this.text : null;
    this.tickets.set(ticket, { isSaving, text: this.text });
    this.keep();
    return { ticket, path: this.file.path, text };
  }

  // Handle the outcome of a request, which may be another page's. Returns whether it is safe to
  // close, which it is not if the user has gone on typing while the kernel was busy.
  settle({ ticket, error, is_in_memory: isInMemory }) {
    if (!this.tickets.has(ticket)) return false;
    const { isSaving, text } = this.tickets.get(ticket);
    // Answers come in order, so an earlier request that has had none was lost.
    for (const earlier of this.tickets.keys()) {
      this.tickets.delete(earlier);
      if (earlier === ticket) break;
    }
    if (!isSaving) {
      if (text !== this.text) return false;
      // After a refused save, the user has been told that the text is kept.
      if (!this.hasFailed) this.discard();
      return true;
    }
    this.hasFailed = Boolean(error);
    if (error) this.warn(`Not saved: ${error.replace(/\.$/, "")}.`);
    else this.onSaved(text, !isInMemory && Boolean(this.scope.task));
    return !error && !this.isChanged;
  }

  // Even a file on disk needs a copy, because Binder's disk ends with its server.
  onSaved(text, isOnDisk) {
    const previous = this.file.text;
    const isSuperseded = (one) =>
      isSameText(one.text, text) || (!this.restored && isSameText(one.text, previous));
    // Restoring a student's work brings a task's files over from an earlier launch.
    const isOwn = (one) => one.launch === this.launch || one.isOnDisk;
    const old = this.listRecords().filter((one) => isOwn(one) && isSuperseded(one));
    const copy = { ...this.scope, key: createDraftKey(), text, time: Date.now(), isSaved: true };
    const needsCopy = this.store.isPersistent && text !== "";
    this.file.text = text;
    // This frees the draft's room for the copy.
    this.keep();
    if (!needsCopy || this.store.put({ ...copy, isOnDisk }))
      for (const record of [...old, this.restored]) this.forget(record);
    this.restored = null;
    if (this.status.textContent !== NOT_KEPT) this.say("");
    this.store.pruneSaved();
    this.drawOffers();
  }

  discard() {
    this.store.delete(this.key);
    this.forget(this.resumed);
    this.isTouched = false;
  }

  // Say why the text has not been saved, and how to get it back.
  warn(reason = "Not saved.") {
    if (!this.isChanged) return;
    // The errors of an earlier text would wait for a check that may never come.
    this.showErrors({ text: this.text, errors: this.errors });
    const advice = this.keep()
      ? "This browser keeps your text for when you open the file again."
      : "Use Download to keep your text.";
    this.say(`${reason} ${advice}`);
  }

  // The command that waited for the file is gone. Returns whether it is safe to close.
  end() {
    if (!this.hasOwnText) return true;
    this.isEnded = true;
    if (!this.hasFailed) this.warn("This edit has ended, and your last changes are not saved.");
    return false;
  }

  close() {
    this.leave();
    removeEventListener("pagehide", this.onPageHide);
    removeListeners(this.root);
    super.close();
  }
}
